//! Packs a capture into a tar archive.

use std::{
    io::{self, Write},
    path::{Path, PathBuf},
};

use flate2::{Compression, write::GzEncoder};

/// Endings of archives that are read, but not written.
const UNSUPPORTED: [&str; 7] = [".zip", ".gz", ".xz", ".txz", ".zst", ".tzst", ".bz2"];

/// A name that promises a format which a capture cannot have.
#[derive(Debug, thiserror::Error)]
#[error("{}: a capture is a directory, a .tar.gz, a .tgz or a .tar", .0.display())]
pub(super) struct UnsupportedFormat(PathBuf);

/// The archive that a capture becomes.
pub(super) struct Archive {
    pub path: PathBuf,
    /// The folder in it that holds all files.
    folder: String,
    is_compressed: bool,
}

impl Archive {
    /// Returns `None` if the path names a directory.
    pub(super) fn at(path: &Path) -> Result<Option<Self>, UnsupportedFormat> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let lowercase = name.to_ascii_lowercase();
        let mut endings = [".tar.gz", ".tgz", ".tar"].into_iter();
        match endings.find(|ending| lowercase.ends_with(ending)) {
            Some(ending) => Ok(Some(Self {
                path: path.into(),
                folder: name[..name.len() - ending.len()].into(),
                is_compressed: ending != ".tar",
            })),
            None if UNSUPPORTED.iter().any(|ending| lowercase.ends_with(ending)) => {
                Err(UnsupportedFormat(path.into()))
            }
            None => Ok(None),
        }
    }

    /// Returns the directory beside it in which its files are collected.
    pub(super) fn work_dir(&self) -> PathBuf {
        self.path.with_added_extension("incomplete")
    }

    /// Writes the files and directories `names`, which are below `root`.
    pub(super) fn pack(&self, root: &Path, names: &[&str], mut out: impl Write) -> io::Result<()> {
        if self.is_compressed {
            let mut encoder = GzEncoder::new(&mut out, Compression::default());
            self.write_tar(root, names, &mut encoder)?;
            encoder.finish()?;
        } else {
            self.write_tar(root, names, &mut out)?;
        }
        out.flush()
    }

    fn write_tar(&self, root: &Path, names: &[&str], out: &mut dyn Write) -> io::Result<()> {
        let mut tar = tar::Builder::new(out);
        for name in names {
            let source = root.join(name);
            let entry = Path::new(&self.folder).join(name);
            if source.is_dir() {
                tar.append_dir_all(entry, source)?;
            } else {
                tar.append_path_with_name(source, entry)?;
            }
        }
        tar.finish()
    }
}
