//! Reads the files of a dump from a directory, a single file or an archive.

use std::{
    fs,
    io::{self, Read, Seek},
    path::{Path, PathBuf},
};

use super::Skipped;
use crate::sources::spread::spread;

/// Maximum file size. Larger files are skipped and reported.
const LARGEST: u64 = 512 * 1024 * 1024;
/// Number of bytes of a file that one thread reads at a time.
pub(super) const STRETCH: usize = 16 << 20;
/// Message for an archive that cannot be read to its end.
const DAMAGED: &str = "the archive is truncated or damaged";
/// Maximum number of files to read.
const MOST: usize = 200_000;

/// Receives the files of a dump.
pub(super) trait Takes {
    /// Receives a file, named by its path from the root.
    fn file(&mut self, name: &str, body: Vec<u8>);
    /// Records a file, or part of one, that could not be read.
    fn skip(&mut self, file: &str, why: String);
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
    pub(super) fn nothing(path: &Path, skipped: Option<&Skipped>) -> Self {
        let why = skipped.map_or_else(String::new, |one| format!("; {}: {}", one.file, one.why));
        Self {
            path: path.into(),
            why: io::Error::other(format!("contains no Kubernetes objects{why}")),
        }
    }
}

/// Passes every file of the dump to the builder.
pub(super) fn each(path: &Path, builder: &mut dyn Takes) -> Result<(), DumpError> {
    let fail = |why| DumpError {
        path: path.into(),
        why,
    };
    if fs::metadata(path).map_err(fail)?.is_dir() {
        let mut left = MOST;
        folder(path, path, builder, &mut left);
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
            if let Some(why) = too_large(size) {
                return Err(fail(io::Error::other(why)));
            }
            builder.file(&name, whole(path, size).map_err(fail)?);
        }
    }
    Ok(())
}

/// Reads a file of the given size. Most of the time for a large file goes into allocating memory,
/// so it is read in parallel.
fn whole(path: &Path, size: u64) -> io::Result<Vec<u8>> {
    let size = usize::try_from(size).map_err(io::Error::other)?;
    if size <= STRETCH {
        return fs::read(path);
    }
    let mut body = vec![0; size];
    let stretches = (0..)
        .step_by(STRETCH)
        .zip(body.chunks_mut(STRETCH))
        .collect();
    let read = spread(&mut (), stretches, |(), (from, stretch)| {
        let mut file = fs::File::open(path)?;
        file.seek(io::SeekFrom::Start(from))?;
        file.read_exact(stretch)
    });
    read.into_iter().collect::<io::Result<()>>()?;
    Ok(body)
}

/// Returns an error message if a file of this size is too large to read.
fn too_large(bytes: u64) -> Option<String> {
    let (size, most) = (bytes.div_ceil(1 << 20), LARGEST >> 20);
    (size > most).then(|| format!("{size} MiB exceeds the limit of {most} MiB"))
}

fn folder(root: &Path, path: &Path, builder: &mut dyn Takes, left: &mut usize) {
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
        Err(why) => return builder.skip(&shown(path), why.to_string()),
    };
    entries.sort();
    for entry in entries {
        // Symlinks are not followed, because must-gather trees contain loops.
        let Ok(kind) = fs::symlink_metadata(&entry) else {
            continue;
        };
        if kind.is_dir() {
            folder(root, &entry, builder, left);
            continue;
        }
        let name = shown(&entry);
        if !kind.is_file() || !interesting(&name) {
            continue;
        }
        if *left == 0 {
            return builder.skip(
                &name,
                format!("more than {MOST} files: the rest are skipped"),
            );
        }
        *left -= 1;
        if let Some(why) = too_large(kind.len()) {
            builder.skip(&name, why);
            continue;
        }
        match whole(&entry, kind.len()) {
            Ok(body) => builder.file(&name, body),
            Err(why) => builder.skip(&name, why.to_string()),
        }
    }
}

/// Whether a file may contain objects or a container log. Logs of node services are excluded,
/// because they can be of any size.
fn interesting(name: &str) -> bool {
    match super::extension(name) {
        "json" | "yaml" | "yml" => true,
        "log" => super::logs::key_of(name).is_some(),
        _ => false,
    }
}

#[derive(Clone, Copy)]
enum Packing {
    Plain,
    Gzip,
    Xz,
    Zstd,
}

fn archive_kind(name: &str) -> Option<Packing> {
    let ends = |suffixes: &[&str]| suffixes.iter().any(|suffix| name.ends_with(suffix));
    if ends(&[".tar.gz", ".tgz"]) {
        Some(Packing::Gzip)
    } else if ends(&[".tar.xz", ".txz"]) {
        Some(Packing::Xz)
    } else if ends(&[".tar.zst", ".tzst"]) {
        Some(Packing::Zstd)
    } else {
        ends(&[".tar"]).then_some(Packing::Plain)
    }
}

fn archive(name: &str, packing: Packing, file: fs::File, builder: &mut dyn Takes) {
    let file = io::BufReader::new(file);
    let reader: Box<dyn Read> = match packing {
        Packing::Plain => Box::new(file),
        Packing::Gzip => Box::new(flate2::read::MultiGzDecoder::new(file)),
        Packing::Xz => {
            let (body, damage) = unpack_xz(file);
            if let Some(why) = damage {
                // The data before the damage is usable, as with the other formats.
                builder.skip(name, format!("{DAMAGED}: {why}"));
                let _ = entries(io::Cursor::new(body), builder);
                return;
            }
            Box::new(io::Cursor::new(body))
        }
        Packing::Zstd => match ruzstd::decoding::StreamingDecoder::new(file) {
            Ok(decoder) => Box::new(decoder),
            Err(why) => return builder.skip(name, why.to_string()),
        },
    };
    if let Err(why) = entries(reader, builder) {
        builder.skip(name, format!("{DAMAGED}: {why}"));
    }
}

/// Decompresses xz into memory, because the crate has no streaming reader. The output size is
/// limited. Returns the output and, if it is incomplete, the reason.
fn unpack_xz(mut file: impl io::BufRead) -> (Vec<u8>, Option<String>) {
    struct Bounded(Vec<u8>);
    impl io::Write for Bounded {
        fn write(&mut self, part: &[u8]) -> io::Result<usize> {
            if self.0.len() as u64 + part.len() as u64 > 4 * LARGEST {
                return Err(io::Error::other("unpacks to more than 2 GiB"));
            }
            self.0.extend_from_slice(part);
            Ok(part.len())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    let mut out = Bounded(Vec::new());
    let damage = lzma_rs::xz_decompress(&mut file, &mut out).err();
    let words = |why| match why {
        lzma_rs::error::Error::IoError(why) => why.to_string(),
        lzma_rs::error::Error::HeaderTooShort(why) => why.to_string(),
        lzma_rs::error::Error::LzmaError(why) | lzma_rs::error::Error::XzError(why) => why,
    };
    (out.0, damage.map(words))
}

fn entries(reader: impl Read, builder: &mut dyn Takes) -> io::Result<()> {
    let mut archive = tar::Archive::new(reader);
    for (seen, entry) in archive.entries()?.enumerate() {
        let mut entry = entry?;
        // Nothing is written to disk, so the path is only a name and cannot do harm.
        let name = entry.path()?.display().to_string();
        if !entry.header().entry_type().is_file() || !interesting(&name) {
            continue;
        }
        if seen >= MOST {
            builder.skip(
                &name,
                format!("more than {MOST} files: the rest are skipped"),
            );
            break;
        }
        if let Some(why) = too_large(entry.size()) {
            builder.skip(&name, why);
            continue;
        }
        let mut body = Vec::new();
        entry.read_to_end(&mut body)?;
        builder.file(&name, body);
    }
    Ok(())
}
