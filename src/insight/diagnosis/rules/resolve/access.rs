//! Resolves a path that cannot be used, by what is mounted there and who the container runs as.

use super::{
    data_path,
    failure::{Failure, Lead},
};
use crate::{
    domain::{Kind, VolumeSource},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{context::Context, signal::field},
            logs::error_text::{Errno, has_word},
            lookup::mounts::{self, Mounted},
        },
        volumes::fs_group,
    },
};

/// Phrases of the container runtime, which fails on the node's paths before the container exists.
const RUNTIME: [&str; 4] = [
    "failed to generate container",
    "failed to mkdir",
    "hostpath type check",
    "error mounting",
];

/// The causes that patterns give for a denied access. Only the mounts tell them apart, and a lock file
/// that cannot be written is not held by another process.
pub(super) const DENIED: &[&str] = &[
    causes::PERMISSION_DENIED_IMAGE_PATH,
    causes::PERMISSION_DENIED_VOLUME,
    causes::DATA_DIR_LOCKED,
];

pub(super) fn resolve(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    if failure.error.has(&RUNTIME) {
        return host_path(failure);
    }
    let operands = failure.error.operands();
    let mut paths = operands.iter();
    let on_volume = paths.find(|path| failure.mount_at(path).is_some());
    let path = on_volume.or(operands.first()).copied();
    let mounted = path.and_then(|path| failure.mount_at(path));
    let is_matched = cx.findings.iter().any(|found| {
        super::quotes(found, failure.signal)
            && matches!(
                &*found.cause,
                causes::PERMISSION_DENIED_IMAGE_PATH | causes::PERMISSION_DENIED_VOLUME
            )
    });
    let is_refused = matches!(
        failure.error.errno,
        Some(Errno::Denied | Errno::NotPermitted)
    );
    let is_unwritable = is_matched || failure.error.errno == Some(Errno::ReadOnly);
    if is_unwritable
        && mounted.is_none()
        && let Some(path) = path
        && let Some(lead) = data_path::beside_pvc(failure, path)
    {
        return Some(lead);
    }
    let lead = match (failure.error.errno, path.zip(mounted)) {
        (Some(Errno::ReadOnly), _) if path.is_some() => read_only(failure, mounted)?,
        (Some(Errno::ReadOnly), _) => {
            turned_read_only(&only_storage(failure)?, confidence::LIKELY)?
        }
        (Some(Errno::NoSpace), _) => full(failure, path?, mounted)?,
        (_, Some((path, mounted))) if is_refused || is_matched => {
            let gets_group = fs_group::applies(cx.inventory(), failure.pod, &mounted.mount.volume);
            denied(failure, path, &mounted).with_some("gets_group", gets_group)
        }
        _ if is_matched => denied_elsewhere(failure, path, is_refused),
        _ => return None,
    };
    Some(lead.with_some("file", path))
}

fn host_path(failure: &Failure<'_>) -> Option<Lead> {
    let mut volumes = failure.pod.spec.volumes.iter();
    volumes.find_map(|volume| match &volume.source {
        VolumeSource::HostPath(path, _) if has_word(&failure.error.text, path) => {
            let field_path = format!("spec.volumes[{}].hostPath.path", volume.name);
            let lead = Lead::new(causes::HOST_PATH_UNUSABLE, confidence::CERTAIN)
                .with("volume", &volume.name)
                .with("file", path)
                .with_some("error", failure.error.text.rsplit(": ").next());
            Some(lead.quoting([field(&failure.pod.reference(), &field_path, &**path)]))
        }
        _ => None,
    })
}

fn read_only(failure: &Failure<'_>, mounted: Option<Mounted<'_>>) -> Option<Lead> {
    let Some(mounted) = mounted else {
        let container = &failure.container.name;
        let path = format!("spec.containers[{container}].securityContext.readOnlyRootFilesystem");
        let lead = Lead::new(causes::READ_ONLY_ROOT, confidence::CERTAIN)
            .quoting([field(&failure.pod.reference(), &path, "true")])
            .checked(format!("The root filesystem of {container} is read-only"));
        return (failure.container.security.read_only_root == Some(true)).then_some(lead);
    };
    let runbook = if mounted.is_configuration() {
        causes::READ_ONLY_CONFIGURATION
    } else if mounted.is_read_only() {
        causes::READ_ONLY_MOUNT
    } else {
        return turned_read_only(&mounted, confidence::STRONG);
    };
    let checked = format!("{} is mounted read-only", mounted.describe());
    Some(
        Lead::new(runbook, confidence::CERTAIN)
            .on(&mounted)
            .checked(checked),
    )
}

/// Reports a volume that refuses writes although the pod does not ask for that. A hostPath may lie in
/// a part of the node that is always read-only.
fn turned_read_only(mounted: &Mounted<'_>, level: f64) -> Option<Lead> {
    let is_host = matches!(mounted.source, VolumeSource::HostPath(..));
    let lead = Lead::new(causes::VOLUME_TURNED_READ_ONLY, level).deciding(DENIED);
    (mounted.is_storage() && !is_host && !mounted.is_read_only()).then(|| lead.on(mounted))
}

/// Returns the volume that an error without a path is about, if the root filesystem is writable.
fn only_storage<'a>(failure: &Failure<'a>) -> Option<Mounted<'a>> {
    if failure.container.security.read_only_root == Some(true) {
        return None;
    }
    let mut storage = mounts::all(failure.pod, failure.container).filter(Mounted::is_storage);
    let only = storage.next()?;
    storage.next().is_none().then_some(only)
}

fn full(failure: &Failure<'_>, path: &str, mounted: Option<Mounted<'_>>) -> Option<Lead> {
    let Some(mounted) = mounted else {
        let mounts = format!("spec.containers[{}].volumeMounts", failure.container.name);
        let lead = Lead::new(causes::SHARED_MEMORY_TOO_SMALL, confidence::CONFIRMED)
            .quoting([field(&failure.pod.reference(), &mounts, "none at /dev/shm")]);
        return mounts::is_under(path, "/dev/shm").then_some(lead);
    };
    match mounted.source {
        VolumeSource::EmptyDir { limit, medium } if !limit.is_zero() && medium == "Memory" => {
            let lead = Lead::new(causes::EMPTY_DIR_FULL, confidence::CERTAIN);
            Some(lead.on(&mounted).with("limit", limit.in_manifest()))
        }
        VolumeSource::Claim { name, .. } => {
            let key = crate::domain::Key::new(failure.pod.meta.namespace(), name);
            let lead = Lead::new(causes::DISK_FULL, confidence::STRONG).with("claim", name);
            Some(lead.on(&mounted).in_object(Kind::Claim.at(&key)))
        }
        _ => None,
    }
}

fn denied(failure: &Failure<'_>, path: &str, mounted: &Mounted<'_>) -> Lead {
    let lead = if mounted.is_configuration() {
        let is_run = failure.error.has(&["exec"]) || failure.signal.exit == Some(126);
        let runbook = if is_run {
            causes::SCRIPT_NOT_EXECUTABLE
        } else {
            causes::FILE_MODE_TOO_STRICT
        };
        let file = failure.file_at(path).map(mounts::File::describe);
        Lead::new(runbook, confidence::STRONG).with_some("key", file)
    } else {
        Lead::new(causes::PERMISSION_DENIED_VOLUME, confidence::STRONG)
    };
    let lead = lead.on(mounted).with_some("uid", failure.uid());
    lead.quoting(failure.identity()).deciding(DENIED)
}

/// Places a denied write that names no mounted path. The pattern that matched it gives the confidence.
fn denied_elsewhere(failure: &Failure<'_>, path: Option<&str>, is_refused: bool) -> Lead {
    let error = &failure.error;
    let security = &failure.container.security;
    let has_storage = mounts::all(failure.pod, failure.container).any(|at| at.is_storage());
    let is_refused = is_refused || error.has(&["denied", "errno 13"]);
    let lead = if security.read_only_root == Some(true) && !is_refused {
        Lead::new(causes::READONLY_FILESYSTEM, confidence::GUESS)
    } else if path.is_none() && has_storage && !error.has(&["unix socket"]) {
        Lead::new(causes::PERMISSION_DENIED_VOLUME, confidence::GUESS)
    } else {
        Lead::new(causes::PERMISSION_DENIED_IMAGE_PATH, confidence::WEAK)
    };
    let lead = lead.with_some("uid", failure.uid());
    lead.quoting(failure.identity()).deciding(DENIED)
}
