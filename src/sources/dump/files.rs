//! The files of a dump: from a folder, a single file, or an archive.

use std::{
    fs,
    io::{self, Read, Seek},
    path::{Path, PathBuf},
};

use super::Skipped;
use crate::sources::spread::spread;

/// A file larger than this is not read, and said to be.
const LARGEST: u64 = 512 * 1024 * 1024;
/// Bytes of a file that one core reads at a time.
pub(super) const STRETCH: usize = 16 << 20;
/// What is said of an archive that cannot be read to its end.
const DAMAGED: &str = "the archive ends early or is damaged";
/// So many files are read at the most.
const MOST: usize = 200_000;

/// Takes the files of a dump.
pub(super) trait Takes {
    /// A file by its path from the root.
    fn file(&mut self, name: &str, body: Vec<u8>);
    /// A file, or a part of one, that could not be read.
    fn skip(&mut self, file: &str, why: String);
}

/// Why a dump cannot be opened.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {why}")]
pub struct DumpError {
    path: PathBuf,
    why: io::Error,
}

impl DumpError {
    /// Nothing was found, and why not where that is known.
    pub(super) fn nothing(path: &Path, skipped: Option<&Skipped>) -> Self {
        let why = skipped.map_or_else(String::new, |one| format!("; {}: {}", one.file, one.why));
        Self {
            path: path.into(),
            why: io::Error::other(format!("holds no objects of a cluster{why}")),
        }
    }
}

/// Hands every file of the dump to the builder.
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
            // where it is the only one there is nothing to go on with
            let size = file.metadata().map_err(fail)?.len();
            if let Some(why) = too_large(size) {
                return Err(fail(io::Error::other(why)));
            }
            builder.file(&name, whole(path, size).map_err(fail)?);
        }
    }
    Ok(())
}

/// A file of so many bytes. Most of the time goes into making room for a large one, which cores can share.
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

/// Why a file of so many bytes is not read, where it is not.
fn too_large(bytes: u64) -> Option<String> {
    let (size, most) = (bytes.div_ceil(1 << 20), LARGEST >> 20);
    (size > most).then(|| format!("{size} MiB is more than the {most} MiB that are read"))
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
        // links are not followed: must-gather trees contain loops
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
                format!("more than {MOST} files: the rest is left out"),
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

/// Objects, and logs of containers; those of a node's own services may be of any size.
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
                // what came out before the damage is good, as with the other packings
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

/// The crate for xz has no streaming reader; the bound is on what comes out. With what came out, why
/// it is not all.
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
        // nothing is written to disk, so a path can do no harm: it is only a name
        let name = entry.path()?.display().to_string();
        if !entry.header().entry_type().is_file() || !interesting(&name) {
            continue;
        }
        if seen >= MOST {
            builder.skip(
                &name,
                format!("more than {MOST} files: the rest is left out"),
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
