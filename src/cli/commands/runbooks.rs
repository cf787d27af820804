//! `redbutton runbooks`: lists, shows and tests runbooks.

use std::path::{Path, PathBuf};

use clap::Subcommand;

use crate::{
    context::Ctx,
    domain::counted,
    insight::diagnosis::{LOG_TOPICS, Runbook, Runbooks, parse_runbooks},
    output::{
        exit::Exit,
        print::{complain, say},
    },
    stores::runbooks,
};

/// Subcommands of `runbooks`.
#[derive(Debug, Subcommand)]
pub(crate) enum RunbooksCommand {
    /// List the known faults, including your own
    List,
    /// Show the cause and the fix of one known fault
    Show {
        /// ID of the runbook
        id: String,
    },
    /// Validate your own file and match it against lines from standard input
    Test {
        /// Runbook file
        file: PathBuf,
        /// Type of signal that the lines represent, for example event:FailedMount or log:app
        #[arg(long, default_value = "log:app")]
        on: String,
    },
}

/// Runs the command.
pub(crate) fn run(command: &RunbooksCommand, ctx: &Ctx) -> Exit {
    match command {
        RunbooksCommand::List => runbooks::of(ctx).map_or_else(|exit| exit, |all| list(&all)),
        RunbooksCommand::Show { id } => match runbooks::of(ctx) {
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
    let text = match crate::text_file::read(file) {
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
