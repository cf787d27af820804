//! `redbutton journal`: searches the history, adds an entry, or verifies the hash chain.

use clap::Subcommand;

use crate::{
    cli::journal_search,
    config,
    context::Ctx,
    journal::{EntryKind, ProgressLog, Record, Verified},
    output::{
        exit::Exit,
        print::{complain, say},
    },
    stores::{
        journal::{self, IN_PROGRESS},
        runbooks,
    },
};

/// Subcommands of `journal`.
#[derive(Debug, Subcommand)]
pub(crate) enum JournalCommand {
    /// Search past changes, PROGRESS.md and the known faults
    Search {
        /// Words that must all appear in a line
        #[arg(required = true)]
        text: Vec<String>,
    },
    /// Append an entry to the configured PROGRESS.md
    Add {
        /// Name of the task
        task: String,
        /// Description of the work done
        description: String,
    },
    /// Check that no entry was changed, removed or partly written
    Verify,
}

/// Runs the command.
pub(crate) fn run(command: &JournalCommand, ctx: &Ctx) -> Exit {
    match command {
        JournalCommand::Search { text } => search(ctx, &text.join(" ")).unwrap_or_else(|exit| exit),
        JournalCommand::Add { task, description } => add(ctx, task, description),
        JournalCommand::Verify => verify(ctx),
    }
}

/// Prints an error and returns the exit code for it.
fn unreadable(err: impl std::fmt::Display) -> Exit {
    complain!("redbutton: {err}");
    Exit::Unreadable
}

fn add(ctx: &Ctx, task: &str, description: &str) -> Exit {
    let Some(progress) = &ctx.config.journal.progress else {
        complain!(
            "redbutton: {}: [journal] has no `progress` file to append to",
            ctx.config_file.display()
        );
        return Exit::Config;
    };
    let path = config::expand(progress);
    let date = ctx.now().strftime("%Y-%m-%d").to_string();
    let written = ProgressLog::open(&path).and_then(|mut log| log.append(&date, task, description));
    match written {
        Ok(entry) => {
            say!("{entry}");
            let note = Record {
                reason: entry,
                ..Record::new(EntryKind::Note, &date, &ctx.now().to_string())
            };
            match journal::of(ctx).append(&note) {
                Ok(()) => Exit::Healthy,
                Err(err) => unreadable(err),
            }
        }
        Err(err) => unreadable(err),
    }
}

fn verify(ctx: &Ctx) -> Exit {
    let journal = journal::of(ctx);
    let Verified {
        entries,
        faults,
        open,
        under_way,
    } = match journal.verify() {
        Ok(verified) => verified,
        Err(err) => return unreadable(format!("{}: {err}", journal.path().display())),
    };
    say!("{}: {entries} valid entries", journal.path().display());
    for (line, fault) in &faults {
        say!("  line {line}: {fault}");
    }
    for intent in &under_way {
        say!("  {IN_PROGRESS}: {} since {}", intent.command, intent.at);
    }
    for intent in &open {
        say!(
            "  unknown: {} at {}: its outcome was never recorded; check whether it was applied",
            intent.command,
            intent.at
        );
    }
    if !faults.is_empty() {
        Exit::Critical
    } else if open.is_empty() {
        Exit::Healthy
    } else {
        Exit::Warnings
    }
}

/// Prints the lines that contain all of the words.
fn search(ctx: &Ctx, words: &str) -> Result<Exit, Exit> {
    let matches = journal_search::find(ctx, &runbooks::of(ctx)?, words).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Unreadable
    })?;
    if let Some(err) = &matches.unread {
        complain!("redbutton: {err}");
    }
    for line in &matches.lines {
        say!("{line}");
    }
    if matches.lines.is_empty() {
        say!("No matches.");
    }
    Ok(Exit::Healthy)
}
