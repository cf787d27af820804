//! Compares Proxmox VE guests with the Ansible inventory.

use crate::{
    domain::{
        AnsibleSources, CompactSort, DeclaredSize, Guest, GuestResource, GuestSource,
        InventoryEntry, ObjectRef, join_truncated,
    },
    insight::policy::{
        Finding, Severity, Unjudged, context::PolicyContext, finding_builder::ownerless_finding,
    },
};

const MISSING: &str = "guest-not-in-inventory";
const SIZE: &str = "guest-size-differs";
/// The file system of a running container reports up to this share less than the size of its disk.
const FILE_SYSTEM_OVERHEAD_PERCENT: u64 = 8;
/// Maximum number of files or variables in one message.
const MAX_NAMED: usize = 3;

/// Returns the findings, and what could not be checked. Both are empty without an inventory.
pub(in crate::insight::policy) fn check(cx: &PolicyContext<'_>) -> (Vec<Finding>, Vec<Unjudged>) {
    let Some(sources) = cx.extras.ansible.as_ref() else {
        return Default::default();
    };
    let mut findings = Vec::new();
    let mut unknown = Vec::new();
    let guests = cx
        .inventory
        .proxmox
        .values()
        .flat_map(|state| &state.guests);
    for guest in guests.filter(|guest| !guest.template) {
        let object = guest.reference();
        let source = sources.guests.get(&object);
        match source.and_then(|source| source.entry.as_ref()) {
            Some(entry) => findings.extend(differs(guest, object, entry, &mut unknown)),
            None if sources.gaps.is_empty() && !sources.inventories.is_empty() => {
                findings.push(missing(guest, object, sources, source));
            }
            None => {}
        }
    }
    let gap = |why: String, rules: &[&str]| {
        let is_on = |id: &&&str| !cx.profile.policy.off.iter().any(|off| off == **id);
        let rules: Vec<_> = rules.iter().filter(is_on).map(|id| (*id).into()).collect();
        (!rules.is_empty()).then_some(Unjudged { why, rules })
    };
    let unread = sources.gaps.iter();
    let mut gaps: Vec<_> = unread
        .filter_map(|why| gap(why.clone(), &[MISSING, SIZE]))
        .collect();
    unknown.compact_sort();
    unknown.dedup();
    if !unknown.is_empty() {
        let why = format!(
            "sizes are not known: {}",
            join_truncated(&unknown, MAX_NAMED)
        );
        gaps.extend(gap(why, &[SIZE]));
    }
    (findings, gaps)
}

fn missing(
    guest: &Guest,
    object: ObjectRef,
    sources: &AnsibleSources,
    source: Option<&GuestSource>,
) -> Finding {
    let files = join_truncated(&sources.inventories, MAX_NAMED);
    let quote = format!("no host in {files} stands for {}", guest.title());
    let finding =
        ownerless_finding(MISSING, Severity::Medium, object).with_evidence("inventory", quote);
    match source.and_then(GuestSource::place) {
        Some(play) => finding.with_evidence(play.to_string(), "only a playbook names it"),
        None => finding,
    }
}

/// Compares the sizes of a guest with its entry, and adds those that cannot be compared to `unknown`.
fn differs(
    guest: &Guest,
    object: ObjectRef,
    entry: &InventoryEntry,
    unknown: &mut Vec<String>,
) -> Option<Finding> {
    let mut finding = ownerless_finding(SIZE, Severity::Medium, object);
    for resource in GuestResource::ALL {
        let declared = || entry.sizes.iter().filter(|size| size.resource == resource);
        let Some(DeclaredSize {
            amount,
            variable,
            at,
            ..
        }) = declared().next()
        else {
            continue;
        };
        let name = resource.name();
        let title = guest.title();
        let (amount, actual) = match (*amount, resource.of(guest)) {
            (Some(amount), Some(actual)) => (amount, actual),
            (None, _) => {
                unknown.push(format!("the value of {variable} in {at}"));
                continue;
            }
            (_, None) => {
                unknown.push(format!("the {name} of {title}"));
                continue;
            }
        };
        let mut amounts = declared().filter_map(|size| size.amount);
        if !amounts.any(|amount| agrees(guest, resource, amount, actual)) {
            let actual = resource.format(actual);
            let amount = resource.format(amount);
            let quote = format!("{name} of {title}: {actual}, but {amount} in {at} ({variable})");
            finding = finding.with_evidence(at.to_string(), quote);
        }
    }
    let host = format!("the entry of {}", entry.host);
    (!finding.evidence.is_empty()).then(|| finding.with_evidence(entry.at.to_string(), host))
}

fn agrees(guest: &Guest, resource: GuestResource, declared: u64, actual: u64) -> bool {
    match resource {
        // a variable may count the cores of one socket, or of all
        GuestResource::Cores => {
            let sockets = guest.setting("sockets").and_then(|text| text.parse().ok());
            declared == actual || declared == actual.saturating_mul(sockets.unwrap_or(1))
        }
        GuestResource::Memory => declared == actual,
        GuestResource::Disk => {
            let least = declared - declared / 100 * FILE_SYSTEM_OVERHEAD_PERCENT;
            (least..=declared).contains(&actual)
        }
    }
}
