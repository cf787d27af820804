//! `redbutton fix`: prints, writes, commits or pushes the patch that fixes an object's problem. `init` runs it
//! too, for StorageClasses.

mod change;
mod class;
mod print;
mod problem;

use std::{num::NonZeroUsize, path::PathBuf};

use clap::{Args, ValueEnum};

use crate::{
    cli::subject,
    context::{Ctx, DEMO_CHECKOUT_ONLY},
    domain::{Kind, ObjectRef, edit::Proposal},
    fix::{
        FixError, FixSubject, Fixer,
        edits::{Assignment, ValueError},
    },
    gate::{
        Outcome,
        git::{GitChange, GitChangeError, PreparedFix},
    },
    gitops::Location,
    insight::{
        diagnosis::Runbooks,
        volumes::keeping::class::{deletes_volumes, is_left_forced},
    },
    output::{exit::Exit, print::complain},
    snapshot::{Snapshot, gather_for_diagnosis},
    sources::{config_data::SecretAccess, proxmox::HostReads},
    stores::runbooks,
};
use change::NotMade;
use print::Report;
use problem::ProblemError;

/// Options of `fix`.
#[derive(Debug, Default, Args)]
pub(crate) struct FixArgs {
    /// Object to fix: deploy/NAME, svc/NAME, pod/NAME, app/NAME or kind/namespace/name
    subject: String,
    /// Name of the object, if the subject is only a kind, as in `pvc data`
    #[arg(value_name = "NAME")]
    object_name: Option<String>,
    /// Checkout of the repository (default: the configured one, or else the current directory if
    /// it is a clone of the Application's repository)
    #[arg(long, value_name = "DIR")]
    repo: Option<PathBuf>,
    /// Pull Helm charts that are not in the checkout into the cache
    #[arg(long)]
    fetch: bool,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = Format::Diff)]
    output: Format,
    /// Change the files in the checkout
    #[arg(long, conflicts_with = "commit")]
    write: bool,
    /// Change the files and commit them; nothing is pushed
    #[arg(long)]
    commit: bool,
    /// Commit the fix and push the branch, after showing the syncs that this causes
    #[arg(long, conflicts_with = "write")]
    push: bool,
    /// Use this value in place of the proposed one, or for a limit that is absent, such as 2Gi
    #[arg(long, value_name = "V")]
    value: Option<String>,
    /// Fix the finding of this policy rule; ID:CONTAINER picks one container
    #[arg(long, value_name = "ID")]
    rule: Option<String>,
    /// Take this one of the fixes that are offered, by its number
    #[arg(long, value_name = "N")]
    choice: Option<NonZeroUsize>,
    /// Set a field, as in spec.replicas=2, or a line of a ConfigMap, as in data["app.ini"].port=80; null removes the field
    #[arg(long, value_name = "PATH=VALUE", conflicts_with_all = ["value", "rule", "choice"])]
    set: Vec<Assignment>,
    /// With --set, replace only this text within the field
    #[arg(
        long,
        value_name = "TEXT",
        requires = "set",
        allow_hyphen_values = true
    )]
    replace: Option<String>,
}

impl FixArgs {
    /// The options that print the patch of a StorageClass, and then commit or push it.
    pub(in crate::cli) fn of_class(name: &str, change: Option<GitChange>) -> Self {
        Self {
            subject: format!("sc/{name}"),
            commit: change == Some(GitChange::Commit),
            push: change == Some(GitChange::Push),
            ..Self::default()
        }
    }
}

/// Output format of the patch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    /// A unified diff that `git apply` accepts
    #[default]
    Diff,
    /// Machine-readable JSON
    Json,
}

/// The reason why the subject has no patch.
#[derive(Debug, thiserror::Error)]
enum NoPatch {
    #[error(transparent)]
    Problem(#[from] ProblemError),
    #[error(transparent)]
    Fix(#[from] FixError),
    /// No edit was proposed. The place is the one for the user to edit.
    #[error("{error}")]
    Open {
        error: FixError,
        place: Option<Box<Location>>,
    },
    #[error("--choice: expected a number from 1 to {0}")]
    Choice(usize),
    #[error("--value: {0}")]
    Value(#[from] ValueError),
}

/// Runs the command.
pub(crate) async fn run(args: &FixArgs, ctx: &Ctx, secrets: &SecretAccess) -> Exit {
    fix(args, ctx, secrets).await.unwrap_or_else(|exit| exit)
}

async fn fix(args: &FixArgs, ctx: &Ctx, secrets: &SecretAccess) -> Result<Exit, Exit> {
    let changes_files = args.write || args.commit || args.push;
    if changes_files && args.repo.is_some() && ctx.globals.demo {
        complain!("redbutton: {DEMO_CHECKOUT_ONLY}");
        return Err(Exit::Usage);
    }
    if args.push && ctx.globals.dump.is_some() {
        complain!("redbutton: --push checks a live cluster; it cannot be used with --dump");
        return Err(Exit::Usage);
    }
    let typed = subject::parse(ctx, &args.subject, args.object_name.as_deref())?;
    let runbooks = runbooks::of(ctx)?;
    let rules = ctx.rules()?;
    let mut snapshot =
        gather_for_diagnosis(&ctx.showing(HostReads::for_kind(&typed.kind)), secrets).await?;
    let fixer = Fixer::new(ctx, snapshot.reader(), args.repo.clone()).fetching(args.fetch);
    let object = subject::find(ctx, &mut snapshot, &typed).await?;
    let mut report = Report::new(object.clone());
    let committed = if args.push && args.set.is_empty() {
        Box::pin(fixer.committed_class_patch(&snapshot.inventory, &object)).await
    } else {
        None
    };
    let is_resumed = committed.is_some();
    let prepared = match committed {
        Some(fix) => Ok(fix),
        None => prepare(args, ctx, &fixer, &mut snapshot, &runbooks, &object).await,
    };
    match prepared {
        Ok(fix) => report.fix = Some(fix),
        Err(err) => report.no_patch(err),
    }
    if args.output == Format::Diff {
        report.print_patch();
    }
    let mut recreation = None;
    if args.push
        && report
            .fix
            .as_ref()
            .is_some_and(|fix| fix.proposal.recreates_class())
    {
        match class::plan(ctx, &snapshot, &rules, &object).await {
            Ok(plan) => recreation = Some(plan),
            Err(err) => report.error = Some(format!("nothing was changed: {err}")),
        }
    }
    let change = [
        (args.write, GitChange::Write),
        (args.commit || args.push, GitChange::Commit),
    ];
    let change = change
        .into_iter()
        .find(|(is_asked, _)| *is_asked && report.error.is_none());
    if let Some((fix, (_, change))) = report.fix.as_ref().zip(change) {
        let gate = fixer.gate(&snapshot.inventory, rules.clone());
        if !is_resumed {
            match change::make(ctx, &fixer, &gate, change, fix).await {
                Ok(result) => report.result = Some(result),
                Err(err) => report.error = Some(format!("nothing was changed: {err}")),
            }
        }
        let is_committed = report
            .result
            .as_ref()
            .is_some_and(|result| result.commit.is_some());
        if args.push && (is_committed || is_resumed) {
            match change::make(ctx, &fixer, &gate, GitChange::Push, fix).await {
                Ok(result) => report.push = Some(result.outcome),
                Err(NotMade::Plan(pushed @ GitChangeError::NothingToPush(_))) if is_resumed => {
                    report.push = Some(Outcome::Done(pushed.to_string()));
                }
                Err(err) => report.error = Some(format!("nothing was pushed: {err}")),
            }
        }
    }
    if let Some(plan) = recreation
        && let Some(Outcome::Done(_)) = &report.push
    {
        match class::recreate(ctx, &snapshot, &rules, plan).await {
            Ok(text) => report.recreated = Some(text),
            Err(err) => report.error = Some(err.to_string()),
        }
    }
    match args.output {
        Format::Diff => report.print_result(&snapshot.inventory),
        Format::Json => report.print_json(&snapshot.inventory),
    }
    let outcome = report.result.as_ref().map(|result| &result.outcome);
    let outcome = report.push.as_ref().or(outcome);
    Ok(snapshot.exit(match (&report.error, outcome) {
        (None, None | Some(Outcome::Done(_))) => Exit::Healthy,
        _ => Exit::Warnings,
    }))
}

async fn prepare(
    args: &FixArgs,
    ctx: &Ctx,
    fixer: &Fixer,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
) -> Result<PreparedFix, NoPatch> {
    let proposal = if args.set.is_empty() {
        let rule = args.rule.as_deref();
        let repo = args.repo.as_deref();
        let class = snapshot.inventory.classes.get(&object.key);
        let can_retain = object.kind == Kind::StorageClass.as_str()
            && class.is_some_and(|class| deletes_volumes(class) || is_left_forced(class));
        match problem::choose(ctx, fixer, snapshot, runbooks, object, rule, repo).await {
            // The policy Delete is a finding only once the user keeps volumes.
            Err(ProblemError::Nothing { .. }) if can_retain => {
                fixer.propose_retain(&snapshot.inventory, object).await?
            }
            problem => return fix_problem(args, fixer, snapshot, runbooks, &problem?).await,
        }
    } else {
        let inventory = &snapshot.inventory;
        let replaced = args.replace.as_deref();
        let proposal = fixer.propose_assignments(inventory, object, &args.set, replaced);
        snapshot
            .wait_line()
            .during("the manifest", proposal)
            .await?
    };
    Ok(patch(fixer, snapshot, with_value(args, proposal)?).await?)
}

fn with_value(args: &FixArgs, proposal: Proposal) -> Result<Proposal, ValueError> {
    match &args.value {
        Some(value) => proposal.with_value(value),
        None => Ok(proposal),
    }
}

async fn patch(
    fixer: &Fixer,
    snapshot: &Snapshot,
    proposal: Proposal,
) -> Result<PreparedFix, FixError> {
    let preparing = fixer.prepare(&snapshot.inventory, proposal);
    snapshot
        .wait_line()
        .during("the patch and its dry run", preparing)
        .await
}

/// Returns the default patch for a problem, or the one that `--choice` names.
async fn fix_problem(
    args: &FixArgs,
    fixer: &Fixer,
    snapshot: &Snapshot,
    runbooks: &Runbooks,
    problem: &FixSubject,
) -> Result<PreparedFix, NoPatch> {
    let inventory = &snapshot.inventory;
    let mut index = args.choice.map(|number| number.get() - 1);
    let proposing = fixer.propose(inventory, runbooks, problem, snapshot.now);
    let default = match snapshot
        .wait_line()
        .during("the data for a fix", proposing)
        .await
    {
        Ok(proposal) if index.is_some_and(|index| index > 0) => {
            patch(fixer, snapshot, proposal).await
        }
        Ok(proposal) => patch(fixer, snapshot, with_value(args, proposal)?).await,
        Err(error) => {
            let is_settled = args.value.is_some() && takes_value(error.options());
            index = index.or(is_settled.then_some(0));
            Err(error)
        }
    };
    let chosen = match (default, index) {
        (Ok(fix), None | Some(0)) => return Ok(fix),
        (Ok(fix), Some(index)) => match fix.proposal.alternative {
            Some(second) if index == 1 => *second,
            second => return Err(NoPatch::Choice(1 + usize::from(second.is_some()))),
        },
        (Err(error), Some(index)) if !error.options().is_empty() => {
            let options = error.options();
            options
                .get(index)
                .cloned()
                .ok_or(NoPatch::Choice(options.len()))?
        }
        (Err(error), _) => {
            let place = fixer.place_to_edit(inventory, problem, &error).await;
            let place = place.map(Box::new);
            return Err(NoPatch::Open { error, place });
        }
    };
    Ok(patch(fixer, snapshot, with_value(args, chosen.chosen())?).await?)
}

/// Whether the options differ only in their value, so that they are all the same once it is given.
fn takes_value(options: &[Proposal]) -> bool {
    options.first().is_some_and(|first| first.value().is_some())
        && options.windows(2).all(has_same_fields)
}

fn has_same_fields(pair: &[Proposal]) -> bool {
    let [first, second] = pair else {
        return true;
    };
    let [ours, theirs] = [first, second].map(|one| one.edits.iter().map(|edit| &edit.path));
    first.object == second.object && ours.eq(theirs)
}
