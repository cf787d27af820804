//! Keeps a dump that arrives through a pipe, because some commands read a dump twice.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    os::fd::{AsFd, AsRawFd},
    path::{Path, PathBuf},
};

use super::{
    DumpError,
    archive::Format,
    body,
    limits::{MAX_FILE_BYTES, too_large},
};

/// Maximum size of an archive that arrives through a pipe.
const MAX_ARCHIVE_BYTES: u64 = 2 << 30;
/// The folder that gives a path to each open file of this process.
const OPEN_FILES: &str = "/dev/fd";

/// Whether a path stands for standard input.
pub(crate) fn is_stdin(path: &Path) -> bool {
    path == Path::new("-") || path == Path::new("/dev/stdin")
}

/// Returns the name of a dump for messages.
pub(crate) fn shown(path: &Path) -> &Path {
    if is_stdin(path) || path.starts_with(OPEN_FILES) {
        Path::new("standard input")
    } else {
        path
    }
}

/// A copy of piped input. The file has no name on disk, so no other user can open it, and it is gone
/// however the process ends.
pub(crate) struct Spool(File);

impl Spool {
    /// Copies the input if it can be read only once; `None` for a file or a directory.
    pub(crate) fn of(path: &Path) -> Result<Option<Self>, DumpError> {
        let is_pipe = |kind: fs::Metadata| !kind.is_file() && !kind.is_dir();
        let source = if is_stdin(path) {
            io::stdin().as_fd().try_clone_to_owned().map(File::from)
        } else if fs::metadata(path).is_ok_and(is_pipe) {
            File::open(path)
        } else {
            return Ok(None);
        };
        let spool = source.and_then(Self::copy);
        spool.map(Some).map_err(|err| DumpError::new(path, err))
    }

    fn copy(mut source: File) -> io::Result<Self> {
        let mut file = tempfile::tempfile().map_err(|err| {
            io::Error::new(err.kind(), format!("cannot create a temporary file: {err}"))
        })?;
        let head = body::head(&mut source)?;
        let limit = Format::of(&head).map_or(MAX_FILE_BYTES, |_| MAX_ARCHIVE_BYTES);
        file.write_all(&head)?;
        // On a terminal, another read would wait for a second Ctrl-D.
        let rest = if body::is_whole(&head) {
            0
        } else {
            io::copy(&mut source.take(limit), &mut file)?
        };
        if rest + head.len() as u64 > limit {
            Err(too_large(None, limit))
        } else {
            Ok(Self(file))
        }
    }

    /// Returns a path that opens the copy for as long as it lives.
    pub(crate) fn path(&self) -> PathBuf {
        Path::new(OPEN_FILES).join(self.0.as_raw_fd().to_string())
    }
}
