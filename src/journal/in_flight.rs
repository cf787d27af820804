//! Changes that are in flight: their intent is in the journal, and their outcome is not yet.
//!
//! Every journalled change passes through here, whether it is an action or a typed command, so this
//! is also where its start and end are logged.

use std::{io, path::PathBuf};

use super::{
    audit::{Journal, Record},
    lock::{self, Lock},
};
use crate::domain::redacted;

/// A change that is in flight until its outcome is appended.
#[derive(Debug)]
pub struct InFlight {
    journal: Journal,
    file: PathBuf,
    _lock: Lock,
}

impl Journal {
    /// Appends an intent. It counts as in flight until its outcome is written or the process exits
    /// for any reason.
    ///
    /// # Errors
    /// As for [`Journal::append`]. The action must not run in that case.
    pub fn begin(&self, intent: &Record) -> io::Result<InFlight> {
        let file = lock::path(self.path(), &intent.id);
        let lock = lock::acquire(&file)?;
        self.append(intent)?;
        // The arguments of a typed command may contain secrets that masking does not recognize.
        let program = intent.command.split_whitespace().next();
        tracing::info!(
            id = intent.id,
            context = intent.context,
            program = program.filter(|word| !word.contains('=')),
            targets = ?intent.objects,
            dry_run = ?redacted(&intent.dry_run),
            "change started"
        );
        Ok(InFlight {
            journal: self.clone(),
            file,
            _lock: lock,
        })
    }
}

impl InFlight {
    /// Appends the outcome.
    ///
    /// # Errors
    /// When it cannot be written. The intent then stays open.
    pub fn end(self, outcome: &Record) -> io::Result<()> {
        tracing::info!(id = outcome.id, outcome = ?redacted(&outcome.result), took_ms = outcome.took_ms, "change ended");
        self.journal.append(outcome)?;
        // The outcome is on disk, so a leftover lock file is harmless.
        std::fs::remove_file(&self.file).or(Ok(()))
    }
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
