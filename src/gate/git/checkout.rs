//! Writes and commits the files of a patch, and no others.

use std::{fs, io, path::Path};

use super::GitChangeError;
use crate::{
    gitops::{Checkout, FileChange, Patch, repository::git},
    text_file::{self, Mode},
};

/// A commit that was made.
pub(super) struct Commit {
    pub id: String,
    pub branch: String,
    /// The files that a hook changed or added, so that they differ from the patch.
    pub changed_by_hook: Vec<String>,
}

/// Returns the contents of a file of the checkout, or `None` if it does not exist.
pub(super) fn read(root: &Path, file: &str) -> Result<Option<String>, GitChangeError> {
    let path = root.join(file);
    // Git would commit the link, and its target may be outside the checkout.
    let mut inside = path.ancestors().take_while(|ancestor| *ancestor != root);
    if inside.any(Path::is_symlink) {
        return Err(GitChangeError::Link(file.into()));
    }
    match fs::read_to_string(&path) {
        Ok(text) => Ok(Some(text)),
        Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(GitChangeError::File { path, source }),
    }
}

/// Writes the files of a patch: all of them, or none.
pub(super) fn write(patch: &Patch) -> Result<(), GitChangeError> {
    let checkout = Checkout::open(&patch.location.checkout)?;
    let root = checkout.root();
    for change in &patch.files {
        if read(root, &change.file)? != change.before {
            return Err(GitChangeError::Changed(change.file.clone()));
        }
    }
    let dirty = checkout.dirty(&names(patch))?;
    if !dirty.is_empty() {
        return Err(GitChangeError::Dirty(dirty));
    }
    for (count, change) in patch.files.iter().enumerate() {
        if let Err(err) = replace(root, &change.file, change.contents()) {
            return Err(restore(root, &patch.files[..count], err));
        }
    }
    Ok(())
}

/// Writes and commits a patch. If the commit fails, the files are restored.
pub(super) fn write_and_commit(patch: &Patch, message: &str) -> Result<Commit, GitChangeError> {
    let checkout = Checkout::open(&patch.location.checkout)?;
    let branch = checkout.branch()?.ok_or(GitChangeError::Detached)?;
    write(patch)?;
    commit(checkout.root(), patch, message)
        .map_err(|err| restore(checkout.root(), &patch.files, err))?;
    last_commit(&checkout, patch, branch)
}

/// Commits files that the user has edited. They stay as they are if that fails.
pub(super) fn commit_written(patch: &Patch, message: &str) -> Result<Commit, GitChangeError> {
    let checkout = Checkout::open(&patch.location.checkout)?;
    let branch = checkout.branch()?.ok_or(GitChangeError::Detached)?;
    for change in &patch.files {
        if read(checkout.root(), &change.file)?.unwrap_or_default() != change.after
            || checkout.file_at("HEAD", &change.file)? != change.before
        {
            return Err(GitChangeError::Changed(change.file.clone()));
        }
    }
    commit(checkout.root(), patch, message)?;
    last_commit(&checkout, patch, branch)
}

/// Takes back the commit of a patch, if it is still the last. Unlike `git reset --keep`, it leaves other
/// staged changes staged.
pub(super) fn take_back(patch: &Patch, id: &str) -> Result<(), GitChangeError> {
    let checkout = Checkout::open(&patch.location.checkout)?;
    let root = checkout.root();
    let files = names(patch);
    let dirty = checkout.dirty(&files)?;
    if !dirty.is_empty() {
        return Err(GitChangeError::Dirty(dirty));
    }
    git::run(root, &["update-ref", "HEAD", &format!("{id}~"), id])?;
    for change in &patch.files {
        replace(root, &change.file, change.before.as_deref())?;
    }
    let unstage = ["--literal-pathspecs", "reset", "--quiet", "--"];
    git::run(root, &[&unstage[..], &files[..]].concat())?;
    Ok(())
}

pub(super) fn names(patch: &Patch) -> Vec<&str> {
    patch.files.iter().map(|change| &*change.file).collect()
}

/// Replaces a file atomically and keeps its mode, or removes it if `contents` is `None`.
fn replace(root: &Path, file: &str, contents: Option<&str>) -> Result<(), GitChangeError> {
    let path = root.join(file);
    let write = |contents: &str| text_file::replace(&path, contents, Mode::KeptOr(0o666));
    let replaced = contents.map_or_else(|| fs::remove_file(&path), write);
    replaced.map_err(|source| GitChangeError::File { path, source })
}

/// Restores written files after `cause`, and returns the error to report.
fn restore(root: &Path, written: &[FileChange], cause: GitChangeError) -> GitChangeError {
    if written.is_empty() {
        return cause;
    }
    let failures = written.iter();
    let failures: Vec<GitChangeError> = failures
        .filter_map(|change| replace(root, &change.file, change.before.as_deref()).err())
        .collect();
    match failures.into_iter().next() {
        None => GitChangeError::Restored(cause.into()),
        Some(source) => GitChangeError::NotRestored {
            cause: cause.into(),
            source: source.into(),
        },
    }
}

/// Commits the patch's files from the working tree. Other staged changes stay staged.
fn commit(root: &Path, patch: &Patch, message: &str) -> Result<(), GitChangeError> {
    // Hooks would inherit `--literal-pathspecs`.
    let run = |args: &[&str], files: &[&str]| {
        let args = args.iter().chain(&["--"]).map(|arg| (*arg).to_owned());
        let files = files.iter().map(|file| format!(":(literal){file}"));
        git::run(root, &args.chain(files).collect::<Vec<_>>())
    };
    let new = patch.files.iter().filter(|change| change.before.is_none());
    let new: Vec<&str> = new.map(|change| &*change.file).collect();
    if !new.is_empty() {
        run(&["add", "--intent-to-add"], &new)?;
    }
    let committed = run(
        &["commit", "--only", "--quiet", "-m", message],
        &names(patch),
    );
    if committed.is_err() && !new.is_empty() {
        run(&["reset", "--quiet"], &new)?;
    }
    committed?;
    Ok(())
}

/// Describes the commit that was just made from a patch.
fn last_commit(
    checkout: &Checkout,
    patch: &Patch,
    branch: String,
) -> Result<Commit, GitChangeError> {
    let root = checkout.root();
    let id = checkout.head()?;
    let list = [
        "diff-tree",
        "--no-commit-id",
        "--name-only",
        "-r",
        "-z",
        &id,
    ];
    let is_as_patched = |file: &str| {
        let change = patch.files.iter().find(|change| change.file == file);
        let contents = read(root, file).ok().flatten();
        change.is_some_and(|change| contents.as_deref().unwrap_or_default() == change.after)
    };
    let committed = git::run(root, &list)?;
    let committed = committed.split_terminator('\0');
    let changed = committed.filter(|file| !is_as_patched(file));
    Ok(Commit {
        changed_by_hook: changed.map(str::to_owned).collect(),
        id,
        branch,
    })
}
