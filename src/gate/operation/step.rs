//! What an operation does to one object, as data.

use std::{fmt::Debug, sync::Arc, time::Duration};

use futures::future::BoxFuture;
use serde_json::Value;

use super::{
    AppOperation, GuestOperation, Rollback, backup::MissingBackups, definition::Definition,
    kubernetes::ObjectProcedure, silence::SilenceDraft,
};
use crate::{
    domain::{Alert, Kind, Matchers, Profile, Text, Time},
    gate::{
        DataAtRisk, DryRun, ImpactLine, OperationPlan, Target, Tier,
        exec::{
            kube::{object::PlannedObject, session::Session},
            wait::Progress,
        },
        model::outcome::WaitResult,
    },
    inventory::Inventory,
    text::shell_word,
};

/// The longest wait for one step. Velero allows a file system backup as long.
pub(in crate::gate) const STEP_TIMEOUT: Duration = Duration::from_secs(4 * 3600);

/// What a guided operation is planned from.
pub(crate) struct Inputs<'a> {
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    pub now: Time,
    /// The backups that a deletion waits for.
    pub missing_backups: Option<&'a MissingBackups>,
    /// The silence that the user has drafted, and the time at which it starts.
    pub silence: Option<(&'a SilenceDraft, Time)>,
}

impl<'a> Inputs<'a> {
    pub(crate) const fn new(inventory: &'a Inventory, profile: &'a Profile, now: Time) -> Self {
        Self {
            inventory,
            profile,
            now,
            missing_backups: None,
            silence: None,
        }
    }

    /// The program in equivalent commands.
    pub(super) fn tool(&self) -> &'static str {
        let on_openshift = !self.inventory.identity.openshift.is_empty();
        if on_openshift { "oc" } else { "kubectl" }
    }
}

/// The ways to perform an operation on one object, best first. An error says why a way is not
/// possible.
pub(super) type Ways = Vec<Result<Step, String>>;

/// One way to perform an operation on one object.
#[derive(Clone, Debug)]
pub(in crate::gate) struct Step {
    /// The name of the way. The steps of several objects that share it form one plan.
    pub way: String,
    /// The object. It is compared with the server's right before the request.
    pub target: Target,
    /// The equivalent command. Steps that share it are sent once.
    pub command: String,
    pub impact: Vec<ImpactLine>,
    /// What happens to data without a proven backup. Anything but `Nothing` needs the override.
    pub at_risk: DataAtRisk,
    pub call: Call,
}

/// The requests for one target, by the system that gets them.
#[derive(Clone, Debug)]
pub(in crate::gate) enum Call {
    Kubernetes(Arc<dyn Procedure>),
    /// Sent to Argo CD's API, or else as a patch of the Application.
    ArgoCd(AppOperation),
    Guest(GuestOperation),
    GuestBackup(PveTaskStart),
    Alertmanager(NewSilence),
}

impl Call {
    /// The revision that it returns a workload to, if it does.
    pub(in crate::gate) fn rollback(&self) -> Option<&Rollback> {
        match self {
            Self::Kubernetes(procedure) => procedure.rollback(),
            _ => None,
        }
    }
}

/// A call with its place in a plan.
#[derive(Clone)]
pub(in crate::gate) struct PlannedCall {
    pub index: usize,
    pub target: Target,
    pub call: Call,
}

impl OperationPlan {
    /// What the writer sends, in order.
    pub(in crate::gate) fn calls(&self) -> Vec<PlannedCall> {
        let for_each_target = |call: &dyn Fn(usize) -> Call| -> Vec<PlannedCall> {
            let targets = self.targets.iter().cloned().enumerate();
            targets
                .map(|(index, target)| PlannedCall {
                    index,
                    target,
                    call: call(index),
                })
                .collect()
        };
        match self.operation.definition() {
            Definition::Kubernetes(operation) => for_each_target(&|index| {
                Call::Kubernetes(Arc::new(ObjectProcedure {
                    operation: operation.clone(),
                    planned: PlannedObject::of(self, index),
                }))
            }),
            Definition::ArgoCd(operation) => for_each_target(&|_| Call::ArgoCd(operation)),
            Definition::Proxmox(operation) => for_each_target(&|_| Call::Guest(operation)),
            Definition::Guided(_) => {
                let steps = self.steps.iter().enumerate();
                steps
                    .map(|(index, step)| PlannedCall {
                        index,
                        target: step.target.clone(),
                        call: step.call.clone(),
                    })
                    .collect()
            }
        }
    }
}

/// The Kubernetes requests for one target, and the wait for their effect. It sets its own preconditions.
pub(in crate::gate) trait Procedure: Debug + Send + Sync {
    /// The tier that this run needs, where that is above its operation's.
    fn tier(&self) -> Option<Tier> {
        None
    }

    /// The way back from this run, where that is not its operation's.
    fn undo(&self) -> Option<&'static str> {
        None
    }

    /// Plans the pods that stop and the objects that are deleted because of it, if there are any.
    fn caused(&self, _: &Inputs<'_>) -> Option<OperationPlan> {
        None
    }

    /// The revision that it returns a workload to, if it does.
    fn rollback(&self) -> Option<&Rollback> {
        None
    }

    /// Checks that it can run. The session sends every write as a dry run. Any result other than
    /// [`DryRun::Passed`] is the error.
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>>;

    /// Runs it and follows it to its end. Returns what was reached.
    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>>;
}

/// A POST that creates an object, or a PATCH of the target.
#[derive(Clone, Debug)]
pub(in crate::gate) struct KubeWrite {
    /// The object that must still be as it was shown.
    pub target: Target,
    pub method: &'static str,
    pub path: String,
    pub body: Body,
    /// Reads the progress from the object that was created or patched.
    pub progress: fn(&Value) -> Progress,
}

/// The body of a [`KubeWrite`].
#[derive(Clone, Debug)]
pub(in crate::gate) enum Body {
    /// An object, or a merge patch with its preconditions.
    Given(Value),
    /// The patch that restores a revision.
    Rollback(Box<Rollback>),
}

/// A POST that starts a backup task of Proxmox VE.
#[derive(Clone, Debug)]
pub(in crate::gate) struct PveTaskStart {
    pub path: String,
    pub form: Vec<(&'static str, String)>,
    /// The storage that it writes to.
    pub storage: Text,
    /// The ACL paths, each with the privilege that is needed on it.
    pub privileges: Vec<(String, &'static str)>,
    /// The outcome if the task succeeds.
    pub done: String,
}

/// A POST that creates a silence.
#[derive(Clone, Debug)]
pub(in crate::gate) struct NewSilence {
    /// The address of Alertmanager, as it was shown.
    pub server: Text,
    pub matchers: Matchers,
    pub ends: Time,
    /// The alerts that it was shown to cover.
    pub shown: Vec<Alert>,
}

/// Returns the `generateName` for an object whose name starts with `stem`.
pub(super) fn name_prefix(stem: &str) -> String {
    // the server appends five characters, and Velero copies the name into a label of at most 63
    const MAX_STEM: usize = 50;
    let stem: String = stem.chars().take(MAX_STEM).collect();
    format!("{}-", stem.trim_end_matches(['-', '.']))
}

/// Returns the command and the request that create an object whose name starts with `stem`.
pub(super) fn create(
    inputs: &Inputs<'_>,
    target: Target,
    kind: Kind,
    (namespace, stem): (&str, &str),
    spec: &Value,
    progress: fn(&Value) -> Progress,
) -> (String, Call) {
    let prefix = name_prefix(stem);
    let resource = kind.resource();
    let api_version = format!("{}/{}", resource.group, resource.version);
    let body = serde_json::json!({
        "apiVersion": api_version,
        "kind": resource.kind,
        "metadata": {"namespace": namespace, "generateName": prefix},
        "spec": spec,
    });
    let tool = inputs.tool();
    let command = format!("{tool} create -f - <<< {}", shell_word(&body.to_string()));
    let write = KubeWrite {
        target,
        method: "POST",
        path: format!(
            "/apis/{api_version}/namespaces/{namespace}/{}",
            resource.plural
        ),
        body: Body::Given(body),
        progress,
    };
    (command, Call::Kubernetes(Arc::new(write)))
}
