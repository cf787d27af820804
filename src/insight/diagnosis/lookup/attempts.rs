//! The attempts to run a VM. Each has a VMI of its own, whose events outlast it.

use jiff::SignedDuration;

use crate::{
    domain::{CompactSort, Event, Key, Kind, Meta, Time},
    insight::diagnosis::logs::retry::{Indirect, is_conflict},
    inventory::Inventory,
};

/// Precedes the name of a VMI's launcher pod in an event.
const POD_CREATED: &str = "Created virtual machine pod ";
/// Parts of the events that show that KubeVirt was asked to end a guest.
const STOP_REQUESTS: [&str; 3] = [
    "Signaled Graceful Shutdown",
    "command Shutdown failed",
    "VirtualMachineInstance stopping",
];

/// An error has not ended a running guest that has outlived it by this long.
const LAST_MINUTES: SignedDuration = SignedDuration::from_mins(5);

/// The events of one VMI, or of one migration.
pub(crate) struct Attempt<'a>(Vec<&'a Event>);

/// Returns the attempts of a VM that events still tell of, the oldest first. Those of an earlier VM
/// with the same name are left out.
pub(crate) fn of_vm<'a>(inventory: &'a Inventory, key: &Key) -> Vec<Attempt<'a>> {
    let vm = inventory.vms.get(key);
    let created = vm.and_then(|vm| vm.meta.created.time());
    let mut events = events_by_name(inventory, Kind::Vmi, key);
    events.retain(|event| event.last.is_none() || event.last >= created);
    events.compact_sort_by_key(|event| &event.about_uid);
    let by_vmi = events.chunk_by(|one, other| one.about_uid == other.about_uid);
    let mut attempts = Vec::from_iter(by_vmi.map(|events| Attempt::new(events.to_vec())));
    attempts.compact_sort_by_key(Attempt::began);
    attempts
}

/// Returns the events of all objects that have had a name.
fn events_by_name<'a>(inventory: &'a Inventory, kind: Kind, key: &Key) -> Vec<&'a Event> {
    let any = Meta {
        key: key.clone(),
        ..Meta::default()
    };
    let events = inventory.events_about(kind.as_str(), &any);
    events.into_iter().map(|event| &**event).collect()
}

impl<'a> Attempt<'a> {
    pub(crate) fn new(mut events: Vec<&'a Event>) -> Self {
        events.compact_sort_by_key(|event| (event.first.or(event.last), event.last));
        Self(events)
    }

    fn event(&self, reason: &str) -> Option<&'a Event> {
        self.0.iter().copied().find(|event| event.reason == reason)
    }

    pub(crate) fn began(&self) -> Option<Time> {
        let first = self.0.first()?;
        first.first.or(first.last)
    }

    /// When QEMU began to run the guest.
    pub(crate) fn started(&self) -> Option<Time> {
        self.event("Started")?.last
    }

    /// Returns the event of its end, which is a warning unless the guest has shut down.
    pub(crate) fn end(&self) -> Option<&'a Event> {
        self.event("Stopped")
    }

    /// Whether KubeVirt was asked to end it, as by a stop or by the deletion of its pod.
    pub(crate) fn was_stopped(&self) -> bool {
        let asks = |event: &&Event| {
            STOP_REQUESTS
                .iter()
                .any(|part| event.message.contains(part))
        };
        self.0.iter().any(asks)
    }

    /// Returns the error that made it fail. The later ones follow from that, and a guest that has
    /// started has overcome the earlier ones. A time-out counts only if no error gives a reason.
    pub(crate) fn first_error(&self) -> Option<&'a Event> {
        let before_end = self
            .end()
            .and_then(|end| end.last?.checked_sub(LAST_MINUTES).ok());
        let since = self
            .started()
            .map(|started| before_end.map_or(started, |at| at.max(started)));
        let errors = self.0.iter().copied().filter(|event| {
            event.warning
                && event.reason != "Stopped"
                && !(event.about_kind == Kind::Vmi.as_str() && event.reason.contains("Migrat"))
                && !is_conflict(&event.message)
                && event.last >= since
        });
        errors.min_by_key(|event| Indirect::from_error(&event.message).is_some())
    }

    /// Returns the failure of the liveness probe for which the kubelet has stopped its pod.
    pub(crate) fn failed_probe<'i>(&self, inventory: &'i Inventory) -> Option<&'i Event> {
        let created = self.event("SuccessfulCreate")?;
        let name = created.message.strip_prefix(POD_CREATED)?;
        let pod = Key::new(&created.about.namespace, name);
        let events = events_by_name(inventory, Kind::Pod, &pod);
        let says = |part: &str| {
            let mut all = events.iter().copied();
            all.rfind(|event| event.message.contains(part))
        };
        let killing = says("failed liveness probe")?;
        says("Liveness probe").or(Some(killing))
    }
}
