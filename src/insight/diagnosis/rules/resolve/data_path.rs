//! Resolves a refused write to the image that seems meant for one of the container's PVCs.

use super::failure::{Failure, Lead};
use crate::{
    domain::VolumeSource,
    insight::diagnosis::{causes, confidence, lookup::mounts},
};

/// Words in a path that mark files which are not a program's data.
const NOT_DATA: [&str; 11] = [
    "bin", "cache", "conf", "etc", "log", "logs", "pid", "run", "sock", "temp", "tmp",
];
/// Directories in which a mount would hide other files of the image.
const SHARED: [&str; 8] = [
    "", "/app", "/home", "/mnt", "/opt", "/srv", "/var", "/var/lib",
];
const DATABASE_SUFFIXES: [&str; 3] = [".db", ".sqlite", ".sqlite3"];
/// The causes that patterns give for a refused write.
const REFUSED: &[&str] = &[
    causes::PERMISSION_DENIED_IMAGE_PATH,
    causes::PERMISSION_DENIED_VOLUME,
    causes::DATA_DIR_LOCKED,
    causes::READONLY_FILESYSTEM,
];

/// Finds the PVC for a path that is on no volume.
pub(super) fn beside_pvc(failure: &Failure<'_>, path: &str) -> Option<Lead> {
    let writable = mounts::all(failure.pod, failure.container).filter(|at| !at.is_read_only());
    let pvcs: Vec<_> = writable
        .filter(|at| matches!(at.source, VolumeSource::Claim { .. }))
        .collect();
    let by_path = pvcs
        .iter()
        .find_map(|at| Some((at, intended_mount_path(path, &at.mount.path)?)));
    let (mounted, directory) = by_path.or_else(|| match &pvcs[..] {
        [only] => Some((only, database_directory(path)?)),
        _ => None,
    })?;
    let lead = Lead::new(causes::DATA_BESIDE_VOLUME, confidence::STRONG)
        .on(mounted)
        .with("file", path)
        .with("directory", directory)
        .checked(format!("No volume is mounted at {directory}"));
    Some(lead.deciding(REFUSED))
}

/// Returns the directory of a path that has the name of a mount, or that the mount lies in.
fn intended_mount_path<'p>(path: &'p str, mount: &str) -> Option<&'p str> {
    let (parent, name) = mount.trim_end_matches('/').rsplit_once('/')?;
    let is_other = |word: &str| NOT_DATA.contains(&word) && !mount.contains(word);
    if path.split(['/', '.', '_']).any(is_other) {
        return None;
    }
    // Elsewhere, a mount at the parent could hide the program itself.
    let is_state = parent.starts_with("/var/lib/");
    let mut above =
        std::iter::successors(Some(path), |path| path.rsplit_once('/').map(|(dir, _)| dir));
    above.find(|above| mounts::file_name(above) == name || is_state && *above == parent)
}

/// Returns the directory of a database file, if it can be a mount of its own.
fn database_directory(path: &str) -> Option<&str> {
    let (directory, file) = path.rsplit_once('/')?;
    let is_database = DATABASE_SUFFIXES
        .iter()
        .any(|suffix| file.ends_with(suffix));
    let is_other = directory.split('/').any(|word| NOT_DATA.contains(&word));
    (is_database && !is_other && !SHARED.contains(&directory)).then_some(directory)
}
