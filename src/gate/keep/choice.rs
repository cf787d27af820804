//! The stored choice to keep the volumes of a cluster: one file for each API server, which exists while
//! the choice holds. It is empty unless the last attempt failed, and then has the reason. A second
//! file exists while the guard was last seen to hold.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use sha2::{Digest, Sha256};

use crate::{
    inventory::KeepChoice,
    mask::Masked,
    text_file::{self, Mode},
};

/// Returns the file for an API server in a state directory.
pub(crate) fn file(state: &Path, server: &str) -> PathBuf {
    state.join("keep-volumes").join(server_id(server))
}

/// Identifies an API server without its address, which may hold credentials.
pub(crate) fn server_id(server: &str) -> String {
    let server = server.trim_end_matches('/').to_lowercase();
    let digest = Sha256::digest(server.strip_suffix(":443").unwrap_or(&server));
    hex::encode(&digest[..12])
}

/// Reads a choice. A file that cannot be read is no choice to keep anything.
pub(crate) fn read(file: &Path) -> KeepChoice {
    match fs::read_to_string(file) {
        Ok(reason) if reason.is_empty() => KeepChoice::On,
        Ok(reason) => KeepChoice::Failing(reason),
        Err(_) => KeepChoice::Off,
    }
}

/// Stores a choice.
pub(in crate::gate) fn write(file: &Path, choice: &KeepChoice) -> io::Result<()> {
    match choice {
        KeepChoice::On => replace(file, ""),
        KeepChoice::Failing(reason) => replace(file, &Masked::message(reason)),
        KeepChoice::Off => fs::remove_file(file).or_else(|err| match err.kind() {
            io::ErrorKind::NotFound => Ok(()),
            _ => Err(err),
        }),
    }
}

fn guard_file(file: &Path) -> PathBuf {
    file.with_extension("guard")
}

/// Whether the guard held when it was last read.
pub(crate) fn guard_held(file: &Path) -> bool {
    guard_file(file).exists()
}

/// Stores whether the guard holds, for when the cluster cannot be read. Whoever installed it has agreed to
/// keeping, so a guard that is first seen also makes that choice on this machine.
pub(crate) fn remember_guard(file: &Path, holds: bool) {
    let stored = match (guard_held(file), holds) {
        (false, true) if read(file) == KeepChoice::Off => {
            write(file, &KeepChoice::On).and_then(|()| replace(&guard_file(file), ""))
        }
        (false, true) => replace(&guard_file(file), ""),
        (true, false) => fs::remove_file(guard_file(file)),
        _ => Ok(()),
    };
    if let Err(err) = stored {
        tracing::warn!(%err, "the state of the guard cannot be stored");
    }
}

fn replace(file: &Path, text: &str) -> io::Result<()> {
    text_file::replace(file, text, Mode::Fixed(0o600))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_choice_of_format_version_1_holds_for_its_server() {
        let state = tempfile::tempdir().unwrap();
        let folder = state.path().join("keep-volumes");
        fs::create_dir(&folder).unwrap();
        // the name that release d292bc2b derives from https://api.lab.example
        fs::write(folder.join("aa44418fe5c015292679d56f"), "").unwrap();
        let choice = |server: &str| read(&file(state.path(), server));
        assert_eq!(choice("https://api.lab.example"), KeepChoice::On);
        assert_eq!(choice("https://API.lab.example:443/"), KeepChoice::On);
        assert_eq!(choice("https://api.lab.example:6443"), KeepChoice::Off);
    }
}
