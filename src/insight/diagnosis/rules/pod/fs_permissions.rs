//! Rules for denied writes. The fix depends on whether the path is on a volume or in the image.

use std::sync::LazyLock;

use regex::Regex;

use crate::{
    domain::{Container, ContainerStatus, ObjectRef, Pod, VolumeSource},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Finding, field},
        },
    },
};

const VOLUME: &str = "permission-denied-volume";
const IMAGE: &str = "permission-denied-image-path";
const READ_ONLY: &str = "readonly-filesystem";
const LOCK: &str = "data-dir-locked";

/// Matches absolute paths in a line, but not URLs, which also contain slashes.
static PATHS: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?:^|[^\w./-])((?:/[\w.+-]+)+)").ok());
/// Matches an explicit permission error. A write that fails without one may have hit a read-only
/// file system.
static REFUSED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?i)denied|EACCES|not permitted|errno 13").ok());

/// Classifies the denied writes of a container by what is mounted at their paths.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus) {
    let Some(container) = pod.spec.container(&status.name) else {
        return;
    };
    let storage = storage_paths(pod, container);
    let place = pod.reference();
    let (refused, others): (Vec<Finding>, Vec<Finding>) = std::mem::take(&mut cx.findings)
        .into_iter()
        .partition(|found| {
            let own = found
                .facts
                .get("container")
                .is_none_or(|name| *name == *status.name);
            found.object == place && own && matches!(&*found.cause, IMAGE | VOLUME)
        });
    cx.findings = others;
    if !refused.is_empty() {
        lock_is_refused(cx, &place);
    }
    for mut found in refused {
        let cause = whose(&found, container, &storage);
        if *found.cause != *cause {
            found.cause = cause.into();
            found.runbook = cause.into();
        }
        cx.add(found);
    }
    who_wrote(cx, pod, container, &place);
}

/// Lowers the confidence of a lock conflict: a lock file that cannot be written is not held by
/// another process.
fn lock_is_refused(cx: &mut Context<'_>, place: &ObjectRef) {
    let locks = cx.findings.iter_mut();
    for found in locks.filter(|found| &*found.cause == LOCK && found.object == *place) {
        found.confidence = found.confidence.min(0.6);
    }
}

/// Returns the cause of a denied write: the volume, the image or a read-only root file system.
fn whose(found: &Finding, container: &Container, storage: &[&str]) -> &'static str {
    let paths: Vec<&str> = found.evidence.iter().flat_map(paths_in).collect();
    let on_storage = |path: &&str| storage.iter().any(|mount| lies_under(path, mount));
    if paths.iter().any(on_storage) {
        return VOLUME;
    }
    let said = |one: &Evidence| REFUSED.as_ref().is_some_and(|re| re.is_match(&one.quote));
    if container.security.read_only_root == Some(true) && !found.evidence.iter().any(said) {
        return READ_ONLY;
    }
    // A socket whose path is not logged is in /run.
    let socket = |one: &Evidence| one.quote.contains("unix socket");
    if !paths.is_empty() || storage.is_empty() || found.evidence.iter().any(socket) {
        return IMAGE;
    }
    VOLUME
}

/// Returns the paths in a log line.
fn paths_in(one: &Evidence) -> Vec<&str> {
    let Some(regex) = PATHS.as_ref() else {
        return Vec::new();
    };
    let found = regex.captures_iter(&one.quote);
    found
        .filter_map(|path| Some(path.get(1)?.as_str()))
        .collect()
}

/// Adds the user and groups that the container runs as to the evidence.
fn who_wrote(cx: &mut Context<'_>, pod: &Pod, container: &Container, place: &ObjectRef) {
    let (own, of_pod) = (&container.security, &pod.spec.security);
    let ids = [
        ("runAsUser", own.run_as_user.or(of_pod.run_as_user)),
        ("runAsGroup", own.run_as_group.or(of_pod.run_as_group)),
        ("fsGroup", of_pod.fs_group),
    ];
    let told: Vec<String> = ids
        .iter()
        .filter_map(|(name, id)| Some(format!("{name} {}", (*id)?)))
        .collect();
    if !told.is_empty() {
        let proof = field(place, "spec.securityContext", told.join(", "));
        cx.support(VOLUME, &[proof]);
    }
}

/// Returns the paths at which a container mounts storage that outlives it.
fn storage_paths<'p>(pod: &'p Pod, container: &'p Container) -> Vec<&'p str> {
    container
        .mounts
        .iter()
        .filter(|mount| {
            pod.spec.volumes.iter().any(|volume| {
                volume.name == mount.volume
                    && matches!(
                        volume.source,
                        VolumeSource::Claim { .. }
                            | VolumeSource::Ephemeral { .. }
                            | VolumeSource::Nfs(..)
                            | VolumeSource::HostPath(..)
                            | VolumeSource::Csi(..)
                    )
            })
        })
        .map(|mount| &*mount.path)
        .collect()
}

fn lies_under(path: &str, mount: &str) -> bool {
    let mount = mount.trim_end_matches('/');
    !mount.is_empty()
        && path
            .strip_prefix(mount)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::lies_under;

    #[test]
    fn a_path_lies_under_a_mount_by_whole_names() {
        assert!(lies_under("/data/db", "/data/"));
        assert!(lies_under("/data", "/data"));
        assert!(!lies_under("/database", "/data"));
        assert!(!lies_under("/etc", "/"));
    }
}
