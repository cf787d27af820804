//! Limits what is read from the disk for one typed command.

use std::{
    fs, io,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

/// Larger files are not read.
const MAX_FILE_BYTES: u64 = 4 << 20;
/// The most files and directories that are visited.
const MAX_ENTRIES: usize = 2000;

/// Counts the files and directories that were visited. Clones share the count.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReadBudget {
    entries: Arc<AtomicUsize>,
}

impl ReadBudget {
    /// Counts one file or directory, and fails if there are too many.
    pub(crate) fn count(&self) -> io::Result<()> {
        if self.entries.fetch_add(1, Ordering::Relaxed) >= MAX_ENTRIES {
            return Err(io::Error::other("too many files"));
        }
        Ok(())
    }

    /// Returns the text of a regular file. A pipe or a device is not opened, because it may never end.
    pub(crate) fn read(&self, path: &Path) -> io::Result<String> {
        self.count()?;
        let metadata = fs::metadata(path)?;
        if !metadata.is_file() {
            return Err(io::Error::other("not a regular file"));
        }
        if metadata.len() > MAX_FILE_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        fs::read_to_string(path)
    }
}
