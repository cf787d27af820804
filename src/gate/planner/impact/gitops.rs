//! Describes how Argo CD reacts to a manual change, and how to make the change in Git.
//!
//! The value that Argo CD sets back comes from the checkout if that is at Argo CD's commit, and otherwise
//! from `last-applied-configuration`. That annotation is current only without server-side apply, and only
//! with auto-sync or while Git has not moved.

use serde_json::Value;

use super::context::ImpactContext;
use crate::{
    domain::{App, AppSource, Kind, Meta, Object, ObjectRef, Profile, edit::FieldPath, redacted},
    gate::{
        GitField, GitWay, ImpactLevel, ImpactLine, OperationPlan,
        model::{
            drift::{FieldDrift, InGit, managed_by},
            prediction::{Predicted, Prediction},
        },
        operation::{
            AppOperation, JobOperation, NodeOperation, Operation, VmOperation, WorkloadOperation,
            spec::Drift,
        },
    },
    insight::vm_fate::{VmRequest, strategy_after},
    inventory::Inventory,
};

/// Whether the action starts or stops a VM without changing its spec.
fn keeps_run_strategy(
    operation: Operation,
    cx: &ImpactContext<'_>,
    kind: &str,
    meta: &Meta,
) -> bool {
    let request = match operation {
        Operation::Vm(VmOperation::Start) => VmRequest::Start,
        Operation::Vm(VmOperation::Stop) => VmRequest::Stop,
        _ => return false,
    };
    let vm = cx.inventory.vms.get(&meta.key);
    kind == Kind::Vm.as_str() && vm.is_some_and(|vm| strategy_after(vm, request).is_none())
}

/// Adds the Application that manages the object.
pub(super) fn of_git(plan: &mut OperationPlan, cx: &ImpactContext<'_>, kind: &str, meta: &Meta) {
    let app = cx.inventory.app_above(kind, meta);
    let Some(app) = app else {
        return;
    };
    if cx.inventory.apps_managing(kind, meta).is_empty() {
        return;
    }
    let object = ObjectRef::new(kind, &meta.key.namespace, &meta.key.name);
    let resource = app.resources.iter().find(|resource| {
        (&*resource.kind, &resource.namespace, &resource.name)
            == (kind, &meta.key.namespace, &meta.key.name)
    });
    if resource.is_some_and(|resource| resource.prune) {
        let reaction = "will not undo this, because the object is no longer in Git";
        return plan
            .impact
            .push(managed_by(app.meta.name(), ImpactLevel::Caution, reaction));
    }
    let is_drift = !keeps_run_strategy(plan.operation, cx, kind, meta);
    let is_unbound = |predicted: &Predicted| {
        predicted.object == object && predicted.result == Prediction::Unbound
    };
    let drift = if plan.predictions().iter().any(is_unbound) {
        Drift::DELETED
    } else if is_drift {
        plan.operation.spec().drift
    } else {
        Drift::None
    };
    if plan.operation.deletes_target() {
        plan.undo = Some(if self_heals(app) {
            "wait for Argo CD, which takes up to 3 minutes".into()
        } else {
            format!(
                "sync Argo CD app {}, which creates it again",
                app.meta.name()
            )
        });
    }
    if is_drift && self_heals(app) {
        plan.self_heal_apps.insert(object.clone(), app.reference());
    }
    let new = new_value(plan.operation);
    plan.impact
        .extend(of_drift(cx.profile, app, object, drift, new));
}

/// Notes the Application whose self-heal reverts what a guided operation does to its target.
pub(in crate::gate) fn note_self_heal(
    plan: &mut OperationPlan,
    inventory: &Inventory,
    target: &Object,
) {
    let apps = inventory.apps_managing(target.kind(), target.meta());
    if let Some(app) = apps.into_iter().find(|app| self_heals(app))
        && plan.impact.iter().any(ImpactLine::is_about_drift)
    {
        plan.self_heal_apps
            .insert(target.reference(), app.reference());
    }
}

/// Returns an Application's reaction to a change of its object, and the same change in Git. With the `new`
/// value of a field, the reaction is settled once the value in Git has been read.
pub(in crate::gate) fn of_drift(
    profile: &Profile,
    app: &App,
    object: ObjectRef,
    drift: Drift,
    new: Option<Value>,
) -> Vec<ImpactLine> {
    let field = GitField {
        object,
        path: changed_field(drift),
        sources: describe_sources(app),
        wants_value: new.is_some(),
    };
    let mut lines = vec![match (drift, new) {
        (Drift::Field(field, _), Some(new)) => {
            FieldDrift::new(app, field, new).line(&InGit::NotRead)
        }
        _ => reaction(app, drift),
    }];
    lines.extend(git_way(drift, field, &manifest_location(profile, app)));
    lines
}

fn self_heals(app: &App) -> bool {
    app.auto_sync.is_some_and(|auto| auto.self_heal)
}

/// The value that an operation gives the field of its drift, if that is a single one.
fn new_value(operation: Operation) -> Option<Value> {
    Some(match operation {
        Operation::Workload(WorkloadOperation::Scale(replicas)) => replicas.into(),
        Operation::Node(operation) => Value::Bool(operation != NodeOperation::Uncordon),
        Operation::Job(JobOperation::Suspend) => true.into(),
        Operation::Job(JobOperation::Resume) => false.into(),
        Operation::Vm(VmOperation::Start) => "Always".into(),
        Operation::Vm(VmOperation::Stop) => "Halted".into(),
        Operation::App(AppOperation::AutoSync(on)) => on.into(),
        _ => return None,
    })
}

/// Describes how an Application reacts to a change of something that its manifests always have.
pub(in crate::gate) fn reaction(app: &App, drift: Drift) -> ImpactLine {
    let name = app.meta.name();
    let warning = |reaction: &str| managed_by(name, ImpactLevel::Caution, reaction);
    match drift {
        Drift::None | Drift::RestartAnnotation => {
            managed_by(name, ImpactLevel::Plain, "sees no drift in this change").in_details()
        }
        Drift::Size => warning("will report OutOfSync until Git has the new size"),
        Drift::Missing(object) if self_heals(app) => {
            warning(&format!("will create {object} once it is gone"))
        }
        Drift::Missing(object) => warning(&format!("will create {object} at the next sync")),
        Drift::Field(field, _) => FieldDrift::new(app, field, Value::Null).line(&InGit::Different),
    }
}

/// The path or chart of the Application's manifests.
fn manifest_location(profile: &Profile, app: &App) -> String {
    let checkout = profile.git.checkout.trim_end_matches('/');
    let is_checked_out = |repo: &str| {
        let normalize = |text: &str| {
            text.trim_end_matches('/')
                .trim_end_matches(".git")
                .to_owned()
        };
        !checkout.is_empty() && normalize(repo) == normalize(&profile.git.repository)
    };
    let locations: Vec<String> = app
        .sources
        .iter()
        .filter_map(|source| match (&*source.path, &*source.chart) {
            ("", "") => None,
            ("", chart) => Some(format!("the values of chart {chart}")),
            (path, _) if is_checked_out(&source.repo) => Some(format!("{checkout}/{path}")),
            (path, _) => Some(path.to_owned()),
        })
        .collect();
    locations.join(" or ")
}

/// The repository and the path or chart of each source of the Application.
pub(crate) fn describe_sources(app: &App) -> String {
    let describe = |source: &AppSource| {
        let repository = redacted(&source.repo);
        match (&*source.path, &*source.chart) {
            ("", "") => None,
            ("", chart) => Some(format!("the values of chart {chart} of {repository}")),
            (path, _) => Some(format!("{path} of {repository}")),
        }
    };
    let sources: Vec<String> = app.sources.iter().filter_map(describe).collect();
    sources.join(" or ")
}

/// The field that differs. `kind` stands for the whole object.
fn changed_field(drift: Drift) -> FieldPath {
    FieldPath::of(match drift {
        Drift::Field(_, path) => path,
        Drift::Size => &["spec", "resources", "requests", "storage"],
        Drift::RestartAnnotation => &["spec", "template", "metadata", "annotations"],
        Drift::Missing(_) | Drift::None => &["kind"],
    })
}

/// The same change in the manifests at `path`. `None` if Git cannot express it.
fn git_way(drift: Drift, field: GitField, path: &str) -> Option<ImpactLine> {
    const RESTART: &str = "a new annotation on the pod template in {} also restarts the rollout";
    let (instructions, brief) = match drift {
        _ if path.is_empty() => return None,
        Drift::Missing(_) => (
            "remove it from {}, push, sync with prune".into(),
            "to delete it for good, remove it from {}",
        ),
        Drift::Field(field, _) => (
            format!("change {field} in {{}}, push, let Argo CD sync"),
            "to make it last, change {}",
        ),
        Drift::Size => (
            "change the size in {}, push, let Argo CD sync".into(),
            "change the size in {}",
        ),
        Drift::RestartAnnotation => (RESTART.into(), RESTART),
        Drift::None => return None,
    };
    let mut line = ImpactLine::new(ImpactLevel::Git, instructions.replace("{}", path))
        .with_brief(brief.replace("{}", path))
        .with_git_path(&instructions, path);
    line.first_view.is_detail = matches!(drift, Drift::RestartAnnotation);
    line.git_way = Some(GitWay {
        instructions,
        brief,
        fields: vec![field],
    });
    Some(line)
}
