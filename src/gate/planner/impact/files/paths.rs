//! Finds the volumes of a container that a path may lead to.

use std::path::{Component, Path};

use super::Destroyed;
use crate::{
    domain::{Container, Text},
    text::glob_matches,
};

/// Directories for temporary files, the kernel and programs, from which no image links to its data.
const WITHOUT_LINKS: [&str; 10] = [
    "/bin",
    "/dev",
    "/proc",
    "/run",
    "/sys",
    "/tmp",
    "/usr/bin",
    "/usr/local/bin",
    "/var/run",
    "/var/tmp",
];
/// The kubelet mounts this file in every container.
const HOSTS_FILE: &str = "/etc/hosts";

struct Mount<'a> {
    volume: &'a Text,
    path: Vec<&'a str>,
    is_read_only: bool,
}

fn mounts(container: &Container) -> Vec<Mount<'_>> {
    let directories = container.mounts.iter().map(|mount| Mount {
        volume: &mount.volume,
        path: segments(Path::new(mount.path.as_str())),
        is_read_only: mount.read_only,
    });
    let devices = container.devices.iter().map(|(volume, path)| Mount {
        volume,
        path: segments(Path::new(path.as_str())),
        is_read_only: false,
    });
    directories.chain(devices).collect()
}

/// Returns the writable volumes that have a path, or are mounted below it.
pub(super) fn volumes_at<'a>(container: &'a Container, path: &Path) -> Vec<&'a Text> {
    let path = Path::new(container.working_dir.as_str()).join(path);
    let path = in_container(&path);
    let mounts = mounts(container);
    // a mount hides what an outer one has at its place
    let innermost = mounts
        .iter()
        .filter(|mount| path.starts_with(&mount.path))
        .map(|mount| mount.path.len())
        .max();
    mounts
        .iter()
        .filter(|mount| {
            !mount.is_read_only
                && Some(mount.path.len()) >= innermost
                && overlaps(&path, &mount.path)
        })
        .map(|mount| mount.volume)
        .collect()
}

/// Returns the path through which a command works, if that may be a symbolic link. Many images link their
/// data directory into a volume, and only the image knows.
pub(super) fn possible_link(container: &Container, destroyed: &Destroyed) -> Option<String> {
    let path = Path::new(container.working_dir.as_str()).join(destroyed.path());
    let mut followed = in_container(&path);
    if matches!(destroyed, Destroyed::Entry(_)) {
        followed.pop();
    }
    let leads_to = |mount: &[&str]| mount.starts_with(&followed);
    let is_known = mounts(container).iter().any(|mount| leads_to(&mount.path))
        || leads_to(&segments(Path::new(HOSTS_FILE)))
        || WITHOUT_LINKS
            .iter()
            .any(|directory| is_below(&followed, directory));
    (!is_known).then(|| format!("/{}", followed.join("/")))
}

fn in_container(path: &Path) -> Vec<&str> {
    // only the image knows its working directory, so it may be any
    if path.is_relative() {
        return Vec::new();
    }
    let mut path = segments(path);
    // an ephemeral container sees the files of its target there
    if let ["proc", _, "root", ..] = path[..] {
        path.drain(..3);
    }
    path
}

pub(super) fn is_below(path: &[&str], directory: &str) -> bool {
    path.starts_with(&segments(Path::new(directory)))
}

/// Whether one of two paths may be inside the other.
pub(super) fn overlaps(pattern: &[&str], path: &[&str]) -> bool {
    pattern
        .iter()
        .zip(path)
        .all(|(pattern, name)| glob_matches(pattern, name))
}

pub(super) fn segments(path: &Path) -> Vec<&str> {
    let mut segments = Vec::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => segments.extend(name.to_str()),
            Component::ParentDir => drop(segments.pop()),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    segments
}
