//! Describes how Argo CD reacts to a manual change, and how to make the change in Git.

use super::ImpactContext;
use crate::{
    domain::{App, Meta, ObjectRef, SyncStatus},
    redbutton::{Fact, Plan, Verb, Weight},
};

/// Argo CD's default reconciliation interval in minutes.
const COMPARES: u32 = 3;

/// The drift that a manual change causes.
enum Drift {
    /// A managed object is missing.
    Gone,
    /// A field that Git may set differs.
    Field(&'static str),
    /// A field with two values differs, or matches again if it differed before.
    Switch(&'static str),
    /// A PVC size, which cannot be reverted.
    Size,
    /// Nothing that Git sets.
    None,
}

const fn drift(verb: Verb) -> Drift {
    match verb {
        verb if verb.takes_away() => Drift::Gone,
        Verb::Scale(_) => Drift::Field("the number of replicas"),
        Verb::AutoSync(_) => Drift::Field("the sync policy"),
        Verb::Expand(_) => Drift::Size,
        Verb::Suspend | Verb::Resume => Drift::Switch("the suspend field"),
        Verb::Start | Verb::Stop => Drift::Switch("the run strategy"),
        Verb::Cordon | Verb::Uncordon | Verb::Drain => Drift::Switch("the unschedulable field"),
        _ => Drift::None,
    }
}

/// Adds the Application that manages the object.
pub(super) fn of_git(plan: &mut Plan, cx: &ImpactContext<'_>, kind: &str, meta: &Meta) {
    let Some(app) = cx.inventory.app_above(kind, meta) else {
        return;
    };
    let own = !cx.inventory.apps_managing(kind, meta).is_empty();
    if own {
        let differs = app.resources.iter().any(|one| {
            one.sync == SyncStatus::OutOfSync
                && (&*one.kind, &one.namespace, &one.name)
                    == (kind, &meta.key.namespace, &meta.key.name)
        });
        let (weight, does) = held(plan.verb, app, differs);
        let text = format!("Argo CD app {} manages this{does}", app.meta.key.name);
        let common = format!("are managed by Argo CD{does}");
        let mut fact = Fact::new(weight, text).of_several(common);
        if app.auto_sync.is_some_and(|auto| auto.self_heal) {
            let object = ObjectRef::new(kind, &meta.key.namespace, &meta.key.name);
            fact = fact.healed_by(object, app.reference());
        }
        plan.impact.push(fact);
    }
    let place = place(cx, app);
    if let Some(way) = way(plan.verb).filter(|_| own && !place.is_empty()) {
        let fact = Fact::new(Weight::Git, way.replace("{}", &place));
        plan.impact.push(fact.in_git(way, &place));
    }
}

/// Describes how the Application reacts to the change. `differs` means that the object is already
/// out of sync.
fn held(verb: Verb, app: &App, differs: bool) -> (Weight, String) {
    let within = format!("within seconds of detecting it, in about {COMPARES} minutes at the latest");
    let heals = app.auto_sync.map(|auto| auto.self_heal);
    let does = match (drift(verb), heals) {
        (Drift::None, _) => {
            return (Weight::Plain, "; this change causes no drift".into());
        }
        (Drift::Switch(field), _) if differs => {
            let text =
                format!(", and it differs from Git now: if the difference is {field}, this restores the value in Git");
            return (Weight::Plain, text);
        }
        (Drift::Size, _) => {
            "a PVC cannot shrink, so the app stays OutOfSync until Git has the new size".into()
        }
        (Drift::Gone, Some(true)) => {
            let what = if verb == Verb::DeleteClaim {
                "an EMPTY PVC"
            } else {
                "the deleted object"
            };
            format!("self-heal recreates {what} {within}")
        }
        (Drift::Field(field) | Drift::Switch(field), Some(true)) => {
            format!("self-heal reverts {field} {within}, if Git sets it")
        }
        (Drift::Gone, Some(false)) => "without self-heal: the next sync recreates it".into(),
        (Drift::Field(field) | Drift::Switch(field), Some(false)) => {
            format!("without self-heal: the next sync reverts {field}, if Git sets it")
        }
        (Drift::Gone, None) => {
            "the app is OutOfSync until the next sync, which recreates it".into()
        }
        (Drift::Field(field) | Drift::Switch(field), None) => {
            format!(
                "the app may be OutOfSync afterwards; the next sync reverts {field}, if Git sets it"
            )
        }
    };
    (Weight::Caution, format!(": {does}"))
}

/// The path or chart of the Application's manifests.
fn place(cx: &ImpactContext<'_>, app: &App) -> String {
    let checkout = cx.profile.git.checkout.trim_end_matches('/');
    let ours = |repo: &str| {
        let bare = |text: &str| {
            text.trim_end_matches('/')
                .trim_end_matches(".git")
                .to_owned()
        };
        !checkout.is_empty() && bare(repo) == bare(&cx.profile.git.repository)
    };
    let places: Vec<String> = app
        .sources
        .iter()
        .filter_map(|source| match (&*source.path, &*source.chart) {
            ("", "") => None,
            ("", chart) => Some(format!("the values of chart {chart}")),
            (path, _) if ours(&source.repo) => Some(format!("{checkout}/{path}")),
            (path, _) => Some(path.to_owned()),
        })
        .collect();
    places.join(" or ")
}

/// The same change in Git, with `{}` for the path. `None` if Git cannot express it.
fn way(verb: Verb) -> Option<String> {
    Some(match drift(verb) {
        Drift::Gone => "remove it from {}, push, sync with prune".into(),
        Drift::Field(field) | Drift::Switch(field) => {
            format!("change {field} in {{}}, push, let Argo CD sync")
        }
        Drift::Size => "change the size in {}, push, let Argo CD sync".into(),
        Drift::None if verb == Verb::Restart => {
            "a new annotation on the pod template in {} also restarts the rollout".into()
        }
        Drift::None => return None,
    })
}
