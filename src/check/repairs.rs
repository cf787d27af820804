//! Makes one patch of the repairs that a check has found.

use super::report::CheckReport;
use crate::{
    check::rules::ObjectResult,
    domain::{
        distinct,
        edit::{EditOp, FieldEdit, FieldPath},
        json::text,
    },
    gitops::{self, comparison::RepoDiff},
    yaml,
};

impl CheckReport {
    /// Keeps the repairs that can be written to the working tree, as a diff. The findings describe the others.
    pub(super) fn add_patch(&mut self, diff: &RepoDiff) {
        // Only `fix` can ask whether a setting may go.
        self.repairable
            .retain(|result| result.repair.iter().all(|repair| repair.dropped.is_empty()));
        let mut broken = diff.apps.iter().filter(|app| app.cannot_sync()).peekable();
        if self.repairable.is_empty() && broken.peek().is_none() {
            return;
        }
        let Ok(mut scratch) = diff.scratch() else {
            return;
        };
        for app in broken {
            for path in scratch.corrected_paths(&app.new) {
                if scratch.edit_path(&path).is_ok() {
                    self.corrected_paths.push(path.summary);
                }
            }
        }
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

/// Makes a repair that quotes a boolean or a number quote the word in the file, which may be `yes` or `022`.
pub(super) fn quote_as_written(results: &mut [ObjectResult], diff: &RepoDiff) {
    let read = |word: &str| {
        let (mut documents, _) = yaml::manifests(word);
        documents
            .pop()
            .filter(|value| value.is_boolean() || value.is_number())
    };
    for result in results {
        let Some(repair) = result
            .repair
            .as_mut()
            .filter(|repair| repair.summary.starts_with("Quote "))
        else {
            continue;
        };
        let [
            FieldEdit {
                path,
                op: EditOp::Set(quoted),
            },
        ] = &mut repair.edits[..]
        else {
            continue;
        };
        let Some(value) = read(text(quoted)) else {
            continue;
        };
        let line = diff
            .locate(result.sync, &result.object, path)
            .map(|place| diff.line_at(&place))
            .unwrap_or_default();
        let code = line.split('#').next().unwrap_or_default();
        let words = code.split([' ', ',', '[', ']', '{', '}']);
        let mut spellings = distinct(words.filter(|word| read(word).as_ref() == Some(&value)));
        match (spellings.next(), spellings.next()) {
            (Some(word), None) => *quoted = word.into(),
            _ => result.repair = None,
        }
    }
}
