//! Checks a pod template after an edit, which a dump has no API server to do.

use serde_json::Value;

use super::{NoFix, no_fix::undecided};
use crate::{
    domain::{BeforeAfter, edit::Proposal},
    insight::admission::{template::pod_of, validation::new_violation},
};

/// Refuses a proposal that leaves a pod invalid, as a request above its limit does.
pub(crate) fn check_template(proposal: &Proposal, live: &Value) -> Result<(), NoFix> {
    // An edit that does not apply is reported when the patch is built.
    let edited = proposal.applied_to(live).unwrap_or_default();
    let pods = pod_of(live).zip(pod_of(&edited));
    match pods.and_then(|(before, after)| new_violation(BeforeAfter::new(&before, &after))) {
        Some(violation) => undecided(format!("{violation}: choose another value")),
        None => Ok(()),
    }
}
