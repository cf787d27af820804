//! Symptoms: objects in an abnormal state, with the reason that the cluster reports.

mod filling;
mod guests;
mod platform;
mod types;

use std::collections::BTreeSet;

use self::types::symptom;
use super::{
    Level, capacity,
    health::{crashes, drift, superseded},
    trends::age_remark,
    upgrades::node_update,
    volumes::{
        guard::refusal::Refusal,
        released::is_reserved,
        terminating::{is_at_risk, terminating_namespace},
        waiting::Wait,
    },
};
use crate::{
    domain::{
        App, Claim, CompactSort, ConditionStatus, Conditions, ContainerState, Health, Kind,
        ObjectRef, Pod, Profile, SyncStatus, Time, Vm, counted,
    },
    insight::installation::starved_services,
    insight::volumes::released::{is_deleted_in_use, is_journal_only, released_volumes, successor},
    inventory::Inventory,
};

pub(crate) use types::Symptom;

/// Seconds that a new pod, PVC or VM may take to become ready before it counts as a symptom.
pub(crate) const GRACE_SECONDS: i64 = 120;

/// Returns all symptoms, worst first, then newest first.
pub fn symptoms(inventory: &Inventory, profile: &Profile, now: Time) -> Vec<Symptom> {
    if inventory.is_unapplied() {
        return Vec::new();
    }
    let mut found = Vec::new();
    nodes(inventory, profile, now, &mut found);
    let unhealthy = inventory.indexes.unwell_pods.iter();
    found.extend(
        unhealthy
            .filter_map(|key| inventory.pods.get(key))
            .filter_map(|pod| pod_symptom(inventory, pod, now)),
    );
    let waits = Wait::all(inventory, now);
    found.extend(waits.iter().map(|wait| Symptom {
        why: "a volume is not kept".into(),
        ..symptom(Level::Warning, wait.root(), "waiting for the guard")
    }));
    let guarded = waits.iter().flat_map(|wait| &wait.to_keep);
    let guarded: BTreeSet<_> = guarded.map(|pvc| &pvc.meta.key).collect();
    found.extend(
        inventory
            .claims
            .iter()
            .filter(|claim| !guarded.contains(&claim.meta.key))
            .filter_map(|claim| claim_symptom(inventory, claim, now)),
    );
    found.extend(
        inventory
            .apps
            .iter()
            .filter_map(|app| app_symptom(inventory, app)),
    );
    for app in inventory.apps.iter() {
        let starved = starved_services(inventory, app).into_iter();
        found.extend(starved.map(|(service, warning)| Symptom {
            why: warning.message.to_string(),
            since: warning.since.time(),
            ..symptom(Level::Critical, service.reference(), "no endpoints")
        }));
    }
    found.extend(inventory.vms.iter().filter_map(|vm| vm_symptom(vm, now)));
    platform::all(inventory, now, &mut found);
    lost_volumes(inventory, &mut found);
    full_volumes(inventory, profile, now, &mut found);
    replaced_volumes(inventory, &mut found);
    deleted_volumes(inventory, &mut found);
    guests::all(inventory, profile, &mut found);
    filling::all(inventory, now, &mut found);
    found.compact_sort_by(|a, b| {
        b.level
            .cmp(&a.level)
            .then(b.since.cmp(&a.since))
            .then_with(|| a.object.cmp(&b.object))
    });
    found
}

fn nodes(inventory: &Inventory, profile: &Profile, now: Time, found: &mut Vec<Symptom>) {
    for node in inventory.nodes.iter() {
        let conditions = node.conditions.as_slice();
        if !conditions.holds("Ready") {
            if node_update::is_rebooting(node, now) {
                continue;
            }
            let ready = conditions.condition("Ready");
            found.push(Symptom {
                why: ready.map_or_else(String::new, |ready| ready.message.to_string()),
                since: ready.and_then(|ready| ready.since.time()),
                ..symptom(Level::Critical, node.reference(), "not ready")
            });
        }
        for condition in node.ailments() {
            found.push(Symptom {
                why: condition.message.to_string(),
                since: condition.since.time(),
                ..symptom(Level::Critical, node.reference(), &*condition.kind)
            });
        }
        if node.unschedulable && !node_update::is_on_time(node, now) {
            found.push(symptom(Level::Warning, node.reference(), "cordoned"));
        }
    }
    for usage in capacity::nodes(inventory, profile) {
        if usage.level > Level::Ok {
            found.push(symptom(
                Level::Warning,
                ObjectRef::new("Node", "", &usage.node),
                usage.asked_words(),
            ));
        }
    }
}

fn pod_symptom(inventory: &Inventory, pod: &Pod, now: Time) -> Option<Symptom> {
    let status = pod.status_word();
    let young = pod
        .meta
        .created
        .time()
        .is_some_and(|created| now.duration_since(created).as_secs() < GRACE_SECONDS);
    let ready = pod.is_ready();
    if superseded::pod(inventory, pod, now) || node_update::explains(inventory, pod, now) {
        return None;
    }
    // an Unschedulable condition is definite, unless the pod is only waiting for a volume
    let unschedulable = pod
        .conditions
        .as_slice()
        .condition("PodScheduled")
        .filter(|condition| condition.reason == "Unschedulable");
    let young = young
        && unschedulable.is_none_or(|condition| condition.message.contains("unbound immediate"));
    let level = match status.as_str() {
        "Completed" | "Succeeded" => return None,
        "Running" if ready => return None,
        "Running" | "NotReady" if inventory.hosts_paused_guest(pod) => return None,
        "Pending" | "ContainerCreating" | "PodInitializing" | "Running" | "NotReady" if young => {
            return None;
        }
        "Terminating" => {
            let since = pod.meta.deleting.time()?;
            let slow = now.duration_since(since).as_secs() > 300;
            return slow.then(|| Symptom {
                since: Some(since),
                ..symptom(Level::Warning, pod.reference(), "Terminating")
            });
        }
        "Pending" | "Running" | "NotReady" | "ContainerCreating" | "PodInitializing"
        | "SchedulingGated" => Level::Warning,
        _ => Level::Critical,
    };
    let (reason, since) = pod_reason(inventory, pod);
    Some(Symptom {
        why: reason,
        since: [
            since.or(pod.meta.created.time()),
            crashes::first_crash(inventory, pod),
        ]
        .into_iter()
        .flatten()
        .min(),
        ..symptom(level, pod.reference(), status)
    })
}

fn pod_reason(inventory: &Inventory, pod: &Pod) -> (String, Option<Time>) {
    let since = pod
        .conditions
        .as_slice()
        .condition("Ready")
        .and_then(|ready| ready.since.time());
    if let Some(last) = pod
        .all_statuses()
        .filter(|status| !status.ready)
        .find_map(|status| status.last.as_ref())
        && (&*last.reason == "OOMKilled" || last.exit_code != 0)
    {
        let reason = if last.reason.is_empty() {
            "terminated"
        } else {
            &last.reason
        };
        return (
            format!(
                "{reason}, exit code {}, {}",
                last.exit_code,
                counted(pod.restarts(), "restart")
            ),
            since,
        );
    }
    for status in pod.all_statuses() {
        if let ContainerState::Waiting { message, .. } = &status.state
            && !message.is_empty()
        {
            return (message.to_string(), since);
        }
    }
    if let Some(scheduled) = pod
        .conditions
        .as_slice()
        .condition("PodScheduled")
        .filter(|c| c.status == ConditionStatus::False)
    {
        return (scheduled.message.to_string(), scheduled.since.time());
    }
    if !pod.message.is_empty() {
        return (pod.message.to_string(), since);
    }
    (last_warning(inventory, "Pod", &pod.meta), since)
}

fn last_warning(inventory: &Inventory, kind: &str, meta: &crate::domain::Meta) -> String {
    let events = inventory.events_about(kind, meta);
    events
        .iter()
        .rev()
        .find(|event| event.warning)
        .map_or_else(String::new, |event| event.message.to_string())
}

fn claim_symptom(inventory: &Inventory, claim: &Claim, now: Time) -> Option<Symptom> {
    let key = &claim.meta.key;
    if let Some(namespace) = terminating_namespace(inventory, claim)
        && claim.meta.deleting.is_none()
        && is_at_risk(inventory, claim)
    {
        return Some(Symptom {
            why: "its volume is not kept".into(),
            since: namespace.meta.deleting.time(),
            ..symptom(
                Level::Critical,
                claim.reference(),
                "in a Terminating namespace",
            )
        });
    }
    if let Some(since) = claim.meta.deleting.time() {
        let level = if is_at_risk(inventory, claim) {
            Level::Critical
        } else {
            Level::Warning
        };
        return Some(Symptom {
            why: deletion_blocker(inventory, claim),
            since: Some(since),
            ..symptom(level, claim.reference(), "Terminating")
        });
    }
    match &*claim.phase {
        "Bound" => None,
        "Lost" => Some(symptom(Level::Critical, claim.reference(), "Lost")),
        _ => {
            let class = claim
                .class_name()
                .and_then(|name| inventory.classes.find("", name));
            let waits = class.is_some_and(|class| class.waits_for_consumer());
            let young = claim
                .meta
                .created
                .time()
                .is_some_and(|created| now.duration_since(created).as_secs() < GRACE_SECONDS);
            // a PVC that is waiting for its first consumer is normal
            if young || (waits && inventory.indexes.pods_by_claim.get(key).is_empty()) {
                return None;
            }
            let reason = last_warning(inventory, "PersistentVolumeClaim", &claim.meta);
            Some(Symptom {
                why: reason,
                since: claim.meta.created.time(),
                ..symptom(Level::Critical, claim.reference(), "Pending")
            })
        }
    }
}

/// Returns the reason that a deleted PVC still exists.
fn deletion_blocker(inventory: &Inventory, claim: &Claim) -> String {
    // PVC protection ignores pods that have no node.
    let mut pods = inventory.pods_of_claim(&claim.meta.key);
    if pods.any(|pod| pod.node.is_some()) {
        return "a pod still uses it".into();
    }
    let finalizers: Vec<&str> = claim.meta.finalizers.iter().map(|name| &**name).collect();
    match finalizers.as_slice() {
        [] => String::new(),
        [name] => format!("waiting for finalizer {name}"),
        names => format!("waiting for finalizers {}", names.join(", ")),
    }
}

fn app_symptom(inventory: &Inventory, app: &App) -> Option<Symptom> {
    let health = app.true_health();
    let error = app.error();
    if health == Health::Healthy && app.sync == SyncStatus::Synced && error.is_none() {
        return None;
    }
    // What the guard refuses has not happened, and a deleted Application misses its resources anyway.
    let broken = match error.and_then(|error| Refusal::find(&error.message)) {
        Some(_) => health == Health::Degraded,
        None => matches!(health, Health::Degraded | Health::Missing) || error.is_some(),
    };
    let level = if broken {
        Level::Critical
    } else {
        Level::Warning
    };
    let operation = app
        .operation
        .as_ref()
        .filter(|op| op.phase != crate::domain::Phase::Succeeded);
    let worst = app
        .resources
        .iter()
        .filter(|resource| {
            resource
                .health
                .is_some_and(|health| health < Health::Progressing)
        })
        .min_by_key(|resource| resource.health);
    let reason = if let Some(error) = error {
        error.message.to_string()
    } else if let Some(operation) = operation {
        operation.message.to_string()
    } else if let Some(resource) = worst {
        format!(
            "{} {} {}",
            resource.kind, resource.name, resource.health_message
        )
    } else {
        app.health_message.to_string()
    };
    let what = format!("{} {}", app.sync.as_str(), health.as_str());
    let state_since = match health {
        Health::Healthy => drift::out_of_sync_since(inventory, app),
        _ => app.health_since,
    };
    let since = error.and_then(|error| error.since.time()).or(state_since);
    Some(Symptom {
        why: reason,
        since,
        ..symptom(level, app.reference(), what)
    })
}

fn vm_symptom(vm: &Vm, now: Time) -> Option<Symptom> {
    let is_recent = |since: Time| now.duration_since(since).as_secs() < GRACE_SECONDS;
    if vm.is_in_order() || vm.waiting_since().is_some_and(is_recent) {
        return None;
    }
    let level = match &*vm.status {
        _ if vm.conditions.as_slice().holds("Failure") => Level::Critical,
        "Starting" | "Running" | "Migrating" | "WaitingForVolumeBinding" => Level::Warning,
        _ => Level::Critical,
    };
    // any other condition says more than the fact that the VM is not ready
    let condition = vm
        .complaints()
        .min_by_key(|condition| (&*condition.kind != "Failure", &*condition.kind == "Ready"));
    let reason = condition.map_or_else(String::new, |condition| condition.message.to_string());
    Some(Symptom {
        why: reason,
        ..symptom(level, vm.reference(), &*vm.status)
    })
}

fn lost_volumes(inventory: &Inventory, found: &mut Vec<Symptom>) {
    found.extend(inventory.lost_volumes().iter().map(|lost| Symptom {
        why: format!("its PV {} was deleted {}", lost.pv, lost.when()),
        since: Some(lost.gone),
        ..symptom(Level::Critical, Kind::Claim.at(&lost.pvc), "data deleted")
    }));
}

fn replaced_volumes(inventory: &Inventory, found: &mut Vec<Symptom>) {
    let mut seen = BTreeSet::new();
    for volume in released_volumes(inventory) {
        if is_reserved(volume) {
            found.push(Symptom {
                since: volume.phase_since,
                ..symptom(
                    Level::Warning,
                    volume.reference(),
                    "in an unfinished rebind",
                )
            });
            continue;
        }
        let pvc = successor(inventory, volume);
        if let Some(pvc) = pvc.filter(|pvc| seen.insert(&pvc.meta.key)) {
            let state = if is_journal_only(inventory, volume) {
                "deleted"
            } else {
                &volume.phase
            };
            found.push(Symptom {
                why: format!("its former PV {} is {state}", volume.meta.name()),
                since: pvc.meta.created.time(),
                ..symptom(Level::Warning, pvc.reference(), "on a new volume")
            });
        }
    }
}

fn deleted_volumes(inventory: &Inventory, found: &mut Vec<Symptom>) {
    let deleted = inventory
        .volumes
        .iter()
        .filter(|pv| is_deleted_in_use(inventory, pv));
    found.extend(deleted.filter_map(|pv| {
        let (pvc, _) = pv.claim.as_ref()?;
        Some(Symptom {
            since: pv.meta.deleting.time(),
            ..symptom(Level::Warning, Kind::Claim.at(pvc), "PV Terminating")
        })
    }));
}

fn full_volumes(inventory: &Inventory, profile: &Profile, now: Time, found: &mut Vec<Symptom>) {
    let bounds = &profile.thresholds;
    for (claim, usage) in inventory.volume_usage.iter() {
        let level = Level::of(
            usage.share(),
            bounds.storage_warning,
            bounds.storage_critical,
        );
        if level > Level::Ok {
            let age = age_remark(usage.at, now);
            let what = format!(
                "{:.0}% full{age}",
                usage.share().unwrap_or_default() * 100.0
            );
            // only the time of the measurement is known, not when the volume filled up
            found.push(symptom(level, Kind::Claim.at(claim), what));
        }
    }
}
