//! Tells a leftover volume on the backend from the PVC's own, which its driver did not finish.

use std::sync::{Arc, LazyLock};

use crate::{
    domain::{Claim, Workload},
    insight::diagnosis::{
        LazyRegex, causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark, Remark},
            placeholders,
            signal::field,
        },
        logs::line,
        rules::storage::driver_log::Errors,
    },
};

/// Matches the size of a volume that was created and never given one.
static NO_SIZE: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(r"(?i)existing size:? (?:-|0|none|null|undefined|NaN)(?:[,\s]|$)".into())
});

/// Checks the premise of a leftover. The name that a driver is asked for holds the UID of the PVC, so no
/// earlier PVC can have left a volume of that name.
pub(super) fn examine(
    cx: &mut Context<'_>,
    claim: &Claim,
    controllers: &[Arc<Workload>],
    errors: &Errors,
    since: Mark,
) {
    let is_leftover = |found: &Finding| found.runbook == causes::ORPHANED_BACKEND_VOLUME;
    let roots = cx.findings.root_causes(since, confidence::SUPPORTED);
    let quotes = roots
        .filter(|found| is_leftover(found))
        .flat_map(|found| found.evidence.first());
    let quotes: Vec<&str> = quotes.map(|error| error.quote.as_str()).collect();
    let uid = claim.meta.uid.as_str();
    // A record may name the request first, and then the volume that is in its way.
    let is_own = |error: &&str| {
        let reason = error
            .rsplit(": ")
            .find(|part| part.contains(' '))
            .unwrap_or(error);
        !uid.is_empty() && reason.contains(uid) || NO_SIZE.is_match(error)
    };
    if !quotes.iter().any(is_own) {
        // Only a name template gives two PVCs the same volume.
        let name = claim.meta.name().as_str();
        let has_name = |error: &&str| {
            error
                .split(|c: char| !c.is_alphanumeric() && c != '-')
                .any(|word| word.ends_with(name))
        };
        if !quotes.iter().any(has_name) {
            let limit = Remark::AtMost(confidence::POSSIBLE);
            cx.findings.remark(since, is_leftover, limit);
        }
        return;
    }
    let own = claim.reference();
    let replaced = cx.findings.supersede(since, is_leftover);
    let controller = controllers.first().map(|workload| workload.reference());
    let object = controller.as_ref().unwrap_or(&own);
    let mut finding = cx.finding(causes::VOLUME_LEFT_UNFINISHED, object, confidence::STRONG);
    finding.quote(
        replaced
            .iter()
            .find_map(|found| found.evidence.first())
            .cloned(),
    );
    finding.quote(errors.quotes());
    finding.quote([field(&own, "metadata.uid", uid)]);
    finding.facts = cx.names(&own);
    if let Some(controller) = &controller {
        finding.facts.extend([
            ("provisioner".into(), controller.key.name.to_string()),
            ("controller".into(), placeholders::target(controller)),
        ]);
    } else {
        finding.facts.remove("controller");
    }
    let earlier = errors.earlier.iter();
    finding
        .facts
        .extend(earlier.map(|error| ("logged".into(), line::message(&error.text))));
    cx.add(finding);
}
