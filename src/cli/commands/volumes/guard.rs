//! `redbutton volumes guard`: has the API server refuse to lose a volume, or takes that away.

use clap::Args;

use crate::{
    cli::{
        confirm::{self, make_operation},
        guard_in_git, unattended,
        volume_operation::{plan_ways, read},
    },
    context::Ctx,
    gate::{
        OperationPlan,
        operation::{Operation, keep::cluster},
    },
    insight::volumes::{
        guard::{Guard, holder},
        keeping::class::describe_classes,
    },
    output::{
        exit::Exit,
        print::{complain, say},
        terminal::at_terminal,
    },
    snapshot::Snapshot,
    text::clean,
};

/// Options of `volumes guard`.
#[derive(Debug, Args)]
pub(super) struct GuardArgs {
    /// Take the guard away. Kept volumes stay kept
    #[arg(long)]
    remove: bool,
    /// Do not ask for the confirmation
    #[arg(short, long)]
    yes: bool,
}

pub(super) async fn run(args: &GuardArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    let snapshot = read(ctx).await?;
    let inventory = &snapshot.inventory;
    let operation = if args.remove {
        Operation::UNGUARD_VOLUMES
    } else {
        Operation::GUARD_VOLUMES
    };
    let exit = match plan_ways(ctx, &snapshot, operation, &[cluster(inventory)]) {
        Ok(mut plans) => match holder(inventory) {
            Some(app) if args.remove || Guard::of(inventory) != Guard::Holds => {
                return with_git(args, ctx, &snapshot, plans.remove(0), app.meta.name()).await;
            }
            _ => make_operation(ctx, &snapshot, plans.remove(0), args.yes).await,
        },
        Err(exit) => exit,
    };
    let was_tried =
        ctx.read_only(&inventory.identity.context).is_none() && (args.yes || at_terminal());
    if exit == Exit::Critical && !args.remove && was_tried {
        for remedy in describe_classes(inventory) {
            complain!("Without the guard, {}.", clean(&remedy));
        }
    }
    Ok(exit)
}

/// Changes Git first, because Argo CD would undo a change that only the cluster has.
async fn with_git(
    args: &GuardArgs,
    ctx: &Ctx,
    snapshot: &Snapshot,
    plan: OperationPlan,
    app: &str,
) -> Result<Exit, Exit> {
    let not_done = |reason: String, exit| {
        complain!("redbutton: the guard was not changed: {}", clean(&reason));
        exit
    };
    let tried = unattended::try_out(ctx, snapshot, &ctx.rules()?, plan.clone()).await;
    let (_, change) = tried.map_err(|err| not_done(err.to_string(), Exit::Critical))?;
    if !args.yes {
        confirm::print(change.summary());
    }
    let app = clean(app);
    complain!("Application {app} deploys the guard, so the change is committed and pushed first.");
    confirm::answer(&change, args.yes).map_err(|err| not_done(err.to_string(), err.exit()))?;
    let placed = if args.remove {
        guard_in_git::take_out(ctx).await
    } else {
        guard_in_git::put(ctx).await
    };
    let in_git = match placed {
        Ok(placed) => {
            say!("{}", clean(&placed.to_string()));
            Exit::Healthy
        }
        Err(err) if args.remove => {
            let reason = format!("{err}. Once Argo CD no longer finds it in Git, run this again");
            return Err(not_done(reason, Exit::Critical));
        }
        Err(err) => {
            let reason = err.to_string();
            complain!(
                "redbutton: Git keeps the former guard, which Argo CD may restore: {}",
                clean(&reason)
            );
            Exit::Warnings
        }
    };
    Ok(in_git.max(make_operation(ctx, snapshot, plan, true).await))
}
