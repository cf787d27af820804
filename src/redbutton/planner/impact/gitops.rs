//! Describes how Argo CD reacts to a manual change, and how to make the change in Git.

use super::context::ImpactContext;
use crate::{
    domain::{App, AppSource, Kind, Meta, ObjectRef, SyncStatus, edit::FieldPath, redacted},
    insight::vm_fate::{VmRequest, strategy_after},
    redbutton::{
        GitField, GitWay, ImpactLevel, ImpactLine, OperationPlan,
        operation::{Operation, VmOperation, spec::Drift},
    },
};

/// Argo CD's default reconciliation interval in minutes.
const RECONCILE_MINUTES: u32 = 3;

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
    let Some(app) = cx.inventory.app_above(kind, meta) else {
        return;
    };
    let manages_directly = !cx.inventory.apps_managing(kind, meta).is_empty();
    let is_drift = !keeps_run_strategy(plan.operation, cx, kind, meta);
    let drift = if is_drift {
        plan.operation.spec().drift
    } else {
        Drift::None
    };
    if manages_directly {
        let differs = app.resources.iter().any(|resource| {
            resource.sync == SyncStatus::OutOfSync
                && (&*resource.kind, &resource.namespace, &resource.name)
                    == (kind, &meta.key.namespace, &meta.key.name)
        });

        let (weight, reaction_text) = reaction(drift, app, differs);
        let text = format!(
            "Argo CD app {} manages this{reaction_text}",
            app.meta.key.name
        );
        let plural = format!("are managed by Argo CD{reaction_text}");
        let fact = ImpactLine::new(weight, text).with_plural(plural);
        if is_drift && app.auto_sync.is_some_and(|auto| auto.self_heal) {
            let object = ObjectRef::new(kind, &meta.key.namespace, &meta.key.name);
            plan.details.self_heal_apps.insert(object, app.reference());
        }
        plan.impact.push(fact);
    }
    let path = manifest_location(cx, app);
    if let Some(instructions) =
        git_instructions(drift).filter(|_| manages_directly && !path.is_empty())
    {
        let mut fact = ImpactLine::new(ImpactLevel::Git, instructions.replace("{}", &path));
        fact.git_way = Some(GitWay {
            instructions: instructions.clone(),
            fields: vec![GitField {
                object: ObjectRef::new(kind, &meta.key.namespace, &meta.key.name),
                path: changed_field(drift),
                sources: describe_sources(app),
            }],
        });
        plan.impact.push(fact.with_git_path(instructions, &path));
    }
}

/// Describes how an Application reacts when a field of one of its objects is changed by hand.
pub(in crate::redbutton) fn of_changed_field(app: &App, drift: Drift) -> ImpactLine {
    let (weight, reaction) = reaction(drift, app, false);
    let name = &app.meta.key.name;
    ImpactLine::new(weight, format!("Argo CD app {name} manages this{reaction}"))
}

/// Describes how the Application reacts to the change. `differs` means that the object is already
/// out of sync.
fn reaction(drift: Drift, app: &App, differs: bool) -> (ImpactLevel, String) {
    let within = format!(
        "within seconds of detecting it, in about {RECONCILE_MINUTES} minutes at the latest"
    );
    let heals = app.auto_sync.map(|auto| auto.self_heal);
    let effect = match (drift, heals) {
        (Drift::None | Drift::RestartAnnotation, _) => {
            return (ImpactLevel::Plain, "; this change causes no drift".into());
        }
        (Drift::Toggle(field, _), _) if differs => {
            let text = format!(
                ", and it differs from Git now: if the difference is {field}, this restores the value in Git"
            );
            return (ImpactLevel::Plain, text);
        }
        (Drift::Size, _) => {
            "a PVC cannot shrink, so the app stays OutOfSync until Git has the new size".into()
        }
        (Drift::Missing(object), Some(true)) => format!("self-heal recreates {object} {within}"),
        (Drift::Field(field, _) | Drift::Toggle(field, _), Some(true)) => {
            format!("self-heal reverts {field} {within}, if Git sets it")
        }
        (Drift::Missing(_), Some(false)) => "without self-heal: the next sync recreates it".into(),
        (Drift::Field(field, _) | Drift::Toggle(field, _), Some(false)) => {
            format!("without self-heal: the next sync reverts {field}, if Git sets it")
        }
        (Drift::Missing(_), None) => {
            "the app is OutOfSync until the next sync, which recreates it".into()
        }
        (Drift::Field(field, _) | Drift::Toggle(field, _), None) => {
            format!(
                "the app may be OutOfSync afterwards; the next sync reverts {field}, if Git sets it"
            )
        }
    };
    (ImpactLevel::Caution, format!(": {effect}"))
}

/// The path or chart of the Application's manifests.
fn manifest_location(cx: &ImpactContext<'_>, app: &App) -> String {
    let checkout = cx.profile.git.checkout.trim_end_matches('/');
    let is_checked_out = |repo: &str| {
        let normalize = |text: &str| {
            text.trim_end_matches('/')
                .trim_end_matches(".git")
                .to_owned()
        };
        !checkout.is_empty() && normalize(repo) == normalize(&cx.profile.git.repository)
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
        Drift::Field(_, path) | Drift::Toggle(_, path) => path,
        Drift::Size => &["spec", "resources", "requests", "storage"],
        Drift::RestartAnnotation => &["spec", "template", "metadata", "annotations"],
        Drift::Missing(_) | Drift::None => &["kind"],
    })
}

/// The same change in Git, with `{}` for the path. `None` if Git cannot express it.
fn git_instructions(drift: Drift) -> Option<String> {
    Some(match drift {
        Drift::Missing(_) => "remove it from {}, push, sync with prune".into(),
        Drift::Field(field, _) | Drift::Toggle(field, _) => {
            format!("change {field} in {{}}, push, let Argo CD sync")
        }
        Drift::Size => "change the size in {}, push, let Argo CD sync".into(),
        Drift::RestartAnnotation => {
            "a new annotation on the pod template in {} also restarts the rollout".into()
        }
        Drift::None => return None,
    })
}
