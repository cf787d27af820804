//! Fixes for the directory through which FUSE sidecars share their mounts.

use serde_json::{Value, json};

use super::{
    FixInput, NoFix,
    no_fix::undecided,
    target::{Target, append, remove, set},
    template::TemplateContainer,
};
use crate::{
    domain::{
        edit::{FieldEdit, FieldPath, Proposal},
        json::text,
    },
    insight::fuse::{FuseMount, RECEIVES, SENDS},
};

/// Mounts the parent directory in every container that mounts only directories below it. All
/// containers change together, so that they keep seeing the same paths.
pub(super) fn parent(input: &FixInput<'_>, target: &Target) -> Result<Proposal, NoFix> {
    let parent = input.profile.media.mount.trim_end_matches('/');
    let containers: Vec<_> = target.containers().collect();
    let lacking: Vec<_> = containers
        .iter()
        .filter(|container| !parent.is_empty() && whole_mount(container, parent).is_none())
        .map(|container| (container, mounts_below(container, parent)))
        .filter(|(_, below)| !below.is_empty())
        .collect();
    let all_below: Vec<&Value> = lacking
        .iter()
        .flat_map(|(_, below)| below)
        .copied()
        .collect();
    let Some(first) = all_below.first() else {
        return Err(NoFix::AlreadyApplied(target.object.clone()));
    };
    let at_parent = containers
        .iter()
        .find_map(|container| whole_mount(container, parent));
    let volume = text(&at_parent.unwrap_or(first)["name"]);
    let can_move = all_below.iter().all(|mount| {
        let keeps_path = relative(mount, parent) == Some(text(&mount["subPath"]));
        mount["name"] == volume && (keeps_path || is_empty_dir(target, volume))
    });
    let mut edits = Vec::new();
    if can_move {
        for (container, below) in &lacking {
            edits.extend(move_up(container, below, parent));
        }
    } else if all_below.iter().any(|m| relative(m, parent) == Some("")) {
        return undecided(format!(
            "{parent} is a subPath of a volume with data: decide where that data should appear, then mount an emptyDir at {parent}"
        ));
    } else {
        let name = match at_parent {
            Some(_) => volume.to_owned(),
            None => target.unused_volume_name("media"),
        };
        for (container, _) in &lacking {
            let mode = propagation_of(container);
            let mount = json!({"name": name, "mountPath": parent, "mountPropagation": mode});
            edits.push(append(container.field(&["volumeMounts"]), mount));
        }
        let volume = json!({"name": name, "emptyDir": {}});
        let volumes = target.pod_field(&["volumes"]);
        edits.extend(at_parent.is_none().then(|| append(volumes, volume)));
    }
    let names: Vec<&str> = lacking
        .iter()
        .map(|(container, _)| container.name)
        .collect();
    let reason = format!(
        "Only directories below {parent} are mounted in {}. A FUSE mount reaches another container only if both mount its parent directory, which the profile gives as {parent}.",
        names.join(", ")
    );
    let summary = format!("Mount the parent directory {parent} in {}", target.name());
    target.propose(summary, reason, edits)
}

/// Sets the propagation of the volumes that hold these FUSE mounts, on both sides.
pub(super) fn propagation(
    target: &Target,
    fuse_mounts: &[FuseMount<'_>],
) -> Result<Proposal, NoFix> {
    let mut edits = Vec::new();
    for container in target.containers() {
        for mount in container.mounts() {
            let on_volume = || {
                fuse_mounts.iter().filter(|fuse| {
                    fuse.holder
                        .is_some_and(|holder| holder.volume == text(&mount["name"]))
                })
            };
            let path = path_of(&container, mount).keys(&["mountPropagation"]);
            if on_volume().any(|fuse| fuse.container.name == container.name) {
                if !container.is_privileged() {
                    return undecided(format!(
                        "a {SENDS} mount needs a privileged container: decide whether {} may be one",
                        container.name
                    ));
                }
                edits.push(set(path, SENDS));
            } else if on_volume().next().is_some() && mount["mountPropagation"] != SENDS {
                edits.push(set(path, RECEIVES));
            }
        }
    }
    let summary = format!("Propagate the FUSE mounts of {}", target.name());
    let reason = format!(
        "A mount made by a sidecar reaches the other containers only with {SENDS} on the sidecar and {RECEIVES} on the others."
    );
    target.propose(summary, reason, edits)
}

/// Replaces the mounts below the parent directory with one mount of it.
fn move_up(container: &TemplateContainer<'_>, below: &[&Value], parent: &str) -> Vec<FieldEdit> {
    let Some((first, others)) = below.split_first() else {
        return Vec::new();
    };
    let field = |key: &str| path_of(container, first).keys(&[key]);
    let others = others.iter().map(|mount| remove(path_of(container, mount)));
    let mut edits: Vec<FieldEdit> = others.collect();
    edits.push(remove(field("subPath")));
    if matches!(text(&first["mountPropagation"]), "" | "None") {
        edits.push(set(field("mountPropagation"), propagation_of(container)));
    }
    // This is last because the other edits find the mount by its path.
    edits.push(set(field("mountPath"), parent));
    edits
}

fn path_of(container: &TemplateContainer<'_>, mount: &Value) -> FieldPath {
    let mounts = container.field(&["volumeMounts"]);
    mounts.item("mountPath", mount["mountPath"].clone())
}

/// The API server accepts `Bidirectional` only for a privileged container.
fn propagation_of(container: &TemplateContainer<'_>) -> &'static str {
    if container.is_privileged() {
        SENDS
    } else {
        RECEIVES
    }
}

/// Returns the path of a mount relative to `parent`, if it is at or below it.
fn relative<'m>(mount: &'m Value, parent: &str) -> Option<&'m str> {
    let rest = text(&mount["mountPath"]).strip_prefix(parent)?;
    (rest.is_empty() || rest.starts_with('/')).then(|| rest.trim_matches('/'))
}

fn mounts_below<'c>(container: &'c TemplateContainer<'_>, parent: &str) -> Vec<&'c Value> {
    let mounts = container.mounts().iter();
    mounts
        .filter(|mount| relative(mount, parent).is_some())
        .collect()
}

/// Returns the mount of a whole volume at `parent`.
fn whole_mount<'c>(container: &'c TemplateContainer<'_>, parent: &str) -> Option<&'c Value> {
    let mut mounts = container.mounts().iter();
    mounts.find(|mount| relative(mount, parent) == Some("") && text(&mount["subPath"]).is_empty())
}

fn is_empty_dir(target: &Target, volume: &str) -> bool {
    let volume = target.at(&target.pod_field(&["volumes"]).item("name", volume));
    volume.get("emptyDir").is_some()
}
