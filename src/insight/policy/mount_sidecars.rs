//! Detects sidecars that mount remote storage for the other containers of their pod.

use super::context::PolicyContext;
use crate::{
    domain::{Container, Mount, PodSpec},
    insight::fuse::{SENDS, is_empty_dir},
};

/// Whether a container is a privileged mount sidecar: either the profile names it, or it propagates
/// mounts into an emptyDir that another container of the pod also mounts.
pub(super) fn is_fuse(cx: &PolicyContext<'_>, spec: &PodSpec, container: &Container) -> bool {
    container.security.privileged == Some(true)
        && (is_listed_sidecar(cx, container)
            || container.mounts.iter().any(|mount| {
                mount.propagation == SENDS
                    && is_empty_dir(spec, mount)
                    && is_shared_mount(spec, container, mount)
            }))
}

/// Whether the profile names a container as a mount sidecar.
pub(super) fn is_listed_sidecar(cx: &PolicyContext<'_>, container: &Container) -> bool {
    cx.profile
        .media
        .sidecars
        .iter()
        .any(|name| **name == *container.name)
}

fn is_shared_mount(spec: &PodSpec, container: &Container, mount: &Mount) -> bool {
    let others = spec
        .all_containers()
        .filter(|other| other.name != container.name);
    others
        .flat_map(|other| &other.mounts)
        .any(|other| other.volume == mount.volume)
}
