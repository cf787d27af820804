//! What was deployed last: the commits that Argo CD has synced or, without it, the rollouts.

use std::{cmp::Reverse, collections::BTreeMap};

use ratatui::text::Span;

use super::{content::PaneLine, format::row};
use crate::{
    domain::{App as Application, Phase, Text, Time, counted, short_revision},
    insight::Level,
    text::age,
    tui::{app::App, channel::Job, kinds::destination_namespace},
};

const MAX_ROWS: usize = 24;

/// The syncs of one commit.
struct SyncedCommit<'a> {
    at: Time,
    apps: Vec<&'a Application>,
    result: (Level, &'static str),
}

/// Returns the commits, newest first.
fn commits(app: &App) -> Vec<(&Text, SyncedCommit<'_>)> {
    let mut all = BTreeMap::new();
    for application in app
        .inventory
        .apps
        .iter()
        .filter(|application| app.shows_namespace(destination_namespace(application)))
    {
        let done = application
            .history
            .iter()
            .map(|entry| (&entry.revision, entry.at, (Level::Ok, "synced")));
        let other = application
            .operation
            .iter()
            .filter(|sync| sync.phase != Phase::Succeeded && !sync.dry_run);
        let other = other.map(|sync| {
            (
                &sync.revision,
                sync.started,
                if sync.finished.is_none() {
                    (Level::Warning, "syncing")
                } else {
                    (Level::Critical, "failed")
                },
            )
        });
        for (id, at, result) in done.chain(other) {
            if id.is_empty() {
                continue;
            }
            let Some(at) = at else {
                continue;
            };
            let commit = all.entry(id).or_insert(SyncedCommit {
                at,
                apps: Vec::new(),
                result,
            });
            (commit.at, commit.result) = (commit.at.min(at), commit.result.max(result));
            if commit
                .apps
                .last()
                .is_none_or(|last| last.meta.key != application.meta.key)
            {
                commit.apps.push(application);
            }
        }
    }
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|(_, commit)| Reverse(commit.at));
    all.truncate(MAX_ROWS);
    all
}

/// Has the subjects of new commits looked up.
pub(crate) fn request_subjects(app: &mut App) {
    let shown: Vec<Text> = commits(app).into_iter().map(|(id, _)| id.clone()).collect();
    app.commit_subjects.retain(|id, _| shown.contains(id));
    let new: Vec<Text> = shown
        .into_iter()
        .filter(|id| !app.commit_subjects.contains_key(id))
        .collect();
    if !new.is_empty() {
        app.commit_subjects
            .extend(new.iter().map(|id| (id.clone(), String::new())));
        app.outbox.push(Job::CommitSubjects(new));
    }
}

fn line(
    app: &App,
    at: Option<Time>,
    text: &str,
    (level, result): (Level, &str),
    width: usize,
) -> PaneLine {
    let theme = &app.theme;
    PaneLine::plain(row(
        theme,
        theme.symbol(level),
        Span::styled(format!("{:>4} {text}", age(at, app.now)), theme.dim()),
        result,
        width,
    ))
}

pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let lines = commits(app).into_iter().map(|(id, commit)| {
        let subject = app
            .commit_subjects
            .get(id)
            .filter(|subject| !subject.is_empty())
            .cloned()
            .unwrap_or_else(|| short_revision(id));
        let apps = match commit.apps[..] {
            [only] => only.meta.name().to_string(),
            _ => counted(commit.apps.len(), "app"),
        };
        line(
            app,
            Some(commit.at),
            &format!("{subject} · {apps}"),
            commit.result,
            width,
        )
    });
    lines.collect()
}

pub(super) fn rollouts(app: &App, width: usize) -> Vec<PaneLine> {
    let mut sets: Vec<_> = app
        .inventory
        .replica_sets
        .iter()
        .filter(|set| set.desired > 0 && app.shows_namespace(set.meta.namespace()))
        .collect();
    sets.sort_by_key(|set| Reverse(set.meta.created.time()));
    let lines = sets.into_iter().take(MAX_ROWS).filter_map(|set| {
        let text = format!(
            "{}/{} rolled out revision {}",
            set.meta.namespace(),
            set.meta.controller()?.name,
            set.revision
        );
        let level = if set.ready < set.desired {
            Level::Warning
        } else {
            Level::Ok
        };
        Some(line(
            app,
            set.meta.created.time(),
            &text,
            (level, &format!("{}/{} ready", set.ready, set.desired)),
            width,
        ))
    });
    lines.collect()
}
