//! The gate's dialog for subcommands: prints a change, and asks at the terminal.

use std::{
    io::{self, BufRead, IsTerminal, Write},
    mem::take,
};

use super::volume_operation;
use crate::{
    changes::{
        replan::{self, ReplanError, ServerPlanner},
        writer::{WriteConnection, executor},
    },
    context::Ctx,
    domain::{Key, Kind, Time, redacted},
    gate::{
        Authorized, Change, Confirmation, DryRun, Executed, GateError, KeepOffer, OperationPlan,
        Origin, Outcome, Rules, Section, Stop, Summary, Topic, WorkKind, Writer,
        operation::Operation,
    },
    output::{
        exit::Exit,
        print::{complain, say},
        terminal::{at_terminal, user},
    },
    snapshot::Snapshot,
    text::{capitalized, clean, shell_words, width, wrap},
};

/// The answer that confirms a change which needs no other text.
const YES: &str = "yes";
/// The answer that prints the details, and asks again.
const DETAILS: &str = "?";

/// The answer that keeps the volumes of PVCs that are being deleted, and goes on.
const KEEP: &str = "keep";

/// Describes the way out of an override that is needed because volumes are not kept.
pub(super) fn keep_first(offer: &KeepOffer) -> String {
    match offer {
        KeepOffer::Volumes(pvcs) => {
            let pvcs: Vec<String> = pvcs.iter().map(ToString::to_string).collect();
            let command = format!("redbutton volumes keep {}", shell_words(&pvcs));
            format!("after `{}`, the data stays and can be brought back", clean(&command))
        }
        KeepOffer::All => {
            "after `redbutton volumes keep`, the data of a deleted PVC stays and can be brought back".into()
        }
    }
}

/// The reason why a change was not confirmed.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConfirmError {
    #[error("its tier is {0}, which needs a {1}confirmation, but there is no terminal")]
    NoTerminal(&'static str, &'static str),
    #[error("cannot read the confirmation: {0}")]
    Prompt(#[from] io::Error),
    #[error("the volumes were not kept")]
    NotKept(Exit),
    #[error("cancelled")]
    Cancelled,
    #[error("confirmed in less than {0} s; review the impact before you confirm")]
    TooFast(i64),
    #[error(transparent)]
    Gate(GateError),
    #[error(transparent)]
    Replan(#[from] ReplanError),
}

impl ConfirmError {
    pub(super) const fn exit(&self) -> Exit {
        match self {
            Self::NotKept(exit) => *exit,
            Self::Replan(ReplanError::Read(_)) => Exit::Unreadable,
            Self::Replan(_) | Self::NoTerminal(..) => Exit::Critical,
            Self::Prompt(_) | Self::Cancelled | Self::TooFast(_) | Self::Gate(_) => Exit::Warnings,
        }
    }
}

/// Prints the first view of a change.
pub(super) fn print(change: &Summary) {
    if change.is_destructive() {
        complain!("▲ DESTRUCTIVE OPERATION DETECTED\n");
    }
    complain!("{}\n", clean(&change.title));
    print_sections(change.first_view());
    if let Some(offer) = change.volumes.keep_offer() {
        complain!("Instead: {}.", capitalized(&keep_first(&offer)));
    }
    // nobody can ask for them
    if !at_terminal() {
        print_sections(change.details());
    }
}

fn print_sections(sections: Vec<Section>) {
    const INDENT: usize = 9;
    let columns = crossterm::terminal::size()
        .ok()
        .filter(|(columns, _)| *columns > 0 && io::stderr().is_terminal());
    for Section { topic, statements } in sections {
        let mut heading = format!("{}:", topic.heading());
        for statement in statements {
            let mut symbol = statement
                .symbol()
                .map_or_else(String::new, |symbol| format!("{symbol} "));
            // masked whole, because a secret may span two rows
            let text = redacted(clean(&statement.text));
            let inset = width(&symbol);
            let rows = match columns {
                // a command stays on one line, so that it can be copied
                Some((columns, _)) if topic != Topic::Command => wrap(
                    &text,
                    usize::from(columns).saturating_sub(INDENT + inset + 1),
                ),
                _ => vec![clean(&statement.text).into_owned()],
            };
            for row in rows {
                complain!(
                    "{:INDENT$}{:inset$}{row}",
                    take(&mut heading),
                    take(&mut symbol)
                );
            }
        }
    }
}

/// Confirms a change that was printed. `is_flagged` means that a flag stands for the confirmation, which
/// it does only where no text must be typed. Enter alone cancels.
pub(super) fn ask<W>(
    change: Change<W>,
    reason: &str,
    is_flagged: bool,
) -> Result<Authorized<W>, ConfirmError> {
    let shown = answer(&change, is_flagged)?;
    authorize(change, reason, shown)
}

/// The end of [`ask_and_plan_again`].
pub(super) enum Reviewed<W> {
    Confirmed(Box<Authorized<W>>),
    /// The second plan does more, or its volumes were kept first. It has needs of its own.
    Superseded(W),
}

/// Like [`ask`], for a change that was planned from a snapshot.
pub(super) async fn ask_and_plan_again<W: WorkKind>(
    ctx: &Ctx,
    snapshot: Option<&Snapshot>,
    rules: &Rules,
    mut change: Change<W>,
    reason: &str,
    is_flagged: bool,
) -> Result<Reviewed<W>, ConfirmError> {
    let is_flagged = is_flagged && change.summary().differences.is_empty();
    let keepable = match (snapshot, change.summary().volumes.keep_offer()) {
        (Some(snapshot), Some(KeepOffer::Volumes(pvcs))) if snapshot.reader().is_some() => {
            Some((snapshot, pvcs))
        }
        _ => None,
    };
    let shown = Time::now();
    if let Reply::Keep = reply(&change, is_flagged, keepable.is_some())?
        && let Some((snapshot, pvcs)) = keepable
    {
        Box::pin(keep(ctx, &pvcs))
            .await
            .map_err(ConfirmError::NotKept)?;
        let ServerPlanner { reader, inputs, .. } = ServerPlanner::of(ctx, snapshot, rules);
        let mut work = change.into_work();
        work.set(replan::plan_again(ctx, reader, inputs, &work.to_work()).await?);
        return Ok(Reviewed::Superseded(work));
    }
    // without a question, the snapshot has only just been read
    if change.needs().confirmation
        && let Some(snapshot) = snapshot
    {
        let ServerPlanner { reader, inputs, .. } = ServerPlanner::of(ctx, snapshot, rules);
        let current = replan::plan_again(ctx, reader, inputs, &change.work().to_work()).await?;
        if let Some(current) = change.superseded_by(current) {
            return Ok(Reviewed::Superseded(current));
        }
    }
    Ok(Reviewed::Confirmed(
        authorize(change, reason, shown)?.into(),
    ))
}

/// Keeps the volumes of some PVCs. The answer that asked for it was its confirmation.
pub(super) async fn keep(ctx: &Ctx, pvcs: &[Key]) -> Result<(), Exit> {
    let pvcs: Vec<_> = pvcs.iter().map(|pvc| Kind::Claim.at(pvc)).collect();
    let snapshot = volume_operation::read(ctx).await?;
    let plan =
        volume_operation::plan_ways(ctx, &snapshot, Operation::RETAIN_VOLUME, &pvcs)?.remove(0);
    match make_operation(ctx, &snapshot, plan, true).await {
        Exit::Healthy => Ok(()),
        exit => Err(exit),
    }
}

/// Gets the user's answer, and returns the time at which it was asked for.
pub(super) fn answer<W>(change: &Change<W>, is_flagged: bool) -> Result<Time, ConfirmError> {
    let shown = Time::now();
    reply(change, is_flagged, false).map(|_| shown)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reply {
    Proceed,
    Keep,
}

pub(super) fn reply<W>(
    change: &Change<W>,
    is_flagged: bool,
    offers_keeping: bool,
) -> Result<Reply, ConfirmError> {
    let needs = change.needs();
    let shown = Time::now();
    let has_text = !needs.typed.is_empty();
    if needs.confirmation && (has_text || !is_flagged) {
        if !at_terminal() {
            let kind = if has_text { "typed " } else { "" };
            return Err(ConfirmError::NoTerminal(
                change.summary().tier.as_str(),
                kind,
            ));
        }
        if let Reply::Keep = prompt(change, offers_keeping)? {
            return Ok(Reply::Keep);
        }
    }
    let answer = Confirmation {
        origin: Origin::Subcommand(""),
        typed: &needs.typed,
        shown,
        now: Time::now(),
    };
    match change.objection(answer) {
        Some(GateError::CoolDown(_)) => Err(ConfirmError::TooFast(needs.cool_down)),
        Some(other) => Err(ConfirmError::Gate(other)),
        None => Ok(Reply::Proceed),
    }
}

pub(super) fn authorize<W>(
    change: Change<W>,
    reason: &str,
    shown: Time,
) -> Result<Authorized<W>, ConfirmError> {
    let typed = &change.needs().typed.clone();
    let answer = Confirmation {
        origin: Origin::Subcommand(reason),
        typed,
        shown,
        now: Time::now(),
    };
    change.confirm(answer).map_err(|refused| {
        let (_, err) = *refused;
        ConfirmError::Gate(err)
    })
}

fn prompt<W>(change: &Change<W>, offers_keeping: bool) -> Result<Reply, ConfirmError> {
    let needs = change.needs();
    let required = if needs.typed.is_empty() {
        YES
    } else {
        &needs.typed
    };
    complain!("");
    if offers_keeping {
        complain!("To keep the data and go on, answer {KEEP}");
    }
    complain!("For the details, answer {DETAILS}");
    if needs.cool_down > 0 {
        complain!(
            "Read this first: it cannot be confirmed for {} s.",
            needs.cool_down
        );
    }
    loop {
        let mut answer = String::new();
        let shown = clean(required);
        eprint!("Proceed? Type {shown} to run it, anything else to cancel: ");
        io::stderr().flush()?;
        io::stdin().lock().read_line(&mut answer)?;
        match answer.trim() {
            DETAILS => print_sections(change.summary().details()),
            KEEP if offers_keeping => return Ok(Reply::Keep),
            "y" | YES if needs.typed.is_empty() => return Ok(Reply::Proceed),
            answer if !answer.is_empty() && answer == needs.typed => return Ok(Reply::Proceed),
            _ => return Err(ConfirmError::Cancelled),
        }
    }
}

fn not_done(reason: &dyn std::fmt::Display, exit: Exit) -> Exit {
    complain!(
        "redbutton: nothing was done: {}",
        clean(&reason.to_string())
    );
    exit
}

/// Takes an operation from its dry run to its outcome, and prints both.
pub(super) async fn make_operation(
    ctx: &Ctx,
    snapshot: &Snapshot,
    mut plan: OperationPlan,
    yes: bool,
) -> Exit {
    if let Some(reason) = ctx.read_only(&plan.context) {
        return not_done(&format!("read-only: {reason}"), Exit::Critical);
    }
    let rules = match ctx.rules() {
        Ok(rules) => rules,
        Err(exit) => return exit,
    };
    let stop = Stop::default();
    let connection = match WriteConnection::of(ctx, &plan, None, stop.clone()).await {
        Ok(connection) => connection,
        Err(err) => return not_done(&err, Exit::Unreadable),
    };
    let writer = connection.writer();
    let planner = ServerPlanner::of(ctx, snapshot, &rules);
    loop {
        replan::warn_of_concurrent(ctx, &mut plan);
        let dry_run = writer.preflight(&mut plan, &planner).await;
        let change = plan.into_change(dry_run);
        print(change.summary());
        match &change.summary().dry_run {
            DryRun::Refused(_) => return not_done(&"its dry run was refused", Exit::Critical),
            DryRun::Unknown(_) => {
                return not_done(&"its dry run got no response", Exit::Unreadable);
            }
            DryRun::Passed | DryRun::Partly(_) | DryRun::None => {}
        }
        let authorized =
            match ask_and_plan_again(ctx, Some(snapshot), &rules, change, "", yes).await {
                Ok(Reviewed::Confirmed(authorized)) => *authorized,
                Ok(Reviewed::Superseded(current)) => {
                    plan = current;
                    continue;
                }
                Err(err) => return not_done(&err, err.exit()),
            };
        let Executed { outcome, successor } =
            match execute(writer, authorized, &planner, stop.clone()).await {
                Ok(executed) => executed,
                Err(exit) => return exit,
            };
        say!("{}", clean(&outcome.describe()));
        match successor {
            Some(current) if at_terminal() => plan = current,
            _ => return exit_of(&outcome),
        }
    }
}

const fn exit_of(outcome: &Outcome) -> Exit {
    match outcome {
        Outcome::Done(_) => Exit::Healthy,
        Outcome::Waiting(_) | Outcome::Stopped(_) => Exit::Warnings,
        Outcome::Failed(_) => Exit::Critical,
        Outcome::Unknown(_) => Exit::Unreadable,
    }
}

/// Executes a confirmed operation, and prints its progress.
async fn execute(
    writer: Writer<'_>,
    authorized: Authorized<OperationPlan>,
    planner: &ServerPlanner<'_>,
    stop: Stop,
) -> Result<Executed, Exit> {
    let last = std::sync::Mutex::new(String::new());
    let on_progress = |message: String| {
        if let Ok(mut last) = last.lock()
            && *last != message
        {
            complain!("◌ {}", clean(&message));
            *last = message;
        }
    };
    let executor = executor(planner.ctx, &user());
    // after ctrl-c it ends its present request, and reports and journals how far it got
    let interrupts = stop_on_interrupt(stop);
    let execution = writer.execute(authorized, &executor, planner, &on_progress);
    tokio::select! {
        biased;
        () = interrupts => {
            complain!("redbutton: interrupted twice, so the outcome is unknown: see `redbutton volumes`");
            Err(Exit::Unreadable)
        }
        executed = execution => executed.map_err(|err| not_done(&err, Exit::Unreadable)),
    }
}

/// Stops a change at the first ctrl-c, and returns at the second.
async fn stop_on_interrupt(stop: Stop) {
    for _ in 0..2 {
        if tokio::signal::ctrl_c().await.is_err() {
            return std::future::pending().await;
        }
        stop.ask();
    }
}
