//! Makes one patch of the repairs that a check has found.

use super::report::CheckReport;
use crate::{
    domain::edit::FieldPath,
    gitops::{self, comparison::RepoDiff},
};

impl CheckReport {
    /// Keeps the repairs that can be written to the working tree, as a diff. The findings describe the others.
    pub(super) fn add_patch(&mut self, diff: &RepoDiff) {
        if self.repairable.is_empty() {
            return;
        }
        let Ok(mut scratch) = diff.scratch() else {
            return;
        };
        let mut edited_apps = Vec::new();
        self.repairable.retain(|result| {
            let app = &diff.apps[result.sync].new;
            match &result.repair {
                Some(repair) if !repair.is_of_app => {
                    scratch.edit(app, &result.object, &repair.edits).is_ok()
                }
                Some(repair) if !edited_apps.contains(&result.sync) => {
                    edited_apps.push(result.sync);
                    diff.locate_app(result.sync, &FieldPath::default())
                        .is_some_and(|(file, _)| {
                            scratch.edit_application(app, &file, &repair.edits).is_ok()
                        })
                }
                _ => false,
            }
        });
        let changes = scratch.into_changes();
        let can_be_shown =
            !changes.is_empty() && changes.iter().all(|change| gitops::inspect(change).is_ok());
        self.patch = can_be_shown.then(|| changes.iter().map(gitops::diff_of).collect());
    }
}
