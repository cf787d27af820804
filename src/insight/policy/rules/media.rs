//! Rules for the media stack, which mounts remote storage through sidecars and should run on nodes
//! with fast links.

use serde_json::json;

use crate::{
    domain::{Container, Key, Labels, Mount, NodeTerm, PodSpec, Text, VolumeSource},
    insight::{
        fuse::{self, FuseMount, RECEIVES, SENDS, StopHook},
        policy::{
            Finding, Severity,
            context::PolicyContext,
            mount_sidecars::is_listed_sidecar,
            node_affinity::{PREFERRED, one_of, preferences},
            workload::{ContainerKind, PolicyWorkload},
        },
    },
};

/// Minimum speed of a fast link, in Gbit/s.
const FAST_LINK_GBIT: u32 = 10;

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for workload in cx
        .workloads
        .iter()
        .filter(|workload| workload.is_long_running())
    {
        let is_app = is_media_app(cx, workload);
        if is_app {
            found.extend(on_slow_node(cx, workload));
            found.extend(no_sidecars(cx, workload));
        }
        if is_app
            || workload
                .spec
                .all_containers()
                .any(|container| is_mount_sidecar(cx, workload.spec, container))
        {
            for (container_kind, container) in workload.containers() {
                found.extend(below_parent(cx, workload, container_kind, container));
                found.extend(not_detached(cx, workload, container_kind, container));
                found.extend(no_propagation(cx, workload, container_kind, container));
            }
        }
    }
    found
}

fn is_media_app(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> bool {
    let apps = &cx.profile.media.apps;
    let name = workload
        .meta
        .labels
        .get("app.kubernetes.io/name")
        .unwrap_or(&workload.meta.key.name);
    [name, &workload.meta.key.name]
        .into_iter()
        .any(|name| apps.iter().any(|app| **app == **name))
}

/// Reports an app that does not prefer the nodes with fast links, or that runs on a slow one.
fn on_slow_node(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let nodes = &cx.profile.blades;
    let is_fast = |name: &str| {
        nodes
            .get(name)
            .is_some_and(|node| node.link_gbit >= FAST_LINK_GBIT)
    };
    let is_slow = |name: &str| {
        nodes
            .get(name)
            .is_some_and(|node| (1..FAST_LINK_GBIT).contains(&node.link_gbit))
    };
    if !nodes.keys().any(|name| is_fast(name)) {
        return None;
    }
    let weight = |of_kind: &dyn Fn(&str) -> bool| {
        let names = nodes.keys().filter(|name| of_kind(name));
        names
            .map(|name| preference_weight(cx, workload, name))
            .max()
            .unwrap_or_default()
    };
    let fast = weight(&is_fast);
    let slow = weight(&is_slow);
    let field = "affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution";
    let mut evidence = Vec::new();
    if slow > 0 && slow >= fast {
        evidence.push((
            workload.path(field),
            "prefers a node with a slow link".to_owned(),
        ));
    } else if fast == 0 {
        evidence.push((
            workload.path(field),
            format!("no preference for the nodes with {FAST_LINK_GBIT}G links"),
        ));
    }
    for pod in workload.pods.iter().filter(|pod| !pod.is_finished()) {
        if let Some(node) = pod.node.as_ref().filter(|node| is_slow(node)) {
            evidence.push((
                format!("Pod {}", pod.meta.key),
                format!("runs on {node}, whose link is slow"),
            ));
        }
    }
    if evidence.is_empty() {
        return None;
    }
    let favors = |term: &NodeTerm, of_kind: &dyn Fn(&str) -> bool| {
        nodes
            .keys()
            .any(|name| of_kind(name) && accepts(cx, term, name))
    };
    let mut kept = workload.spec.affinity.node_preferred.to_vec();
    kept.retain(|(_, term)| fast > slow || !favors(term, &is_slow));
    let names = nodes
        .keys()
        .map(String::as_str)
        .filter(|name| is_fast(name));
    let fast_nodes = NodeTerm {
        labels: [one_of("kubernetes.io/hostname", names)].into(),
        ..NodeTerm::default()
    };
    let is_needed = !kept.iter().any(|(_, term)| favors(term, &is_fast));
    let added = is_needed.then_some(fast_nodes);
    let change =
        json!({"affinity": {"nodeAffinity": {PREFERRED: preferences(&kept, added.as_slice())}}});
    let finding = cx.workload_finding("media-app-on-slow-blade", Severity::Low, workload);
    let finding = evidence.into_iter().fold(finding, |finding, (at, quote)| {
        finding.with_evidence(at, quote)
    });
    Some(finding.with_patch(workload.patch_pod_spec(change)))
}

/// Returns how much an app prefers a node: the total weight of the preferred affinity terms that
/// the node matches.
fn preference_weight(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    node_name: &str,
) -> i32 {
    let preferences = workload.spec.affinity.node_preferred.iter();
    preferences
        .filter(|(_, term)| accepts(cx, term, node_name))
        .map(|(weight, _)| weight)
        .sum()
}

/// Whether a node of the profile, which may not be in the inventory, matches a term.
fn accepts(cx: &PolicyContext<'_>, term: &NodeTerm, node_name: &str) -> bool {
    let existing = cx.inventory.nodes.get(&Key::new("", node_name));
    let by_name = Labels::new(vec![("kubernetes.io/hostname".into(), node_name.into())]);
    let labels = existing.map_or(&by_name, |node| &node.meta.labels);
    let name = |key: &str| (key == "metadata.name").then_some(node_name);
    term.labels
        .iter()
        .all(|requirement| requirement.accepts(labels.get(&requirement.key).map(|value| &**value)))
        && term
            .fields
            .iter()
            .all(|requirement| requirement.accepts(name(&requirement.key)))
}

fn no_sidecars(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let wanted = cx.profile.media.sidecars.iter();
    let missing: Vec<&str> = wanted
        .filter(|name| workload.spec.container(name).is_none())
        .map(String::as_str)
        .collect();
    if missing.is_empty() {
        return None;
    }
    Some(
        cx.workload_finding("media-no-rclone-sidecars", Severity::Medium, workload)
            .with_evidence(
                workload.path("containers"),
                format!("without {}", missing.join(" and ")),
            ),
    )
}

/// Reports a container that mounts only subdirectories of the shared directory.
fn below_parent(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    let parent = cx.profile.media.mount.trim_end_matches('/');
    if parent.is_empty()
        || container
            .mounts
            .iter()
            .any(|mount| mounts_parent(mount, parent))
    {
        return None;
    }
    let mount = container.mounts.iter().find(|mount| {
        let below = mount
            .path
            .strip_prefix(parent)
            .is_some_and(|rest| rest.starts_with('/'));
        below || (!mount.sub_path.is_empty() && mount.path.trim_end_matches('/') == parent)
    })?;
    let mut entry = json!({"name": &*mount.volume, "mountPath": parent});
    if *mount.path == *parent {
        entry["subPath"] = json!(null);
    }
    let change = json!({"volumeMounts": [entry]});
    Some(
        cx.workload_finding("media-mount-not-parent", Severity::Medium, workload)
            .in_container(container)
            .with_evidence(
                workload.container_path(
                    container_kind,
                    container,
                    &format!("volumeMounts[{}]", mount.volume),
                ),
                format!("{} instead of {parent}", mount.path),
            )
            .with_patch(workload.patch_container(container_kind, container, change)),
    )
}

fn mounts_parent(mount: &Mount, parent: &str) -> bool {
    mount.path.trim_end_matches('/') == parent && mount.sub_path.is_empty()
}

fn no_propagation(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    let shared = shared_volumes(cx, workload.spec);
    let mounts = || {
        container
            .mounts
            .iter()
            .filter(|mount| shared.contains(&&mount.volume))
    };
    let is_sidecar = is_mount_sidecar(cx, workload.spec, container);
    let wanted = if is_sidecar {
        if mounts().any(|mount| mount.propagation == SENDS) {
            return None;
        }
        SENDS
    } else {
        // A plain init container ends before a regular sidecar mounts, and starts after a native one.
        let is_lasting = fuse::lasting(workload.spec).any(|own| own.name == container.name);
        if !is_lasting || mounts().all(|mount| !mount.propagation.is_empty()) {
            return None;
        }
        RECEIVES
    };
    let finding = cx
        .workload_finding("media-mount-propagation", Severity::High, workload)
        .in_container(container);
    let mut lacking: Vec<&Mount> = mounts().collect();
    lacking.retain(|mount| is_sidecar || mount.propagation.is_empty());
    let Some(mount) = lacking.first() else {
        let at = workload.container_path(container_kind, container, "volumeMounts");
        return Some(finding.with_evidence(at, "shares no volume with another container"));
    };
    // One Bidirectional mount is enough for a sidecar, but a consumer has to receive on each.
    let count = if is_sidecar { 1 } else { lacking.len() };
    let entries = lacking.iter().take(count).map(|mount| {
        json!({"name": &*mount.volume, "mountPath": &*mount.path, "mountPropagation": wanted})
    });
    let change = json!({"volumeMounts": entries.collect::<Vec<_>>()});
    let at = workload.container_path(
        container_kind,
        container,
        &format!("volumeMounts[{}].mountPropagation", mount.volume),
    );
    Some(
        finding
            .with_evidence(at, format!("not {wanted}"))
            .with_patch(workload.patch_container(container_kind, container, change)),
    )
}

/// Reports a container that stops together with its readers, and cannot unmount while they have a
/// file open. A native sidecar stops after them.
fn not_detached(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    let mount = FuseMount::of(workload.spec, container)?;
    if container.is_sidecar() || !mount.is_propagated() || mount.detaches_on_stop() {
        return None;
    }
    let at = workload.container_path(container_kind, container, "lifecycle.preStop");
    let finding = cx
        .workload_finding("media-mount-not-detached", Severity::Medium, workload)
        .in_container(container)
        .with_evidence(at, "no lazy unmount, and not a native sidecar");
    let hook = StopHook::of(workload.spec, &mount);
    let Some(hook) = hook.filter(|_| container.pre_stop.is_none()) else {
        return Some(finding);
    };
    let entry = json!({"name": &*container.name, "lifecycle": {"preStop": hook.handler()}});
    let mut change = json!({container_kind.field(): [entry]});
    if let Some(seconds) = hook.grace_seconds {
        change["terminationGracePeriodSeconds"] = seconds.into();
    }
    Some(finding.with_patch(workload.patch_pod_spec(change)))
}

/// Whether the profile names a container, or it mounts into a volume of a container that mounts nothing.
fn is_mount_sidecar(cx: &PolicyContext<'_>, spec: &PodSpec, container: &Container) -> bool {
    let is_read = |holder: &Mount| {
        let apps = fuse::lasting(spec).filter(|other| FuseMount::of(spec, other).is_none());
        apps.flat_map(|app| &app.mounts)
            .any(|mount| mount.volume == holder.volume)
    };
    is_listed_sidecar(cx, container)
        || FuseMount::of(spec, container)
            .and_then(|mount| mount.holder)
            .is_some_and(is_read)
}

/// Returns the volumes through which mount sidecars expose their mounts: those shared with another
/// container, except configuration volumes.
fn shared_volumes<'a>(cx: &PolicyContext<'_>, spec: &'a PodSpec) -> Vec<&'a Text> {
    let is_config = |volume: &Text| {
        let source = spec
            .volumes
            .iter()
            .find(|declared| declared.name == *volume)
            .map(|declared| &declared.source);
        matches!(
            source,
            Some(VolumeSource::Secret(_) | VolumeSource::ConfigMap(_) | VolumeSource::Projected(_))
        )
    };
    let others = || {
        spec.all_containers()
            .filter(|container| !is_mount_sidecar(cx, spec, container))
    };
    let sidecars = spec
        .all_containers()
        .filter(|container| is_mount_sidecar(cx, spec, container));
    sidecars
        .flat_map(|container| {
            let holder = FuseMount::of(spec, container).and_then(|mount| mount.holder);
            holder.map_or(&container.mounts[..], std::slice::from_ref)
        })
        .map(|mount| &mount.volume)
        .filter(|volume| {
            !is_config(volume)
                && others()
                    .flat_map(|container| &container.mounts)
                    .any(|mount| mount.volume == **volume)
        })
        .collect()
}
