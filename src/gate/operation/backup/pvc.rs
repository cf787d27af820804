//! Backs up a PVC with a VolumeSnapshot or a Velero Backup.

use serde_json::{Value, json};

use crate::{
    domain::{Claim, Kind, ObjectRef, join_truncated},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, Refusal, Target, Tier,
        exec::wait::Progress,
        model::stakes::Stakes,
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Inputs, Step, Ways, create},
            vm,
        },
    },
    insight::volumes::{
        backup::{NoWay, Outlive, file_backup, outlives_volume, snapshot_class},
        released::vm_of,
    },
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "claim.backup",
        title: "back up {} as a {value}",
        tier: Tier::Disrupt,
        kinds: &["PersistentVolumeClaim"],
        stakes: Stakes::deletes_nothing("delete the backup"),
        drift: Drift::None,
    },
    label: "back up now",
    is_listed: |_, _| true,
    ways,
};

const SNAPSHOT: &str = "VolumeSnapshot";
const VELERO: &str = "Velero Backup";
pub(in crate::gate::operation) const SAME_STORAGE: &str =
    "a snapshot is usually in the same storage as its volume, and uses space until it is deleted";
const NOT_QUIESCED: &str =
    "applications keep running: data that they have not written to disk is not in the copy";

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    let Some(pvc) = inputs.inventory.claims.get(&object.key) else {
        return vec![Err(Refusal::Gone(object.clone()).to_string())];
    };
    let mut ways = vec![
        snapshot(inputs, pvc).map_err(|err| format!("no {SNAPSHOT}: {err}")),
        velero(inputs, pvc).map_err(|err| format!("no {VELERO}: {err}")),
    ];
    if is_namespace_deleted(inputs, pvc) {
        // only a Backup brings the namespace back
        ways.reverse();
    }
    // KubeVirt chooses the snapshot class, so the copy is not known to outlive a deletion
    if inputs.missing_backups.is_none()
        && let Some(found) = vm_of(inputs.inventory, &object.key)
    {
        let steps = vm::snapshot::ways(inputs, &found.reference())
            .into_iter()
            .flatten();
        ways.extend(steps.map(|step| {
            Ok(Step {
                target: target(pvc),
                ..step
            })
        }));
    }
    ways
}

fn must_outlive(inputs: &Inputs<'_>, pvc: &Claim) -> Outlive {
    match inputs.missing_backups {
        Some(missing) if missing.deleted_namespaces.contains(pvc.meta.namespace()) => {
            Outlive::Namespace
        }
        Some(_) => Outlive::Volume,
        None => Outlive::Nothing,
    }
}

fn is_namespace_deleted(inputs: &Inputs<'_>, pvc: &Claim) -> bool {
    must_outlive(inputs, pvc) == Outlive::Namespace
}

fn target(pvc: &Claim) -> Target {
    let meta = &pvc.meta;
    Target::new(
        Kind::Claim.at(&meta.key),
        &*meta.uid,
        &*meta.resource_version,
    )
}

fn snapshot(inputs: &Inputs<'_>, pvc: &Claim) -> Result<Step, NoWay> {
    let key = &pvc.meta.key;
    let class = snapshot_class(inputs.inventory, pvc, must_outlive(inputs, pvc))?;
    let survival = outlives_volume(inputs.inventory, pvc, None, Some(class));
    let class = &**class.meta.name();
    let spec = json!({
        "volumeSnapshotClassName": class,
        "source": {"persistentVolumeClaimName": &*key.name},
    });
    let place = (&*key.namespace, &*key.name);
    let (command, call) = create(
        inputs,
        target(pvc),
        Kind::VolumeSnapshot,
        place,
        &spec,
        snapshot_progress,
    );
    let mut impact = vec![
        ImpactLine::new(
            ImpactLevel::Plain,
            format!("it takes a snapshot of PVC {key} with the class {class}"),
        ),
        ImpactLine::new(ImpactLevel::Caution, SAME_STORAGE),
        ImpactLine::new(ImpactLevel::Plain, NOT_QUIESCED),
    ];
    if let Err(tie) = survival {
        impact.push(ImpactLine::new(
            ImpactLevel::Caution,
            format!("the snapshot {tie}"),
        ));
    }
    if is_namespace_deleted(inputs, pvc) {
        let text = "it holds only the data: the namespace's workloads, ConfigMaps and Secrets are not in it";
        impact.push(ImpactLine::new(ImpactLevel::Caution, text));
    }
    Ok(Step {
        way: SNAPSHOT.into(),
        at_risk: DataAtRisk::Nothing,
        target: target(pvc),
        command,
        impact,
        call,
    })
}

pub(in crate::gate::operation) fn snapshot_progress(snapshot: &Value) -> Progress {
    let status = &snapshot["status"];
    match status["error"]["message"].as_str() {
        _ if status["readyToUse"] == true => Progress::Done("is ready to use".into()),
        Some(message) => Progress::Retrying(format!("is not ready: {message}")),
        None if status.is_null() => {
            Progress::Running("it waits for the snapshot controller".into())
        }
        None => Progress::Running("is not ready yet".into()),
    }
}

fn velero(inputs: &Inputs<'_>, pvc: &Claim) -> Result<Step, NoWay> {
    let backup = file_backup(inputs.inventory, pvc, is_namespace_deleted(inputs, pvc))?;
    let key = &pvc.meta.key;
    let pod = &backup.pod;
    let location = &backup.location.meta;
    // The PVCs of one namespace share the request for all of it.
    let (stem, holds) = match &backup.whole_namespace {
        Some(reason) => (
            key.namespace.as_str(),
            format!(
                "it holds the whole namespace {}, because {reason}",
                key.namespace
            ),
        ),
        None => (
            pod.as_str(),
            "it holds the pod, its workload, and whatever else has their labels".into(),
        ),
    };
    let place = (location.namespace().as_str(), stem);
    let (command, call) = create(
        inputs,
        target(pvc),
        Kind::Backup,
        place,
        &backup.spec,
        velero_progress,
    );
    let mut impact = vec![
        ImpactLine::new(
            ImpactLevel::Plain,
            format!(
                "it copies the files of PVC {key} through pod {pod} to the storage location {}",
                location.name()
            ),
        )
        .with_brief(format!(
            "Velero copies its files to the storage location {}",
            location.name()
        )),
        ImpactLine::new(ImpactLevel::Plain, holds),
        ImpactLine::new(
            ImpactLevel::Caution,
            "Velero deletes the Backup after its default TTL, usually 30 days",
        ),
        ImpactLine::new(ImpactLevel::Plain, NOT_QUIESCED),
    ];
    impact.extend(backup.unread_agent.iter().map(|reason| {
        let text =
            format!("Velero's node agent, which copies the files, was not checked ({reason})");
        ImpactLine::new(ImpactLevel::Unknown, text)
    }));
    if !is_namespace_deleted(inputs, pvc) && !backup.others.is_empty() {
        let others = backup.others.iter();
        let others: Vec<String> = others
            .map(|other| format!("{} ({})", other.meta.name(), other.capacity.bytes()))
            .collect();
        let text = format!("it also copies the files of {}", join_truncated(&others, 6));
        impact.insert(2, ImpactLine::new(ImpactLevel::Caution, text));
    }
    Ok(Step {
        way: VELERO.into(),
        at_risk: DataAtRisk::Nothing,
        target: target(pvc),
        command,
        impact,
        call,
    })
}

fn velero_progress(backup: &Value) -> Progress {
    let status = &backup["status"];
    match status["phase"].as_str().unwrap_or("New") {
        "Completed" => Progress::Done("is Completed".into()),
        phase @ ("Failed" | "FailedValidation" | "PartiallyFailed" | "Deleting") => {
            let errors = status["validationErrors"].as_array().into_iter().flatten();
            let mut reasons = errors.chain([&status["failureReason"]]);
            let reason = reasons.find_map(Value::as_str);
            let reason = reason.unwrap_or("`velero backup logs` has the details");
            Progress::Failed(format!("is {phase}: {reason}"))
        }
        phase => Progress::Running(format!("is {phase}")),
    }
}
