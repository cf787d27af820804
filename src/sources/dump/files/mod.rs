//! Finds the files of a dump in a directory, an archive, a single file or a pipe.

mod archive;
mod body;
mod limits;
mod spool;

use std::{
    fs::{self, File},
    io::{self, BufReader, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};

use super::{
    contents, logs,
    origin::{Naming, Origin, is_tool_folder},
    text,
};
use crate::{
    domain::{CompactSort, LogKey},
    text_file,
};
use archive::Format;
#[cfg(test)]
pub(super) use body::CHUNK_BYTES;
pub(crate) use limits::DumpProgress;
use limits::{MAX_FILE_BYTES, Meter};
pub(crate) use spool::{Spool, is_stdin, shown};

/// Number of bytes read of the end of a log: what is kept, and room for timestamps.
const LOG_BYTES: usize = 2 * logs::MAX_LOG_BYTES;

/// Receives the files of a dump.
pub(super) trait FileSink {
    /// Receives a text file that may hold objects.
    fn file(&mut self, origin: Origin, body: Vec<u8>);
    /// Receives the end of a container's log.
    fn log(&mut self, key: LogKey, tail: &[u8]);
    /// Records a file, or part of one, that could not be read.
    fn skip(&mut self, file: &str, reason: String);
}

/// A file, or a part of one, that could not be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    /// Path from the root of the dump.
    pub file: String,
    /// The reason, with the line number if known.
    pub why: String,
}

/// An error in opening a dump.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {why}")]
pub struct DumpError {
    path: PathBuf,
    why: io::Error,
}

impl DumpError {
    fn new(path: &Path, why: io::Error) -> Self {
        let path = shown(path).into();
        Self { path, why }
    }

    /// Returns the error for a dump without objects, with the first files that were skipped.
    pub(super) fn no_objects(path: &Path, skipped: &[Skipped]) -> Self {
        const LISTED: usize = 5;
        let is_dump = |file: &str| shown(path).file_name().is_some_and(|name| name == file);
        let mut reasons = vec!["contains no Kubernetes objects".to_owned()];
        for Skipped { file, why } in skipped.iter().take(LISTED) {
            reasons.push(if is_dump(file) {
                why.clone()
            } else {
                format!("{file}: {why}")
            });
        }
        if skipped.len() > LISTED {
            reasons.push(format!("and {} more", skipped.len() - LISTED));
        }
        let message = crate::text::clean(&reasons.join("; ")).into_owned();
        Self::new(path, io::Error::other(message))
    }
}

/// Passes every file of the dump to the sink.
pub(super) fn read_all(
    path: &Path,
    progress: &DumpProgress,
    sink: &mut dyn FileSink,
) -> Result<(), DumpError> {
    let fail = |err| DumpError::new(path, err);
    let meter = &Meter::new(progress);
    let mut walk = Walk { sink, meter };
    let spool = Spool::of(path)?;
    let source = spool.as_ref().map_or_else(|| path.to_owned(), Spool::path);
    if fs::metadata(&source).map_err(fail)?.is_dir() {
        let root = source.canonicalize().map_err(fail)?;
        return walk.directory(&root, &root).map_err(fail);
    }
    let name = shown(path).file_name().unwrap_or_default();
    let origin = Origin {
        name: name.to_string_lossy().into(),
        is_root: true,
    };
    let file = File::open(source).map_err(fail)?;
    let read = meter.count_file().and_then(|()| walk.file(&origin, file));
    walk.report(&origin, read);
    Ok(())
}

/// One pass over the files of a dump.
struct Walk<'a> {
    sink: &'a mut dyn FileSink,
    meter: &'a Meter<'a>,
}

impl Walk<'_> {
    /// Records the result of reading something on disk.
    fn report(&mut self, origin: &Origin, read: io::Result<()>) {
        match (self.meter.take_refusal(), read) {
            (Some(limit), _) => {
                let reason = format!("{limit}; the rest is not read");
                self.sink.skip(&origin.name, reason);
            }
            (None, Err(err)) => self.fail(origin, &err),
            (None, Ok(())) => {}
        }
    }

    /// Records a file that cannot be read, unless its name shows that it does not matter.
    fn fail(&mut self, origin: &Origin, err: &io::Error) {
        let matters = match origin.naming() {
            Naming::Data | Naming::Archive => true,
            Naming::Log => logs::key_of(origin.uncompressed()).is_some(),
            Naming::Unknown | Naming::Prose => !origin.is_collected(),
            Naming::Unrelated => false,
        };
        if matters {
            self.sink.skip(&origin.name, err.to_string());
        }
    }

    fn directory(&mut self, root: &Path, path: &Path) -> io::Result<()> {
        let mut entries = fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()?;
        entries.compact_sort_by_cached_key(fs::DirEntry::file_name);
        for entry in entries {
            if self.meter.is_full() {
                break;
            }
            let path = entry.path();
            let name = path.strip_prefix(root).unwrap_or(&path);
            let origin = Origin::nested(name.display().to_string());
            if !entry.file_type()?.is_dir() {
                let read = self.entry(root, &entry, &origin);
                self.report(&origin, read);
            } else if !is_tool_folder(&entry.file_name().to_string_lossy())
                && let Err(err) = self.directory(root, &path)
            {
                self.sink.skip(&origin.name, err.to_string());
            }
        }
        Ok(())
    }

    /// Reads an entry of a directory that is not itself a directory.
    fn entry(&mut self, root: &Path, entry: &fs::DirEntry, origin: &Origin) -> io::Result<()> {
        self.meter.count_file()?;
        if origin.naming() == Naming::Unrelated {
            return Ok(());
        }
        let mut path = entry.path();
        let mut kind = entry.file_type()?;
        if kind.is_symlink() {
            path = path.canonicalize().map_err(|err| {
                io::Error::new(err.kind(), format!("the link cannot be followed: {err}"))
            })?;
            kind = fs::metadata(&path)?.file_type();
            // What is inside the dump is read under its own name, and a link upwards is a loop.
            if path.starts_with(root) || root.starts_with(&path) {
                return Ok(());
            }
        }
        if kind.is_file() {
            self.file(origin, File::open(path)?)
        } else if kind.is_dir() {
            let reason = "a link to a directory outside the dump, which is not followed";
            Err(io::Error::other(reason))
        } else if origin.promises_data() {
            Err(io::Error::other("not a regular file"))
        } else {
            Ok(())
        }
    }

    /// Reads a regular file. Unlike a stream, it can be read in parallel and from its end.
    fn file(&mut self, origin: &Origin, mut file: File) -> io::Result<()> {
        let meter = self.meter;
        let size = file.metadata()?.len();
        // On macOS, all handles of a spool share one position.
        file.rewind()?;
        let head = body::head(&mut file)?;
        if let Some(format) = Format::of(&head) {
            meter.open_archive(size);
            if format == Format::Zip {
                meter.count_packed(size);
                return self.zip(origin, BufReader::new(file), 1);
            }
            let mut whole = meter.packed(head.as_slice().chain(file));
            return self.unpack(origin, format, &mut whole, 0);
        }
        if let Some(key) = logs::key_of(origin.uncompressed()) {
            let from = file.seek(SeekFrom::Start(size.saturating_sub(LOG_BYTES as u64)))?;
            let tail = body::tail(&mut file, LOG_BYTES, from > 0)?;
            meter.count_bytes(size - from);
            self.sink.log(key, &tail);
        } else if is_wanted(origin, &head, Some(size))? {
            let body = if body::is_whole(&head) {
                head
            } else {
                body::of_file(&file, size, MAX_FILE_BYTES)?
            };
            meter.count_bytes(size);
            self.sink.file(origin.clone(), body);
        }
        Ok(())
    }

    /// Reads a file inside `layers` archives.
    fn stream(
        &mut self,
        origin: &Origin,
        reader: &mut dyn Read,
        size: Option<u64>,
        layers: usize,
    ) -> io::Result<()> {
        let (head, rest) = body::split_head(reader);
        let mut whole = head.as_slice().chain(rest);
        if let Some(format) = Format::of(&head) {
            self.unpack(origin, format, &mut whole, layers)?;
        } else if let Some(key) = logs::key_of(origin.uncompressed()) {
            let tail = body::tail(&mut whole, LOG_BYTES, false)?;
            self.sink.log(key, &tail);
        } else {
            let is_wanted = is_wanted(origin, &head, size);
            if matches!(is_wanted, Ok(true)) {
                let body = body::of_stream(&mut whole, size, MAX_FILE_BYTES)?;
                self.sink.file(origin.clone(), body);
            } else if body::is_whole(&head) {
                // A short head is a short file, or the stream broke off.
                io::copy(&mut whole, &mut io::sink())?;
            }
            is_wanted?;
        }
        Ok(())
    }
}

/// Decides from its start whether to read all of a file that is no archive and no container log.
///
/// # Errors
/// When its name promises data that it cannot hold.
fn is_wanted(origin: &Origin, head: &[u8], size: Option<u64>) -> io::Result<bool> {
    let lacks_mark = text_file::missing_mark(head).is_some();
    let head = text::decode(head).text;
    if lacks_mark && contents::may_hold_objects(origin, &head.replace('\0', "")) {
        return Err(text_file::NotText::Nul { line: 1 }.into());
    }
    // A log has a run of NULs where it was truncated while its program went on writing.
    let mut runs = head.split('\0').filter(|run| !run.is_empty());
    let is_text =
        !head.contains('\0') || origin.is_root && head.contains('\n') && runs.all(is_printable);
    let naming = origin.naming();
    if is_text && (naming == Naming::Data || contents::may_hold_objects(origin, &head)) {
        Ok(true)
    } else if !origin.promises_data() {
        Ok(false)
    } else if size.is_some_and(|size| size > MAX_FILE_BYTES) {
        Err(limits::too_large(size, MAX_FILE_BYTES))
    } else {
        Err(io::Error::other(if is_text {
            "not an archive; expected tar, zip, gzip, xz or zstd"
        } else {
            "binary data; expected text or a tar, zip, gzip, xz or zstd archive"
        }))
    }
}

fn is_printable(text: &str) -> bool {
    !text.contains(|c: char| {
        c.is_control() && !c.is_whitespace() || c == char::REPLACEMENT_CHARACTER
    })
}
