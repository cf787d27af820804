//! Snapshots of Argo CD applications as a plan showed them, to detect later changes.

use serde_json::Value;

use super::app_preview::Preview;
use crate::{
    domain::{App, AppResource, AppVia, Text, Time},
    gate::{
        DryRun, Target,
        operation::{AppOperation, Operation},
    },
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
    pub(in crate::gate) fn check(
        &self,
        target: &Target,
        found: &Value,
        via: AppVia,
        operation: Operation,
    ) -> Result<(), DryRun> {
        target.check_identity(found)?;
        let now = Standing::of(&application(found, via));
        let changed = self.standing.difference(&now, operation);
        changed.map_or(Ok(()), |detail| Err(changed_since_shown(detail)))
    }
}

pub(in crate::gate) fn changed_since_shown(detail: &str) -> DryRun {
    DryRun::Refused(format!("it changed since it was shown: {detail}"))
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
    pub(in crate::gate) preview: Preview,
}

impl Standing {
    /// Takes a snapshot of an application's state.
    pub fn of(app: &App) -> Self {
        let resources = app.resources.iter().map(|resource| {
            format!(
                "{}/{}:{}/{} {} {}",
                resource.group,
                resource.kind,
                resource.namespace,
                resource.name,
                resource.sync.as_str(),
                resource.prune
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
            last_deployed: app.history.last().map(|entry| entry.id),
            operation: app
                .operation
                .as_ref()
                .and_then(|operation| operation.started),
            busy: app.operation_filed,
            deleting: app.meta.deleting.is_some(),
            preview: Preview::default(),
        }
    }

    /// Describes the first difference from `now` that matters for the action, if any.
    pub(crate) fn difference(&self, now: &Self, operation: Operation) -> Option<&'static str> {
        let deploys = operation.deploys();
        if matches!(
            operation,
            Operation::App(AppOperation::Refresh) | Operation::App(AppOperation::HardRefresh)
        ) {
            return None;
        }
        if self.deleting != now.deleting {
            return Some("it is being deleted");
        }
        if operation == Operation::App(AppOperation::Terminate) {
            let same = now.busy && (self.operation.is_none() || self.operation == now.operation);
            return (!same).then_some("the operation that was shown has ended");
        }
        if (deploys || matches!(operation, Operation::App(AppOperation::AutoSync(_))))
            && self.settings != now.settings
        {
            return Some("its settings");
        }
        if operation == Operation::App(AppOperation::ApproveDeletion)
            && self.resources != now.resources
        {
            return Some("the resources to be deleted");
        }
        if !deploys {
            return None;
        }
        if now.busy && !self.busy && operation != Operation::App(AppOperation::AutoSync(true)) {
            return Some("another operation is in progress");
        }
        [
            (
                self.revision != now.revision,
                "the revision that it is compared with",
            ),
            (
                self.resources != now.resources,
                "which resources are out of sync",
            ),
            (self.last_deployed != now.last_deployed, "its history"),
        ]
        .into_iter()
        .find_map(|(differs, detail)| differs.then_some(detail))
    }
}
