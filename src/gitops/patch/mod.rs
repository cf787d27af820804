//! A proposal as changes to the files of a checkout. `build` makes a patch, `verify` checks it, and
//! `diff` shows it.

pub(super) mod blockers;
pub(super) mod build;
pub(super) mod compare;
mod derived;
pub(super) mod diff;
pub(super) mod manifest_file;
pub(super) mod normalize;
pub(super) mod secret_lines;
pub(super) mod verify;
pub(super) mod whole_file;

use std::path::PathBuf;

use serde::Serialize;

/// The place of an object or a field in Git.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Location {
    /// The repository's URL, without credentials.
    pub repository: String,
    /// The branch, tag or commit that the Application follows.
    pub revision: String,
    /// The root of the local checkout.
    pub checkout: PathBuf,
    /// The file, relative to the root, with `/` as the separator.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
}

/// The contents of a file before and after a patch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FileChange {
    /// The file, relative to the root of the checkout.
    pub file: String,
    /// `None` if the file is new.
    pub before: Option<String>,
    /// Empty if the file is removed.
    pub after: String,
}

/// A check of a patch. A patch that fails a check is an error instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct PatchCheck {
    /// The check, such as `kustomize build`.
    pub name: String,
    /// Whether it ran and passed.
    pub ran: bool,
    /// What it showed, or why it did not run.
    pub detail: String,
}

/// Changes to the files of one checkout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Patch {
    /// The first changed line.
    pub location: Location,
    pub files: Vec<FileChange>,
    pub checks: Vec<PatchCheck>,
    /// Other effects, such as other overlays that use the changed base.
    pub notes: Vec<String>,
    /// Why the patch must not be written, such as uncommitted changes or an outdated checkout.
    pub blockers: Vec<String>,
    /// What the user's edit would break. It blocks the patch until it is edited again.
    pub failures: Vec<String>,
    /// The object as it is rendered after the patch, for a server-side dry run.
    pub rendered: Option<serde_json::Value>,
}

impl FileChange {
    /// Returns the new contents, or `None` if the file is removed.
    pub(crate) fn contents(&self) -> Option<&str> {
        Some(&*self.after).filter(|text| !text.is_empty())
    }

    pub(crate) fn reversed(&self) -> Self {
        Self {
            file: self.file.clone(),
            before: self.contents().map(String::from),
            after: self.before.clone().unwrap_or_default(),
        }
    }
}

impl Patch {
    /// Returns all reasons not to write it.
    pub(crate) fn obstacles(&self) -> Vec<String> {
        [&self.blockers[..], &self.failures].concat()
    }
}
