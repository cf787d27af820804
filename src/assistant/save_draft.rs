//! Saves a model's suggestion as a draft among the user's runbooks.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

use crate::{
    assistant::draft::{self, Draft, DraftError, Lesson},
    context::Ctx,
    file_error::FileError,
    insight::diagnosis::Runbooks,
    investigation,
    snapshot::Snapshot,
    stores::runbooks::{self, LoadError},
};

/// The reason why no draft was saved.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SaveError {
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(transparent)]
    Draft(#[from] DraftError),
    #[error(transparent)]
    Write(#[from] FileError),
}

/// Drafts a runbook, tests it on the snapshot that holds the fault, and writes it to a new file.
/// Returns it with its file, and all runbooks as they now are.
pub(crate) fn save(
    ctx: &Ctx,
    snapshot: &Snapshot,
    lesson: &Lesson,
) -> Result<(Draft, PathBuf, Runbooks), SaveError> {
    let in_demo = ctx.globals.demo_dir().map(|dir| dir.join("runbooks"));
    let folder = in_demo.unwrap_or_else(|| ctx.paths.runbooks());
    let file_of = |id: &str| folder.join(format!("{id}.toml"));
    let before = runbooks::load(&folder)?;
    let input = investigation::input(ctx, snapshot, &before);
    let draft = draft::draft(&input, lesson, |id| file_of(id).symlink_metadata().is_ok())?;
    let file = file_of(&draft.id);
    fs::create_dir_all(&folder).map_err(|err| FileError::new(&folder, err))?;
    create(&file, &draft.text).map_err(|err| FileError::new(&file, err))?;
    Ok((draft, file, runbooks::load(&folder)?))
}

/// Writes a file that must not exist yet. Half a runbook would keep the program from starting, so it
/// is removed again.
fn create(file: &Path, text: &str) -> io::Result<()> {
    let mut options = OpenOptions::new();
    let mut out = options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?;
    out.write_all(text.as_bytes()).inspect_err(|_| {
        fs::remove_file(file).ok();
    })
}
