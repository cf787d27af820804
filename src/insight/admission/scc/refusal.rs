//! The message with which OpenShift refuses a pod that no SCC admits.

use std::{ops::RangeInclusive, sync::LazyLock};

use regex::Regex;

use crate::{
    domain::{Object, ObjectRef},
    insight::admission::Privilege,
    inventory::Inventory,
};

const PHRASE: &str = "unable to validate against any security context constraint";
const NOT_USABLE: &str = "Forbidden: not usable by user or serviceaccount";

static UNUSABLE_ENTRIES: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let entry = format!(r#"provider "?[^ ":]+"?: {NOT_USABLE}"#);
    Regex::new(&format!("{entry}(?:, {entry})*")).ok()
});
/// Matches the end of a field's path with the refused value, or an unsafe sysctl.
static INVALID_FIELD: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#"([a-zA-Z]+)(?:\[[0-9]+\])?: (?:Invalid value: (?:\[\]int64\{|\[)?|Forbidden: unsafe sysctl )("[^"]+"|[0-9a-z]+)"#).ok()
});

/// A refusal. An empty text stands for none.
#[derive(Clone, Copy, Default)]
pub(crate) struct SccRefusal<'a>(pub &'a str);

impl<'a> SccRefusal<'a> {
    pub(crate) fn of(message: &'a str) -> Option<Self> {
        message.contains(PHRASE).then_some(Self(message))
    }

    /// Returns the latest refusal of a workload's current template. A condition keeps the first
    /// message, so it counts only without events.
    pub(crate) fn latest(inventory: &'a Inventory, workload: &ObjectRef) -> Option<Self> {
        let object = inventory.object(workload)?;
        let mut events = inventory.events_about(&workload.kind, object.meta());
        let mut conditions = Vec::new();
        if let Object::Workload(workload) = &object {
            for set in inventory
                .replica_sets
                .in_namespace(workload.meta.namespace())
            {
                let is_own = set
                    .meta
                    .controller()
                    .is_some_and(|owner| owner.name == workload.meta.key.name);
                if is_own && set.revision == workload.revision {
                    events.extend(inventory.events_about("ReplicaSet", &set.meta));
                    conditions.extend(set.conditions.iter());
                }
            }
        }
        let refusals = events
            .into_iter()
            .filter(|event| event.message.contains(PHRASE));
        let latest = refusals
            .max_by_key(|event| event.last)
            .map(|event| Self(&event.message));
        latest.or_else(|| {
            conditions
                .into_iter()
                .find_map(|condition| Self::of(&condition.message))
        })
    }

    /// Leaves out the SCCs that were not tried, unless the message says nothing else.
    pub(crate) fn abridged(self) -> String {
        let has_reasons = self.0.contains("Invalid value")
            || self.0.matches("Forbidden: ").count() > self.0.matches(NOT_USABLE).count();
        match UNUSABLE_ENTRIES.as_ref() {
            Some(entries) if has_reasons => entries.replace_all(self.0, "…").into(),
            _ => self.0.into(),
        }
    }

    pub(super) fn calls_unusable(self, scc: &str) -> bool {
        self.0
            .contains(&format!("provider \"{scc}\": {NOT_USABLE}"))
    }

    /// Whether the ServiceAccount may use an SCC, which refused the pod. Not every reason names its
    /// SCC, but a list that reaches `privileged`, the last, names all that were not tried.
    pub(super) fn has_tried(self, scc: &str) -> bool {
        let is_whole_list =
            self.calls_unusable("privileged") && self.0.matches(NOT_USABLE).count() > 1;
        self.0.contains(&format!("provider {scc}: ")) || is_whole_list && !self.calls_unusable(scc)
    }

    /// Returns the UID range of the namespace, which is the highest that the message names.
    pub(super) fn uid_range(self) -> Option<RangeInclusive<i64>> {
        let ranges = self
            .0
            .split("must be in the ranges: [")
            .skip(1)
            .filter_map(|rest| {
                let (range, _) = rest.split_once(']')?;
                let (first, last) = range.split_once(", ")?;
                Some(first.parse().ok()?..=last.parse().ok()?)
            });
        ranges.max_by_key(|range: &RangeInclusive<i64>| *range.start())
    }

    /// Returns what was refused. That includes fields that the inventory does not keep, and those of
    /// containers that a webhook adds.
    pub(super) fn privileges(self) -> Vec<Privilege> {
        let fields = INVALID_FIELD
            .iter()
            .flat_map(|field| field.captures_iter(self.0));
        fields
            .filter_map(|found| privilege(&found[1], found[2].trim_matches('"')))
            .collect()
    }
}

fn privilege(field: &str, value: &str) -> Option<Privilege> {
    Some(match field {
        "runAsUser" => Privilege::User(value.parse().ok()?),
        "fsGroup" => Privilege::FsGroup(value.parse().ok()?),
        "hostPort" => Privilege::HostPort(value.parse().ok()?),
        "hostNetwork" => Privilege::HostNamespace("Network"),
        "hostPID" => Privilege::HostNamespace("PID"),
        "hostIPC" => Privilege::HostNamespace("IPC"),
        "privileged" => Privilege::Privileged,
        "allowPrivilegeEscalation" => Privilege::Escalation,
        "add" => Privilege::Capability(value.into()),
        "volumes" => Privilege::Volume(value.into()),
        "sysctls" => Privilege::Sysctl(value.into()),
        "level" | "role" | "type" | "user" => Privilege::SeLinux(field.into(), value.into()),
        _ => return None,
    })
}
