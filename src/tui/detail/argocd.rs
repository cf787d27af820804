//! Details of an Argo CD application: status, resource tree, differences from Git, sync windows and
//! history.

use std::collections::BTreeSet;

use super::{
    DetailLine, Lines, Part, Toggled,
    argocd_tree::{side_by_side, tree_lines},
};
use crate::{
    domain::{
        App, AppDetails, AppVia, AutoSync, Difference, DifferenceKind, Health, ObjectRef,
        Operation, Phase, SyncResult, SyncStatus, SyncWindows, short_revision,
    },
    insight::capacity::Level,
    tui::{modal::argocd_forms::past_words, table::kinds::health_word, text::age},
};

/// Maximum number of events listed.
const EVENTS: usize = 20;
/// Differences with more lines than this start folded.
const LONG: usize = 40;
/// Maximum number of lines shown of one difference. A 300 kB CRD is better read in Git.
const LONGEST: usize = 500;

/// The state of the request for an application's details.
#[derive(Debug, Default)]
pub(crate) enum Details {
    /// Not requested yet.
    #[default]
    NotAsked,
    /// Requested while the application was in this state.
    Waiting(Standing),
    /// The state of the application at the time of the request, and the response or error.
    Answered(Standing, Result<Box<AppDetails>, String>),
}

/// The parts of an application's status that change when its details do.
pub(crate) type Standing = (SyncStatus, Health, Option<Phase>, String);

/// Returns the status key of an application.
pub(crate) fn standing(app: &App) -> Standing {
    (
        app.sync,
        app.health,
        app.operation.as_ref().map(|operation| operation.phase),
        app.revision.to_string(),
    )
}

impl Details {
    /// Whether the details must be requested, for the first time or again.
    pub(crate) fn are_wanted(&self, now: &Standing) -> bool {
        match self {
            Self::NotAsked => true,
            Self::Waiting(_) => false,
            Self::Answered(then, _) => then != now,
        }
    }

    /// Marks the details as requested. An earlier response is kept until the next one arrives.
    pub(crate) fn wait(&mut self, now: Standing) {
        match self {
            Self::Answered(then, Ok(_)) => *then = now,
            _ => *self = Self::Waiting(now),
        }
    }

    /// Stores a response.
    pub(crate) fn answer(&mut self, answer: Result<Box<AppDetails>, String>) {
        let then = match std::mem::take(self) {
            Self::Waiting(then) | Self::Answered(then, _) => then,
            Self::NotAsked => return,
        };
        *self = Self::Answered(then, answer);
    }
}

impl Lines<'_> {
    /// Adds the details of an application.
    pub(crate) fn app(&mut self, app: &App, details: &Details, toggled: &Toggled, wide: bool) {
        self.app_status(app);
        match details {
            _ if app.via == AppVia::Kubernetes => {
                self.note("Read through Kubernetes: the tree, the diff and the sync windows need Argo CD's own API ([[argocd]] in the configuration).", Level::Ok);
                self.app_resources(app);
            }
            Details::NotAsked | Details::Waiting(_) => {
                self.note("◌ Loading the tree and the diff from Argo CD.", Level::Ok);
                self.app_resources(app);
            }
            Details::Answered(_, Err(why)) => {
                self.note(format!("Cannot load details from Argo CD: {why}"), Level::Warning);
                self.app_resources(app);
            }
            Details::Answered(_, Ok(details)) => self.app_details(details, toggled, wide),
        }
        self.app_history(app);
    }

    fn app_status(&mut self, app: &App) {
        self.head("Status");
        self.field_at(
            "health",
            format!("{} {}", health_word(app), app.health_message),
            if health_word(app) == Health::Healthy.as_str() {
                Level::Ok
            } else {
                crate::tui::table::kinds::app_level(app)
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
        let set = |auto: AutoSync| {
            format!(
                "{}{}",
                if auto.prune { ", prunes" } else { "" },
                if auto.self_heal { ", self-heals" } else { "" }
            )
        };
        let auto = match (app.auto_sync, app.resting_sync) {
            (Some(auto), _) => format!("automatic{}", set(auto)),
            (None, Some(auto)) => format!("manual; auto-sync is disabled{}", set(auto)),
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
        let (there, in_git) = (
            short_revision(app.deployed()),
            short_revision(&app.revision),
        );
        let is_other = !in_git.is_empty() && there != in_git;
        self.field("revision", there);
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
        let word = crate::tui::table::kinds::operation_word(app);
        let level = if word == "-" {
            Level::Ok
        } else {
            Level::Warning
        };
        let conditions = app.conditions.iter().map(|one| &*one.message);
        let message = news(&operation.message, conditions);
        self.field_at(
            "operation",
            format!("{} {message}", operation.phase.as_str()).trim_end(),
            level,
        );
        let runs = operation.finished.is_none();
        let who = match (operation.automated, &*operation.by) {
            (true, _) => "automatic",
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
        let so_far = if runs && done > 0 {
            format!(", {done} objects so far")
        } else {
            String::new()
        };
        let verb = if runs { "running" } else { "ended" };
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
        let conditions = app.conditions.iter().map(|one| &*one.message);
        for result in operation.results.iter().filter(is_bad) {
            let hook = if result.hook.is_empty() {
                String::new()
            } else {
                format!("{} hook ", result.hook)
            };
            let said = conditions.clone().chain([&*operation.message]);
            let message = match news(&result.message, said) {
                "" => String::new(),
                message => format!(": {message}"),
            };
            let what = format!("{hook}{} {}/{}", result.status, result.kind, result.name);
            self.note(what + &message, Level::Critical);
        }
    }

    fn app_resources(&mut self, app: &App) {
        self.head(format!("Resources · {}", app.resources.len()));
        let mut resources = app.resources.clone();
        resources.sort_by(|a, b| {
            (a.health, a.sync, &a.kind, &a.name).cmp(&(b.health, b.sync, &b.kind, &b.name))
        });
        for one in resources {
            let role = format!(
                "{:9} {}",
                one.sync.as_str(),
                one.health.map_or("", Health::as_str)
            );
            self.link(&role, &one.kind, &one.namespace, &one.name);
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
            let (left, right) = ("in the cluster", "in Git");
            self.head(format!(
                "Differences · {}   - {left}, + {right}",
                details.differences.len()
            ));
            for one in &details.differences {
                self.difference(one, toggled, wide);
            }
        }
        self.head(format!("Tree · {}", details.tree.len()));
        let differing: BTreeSet<&ObjectRef> =
            details.differences.iter().map(|one| &one.object).collect();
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
            let what = (event.count, &*event.reason, &*event.message);
            self.event(event.at, event.warning, what);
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
        for one in &windows.windows {
            let words = format!(
                "{} at {} for {}{}{}",
                one.kind,
                one.schedule,
                one.duration,
                if one.active { ", active now" } else { "" },
                if one.manual { ", manual sync allowed" } else { "" }
            );
            let holds = one.active && &*one.kind == "deny";
            let level = if holds { Level::Warning } else { Level::Ok };
            self.field_at("window", words, level);
        }
    }

    fn difference(&mut self, one: &Difference, toggled: &Toggled, wide: bool) {
        let (word, level) = match one.kind {
            DifferenceKind::Changed => ("differs", Level::Warning),
            DifferenceKind::Missing => ("missing in the cluster", Level::Critical),
            DifferenceKind::Extra => ("no longer in Git", Level::Warning),
        };
        let is_long = one.lines.len() > LONG;
        let folded = is_long != toggled.contains(&(Part::Difference, one.object.clone()));
        self.out.push(DetailLine::Tree {
            part: Part::Difference,
            depth: 0,
            object: one.object.clone(),
            below: (!one.lines.is_empty()).then_some((one.lines.len(), folded)),
            note: word.into(),
            level,
        });
        if folded {
            return;
        }
        let shown = one.lines.get(..LONGEST).unwrap_or(&one.lines);
        if wide {
            self.out.extend(side_by_side(shown));
        } else {
            self.out.extend(shown.iter().cloned().map(DetailLine::Diff));
        }
        let more = one.lines.len() - shown.len();
        if more > 0 {
            self.note(format!("{more} more lines"), Level::Ok);
        }
    }

    fn app_history(&mut self, app: &App) {
        self.head(format!("History · {}", app.history.len()));
        for (nth, past) in app.history.iter().rev().take(10).enumerate() {
            let now = if nth == 0 { "current, " } else { "" };
            self.out.push(DetailLine::Past(
                past.id,
                format!("{:>4} ago", age(past.at, self.now)),
                format!("{:>3}  {now}{}", past.id, past_words(past)),
            ));
        }
    }
}

/// Returns `message`, or an empty string if one of the messages in `shown` already contains it.
fn news<'m>(message: &'m str, mut said: impl Iterator<Item = &'m str>) -> &'m str {
    let core = message.trim_end_matches('.');
    if said.any(|one| one.contains(core)) {
        ""
    } else {
        message
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_said_is_not_said_again() {
        let condition = "Failed last sync attempt to [a]: x is invalid (retried 5 times).";
        assert_eq!(news("x is invalid", [condition].into_iter()), "");
        assert_eq!(news("another", [condition].into_iter()), "another");
    }
}
