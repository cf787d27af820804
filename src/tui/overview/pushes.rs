//! What was deployed last: the commits with what has come of each or, without Argo CD, the rollouts.

use std::{cmp::Reverse, collections::BTreeMap};

use ratatui::text::Span;

use super::{
    content::PaneLine,
    format::{attention_order, row},
};
use crate::{
    domain::{
        App as Application, Health, Kind, ObjectRef, Phase, Time, counted, seconds_between,
        short_revision,
    },
    insight::{
        Level,
        incidents::life::{Episode, lasting},
    },
    mask::Masked,
    text::age,
    tui::{app::App, kinds::destination_namespace},
};

const MAX_ROWS: usize = 24;

/// Seconds for which a rollout is recent.
const RECENT_SECS: i64 = 86_400;

/// Seconds after a sync in which an incident that no commit is blamed for is shown beside it.
const SOON_SECS: i64 = 600;

/// A commit, and what has come of it.
struct RecentCommit<'a> {
    at: Time,
    apps: Vec<&'a Application>,
    result: (Level, String),
}

/// Says what has come of a sync that succeeded.
fn result_of_sync(app: &App, application: &Application, nth: usize) -> (Level, String) {
    let sync = &application.history[nth];
    let next = application.history.get(nth + 1).and_then(|next| next.at);
    let name = application.meta.name();
    // An episode may begin while its sync still runs.
    let followed = |episode: &&Episode| {
        // What fails in the Application itself is the build or the sync of a later commit.
        let is_own = |object: &ObjectRef| {
            let mut resources = application.resources.iter();
            resources.any(|own| own.reference() == *object)
        };
        episode.broken_by.is_none()
            && sync
                .at
                .is_some_and(|at| (-5..SOON_SECS).contains(&seconds_between(at, episode.began)))
            && next.is_none_or(|next| episode.began < next)
            && episode.objects().iter().any(is_own)
    };
    if app
        .incidents
        .log
        .episodes
        .iter()
        .any(|episode| followed(&episode))
    {
        return (Level::Warning, format!("{name} failed after it"));
    }
    match application.true_health() {
        _ if next.is_some() => (Level::Ok, "synced".into()),
        Health::Healthy => (Level::Ok, "synced, healthy".into()),
        Health::Degraded | Health::Missing => {
            (Level::Warning, format!("synced, but {name} is unhealthy"))
        }
        Health::Progressing | Health::Suspended | Health::Unknown => (Level::Off, "synced".into()),
    }
}

/// Returns the commits, newest first.
fn commits(app: &App) -> Vec<(&str, RecentCommit<'_>)> {
    let mut all = BTreeMap::<&str, RecentCommit<'_>>::new();
    let shown = app
        .inventory
        .apps
        .iter()
        .filter(|own| app.shows_namespace(destination_namespace(own)));
    for application in shown {
        let done = application.history.iter().enumerate();
        let done = done.map(|(nth, sync)| {
            (
                &sync.revision,
                sync.at,
                result_of_sync(app, application, nth),
            )
        });
        let other = application
            .operation
            .iter()
            .filter(|sync| sync.phase != Phase::Succeeded && !sync.dry_run);
        let other = other.map(|sync| {
            let is_running = sync.phase == Phase::Running && !application.is_retrying();
            let result = if is_running {
                (Level::Warning, "syncing")
            } else {
                (Level::Critical, "failed")
            };
            (&sync.revision, sync.started, (result.0, result.1.into()))
        });
        for (id, at, result) in done.chain(other) {
            let Some(at) = at else { continue };
            let commit = all.entry(id).or_insert_with(|| RecentCommit {
                at,
                apps: Vec::new(),
                result: result.clone(),
            });
            commit.at = commit.at.min(at);
            if attention_order(result.0) < attention_order(commit.result.0) {
                commit.result = result;
            }
            if commit
                .apps
                .last()
                .is_none_or(|last| last.meta.key != application.meta.key)
            {
                commit.apps.push(application);
            }
        }
    }
    all.remove("");
    let logged = app
        .inventory
        .checkouts
        .iter()
        .flat_map(|checkout| &checkout.log);
    for commit in logged.clone().filter(|commit| !commit.is_pushed) {
        all.insert(
            &commit.id,
            RecentCommit {
                at: commit.at,
                apps: Vec::new(),
                result: (Level::Off, "not pushed".into()),
            },
        );
    }
    // A commit that broke something may have been synced with later ones, or never.
    for episode in app
        .incidents
        .log
        .episodes
        .iter()
        .filter(|episode| !episode.merged)
    {
        let [_, subject] = episode.objects();
        let Some(id) = &episode.broken_by else {
            continue;
        };
        if subject.kind != Kind::App.as_str() && !app.shows_namespace(&subject.key.namespace) {
            continue;
        }
        let result = match episode.ended {
            None => (Level::Critical, format!("broke {}", subject.key.name)),
            Some(_) => (
                Level::Warning,
                format!("broke {}, since {}", subject.key.name, episode.outcome()),
            ),
        };
        let at = logged
            .clone()
            .find(|commit| commit.id == *id)
            .map_or(episode.began, |commit| commit.at);
        let commit = all.entry(id).or_insert_with(|| RecentCommit {
            at,
            apps: Vec::new(),
            result: result.clone(),
        });
        if episode.ended.is_none() || !commit.result.1.starts_with("broke") {
            commit.result = result;
        }
    }
    // A scan blames a commit before its incident enters the history.
    let diagnoses = app
        .scans
        .found
        .iter()
        .flat_map(|scan| scan.diagnoses.values());
    for diagnosis in diagnoses {
        let blamed = diagnosis
            .trace
            .as_ref()
            .and_then(|trace| trace.commit.as_ref());
        if let Some(commit) = blamed.and_then(|blamed| all.get_mut(&*blamed.id))
            && !commit.result.1.starts_with("broke")
        {
            let subject = lasting(&app.inventory, &diagnosis.subject);
            commit.result = (Level::Critical, format!("broke {}", subject.key.name));
        }
    }
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|(_, commit)| Reverse(commit.at));
    all.truncate(MAX_ROWS);
    all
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
        let mut checkouts = app.inventory.checkouts.iter();
        let subject = checkouts.find_map(|checkout| checkout.subject_of(id));
        let subject = subject.map_or_else(
            || short_revision(id),
            |subject| Masked::message(subject).into_string(),
        );
        let apps = match commit.apps[..] {
            [] => String::new(),
            [only] => format!(" · {}", only.meta.name()),
            _ => format!(" · {}", counted(commit.apps.len(), "app")),
        };
        let (level, result) = &commit.result;
        line(
            app,
            Some(commit.at),
            &format!("{subject}{apps}"),
            (*level, result),
            width,
        )
    });
    lines.collect()
}

/// Renders the rollouts of the last day.
pub(super) fn rollouts(app: &App, width: usize) -> Vec<PaneLine> {
    let is_recent = |at: Time| seconds_between(at, app.now) < RECENT_SECS;
    let mut sets: Vec<_> = app
        .inventory
        .replica_sets
        .iter()
        .filter(|set| set.desired > 0 && app.shows_namespace(set.meta.namespace()))
        .filter(|set| set.meta.created.time().is_some_and(is_recent))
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
