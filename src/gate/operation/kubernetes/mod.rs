//! Operations on Kubernetes objects, with one file for each family.

pub(super) mod certificate;
pub(super) mod external_secret;
pub(super) mod install_plan;
pub(super) mod job;
pub(super) mod node;
pub(super) mod object;
pub(super) mod pod;
pub(in crate::gate) mod storage;
pub(super) mod storage_class;
mod trigger;
pub(super) mod undo;
pub(super) mod workload;

use std::{fmt::Debug, sync::Arc};

use futures::future::BoxFuture;

use super::{spec::Batch, step::Procedure};
use crate::{
    domain::{Kind, Object, ObjectRef},
    gate::{
        DryRun, OperationPlan, Refusal,
        exec::kube::{
            object::{ObjectSession, PlannedObject},
            session::Session,
        },
        model::outcome::WaitResult,
        planner::impact::context::ImpactContext,
    },
    inventory::Inventory,
    text::shell_word,
};

/// A family of operations, each of which changes one object of a cluster.
pub(in crate::gate) trait KubeOperation: Debug + Send + Sync {
    /// Its entry in a menu.
    fn label(&self) -> String;

    /// The equivalent command.
    fn command(&self, words: &CommandWords<'_>) -> String;

    /// The equivalent command, where the object's state calls for another one.
    fn command_for(&self, _: &Object, words: &CommandWords<'_>) -> String {
        self.command(words)
    }

    /// Why it is not possible in the object's current state, or would change nothing.
    fn refusal(&self, _: &Inventory, _: &Object) -> Option<Refusal> {
        None
    }

    /// Adds its impact on one target. The planner adds the dependents of what is deleted, and Argo
    /// CD's reaction to the drift.
    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object);

    fn batch(&self) -> Batch {
        Batch::Separate
    }

    /// See [`Procedure::check`].
    fn check<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>>;

    /// Sends its request and waits for the effect. Returns what was reached.
    fn run<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>>;
}

/// An operation on one target of its plan.
#[derive(Debug)]
pub(super) struct ObjectProcedure {
    pub operation: Arc<dyn KubeOperation>,
    pub planned: PlannedObject,
}

impl Procedure for ObjectProcedure {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        let planned = &self.planned;
        self.operation.check(ObjectSession { session, planned })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        let planned = &self.planned;
        self.operation.run(ObjectSession { session, planned })
    }
}

/// The words of an equivalent command, quoted for a shell.
pub(in crate::gate) struct CommandWords<'a> {
    pub object: &'a ObjectRef,
    pub tool: &'static str,
    /// The tool for nodes, whose commands `oc` has under `adm`.
    pub node_tool: &'static str,
    pub kind: String,
    pub name: String,
    /// The name, followed by `-n` and the namespace if it has one.
    pub place: String,
}

impl<'a> CommandWords<'a> {
    pub(in crate::gate) fn of(object: &'a ObjectRef, on_openshift: bool) -> Self {
        let kind = Kind::parse(&object.kind).map_or_else(
            || object.kind.to_lowercase(),
            |kind| kind.short().to_owned(),
        );
        let name = shell_word(&object.key.name).to_string();
        Self {
            object,
            tool: if on_openshift { "oc" } else { "kubectl" },
            node_tool: if on_openshift { "oc adm" } else { "kubectl" },
            kind: shell_word(&kind).to_string(),
            place: match &*object.key.namespace {
                "" => name.clone(),
                namespace => format!("{name} -n {}", shell_word(namespace)),
            },
            name,
        }
    }

    /// The command that applies a verb to the object.
    pub(super) fn verb(&self, verb: &str) -> String {
        format!("{} {verb} {} {}", self.tool, self.kind, self.place)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::operation::{NodeOperation, Operation, PodOperation};

    #[test]
    fn unusual_names_are_quoted() {
        let pod = ObjectRef::new("Pod", "$(a)", "it's;b");
        let words =
            |operation: Operation| shlex::split(&operation.command(&pod, true).unwrap()).unwrap();
        let delete = ["oc", "delete", "pod", "it's;b", "-n", "$(a)"];
        assert_eq!(words(Operation::Pod(PodOperation::Delete)), delete);
        let evict = words(Operation::Pod(PodOperation::Evict));
        assert_eq!(evict[3], "/api/v1/namespaces/$(a)/pods/it's;b/eviction");
        assert!(evict[7].ends_with(r#"{"name":"it's;b"}}"#), "{evict:?}");
    }

    #[test]
    fn the_cli_matches_the_cluster_type() {
        let node = ObjectRef::new("Node", "", "n1");
        let command =
            |operation: Operation, on_openshift| operation.command(&node, on_openshift).unwrap();
        assert_eq!(
            command(Operation::Node(NodeOperation::Cordon), true),
            "oc adm cordon n1"
        );
        assert_eq!(
            command(Operation::Node(NodeOperation::Cordon), false),
            "kubectl cordon n1"
        );
        let drain = "kubectl drain n1 --ignore-daemonsets --delete-emptydir-data";
        assert_eq!(command(Operation::Node(NodeOperation::Drain), false), drain);
        let pod = ObjectRef::new("Pod", "media", "plex");
        let delete = "kubectl delete pod plex -n media";
        assert_eq!(
            Operation::Pod(PodOperation::Delete)
                .command(&pod, false)
                .unwrap(),
            delete
        );
    }
}
