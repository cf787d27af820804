//! `rollout undo`: returns a Deployment, StatefulSet or DaemonSet to an earlier revision.
//!
//! Besides `patch`, it needs `get` on the workload and on its ReplicaSets or ControllerRevisions.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    domain::{ApiKind, App, Kind, Object, ObjectRef, Text, Workload, WorkloadKind},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Refusal, Target, Tier,
        describe_sources,
        exec::{
            kube::{readiness::rolled_out, status},
            wait::Progress,
        },
        model::{stakes::Stakes, target::target},
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Body, Call, Inputs, KubeWrite, Step, Ways},
        },
        planner::{caused, impact::gitops},
    },
    insight::{
        diagnosis::compare::{difference, pod_spec},
        revisions::{Revision, Undo, revisions},
    },
    inventory::Inventory,
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "workload.undo",
        title: "undo the rollout of {}",
        tier: Tier::Disrupt,
        kinds: &["Deployment", "StatefulSet", "DaemonSet"],
        stakes: Stakes::in_impact("undo the rollout again"),
        drift: Drift::Field("the pod template", &["spec", "template"]),
    },
    label: "undo the rollout",
    is_listed: |_, _| true,
    ways,
};

/// The number of earlier revisions that are offered.
const MAX_REVISIONS: usize = 5;

/// The return to a revision. Its pod template is read right before the request, because the inventory
/// keeps only a part of it.
#[derive(Clone, Debug)]
pub(crate) struct Rollback {
    pub undo: Undo,
    /// The revision as it was shown. Only its status may have changed.
    pub(in crate::gate) source: Target,
    pub(in crate::gate) source_generation: i64,
    /// The main differences from the current pod template.
    pub summary: String,
    pub app: Option<ManagingApp>,
}

/// The Argo CD Application that manages a workload.
#[derive(Clone, Debug)]
pub(crate) struct ManagingApp {
    pub name: Text,
    pub self_heals: bool,
    /// Its repositories and paths.
    pub sources: String,
}

impl Rollback {
    /// Plans the rollout that it starts.
    pub(in crate::gate) fn rollout(&self, inputs: &Inputs<'_>) -> Option<OperationPlan> {
        let Object::Workload(workload) = inputs.inventory.object(&self.undo.workload)? else {
            return None;
        };
        let history = revisions(inputs.inventory, &self.undo.workload);
        let revision = history
            .iter()
            .find(|revision| revision.meta.key == self.source.object.key)?;
        Some(caused::rollout(inputs, &workload, revision.template))
    }

    /// The name of the Application whose self-heal reverts it.
    pub(crate) fn self_heal_app(&self) -> Option<&str> {
        let app = self.app.as_ref().filter(|app| app.self_heals)?;
        Some(app.name.as_str())
    }
}

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    match steps(inputs, object) {
        Ok(steps) => steps.into_iter().map(Ok).collect(),
        Err(reason) => vec![Err(reason)],
    }
}

/// Returns a step for each earlier revision, newest first.
fn steps(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Vec<Step>, String> {
    let inventory = inputs.inventory;
    let found = inventory.object(object);
    let Some(found @ Object::Workload(workload)) = &found else {
        return Err(Refusal::Gone(object.clone()).to_string());
    };
    if workload.paused {
        return Err("it is paused: resume its rollout first".into());
    }
    // until then, the newest revision is not the current template
    if workload.observed_generation < workload.meta.generation {
        return Err("its controller has not seen its latest change yet".into());
    }
    let mut history = revisions(inventory, object);
    history.retain(|revision| {
        let owner = revision.meta.controller();
        owner.is_some_and(|owner| owner.uid == workload.meta.uid)
    });
    let newest = history.first().map_or(0, |revision| revision.number);
    let current = newest.max(workload.revision.parse().unwrap_or(0));
    let earlier = history.iter().filter(|revision| revision.number < current);
    let step = |(nth, revision): (usize, &Revision<'_>)| Step {
        at_risk: DataAtRisk::Nothing,
        way: match nth {
            0 => "previous revision".into(),
            _ => format!("revision {}", revision.number),
        },
        target: target(found),
        command: format!(
            "{} rollout undo {}/{} -n {} --to-revision={}",
            inputs.tool(),
            workload.kind.kind().short(),
            shell_word(&object.key.name),
            shell_word(&object.key.namespace),
            revision.number
        ),
        impact: impact(inventory, workload, current, revision),
        call: call(inventory, target(found), workload, revision),
    };
    let steps: Vec<Step> = earlier.take(MAX_REVISIONS).enumerate().map(step).collect();
    if !steps.is_empty() {
        return Ok(steps);
    }
    let kind = match workload.kind {
        WorkloadKind::Deployment => Kind::ReplicaSet,
        _ => Kind::Revision,
    };
    Err(match inventory.why_not_read(kind, &object.key.namespace) {
        Some(reason) => format!("its {}s were not read ({reason})", kind.as_str()),
        None => "it has no earlier revision".into(),
    })
}

fn managing_app<'a>(inventory: &'a Inventory, workload: &Workload) -> Option<&'a App> {
    let apps = inventory.apps_managing(workload.kind.kind().as_str(), &workload.meta);
    apps.first().copied().map(|app| &**app)
}

fn call(
    inventory: &Inventory,
    target: Target,
    workload: &Workload,
    revision: &Revision<'_>,
) -> Call {
    let key = &workload.meta.key;
    let meta = revision.meta;
    let source = Target::new(
        revision.kind.at(&meta.key),
        &*meta.uid,
        &*meta.resource_version,
    );
    let differences = pod_spec::differences(&workload.template, revision.template);
    let rollback = Rollback {
        undo: Undo {
            workload: workload.reference(),
            revision: source.object.clone(),
            number: revision.number,
        },
        source,
        source_generation: meta.generation,
        summary: match differences.as_slice() {
            [] => "the same images, variables, resources and volumes".into(),
            some => difference::summary(some),
        },
        app: managing_app(inventory, workload).map(|app| ManagingApp {
            name: app.meta.key.name.clone(),
            self_heals: app.auto_sync.is_some_and(|auto| auto.self_heal),
            sources: describe_sources(app),
        }),
    };
    Call::Kubernetes(Arc::new(KubeWrite {
        target,
        method: "PATCH",
        path: ApiKind::of(workload.kind.kind()).object_path(&key.namespace, &key.name),
        body: Body::Rollback(Box::new(rollback)),
        progress,
    }))
}

fn impact(
    inventory: &Inventory,
    workload: &Workload,
    current: i64,
    revision: &Revision<'_>,
) -> Vec<ImpactLine> {
    use ImpactLevel::{Caution, Git, Plain};
    let name = workload.meta.name();
    let number = revision.number;
    let text =
        format!("the rollout of {name} returns from revision {current} to revision {number}");
    let mut lines = vec![ImpactLine::new(Plain, text)];
    if let Some(app) = managing_app(inventory, workload) {
        lines.push(gitops::reaction(app, DEFINITION.spec.drift));
        let text = format!(
            "revert the change to {name} in {}, push, let Argo CD sync",
            describe_sources(app)
        );
        lines.push(
            ImpactLine::new(Git, text)
                .with_brief("to make it last, choose the entry marked \"in Git\" instead"),
        );
    }
    if let Some(owner) = workload.meta.controller() {
        let kind = &owner.kind;
        let owner = &owner.name;
        let text = format!("{kind} {owner} controls {name}, and may revert this");
        lines.push(ImpactLine::new(Caution, text));
    }
    let (level, effect) = match &*workload.strategy {
        "OnDelete" => (Caution, "stay until they are deleted (strategy OnDelete)"),
        "Recreate" => (
            Caution,
            "terminate before new ones start (strategy Recreate): no pod serves requests meanwhile",
        ),
        _ => (Plain, "are replaced in a rolling update"),
    };
    let text = format!("the pods of {name} {effect}");
    lines.push(ImpactLine::new(level, text));
    if workload.kind == WorkloadKind::StatefulSet && workload.ready < workload.desired {
        let text = "a StatefulSet may wait for a pod that is not ready: delete that pod afterwards";
        lines.push(ImpactLine::new(Caution, text));
    }

    let text = "ConfigMaps, Secrets and the data on volumes are not rolled back";
    lines.push(ImpactLine::new(Plain, text));
    lines
}

fn progress(workload: &Value) -> Progress {
    let state = status::state(workload["kind"].as_str().unwrap_or_default(), workload);
    match rolled_out(workload) {
        Ok(true) if workload["spec"]["updateStrategy"]["type"] == "OnDelete" => {
            Progress::Done("keeps its pods until they are deleted".into())
        }
        Ok(true) => Progress::Done(state),
        Ok(false) => Progress::Running(state),
        // the condition may still be that of the rollout that is undone
        Err(failure) => Progress::Retrying(format!("{state}: {failure}")),
    }
}
