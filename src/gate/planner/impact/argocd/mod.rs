//! The impact of Argo CD actions, from the Application's last comparison with Git.

mod deletion;
mod deploy;
pub(in crate::gate) mod sync;

use super::context::ImpactContext;
use crate::{
    domain::{App, AppResource, AppVia, Deployed, SyncStatus, fate::SyncFlags, short_revision},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::{app_preview::Preview, stakes::Loss},
        planner::argocd::names,
    },
};
pub(super) use deletion::of_possible;
use deploy::{Deploy, differs};

/// Adds the impact of deleting an Application, with or without its resources.
pub(in crate::gate) fn of_deletion(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    alone: bool,
) {
    if alone {
        let text = "only the Application is deleted: its resources stay, and nothing syncs them";
        plan.add_impact(ImpactLevel::Caution, text);
    } else {
        deletion::of_app(plan, cx, app);
    }
    of_state(plan, app);
}

/// Adds what waits for an approval: a prune, or the Application's own deletion.
pub(in crate::gate) fn of_approval(plan: &mut OperationPlan, cx: &ImpactContext<'_>, app: &App) {
    if app.meta.deleting.is_none() {
        sync::of_approved_prune(plan, cx, app);
    } else {
        deletion::of_app(plan, cx, app);
    }
}

/// Ends the impact on an Application with its error, and with what cannot be checked.
pub(in crate::gate) fn of_state(plan: &mut OperationPlan, app: &App) {
    if let Some(error) = app.error() {
        let text = format!("{}: {}", error.kind, error.message);
        plan.add_impact(ImpactLevel::Caution, text);
    }

    if app.via == AppVia::Kubernetes && plan.operation.starts_sync() {
        let text = "without Argo CD's API, its RBAC and sync windows are not checked";
        plan.add_impact(ImpactLevel::Unknown, text);
    }
    // a PVC can be reached in several ways
    plan.sort();
}

/// Adds the data that a change of unknown effect can delete: that of all resources.
pub(super) fn of_unknown_change(plan: &mut OperationPlan, cx: &ImpactContext<'_>, apps: &[&App]) {
    let (which, whose) = match apps {
        [app] => (format!("application {}", app.meta.name()), "its"),
        _ => (crate::domain::counted(apps.len(), "application"), "their"),
    };
    let reason = format!(
        "the effect on {which} cannot be computed, and a sync can delete any of {whose} resources"
    );
    for app in apps {
        deletion::of_possible(plan, &reason, |plan| {
            deletion::of_resources(plan, cx, app, app.resources.iter());
            deletion::of_unlisted(plan, cx, app);
        });
    }
}

/// Whether a sync of the manifests that Argo CD last compared may delete a resource: one is to be pruned,
/// is recreated, or differs.
pub(super) fn sync_may_delete(cx: &ImpactContext<'_>, app: &App) -> bool {
    let preview = Preview::default();
    let deploy = Deploy::new(app, &preview);
    let is_pending =
        |resource: &AppResource| resource.prune || (resource.hook && &*resource.kind != "Job");
    app.sync != SyncStatus::Synced
        || !app.deploys_beside_itself()
        || app.resources.iter().any(is_pending)
        || deploy
            .applied()
            .any(|resource| deploy.fate_when_applied(cx, resource).may_delete())
}

pub(in crate::gate) fn of_refresh(plan: &mut OperationPlan, app: &App) {
    let fact = ImpactLine::new(ImpactLevel::Plain, "Argo CD compares it with Git again");
    plan.impact
        .push(fact.with_plural("are compared with Git again"));
    let Some(auto) = app.auto_sync else { return };
    let text = "if Git has a new commit, auto-sync deploys it";
    if auto.prune {
        plan.add_impact(
            ImpactLevel::Caution,
            format!("{text}, and prunes whatever is no longer in Git"),
        )
    } else {
        plan.add_impact(ImpactLevel::Plain, text)
    }
    plan.loss = Loss::Of("without a new commit, nothing is deleted");
    let undo = if auto.prune {
        "revert that commit, which brings back resources but not their data"
    } else {
        "revert that commit"
    };
    plan.undo = Some(undo.into());
}

pub(in crate::gate) fn of_termination(plan: &mut OperationPlan, app: &App) {
    let state = app.operation.as_ref().map_or_else(
        || "an operation is requested but has not started".to_owned(),
        |operation| {
            format!(
                "the sync is {}: {}",
                operation.phase.as_str(),
                operation.message
            )
        },
    );
    plan.add_detail(state);
    let text = "changes applied so far are kept; running hooks are deleted";
    plan.add_impact(ImpactLevel::Caution, text);
    if app.auto_sync.is_some() {
        plan.add_impact(
            ImpactLevel::Caution,
            "auto-sync is on and may start it again",
        );
    }
}

pub(in crate::gate) fn of_rollback(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    preview: &Preview,
    id: i64,
) {
    let short = |entry: &Deployed| short_revision(&entry.revision);
    let Some(index) = app.history.iter().position(|entry| entry.id == id) else {
        return;
    };
    let entry = &app.history[index];
    let when = entry.at.map_or_else(String::new, |at| {
        format!(" of {}", at.strftime("%F %R UTC"))
    });
    let text = format!("revision {}{when} is applied again", short(entry));
    plan.add_impact(ImpactLevel::Caution, text);
    let since: Vec<String> = app.history[index + 1..].iter().map(short).collect();
    if !since.is_empty() {
        let text = format!(
            "this takes back what was deployed since: {}",
            since.join(", ")
        );
        plan.add_impact(ImpactLevel::Loss, text);
    }
    let paths = app.sources.iter().map(|source| &*source.path);
    let paths = paths.filter(|path| !path.is_empty());
    let paths = paths.collect::<Vec<_>>().join(", ");
    if !entry.path.is_empty() && !paths.is_empty() && *entry.path != *paths {
        let text = format!(
            "its source path was {} then, and is {paths} now",
            entry.path
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
    if !preview.typed.prune {
        let text = "nothing is pruned: resources that were added since then are kept";
        plan.add_impact(ImpactLevel::Plain, text);
    }
    let text = "the app is out of sync with Git afterwards: revert there too, or the next sync undoes the rollback";
    plan.add_impact(ImpactLevel::Caution, text);
    let text = "changes that newer versions made to their data are not undone";
    plan.add_impact(ImpactLevel::Unknown, text);
    Deploy {
        flags: SyncFlags {
            prune: preview.typed.prune,
            ..SyncFlags::default()
        },
        is_compared: false,
        ..Deploy::new(app, preview)
    }
    .add_deletions(plan, cx);
}

pub(in crate::gate) fn of_auto_sync_off(plan: &mut OperationPlan, app: &App, preview: &Preview) {
    plan.add_impact(
        ImpactLevel::Caution,
        "new commits wait for a manual sync, and edits by hand stay",
    );
    let auto = app.auto_sync.unwrap_or_default();
    let (settings, stay) = match (auto.prune, auto.self_heal) {
        (true, true) => ("prune and self-heal", "stay"),
        (true, false) => ("prune", "stays"),
        (false, true) => ("self-heal", "stays"),
        (false, false) => return,
    };
    if preview.typed.drops_settings {
        let text = format!("this command also turns off {settings}");
        plan.add_impact(ImpactLevel::Caution, text);
    } else {
        let text = format!("{settings} {stay} set for when auto-sync is turned on again");
        plan.add_detail(text);
    }
}

pub(in crate::gate) fn of_auto_sync_on(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    preview: &Preview,
) {
    // a typed command may change the settings of an auto-sync that is already on
    let resting = if preview.typed.drops_settings {
        None
    } else {
        app.resting_sync
    };
    let kept = app.auto_sync.or(resting);
    let auto = kept.unwrap_or_default();
    let deploy = Deploy {
        flags: SyncFlags {
            prune: auto.prune || preview.typed.prune,
            ..SyncFlags::default()
        },
        runs_hooks: true,
        ..Deploy::new(app, preview)
    };
    let differing: Vec<&AppResource> = deploy
        .applied()
        .filter(|resource| differs(resource))
        .collect();
    if !differing.is_empty() {
        let names = names(differing.into_iter());
        let text = format!("resources that differ from Git are applied immediately: {names}");
        plan.add_impact(ImpactLevel::Caution, text);
    }
    if auto.self_heal {
        let text = "self-heal is set: it reverts changes made in the cluster";
        plan.add_impact(ImpactLevel::Plain, text);
    }
    if deploy.flags.prune && deploy.to_prune(cx).next().is_some() {
        plan.raise_tier(Tier::Destroy);
        let names = names(deploy.to_prune(cx));
        let text =
            format!("prune is set: resources no longer in Git are deleted immediately: {names}");
        plan.add_impact(ImpactLevel::Loss, text);
    } else if deploy.flags.prune {
        let text = "prune is set: whatever is removed from Git is deleted";
        plan.add_impact(ImpactLevel::Plain, text);
    }
    deploy.add_deletions(plan, cx);
}
