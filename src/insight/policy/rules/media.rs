//! Rules for the media stack, which mounts remote storage through sidecars and should run on nodes
//! with fast links.

use serde_json::json;

use super::super::{
    Finding, Severity,
    estate::Estate,
    fuse::is_named,
    load::{Load, Post},
};
use crate::domain::{Container, Key, Labels, Mount, NodeTerm, PodSpec, Text, VolumeSource};

/// Minimum speed of a fast link, in Gbit/s.
const FAST: u32 = 10;

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for load in of.loads.iter().filter(|load| load.is_lasting()) {
        let is_app = is_media_app(of, load);
        if is_app {
            found.extend(slow(of, load));
            found.extend(no_sidecars(of, load));
        }
        if is_app || load.spec.all_containers().any(|one| is_named(of, one)) {
            for (post, container) in load.containers() {
                found.extend(below_parent(of, load, post, container));
                found.extend(no_propagation(of, load, post, container));
            }
        }
    }
    found
}

fn is_media_app(of: &Estate<'_>, load: &Load<'_>) -> bool {
    let apps = &of.profile.media.apps;
    let name = load
        .meta
        .labels
        .get("app.kubernetes.io/name")
        .unwrap_or(&load.meta.key.name);
    [name, &load.meta.key.name]
        .into_iter()
        .any(|name| apps.iter().any(|app| **app == **name))
}

/// Reports an app that does not prefer the nodes with fast links, or that runs on a slow one.
fn slow(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let blades = &of.profile.blades;
    let is_fast = |name: &str| {
        blades
            .get(name)
            .is_some_and(|blade| blade.link_gbit >= FAST)
    };
    let is_slow = |name: &str| {
        blades
            .get(name)
            .is_some_and(|blade| (1..FAST).contains(&blade.link_gbit))
    };
    if !blades.keys().any(|name| is_fast(name)) {
        return None;
    }
    let weight = |of_kind: &dyn Fn(&str) -> bool| {
        let names = blades.keys().filter(|name| of_kind(name));
        names
            .map(|name| wish(of, load, name))
            .max()
            .unwrap_or_default()
    };
    let (fast, slow) = (weight(&is_fast), weight(&is_slow));
    let field = "affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution";
    let mut seen = Vec::new();
    if slow > 0 && slow >= fast {
        seen.push((
            load.path(field),
            "prefers a node with a slow link".to_owned(),
        ));
    } else if fast == 0 {
        seen.push((
            load.path(field),
            format!("no preference for the nodes with {FAST}G links"),
        ));
    }
    for pod in load.pods.iter().filter(|pod| !pod.is_finished()) {
        if let Some(node) = pod.node.as_ref().filter(|node| is_slow(node)) {
            seen.push((
                format!("Pod {}", pod.meta.key),
                format!("runs on {node}, whose link is slow"),
            ));
        }
    }
    if seen.is_empty() {
        return None;
    }
    let names: Vec<&String> = blades.keys().filter(|name| is_fast(name)).collect();
    let rule = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": names});
    let wishes = json!([{"weight": 100, "preference": {"matchExpressions": [rule]}}]);
    let change = json!({"affinity": {"nodeAffinity": {
        "preferredDuringSchedulingIgnoredDuringExecution": wishes,
    }}});
    let finding = of.load_finding("media-app-on-slow-blade", Severity::Low, load);
    let finding = seen
        .into_iter()
        .fold(finding, |finding, (at, words)| finding.saw(at, words));
    Some(finding.patched(load.change(change)))
}

/// Returns how much an app prefers a node: the total weight of the preferred affinity terms that
/// the node matches.
fn wish(of: &Estate<'_>, load: &Load<'_>, blade: &str) -> i32 {
    let known = of.inventory.nodes.get(&Key::new("", blade));
    let by_name = Labels::new(vec![("kubernetes.io/hostname".into(), blade.into())]);
    let labels = known.map_or(&by_name, |node| &node.meta.labels);
    let accepts = |term: &NodeTerm| {
        let name = |key: &str| (key == "metadata.name").then_some(blade);
        term.labels
            .iter()
            .all(|one| one.accepts(labels.get(&one.key).map(|value| &**value)))
            && term.fields.iter().all(|one| one.accepts(name(&one.key)))
    };
    let wishes = &load.spec.affinity.node_preferred;
    wishes
        .iter()
        .filter(|(_, term)| accepts(term))
        .map(|(weight, _)| weight)
        .sum()
}

fn no_sidecars(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let wanted = of.profile.media.sidecars.iter();
    let missing: Vec<&str> = wanted
        .filter(|name| load.spec.container(name).is_none())
        .map(String::as_str)
        .collect();
    if missing.is_empty() {
        return None;
    }
    Some(
        of.load_finding("media-no-rclone-sidecars", Severity::Medium, load)
            .saw(
                load.path("containers"),
                format!("without {}", missing.join(" and ")),
            ),
    )
}

/// Reports a container that mounts only subdirectories of the shared directory.
fn below_parent(
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
    container: &Container,
) -> Option<Finding> {
    let parent = of.profile.media.mount.trim_end_matches('/');
    if parent.is_empty() || container.mounts.iter().any(|mount| is_whole(mount, parent)) {
        return None;
    }
    let mount = container.mounts.iter().find(|mount| {
        let below = mount
            .path
            .strip_prefix(parent)
            .is_some_and(|rest| rest.starts_with('/'));
        below || (!mount.sub_path.is_empty() && mount.path.trim_end_matches('/') == parent)
    })?;
    let change = json!({"volumeMounts": [{"name": &*mount.volume, "mountPath": parent}]});
    Some(
        of.load_finding("media-mount-not-parent", Severity::Medium, load)
            .within(container)
            .saw(
                load.path_in(post, container, &format!("volumeMounts[{}]", mount.volume)),
                format!("{} instead of {parent}", mount.path),
            )
            .patched(load.patch_container(post, container, change)),
    )
}

fn is_whole(mount: &Mount, parent: &str) -> bool {
    mount.path.trim_end_matches('/') == parent && mount.sub_path.is_empty()
}

fn no_propagation(
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
    container: &Container,
) -> Option<Finding> {
    let shared = shared_volumes(of, load.spec);
    let mounts = || {
        container
            .mounts
            .iter()
            .filter(|mount| shared.contains(&&mount.volume))
    };
    let (severity, wanted) = if is_named(of, container) {
        if mounts().any(|mount| &*mount.propagation == "Bidirectional") {
            return None;
        }
        (Severity::High, "Bidirectional")
    } else {
        if mounts().all(|mount| !mount.propagation.is_empty()) {
            return None;
        }
        (Severity::Low, "HostToContainer")
    };
    let finding = of
        .load_finding("media-mount-propagation", severity, load)
        .within(container);
    let Some(mount) = mounts().next() else {
        let at = load.path_in(post, container, "volumeMounts");
        return Some(finding.saw(at, "shares no volume with another container"));
    };
    let change = json!({"volumeMounts": [{
        "name": &*mount.volume, "mountPath": &*mount.path, "mountPropagation": wanted,
    }]});
    let at = load.path_in(
        post,
        container,
        &format!("volumeMounts[{}].mountPropagation", mount.volume),
    );
    Some(
        finding
            .saw(at, format!("not {wanted}"))
            .patched(load.patch_container(post, container, change)),
    )
}

/// Returns the volumes through which mount sidecars expose their mounts: those shared with another
/// container, except configuration volumes.
fn shared_volumes<'a>(of: &Estate<'_>, spec: &'a PodSpec) -> Vec<&'a Text> {
    let is_config = |volume: &Text| {
        let source = spec
            .volumes
            .iter()
            .find(|one| one.name == *volume)
            .map(|one| &one.source);
        matches!(
            source,
            Some(VolumeSource::Secret(_) | VolumeSource::ConfigMap(_) | VolumeSource::Projected(_))
        )
    };
    let sidecars = || spec.all_containers().filter(|one| is_named(of, one));
    let others = || spec.all_containers().filter(|one| !is_named(of, one));
    sidecars()
        .flat_map(|one| &one.mounts)
        .map(|mount| &mount.volume)
        .filter(|volume| {
            !is_config(volume)
                && others()
                    .flat_map(|one| &one.mounts)
                    .any(|mount| mount.volume == **volume)
        })
        .collect()
}
