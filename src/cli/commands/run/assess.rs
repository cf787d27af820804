//! Finds out what the command of `redbutton run` does, with the same result as the console.

use crate::{
    changes::{
        git_way,
        replan::{self, ServerPlanner},
        writer::{DryRunError, WriteConnection},
    },
    check::assess_command,
    context::{Ctx, subprocess::resolve_context},
    gate::{
        Change, DryRun, ImpactLevel, ImpactLine, OperationPlan, Refusal, Rules, Stop,
        command::{Assessment, Classification, TypedCommand},
    },
    inventory::{Inventory, NO_CLUSTER},
    output::print::complain,
    snapshot::{Snapshot, gather, gather_cluster},
    sources::kube::FreshReadError,
    stores::keeping::choice_of,
};

/// The reason why a command must not run.
#[derive(Debug, thiserror::Error)]
pub(super) enum AssessError {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error(transparent)]
    DryRun(#[from] DryRunError),
    #[error(transparent)]
    Unread(#[from] FreshReadError),
}

/// Whether the cluster is read for a command: it has a plan, can reach data, or may stop a pod there.
pub(super) fn reads_cluster(ctx: &Ctx, classification: &Classification) -> bool {
    let has_cluster =
        || ctx.globals.dump.is_some() || matches!(resolve_context(ctx, None), Ok(Some(_)));
    Assessment::reads_cluster(classification)
        || (Assessment::may_stop_pods(classification) && has_cluster())
}

/// Computes the impact.
///
/// # Errors
/// The reason why the command must not run.
pub(super) async fn assess(
    ctx: &Ctx,
    rules: &Rules,
    classification: &Classification,
) -> Result<(Change<TypedCommand>, Option<Snapshot>), AssessError> {
    let reads_cluster = reads_cluster(ctx, classification);
    let mut snapshot = if reads_cluster {
        complain!("redbutton: reading the cluster to assess the impact …");
        if Assessment::reads_cluster(classification) {
            gather(ctx).await.ok()
        } else {
            gather_cluster(ctx).await.ok()
        }
    } else {
        None
    };
    if let Some(snapshot) = &mut snapshot {
        complete(ctx, snapshot, classification).await?;
    }
    let mut nothing = Inventory::new();
    if reads_cluster && snapshot.is_none() {
        nothing.set_keeping(choice_of(ctx));
    }
    let inventory = snapshot.as_ref().map_or(&nothing, |read| &read.inventory);
    let reader = snapshot.as_ref().and_then(|read| read.reader());
    let found = assess_command(ctx, reader, inventory, classification, ctx.now()).await;
    if let Some(refusal @ Refusal::Elsewhere(..)) = found.refusal() {
        return Err(refusal.clone().into());
    }
    let is_final =
        !found.needs(classification).confirmation && !found.depends_on_preflight(classification);
    let reaches_data = found.data().reaches_data();
    let mut git_ways = Vec::new();
    let assessment = match (found, &snapshot) {
        (Assessment::Planned(plan), Some(snapshot)) if !is_final => {
            let plan = refreshed(ctx, snapshot, rules, *plan)
                .await?
                .with_rules(rules);
            git_ways = git_way::look_up(ctx, snapshot.reader(), inventory, &plan.git_ways()).await;
            Assessment::Planned(Box::new(plan))
        }
        (Assessment::Planned(plan), None) if reaches_data => {
            Assessment::Planned(Box::new(plan.with_rules(rules)))
        }
        (Assessment::Planned(_), _) => Assessment::unknown(),
        (unplanned, _) => unplanned.with_rules(rules),
    };
    let mut change = change_of(ctx, classification, assessment);
    change.complete_git_ways(git_ways);
    if reads_cluster && snapshot.is_none() {
        let text = "the cluster could not be read, so the impact is not known";
        change.add_note(ImpactLine::new(ImpactLevel::Unknown, text));
    }
    for note in unread_notes(inventory) {
        change.add_note(note);
    }
    Ok((change, snapshot))
}

/// Returns a line of the dialog for everything that could not be read.
pub(super) fn unread_notes(inventory: &Inventory) -> Vec<ImpactLine> {
    let record = inventory.read_record();
    let lines = record
        .lines()
        .into_iter()
        .map(|line| format!("not read: {line}"));
    let no_cluster = (!inventory.has_cluster()).then(|| NO_CLUSTER.to_owned());
    let all = lines.chain(record.dump_gap).chain(no_cluster);
    all.map(|text| ImpactLine::new(ImpactLevel::Unknown, text))
        .collect()
}

/// Describes a command for the gate.
pub(super) fn change_of(
    ctx: &Ctx,
    classification: &Classification,
    assessment: Assessment,
) -> Change<TypedCommand> {
    let context = ctx.globals.context.as_deref().unwrap_or_default();
    let command = TypedCommand {
        classification: classification.clone(),
        assessment,
    };
    command.into_change(context, None, DryRun::None)
}

/// Returns the plan of an Argo CD command for the newest commit, pinned to that commit if possible, or
/// that of a guest with what its preflight found.
async fn refreshed(
    ctx: &Ctx,
    snapshot: &Snapshot,
    rules: &Rules,
    mut plan: OperationPlan,
) -> Result<OperationPlan, DryRunError> {
    let has_guests = plan.targets.iter().any(|target| target.object.is_guest());
    if !plan.operation.deploys() && !has_guests {
        return Ok(plan);
    }
    let connection = WriteConnection::of(ctx, &plan, None, Stop::default()).await?;
    let planner = ServerPlanner::of(ctx, snapshot, rules);
    loop {
        let result = connection.writer().preflight(&mut plan, &planner).await;
        match (
            plan.revised(&snapshot.inventory, &ctx.profile, ctx.now()),
            result,
        ) {
            (Some(revised), _) => plan = revised,
            (None, result @ (DryRun::Refused(_) | DryRun::Unknown(_))) => {
                return Err(DryRunError::Failed(result));
            }
            (None, _) => return Ok(plan),
        }
    }
}

/// Completes a snapshot with what a command rests on: the objects that new pods need, and the lists
/// that the cluster has not answered.
pub(super) async fn complete(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    classification: &Classification,
) -> Result<(), FreshReadError> {
    let inventory = &snapshot.inventory;
    let assessment = Assessment::of(classification, inventory, &ctx.profile, snapshot.now);
    let mut basis = assessment.basis(classification, inventory);
    basis.lists.retain(|(kind, _)| !inventory.is_listed(kind));
    basis.objects.clear();
    replan::refresh(ctx, snapshot.reader(), &mut snapshot.inventory, basis)
        .await
        .map(drop)
}
