//! The limits of a dump, and the counters that enforce them.

use std::{
    cell::Cell,
    io::{self, Read},
    sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
};

const MIB: u64 = 1 << 20;
/// Maximum size of a file of objects.
pub(crate) const MAX_FILE_BYTES: u64 = 512 * MIB;
/// Maximum size of a zip archive inside another archive. Its index is at its end, so it is held in
/// memory.
pub(super) const MAX_INNER_ZIP_BYTES: u64 = 128 * MIB;
/// Maximum number of files, related or not.
const MAX_FILES: u64 = 500_000;
/// Maximum number of archives and compressed streams inside each other.
const MAX_LAYERS: usize = 8;
/// Maximum number of bytes that all archives unpack to.
const MAX_UNPACKED_BYTES: u64 = 64 << 30;
/// Maximum ratio of unpacked to packed bytes.
const MAX_RATIO: u64 = 500;
/// Number of unpacked bytes that are allowed at any ratio.
const FREE_BYTES: u64 = 256 * MIB;

/// A limit that ends the reading of an archive.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(super) enum Limit {
    #[error("the dump exceeds the limit of {MAX_FILES} files")]
    Files,
    #[error("the nesting of archives exceeds the limit of {MAX_LAYERS} layers")]
    Layers,
    #[error("the unpacked size exceeds the limit of {} GiB", MAX_UNPACKED_BYTES >> 30)]
    Unpacked,
    #[error(
        "the unpacked size, at least {} MiB, exceeds the limit of {MAX_RATIO} times the packed size",
        .0 / MIB
    )]
    Ratio(u64),
}

/// Returns the error for a file that is larger than `limit`, with its size if that is known.
pub(super) fn too_large(size: Option<u64>, limit: u64) -> io::Error {
    let size = size.map_or("the size".into(), |size| {
        format!("{} MiB", size.div_ceil(MIB))
    });
    io::Error::other(format!("{size} exceeds the limit of {} MiB", limit / MIB))
}

/// How much of a dump has been read. Another thread may watch it.
#[derive(Debug, Default)]
pub(crate) struct DumpProgress {
    files: AtomicU64,
    bytes: AtomicU64,
    is_over_limit: AtomicBool,
}

impl DumpProgress {
    /// Whether a limit ended the reading of an archive or of the whole dump.
    pub(crate) fn is_over_limit(&self) -> bool {
        self.is_over_limit.load(Relaxed)
    }

    pub(crate) fn files(&self) -> u64 {
        self.files.load(Relaxed)
    }

    /// Returns the number of bytes that were read from disk.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Relaxed)
    }
}

/// Counts what is read, and refuses what exceeds a limit.
pub(super) struct Meter<'a> {
    progress: &'a DumpProgress,
    /// Size of the archive on disk that is being read.
    archive_bytes: Cell<u64>,
    packed: Cell<u64>,
    unpacked: Cell<u64>,
    /// Decoders wrap and replace errors, so a refusal is kept here too.
    refusal: Cell<Option<Limit>>,
}

impl<'a> Meter<'a> {
    pub(super) fn new(progress: &'a DumpProgress) -> Self {
        Self {
            progress,
            archive_bytes: Cell::new(0),
            packed: Cell::new(0),
            unpacked: Cell::new(0),
            refusal: Cell::new(None),
        }
    }

    fn refuse(&self, limit: Limit) -> io::Result<()> {
        self.refusal.set(Some(limit));
        self.progress.is_over_limit.store(true, Relaxed);
        Err(io::Error::other(limit))
    }

    pub(super) fn has_refused(&self) -> bool {
        self.refusal.get().is_some()
    }

    /// Returns the limit that the current archive exceeded, and clears it for the next one.
    pub(super) fn take_refusal(&self) -> Option<Limit> {
        self.refusal.take()
    }

    pub(super) fn is_full(&self) -> bool {
        self.progress.files() > MAX_FILES
    }

    pub(super) fn count_file(&self) -> io::Result<()> {
        self.progress.files.fetch_add(1, Relaxed);
        if self.is_full() {
            self.refuse(Limit::Files)
        } else {
            Ok(())
        }
    }

    pub(super) fn count_bytes(&self, bytes: u64) {
        self.progress.bytes.fetch_add(bytes, Relaxed);
    }

    pub(super) fn check_layers(&self, layers: usize) -> io::Result<()> {
        if layers > MAX_LAYERS {
            self.refuse(Limit::Layers)
        } else {
            Ok(())
        }
    }

    /// Refuses a size that an archive announces, before any time is spent on unpacking it.
    pub(super) fn check_announced(&self, bytes: u64) -> io::Result<()> {
        self.check_unpacked(bytes, self.archive_bytes.get())
    }

    fn check_unpacked(&self, unpacked: u64, packed: u64) -> io::Result<()> {
        if unpacked > packed.saturating_mul(MAX_RATIO).saturating_add(FREE_BYTES) {
            self.refuse(Limit::Ratio(unpacked))
        } else if unpacked > MAX_UNPACKED_BYTES {
            self.refuse(Limit::Unpacked)
        } else {
            Ok(())
        }
    }

    /// Starts on an archive on disk.
    pub(super) fn open_archive(&self, bytes: u64) {
        self.archive_bytes.set(bytes);
    }

    pub(super) fn count_packed(&self, bytes: u64) {
        self.count_bytes(bytes);
        self.packed.set(self.packed.get().saturating_add(bytes));
    }

    /// Wraps a reader of an archive on disk.
    pub(super) fn packed<R: Read>(&self, reader: R) -> impl Read {
        Counted(reader, move |bytes: u64| {
            self.count_packed(bytes);
            Ok(())
        })
    }

    /// Wraps a decoder, which fails once it exceeds a limit.
    pub(super) fn unpacked<R: Read>(&self, reader: R) -> impl Read {
        Counted(reader, move |bytes: u64| {
            self.unpacked.set(self.unpacked.get() + bytes);
            self.check_unpacked(self.unpacked.get(), self.packed.get())
        })
    }
}

/// A reader that reports the length of each read.
struct Counted<R, F>(R, F);

impl<R: Read, F: Fn(u64) -> io::Result<()>> Read for Counted<R, F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Self(reader, count) = self;
        let bytes = reader.read(buffer)?;
        count(bytes as u64)?;
        Ok(bytes)
    }
}
