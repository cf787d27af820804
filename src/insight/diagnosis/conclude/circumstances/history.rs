//! What changed just before a failure began, and whether the thing ever worked.

use crate::{
    domain::{Claim, Conditions, Kind, Object, ObjectRef, Pod, Time, distinct, short_revision},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::{Context, span},
            signal::field,
        },
        lookup::{mounts, workloads},
    },
};

/// A change is a suspect for this many seconds before a failure.
const BEFORE: i64 = 3600;
/// The objects of one sync are written within this many seconds.
const SAME_TIME: i64 = 30;
/// Maximum number of changes that are quoted.
const MAX_CHANGES: usize = 4;
/// Placeholder path for evidence that has no single field.
const HISTORY: &str = "(history)";

pub(super) fn of_pod(cx: &Context<'_>, pod: &Pod) -> Vec<Evidence> {
    let inventory = cx.inventory();
    let ready = pod.conditions.as_slice().condition("Ready");
    let unready_since = ready
        .filter(|ready| ready.is_bad())
        .and_then(|ready| ready.since.time());
    let created = pod.meta.created.time();
    let mut changes: Vec<(ObjectRef, String, Time)> = Vec::new();
    let uses = pod
        .spec
        .all_containers()
        .flat_map(|container| mounts::uses(pod, container));
    for object in distinct(uses.map(|used| used.object)) {
        let changed = mounts::changed(cx, &object);
        changes.extend(changed.map(|at| (object, "changed".into(), at)));
    }
    for policy in inventory
        .network_policies
        .in_namespace(pod.meta.namespace())
    {
        let object = Kind::NetworkPolicy.at(&policy.meta.key);
        changes.extend(
            policy
                .meta
                .created
                .time()
                .map(|at| (object, "was created".into(), at)),
        );
    }
    if let Some(app) = inventory.app_above("Pod", &pod.meta) {
        changes.extend(app.history.iter().filter_map(|sync| {
            let what = format!("synced {}", short_revision(&sync.revision));
            Some((app.reference(), what, sync.at?))
        }));
    }
    // A container without a readiness probe is ready for a moment at each start.
    let was_never_ready = unready_since
        .zip(created)
        .is_some_and(|(unready, created)| seconds(created, unready) <= SAME_TIME);
    let mut landmarks = Vec::new();
    if !was_never_ready {
        landmarks.push((unready_since, "the pod stopped being ready"));
    }
    landmarks.push((created, "the pod was created"));
    let recent = changes.iter().filter_map(|(object, what, at)| {
        let when = landmarks
            .iter()
            .find_map(|(time, name)| match seconds(*at, (*time)?) {
                lead if lead.abs() <= SAME_TIME => Some(format!("when {name}")),
                lead @ 0..=BEFORE => Some(format!("{} before {name}", span(lead))),
                _ => None,
            })?;
        let text = format!(
            "{} {} {what} at {at:.0}, {when}",
            object.kind, object.key.name
        );
        Some(field(object, HISTORY, text))
    });
    recent
        .take(MAX_CHANGES)
        .chain(past_success(cx, pod, was_never_ready))
        .collect()
}

fn seconds(from: Time, to: Time) -> i64 {
    to.duration_since(from).as_secs()
}

/// Says whether a pod or its workload has ever worked, as far as the objects record it.
fn past_success(cx: &Context<'_>, pod: &Pod, was_never_ready: bool) -> Option<Evidence> {
    let inventory = cx.inventory();
    let own = pod.reference();
    let top = inventory
        .top_owner(&pod.meta)
        .filter(|top| top.kind == Kind::CronJob.as_str());
    let owner = top.unwrap_or_else(|| inventory.workload_of(&own));
    let of_owner = match inventory.object(&owner) {
        Some(Object::CronJob(cron)) => Some(match cron.last_success {
            Some(at) => format!("it last succeeded at {at:.0}"),
            None => "it has no successful run on record".into(),
        }),
        Some(Object::Workload(workload)) => {
            let is_twin = |other: &Pod| {
                other.meta.key != pod.meta.key && other.meta.controller() == pod.meta.controller()
            };
            let pods = workloads::pods_of(cx, &workload);
            let twin = pods.iter().find(|other| other.is_ready() && is_twin(other));
            let progress = workload.conditions.as_slice().condition("Progressing");
            match (twin, progress.map(|condition| &*condition.reason)) {
                (Some(twin), _) => Some(format!("its replica {} is ready", twin.meta.name())),
                (None, Some("NewReplicaSetAvailable")) => {
                    Some("its present revision has been available before".into())
                }
                (None, Some("ProgressDeadlineExceeded" | "ReplicaSetUpdated")) => {
                    Some("the rollout of its present revision has never completed".into())
                }
                (None, _) => None,
            }
        }
        _ => None,
    };
    let of_pod = || {
        was_never_ready.then(|| field(&own, HISTORY, "it has not been ready since it was created"))
    };
    of_owner
        .map(|text| field(&owner, HISTORY, text))
        .or_else(of_pod)
}

/// Says when the StorageClass of a PVC last provided a volume.
pub(super) fn of_claim(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let inventory = cx.inventory();
    let class = claim
        .class_name()
        .and_then(|name| inventory.classes.find("", name));
    let (Some(class), "Pending") = (class, &*claim.phase) else {
        return Vec::new();
    };
    let others = inventory.claims.iter();
    let bound =
        others.filter(|other| other.phase == "Bound" && other.class_name() == claim.class_name());
    let newest = bound
        .filter_map(|other| Some((other.meta.created.time()?, &other.meta.key)))
        .max();
    let text = match newest {
        Some((at, key)) => format!("its newest bound PVC is {key}, created at {at:.0}"),
        None => "none of the PVCs that were read is bound with it".into(),
    };
    vec![field(&class.reference(), HISTORY, text)]
}
