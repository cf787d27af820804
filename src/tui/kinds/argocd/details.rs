//! Details of an Argo CD application: status, resource tree, differences from Git, sync windows and
//! history.

use std::collections::BTreeSet;

use super::{
    app_level, health_label, operation_label,
    tree::{side_by_side, tree_lines},
};
use crate::{
    domain::{
        App, AppDetails, AppVia, AutoSync, CompactSort, Deployed, Difference, DifferenceKind,
        Health, ObjectRef, Operation, Phase, SyncResult, SyncStatus, SyncWindows, short_revision,
    },
    insight::capacity::Level,
    text::age,
    tui::detail::{
        builder::Lines,
        line::{DetailLine, Part, Toggled},
    },
};

/// Maximum number of events listed.
const EVENTS: usize = 20;
/// Differences with more lines than this start folded.
const FOLD_THRESHOLD: usize = 40;
/// Maximum number of lines shown of one difference. A 300 kB CRD is better read in Git.
const MAX_DIFF_LINES: usize = 500;

/// The state of the request for an application's details.
#[derive(Debug, Default)]
pub(crate) enum Details {
    /// Not requested yet.
    #[default]
    NotRequested,
    /// Requested while the application was in this state.
    Waiting(StatusKey),
    /// The state of the application at the time of the request, and the response or error.
    Loaded(StatusKey, Result<Box<AppDetails>, String>),
}

/// The parts of an application's status that change when its details do.
pub(crate) type StatusKey = (SyncStatus, Health, Option<Phase>, String);

/// Returns the status key of an application.
pub(crate) fn status_key(app: &App) -> StatusKey {
    (
        app.sync,
        app.health,
        app.operation.as_ref().map(|operation| operation.phase),
        app.revision.to_string(),
    )
}

impl Details {
    /// Whether the details must be requested, for the first time or again.
    pub(crate) fn needs_fetch(&self, current: &StatusKey) -> bool {
        match self {
            Self::NotRequested => true,
            Self::Waiting(_) => false,
            Self::Loaded(requested_at, _) => requested_at != current,
        }
    }

    /// Marks the details as requested. An earlier response is kept until the next one arrives.
    pub(crate) fn mark_requested(&mut self, current: StatusKey) {
        match self {
            Self::Loaded(requested_at, Ok(_)) => *requested_at = current,
            _ => *self = Self::Waiting(current),
        }
    }

    /// Stores a response.
    pub(crate) fn set_response(&mut self, response: Result<Box<AppDetails>, String>) {
        let requested_at = match std::mem::take(self) {
            Self::Waiting(then) | Self::Loaded(then, _) => then,
            Self::NotRequested => return,
        };
        *self = Self::Loaded(requested_at, response);
    }
}

impl Lines<'_> {
    /// Adds the details of an application.
    pub(crate) fn app(&mut self, app: &App, details: &Details, toggled: &Toggled, wide: bool) {
        self.app_status(app);
        match details {
            _ if app.via == AppVia::Kubernetes => {
                self.note("Read through Kubernetes: the tree, the diff and the sync windows need Argo CD's own API. `redbutton init` connects it.", Level::Ok);
                self.app_resources(app);
            }
            Details::NotRequested | Details::Waiting(_) => {
                self.note("◌ Loading the tree and the diff from Argo CD.", Level::Ok);
                self.app_resources(app);
            }
            Details::Loaded(_, Err(err)) => {
                self.note(
                    format!("Cannot load details from Argo CD: {err}"),
                    Level::Warning,
                );
                self.app_resources(app);
            }
            Details::Loaded(_, Ok(details)) => self.app_details(details, toggled, wide),
        }
        self.app_history(app);
    }

    fn app_status(&mut self, app: &App) {
        self.head("Status");
        self.field_at(
            "health",
            format!("{} {}", health_label(app), app.health_message),
            if health_label(app) == Health::Healthy.as_str() {
                Level::Ok
            } else {
                app_level(app)
            },
        );
        let level = if app.sync == SyncStatus::Synced {
            Level::Ok
        } else {
            Level::Warning
        };
        self.field_at("sync", app.sync.as_str(), level);
        for condition in &app.conditions {
            let level = if condition.kind.ends_with("Error") {
                Level::Critical
            } else {
                Level::Warning
            };
            let since = condition.since.time().map_or_else(String::new, |at| {
                format!(" (for {})", age(Some(at), self.now))
            });
            self.field_at(
                &condition.kind,
                format!("{}{since}", condition.message),
                level,
            );
        }
        self.operation(app);
        self.sources(app);
        self.field("target", format!("{} {}", app.server, app.namespace));
        for url in &app.urls {
            self.field("address", &**url);
        }
        let options = |auto: AutoSync| {
            format!(
                "{}{}",
                if auto.prune { ", prunes" } else { "" },
                if auto.self_heal { ", self-heals" } else { "" }
            )
        };
        let auto = match (app.auto_sync, app.resting_sync) {
            (Some(auto), _) => format!("automatic{}", options(auto)),
            (None, Some(auto)) => format!("manual; auto-sync is disabled{}", options(auto)),
            (None, None) => "manual".to_owned(),
        };
        self.field("syncs", auto);
    }

    /// Adds the sources of an application, one field per part so that each can be copied.
    pub(crate) fn sources(&mut self, app: &App) {
        for source in &app.sources {
            self.field("repository", &*source.repo);
            self.field("path", &*source.path);
            self.field("chart", &*source.chart);
            self.field("tracks", &*source.revision);
        }
        let deployed = short_revision(app.deployed());
        let in_git = short_revision(&app.revision);
        let is_other = !in_git.is_empty() && deployed != in_git;
        self.field("revision", deployed);
        if is_other {
            self.field("in Git", in_git);
        }
    }

    /// Adds the operation, its progress and its failures.
    fn operation(&mut self, app: &App) {
        let Some(operation) = &app.operation else {
            if app.operation_filed {
                self.field_at("operation", "requested, not started", Level::Warning);
            }
            return;
        };
        let word = operation_label(app);
        let level = if word == "-" {
            Level::Ok
        } else {
            Level::Warning
        };
        let conditions = app.conditions.iter().map(|condition| &*condition.message);
        let message = unless_repeated(&operation.message, conditions);
        self.field_at(
            "operation",
            format!("{} {message}", operation.phase.as_str()).trim_end(),
            level,
        );
        let is_running = operation.finished.is_none();
        let who = match (operation.automated, &*operation.by) {
            (true, _) => "auto-sync",
            (false, "") => "manual",
            (false, name) => name,
        };
        let dry = if operation.dry_run { ", dry run" } else { "" };
        let when = match (operation.started, operation.finished) {
            (Some(at), None) => format!("for {}", age(Some(at), self.now)),
            (_, ended) => format!("{} ago", age(ended, self.now)),
        };
        let done = operation.results.len();
        let tries = match operation.retries {
            0 => String::new(),
            many => format!(", attempt {}", many + 1),
        };
        let so_far = if is_running && done > 0 {
            format!(", {done} objects so far")
        } else {
            String::new()
        };
        let verb = if is_running { "running" } else { "ended" };
        self.field(verb, format!("{when}, {who}{dry}{tries}{so_far}"));
        let heals = self.inventory.self_heals(app);
        if heals > 2 {
            self.field_at(
                "self-heal",
                format!("×{heals} of the same revision: something else keeps changing it back"),
                Level::Warning,
            );
        }
        self.failures(app, operation);
    }

    /// Adds the resources that an operation failed to sync, and its failed hooks.
    fn failures(&mut self, app: &App, operation: &Operation) {
        let is_bad = |result: &&SyncResult| {
            !matches!(&*result.status, "Synced" | "Pruned" | "")
                || matches!(&*result.hook_phase, "Failed" | "Error") && !result.hook.is_empty()
        };
        let conditions = app.conditions.iter().map(|condition| &*condition.message);
        for result in operation.results.iter().filter(is_bad) {
            let hook = if result.hook.is_empty() {
                String::new()
            } else {
                format!("{} hook ", result.hook)
            };
            let shown = conditions.clone().chain([&*operation.message]);
            let message = match unless_repeated(&result.message, shown) {
                "" => String::new(),
                message => format!(": {message}"),
            };
            let summary = format!("{hook}{} {}/{}", result.status, result.kind, result.name);
            self.note(summary + &message, Level::Critical);
        }
    }

    fn app_resources(&mut self, app: &App) {
        self.head(format!("Resources · {}", app.resources.len()));
        let mut resources = app.resources.clone();
        resources.compact_sort_by(|a, b| {
            (a.health, a.sync, &a.kind, &a.name).cmp(&(b.health, b.sync, &b.kind, &b.name))
        });
        for resource in resources {
            let role = format!(
                "{:9} {}",
                resource.sync.as_str(),
                resource.health.map_or("", Health::as_str)
            );
            self.link(&role, &resource.kind, &resource.namespace, &resource.name);
        }
    }

    fn app_details(&mut self, details: &AppDetails, toggled: &Toggled, wide: bool) {
        for gap in &details.gaps {
            self.note(format!("Not read: {gap}"), Level::Warning);
        }
        if let Some(windows) = &details.windows {
            self.sync_windows(windows);
        }
        if !details.differences.is_empty() {
            let left = "in the cluster";
            let right = "in Git";
            self.head(format!(
                "Differences · {}   - {left}, + {right}",
                details.differences.len()
            ));
            for difference in &details.differences {
                self.difference(difference, toggled, wide);
            }
        }
        self.head(format!("Tree · {}", details.tree.len()));
        let differing: BTreeSet<&ObjectRef> = details
            .differences
            .iter()
            .map(|difference| &difference.object)
            .collect();
        self.out
            .extend(tree_lines(&details.tree, toggled, &differing));
        self.app_events(details);
    }

    fn app_events(&mut self, details: &AppDetails) {
        let Some(events) = details.events.as_ref().filter(|all| !all.is_empty()) else {
            return;
        };
        self.head(format!("Events · {}", events.len()));
        for event in events.iter().take(EVENTS) {
            let fields = (event.count, &*event.reason, &*event.message);
            self.event(event.at, event.warning, fields);
        }
    }

    fn sync_windows(&mut self, windows: &SyncWindows) {
        if !windows.can_sync {
            self.field_at(
                "manual",
                "a sync window blocks manual syncs now",
                Level::Warning,
            );
        }
        for window in &windows.windows {
            let text = format!(
                "{} at {} for {}{}{}",
                window.kind,
                window.schedule,
                window.duration,
                if window.active { ", active now" } else { "" },
                if window.manual {
                    ", manual sync allowed"
                } else {
                    ""
                }
            );
            let blocks = window.active && &*window.kind == "deny";
            let level = if blocks { Level::Warning } else { Level::Ok };
            self.field_at("window", text, level);
        }
    }

    fn difference(&mut self, difference: &Difference, toggled: &Toggled, wide: bool) {
        let (word, level) = match difference.kind {
            DifferenceKind::Changed => ("differs", Level::Warning),
            DifferenceKind::Missing => ("missing in the cluster", Level::Critical),
            DifferenceKind::Extra => ("no longer in Git", Level::Warning),
        };
        let is_long = difference.lines.len() > FOLD_THRESHOLD;
        let folded = is_long != toggled.contains(&(Part::Difference, difference.object.clone()));
        self.out.push(DetailLine::Tree {
            part: Part::Difference,
            depth: 0,
            object: difference.object.clone(),
            below: (!difference.lines.is_empty()).then_some((difference.lines.len(), folded)),
            note: word.into(),
            level,
        });
        if folded {
            return;
        }
        let shown = difference
            .lines
            .get(..MAX_DIFF_LINES)
            .unwrap_or(&difference.lines);
        if wide {
            self.out.extend(side_by_side(shown));
        } else {
            self.out.extend(shown.iter().cloned().map(DetailLine::Diff));
        }
        let more = difference.lines.len() - shown.len();
        if more > 0 {
            self.note(format!("{more} more lines"), Level::Ok);
        }
    }

    fn app_history(&mut self, app: &App) {
        self.head(format!("History · {}", app.history.len()));
        for (index, entry) in app.history.iter().rev().take(10).enumerate() {
            let marker = if index == 0 { "current, " } else { "" };
            self.out.push(DetailLine::Past(
                entry.id,
                format!("{:>4} ago", age(entry.at, self.now)),
                format!("{:>3}  {marker}{}", entry.id, describe_deployment(entry)),
            ));
        }
    }
}

/// Returns `message`, or an empty string if one of the messages in `shown` already contains it.
fn unless_repeated<'m>(message: &'m str, mut shown: impl Iterator<Item = &'m str>) -> &'m str {
    let core = message.trim_end_matches('.');
    if shown.any(|other| other.contains(core)) {
        ""
    } else {
        message
    }
}

/// Describes a past deployment: its revision, who started it, and its source path.
pub(crate) fn describe_deployment(deployment: &Deployed) -> String {
    let by = if deployment.by.is_empty() {
        "auto-sync"
    } else {
        &deployment.by
    };
    let revision = short_revision(&deployment.revision);
    let path = if deployment.path.is_empty() {
        String::new()
    } else {
        format!(" from {}", deployment.path)
    };
    format!("{revision} by {by}{path}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_message_is_dropped() {
        let condition = "Failed last sync attempt to [a]: x is invalid (retried 5 times).";
        assert_eq!(unless_repeated("x is invalid", [condition].into_iter()), "");
        assert_eq!(
            unless_repeated("another", [condition].into_iter()),
            "another"
        );
    }
}
