//! Snapshots of Argo CD applications as a plan showed them, to detect later changes.

use serde_json::Value;

use super::app_preview::Preview;
use crate::{
    domain::{App, AppResource, AppVia, Text, Time},
    redbutton::{DryRun, Target, Verb},
    sources::argocd::application,
};

/// The Argo CD details of a plan, in addition to its targets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppPart {
    /// The name of the Argo CD instance that performs the action. Empty if the Kubernetes objects
    /// are patched instead.
    pub instance: Text,
    /// The applications as they were shown, in the order of the targets.
    pub shown: Vec<Shown>,
    /// The selected resources of the application. Empty means all of them.
    pub resources: Vec<AppResource>,
}

/// An application as it was shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shown {
    /// The name for the command line, qualified with its namespace if that is not the controller's.
    pub named: String,
    /// The name of its AppProject.
    pub project: Text,
    /// The application's state when it was shown.
    pub standing: Standing,
}

impl Shown {
    /// Refuses if the application has changed since it was shown in a way that matters for the
    /// action.
    pub(in crate::redbutton) fn check(
        &self,
        target: &Target,
        found: &Value,
        via: AppVia,
        verb: Verb,
    ) -> Result<(), DryRun> {
        target.check_identity(found)?;
        let now = Standing::of(&application(found, via));
        let changed = self.standing.changed(&now, verb);
        changed.map_or(Ok(()), |what| Err(changed_since_shown(what)))
    }
}

pub(in crate::redbutton) fn changed_since_shown(what: &str) -> DryRun {
    DryRun::Refused(format!("it changed since it was shown: {what}"))
}

/// The parts of an application's state that matter for a change. The resourceVersion cannot be used
/// instead, because the controller writes the object after every comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Standing {
    settings: String,
    revision: Text,
    resources: Vec<String>,
    last_deployed: Option<i64>,
    operation: Option<Time>,
    busy: bool,
    deleting: bool,
    pub(in crate::redbutton) preview: Preview,
}

impl Standing {
    /// Takes a snapshot of an application's state.
    #[must_use]
    pub fn of(app: &App) -> Self {
        let resources = app.resources.iter().map(|one| {
            format!(
                "{}/{}:{}/{} {} {}",
                one.group,
                one.kind,
                one.namespace,
                one.name,
                one.sync.as_str(),
                one.prune
            )
        });
        Self {
            settings: format!(
                "{} {:?} {} {} {:?} {:?}",
                app.project,
                app.sources,
                app.server,
                app.namespace,
                (app.auto_sync, app.resting_sync),
                app.sync_options
            ),
            revision: app.revision.clone(),
            resources: resources.collect(),
            last_deployed: app.history.last().map(|past| past.id),
            operation: app.operation.as_ref().and_then(|one| one.started),
            busy: app.operation_filed,
            deleting: app.meta.deleting.is_some(),
            preview: Preview::default(),
        }
    }

    /// Describes the first difference from `now` that matters for the action, if any.
    #[must_use]
    pub fn changed(&self, now: &Self, verb: Verb) -> Option<&'static str> {
        let all = verb.deploys();
        if matches!(verb, Verb::Refresh | Verb::HardRefresh) {
            return None;
        }
        if self.deleting != now.deleting {
            return Some("it is being deleted");
        }
        if verb == Verb::Terminate {
            let same = now.busy && (self.operation.is_none() || self.operation == now.operation);
            return (!same).then_some("the operation that was shown has ended");
        }
        if (all || matches!(verb, Verb::AutoSync(_))) && self.settings != now.settings {
            return Some("its settings");
        }
        if verb == Verb::ApproveDeletion && self.resources != now.resources {
            return Some("the resources to be deleted");
        }
        if !all {
            return None;
        }
        if now.busy && !self.busy && verb != Verb::AutoSync(true) {
            return Some("another operation is in progress");
        }
        [
            (
                self.revision != now.revision,
                "the revision that it is compared with",
            ),
            (self.resources != now.resources, "which resources are out of sync"),
            (self.last_deployed != now.last_deployed, "its history"),
        ]
        .into_iter()
        .find_map(|(differs, what)| differs.then_some(what))
    }
}
