//! The impact of a sync.

use super::{
    deletion::{MAY_BE_PRUNED, of_listed, of_possible, of_resources},
    deploy::{Deploy, differs, has_sync_option},
};
use crate::{
    domain::{App, AppResource, SyncStatus, counted, fate::SyncFlags},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan, SyncOptions, Tier,
        model::{
            app_preview::{Preview, REPLACE},
            stakes::Loss,
        },
        planner::{
            argocd::{is_selected, names},
            impact::context::ImpactContext,
        },
    },
};

pub(in crate::gate) fn of(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    preview: &Preview,
    options: SyncOptions,
) {
    let is_whole = plan.apps.resources.is_empty();
    let mut deploy = Deploy::new(app, preview);
    deploy
        .resources
        .retain(|resource| is_selected(&plan.apps.resources, resource));
    deploy.flags = SyncFlags {
        prune: options.prune,
        force: options.force,
        replace: options.replace,
    };
    deploy.runs_hooks = is_whole;
    if deploy.is_compared {
        let line = ImpactLine::new(ImpactLevel::Plain, describe_applied(&deploy));
        let prunes = deploy.to_prune(cx).next().is_some();
        match deploy.applied().count() {
            _ if !prunes || deploy.applied().any(differs) => plan.impact.push(line),
            0 => {}
            rest => plan.add_detail(format!("unchanged: {}", counted(rest, "other resource"))),
        }
        of_pruning(plan, cx, &deploy, options.dry_run);
    }
    let hooks = || app.resources.iter().filter(|resource| resource.hook);
    if !is_whole {
        let text = "a sync of selected resources runs no hooks and adds no history entry";
        plan.add_impact(ImpactLevel::Caution, text);
    } else if hooks().next().is_some() && !options.dry_run {
        plan.add_impact(
            ImpactLevel::Caution,
            format!("these hooks run: {}", names(hooks())),
        );
    }
    if options.dry_run {
        return of_dry_run(plan, app);
    }
    of_options(plan, app, options);
    deploy.add_deletions(plan, cx);
    plan.may_recreate |= options.force || options.replace || has_sync_option(app, REPLACE);
    let is_idle = deploy.is_compared
        && app.sync == SyncStatus::Synced
        && !plan.may_recreate
        && hooks().next().is_none();
    if is_idle && cx.targets.len() == 1 {
        plan.loss = Loss::Nothing;
        plan.undo = Some("nothing needs undoing while the cluster matches Git".into());
    }
}

fn of_dry_run(plan: &mut OperationPlan, app: &App) {
    plan.add_impact(
        ImpactLevel::Plain,
        "it is a dry run: no resource is changed",
    );
    let text = "it replaces the last operation in the Application's status";
    plan.add_impact(ImpactLevel::Caution, text);
    if app.auto_sync.is_some() {
        let text = "auto-sync counts it as an attempt, and without self-heal skips this revision";
        plan.add_impact(ImpactLevel::Caution, text);
    }
}

fn of_options(plan: &mut OperationPlan, app: &App, options: SyncOptions) {
    if options.force {
        let text = "with force, resources that cannot be patched are deleted and recreated, and their pods stop meanwhile";
        plan.add_impact(ImpactLevel::Loss, text);
    }
    if options.replace {
        let text = "objects are replaced: fields that were set only in the cluster are lost";
        plan.add_impact(ImpactLevel::Loss, text);
    }
    if has_sync_option(app, REPLACE) {
        let text = format!("the application itself sets {REPLACE}");
        plan.add_impact(ImpactLevel::Caution, text);
        plan.raise_tier(Tier::Destroy);
    }
}

fn describe_applied(deploy: &Deploy<'_>) -> String {
    let differing: Vec<&AppResource> = deploy
        .applied()
        .filter(|resource| differs(resource))
        .collect();
    let only_differing = deploy.applies_only_differing();
    match (differing.len(), deploy.applied().count()) {
        (0, total) if total == 0 || only_differing => {
            "nothing differs from Git, so nothing is applied".to_owned()
        }
        (0, 1) => "it does not differ from Git, and is applied again".to_owned(),
        (0, total) => {
            format!("none of its {total} resources differs from Git; the sync applies them again")
        }
        (count, total) => {
            let applied = if only_differing && total > 1 {
                "; only what differs is applied"
            } else {
                ""
            };
            let differ = if count == 1 { "differs" } else { "differ" };
            let names = names(differing.into_iter());
            format!("{count} of {total} resources {differ} from Git: {names}{applied}")
        }
    }
}

fn of_pruning(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    deploy: &Deploy<'_>,
    is_dry_run: bool,
) {
    let count = deploy.to_prune(cx).count();
    let is = if count == 1 { "is" } else { "are" };
    let extra = format!("no longer in Git: {}", names(deploy.to_prune(cx)));
    let prunes_itself = deploy.app.auto_sync.is_some_and(|auto| auto.prune);
    plan.prunes_nothing |= deploy.flags.prune && count == 0;
    let (level, text) = match (deploy.flags.prune, count) {
        (true, 0) if deploy.preview.pushed.is_none() => {
            (ImpactLevel::Plain, "there is nothing to prune".to_owned())
        }
        (_, 0) => return,
        (true, _) if is_dry_run => (
            ImpactLevel::Caution,
            format!("{count} would be deleted, {extra}"),
        ),
        (true, _) => return deploy.add_pruned(plan, cx),
        (false, _) if prunes_itself => (
            ImpactLevel::Caution,
            format!("auto-sync prunes what is {extra}"),
        ),
        (false, _) => (
            ImpactLevel::Plain,
            format!("{count} {is} kept, though {extra}"),
        ),
    };
    plan.add_impact(level, text);
}

/// Adds the resources that a sync waiting for approval prunes.
pub(super) fn of_approved_prune(plan: &mut OperationPlan, cx: &ImpactContext<'_>, app: &App) {
    let preview = Preview::default();
    let deploy = Deploy {
        flags: SyncFlags {
            prune: true,
            ..SyncFlags::default()
        },
        ..Deploy::new(app, &preview)
    };
    // the status compares with the newest commit, which need not be the one that waits
    let operation = app.operation.as_ref();
    if operation.is_some_and(|operation| operation.revision != app.revision) {
        let text = "which resources are pruned: the waiting sync is for a different revision than the one Argo CD compared";
        plan.add_impact(ImpactLevel::Unknown, text);
        return of_possible(plan, MAY_BE_PRUNED, |plan| {
            of_resources(plan, cx, app, deploy.without_hooks());
        });
    }
    let deleted: Vec<&AppResource> = deploy.to_prune(cx).collect();
    of_listed(plan, cx, app, &deleted);
}
