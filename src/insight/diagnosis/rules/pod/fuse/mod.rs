//! Rules for pods in which one container mounts a FUSE file system for the others.

mod fields;
mod mounting;
pub(crate) mod teardown;
mod visibility;

use crate::{
    domain::Pod,
    insight::{
        diagnosis::{
            engine::{context::Context, findings::Mark},
            lookup::pod_stage::flaps,
        },
        fuse::FuseMount,
    },
};

/// Examines the FUSE mounts of a running pod, whose other findings begin at `since`. Returns whether
/// a container cannot use one.
pub(super) fn examine(cx: &mut Context<'_>, pod: &Pod, since: Mark) -> bool {
    let mounts = FuseMount::all(&pod.spec);
    if !mounts.is_empty() && cx.inventory().is_described(&pod.reference()) {
        cx.unknown(
            "FUSE mounts were not checked",
            "describe output omits mountPropagation",
        );
        return false;
    }
    let mut failing = false;
    for mount in &mounts {
        let Some(status) = pod.status_of(&mount.container.name) else {
            continue;
        };
        if status.ready && !flaps(cx, pod, status) {
            failing |= visibility::examine(cx, pod, mount, since);
        } else {
            mounting::examine(cx, pod, mount, status, since);
        }
    }
    failing
}
