//! Finds the mount that keeps a deleted pod in Terminating. Only the kubelet's log reports it.

use super::fields;
use crate::{
    domain::{Conditions, Container, ContainerState, Mount, Pod},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{context::Context, findings::Finding, signal::field},
            lookup::pod_stage::{Stage, stage},
        },
        fuse::{self, FuseMount},
    },
    text::shell_words,
};

/// The directory of the pods' volumes, unless the kubelet has another `--root-dir`.
const PODS: &str = "/var/lib/kubelet/pods";

/// Examines a pod that is stuck terminating.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) {
    let sent: Vec<(&Container, &Mount)> = fuse::lasting(&pod.spec)
        .flat_map(|own| fuse::sent_mounts(&pod.spec, own).map(move |mount| (own, mount)))
        .collect();
    let Some(((container, holder), deleted)) = sent.first().zip(pod.meta.deleting.time()) else {
        return;
    };
    if !awaits_only_volumes(cx, pod) {
        return;
    }
    let object = pod.reference();
    let evidence = vec![
        fields::volume_mount(pod, container, holder),
        field(
            &object,
            "status.containerStatuses",
            "no container is running",
        ),
        field(&object, "metadata.deletionTimestamp", deleted.to_string()),
    ];
    let volumes = format!("{PODS}/{}/volumes", pod.meta.uid);
    let mounts = FuseMount::all(&pod.spec);
    let paths: Vec<String> = mounts
        .iter()
        .filter_map(|mount| path_on_node(pod, mount, &volumes))
        .collect();
    let unhooked: Vec<&str> = mounts
        .iter()
        .filter(|mount| !mount.detaches_on_stop())
        .map(|mount| &*mount.container.name)
        .collect();
    let deleted_claims: Vec<&str> = pod
        .claims()
        .filter_map(|key| cx.inventory().claims.get(&key))
        .filter(|claim| claim.meta.deleting.is_some())
        .map(|claim| &**claim.meta.name())
        .collect();
    let facts = [
        ("container", container.name.to_string()),
        ("each", shell_words(&paths)),
        ("volumes", volumes),
        ("unhooked", unhooked.join(" and ")),
        ("deleted_claims", deleted_claims.join(", ")),
    ];
    let known = facts.iter().filter(|(_, value)| !value.is_empty());
    let facts: Vec<_> = known.map(|(name, value)| (*name, value.as_str())).collect();
    let level = if unhooked.is_empty() {
        confidence::SUPPORTED
    } else {
        confidence::STRONG
    };
    let finding = Finding::new(causes::DEAD_MOUNT_BLOCKS_DELETION, &object, level)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}

/// Follows a deleted PVC or namespace that waits for a pod to the mount that the pod waits for.
pub(crate) fn behind_deletion(cx: &mut Context<'_>, found: &Finding) {
    let pods = &cx.inventory().pods;
    let key = &found.object.key;
    let awaited: Vec<_> = match &*found.object.kind {
        "Pod" => pods.get(key).into_iter().collect(),
        "Namespace" => pods.in_namespace(&key.name).collect(),
        _ => return,
    };
    let before = cx.findings.mark();
    for pod in awaited {
        if stage(cx, pod) == Stage::Stuck {
            examine(cx, pod);
        }
    }
    cx.demote_if_deeper(&found.cause, before);
}

/// Whether neither a container, a finalizer nor the state of the node explains the wait.
fn awaits_only_volumes(cx: &Context<'_>, pod: &Pod) -> bool {
    let states = || pod.all_statuses().map(|status| &status.state);
    let node = pod
        .node
        .as_ref()
        .and_then(|name| cx.inventory().nodes.find("", name));
    pod.meta.finalizers.is_empty()
        && states().any(|state| matches!(state, ContainerState::Terminated(_)))
        && !states().any(|state| matches!(state, ContainerState::Running(_)))
        && node.is_none_or(|node| node.conditions.as_slice().holds("Ready"))
}

fn path_on_node(pod: &Pod, mount: &FuseMount<'_>, volumes: &str) -> Option<String> {
    let holder = mount.holder?;
    let path = mount.path_in_volume()?;
    (mount.is_propagated() && fuse::is_empty_dir(&pod.spec, holder)).then(|| {
        format!(
            "{volumes}/kubernetes.io~empty-dir/{}/{}",
            holder.volume,
            path.display()
        )
    })
}
