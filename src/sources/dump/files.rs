//! Reads the files of a dump from a directory, a single file or an archive.

use std::{
    fs,
    io::{self, Read, Seek},
    path::{Path, PathBuf},
};

use crate::sources::par_map::par_map;

/// Maximum file size. Larger files are skipped and reported.
const MAX_FILE_BYTES: u64 = 512 * 1024 * 1024;
/// Number of bytes of a file that one thread reads at a time.
pub(super) const CHUNK_BYTES: usize = 16 << 20;
/// Message for an archive that cannot be read to its end.
const DAMAGED: &str = "the archive is truncated or damaged";
/// Maximum number of files to read.
const MAX_FILES: usize = 200_000;

/// Receives the files of a dump.
pub(super) trait FileSink {
    /// Receives a file, named by its path from the root.
    fn file(&mut self, name: &str, body: Vec<u8>);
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
    /// Returns the error for a dump without objects, including a skipped file and its reason if
    /// there is one.
    pub(super) fn no_objects(path: &Path, skipped: Option<&Skipped>) -> Self {
        let detail = skipped.map_or_else(String::new, |skipped| {
            format!("; {}: {}", skipped.file, skipped.why)
        });
        Self {
            path: path.into(),
            why: io::Error::other(format!("contains no Kubernetes objects{detail}")),
        }
    }
}

/// Passes every file of the dump to the builder.
pub(super) fn read_all(path: &Path, builder: &mut dyn FileSink) -> Result<(), DumpError> {
    let fail = |err| DumpError {
        path: path.into(),
        why: err,
    };
    if fs::metadata(path).map_err(fail)?.is_dir() {
        let mut remaining = MAX_FILES;
        read_directory(path, path, builder, &mut remaining);
        return Ok(());
    }
    let name = path
        .file_name()
        .map_or_else(String::new, |name| name.to_string_lossy().into_owned());
    let file = fs::File::open(path).map_err(fail)?;
    match archive_kind(&name) {
        Some(kind) => archive(&name, kind, file, builder),
        None => {
            // This is the only file, so skipping it is an error.
            let size = file.metadata().map_err(fail)?.len();
            if let Some(reason) = too_large(size) {
                return Err(fail(io::Error::other(reason)));
            }
            builder.file(&name, read_file(path, size).map_err(fail)?);
        }
    }
    Ok(())
}

/// Reads a file of the given size. Most of the time for a large file goes into allocating memory,
/// so it is read in parallel.
fn read_file(path: &Path, size: u64) -> io::Result<Vec<u8>> {
    let size = usize::try_from(size).map_err(io::Error::other)?;
    if size <= CHUNK_BYTES {
        return fs::read(path);
    }
    let mut body = vec![0; size];
    let chunks = (0..)
        .step_by(CHUNK_BYTES)
        .zip(body.chunks_mut(CHUNK_BYTES))
        .collect();
    let read = par_map(&mut (), chunks, |(), (from, chunk)| {
        let mut file = fs::File::open(path)?;
        file.seek(io::SeekFrom::Start(from))?;
        file.read_exact(chunk)
    });
    read.into_iter().collect::<io::Result<()>>()?;
    Ok(body)
}

/// Returns an error message if a file of this size is too large to read.
fn too_large(bytes: u64) -> Option<String> {
    let (size, limit) = (bytes.div_ceil(1 << 20), MAX_FILE_BYTES >> 20);
    (size > limit).then(|| format!("{size} MiB exceeds the limit of {limit} MiB"))
}

fn read_directory(root: &Path, path: &Path, builder: &mut dyn FileSink, remaining: &mut usize) {
    let shown = |path: &Path| {
        path.strip_prefix(root)
            .unwrap_or(path)
            .display()
            .to_string()
    };
    let mut entries: Vec<PathBuf> = match fs::read_dir(path) {
        Ok(entries) => entries
            .filter_map(|entry| Some(entry.ok()?.path()))
            .collect(),
        Err(err) => return builder.skip(&shown(path), err.to_string()),
    };
    entries.sort();
    for entry in entries {
        // Symlinks are not followed, because must-gather trees contain loops.
        let Ok(kind) = fs::symlink_metadata(&entry) else {
            continue;
        };
        if kind.is_dir() {
            read_directory(root, &entry, builder, remaining);
            continue;
        }
        let name = shown(&entry);
        if !kind.is_file() || !is_relevant(&name) {
            continue;
        }
        if *remaining == 0 {
            return builder.skip(
                &name,
                format!("more than {MAX_FILES} files: the rest are skipped"),
            );
        }
        *remaining -= 1;
        if let Some(reason) = too_large(kind.len()) {
            builder.skip(&name, reason);
            continue;
        }
        match read_file(&entry, kind.len()) {
            Ok(body) => builder.file(&name, body),
            Err(err) => builder.skip(&name, err.to_string()),
        }
    }
}

/// Whether a file may contain objects or a container log. Logs of node services are excluded,
/// because they can be of any size.
fn is_relevant(name: &str) -> bool {
    match extension(name) {
        "json" | "yaml" | "yml" => true,
        "log" => super::logs::key_of(name).is_some(),
        _ => false,
    }
}

#[derive(Clone, Copy)]
enum ArchiveCompression {
    Plain,
    Gzip,
    Xz,
    Zstd,
}

fn archive_kind(name: &str) -> Option<ArchiveCompression> {
    let ends = |suffixes: &[&str]| suffixes.iter().any(|suffix| name.ends_with(suffix));
    if ends(&[".tar.gz", ".tgz"]) {
        Some(ArchiveCompression::Gzip)
    } else if ends(&[".tar.xz", ".txz"]) {
        Some(ArchiveCompression::Xz)
    } else if ends(&[".tar.zst", ".tzst"]) {
        Some(ArchiveCompression::Zstd)
    } else {
        ends(&[".tar"]).then_some(ArchiveCompression::Plain)
    }
}

/// Memory limit of the xz decoder. `xz -9` needs 65 MiB.
const XZ_MEMORY_KIB: u32 = 256 * 1024;

fn archive(
    name: &str,
    compression: ArchiveCompression,
    file: fs::File,
    builder: &mut dyn FileSink,
) {
    let file = io::BufReader::new(file);
    let reader: Box<dyn Read> = match compression {
        ArchiveCompression::Plain => Box::new(file),
        ArchiveCompression::Gzip => Box::new(flate2::read::MultiGzDecoder::new(file)),
        ArchiveCompression::Xz => Box::new(lzma_rust2::XzReader::new_mem_limit(
            file,
            true,
            XZ_MEMORY_KIB,
        )),
        ArchiveCompression::Zstd => match ruzstd::decoding::StreamingDecoder::new(file) {
            Ok(decoder) => Box::new(decoder),
            Err(err) => return builder.skip(name, err.to_string()),
        },
    };
    if let Err(err) = entries(reader, builder) {
        builder.skip(name, format!("{DAMAGED}: {err}"));
    }
}

fn entries(reader: impl Read, builder: &mut dyn FileSink) -> io::Result<()> {
    let mut archive = tar::Archive::new(reader);
    for (seen, entry) in archive.entries()?.enumerate() {
        let mut entry = entry?;
        // Nothing is written to disk, so the path is only a name and cannot do harm.
        let name = entry.path()?.display().to_string();
        if !entry.header().entry_type().is_file() || !is_relevant(&name) {
            continue;
        }
        if seen >= MAX_FILES {
            builder.skip(
                &name,
                format!("more than {MAX_FILES} files: the rest are skipped"),
            );
            break;
        }
        if let Some(reason) = too_large(entry.size()) {
            builder.skip(&name, reason);
            continue;
        }
        let mut body = Vec::new();
        entry.read_to_end(&mut body)?;
        builder.file(&name, body);
    }
    Ok(())
}

pub(super) fn extension(name: &str) -> &str {
    name.rsplit_once('.').map_or("", |(_, extension)| extension)
}
