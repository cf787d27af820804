//! Compares what a pending PVC requests with what its driver allows, or needs time for.

use std::sync::LazyLock;

use crate::{
    domain::{Claim, Event, Quantity, StorageClass},
    insight::diagnosis::{
        Evidence, LazyRegex, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        logs::retry::Indirect,
    },
};

/// Matches the smallest or the largest size that an error states, in bytes or with a unit.
static LIMIT: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(
        r"(?i)(?:(?P<min>be (?:greater|larger)|at least|minimum)|be (?:less|smaller)|at most|maximum)[a-z :(]{0,30}(?P<size>\d{7,}|\d+ ?[MGT]i?)".into(),
    )
});

/// Examines the request that a driver has answered with `failure`.
pub(super) fn examine(cx: &mut Context<'_>, claim: &Claim, class: &StorageClass, failure: &Event) {
    let before = cx.findings.mark();
    let quote = Signal::event(failure).evidence();
    match Indirect::from_error(&failure.message) {
        None => size(cx, claim, quote),
        Some(Indirect::Locked | Indirect::NoAnswer) => copy(cx, claim, class, quote),
        Some(Indirect::Exists) => {}
    }
    let object = claim.reference();
    let own = [causes::VOLUME_SIZE_NOT_ALLOWED, causes::VOLUME_COPY_RUNNING];
    cx.explain(
        |found| found.object == object && !own.contains(&&*found.runbook),
        before,
        confidence::SUPPORTED,
    );
}

fn size(cx: &mut Context<'_>, claim: &Claim, failure: Evidence) {
    let Some((_, groups)) = LIMIT.find(&failure.quote) else {
        return;
    };
    let limit = groups.get("size").map(|size| size.replace(' ', ""));
    let Some(limit) = limit.and_then(|size| size.parse::<Quantity>().ok()) else {
        return;
    };
    let object = claim.reference();
    let requested = field(
        &object,
        "spec.resources.requests.storage",
        claim.requested.in_manifest(),
    );
    let (values, bound) = if groups.contains_key("min") {
        (
            Comparison::exceeds(&requested, limit, claim.requested),
            "at least",
        )
    } else {
        (
            Comparison::exceeds(&requested, claim.requested, limit),
            "at most",
        )
    };
    if values.is_some() {
        let facts = [("allowed", &*format!("{bound} {}", limit.in_manifest()))];
        let cause = causes::VOLUME_SIZE_NOT_ALLOWED;
        let finding = Finding::new(cause, &object, confidence::CERTAIN)
            .evidence([failure])
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
}

/// Reports a request that is still running, for a volume that is filled from another.
fn copy(cx: &mut Context<'_>, claim: &Claim, class: &StorageClass, failure: Evidence) {
    let Some(source) = &claim.source else { return };
    let parameter = match &*source.kind {
        "VolumeSnapshot" => "detachedVolumesFromSnapshots",
        "PersistentVolumeClaim" => "detachedVolumesFromVolumes",
        _ => return,
    };
    let object = claim.reference();
    let source = format!("{} {}", source.kind, source.name);
    let is_locked = Indirect::from_error(&failure.quote) == Some(Indirect::Locked);
    let mut evidence = vec![failure, field(&object, "spec.dataSource", &source)];
    let mut facts = vec![("source", &*source)];
    let level = if class.parameters.is(parameter, "true") {
        evidence.push(field(
            &class.reference(),
            &format!("parameters.{parameter}"),
            "true",
        ));
        facts.push(("parameter", parameter));
        confidence::STRONG
    } else if is_locked {
        confidence::LIKELY
    } else {
        return;
    };
    let finding = Finding::new(causes::VOLUME_COPY_RUNNING, &object, level)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}
