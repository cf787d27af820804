//! The patches that correct the files of an Application, whether or not the cluster has their objects.

use super::log::AppHistory;
use crate::{
    domain::{
        ObjectRef,
        edit::{PathEdit, SourceRepair},
    },
    gitops::{
        comparison::scratch::Scratch,
        error::SourceError,
        patch::{Location, Patch, blockers},
    },
};

impl AppHistory {
    pub(super) fn scratch(&self) -> Result<Scratch<'_>, SourceError> {
        Scratch::of(self.checkout.root(), &self.branch, &self.checkouts)
    }

    pub(crate) fn repair(&self, repair: &SourceRepair) -> Result<Patch, SourceError> {
        let mut scratch = Scratch::of(self.checkout.root(), &self.branch, &self.whole_checkouts)?;
        for path in &repair.paths {
            scratch.edit_path(path)?;
        }
        for (object, edits) in &repair.objects {
            scratch.edit(&self.app, object, edits)?;
        }
        self.patch_of(scratch)
    }

    /// Returns the corrections for the paths that its kustomizations name and that do not exist.
    pub(crate) fn corrected_paths(&self) -> Result<Vec<PathEdit>, SourceError> {
        Ok(self.scratch()?.corrected_paths(&self.app))
    }

    /// Returns the entries for the files that its kustomizations do not list, and that have a wanted object.
    pub(crate) fn missing_entries(
        &self,
        is_wanted: &dyn Fn(&ObjectRef) -> bool,
    ) -> Result<Vec<PathEdit>, SourceError> {
        Ok(self.scratch()?.missing_entries(&self.app, is_wanted))
    }

    pub(crate) fn location(&self, (file, line): (String, usize)) -> Location {
        Location {
            repository: self.source.repository(),
            revision: self.source.revision().into(),
            checkout: self.checkout.root().into(),
            file,
            line,
        }
    }

    pub(super) fn patch_of(&self, scratch: Scratch<'_>) -> Result<Patch, SourceError> {
        let mut patch = Patch::of_files(self.location(Default::default()), scratch.into_changes())?;
        patch.blockers = [
            blockers::of_files(&self.checkout, &patch.files)?,
            blockers::of_revision(&self.checkout, &self.source)?,
        ]
        .concat();
        Ok(patch)
    }
}
