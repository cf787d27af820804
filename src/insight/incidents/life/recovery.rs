//! Tells whether an incident is on its way out, whether its end could be seen, and what came before that.

use super::episode::{Episode, stored_text};
use crate::{
    domain::{Kind, LogKey, Object, ObjectRef, Profile, Time, short_revision},
    insight::{
        alerts::is_alert,
        diagnosis::{Cause, causes},
        incidents::{Scan, grouping::is_past},
        timeline::TimedChange,
    },
    inventory::{Inventory, SourceState},
};

/// Seconds for which a problem must be absent. An object that is being changed often looks healthy for a moment.
const SETTLE_SECS: i64 = 15;

/// Whether a problem that has been absent since a time may be over.
pub(crate) fn is_settled(since: Time, now: Time) -> bool {
    now.duration_since(since).as_secs() >= SETTLE_SECS
}

/// Whether a cause is gone, and only an old log has it. A ready pod alone may be between two crashes.
pub(crate) fn is_recovering(inventory: &Inventory, profile: &Profile, cause: &Cause) -> bool {
    // The usage is measured only now and then, and may be from before an expansion.
    let has_room = || {
        let pvc = inventory.claims.get(&cause.object.key)?;
        let mut usage = inventory.volume_usage.get(&cause.object.key)?.clone();
        let size = pvc.capacity.value().unsigned_abs();
        if size > usage.capacity + usage.capacity / 5 {
            usage.capacity = size;
        }
        Some(usage.share()? < profile.thresholds.storage_warning)
    };
    let passes_probe = |log: &LogKey| {
        inventory
            .pods
            .find(&log.namespace, &log.pod)
            .and_then(|pod| pod.spec.container(&log.container))
            .is_some_and(|container| container.readiness.is_some())
    };
    is_past(inventory, cause)
        && match &*cause.id {
            causes::DISK_FULL => {
                cause.object.kind == Kind::Claim.as_str() && has_room() == Some(true)
            }
            causes::DEPENDENCY_REFUSED => {
                cause.runbook == causes::DEPENDENCY_IS_BACK
                    || cause
                        .evidence
                        .iter()
                        .find_map(|evidence| evidence.log.as_ref())
                        .is_some_and(passes_probe)
            }
            _ => false,
        }
}

/// Whether the sources that would show an incident are being read.
pub(crate) fn can_be_seen(inventory: &Inventory, episode: &Episode) -> bool {
    let record = inventory.read_record();
    let [root, subject] = &episode.objects();
    [root, subject]
        .into_iter()
        .all(|object| match Kind::parse(&object.kind) {
            _ if is_alert(object) => {
                inventory.monitoring().alerts.is_some()
                    && inventory
                        .monitoring()
                        .servers()
                        .all(|(_, status)| matches!(status.state, SourceState::Live(_)))
            }
            // Its users show whether it is at fault. Its name may be that of a generator.
            _ if matches!(&*object.kind, "ConfigMap" | "Secret") && object != subject => true,
            Some(Kind::App) => record.is_complete() && !inventory.apps.is_empty(),
            Some(kind) => {
                record.of_cluster().next().is_none()
                    && [kind, Kind::Pod].into_iter().all(|kind| {
                        inventory
                            .why_not_read(kind, &object.key.namespace)
                            .is_none()
                    })
            }
            None if object.is_guest() => record.is_complete() && !inventory.proxmox.is_empty(),
            None => record.is_complete(),
        })
}

/// Whether Argo CD is still at work, or new pods may yet fail like their predecessors.
pub(super) fn is_changing(
    inventory: &Inventory,
    scan: &Scan,
    episode: &Episode,
    now: Time,
) -> bool {
    let own = episode.objects();
    let syncs = |object: &ObjectRef| matches!(inventory.object(object), Some(Object::App(app)) if app.operation.as_ref().is_some_and(|sync| sync.finished.is_none_or(|at| !is_settled(at, now))));
    // The return of a node has its own measure for its pods.
    if !episode.nodes.is_empty() || episode.is_maintenance() {
        return false;
    }
    own.iter().any(syncs)
        || own
            .iter()
            .chain(&episode.tracking.blocked)
            .filter_map(|blocked| scan.diagnoses.get(blocked))
            .any(|found| found.on_its_way)
}

/// Describes the fix of an incident, or else the last change to its objects since it was noticed.
pub(super) fn last_change(
    inventory: &Inventory,
    actions: &[TimedChange],
    episode: &Episode,
) -> Option<String> {
    let sync_of = |commit: &str| format!("the sync of commit {}", short_revision(commit));
    if let Some(commit) = &episode.repaired_by {
        return Some(sync_of(commit));
    }
    let own = episode.objects();
    let apps = own
        .iter()
        .filter_map(|object| inventory.object(object))
        .flat_map(|object| match &object {
            Object::App(app) => vec![app.clone()],
            _ => inventory
                .apps_managing(object.kind(), object.meta())
                .into_iter()
                .cloned()
                .collect(),
        });
    let syncs = apps.filter_map(|app| {
        app.history
            .iter()
            .max_by_key(|sync| sync.at)
            .and_then(|sync| Some((sync.at?, sync_of(&sync.revision))))
    });
    let by_hand = actions
        .iter()
        .filter(|action| own.contains(&inventory.workload_of(&action.object)))
        .map(|action| (action.at, stored_text(&action.what)));
    let changes = syncs.chain(by_hand).filter(|(at, _)| *at > episode.noticed);
    changes.max().map(|(_, change)| change)
}
