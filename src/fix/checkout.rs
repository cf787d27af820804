//! Checkouts that the configuration lacks: the current directory, and one that the user names.

use std::path::{Path, PathBuf};

use tokio::task::{JoinError, spawn_blocking};

use crate::{
    config::{Config, ConfigEditor, EditError, expand},
    context::Ctx,
    gitops::{Checkout, GitError},
};

/// The reason why a checkout was not stored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error(transparent)]
    Git(#[from] GitError),
    #[error("{} has no remote, so it is not known to be a clone of this repository", .0.display())]
    NoRemote(PathBuf),
    #[error(
        "{} is a clone of another repository, {remote}; if it is a mirror, name it in a [[repository]] table of the configuration",
        root.display()
    )]
    OtherRepository { root: PathBuf, remote: String },
    #[error(transparent)]
    Config(#[from] EditError),
    #[error("interrupted: {0}")]
    Task(#[from] JoinError),
}

/// Whether a checkout may be added to the configuration file. The demo and dumps change none, and a
/// pipe cannot be changed.
pub(crate) fn can_store_checkout(ctx: &Ctx) -> bool {
    let file = &ctx.config_file;
    !ctx.globals.demo && ctx.globals.dump.is_none() && (file.is_file() || !file.exists())
}

/// Adds the checkout that contains a typed directory to the configuration file, if one of its
/// remotes is `repository`. Returns what the file then says.
pub(crate) async fn store_checkout(
    ctx: &Ctx,
    repository: &str,
    typed: &str,
) -> Result<Config, StoreError> {
    let file = ctx.config_file.clone();
    let repository = repository.to_owned();
    let typed = typed.to_owned();
    spawn_blocking(move || store(&file, &repository, &directory(&typed))).await?
}

fn store(config_file: &Path, repository: &str, dir: &Path) -> Result<Config, StoreError> {
    let checkout = Checkout::open(dir)?;
    if checkout.remote_for(repository)?.is_none() {
        let root = checkout.root().to_owned();
        return Err(match checkout.remotes()?.into_iter().next() {
            Some((_, remote)) => StoreError::OtherRepository { root, remote },
            None => StoreError::NoRemote(root),
        });
    }
    let mut editor = ConfigEditor::open(config_file)?;
    editor.add_repository(repository, checkout.root());
    Ok(editor.save()?)
}

/// Reads a path as it is typed, or else as a shell does: terminals quote a folder that is dropped
/// on them.
fn directory(typed: &str) -> PathBuf {
    let literal = expand(Path::new(typed));
    match shlex::split(typed).as_deref() {
        Some([word]) if !literal.is_dir() => expand(Path::new(word)),
        _ => literal,
    }
}
