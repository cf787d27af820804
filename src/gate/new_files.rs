//! Creates new files in a directory: all of them or none, and never over an existing one.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};

use super::ReadOnly;

/// A file to create.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewFile {
    /// Relative to the directory that is written to.
    pub path: String,
    pub text: String,
}

/// The reason why no file was created.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CreateError {
    #[error("read-only: {0}")]
    ReadOnly(#[from] ReadOnly),
    #[error("these files exist in {}: {}", directory.display(), paths.join(", "))]
    Exists {
        directory: PathBuf,
        paths: Vec<String>,
    },
    #[error("{}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
}

/// Creates the files below `directory`, which must exist. After an error, it removes what it made.
pub(crate) fn create(
    directory: &Path,
    files: &[NewFile],
    read_only: Option<ReadOnly>,
) -> Result<(), CreateError> {
    if let Some(reason) = read_only {
        return Err(reason.into());
    }
    let paths = files.iter().map(|file| file.path.clone());
    // a dangling symbolic link counts as an existing file
    let paths: Vec<String> = paths
        .filter(|path| directory.join(path).symlink_metadata().is_ok())
        .collect();
    if !paths.is_empty() {
        let directory = directory.to_owned();
        return Err(CreateError::Exists { directory, paths });
    }
    let mut created = Vec::new();
    let result = files.iter().try_for_each(|file| {
        create_one(directory, file, &mut created).map_err(|source| CreateError::Io {
            path: directory.join(&file.path),
            source,
        })
    });
    if result.is_err() {
        for path in created.iter().rev() {
            if let Err(err) = fs::remove_file(path).or_else(|_| fs::remove_dir(path)) {
                tracing::warn!("{} could not be removed: {err}", path.display());
            }
        }
    }
    result
}

/// Creates a file and its missing directories, and adds each of them to `created`.
fn create_one(directory: &Path, file: &NewFile, created: &mut Vec<PathBuf>) -> io::Result<()> {
    let mut parent = directory.to_owned();
    for part in Path::new(&file.path).parent().into_iter().flatten() {
        parent.push(part);
        if !parent.is_dir() {
            fs::create_dir(&parent)?;
            created.push(parent.clone());
        }
    }
    let path = directory.join(&file.path);
    let mut handle = File::create_new(&path)?;
    created.push(path);
    handle.write_all(file.text.as_bytes())
}
