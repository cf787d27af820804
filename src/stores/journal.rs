//! The configured journal, and its records as history, timeline entries and text.

use jiff::SignedDuration;

use super::journal_format;
use crate::{
    config,
    context::Ctx,
    domain::{ObjectRef, Subject, Time},
    file_error::FileError,
    insight::{
        diagnosis::Diagnosis,
        timeline::{ChangeKind, TimedChange},
    },
    journal::{AutoProgress, EntryKind, FoldedRecords, History, Journal, ListedRecord, Record},
};

/// Returns the configured journal.
pub(crate) fn of(ctx: &Ctx) -> Journal {
    let folder = ctx
        .config
        .journal
        .dir
        .as_deref()
        .map_or_else(|| ctx.paths.state.clone(), config::expand);
    Journal::in_folder(&folder)
}

/// Returns the PROGRESS.md that finished changes are appended to without a question, if there is one.
pub(crate) fn auto_progress(ctx: &Ctx) -> Option<AutoProgress> {
    if !ctx.config.progress.auto_append {
        return None;
    }
    let path = config::expand(ctx.config.journal.progress.as_deref()?);
    Some(AutoProgress::new(path, &of(ctx)))
}

/// Reads the history from the configured journal and progress log.
pub(crate) fn history(ctx: &Ctx) -> History {
    let progress = ctx.config.journal.progress.as_deref().map(config::expand);
    History::read(progress.as_deref(), &of(ctx))
}

/// Status of a change without an outcome, while a process is still running it.
pub(crate) const IN_PROGRESS: &str = "in progress";

const NO_OUTCOME: &str = "unknown: its outcome was never recorded";

/// Returns the result or status of a change.
fn result_of<'r>(journal: &Journal, intent: &Record, outcome: Option<&'r Record>) -> &'r str {
    match outcome {
        Some(outcome) => &outcome.result,
        None if journal.is_under_way(&intent.id) => IN_PROGRESS,
        None => NO_OUTCOME,
    }
}

/// Returns the journal's changes to the objects of a context, for the timeline. An empty name
/// selects all contexts.
pub(crate) fn actions(ctx: &Ctx, context: &str) -> Vec<TimedChange> {
    // an unreadable journal is reported by the journal commands
    let journal = of(ctx);
    let entries = journal.entries().unwrap_or_default();
    let mut out = Vec::new();
    let all = FoldedRecords::all(&entries).into_iter();
    for change in all.filter(|folded| folded.first.kind == EntryKind::Intent) {
        let intent = change.first;
        let result = result_of(&journal, intent, change.outcome);
        let Ok(at) = intent.at.parse() else { continue };
        let is_here = context.is_empty() || intent.context.is_empty() || intent.context == context;
        for object in intent
            .objects
            .iter()
            .filter(|object| is_here || is_context_independent(object))
        {
            let reference = object.split_whitespace().next().unwrap_or_default();
            let Ok(subject) = reference.parse::<Subject>() else {
                continue;
            };
            out.push(TimedChange {
                at,
                kind: ChangeKind::Action,
                object: ObjectRef::new(
                    &subject.kind,
                    subject.namespace.as_deref().unwrap_or_default(),
                    &subject.name,
                ),
                what: match &*intent.who {
                    "" => format!("{} ({}): {result}", intent.command, intent.reason),
                    who => format!("{} by {who} ({}): {result}", intent.command, intent.reason),
                },
            });
        }
    }
    out
}

/// Lists all changes and other records, newest first, or only those that started at `started`.
///
/// # Errors
/// If the journal cannot be read.
pub(crate) fn list(ctx: &Ctx, started: Option<Time>) -> Result<Vec<ListedRecord>, FileError> {
    let journal = of(ctx);
    let entries = journal.entries();
    let entries = entries.map_err(|err| FileError::new(journal.path(), err))?;
    let is_selected = |record: &Record| started.is_none_or(|at| record.at.parse().ok() == Some(at));
    let all = FoldedRecords::all(&entries).into_iter().rev();
    let selected = all.filter(|folded| is_selected(folded.first));
    Ok(selected.map(|folded| listed(&journal, &folded)).collect())
}

fn listed(journal: &Journal, folded: &FoldedRecords<'_>) -> ListedRecord {
    let notes = folded.count_notes();
    let mut record = folded.first.clone();
    match record.kind {
        EntryKind::Intent => record.result = result_of(journal, &record, folded.outcome).into(),
        // It stands for all notes of its ID.
        EntryKind::Note if !notes.is_empty() => {
            record.result = format!("journalled {notes}");
            record.objects.clear();
            record.plan.clear();
        }
        _ => {}
    }
    let result = journal_format::ChangeResult {
        text: &record.result,
        took_ms: folded.outcome.and_then(|outcome| outcome.took_ms),
    };
    ListedRecord {
        page: journal_format::record(&record, &result) + &journal_format::noted(&folded.notes),
        appendix: journal_format::notes(&folded.notes),
        notes,
        record,
    }
}

/// Whether a journal object is the same in every context: a Proxmox VE guest, or an application
/// `of` a configured Argo CD.
fn is_context_independent(object: &str) -> bool {
    let of_proxmox = ["lxc/", "qemu/"];
    of_proxmox.iter().any(|kind| object.starts_with(kind)) || object.contains(" of ")
}

/// Assumed maximum age of a problem whose start is unknown. Records within this many hours may be
/// about the same problem.
const ASSUMED_AGE_HOURS: i64 = 24;

/// Adds earlier occurrences of each cause to a diagnosis. Records made after the problem began are
/// left out, because they are not earlier occurrences.
pub(crate) fn add_history(
    history: &History,
    diagnosis: &mut Diagnosis,
    began: Option<Time>,
    now: Time,
) {
    let day = SignedDuration::from_hours(ASSUMED_AGE_HOURS);
    let before = began.or_else(|| now.checked_sub(day).ok()).unwrap_or(now);
    for cause in &mut diagnosis.causes {
        cause.seen.extend(history.like(&cause.telling(), before));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::tests::two_contexts;

    #[test]
    fn actions_are_listed_only_for_their_context() {
        let (folder, globals) = two_contexts("");
        let mut ctx = Ctx::load(&globals, None).unwrap();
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
        let names_for = |context: &str| {
            let actions = actions(&ctx, context);
            let names = actions
                .iter()
                .map(|change| change.object.key.name.to_string());
            names.collect::<Vec<_>>()
        };
        assert_eq!(names_for("home"), ["plex", "210", "media"]);
        assert_eq!(names_for("work"), ["210", "media"]);
        assert_eq!(names_for(""), names_for("home"));
    }

    #[test]
    fn the_manifests_of_kept_volumes_are_folded_into_their_change() {
        let (folder, globals) = two_contexts("");
        let mut ctx = Ctx::load(&globals, None).unwrap();
        ctx.config.journal.dir = Some(folder.path().into());
        let journal = of(&ctx);
        let text = include_str!("../../tests/fixtures/compat/d292bc2b/journal/journal.jsonl");
        std::fs::write(journal.path(), text).unwrap();
        let listed = list(&ctx, None).unwrap();
        let [keep] = &Vec::from_iter(listed.iter().filter(|one| !one.notes.is_empty()))[..] else {
            panic!("expected one change with notes");
        };
        assert_eq!(keep.record.command, "redbutton volumes keep");
        assert_eq!(keep.notes, "24 manifests");
        let path = "/spec/nfs/path \"/mnt/tank/media\"";
        assert!(keep.page.contains("pv/media-library") && !keep.page.contains(path));
        assert!(ListedRecord::pages([*keep]).contains(path));
        assert!(
            listed
                .iter()
                .all(|one| !one.record.reason.contains("manifest"))
        );

        // manifests without an intent, and two notes of the user on one day
        for (id, object) in [("7", "pv/a"), ("day", ""), ("7", "pv/b"), ("day", "")] {
            let lines = Vec::from_iter(object.split_whitespace().map(String::from));
            let note = Record {
                objects: lines.clone(),
                plan: lines,
                ..Record::new(EntryKind::Note, id, "2027-01-01T00:00:00Z")
            };
            journal.append(&note).unwrap();
        }
        let later = list(&ctx, None).unwrap();
        assert_eq!(later.len(), listed.len() + 3);
        assert_eq!(later[2].record.result, "journalled 2 manifests");
    }

    #[test]
    fn a_running_change_is_shown_as_in_progress() {
        let (folder, globals) = two_contexts("");
        let mut ctx = Ctx::load(&globals, None).unwrap();
        ctx.config.journal.dir = Some(folder.path().into());
        let intent = Record::new(EntryKind::Intent, "1-2", "2026-11-20T12:00:00Z");
        let guard = of(&ctx).begin(&intent).unwrap();
        let page = || list(&ctx, None).unwrap().remove(0).page;
        assert!(page().contains("  in progress\n"), "{}", page());
        drop(guard);
        assert!(
            page().contains("its outcome was never recorded"),
            "{}",
            page()
        );
    }
}
