//! The files of one version of a repository, in a directory.

use crate::{
    domain::declared::Declared,
    gitops::{
        checkout::Checkout,
        draft::{Draft, parent},
        error::SourceError,
        git,
        patch::FileChange,
        survey::{declared_in, list_files},
        tool,
    },
};
use std::{
    collections::BTreeSet,
    ffi::OsStr,
    fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    sync::OnceLock,
};
use tempfile::TempDir;

/// A version of a repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Version {
    /// Before the first commit.
    Empty,
    Commit(String),
    /// The files of the working tree that Git does not ignore, with further changes.
    WorkingTree(Vec<FileChange>),
}

impl Version {
    /// Returns the files that differ from an earlier version.
    pub(super) fn changed_since(
        &self,
        base: &Self,
        root: &Path,
    ) -> Result<Vec<String>, SourceError> {
        let diff = |commits: &[&str]| {
            git::run(
                root,
                &[
                    &["diff", "--name-only", "--no-renames", "-z"],
                    commits,
                    &["--"],
                ]
                .concat(),
            )
        };
        let files = |which| git::run(root, &["ls-files", "-z", which, "--exclude-standard"]);
        let listing = match (base, self) {
            (Self::Commit(base), Self::Commit(head)) => diff(&[base, head])?,
            (Self::Commit(base), _) => diff(&[base])? + &files("-o")?,
            (_, Self::Commit(head)) => git::run(root, &["ls-tree", "-rz", "--name-only", head])?,
            (Self::Empty, _) => files("-co")?,
            (Self::WorkingTree(_), _) => String::new(),
        };
        let mut changed: Vec<String> = listing.split_terminator('\0').map(String::from).collect();
        if let Self::WorkingTree(changes) = self {
            changed.extend(changes.iter().map(|change| change.file.clone()));
        }
        Ok(changed)
    }
}

pub(super) struct Tree {
    root: PathBuf,
    _copy: Option<TempDir>,
    files: OnceLock<BTreeSet<String>>,
    declared: OnceLock<Vec<Declared>>,
}

impl Tree {
    /// Takes a directory as it is.
    pub(super) fn at(root: PathBuf) -> Self {
        Self {
            root,
            _copy: None,
            files: OnceLock::new(),
            declared: OnceLock::new(),
        }
    }

    /// Makes a temporary copy of a version.
    pub(super) fn of(checkout: &Path, version: &Version) -> Result<Self, SourceError> {
        let copy = match version {
            Version::Commit(commit) => check_out(checkout, commit)?,
            Version::Empty | Version::WorkingTree(_) => tool::private_dir()?,
        };
        if let Version::WorkingTree(changes) = version {
            copy_files(checkout, changes, copy.path()).map_err(SourceError::Copy)?;
        }
        let tree = Self::at(copy.path().canonicalize().map_err(SourceError::Copy)?);
        Ok(Self {
            _copy: Some(copy),
            ..tree
        })
    }

    pub(super) fn root(&self) -> &Path {
        &self.root
    }

    pub(super) fn draft(&self) -> Draft {
        Draft::new(Checkout::at(&self.root), None)
    }

    /// Returns the text of a file, or an empty one.
    pub(super) fn read(&self, file: &str) -> String {
        let draft = self.draft();
        draft
            .resolve("", file)
            .and_then(|file| draft.read(&file))
            .unwrap_or_default()
    }

    pub(super) fn files(&self) -> &BTreeSet<String> {
        self.files.get_or_init(|| list_files(&self.root))
    }

    /// Returns the objects that its files declare, without rendering anything.
    pub(super) fn declared(&self) -> &[Declared] {
        self.declared.get_or_init(|| declared_in(&self.root))
    }
}

/// Links come last, so that nothing is written through one.
fn copy_files(from: &Path, changes: &[FileChange], to: &Path) -> io::Result<()> {
    let place = |file: &str| fs::create_dir_all(to.join(parent(file))).map(|()| to.join(file));
    for change in changes.iter().filter(|change| change.contents().is_some()) {
        fs::write(place(&change.file)?, &change.after)?;
    }
    let mut links = Vec::new();
    for file in list_files(from).iter().filter(|file| {
        !to.join(file).exists() && changes.iter().all(|change| change.file != **file)
    }) {
        let source = from.join(file);
        match source.read_link() {
            Ok(target) => links.push((target, place(file)?)),
            Err(_) if source.is_file() => drop(fs::copy(source, place(file)?)?),
            Err(_) => {}
        }
    }
    links
        .into_iter()
        .try_for_each(|(target, link)| symlink(target, link))
}

/// Checks out a commit in a temporary clone, without hooks and without downloading LFS files.
fn check_out(root: &Path, commit: &str) -> Result<TempDir, SourceError> {
    let copy = tool::private_dir()?;
    let clone = ["clone", "--quiet", "--shared", "--no-checkout", "--", "."].map(OsStr::new);
    git::run(root, &[&clone[..], &[copy.path().as_os_str()]].concat())?;
    let settings = [
        "core.hooksPath=/dev/null",
        "filter.lfs.process=",
        "filter.lfs.smudge=",
        "filter.lfs.required=false",
    ];
    let mut args: Vec<&str> = settings.into_iter().flat_map(|set| ["-c", set]).collect();
    args.extend(["checkout", "--quiet", "--force", "--detach", commit, "--"]);
    git::run(copy.path(), &args)?;
    Ok(copy)
}
