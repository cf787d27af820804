//! Who keeps an object as Git says, what that does to a change by hand, and the way through Git.

use super::ImpactContext;
use crate::{
    domain::{App, Meta, SyncStatus},
    redbutton::{Fact, Plan, Verb, Weight},
};

/// Minutes between two comparisons of Argo CD where nothing tells it of a change (its default).
const COMPARES: u32 = 3;

/// What Argo CD makes of a change by hand.
enum Drift {
    /// Its own object went away: it is made anew.
    Gone,
    /// A field that Git may name differs.
    Field(&'static str),
    /// The same of one that has two values only: what is not as Git says becomes so.
    Switch(&'static str),
    /// A size that cannot be taken back.
    Size,
    /// Nothing that Git names.
    None,
}

const fn drift(verb: Verb) -> Drift {
    match verb {
        verb if verb.takes_away() => Drift::Gone,
        Verb::Scale(_) => Drift::Field("the number of replicas"),
        Verb::Expand(_) => Drift::Size,
        Verb::Suspend | Verb::Resume => Drift::Switch("the field suspend"),
        Verb::Start | Verb::Stop => Drift::Switch("the run strategy"),
        Verb::Cordon | Verb::Uncordon | Verb::Drain => Drift::Switch("the field unschedulable"),
        _ => Drift::None,
    }
}

/// Adds who keeps it so.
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
        plan.impact.push(Fact::new(weight, text).of_several(common));
    }
    let place = place(cx, app);
    if let Some(way) = way(plan.verb).filter(|_| own && !place.is_empty()) {
        let fact = Fact::new(Weight::Git, way.replace("{}", &place));
        plan.impact.push(fact.in_git(way, &place));
    }
}

/// What the application does against the change; `differs` says that the object is not as in Git now.
fn held(verb: Verb, app: &App, differs: bool) -> (Weight, String) {
    let within = format!("within seconds of seeing it, in about {COMPARES} minutes at the latest");
    let heals = app.auto_sync.map(|auto| auto.self_heal);
    let does = match (drift(verb), heals) {
        (Drift::None, _) => {
            return (Weight::Plain, "; for it this is no drift".into());
        }
        (Drift::Switch(field), _) if differs => {
            let text =
                format!(", and differs from Git now: if by {field}, this puts back what Git says");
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
            format!("self-heal reverts {field} {within}, if Git names it")
        }
        (Drift::Gone, Some(false)) => "without self-heal: the next sync recreates it".into(),
        (Drift::Field(field) | Drift::Switch(field), Some(false)) => {
            format!("without self-heal: the next sync reverts {field}, if Git names it")
        }
        (Drift::Gone, None) => {
            "the app is OutOfSync until somebody syncs, which recreates it".into()
        }
        (Drift::Field(field) | Drift::Switch(field), None) => {
            format!(
                "the app may be OutOfSync afterwards; the next sync reverts {field}, if Git names it"
            )
        }
    };
    (Weight::Caution, format!(": {does}"))
}

/// Where its manifests are: a path, or a chart.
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

/// The same through Git, with `{}` for the place; nothing where Git does not say it.
fn way(verb: Verb) -> Option<String> {
    Some(match drift(verb) {
        Drift::Gone => "take it out of {}, push, sync with prune".into(),
        Drift::Field(field) | Drift::Switch(field) => {
            format!("change {field} in {{}}, push, let Argo CD sync")
        }
        Drift::Size => "change the size in {}, push, let Argo CD sync".into(),
        Drift::None if verb == Verb::Restart => {
            "a new annotation of the pod template in {} rolls it out as well".into()
        }
        Drift::None => return None,
    })
}
