//! Loads the bundled runbooks and the user's own.

use std::{
    fmt::Display,
    path::{Path, PathBuf},
    sync::Arc,
};

use futures::{
    FutureExt,
    future::{BoxFuture, Shared},
};

use crate::{
    context::Ctx,
    domain::CompactSort,
    file_error::FileError,
    insight::diagnosis::{Runbook, RunbookError, Runbooks, bundled_runbooks, parse_runbooks},
    output::{exit::Exit, print::complain},
};

/// An error in loading the user's runbooks.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LoadError {
    /// A file cannot be read.
    #[error(transparent)]
    Read(#[from] FileError),
    /// A file is invalid.
    #[error("{0}")]
    Invalid(#[from] RunbookError),
}

/// Loads the bundled runbooks, then those in `folder`, which replace bundled ones with the same ID.
///
/// # Errors
/// [`LoadError`] with file, line and what was expected.
pub(crate) fn load(folder: &Path) -> Result<Runbooks, LoadError> {
    let mut all = bundled_runbooks()?;
    all.extend(load_user_runbooks(folder)?);
    Ok(Runbooks::new(all))
}

/// Loads the user's runbooks.
fn load_user_runbooks(folder: &Path) -> Result<Vec<Runbook>, LoadError> {
    let mut all = Vec::new();
    for file in files(folder) {
        let text = crate::text_file::read(&file).map_err(|err| FileError::new(&file, err))?;
        all.extend(parse_runbooks(&file.display().to_string(), &text)?);
    }
    Ok(all)
}

/// Runbooks that are compiled when they are first awaited.
pub(crate) type LazyRunbooks = Shared<BoxFuture<'static, Arc<Runbooks>>>;

/// Loads the runbooks for the console. The user's files are parsed at once, so that errors are
/// printed before the TUI starts. Regular expressions, bundled ones included, are compiled at the
/// first diagnosis: that is slower than loading the first tables, which need all cores.
///
/// # Errors
/// [`Exit::Config`] after the reason was printed.
pub(crate) fn load_lazily(ctx: &Ctx) -> Result<LazyRunbooks, Exit> {
    let own = load_user_runbooks(&ctx.paths.runbooks()).map_err(print_error)?;
    let read = move || {
        let mut all = bundled_runbooks().unwrap_or_else(|err| {
            tracing::error!("{err}");
            Vec::new()
        });
        all.extend(own);
        Arc::new(Runbooks::new(all))
    };
    let reading = async move { tokio::task::spawn_blocking(read).await.unwrap_or_default() };
    Ok(reading.boxed().shared())
}

/// Returns the user's runbook files, sorted by name.
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .into_iter()
        .flatten()
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension.eq_ignore_ascii_case("toml"))
        })
        // macOS keeps a file's attributes in `._NAME`, and Emacs its lock in `.#NAME`
        .filter(|path| {
            let name = path.file_name().unwrap_or_default().as_encoded_bytes();
            !name.starts_with(b"._") && !name.starts_with(b".#")
        })
        .collect();
    files.compact_sort();
    files
}

/// Loads the runbooks for a command.
///
/// # Errors
/// [`Exit::Config`] after the reason was printed.
pub(crate) fn of(ctx: &Ctx) -> Result<Runbooks, Exit> {
    load(&ctx.paths.runbooks()).map_err(print_error)
}

/// Like [`of`], but starts at once on another thread, so that the cluster can be read meanwhile. An
/// error is printed only when the result is awaited.
pub(crate) fn in_background(ctx: &Ctx) -> impl Future<Output = Result<Runbooks, Exit>> + use<> {
    let folder = ctx.paths.runbooks();
    let loading = tokio::task::spawn_blocking(move || load(&folder).inspect(Runbooks::prepare));
    async { loading.await.map_err(print_error)?.map_err(print_error) }
}

fn print_error(err: impl Display) -> Exit {
    complain!("redbutton: {err}");
    Exit::Config
}
