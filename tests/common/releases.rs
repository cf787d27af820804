//! The files that each release stored.

use std::path::{Path, PathBuf};

/// Oldest first.
pub const RELEASES: [&str; 6] = [
    "5129dda", "79b49c70", "9ca12480", "d292bc2b", "4a5a646c", "9ddf86ed",
];

pub fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures/compat")
        .join(name)
}

/// Returns a file of a release. One that did not change is in the folder of an earlier release.
pub fn file_of(release: &str, name: &str) -> PathBuf {
    RELEASES
        .into_iter()
        .rev()
        .skip_while(|folder| *folder != release)
        .map(|folder| fixture(folder).join(name))
        .find(|path| path.exists())
        .unwrap_or_else(|| panic!("{release} has no {name}"))
}
