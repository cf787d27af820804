//! The impact and the equivalent command of a rebind.

use serde_json::{Value, json};

use super::{NamespaceState, Rebind, bound_volume, manifest};
use crate::{
    domain::{Claim, Pod, VolumeSource, ago},
    insight::released::{former_pvc, is_reserved, released_volumes},
    redbutton::{ImpactLevel, ImpactLine, operation::Inputs},
    text::{shell_word, shell_words},
};

pub(super) fn impact(inputs: &Inputs<'_>, rebind: &Rebind) -> Vec<ImpactLine> {
    use ImpactLevel::{Caution, Plain, Unknown};
    let (key, volume, pv) = (&rebind.pvc, &rebind.volume, rebind.pv());
    let mut lines = Vec::new();
    let mut add = |level, text: String| lines.push(ImpactLine::new(level, text));

    let since = volume.phase_since.filter(|_| !is_reserved(volume));
    let since = since.map(|at| format!(", released {}", ago(at, inputs.now)));
    let facts = format!("{}{}", volume.capacity.bytes(), since.unwrap_or_default());
    add(
        Plain,
        format!("PVC {key} gets its data back from PV {pv} ({facts})"),
    );
    if rebind.saved.is_some() {
        add(
            Caution,
            "the PV was deleted, and is created again from the journal".into(),
        );
        add(
            Unknown,
            "whether the storage still has its data was not checked".into(),
        );
    }
    let namespace = &key.namespace;
    let without = "without its former labels and objects";
    match rebind.namespace {
        NamespaceState::Exists => {}
        NamespaceState::Missing => {
            add(Caution, format!("creates namespace {namespace}, {without}"))
        }
        NamespaceState::Terminating => add(
            Caution,
            format!(
                "waits until the Terminating namespace {namespace} is gone, and creates it again, {without}"
            ),
        ),
        NamespaceState::NotRead => add(
            Unknown,
            format!("namespaces were not read: {namespace} is created if it is missing"),
        ),
    }
    match (rebind.replaced(), &rebind.present) {
        (Some(pvc), _) => lines.extend(replacement(inputs, rebind, pvc)),
        (None, Some(pvc)) => add(
            Plain,
            format!("the present PVC is {}, and binds to it", pvc.phase),
        ),
        (None, None) => add(Plain, "creates the PVC; no data is deleted".into()),
    }
    let class = rebind.present.as_ref().and_then(|pvc| pvc.class_name());
    if let Some(class) = class.filter(|class| **class != volume.class) {
        let text = format!(
            "the PVC names StorageClass {class}, but the data stays in \"{}\"",
            volume.class
        );
        lines.push(ImpactLine::new(Caution, text));
    }
    for other in released_volumes(inputs.inventory) {
        let name = other.meta.name();
        if *name != *pv && former_pvc(other) == Some(key) {
            let since = other
                .phase_since
                .map(|at| format!(" until {}", ago(at, inputs.now)));
            let since = since.unwrap_or_default();
            let text = format!("PV {name} also had this name{since}, and stays as it is");
            lines.push(ImpactLine::new(Plain, text));
        }
    }
    lines
}

/// The effect on the PVC that has to make room, and on its pods.
fn replacement(inputs: &Inputs<'_>, rebind: &Rebind, pvc: &Claim) -> Vec<ImpactLine> {
    let text = match bound_volume(inputs.inventory, pvc) {
        Some(pv) => format!(
            "deletes the present PVC and creates it again. Its PV {} is kept first: \
             what was written there stays, and is not merged",
            pv.meta.name()
        ),
        None => "deletes the present PVC, which has no volume, and creates it again".into(),
    };
    let mut lines = vec![ImpactLine::new(ImpactLevel::Caution, text)];
    let pods = rebind.pods.iter();
    lines.extend(pods.map(|pod| ImpactLine::new(ImpactLevel::Caution, restart(pod))));
    lines
}

fn restart(pod: &Pod) -> String {
    let name = pod.meta.name();
    let effect = match pod.meta.controller() {
        Some(_) if pod.is_finished() => format!("deletes pod {name}, which has finished"),
        Some(owner) => format!("restarts pod {name} of {} {}", owner.kind, owner.name),
        None => format!("waits for pod {name} to end"),
    };
    let scratch = pod.spec.volumes.iter().filter(|volume| {
        matches!(
            volume.source,
            VolumeSource::Ephemeral { .. } | VolumeSource::EmptyDir { .. }
        )
    });
    let scratch: Vec<&str> = scratch.map(|volume| &*volume.name).collect();
    match scratch.as_slice() {
        [] => effect,
        names => format!(
            "{effect}; its temporary volumes end with it: {}",
            names.join(", ")
        ),
    }
}

pub(super) fn command(inputs: &Inputs<'_>, rebind: &Rebind) -> String {
    let (key, pv) = (&rebind.pvc, shell_word(rebind.pv()));
    let namespace = shell_word(&key.namespace);
    let patch = |name: &str, spec: Value| {
        let patch = json!({ "spec": spec }).to_string();
        format!("patch pv {name} -p {}", shell_word(&patch))
    };
    let create = |object: Value| format!("create -f - <<< {}", shell_word(&object.to_string()));
    let mut commands = Vec::new();
    if matches!(
        rebind.namespace,
        NamespaceState::Missing | NamespaceState::Terminating
    ) {
        commands.push(format!("create namespace {namespace}"));
    }
    let replaced = rebind.replaced();
    if let Some(present) = replaced.and_then(|pvc| bound_volume(inputs.inventory, pvc)) {
        let retain = json!({"persistentVolumeReclaimPolicy": "Retain"});
        commands.push(patch(&shell_word(present.meta.name()), retain));
    }
    commands.push(match &rebind.saved {
        Some(saved) => create(manifest::reserved_pv(saved, key, None)),
        None => patch(
            &pv,
            json!({"claimRef": {"uid": null, "resourceVersion": null}}),
        ),
    });
    if replaced.is_some() {
        let pods = rebind
            .pods
            .iter()
            .map(|pod| format!("pod/{}", pod.meta.name()));
        let objects: Vec<_> = [format!("pvc/{}", key.name)]
            .into_iter()
            .chain(pods)
            .collect();
        commands.push(format!("delete -n {namespace} {}", shell_words(&objects)));
    }
    if replaced.is_some() || rebind.present.is_none() {
        commands.push(create(manifest::plain_pvc(key, &rebind.volume)));
    }
    let tool = inputs.tool();
    let commands: Vec<_> = commands
        .iter()
        .map(|rest| format!("{tool} {rest}"))
        .collect();
    commands.join(" && ")
}
