//! Restarts and scales Deployments, StatefulSets and DaemonSets.

use std::{future::ready, time::Duration};

use futures::future::BoxFuture;
use serde_json::json;

use super::{CommandWords, KubeOperation};
use crate::{
    domain::{Kind, Object, Time, Workload},
    gate::{
        DryRun, OperationPlan, Refusal, Target, Tier,
        exec::{
            kube::{
                follow::{LiveObject, not_completed},
                object::ObjectSession,
                readiness::{has_replicas, rolled_out},
                request::{self, KubeCall},
                revert::Setting,
            },
            wait::Progress,
        },
        model::{outcome::WaitResult, stakes::Stakes},
        operation::spec::{Drift, Spec},
        planner::impact::{self, context::ImpactContext},
    },
    inventory::Inventory,
};

/// The longest wait for the pods.
const TIMEOUT: Duration = Duration::from_secs(300);

/// An operation on a Deployment, a StatefulSet or a DaemonSet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum WorkloadOperation {
    /// Replaces its pods with a rollout.
    Restart,
    /// Sets the number of replicas.
    Scale(i32),
}

impl WorkloadOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::Restart => Spec {
                name: "workload.restart",
                title: "restart {}",
                tier: Tier::Disrupt,
                kinds: &["Deployment", "StatefulSet", "DaemonSet"],
                stakes: Stakes::in_impact("nothing needs undoing: new pods take their place"),
                drift: Drift::RestartAnnotation,
            },
            Self::Scale(replicas) => Spec {
                name: "workload.scale",
                title: "scale {} to {value}",
                tier: if replicas == 0 {
                    Tier::Destroy
                } else {
                    Tier::Disrupt
                },
                kinds: &["Deployment", "StatefulSet"],
                stakes: Stakes::deletes_nothing("scale them back"),
                drift: Drift::Field("the number of replicas", &["spec", "replicas"]),
            },
        }
    }

    pub(in crate::gate::operation) fn offered(workload: &Workload) -> Vec<Self> {
        let mut offered = match workload.kind.kind() {
            Kind::Deployment | Kind::StatefulSet => vec![
                Self::Restart,
                Self::Scale(workload.desired + 1),
                Self::Scale((workload.desired - 1).max(0)),
                Self::Scale(0),
            ],
            Kind::DaemonSet => vec![Self::Restart],
            _ => Vec::new(),
        };
        offered.retain(|operation| *operation != Self::Scale(workload.desired));
        offered.dedup();
        offered
    }

    fn request(self, workload: &Target) -> KubeCall {
        let spec = match self {
            // as kubectl does it
            Self::Restart => {
                let now = Time::now().to_string();
                let annotations = json!({"kubectl.kubernetes.io/restartedAt": now});
                json!({"template": {"metadata": {"annotations": annotations}}})
            }
            Self::Scale(replicas) => json!({"replicas": replicas}),
        };
        request::spec_patch(workload, &spec)
    }

    fn progress(self, live: &LiveObject) -> Progress {
        match self {
            Self::Restart => match rolled_out(&live.json) {
                // its pods are replaced only when they are deleted
                Ok(true) if live.json["spec"]["updateStrategy"]["type"] == "OnDelete" => {
                    live.done_after("was marked for a restart")
                }
                Ok(true) => live.done_after("was restarted"),
                Ok(false) => live.running(),
                Err(failure) => Progress::Failed(failure.to_string()),
            },
            Self::Scale(replicas) if has_replicas(&live.json, replicas.into()) => {
                live.done_after(&format!("was scaled to {replicas}"))
            }
            Self::Scale(_) => live.running(),
        }
    }
}

impl KubeOperation for WorkloadOperation {
    fn label(&self) -> String {
        match *self {
            Self::Restart => "restart the rollout".into(),
            Self::Scale(replicas) => format!("scale to {replicas}"),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        let tool = words.tool;
        let kind = &words.kind;
        let place = &words.place;
        match self {
            Self::Restart => format!("{tool} rollout restart {kind}/{place}"),
            Self::Scale(replicas) => format!("{tool} scale {kind}/{place} --replicas={replicas}"),
        }
    }

    fn refusal(&self, _: &Inventory, object: &Object) -> Option<Refusal> {
        let (Self::Restart, Object::Workload(workload)) = (self, object) else {
            return None;
        };
        if workload.desired == 0 {
            return Some(Refusal::Idle(object.reference()));
        }
        workload.paused.then(|| Refusal::Paused(object.reference()))
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        let Object::Workload(workload) = object else {
            return;
        };
        match *self {
            Self::Restart => impact::workload::of_restart(plan, cx, workload),
            Self::Scale(replicas) => impact::workload::of_scale(plan, cx, workload, replicas),
        }
        impact::workload::of_disruption(plan, cx, workload);
    }

    fn check<'a>(&'a self, workload: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move { workload.check(&self.request(workload.target())).await })
    }

    fn run<'a>(&'a self, workload: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            workload.send(&self.request(workload.target())).await?;
            let followed = match *self {
                Self::Restart => workload.follow(),
                Self::Scale(replicas) => workload.follow_setting(Setting::Replicas(replicas)),
            };
            let done = followed
                .until(TIMEOUT, |live| ready(self.progress(&live)))
                .await
                .map_err(not_completed)?;
            followed.after_self_heal(done).await
        })
    }
}
