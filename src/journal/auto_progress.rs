//! Appends entries to PROGRESS.md while nobody watches. One that cannot be written waits in a file
//! beside the journal, and is written before the next.

use std::{
    fs::{File, OpenOptions},
    io::{self, Read},
    os::unix::fs::OpenOptionsExt,
    path::PathBuf,
};

use sha2::{Digest, Sha256};

use super::{
    Journal, ProgressLogError,
    append::append_whole,
    progress_log::{append_lines, entry},
};

/// A failure in appending an entry.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotAppended {
    #[error("PROGRESS.md was not written ({source}): the entry follows with the next one, and waits in {}", backlog.display())]
    Waiting {
        source: ProgressLogError,
        backlog: PathBuf,
    },
    #[error("PROGRESS.md was not written ({source}): add this yourself: {entry}")]
    NotKept {
        source: ProgressLogError,
        entry: String,
    },
    #[error("PROGRESS.md was written, but {} was not emptied ({source}): remove it", backlog.display())]
    NotEmptied { source: io::Error, backlog: PathBuf },
}

/// A PROGRESS.md, and the file of the entries that wait for it.
#[derive(Clone, Debug)]
pub(crate) struct AutoProgress {
    path: PathBuf,
    backlog: PathBuf,
}

impl AutoProgress {
    pub(crate) fn new(path: PathBuf, journal: &Journal) -> Self {
        // configurations that share a journal may have different files
        let hash = Sha256::digest(path.as_os_str().as_encoded_bytes());
        let name = format!("unwritten-{}.md", hex::encode(&hash[..4]));
        Self {
            backlog: journal.path().with_file_name(name),
            path,
        }
    }

    /// Appends the entries that wait, and then this one.
    pub(crate) fn append(
        &self,
        date: &str,
        task: &str,
        description: &str,
    ) -> Result<(), NotAppended> {
        let entry = entry(date, task, description);
        let backlog = self.backlog.clone();
        let waiting = self.lock_backlog();
        let earlier = waiting.as_ref().map_or("", |(_, entries)| entries.as_str());
        let appended = append_lines(&self.path, &format!("{earlier}{entry}\n"));
        match (appended, waiting) {
            (Ok(()), Ok((file, entries))) if !entries.is_empty() => file
                .set_len(0)
                .map_err(|source| NotAppended::NotEmptied { source, backlog }),
            (Ok(()), _) => Ok(()),
            (Err(source), waiting) => {
                let line = format!("{entry}\n");
                match waiting.and_then(|(mut file, _)| append_whole(&mut file, &line)) {
                    Ok(()) => Err(NotAppended::Waiting { source, backlog }),
                    Err(_) => Err(NotAppended::NotKept { source, entry }),
                }
            }
        }
    }

    /// Returns the backlog and its entries. Its lock keeps two processes from both writing them.
    fn lock_backlog(&self) -> io::Result<(File, String)> {
        let mut options = OpenOptions::new();
        options.create(true).read(true).append(true).mode(0o600);
        let mut file = options.open(&self.backlog)?;
        let mut entries = String::new();
        file.lock()?;
        file.read_to_string(&mut entries)?;
        Ok((file, entries))
    }
}
