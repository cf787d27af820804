//! Resumes the fix of a StorageClass whose patch was committed, or pushed, by other means.

use super::{Fixer, application};
use crate::{
    domain::{Kind, ObjectRef, edit::Proposal},
    gate::git::PreparedFix,
    gitops::{Checkout, Patch},
    inventory::Inventory,
};

impl Fixer {
    /// Returns a fix without files, if the checkout has the patch of a class and the cluster does not.
    pub(crate) async fn committed_class_patch(
        &self,
        inventory: &Inventory,
        class: &ObjectRef,
    ) -> Option<PreparedFix> {
        if class.kind != Kind::StorageClass.as_str() {
            return None;
        }
        let proposal = self.propose_retain(inventory, class).await.ok();
        let proposal = proposal.filter(Proposal::recreates_class)?;
        let prepared = self.prepare_exactly(inventory, proposal.clone()).await;
        if !prepared.is_err_and(|err| err.is_already_fixed()) {
            return None;
        }
        let location = self.place_of(inventory, &proposal).await?;
        let dirty = Checkout::open(&location.checkout)
            .and_then(|checkout| checkout.dirty(&[&location.file]));
        let dirty = dirty.ok()?.into_iter();
        Some(PreparedFix {
            patch: Patch {
                location,
                files: Vec::new(),
                checks: Vec::new(),
                notes: Vec::new(),
                blockers: dirty
                    .map(|file| format!("{file} has uncommitted changes"))
                    .collect(),
                failures: Vec::new(),
                rendered: None,
            },
            proposal,
            app: application::managing(inventory, class).ok()?,
            is_edited: false,
            message: None,
        })
    }
}
