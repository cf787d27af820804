//! Checks requests and limits after an edit, which a dump has no API server to do.

use serde_json::Value;

use super::{
    NoFix,
    no_fix::undecided,
    target::{Target, plain, quantity},
};
use crate::domain::edit::Proposal;

/// Refuses a proposal that leaves a request of a container above its limit.
pub(crate) fn check_resources(proposal: &Proposal, live: &Value) -> Result<(), NoFix> {
    let mut edited = Target {
        object: proposal.object.clone(),
        manifest: live.clone(),
    };
    let mut edits = proposal.edits.iter();
    // An edit that does not apply is reported when the patch is built.
    if edits
        .try_for_each(|edit| edit.apply(&mut edited.manifest))
        .is_err()
    {
        return Ok(());
    }
    for container in edited.containers() {
        for resource in ["cpu", "memory"] {
            let [request, limit] =
                ["requests", "limits"].map(|list| &container.spec["resources"][list][resource]);
            if quantity(request)
                .zip(quantity(limit))
                .is_some_and(|(request, limit)| request > limit)
            {
                return undecided(format!(
                    "the {resource} request of {} ({}) would be above its limit ({}): choose another value",
                    edited.label(container.name),
                    plain(request),
                    plain(limit)
                ));
            }
        }
    }
    Ok(())
}
