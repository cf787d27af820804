//! The destinations to which the user has agreed to send evidence.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

use sha2::{Digest, Sha256};

use crate::file_error::FileError;

/// The consent for one destination: a line in a file of the state directory.
#[derive(Clone, Debug)]
pub(super) struct Consent {
    file: PathBuf,
    /// A digest, because the arguments of a command may hold a secret.
    line: String,
}

impl Consent {
    pub(super) fn new(state_dir: &Path, destination: &[String]) -> Self {
        Self {
            file: state_dir.join("assistant-consent"),
            line: hex::encode(Sha256::digest(destination.join("\0"))),
        }
    }

    /// Whether it was given. A file that cannot be read gives none.
    pub(super) fn is_given(&self) -> bool {
        fs::read_to_string(&self.file).is_ok_and(|text| text.lines().any(|line| line == self.line))
    }

    pub(super) fn record(&self) -> Result<(), FileError> {
        if self.is_given() {
            return Ok(());
        }
        self.append().map_err(|err| FileError::new(&self.file, err))
    }

    fn append(&self) -> io::Result<()> {
        if let Some(dir) = self.file.parent() {
            fs::create_dir_all(dir)?;
        }
        let mut options = OpenOptions::new();
        let mut file = options
            .create(true)
            .append(true)
            .mode(0o600)
            .open(&self.file)?;
        file.write_all(format!("{}\n", self.line).as_bytes())
    }
}
