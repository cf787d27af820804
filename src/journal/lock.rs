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

/// A lock that is held until it is dropped.
#[derive(Debug)]
pub(super) struct Lock(File);

impl Drop for Lock {
    /// Closing the file is not enough. A process that another thread is starting has a copy of
    /// its descriptor, and would hold the lock until its `exec`.
    fn drop(&mut self) {
        self.0.unlock().ok();
    }
}

/// Creates and locks a lock file.
pub(super) fn acquire(path: &Path) -> io::Result<Lock> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }
    let file = File::create(path)?;
    file.lock()?;
    Ok(Lock(file))
}

/// Whether a process holds the lock. It asks for a shared lock, so that two readers do not take
/// each other for the change.
pub(super) fn is_held(path: &Path) -> bool {
    File::open(path)
        .is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_the_lock() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let lock = acquire(file.path()).unwrap();
        let _inherited = lock.0.try_clone().unwrap();
        assert!(is_held(file.path()));
        drop(lock);
        assert!(!is_held(file.path()));
    }

    #[test]
    fn another_reader_is_not_taken_for_the_change() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().lock_shared().unwrap();
        assert!(!is_held(file.path()));
    }
}
