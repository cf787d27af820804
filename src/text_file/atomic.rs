//! Replaces a file in one step. A reader, also after a crash, finds the old contents or the new.

use std::{
    fs::{self, File, Permissions},
    io::{self, Write},
    os::unix::fs::{MetadataExt, PermissionsExt, fchown},
    path::{Path, PathBuf},
};

use tempfile::NamedTempFile;

/// The permissions of the new file. The umask reduces a given mode.
#[derive(Clone, Copy)]
pub(crate) enum Mode {
    /// This mode, whatever the old file had.
    Fixed(u32),
    /// The owner and mode of the old file, or this mode if there is none.
    KeptOr(u32),
}

/// Replaces or creates a file, and creates its folder. A symbolic link is replaced, not followed.
pub(crate) fn replace(path: &Path, contents: impl AsRef<[u8]>, mode: Mode) -> io::Result<()> {
    Staged::new(path, contents.as_ref(), mode)?.commit()
}

/// The first half of [`replace`]: new contents on disk beside their file. Dropping it removes them.
pub(crate) struct Staged {
    file: NamedTempFile,
    path: PathBuf,
}

impl Staged {
    pub(crate) fn new(path: &Path, contents: &[u8], mode: Mode) -> io::Result<Self> {
        fs::create_dir_all(folder(path))?;
        let (bits, old) = match mode {
            Mode::Fixed(bits) => (bits, None),
            Mode::KeptOr(bits) => (bits, fs::metadata(path).ok()),
        };
        let mut file = tempfile::Builder::new()
            .permissions(Permissions::from_mode(bits))
            .tempfile_in(folder(path))?;
        if let Some(old) = old {
            // Only root may give a file away.
            fchown(file.as_file(), Some(old.uid()), Some(old.gid())).ok();
            file.as_file().set_permissions(old.permissions())?;
        }
        file.write_all(contents)?;
        file.as_file().sync_all()?;
        let path = path.into();
        Ok(Self { file, path })
    }

    pub(crate) fn commit(self) -> io::Result<()> {
        self.file.persist(&self.path)?;
        // The file is replaced, so a failure here must not be reported as "not saved".
        File::open(folder(&self.path))
            .and_then(|folder| folder.sync_all())
            .ok();
        Ok(())
    }
}

fn folder(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}
