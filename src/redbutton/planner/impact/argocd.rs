//! What a change of an application does, as far as it is known before it is tried.

use super::{ImpactContext, of_data};
use crate::{
    domain::{App, AppResource, AppVia, Deployed, Kind, Object, SyncStatus, Text, short_revision},
    redbutton::{
        Fact, Plan, SyncOptions, Tier, Unsaved, Verb, Weight,
        planner::argocd::{names, reference},
    },
};

/// Ends the line on what automatic sync was set to do.
pub(in crate::redbutton) const KEPT: &str = "set for when it is on again";

/// Adds what a plan does to an application.
pub(super) fn of(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App) {
    match plan.verb {
        Verb::Refresh | Verb::HardRefresh => {
            let text = "Argo CD compares it with Git again; automatic sync acts on what it finds";
            let several =
                "are compared with Git again; automatic sync acts on what Argo CD finds there";
            let fact = Fact::new(Weight::Plain, text);
            plan.impact.push(fact.of_several(several));
        }
        Verb::Sync(options) => of_sync(plan, cx, app, options),
        Verb::Terminate => of_end(plan, app),
        Verb::Rollback(id) => of_rollback(plan, app, id),
        Verb::AutoSync(on) => of_switch(plan, cx, app, on),
        Verb::ApproveDeletion | Verb::Delete { alone: false } => of_deletion(plan, cx, app),
        Verb::Delete { alone: true } => {
            let text = "only the application goes: what it manages stays, and nothing syncs it";
            plan.fact(Weight::Caution, text);
        }
        _ => return,
    }
    if let Some(error) = app.error() {
        let text = format!("{}: {}", error.kind, error.message);
        plan.fact(Weight::Caution, text);
    }
    let bypasses = matches!(plan.verb, Verb::Sync(_) | Verb::Rollback(_));
    if app.via == AppVia::Kubernetes && bypasses {
        plan.fact(Weight::Unknown,
            "done to its Kubernetes object: Argo CD's own rights and sync windows are not asked, and could not be looked at",
        );
    }
}

fn of_sync(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App, options: SyncOptions) {
    let chosen = plan.apps.resources.clone();
    let meant: Vec<&AppResource> = if chosen.is_empty() {
        app.resources.iter().collect()
    } else {
        chosen.iter().collect()
    };
    if options.dry_run {
        plan.fact(Weight::Plain, "a dry run: nothing in the cluster changes");
    }
    plan.fact(Weight::Plain, applied(app, &meant));
    of_pruning(plan, cx, app, &meant, options);
    of_hooks(plan, app, chosen.is_empty());
    if options.dry_run {
        return;
    }
    if options.force {
        plan.fact(
            Weight::Loss,
            "what cannot be patched is deleted and made anew: its pods stop meanwhile",
        );
        for one in differing(&meant) {
            of_lost(plan, cx, app, one);
        }
    }
    if options.replace {
        plan.fact(
            Weight::Loss,
            "objects are replaced: fields that were set in the cluster alone are lost",
        );
    }
    own_options(plan, app);
}

/// Resources that Git names and that are not as it says.
fn differing<'a>(meant: &[&'a AppResource]) -> impl Iterator<Item = &'a AppResource> {
    let differs = |one: &&AppResource| one.sync == SyncStatus::OutOfSync && !one.prune && !one.hook;
    meant.iter().copied().filter(differs)
}

/// What a sync of these resources applies.
fn applied(app: &App, meant: &[&AppResource]) -> String {
    let named = meant.iter().filter(|one| !one.prune && !one.hook).count();
    let only_differing = app
        .sync_options
        .iter()
        .any(|option| **option == *"ApplyOutOfSyncOnly=true");
    match (differing(meant).count(), named) {
        (0, _) if only_differing => "nothing differs from Git, so nothing is applied".to_owned(),
        (0, 1) => "it does not differ from Git, and is applied again".to_owned(),
        (0, all) => format!("none of {all} differs from Git; all {all} are applied again"),
        (count, all) => {
            let applied = match all {
                1 => "it is applied".to_owned(),
                _ if only_differing => "only what differs is applied".to_owned(),
                all => format!("all {all} are applied"),
            };
            let differ = if count == 1 { "differs" } else { "differ" };
            let names = names(differing(meant));
            format!("{count} of {all} {differ} from Git: {names}; {applied}")
        }
    }
}

/// Hooks run where the whole application is synced.
fn of_hooks(plan: &mut Plan, app: &App, is_whole: bool) {
    let hooks = || app.resources.iter().filter(|one| one.hook);
    if !is_whole {
        plan.fact(
            Weight::Caution,
            "a sync of chosen resources runs no hooks and makes no entry to roll back to",
        );
    } else if hooks().next().is_some() {
        plan.fact(Weight::Caution, format!("hooks run: {}", names(hooks())));
    }
}

fn of_pruning(
    plan: &mut Plan,
    cx: &ImpactContext<'_>,
    app: &App,
    meant: &[&AppResource],
    options: SyncOptions,
) {
    let going = || meant.iter().copied().filter(|one| one.prune && !one.hook);
    let count = going().count();
    let (is, them) = if count == 1 {
        ("is", "it")
    } else {
        ("are", "them")
    };
    let is_deleted = if options.dry_run { "would be" } else { is };
    if count == 0 && options.prune {
        plan.fact(Weight::Plain, "there is nothing to prune now");
    } else if options.prune {
        let text = format!(
            "{count} {is_deleted} deleted, for Git no longer names {them}: {}",
            names(going())
        );
        let weight = if options.dry_run {
            Weight::Caution
        } else {
            Weight::Loss
        };
        plan.fact(weight, text);
        if !options.dry_run {
            pruned(plan, cx, app, going());
        }
    } else if count > 0 && app.auto_sync.is_none_or(|auto| !auto.prune) {
        let text = format!(
            "{count} {is} not deleted, though Git no longer names {them}: {}",
            names(going())
        );
        plan.fact(Weight::Plain, text);
    } else if count > 0 {
        let text = format!(
            "automatic sync deletes by itself what Git no longer names: {}",
            names(going())
        );
        plan.fact(Weight::Caution, text);
    }
}

/// The application's own options that make a sync hurt.
fn own_options(plan: &mut Plan, app: &App) {
    let hard: Vec<&str> = app
        .sync_options
        .iter()
        .map(|option| &**option)
        .filter(|option| matches!(*option, "Force=true" | "Replace=true"))
        .collect();
    if !hard.is_empty() {
        let text = format!("the application itself asks for {}", hard.join(", "));
        plan.fact(Weight::Caution, text);
        plan.at_least(Tier::Destroy);
    }
}

/// What an application loses once its deletion is approved: all that it manages where it is deleted
/// itself, else what a sync waits to prune.
fn of_deletion(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App) {
    let is_whole = app.meta.deleting.is_some() || plan.verb != Verb::ApproveDeletion;
    let going = || {
        let all = app.resources.iter().filter(|one| !one.hook);
        // Argo CD leaves definitions, for all objects of their kind would go with them
        all.filter(move |one| one.prune || (is_whole && &*one.kind != "CustomResourceDefinition"))
    };
    let text = match going().count() {
        0 => "Argo CD deletes whatever waits for this; what that is, it does not tell".to_owned(),
        1 => format!("Argo CD deletes {}", names(going())),
        count => format!("Argo CD deletes {count} resources: {}", names(going())),
    };
    plan.fact(Weight::Loss, text);
    for one in going() {
        of_lost(plan, cx, app, one);
    }
}

/// What goes with what is pruned.
fn pruned<'a>(
    plan: &mut Plan,
    cx: &ImpactContext<'_>,
    app: &App,
    going: impl Iterator<Item = &'a AppResource>,
) {
    for one in going.filter(|one| one.prune) {
        of_lost(plan, cx, app, one);
    }
}

/// What a resource takes with it when it is deleted.
fn of_lost(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App, one: &AppResource) {
    match Kind::parse(&one.kind) {
        // the claim of a DataVolume has its name
        Some(Kind::Claim | Kind::DataVolume) => {
            of_claim(plan, cx, app, (&one.namespace, &one.name));
        }
        Some(Kind::Vm) => of_machine(plan, cx, app, one),
        Some(Kind::Namespace) => {
            of_content(plan, one);
            if !app.deploys_beside_itself() {
                return of_unseen(plan, &format!("namespace {}", one.name));
            }
            for claim in cx.inventory.claims.in_namespace(&one.name) {
                of_data(plan, cx, claim);
            }
        }
        Some(Kind::Volume) => of_content(plan, one),
        _ if &*one.kind == "CustomResourceDefinition" => of_content(plan, one),
        _ => {}
    }
}

fn of_content(plan: &mut Plan, one: &AppResource) {
    plan.at_least(Tier::Catastrophe);
    let (kind, name) = (&one.kind, &one.name);
    let text = format!("{kind} {name}: everything that lives in it goes too");
    plan.fact(Weight::Loss, text);
}

/// The disks that a machine made for itself go with it.
fn of_machine(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App, one: &AppResource) {
    match cx.inventory.object(&reference(one)) {
        Some(Object::Vm(vm)) if app.deploys_beside_itself() => {
            for disk in &vm.data_volumes {
                of_claim(plan, cx, app, (&one.namespace, disk));
            }
        }
        _ => of_unseen(plan, &format!("machine {}", one.name)),
    }
}

/// A claim of this name may be there in this cluster too, and have nothing to do with the one that goes.
fn of_claim(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App, (namespace, name): (&Text, &Text)) {
    let claim = cx.inventory.claims.find(namespace, name);
    match claim.filter(|_| app.deploys_beside_itself()) {
        Some(claim) => of_data(plan, cx, claim),
        None => of_unseen(plan, &format!("claim {name}")),
    }
}

/// What is lost with something that the inventory does not have cannot be told, nor who has a copy.
fn of_unseen(plan: &mut Plan, what: &str) {
    plan.require_override(Unsaved::Lost);
    let text = format!("{what}: its data and backups cannot be looked at from here");
    plan.fact(Weight::Loss, text);
}

fn of_end(plan: &mut Plan, app: &App) {
    let under_way = app.operation.as_ref().map_or_else(
        || "an operation is filed and not begun".to_owned(),
        |one| format!("under way: {} {}", one.phase.as_str(), one.message),
    );
    plan.fact(Weight::Plain, under_way);
    plan.fact(
        Weight::Caution,
        "what it applied so far stays as it is; hooks that run are deleted",
    );
    if app.auto_sync.is_some() {
        plan.fact(
            Weight::Caution,
            "automatic sync is on: it may begin again by itself",
        );
    }
}

fn of_rollback(plan: &mut Plan, app: &App, id: i64) {
    let short = |past: &Deployed| short_revision(&past.revision);
    let Some(at) = app.history.iter().position(|past| past.id == id) else {
        return;
    };
    let past = &app.history[at];
    let when = past
        .at
        .map_or_else(String::new, |at| format!(" of {}", at.strftime("%F %R")));
    let text = format!(
        "the cluster becomes what revision {}{when} says",
        short(past)
    );
    plan.fact(Weight::Caution, text);
    let since: Vec<String> = app.history[at + 1..].iter().map(short).collect();
    if !since.is_empty() {
        let text = format!("deployed since, and undone: {}", since.join(", "));
        plan.fact(Weight::Loss, text);
    }
    if app
        .sources
        .first()
        .is_some_and(|source| source.path != past.path)
    {
        let text = format!("then it came from {}, now from {}", past.path, app.path());
        plan.fact(Weight::Caution, text);
    }
    plan.fact(Weight::Caution,
        "it is out of sync with Git afterwards: revert there too, or the next sync brings the new one back",
    );
    plan.fact(
        Weight::Unknown,
        "what newer versions did to their data is not undone",
    );
}

fn of_switch(plan: &mut Plan, cx: &ImpactContext<'_>, app: &App, on: bool) {
    if !on {
        let auto = app.auto_sync.unwrap_or_default();
        plan.fact(
            Weight::Caution,
            "commits and drift wait until somebody syncs",
        );
        let kept = match (auto.prune, auto.self_heal) {
            (true, true) => "prune and self-heal stay",
            (true, false) => "prune stays",
            (false, true) => "self-heal stays",
            (false, false) => return,
        };
        return plan.fact(Weight::Plain, format!("{kept} {KEPT}"));
    }
    let auto = app.resting_sync.unwrap_or_default();
    let differing = || {
        app.resources
            .iter()
            .filter(|one| one.sync == SyncStatus::OutOfSync && !one.prune)
    };
    let count = differing().count();
    if count > 0 {
        let text = format!(
            "what differs from Git is applied at once: {}",
            names(differing())
        );
        plan.fact(Weight::Caution, text);
    }
    if auto.self_heal {
        plan.fact(
            Weight::Plain,
            "self-heal is set: it reverts changes made in the cluster",
        );
    }
    let going = || app.resources.iter().filter(|one| one.prune && !one.hook);
    if auto.prune && going().count() > 0 {
        plan.at_least(Tier::Destroy);
        let text = format!(
            "prune is set: what Git no longer names is deleted at once: {}",
            names(going())
        );
        plan.fact(Weight::Loss, text);
        pruned(plan, cx, app, going());
    } else if auto.prune {
        plan.fact(Weight::Plain, "prune is set: what goes from Git is deleted");
    }
}
