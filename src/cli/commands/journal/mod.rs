//! `redbutton journal`: look through what was done, add a line, check the chain.

mod page;
mod search;

use std::collections::BTreeMap;

use clap::Subcommand;
use jiff::SignedDuration;

use crate::{
    cli::{Ctx, Exit},
    config,
    domain::{ObjectRef, Subject, Time},
    insight::{
        diagnosis::Diagnosis,
        timeline::{ChangeKind, TimedChange},
    },
    journal::{EntryKind, Journal, Past, Record, Scribe, Verified},
};

/// What to do with the journal.
#[derive(Debug, Subcommand)]
pub enum JournalCommand {
    /// Look through journal, PROGRESS.md and runbooks
    Search {
        /// Words that must all be in a line
        #[arg(required = true)]
        text: Vec<String>,
    },
    /// Append an entry to the PROGRESS.md of the configuration
    Add {
        /// Task
        task: String,
        /// What was done
        description: String,
    },
    /// Check that no entry was changed, removed or torn
    Verify,
}

/// The journal of a context.
#[must_use]
pub fn of(ctx: &Ctx) -> Journal {
    let folder = ctx
        .config
        .journal
        .dir
        .as_deref()
        .map_or_else(|| ctx.paths.state.clone(), config::expand);
    Journal::in_folder(&folder)
}

/// What was done and seen before, by this configuration.
#[must_use]
pub fn past(ctx: &Ctx) -> Past {
    let progress = ctx.config.journal.progress.as_deref().map(config::expand);
    Past::read(progress.as_deref(), &of(ctx))
}

/// Said of a change without an outcome: a program carries it out now, or nobody does any more.
const UNDER_WAY: &str = "under way";
const NEVER_ENDED: &str = "unknown: its end was never recorded";

/// What became of a change.
fn end<'r>(journal: &Journal, intent: &Record, outcome: Option<&'r Record>) -> &'r str {
    match outcome {
        Some(outcome) => &outcome.result,
        None if journal.is_under_way(&intent.id) => UNDER_WAY,
        None => NEVER_ENDED,
    }
}

/// What became of changes, by their numbers.
fn outcomes(entries: &[Record]) -> BTreeMap<&str, &Record> {
    let ended = entries.iter().filter(|one| one.kind == EntryKind::Outcome);
    ended.map(|one| (one.id.as_str(), one)).collect()
}

/// What was done from here to the objects of a context, for the timeline; to all there are where it has no
/// name.
#[must_use]
pub fn actions(ctx: &Ctx, context: &str) -> Vec<TimedChange> {
    // a journal that cannot be read has commands of its own that say so
    let journal = of(ctx);
    let entries = journal.entries().unwrap_or_default();
    let ended = outcomes(&entries);
    let mut out = Vec::new();
    for intent in entries.iter().filter(|one| one.kind == EntryKind::Intent) {
        let result = end(&journal, intent, ended.get(intent.id.as_str()).copied());
        let Ok(at) = intent.at.parse() else { continue };
        let is_here = context.is_empty() || intent.context.is_empty() || intent.context == context;
        for object in intent
            .objects
            .iter()
            .filter(|one| is_here || is_of_all(one))
        {
            let word = object.split_whitespace().next().unwrap_or_default();
            let Ok(subject) = word.parse::<Subject>() else {
                continue;
            };
            out.push(TimedChange {
                at,
                kind: ChangeKind::Deed,
                object: ObjectRef::new(
                    &subject.kind,
                    subject.namespace.as_deref().unwrap_or_default(),
                    &subject.name,
                ),
                what: format!(
                    "{} by {} ({}): {result}",
                    intent.command, intent.who, intent.reason
                ),
            });
        }
    }
    out
}

/// The journal's records in full, the newest first; or those of what was begun at a time.
///
/// # Errors
/// Why the journal cannot be read.
pub fn told(ctx: &Ctx, begun: Option<Time>) -> Result<String, String> {
    let journal = of(ctx);
    let entries = journal.entries();
    let entries = entries.map_err(|why| format!("{}: {why}", journal.path().display()))?;
    let is_meant = |one: &Record| begun.is_none_or(|at| one.at.parse().ok() == Some(at));
    let ended = outcomes(&entries);
    let told: Vec<String> = entries
        .iter()
        .rev()
        .filter(|one| one.kind != EntryKind::Outcome && is_meant(one))
        .map(|one| {
            let outcome = ended.get(one.id.as_str()).copied();
            let words = match one.kind {
                EntryKind::Intent => end(&journal, one, outcome),
                _ => &one.result,
            };
            let took_ms = outcome.and_then(|outcome| outcome.took_ms);
            page::record(one, &page::End { words, took_ms })
        })
        .collect();
    if told.is_empty() {
        return Ok("Nothing was recorded yet.".into());
    }
    Ok(told.join("\n"))
}

/// Whether an object of the journal is the same one on every context: a guest of Proxmox VE, or an
/// application `of` an Argo CD that is configured.
fn is_of_all(object: &str) -> bool {
    let of_proxmox = ["lxc/", "qemu/"];
    of_proxmox.iter().any(|kind| object.starts_with(kind)) || object.contains(" of ")
}

/// Hours back within which a record may be about this very trouble, where its beginning is not known.
const MAYBE_NOW: i64 = 24;

/// Adds to a diagnosis what was seen of its causes before the trouble began: what was done about it
/// since then is no former one.
pub fn remember(past: &Past, found: &mut Diagnosis, began: Option<Time>, now: Time) {
    let day = SignedDuration::from_hours(MAYBE_NOW);
    let before = began.or_else(|| now.checked_sub(day).ok()).unwrap_or(now);
    for cause in &mut found.causes {
        cause.seen.extend(past.like(&cause.telling(), before));
    }
}

/// Runs the command.
pub fn run(command: &JournalCommand, ctx: &Ctx) -> Exit {
    match command {
        JournalCommand::Search { text } => search::look(ctx, &text.join(" ")),
        JournalCommand::Add { task, description } => add(ctx, task, description),
        JournalCommand::Verify => verify(ctx),
    }
}

fn complain(why: impl std::fmt::Display) -> Exit {
    complain!("redbutton: {why}");
    Exit::Unreadable
}

fn add(ctx: &Ctx, task: &str, description: &str) -> Exit {
    let Some(progress) = &ctx.config.journal.progress else {
        complain!(
            "redbutton: {}: [journal] names no `progress` file to append to",
            ctx.config_file.display()
        );
        return Exit::Config;
    };
    let path = config::expand(progress);
    let date = ctx.now().strftime("%Y-%m-%d").to_string();
    let written =
        Scribe::open(&path).and_then(|mut scribe| scribe.append(&date, task, description));
    match written {
        Ok(entry) => {
            say!("{entry}");
            let note = Record {
                reason: entry,
                ..Record::new(EntryKind::Note, &date, &ctx.now().to_string())
            };
            match of(ctx).append(&note) {
                Ok(()) => Exit::Healthy,
                Err(why) => complain(why),
            }
        }
        Err(why) => complain(why),
    }
}

fn verify(ctx: &Ctx) -> Exit {
    let journal = of(ctx);
    let Verified {
        entries,
        faults,
        open,
        under_way,
    } = match journal.verify() {
        Ok(verified) => verified,
        Err(why) => return complain(format!("{}: {why}", journal.path().display())),
    };
    say!("{}: {entries} sound entries", journal.path().display());
    for (line, why) in &faults {
        say!("  line {line}: {why}");
    }
    for intent in &under_way {
        say!("  {UNDER_WAY}: {} since {}", intent.command, intent.at);
    }
    for intent in &open {
        say!(
            "  unknown: {} at {}: its end was never recorded; look whether it was done",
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::context::tests::two_contexts;

    #[test]
    fn deeds_are_told_on_the_context_that_they_were_done_on() {
        let (folder, globals) = two_contexts("");
        let mut ctx = Ctx::load(&globals).unwrap();
        ctx.config.journal.dir = Some(folder.path().into());
        let intent = Record {
            context: "home".into(),
            objects: vec![
                "deploy/media/plex uid 1".into(),
                "lxc/pve/210 uid 2".into(),
                "app/argocd/media uid 3 of argocd".into(),
            ],
            ..Record::new(EntryKind::Intent, "1", "2026-11-20T12:00:00Z")
        };
        of(&ctx).append(&intent).unwrap();
        let told = |context: &str| {
            let actions = actions(&ctx, context);
            let names = actions.iter().map(|one| one.object.key.name.to_string());
            names.collect::<Vec<_>>()
        };
        assert_eq!(told("home"), ["plex", "210", "media"]);
        assert_eq!(told("work"), ["210", "media"]);
        assert_eq!(told(""), told("home"));
    }

    #[test]
    fn a_change_that_is_carried_out_is_said_to_be_under_way() {
        let (folder, globals) = two_contexts("");
        let mut ctx = Ctx::load(&globals).unwrap();
        ctx.config.journal.dir = Some(folder.path().into());
        let intent = Record::new(EntryKind::Intent, "1-2", "2026-11-20T12:00:00Z");
        let held = of(&ctx).begin(&intent).unwrap();
        let page = || told(&ctx, None).unwrap();
        assert!(page().contains("  under way\n"), "{}", page());
        drop(held);
        assert!(page().contains("its end was never recorded"), "{}", page());
    }
}
