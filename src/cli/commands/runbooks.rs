//! `redbutton runbooks`: lists, shows and tests runbooks.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use clap::Subcommand;
use futures::{
    FutureExt,
    future::{BoxFuture, Shared},
};

use crate::{
    cli::{Ctx, Exit},
    domain::counted,
    insight::diagnosis::{
        LOG_TOPICS, Runbook, RunbookError, Runbooks, bundled_runbooks, parse_runbooks,
    },
};

/// Subcommands of `runbooks`.
#[derive(Debug, Subcommand)]
pub enum RunbooksCommand {
    /// List all runbooks, including your own
    List,
    /// Show one runbook
    Show {
        /// ID of the runbook
        id: String,
    },
    /// Validate a runbook file and match it against lines from standard input
    Test {
        /// Runbook file
        file: PathBuf,
        /// Type of signal that the lines represent, for example event:FailedMount or log:app
        #[arg(long, default_value = "log:app")]
        on: String,
    },
}

/// An error in loading the user's runbooks.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// A file cannot be read.
    #[error("{0}: {1}")]
    Read(PathBuf, std::io::Error),
    /// A file is invalid.
    #[error("{0}")]
    Invalid(#[from] RunbookError),
}

/// Loads the bundled runbooks, then those in `folder`, which replace bundled ones with the same ID.
///
/// # Errors
/// [`LoadError`] with file, line and what was expected.
pub fn load(folder: &Path) -> Result<Runbooks, LoadError> {
    let mut all = bundled_runbooks()?;
    all.extend(load_user_runbooks(folder)?);
    Ok(Runbooks::new(all))
}

/// Loads the user's runbooks.
fn load_user_runbooks(folder: &Path) -> Result<Vec<Runbook>, LoadError> {
    let mut all = Vec::new();
    for file in files(folder) {
        let text =
            std::fs::read_to_string(&file).map_err(|err| LoadError::Read(file.clone(), err))?;
        all.extend(parse_runbooks(&file.display().to_string(), &text)?);
    }
    Ok(all)
}

/// Runbooks that are compiled when they are first awaited.
pub type LazyRunbooks = Shared<BoxFuture<'static, Arc<Runbooks>>>;

/// Loads the runbooks for the console. The user's files are parsed at once, so that errors are
/// printed before the TUI starts. Regular expressions, bundled ones included, are compiled at the
/// first diagnosis: that is slower than loading the first tables, which need all cores.
///
/// # Errors
/// [`Exit::Config`] after the reason was printed.
pub fn load_lazily(ctx: &Ctx) -> Result<LazyRunbooks, Exit> {
    let own = load_user_runbooks(&ctx.paths.runbooks()).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Config
    })?;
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
pub fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .into_iter()
        .flatten()
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension == "toml")
        })
        .collect();
    files.sort();
    files
}

/// Loads the runbooks for a command.
///
/// # Errors
/// [`Exit::Config`] after the reason was printed.
pub fn of(ctx: &Ctx) -> Result<Runbooks, Exit> {
    load(&ctx.paths.runbooks()).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Config
    })
}

/// Runs the command.
pub fn run(command: &RunbooksCommand, ctx: &Ctx) -> Exit {
    match command {
        RunbooksCommand::List => of(ctx).map_or_else(|exit| exit, |all| list(&all)),
        RunbooksCommand::Show { id } => match of(ctx) {
            Ok(all) => match all.get(id) {
                Some(runbook) => show(runbook),
                None => {
                    complain!("redbutton: unknown runbook `{id}`; see `redbutton runbooks list`");
                    Exit::Usage
                }
            },
            Err(exit) => exit,
        },
        RunbooksCommand::Test { file, on } => test(file, on),
    }
}

fn list(all: &Runbooks) -> Exit {
    for runbook in all.iter() {
        say!("{:46} {:32} {}", runbook.id, runbook.file, runbook.title);
    }
    Exit::Healthy
}

fn show(runbook: &Runbook) -> Exit {
    say!(
        "{}  (cause {}, from {})\n\n{}\n\nWhy\n  {}\n\nFix",
        runbook.id,
        runbook.cause,
        runbook.file,
        runbook.title,
        runbook.why
    );
    for (index, step) in runbook.fix.iter().enumerate() {
        say!("  {}. {step}", index + 1);
    }
    for step in &runbook.glass {
        say!("  break-glass: {step}");
    }
    say!("\nVerify");
    for line in &runbook.verify {
        say!("  {line}");
    }
    for line in &runbook.seen {
        say!("\nSeen: {line}");
    }
    if !runbook.source.is_empty() {
        say!("\nSource: {}", runbook.source);
    }
    say!("\nPatterns: {}", runbook.patterns.len());
    Exit::Healthy
}

fn test(file: &Path, on: &str) -> Exit {
    let complain = |message: String| {
        complain!("redbutton: {message}");
        Exit::Config
    };
    let text = match std::fs::read_to_string(file) {
        Ok(text) => text,
        Err(err) => return complain(format!("{}: {err}", file.display())),
    };
    let runbooks = match parse_runbooks(&file.display().to_string(), &text) {
        Ok(runbooks) => runbooks,
        Err(err) => return complain(err.to_string()),
    };
    let count = counted(runbooks.len(), "runbook");
    say!("{}: {count} read, no errors", file.display());
    let all = Runbooks::new(runbooks);
    use std::io::IsTerminal;
    if std::io::stdin().is_terminal() {
        return Exit::Healthy;
    }
    for line in std::io::stdin().lines().map_while(Result::ok) {
        let hits = if LOG_TOPICS.contains(&on) {
            all.log_hits(on, &line, None)
        } else {
            all.hits(on, &line, None)
        };
        for hit in &hits {
            let (from, to) = hit.telling;
            say!(
                "{} ({:.2}): {}",
                hit.runbook.id,
                hit.confidence,
                line.get(from..to).unwrap_or_default()
            );
        }
        if hits.is_empty() {
            say!("no match: {line}");
        }
    }
    Exit::Healthy
}
