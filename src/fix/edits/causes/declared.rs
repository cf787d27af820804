//! Edits that a runbook declares.

use super::failing::{container_of, quoted_pods};
use crate::{
    domain::edit::Proposal,
    fix::edits::{FixInput, NoFix, no_fix::undecided, target::Target},
    insight::diagnosis::{Cause, DeclaredEdit, Facts, Review, fill},
};

pub(super) fn propose(
    input: &FixInput<'_>,
    review: &Review<'_>,
    cause: &Cause,
    declared: &[DeclaredEdit],
) -> Result<Proposal, NoFix> {
    if cause.object.kind == "Secret" || input.inventory.has_of_proxmox(&cause.object) {
        return Err(super::elsewhere::explain(input, cause));
    }
    let target = Target::of(input, &cause.object)?;
    let found = review.grounds.iter().flat_map(|grounds| &grounds.facts);
    let mut facts: Facts = found.cloned().collect();
    if let Some((_, container)) = container_of(input.inventory, cause, input.container) {
        facts.insert("container".into(), container.name.to_string());
        facts.insert("image".into(), container.image.to_string());
    } else if quoted_pods(input.inventory, cause).next().is_some() {
        // The defaults for these are a guess in a pod with several containers.
        facts.retain(|name, _| name != "container" && name != "image");
    }
    facts.insert("name".into(), target.name().into());
    facts.insert("pod_spec".into(), target.pod_field(&[]).to_string());
    let mut edits = Vec::new();
    for edit in declared {
        match edit.fill(&facts) {
            Ok(edit) => edits.push(edit),
            Err(error) => return undecided(format!("runbook {}: {error}", cause.runbook)),
        }
    }
    let mut reasons: Vec<String> = declared
        .iter()
        .map(|edit| fill(&edit.reason, &facts))
        .collect();
    reasons.dedup();
    target.propose(cause.fix.summary.clone(), reasons.join(" "), edits)
}
