//! Chooses the patch to offer. One that harms what works is never the default.

use futures::FutureExt;

use super::{FixError, Fixer};
use crate::{
    domain::edit::{PatchMethod, Proposal},
    fix::edits::NoFix,
    gate::git::PreparedFix,
    inventory::Inventory,
};

const NO_DEFAULT: &str =
    "no patch is the default, because each one that was found may harm what works";

/// Orders patches: what takes nothing away comes first.
fn harm(fix: &PreparedFix) -> (bool, bool) {
    (
        !fix.proposal.drops.is_empty(),
        !fix.proposal.risks.is_empty(),
    )
}

impl Fixer {
    /// Turns a proposal or its alternative into a checked patch. The other stays a choice, if it gives a patch too.
    pub(crate) async fn prepare(
        &self,
        inventory: &Inventory,
        mut proposal: Proposal,
    ) -> Result<PreparedFix, FixError> {
        let alternative = proposal.alternative.take();
        let is_chosen = proposal.is_chosen;
        let first = self
            .prepare_with_fallbacks(inventory, proposal)
            .boxed()
            .await;
        if is_chosen || first.as_ref().is_err_and(FixError::needs_user) {
            return first;
        }
        // An option that the evidence leaves open would be a guess.
        let is_open = alternative.as_ref().is_some_and(|second| second.is_chosen);
        let second = match alternative {
            Some(second) => self
                .prepare_with_fallbacks(inventory, *second)
                .boxed()
                .await
                .ok(),
            None => None,
        };
        let (mut default, other) = match (first, second) {
            (Ok(first), second) if first.proposal.is_harmless() => (first, second),
            (first, Some(second)) if second.proposal.is_harmless() && !is_open => {
                (second, first.ok())
            }
            (Err(err), None) => return Err(err),
            (first, second) => {
                let options = first.into_iter().chain(second);
                return Err(NoFix::Choices {
                    question: NO_DEFAULT.into(),
                    options: options.map(|fix| fix.proposal.chosen()).collect(),
                }
                .into());
            }
        };
        default.proposal.alternative = other.map(|fix| fix.proposal.chosen().into());
        Ok(default)
    }

    /// Returns the first patch that does no harm, or else the one that does least.
    async fn prepare_with_fallbacks(
        &self,
        inventory: &Inventory,
        mut proposal: Proposal,
    ) -> Result<PreparedFix, FixError> {
        let fallbacks = std::mem::take(&mut proposal.fallbacks);
        let ends = proposal.ends.clone();
        let is_chosen = proposal.is_chosen;
        let mut best = self.prepare_one(inventory, proposal).boxed().await;
        for fallback in fallbacks {
            if best.as_ref().map_or_else(FixError::needs_user, |fix| {
                is_chosen || fix.proposal.is_harmless()
            }) {
                break;
            }
            let fallback = Proposal {
                ends: ends.clone(),
                is_chosen,
                ..fallback
            };
            if let Ok(fix) = self.prepare_one(inventory, fallback).boxed().await
                && !best.as_ref().is_ok_and(|best| harm(best) <= harm(&fix))
            {
                best = Ok(fix);
            }
        }
        best
    }

    async fn prepare_one(
        &self,
        inventory: &Inventory,
        proposal: Proposal,
    ) -> Result<PreparedFix, FixError> {
        let app = match &proposal.method {
            PatchMethod::Repair(repair) => Some(repair.app.clone()),
            PatchMethod::Revert(revert) => Some(revert.app.clone()),
            PatchMethod::Trace | PatchMethod::Written => None,
        };
        if let Some(app) = app {
            return self.prepare_in_history(inventory, app, proposal).await;
        }
        // A chart may have a key for the main field, and none for the one that goes with it.
        let fallback = proposal.without_kept_request();
        match (self.prepare_exactly(inventory, proposal).await, fallback) {
            (Err(err), Some(fallback)) if err.is_not_editable() => {
                self.prepare_exactly(inventory, fallback).await
            }
            (prepared, _) => prepared,
        }
    }
}
