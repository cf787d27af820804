//! The description of a change. The decision, the dialog and the journal read nothing else.

use std::path::PathBuf;

use super::title::title;
use crate::gate::{
    AffectedObject, DryRun, ImpactLine, OperationPlan, Target, Tier,
    model::{data_effect::DataEffect, stakes::Stakes},
    operation::{AppOperation, Operation, VmOperation},
};

/// A change of any kind, as it is shown and journalled.
#[derive(Clone, Debug)]
pub(crate) struct Summary {
    /// Its name in the log.
    pub name: &'static str,
    /// Its effect in a few words.
    pub title: String,
    /// The kubeconfig context.
    pub context: String,
    /// The affected namespaces and kinds; may be empty.
    pub scope: String,
    pub route: Route,
    /// The tier under the configured rules.
    pub tier: Tier,
    /// The typed command, or else the equivalent ones.
    pub commands: Vec<String>,
    /// The namespace that a typed command uses where it names none, unless it is the context's.
    pub namespace: Option<String>,
    /// The directory that a command runs in, unless it is the current one.
    pub directory: Option<PathBuf>,
    /// The objects that it is performed on. For a push, the Applications that delete something.
    pub targets: Vec<Target>,
    /// The objects for the journal, from which the outcome of an interrupted change is found.
    pub recorded_objects: Vec<String>,
    /// The objects of a batch, or the pods of a drain.
    pub affected: Vec<AffectedObject>,
    pub impact: Vec<ImpactLine>,
    /// How it differs from the change that was confirmed just before, and not sent.
    pub differences: Vec<String>,
    /// The fields that change, as far as the dry run has read them.
    pub fields: Vec<String>,
    pub volumes: DataEffect,
    pub stakes: Stakes,
    /// The way back, where that is more exact than the one in its stakes.
    pub undo: Option<String>,
    pub dry_run: DryRun,
    /// What was checked beforehand, in words; may be empty.
    pub checks: String,
    /// The reason for the journal, if none is given when it is confirmed.
    pub purpose: String,
    /// Whether it needs no glass, whatever its route.
    pub is_routine: bool,
    /// Whether its command is what runs, and not only the equivalent.
    pub is_typed: bool,
    /// Whether it is a command that changes nothing.
    pub is_read_only: bool,
    /// Whether it is a command that previews a change, although it may change something itself.
    pub is_check: bool,
    /// Whether it needs no confirmation, as a command on the approved list does not.
    pub is_approved: bool,
    /// Whether it may delete volumes in a way that was not computed.
    pub is_uncertain: bool,
    /// Whether `y` confirms it whatever its tier is, because it prunes PVCs whose data stays.
    pub takes_yes: bool,
    /// What the number in its confirmation text counts.
    pub count: Count,
    /// The text to type if its targets and volumes ask for none.
    pub word: String,
    /// The configured cool-down.
    pub cool_down_seconds: i64,
}

/// The way by which a change takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// A request to a server.
    Request,
    /// A command line, which runs as typed.
    Command,
    /// A change to a checkout, which reaches no server.
    Checkout,
    /// A push that is known to delete nothing.
    Push,
    /// Reading the value of a Secret.
    Reveal,
}

/// What the number in a confirmation text counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Count {
    /// Its targets. Several are a batch, which needs typed text and the cool-down.
    Targets,
    /// Its targets, which are pods that will be recreated.
    RecreatedPods,
    /// The pods that a drain evicts.
    Evicted(usize),
    /// Nothing: it adds something or puts it back, so that many targets are no riskier than one.
    Nothing,
}

impl Summary {
    /// The name of a typed command that has no plan.
    pub(in crate::gate) const COMMAND: &'static str = "command";

    /// A change about which nothing else is known yet.
    pub(in crate::gate) fn new(
        name: &'static str,
        route: Route,
        tier: Tier,
        context: &str,
    ) -> Self {
        Self {
            name,
            title: String::new(),
            context: context.into(),
            scope: String::new(),
            route,
            tier,
            commands: Vec::new(),
            namespace: None,
            directory: None,
            targets: Vec::new(),
            recorded_objects: Vec::new(),
            affected: Vec::new(),
            impact: Vec::new(),
            differences: Vec::new(),
            fields: Vec::new(),
            volumes: DataEffect::default(),
            stakes: Stakes::UNKNOWN,
            undo: None,
            dry_run: DryRun::None,
            checks: String::new(),
            purpose: String::new(),
            is_routine: false,
            is_typed: false,
            is_read_only: false,
            is_check: false,
            is_approved: false,
            is_uncertain: false,
            takes_yes: false,
            count: Count::Targets,
            word: String::new(),
            cool_down_seconds: 0,
        }
    }

    /// Whether it is shown as destructive. A rebind deletes PVCs and pods only to bring data back.
    pub(crate) fn is_destructive(&self) -> bool {
        self.volumes.needs_override() || (self.tier >= Tier::Destroy && !self.is_rescue())
    }

    pub(crate) fn is_rescue(&self) -> bool {
        self.name == Operation::REBIND_VOLUME.name()
    }

    /// Whether Git is known to hold nothing that Argo CD would set back.
    pub(crate) fn is_left_alone_by_argocd(&self) -> bool {
        self.impact.iter().any(ImpactLine::denies_drift)
    }

    /// Describes a plan with its dry run.
    pub(in crate::gate) fn of_plan(plan: &OperationPlan, dry_run: DryRun) -> Self {
        // the Application may live in another cluster
        let instance = match &*plan.apps.instance {
            instance if plan.operation.is_for_argocd() && !instance.is_empty() => {
                format!(" of {instance}")
            }
            _ => String::new(),
        };
        let recorded = |target: &Target| target.recorded() + &instance;
        let route = if plan.runs_as_typed {
            Route::Command
        } else {
            Route::Request
        };
        Self {
            title: title(plan),
            scope: plan.scope.clone(),
            commands: plan.commands.clone(),
            targets: plan.targets.clone(),
            recorded_objects: plan.targets.iter().map(recorded).collect(),
            affected: plan.affected.clone(),
            impact: plan.impact.clone(),
            fields: plan.fields.clone(),
            volumes: DataEffect::of(plan),
            stakes: Stakes {
                loss: plan.loss,
                ..plan.operation.spec().stakes
            },
            undo: plan.undo(),
            differences: plan.differences.clone(),
            is_routine: plan.is_routine(),
            // It only brings forward what Argo CD does by itself within minutes.
            is_approved: plan.operation == Operation::App(AppOperation::Refresh)
                && plan.tier <= Tier::Nudge
                && !matches!(dry_run, DryRun::Refused(_)),
            takes_yes: plan.takes_yes(),
            checks: dry_run.describe_for(plan.operation),
            dry_run,
            count: match plan.evicted.iter().map(Vec::len).sum() {
                0 if plan.operation.is_guided() && plan.tier < Tier::Destroy => Count::Nothing,
                0 if plan.operation == Operation::Vm(VmOperation::MoveBack) => Count::Nothing,
                0 if plan.removes_only_recreated_pods() => Count::RecreatedPods,
                0 => Count::Targets,
                pods => Count::Evicted(pods),
            },
            cool_down_seconds: plan.cool_down_seconds,
            ..Self::new(plan.operation.name(), route, plan.tier, &plan.context)
        }
    }
}
