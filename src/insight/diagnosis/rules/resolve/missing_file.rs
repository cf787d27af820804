//! Resolves a file that does not exist: the mount that lacks it, hides it or puts it elsewhere.

use super::failure::{Failure, Lead};
use crate::{
    domain::{Key, VolumeSource, join_truncated},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, signal::field},
        logs::error_text::{Errno, has_word},
        lookup::{
            mounts::{self, File, Mounted, file_name},
            settings::Setting,
            similar,
        },
    },
};

/// The directory in which the kubelet mounts a pod's ServiceAccount token.
const TOKEN_DIRECTORY: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
const MAX_NAMES: usize = 6;

/// Finds a `subPath` that names no key. The kubelet mounts an empty directory in its place.
pub(super) fn sub_path(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let mounts = mounts::all(failure.pod, failure.container);
    let mut with_sub_path = mounts.filter(|mounted| !mounted.mount.sub_path.is_empty());
    with_sub_path.find_map(|mounted| {
        let path = &mounted.mount.path;
        let sub_path = &mounted.mount.sub_path;
        let is_named = has_word(&failure.error.text, path);
        let is_directory = failure.error.errno == Some(Errno::WrongFileType);
        if !mounted.files(cx)?.is_empty() || !is_named && !is_directory {
            return None;
        }
        let files = mounts::volume_files(cx, failure.pod, mounted.source)?;
        let lead = Lead::new(causes::SUBPATH_NO_KEY, confidence::CERTAIN)
            .on(&mounted)
            .with("sub_path", sub_path)
            .with("keys", names(&files))
            .with_some("near", meant(sub_path, &files).map(|file| &file.path));
        Some(lead.checked(format!("{} has no key {sub_path}", mounted.describe())))
    })
}

pub(super) fn resolve(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    if !matches!(failure.error.errno?, Errno::NotFound | Errno::WrongFileType) {
        return None;
    }
    let operands = failure.error.operands();
    let Some(path) = operands.first().copied() else {
        return relative(failure);
    };
    if failure.error.errno == Some(Errno::WrongFileType) {
        return directory_for_file(cx, failure, path);
    }
    if mounts::is_under(path, TOKEN_DIRECTORY) {
        return Some(Lead::new(causes::TOKEN_NOT_MOUNTED, confidence::STRONG));
    }
    let is_there = |file: &File<'_>| mounts::is_under(&file.path, path);
    if failure.settings.files.iter().any(is_there) {
        return None;
    }
    let setting = failure.setting_with(path);
    let lead = mounted_elsewhere(cx, failure, path).or_else(|| match failure.mount_at(path) {
        Some(mounted) if mounted.is_configuration() => lacks_key(cx, failure, &mounted, path),
        Some(mounted) => lacks_file(failure, &mounted, path),
        None => not_mounted(cx, failure, path)
            .or_else(|| beside_mount(failure, path))
            .or_else(|| not_in_image(failure, path, setting?)),
    })?;
    Some(lead.with("file", path).naming(setting))
}

pub(super) fn names(files: &[File<'_>]) -> String {
    let paths: Vec<&str> = files.iter().map(|file| file_name(&file.path)).collect();
    if paths.is_empty() {
        "no files".into()
    } else {
        join_truncated(&paths, MAX_NAMES)
    }
}

/// Returns the file whose name is a near miss: a typo, or another extension.
fn meant<'f, 'a>(name: &str, files: &'f [File<'a>]) -> Option<&'f File<'a>> {
    let stem = |name: &str| similar::letters(name.rsplit_once('.').map_or(name, |(stem, _)| stem));
    let mut all = files.iter();
    all.find(|file| similar::is_typo(name, file.name()) || stem(name) == stem(file.name()))
}

/// Finds a mounted file of the same name in another directory.
fn mounted_elsewhere(cx: &Context<'_>, failure: &Failure<'_>, path: &str) -> Option<Lead> {
    let mut mounts = mounts::all(failure.pod, failure.container);
    mounts.find_map(|mounted| {
        let files = mounted.files(cx)?;
        let file = files.iter().find(|file| file.name() == file_name(path))?;
        let lead = Lead::new(causes::FILE_MOUNTED_ELSEWHERE, confidence::CONFIRMED);
        let lead = lead.on(&mounted).with("actual", &file.path);
        Some(lead.checked(format!("Nothing is mounted as {path}")))
    })
}

/// Finds a mounted file that a relative path does not reach.
fn relative(failure: &Failure<'_>) -> Option<Lead> {
    let is_missing = |file: &&File<'_>| failure.error.quoted().contains(&file.name());
    let file = failure.files().find(is_missing)?;
    let (directory, _) = file.path.rsplit_once('/')?;
    let lead = Lead::new(causes::FILE_MOUNTED_ELSEWHERE, confidence::STRONG)
        .on(&failure.mount_at(&file.path)?)
        .with("file", file.name())
        .with("directory", directory)
        .with("actual", &file.path);
    Some(lead)
}

/// Reports a file that is missing from a mounted ConfigMap or Secret.
fn lacks_key(
    cx: &Context<'_>,
    failure: &Failure<'_>,
    mounted: &Mounted<'_>,
    path: &str,
) -> Option<Lead> {
    let name = file_name(path);
    let lead = |runbook, confidence| Lead::new(runbook, confidence).on(mounted).with("key", name);
    let Some(files) = mounted.files(cx) else {
        return Some(lead(causes::FILE_NOT_IN_VOLUME, confidence::STRONG));
    };
    let checked = format!("{} provides no {name}", mounted.describe());
    for (kind, reference) in mounts::references(mounted.source) {
        let key = Key::new(failure.pod.meta.namespace(), &reference.name);
        let keys = mounts::keys(cx, &kind.at(&key));
        if keys.is_absent() {
            let lead = lead(causes::OPTIONAL_VOLUME_EMPTY, confidence::CERTAIN);
            return Some(lead.checked(format!("{} does not exist", mounted.describe())));
        }
        if keys.found()?.contains(&name) && !reference.items.is_empty() {
            let lead = lead(causes::KEY_NOT_IN_ITEMS, confidence::CERTAIN);
            return Some(lead.with("keys", names(&files)).checked(checked));
        }
    }
    let lead = match meant(name, &files) {
        Some(near) => lead(causes::FILE_NAMED_DIFFERENTLY, confidence::CERTAIN)
            .with("near", near.name())
            .with("actual", &near.path),
        None => lead(causes::FILE_NOT_IN_VOLUME, confidence::CONFIRMED),
    };
    Some(lead.with("keys", names(&files)).checked(checked))
}

/// Reports a file that is missing from a volume whose content cannot be listed.
fn lacks_file(failure: &Failure<'_>, mounted: &Mounted<'_>, path: &str) -> Option<Lead> {
    if !matches!(mounted.source, VolumeSource::EmptyDir { .. }) {
        return None;
    }
    let others = failure.pod.spec.all_containers();
    let mut others = others.filter(|other| other.name != failure.container.name);
    let writer = others.find_map(|other| {
        let mut mounts = mounts::all(failure.pod, other);
        let shared = mounts.find(|theirs| theirs.mount.volume == mounted.mount.volume)?;
        Some((other, shared))
    });
    let lead = match writer {
        Some((other, shared)) => Lead::new(causes::FILE_NOT_WRITTEN, confidence::SUPPORTED)
            .with("writer", &other.name)
            .with("writer_mount", &shared.mount.path)
            .quoting([shared.evidence()]),
        None => Lead::new(causes::FILE_NOT_IN_VOLUME, confidence::STRONG),
    };
    Some(lead.on(mounted).with("key", file_name(path)))
}

/// Finds a volume that would provide a file, but that this container does not mount.
fn not_mounted(cx: &Context<'_>, failure: &Failure<'_>, path: &str) -> Option<Lead> {
    let pod = failure.pod;
    let own = &failure.container.mounts;
    let volumes = pod.spec.volumes.iter();
    let mut unused = volumes.filter(|volume| own.iter().all(|mount| mount.volume != volume.name));
    let volume = unused.find(|volume| {
        let files = mounts::volume_files(cx, pod, &volume.source).unwrap_or_default();
        let mut mounted = pod.spec.all_containers().flat_map(|other| &other.mounts);
        files.iter().any(|file| file.name() == file_name(path))
            || mounted
                .any(|mount| mount.volume == volume.name && mounts::is_under(path, &mount.path))
    })?;
    let container = &failure.container.name;
    let lead = Lead::new(causes::VOLUME_NOT_MOUNTED, confidence::CONFIRMED)
        .with("volume", &volume.name)
        .quoting([field(
            &pod.reference(),
            "spec.volumes[].name",
            &*volume.name,
        )]);
    Some(lead.checked(format!("{container} does not mount volume {}", volume.name)))
}

/// Finds a mount whose path is a near miss of a directory above the file.
fn beside_mount(failure: &Failure<'_>, path: &str) -> Option<Lead> {
    let mut mounts = mounts::all(failure.pod, failure.container);
    mounts.find_map(|mounted| {
        let (parent, name) = mounted.mount.path.trim_end_matches('/').rsplit_once('/')?;
        let used = path
            .strip_prefix(parent)?
            .strip_prefix('/')?
            .split('/')
            .next()?;
        let lead = Lead::new(causes::PATH_BESIDE_MOUNT, confidence::CONFIRMED)
            .on(&mounted)
            .with("directory", format!("{parent}/{used}"))
            .checked(format!("No volume is mounted at {parent}/{used}"));
        (similar::is_typo(used, name) || similar::extends(used, name)).then_some(lead)
    })
}

/// Reports a configured path that is on no volume, with the mounts that it may be meant for.
fn not_in_image(failure: &Failure<'_>, path: &str, setting: &Setting) -> Option<Lead> {
    let all: Vec<Mounted<'_>> = mounts::all(failure.pod, failure.container).collect();
    let is_program = failure.error.has(&["exec ", "exec:"]);
    if all.is_empty() && is_program {
        return None;
    }
    let places = all
        .iter()
        .map(|at| format!("{} at {}", at.describe(), at.mount.path));
    let places: Vec<String> = places.collect();
    let lead = Lead::new(causes::PATH_ON_NO_VOLUME, confidence::STRONG)
        .with_some(
            "mounts",
            (!all.is_empty()).then(|| join_truncated(&places, MAX_NAMES)),
        )
        .in_object(setting.object().clone());
    Some(lead.checked(format!("No volume is mounted at {path}")))
}

/// Finds a whole ConfigMap or Secret that is mounted where the program expects one file.
fn directory_for_file(cx: &Context<'_>, failure: &Failure<'_>, path: &str) -> Option<Lead> {
    let mut mounts = mounts::all(failure.pod, failure.container);
    let mounted = mounts.find(|mounted| {
        let is_named = *mounted.mount.path == *path
            || failure.error.text.contains("mounting ")
                && has_word(&failure.error.text, &mounted.mount.path);
        is_named && mounted.is_configuration() && mounted.mount.sub_path.is_empty()
    })?;
    let keys = mounted.files(cx).map(|files| names(&files));
    let lead = Lead::new(causes::DIRECTORY_MOUNTED_AS_FILE, confidence::CERTAIN);
    let checked = format!("The mount at {} has no subPath", mounted.mount.path);
    Some(lead.on(&mounted).with_some("keys", keys).checked(checked))
}
