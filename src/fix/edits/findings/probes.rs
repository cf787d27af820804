//! Adds a missing probe. The rule's own patch has an example path, which is not used.

use serde_json::json;

use crate::{
    domain::edit::Proposal,
    fix::edits::{
        NoFix,
        no_fix::undecided,
        probe_handler::reusable_handler,
        target::{Target, set},
    },
    insight::policy::Finding,
};

/// Adds a probe that runs the check of another probe of the container.
pub(super) fn add(target: &Target, finding: &Finding, probe: &str) -> Result<Proposal, NoFix> {
    let name = finding.object.container.as_deref().unwrap_or_default();
    let Some(container) = target.container(name) else {
        return Err(NoFix::Unreadable(target.object.clone()));
    };
    let label = target.label(name);
    let mut others = ["liveness", "readiness", "startup"].into_iter();
    let existing = others.find_map(|other| {
        Some((
            other,
            reusable_handler(&container.spec[format!("{other}Probe")])?,
        ))
    });
    let Some((other, (key, check))) = existing else {
        return undecided(format!(
            "nothing shows how {label} reports its health: choose the path and port, or the command, of its {probe} probe"
        ));
    };
    let mut value = json!({key: check, "periodSeconds": 10});
    let mut notes = Vec::new();
    if probe == "liveness" {
        value["failureThreshold"] = 6.into();
        let delay = &container.spec[format!("{other}Probe")]["initialDelaySeconds"];
        if other == "readiness" && delay.is_number() {
            value["initialDelaySeconds"] = delay.clone();
        }
        notes.push("The container is restarted when this check fails for a minute: make sure that it starts faster, and that the check does not depend on another service.".into());
    }
    let edit = set(container.field(&[&format!("{probe}Probe")]), value);
    let reason = format!("{} The check is that of its {other} probe.", finding.why);
    let mut proposal = target.propose(
        format!("Add a {probe} probe to {label}"),
        reason,
        vec![edit],
    )?;
    proposal.notes.extend(notes);
    Ok(proposal)
}
