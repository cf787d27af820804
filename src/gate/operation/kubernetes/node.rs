//! Cordons, uncordons and drains nodes.

use futures::future::BoxFuture;
use serde_json::json;

use super::{CommandWords, KubeOperation};
use crate::{
    domain::{Node, Object, Time},
    gate::{
        DryRun, ImpactLevel, OperationPlan, Tier,
        exec::kube::{
            drain::evict_pods,
            object::ObjectSession,
            request::{self, KubeCall, MERGE_PATCH},
            revert::Setting,
        },
        model::{
            outcome::{WaitResult, with_sentence},
            stakes::Stakes,
        },
        operation::{
            Operation,
            spec::{Batch, Drift, Spec},
        },
        planner::impact::{self, context::ImpactContext},
    },
    text::capitalized,
};

const UNSCHEDULABLE: Drift = Drift::Field("the unschedulable field", &["spec", "unschedulable"]);

/// An operation on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum NodeOperation {
    /// Marks it unschedulable.
    Cordon,
    /// Marks it schedulable.
    Uncordon,
    /// Cordons it and evicts its pods.
    Drain,
}

impl NodeOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::Cordon => Spec {
                name: "node.cordon",
                title: "cordon {}",
                tier: Tier::Disrupt,
                kinds: &["Node"],
                stakes: Stakes::deletes_nothing("uncordon the node"),
                drift: UNSCHEDULABLE,
            },
            Self::Uncordon => Spec {
                name: "node.uncordon",
                title: "uncordon {}",
                tier: Tier::Disrupt,
                kinds: &["Node"],
                stakes: Stakes::deletes_nothing("cordon the node; pods that have arrived stay"),
                drift: UNSCHEDULABLE,
            },
            Self::Drain => Spec {
                name: "node.drain",
                title: "drain {}",
                tier: Tier::Destroy,
                kinds: &["Node"],
                stakes: Stakes::risks(
                    "every evicted pod loses what it has in memory",
                    "uncordon it: waiting pods start again, and VMs can be moved back",
                ),
                drift: UNSCHEDULABLE,
            },
        }
    }

    pub(in crate::gate::operation) fn offered(node: &Node) -> Vec<Self> {
        if node.unschedulable {
            vec![Self::Uncordon, Self::Drain]
        } else {
            vec![Self::Cordon, Self::Drain]
        }
    }

    /// Only the UID is a precondition, because the kubelet keeps changing the `resourceVersion`.
    fn request(self, object: ObjectSession<'_>) -> KubeCall {
        let node = object.target();
        let spec = match self {
            Self::Cordon | Self::Drain => json!({"unschedulable": true}),
            Self::Uncordon => json!({"unschedulable": null}),
        };
        let path = request::path(&node.object, "").unwrap_or_default();
        let mut patch = json!({"metadata": {"uid": node.uid}, "spec": spec});
        if let Some(change) = &object.planned.maintenance {
            let reason = object.session.reason();
            patch["metadata"]["annotations"] = change.annotations(reason, Time::now());
        }
        KubeCall::patch(path, MERGE_PATCH, patch)
    }
}

impl KubeOperation for NodeOperation {
    fn label(&self) -> String {
        match *self {
            Self::Cordon => "cordon".into(),
            Self::Uncordon => "uncordon".into(),
            Self::Drain => "drain".into(),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        let tool = words.node_tool;
        let name = &words.name;
        match self {
            Self::Cordon => format!("{tool} cordon {name}"),
            Self::Uncordon => format!("{tool} uncordon {name}"),
            Self::Drain => {
                format!("{tool} drain {name} --ignore-daemonsets --delete-emptydir-data")
            }
        }
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        let Object::Node(node) = object else {
            return;
        };
        match self {
            Self::Cordon => plan.add_impact(
                ImpactLevel::Plain,
                "no new pod is scheduled here; running pods stay",
            ),
            Self::Uncordon => {
                impact::maintenance::end(plan, cx, node);
                plan.add_impact(ImpactLevel::Plain, "new pods can be scheduled here again");
            }
            Self::Drain => impact::node::of_drain(plan, cx, node),
        }
        impact::node::of_free_capacity(plan, cx, *self);
    }

    fn batch(&self) -> Batch {
        match self {
            Self::Cordon | Self::Uncordon => Batch::Separate,
            // pods that are evicted from the first node must not land on the next
            Self::Drain => Batch::After {
                first: Operation::Node(Self::Cordon),
                if_failed: "no pod was evicted",
            },
        }
    }

    fn check<'a>(&'a self, node: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move { node.check(&self.request(node)).await })
    }

    fn run<'a>(&'a self, node: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            node.send(&self.request(node)).await?;
            let unschedulable = |value| Setting::Flag("unschedulable", value);
            match self {
                Self::Cordon => node.verify_setting(unschedulable(true)).await,
                Self::Uncordon => node.verify_setting(unschedulable(false)).await,
                Self::Drain => drain(node).await,
            }
        })
    }
}

/// Evicts the pods that the plan showed from a cordoned node.
async fn drain(node: ObjectSession<'_>) -> Result<String, WaitResult> {
    let evictions = evict_pods(node.session, Some(node.target()), &node.planned.evicted);
    let evicted = evictions.await.reached()?;
    let state = node.follow().describe().await;
    Ok(with_sentence(&state, &capitalized(&evicted)))
}
