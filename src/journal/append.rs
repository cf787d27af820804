//! Appends to a file completely or not at all.

use std::{
    fs::File,
    io::{self, Read, Write},
    path::Path,
};

use crate::text_file;

/// Appends whole lines to a file that a person edits, in its encoding and with its line endings.
/// A file that cannot be decoded is refused.
pub(crate) fn append_lines(path: &Path, lines: &str) -> io::Result<()> {
    let mut file = File::options()
        .create(true)
        .read(true)
        .append(true)
        .open(path)?;
    file.lock()?;
    let mut existing = Vec::new();
    file.read_to_end(&mut existing)?;
    append_whole(&mut file, text_file::continuation(&existing, lines)?)
}

/// Appends `text` and syncs it to disk. After a failure, such as a full disk, the file is cut back to
/// its earlier length. The caller holds the file's lock.
pub(super) fn append_whole(file: &mut File, text: impl AsRef<[u8]>) -> io::Result<()> {
    let length = file.metadata()?.len();
    let written = file.write_all(text.as_ref());
    written.and_then(|()| file.sync_data()).inspect_err(|_| {
        if let Err(error) = file.set_len(length) {
            tracing::warn!(%error, "an incomplete line could not be removed");
        }
    })
}
