//! Raises the memory limit of a container that ran out of memory.

use serde_json::Value;

use super::{
    failing::Failing,
    limits::{ceiling, request_notes, running_request},
    peak::Peak,
};
use crate::{
    domain::{Container, EnvValue, Kind, ObjectRef, Quantity, edit::Proposal, json::items},
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{quantity, set},
        value::guess_note,
    },
    insight::{
        diagnosis::{Cause, causes},
        revisions::revisions,
    },
    inventory::Inventory,
};

const MIB: i64 = 1 << 20;
/// The smallest limit that is proposed. Doubling a tiny limit does not let a container start.
const SMALLEST: Quantity = Quantity::whole(128 * MIB);
/// The smallest limit that is offered for a container that ran out of memory without one.
const SMALLEST_FIRST: Quantity = Quantity::whole(512 * MIB);
/// Options that fix the size of a heap, whatever the container's limit is.
const HEAP_OPTIONS: [&str; 2] = ["-Xmx", "--max-old-space-size"];

/// Returns the LimitRanges that apply to an object.
pub(super) fn limit_ranges(inventory: &Inventory, object: &ObjectRef) -> Vec<ObjectRef> {
    let ranges = inventory.limit_ranges.in_namespace(&object.key.namespace);
    ranges
        .map(|range| Kind::LimitRange.at(&range.meta.key))
        .collect()
}

pub(super) fn raise_limit(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let target = &failing.target;
    let container = failing.declared()?;
    let label = failing.label();
    let Some(limit) = failing.container.limits.get("memory") else {
        return Err(NoFix::Choices {
            question: format!(
                "{label} has no memory limit to raise: find out whether its node or its own heap ran out, then set a first limit that covers its use"
            ),
            options: vec![first_limit(input, &failing)?],
        });
    };
    let limit_path = container.field(&["resources", "limits", "memory"]);
    if quantity(target.at(&limit_path)).is_some_and(|declared| declared > limit) {
        return Err(NoFix::AlreadyApplied(target.object.clone()));
    }
    let status = failing.pod.status_of(container.name);
    let end = status.and_then(|status| status.last_termination());
    let was_killed = end.is_some_and(|end| end.reason == "OOMKilled");
    let heap = heap_option(failing.container);
    if !was_killed
        && cause.runbook == causes::HEAP_EXHAUSTED
        && let Some(option) = heap
    {
        return undecided(format!(
            "{label} ran out of the heap that {option} sets, not out of its memory limit: choose a larger heap, and a limit above it"
        ));
    }

    let known = input.peak.new_limit(limit);
    let known = known.or_else(|| before_lowering(input, &failing, limit));
    let is_guess = known.is_none();
    let (mut new, mut basis) = known.unwrap_or_else(|| guess(input, limit));
    if let Some((most, source)) =
        ceiling(input.inventory, &failing, "memory").filter(|(most, _)| *most < new)
    {
        if most <= limit {
            return undecided(format!(
                "{source} allows {label} no more than {}: raise that first, or reduce the container's memory use",
                most.in_manifest()
            ));
        }
        (new, basis) = (most, format!("the most that {source} allows"));
    }
    let amount = new.in_manifest();
    let peak = input.peak.describe(limit, input.now);
    let peak = peak.map_or_else(String::new, |peak| format!(" {peak}"));
    let mut reason = format!(
        "{label} ran out of memory at its limit of {}.{}{peak} {amount} is {basis}.",
        limit.in_manifest(),
        usage(input.inventory, &failing)
    );
    let mut edits = vec![set(limit_path, &*amount)];
    let mut notes = Vec::from_iter(is_guess.then(|| guess_note(&label)));
    let request_path = container.field(&["resources", "requests", "memory"]);
    let declared = quantity(target.at(&request_path));
    let request = declared.unwrap_or_else(|| running_request(&failing, "memory"));
    if let Some(least) = least_request(input, &failing, new).filter(|least| *least > request) {
        edits.push(set(request_path, least.in_manifest()));
        reason.push_str(" The request rises to meet the LimitRange's maxLimitRequestRatio.");
    } else {
        edits.extend(
            declared
                .is_none()
                .then(|| set(request_path, request.in_manifest())),
        );
        notes.extend(request_notes(&failing, declared.is_some()));
    }
    notes.extend(heap.map(|option| format!("Keep the heap that {option} sets below the limit.")));
    let summary = format!("Raise the memory limit of {label} to {amount}");
    let mut proposal = target.propose(summary, reason, edits)?;
    proposal.notes.extend(notes);
    Ok(proposal)
}

/// Proposes a limit for a container that has none.
fn first_limit(input: &FixInput<'_>, failing: &Failing<'_>) -> Result<Proposal, NoFix> {
    let target = &failing.target;
    let label = failing.label();
    let path = failing
        .declared()?
        .field(&["resources", "limits", "memory"]);
    if !target.at(&path).is_null() {
        return Err(NoFix::AlreadyApplied(target.object.clone()));
    }
    let request = failing.container.requests.get("memory");
    let used = input.inventory.usage_of(&failing.pod.meta.key);
    let peak = match input.peak {
        Peak::Found(peak) => i64::try_from(peak.bytes).ok().map(Quantity::whole),
        _ => None,
    };
    let known = [
        (request, "its request"),
        (
            used.map(|used| used.memory()),
            "the last measured use of its pod",
        ),
        (peak, "its peak in Prometheus"),
    ];
    let doubled = known.into_iter().filter_map(|(amount, source)| {
        let amount = amount?;
        Some((
            amount.times(2),
            format!("twice {source}, {}", amount.in_manifest()),
        ))
    });
    let smallest = (SMALLEST_FIRST, "the limit of a small workload".to_owned());
    let (mut new, mut basis) = doubled.fold(smallest, Ord::max);
    if let Some((most, source)) = ceiling(input.inventory, failing, "memory")
        && most < new
    {
        (new, basis) = (most, format!("the most that {source} allows"));
    }
    let amount = new.in_manifest();
    let summary = format!("Set the memory limit of {label} to {amount}");
    let reason = format!("{label} ran out of memory without a limit. {amount} is {basis}.");
    let mut proposal = target.propose(summary, reason, vec![set(path, amount)])?;
    proposal.notes.push(guess_note(&label));
    let implied = "The container has no memory request, so it will request its limit.";
    proposal
        .notes
        .extend(request.is_none().then(|| implied.to_owned()));
    Ok(proposal)
}

/// Returns the limit of a recent revision, if it was higher, and where it comes from.
fn before_lowering(
    input: &FixInput<'_>,
    failing: &Failing<'_>,
    limit: Quantity,
) -> Option<(Quantity, String)> {
    let earlier = revisions(input.inventory, &failing.target.object);
    let lowered = earlier.iter().take(2).find_map(|revision| {
        let container = revision.template.container(&failing.container.name)?;
        let before = container.limits.get("memory")?;
        (before > limit).then_some((before, revision.number))
    });
    let (before, number) = lowered?;
    let basis = format!("the limit of revision {number}, before it was lowered");
    Some((before, basis))
}

/// Returns a higher limit and where it comes from. The use at the time of the kill was the limit, so
/// the real need is unknown.
fn guess(input: &FixInput<'_>, limit: Quantity) -> (Quantity, String) {
    let doubled = limit.times(2);
    let sizes = input.profile.sizes.iter();
    let sizes = sizes.filter_map(|(name, size)| Some((size.memory_limit.parse().ok()?, name)));
    let sizes: Vec<(Quantity, &String)> = sizes.collect();
    // Sizes can be far apart. Only the smallest may be more than four times the limit.
    let is_near = |found: &&(Quantity, &String)| {
        let (size, _) = found;
        *size <= limit.times(4) || sizes.iter().min() == Some(*found)
    };
    match sizes
        .iter()
        .filter(|(size, _)| *size >= doubled)
        .min()
        .filter(is_near)
        .copied()
    {
        Some((size, name)) => (
            size,
            format!(
                "the limit of the profile's size {name}, the smallest with at least twice the old limit"
            ),
        ),
        None if doubled < SMALLEST => (SMALLEST, "enough for a small program to start".into()),
        None => (doubled, "twice the old limit".into()),
    }
}

/// Describes the measured use of the pod, if there are metrics.
fn usage(inventory: &Inventory, failing: &Failing<'_>) -> String {
    let used = inventory.usage_of(&failing.pod.meta.key);
    let used = used
        .map(|used| used.memory())
        .filter(|used| !used.is_zero());
    used.map_or_else(String::new, |used| {
        format!(" Its pod was last measured at {}Mi.", used.value() / MIB)
    })
}

/// Returns the smallest request that `maxLimitRequestRatio` allows for a limit.
fn least_request(input: &FixInput<'_>, failing: &Failing<'_>, limit: Quantity) -> Option<Quantity> {
    let ranges = limit_ranges(input.inventory, &failing.target.object);
    let manifests: Vec<Value> = ranges.iter().filter_map(input.manifest).collect();
    let ratio = manifests
        .iter()
        .flat_map(|range| items(&range["spec"]["limits"]))
        .filter(|item| item["type"] == "Container")
        .filter_map(|item| quantity(&item["maxLimitRequestRatio"]["memory"]))
        .min()?;
    let ratio = ratio.milli().max(1000);
    let mebibytes = (limit.value() / MIB * 1000 + ratio - 1) / ratio;
    Some(Quantity::whole(mebibytes * MIB))
}

fn heap_option(container: &Container) -> Option<&'static str> {
    let variables = container
        .env
        .iter()
        .filter_map(|variable| match &variable.value {
            EnvValue::Literal(text) => Some(text),
            _ => None,
        });
    let mut texts = variables.chain(&container.command).chain(&container.args);
    texts.find_map(|text| {
        HEAP_OPTIONS
            .into_iter()
            .find(|option| text.contains(option))
    })
}
