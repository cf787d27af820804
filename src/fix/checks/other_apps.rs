//! The effect of a patch on the other Applications that read its files, as through a shared base.

use serde_json::Value;

use super::record;
use crate::{
    check::{
        Checker,
        rules::{CheckKind, ObjectResult},
    },
    domain::{Kind, ObjectRef, distinct, fate::AppSync, join_truncated},
    fix::FixError,
    gate::git::PreparedFix,
    gitops::{
        PatchCheck,
        comparison::{AppDiff, Built, Presence},
    },
    insight::admission::Admission,
};

/// The most Applications that one line names.
const MAX_NAMES: usize = 5;

/// Collects what is known about the other Applications, and what is not.
pub(super) struct OtherApps {
    has_server: bool,
    /// Each outcome with the title of its Application.
    outcomes: Vec<(String, Admission)>,
}

impl OtherApps {
    /// Starts with the Applications that could not be read.
    pub(super) fn new(checker: &Checker, unread_apps: &[ObjectRef]) -> Self {
        let mut outcomes = Vec::new();
        for app in unread_apps {
            let title = format!("Application {}", app.key.name);
            outcomes.push((title, not_rendered("its manifest was not read")));
        }
        if let Some(reason) = checker.inventory().why_incomplete(Kind::App.as_str(), None) {
            outcomes.push(("other Applications".into(), not_rendered(reason)));
        }
        Self {
            has_server: checker.has_server(),
            outcomes,
        }
    }

    /// Records whether an Application builds with the patch. If the check of the edit covers all that
    /// changes in it, this empties its sync, so that nothing is reported twice.
    pub(super) fn add_build(
        &mut self,
        app: &AppDiff,
        sync: &mut AppSync,
        fix: &PreparedFix,
    ) -> Result<(), FixError> {
        if is_fixed_app(app, fix) {
            *sync = AppSync::default();
            return Ok(());
        }
        if let Some(defect) = app.new_failure() {
            return Err(breaks(app, defect.message.clone(), fix));
        }
        if !changes_more_than_the_edit(sync, fix) {
            *sync = AppSync::default();
        }
        if let Some(builds) = &app.builds
            && let Some(outcome) = build_outcome(&builds.after, sync)
        {
            // The cluster cannot contradict what is only declared.
            sync.is_exact |= app.presence != Presence::Live;
            self.outcomes.push((title(app), outcome));
        }
        Ok(())
    }

    /// Records a result for an object of an Application that does not rule out the fix.
    pub(super) fn add_result(
        &mut self,
        app: &AppDiff,
        result: &ObjectResult,
        fix: &mut PreparedFix,
    ) {
        match &result.outcome {
            Admission::Passed(_) => {}
            // The check of the edit already says that there is no server.
            Admission::Open(_) if result.check == CheckKind::DryRun && !self.has_server => {}
            Admission::Open(reason) => {
                let outcome = Admission::Open(format!("{}: {reason}", result.check.name()));
                self.outcomes.push((title(app), outcome));
            }
            Admission::Refused(_) => fix.patch.notes.push(format!("{}.", result.message())),
        }
    }

    /// Adds one check for each outcome, which names all Applications that have it.
    pub(super) fn record_in(&self, checks: &mut Vec<PatchCheck>) {
        for (_, outcome) in &self.outcomes {
            let alike = self.outcomes.iter().filter(|(_, other)| other == outcome);
            let titles: Vec<&str> = distinct(alike.map(|(title, _)| title.as_str())).collect();
            record(checks, join_truncated(&titles, MAX_NAMES), outcome.clone());
        }
    }
}

/// Returns the error for a patch that breaks another Application.
pub(super) fn breaks(app: &AppDiff, reason: String, fix: &PreparedFix) -> FixError {
    FixError::BreaksOther {
        file: fix.patch.location.file.clone(),
        other: title(app),
        reason,
    }
}

fn title(app: &AppDiff) -> String {
    if app.presence == Presence::Directory {
        app.name().into()
    } else {
        format!("Application {}", app.name())
    }
}

fn not_rendered(reason: impl std::fmt::Display) -> Admission {
    Admission::Open(format!("rendering: {reason}"))
}

/// Whether the patch edits the Application itself, or an object that it manages.
fn is_fixed_app(app: &AppDiff, fix: &PreparedFix) -> bool {
    let manages_object = |managing: &ObjectRef| managing.key.name == app.name();
    app.is_redefined() || fix.app.as_ref().is_some_and(manages_object)
}

/// Whether a sync applies a change besides the fixed manifest in another cluster.
fn changes_more_than_the_edit(sync: &AppSync, fix: &PreparedFix) -> bool {
    let is_fixed_manifest = |manifest: &Value| {
        let fixed = fix.patch.rendered.as_ref();
        !sync.is_here
            && fixed.is_some_and(|fixed| without_namespace(fixed) == without_namespace(manifest))
    };
    sync.after
        .iter()
        .any(|(object, after)| sync.before.get(object) != Some(after) && !is_fixed_manifest(after))
}

fn without_namespace(manifest: &Value) -> Value {
    let mut manifest = manifest.clone();
    manifest["metadata"]["namespace"] = Value::Null;
    manifest
}

/// Returns what to say about a build with the patch. Nothing is said about one that does not change.
fn build_outcome(built: &Built, sync: &AppSync) -> Option<Admission> {
    let build = match built {
        Ok(build) => build,
        Err(err) => return Some(not_rendered(err)),
    };
    let has_changes = !sync.after.is_empty();
    match &build.approximation {
        Some(reason) if has_changes || build.objects.is_empty() => Some(not_rendered(reason)),
        None if has_changes => Some(Admission::Passed("rendered with the change too".into())),
        _ => None,
    }
}
