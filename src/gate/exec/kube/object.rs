//! The requests of a step that changes one Kubernetes object.

use serde_json::Value;

use super::{
    follow::Followed,
    request::{KubeCall, path},
    revert::{AppliedChange, Setting},
    session::Session,
};
use crate::{
    domain::{ObjectRef, Text},
    gate::{
        DryRun, KubeWriter, OperationPlan, Target,
        exec::response::Response,
        model::{api_resource::ApiResource, maintenance::MaintenanceChange, outcome::WaitResult},
    },
};

/// What a plan says about one of its targets.
#[derive(Debug)]
pub(in crate::gate) struct PlannedObject {
    pub target: Target,
    /// Its API resource, where its kind does not tell enough.
    pub resource: Option<ApiResource>,
    /// The pods that a drain evicts from it.
    pub evicted: Vec<Target>,
    /// The maintenance that its change starts or ends.
    pub maintenance: Option<MaintenanceChange>,
    /// The `kubernetes.io/hostname` of the node that it migrates to, if that is chosen.
    pub destination: Option<Text>,
    /// The Argo CD instance through whose API it was read; may be empty.
    pub argocd_instance: Text,
    pub runs_as_typed: bool,
    /// The Application that manages it with self-heal.
    self_heal_app: Option<ObjectRef>,
}

impl PlannedObject {
    pub(in crate::gate) fn of(plan: &OperationPlan, index: usize) -> Self {
        let target = &plan.targets[index];
        Self {
            target: target.clone(),
            resource: plan.resource_of(target).cloned(),
            evicted: plan.evicted.get(index).cloned().unwrap_or_default(),
            maintenance: plan.maintenances.get(&target.object.key.name).cloned(),
            destination: plan.destinations.get(&target.object.key).cloned(),
            argocd_instance: plan.apps.instance.clone(),
            runs_as_typed: plan.runs_as_typed,
            self_heal_app: plan.self_heal_apps.get(&target.object).cloned(),
        }
    }

    /// Its API path. `None` if its kind is not known.
    pub(in crate::gate) fn path(&self) -> Option<String> {
        let object = &self.target.object;
        let planned = self.resource.as_ref().map(|resource| resource.path(object));
        planned.or_else(|| path(object, ""))
    }
}

/// A session for one target.
#[derive(Clone, Copy)]
pub(in crate::gate) struct ObjectSession<'a> {
    pub session: &'a Session<'a>,
    pub planned: &'a PlannedObject,
}

impl<'a> ObjectSession<'a> {
    pub(in crate::gate) const fn target(self) -> &'a Target {
        &self.planned.target
    }

    /// The client, for reads. Outside this folder it cannot send a write.
    pub(in crate::gate) const fn client(self) -> &'a KubeWriter {
        self.session.writer
    }

    /// Reads the target, and refuses if it has changed since it was shown. That stands in for the
    /// preconditions which a request cannot have.
    pub(in crate::gate) async fn unchanged(self) -> Result<Value, DryRun> {
        let found = self
            .client()
            .read(&self.target().object)
            .await
            .into_result()?;
        self.session.check_version(self.target(), &found)?;
        Ok(found)
    }

    /// Sends a request, and returns its failure as that of a dry run.
    pub(in crate::gate) async fn check(self, call: &KubeCall) -> Result<(), DryRun> {
        self.session.exchange(call).await.into_result().map(drop)
    }

    /// Sends a request, and returns the body of the response.
    pub(in crate::gate) async fn send(self, call: &KubeCall) -> Result<Value, WaitResult> {
        self.accepted(self.session.exchange(call).await).await
    }

    /// Returns the body of a response. A lost one is reported with the target's present state.
    pub(in crate::gate) async fn accepted(self, response: Response) -> Result<Value, WaitResult> {
        match response {
            Response::Ok(body) => Ok(body),
            Response::Rejected(code, message) => {
                Err(WaitResult::Failed(format!("{message} ({code})")))
            }
            Response::Unknown(err) => Err(WaitResult::lost(err, &self.follow().describe().await)),
        }
    }

    pub(in crate::gate) fn follow(self) -> Followed<'a> {
        Followed {
            session: self.session,
            target: self.target(),
            path: self.planned.path(),
            change: None,
        }
    }

    /// Follows the target after a change that another writer may revert.
    pub(in crate::gate) fn follow_setting(self, setting: Setting) -> Followed<'a> {
        let change = AppliedChange {
            setting,
            object: self.target().object.clone(),
            self_heal_app: self.planned.self_heal_app.clone(),
        };
        Followed {
            change: Some(change),
            ..self.follow()
        }
    }

    /// Follows an object that a request has created.
    pub(in crate::gate) fn follow_created(self, created: &'a Target) -> Followed<'a> {
        Followed {
            session: self.session,
            target: created,
            path: path(&created.object, ""),
            change: None,
        }
    }

    /// Returns the result of a write that only sets a value.
    pub(in crate::gate) async fn verify_setting(
        self,
        setting: Setting,
    ) -> Result<String, WaitResult> {
        let followed = self.follow_setting(setting);
        let state = followed.read_back().await?;
        followed.after_self_heal(state).await
    }
}
