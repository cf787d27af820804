//! The lock files of changes that are in flight. The kernel releases a lock when its process exits,
//! even if it is killed, which distinguishes an interrupted change from one that another console is
//! running.

use std::{
    fs::{File, TryLockError},
    io,
    path::{Path, PathBuf},
};

/// Returns the path of a change's lock file, next to the journal. IDs contain only the characters
/// that are kept here.
pub(super) fn path(journal: &Path, id: &str) -> PathBuf {
    let name: String = id
        .chars()
        .filter(|c| c.is_ascii_alphanumeric() || *c == '-')
        .collect();
    journal
        .with_file_name("under-way")
        .join(format!("{name}.lock"))
}

/// Creates and locks a lock file. It stays locked until the returned file is dropped.
pub(super) fn acquire(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }
    let file = File::create(path)?;
    file.lock()?;
    Ok(file)
}

/// Whether a process holds the lock.
pub(super) fn is_held(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
}
