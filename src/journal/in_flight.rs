//! Tracks changes that are in flight. Each one holds a lock on its own file. The kernel releases
//! the lock when the process exits, even if it is killed, which distinguishes an interrupted change
//! from one that another console is running.

use std::{
    fs::{File, TryLockError},
    io,
    path::PathBuf,
};

use super::{Journal, Record};

/// A change that is in flight until its outcome is appended.
#[derive(Debug)]
pub struct InFlight {
    journal: Journal,
    file: PathBuf,
    _lock: File,
}

impl InFlight {
    pub(super) fn acquire(journal: Journal, id: &str) -> io::Result<Self> {
        let file = lock_path(&journal, id);
        if let Some(folder) = file.parent() {
            std::fs::create_dir_all(folder)?;
        }
        let lock = File::create(&file)?;
        lock.lock()?;
        Ok(Self {
            journal,
            file,
            _lock: lock,
        })
    }

    pub(super) fn is_locked(journal: &Journal, id: &str) -> bool {
        File::open(lock_path(journal, id))
            .is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
    }

    /// Appends the outcome.
    ///
    /// # Errors
    /// When it cannot be written. The intent then stays open.
    pub fn end(self, outcome: &Record) -> io::Result<()> {
        self.journal.append(outcome)?;
        // The outcome is on disk, so a leftover lock file is harmless.
        std::fs::remove_file(&self.file).or(Ok(()))
    }
}

/// Returns the path of a change's lock file. IDs contain only the characters that are kept here.
fn lock_path(journal: &Journal, id: &str) -> PathBuf {
    let name: String = id
        .chars()
        .filter(|c| c.is_ascii_alphanumeric() || *c == '-')
        .collect();
    journal
        .path()
        .with_file_name("under-way")
        .join(format!("{name}.lock"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::EntryKind;

    #[test]
    fn change_is_in_flight_until_its_outcome_or_process_exit() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        let intent = |id: &str| Record::new(EntryKind::Intent, id, "t");
        let open = || {
            let verified = journal.verify().unwrap();
            (verified.under_way.len(), verified.open.len())
        };
        let first = journal.begin(&intent("1-2")).unwrap();
        assert_eq!(open(), (1, 0));
        first
            .end(&Record::new(EntryKind::Outcome, "1-2", "t"))
            .unwrap();
        assert_eq!(open(), (0, 0));
        drop(journal.begin(&intent("3-4")).unwrap());
        assert_eq!(open(), (0, 1));
    }
}
