//! The gate's dialog for subcommands: prints a change, and asks at the terminal.

use std::io::{self, BufRead, Write};

use crate::{
    domain::Time,
    redbutton::{
        Authorized, Change, Confirmation, DryRun, GateError, ImpactLevel, OperationPlan, Origin,
        Outcome, Stop, Summary, Tier,
    },
    runtime::{
        context::Ctx,
        exit::Exit,
        print::{complain, say},
        terminal::{at_terminal, user},
        writer::{WriteConnection, executor},
    },
    text::clean,
};

/// The answer that confirms a change which needs no other text.
const YES: &str = "yes";

/// The way out of an override that is needed because a PVC's volume is not kept.
pub(super) const KEEP_FIRST: &str =
    "after `redbutton volumes keep`, the data of a deleted PVC stays and can be brought back";

/// The reason why a change was not confirmed.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConfirmError {
    #[error("its tier is {0}, which needs a {1}confirmation, but there is no terminal")]
    NoTerminal(&'static str, &'static str),
    #[error("cannot read the confirmation: {0}")]
    Prompt(#[from] io::Error),
    #[error("cancelled")]
    Cancelled,
    #[error("confirmed in less than {0} s; review the impact before you confirm")]
    TooFast(i64),
    #[error(transparent)]
    Gate(GateError),
}

/// Prints what a change does.
pub(super) fn print(change: &Summary) {
    if change.tier >= Tier::Destroy {
        complain!("▲ DESTRUCTIVE OPERATION DETECTED\n");
    }
    complain!("Change:  {}", clean(&change.title));
    for line in &change.impact {
        complain!("{} {}", marker(line.weight), clean(&line.text));
    }
    for field in &change.fields {
        complain!("Field:   {}", clean(field));
    }
    for command in &change.commands {
        complain!("Command: {}", clean(command));
    }
    if change.dry_run != DryRun::None {
        complain!("Dry run: {}", clean(&change.checks));
    }
    complain!("Scope:   {}", clean(&change.describe_scope()));
    complain!("Tier:    {}", change.tier.as_str());
    if change.volumes.keeping.would_help {
        complain!("Instead: {KEEP_FIRST}");
    }
}

/// Returns the prefix of an impact line.
pub(super) const fn marker(weight: ImpactLevel) -> &'static str {
    match weight {
        ImpactLevel::Loss => "Impact:  ✖",
        ImpactLevel::Caution => "Impact:  ▲",
        ImpactLevel::Plain => "Impact:  ·",
        ImpactLevel::Unknown => "Unknown: ?",
        ImpactLevel::Git => "Git way:",
    }
}

/// Confirms a change that was printed. `is_flagged` means that a flag stands for the confirmation, which
/// it does only where no text must be typed. Enter alone cancels.
pub(super) fn ask<W>(
    change: Change<W>,
    reason: &str,
    is_flagged: bool,
) -> Result<Authorized<W>, ConfirmError> {
    let (needs, shown) = (change.needs().clone(), Time::now());
    let has_text = !needs.typed.is_empty();
    if needs.confirmation && (has_text || !is_flagged) {
        if !at_terminal() {
            let kind = if has_text { "typed " } else { "" };
            return Err(ConfirmError::NoTerminal(
                change.summary().tier.as_str(),
                kind,
            ));
        }
        prompt(if has_text { &needs.typed } else { YES })?;
    }
    let answer = Confirmation {
        origin: Origin::Subcommand(reason),
        typed: &needs.typed,
        shown,
        now: Time::now(),
    };
    change.confirm(answer).map_err(|refused| match refused.1 {
        GateError::CoolDown(_) => ConfirmError::TooFast(needs.cool_down),
        other => ConfirmError::Gate(other),
    })
}

fn prompt(required: &str) -> Result<(), ConfirmError> {
    let (mut answer, shown) = (String::new(), clean(required));
    eprint!("\nProceed? Type {shown} to run it, anything else to cancel: ");
    io::stderr().flush()?;
    io::stdin().lock().read_line(&mut answer)?;
    if answer.trim() == required {
        Ok(())
    } else {
        Err(ConfirmError::Cancelled)
    }
}

/// Takes an operation from its dry run to its outcome, and prints both.
pub(super) async fn make_operation(ctx: &Ctx, mut plan: OperationPlan, yes: bool) -> Exit {
    let not_done = |reason: &dyn std::fmt::Display, exit| {
        complain!(
            "redbutton: nothing was done: {}",
            clean(&reason.to_string())
        );
        exit
    };
    if let Some(reason) = ctx.read_only(&plan.context) {
        return not_done(&format!("read-only: {reason}"), Exit::Critical);
    }
    let connection = match WriteConnection::of(ctx, &plan, None, Stop::default()).await {
        Ok(connection) => connection,
        Err(err) => return not_done(&err, Exit::Unreadable),
    };
    let writer = connection.writer();
    let dry_run = writer.preflight(&mut plan).await;
    let change = plan.into_change(dry_run);
    print(change.summary());
    match &change.summary().dry_run {
        DryRun::Refused(_) => return not_done(&"its dry run was refused", Exit::Critical),
        DryRun::Unknown(_) => return not_done(&"its dry run got no response", Exit::Unreadable),
        DryRun::Passed | DryRun::Partly(_) | DryRun::None => {}
    }
    let authorized = match ask(change, "", yes) {
        Ok(authorized) => authorized,
        Err(err @ ConfirmError::NoTerminal(..)) => return not_done(&err, Exit::Critical),
        Err(err) => return not_done(&err, Exit::Warnings),
    };
    let last = std::sync::Mutex::new(String::new());
    let on_progress = |message: String| {
        if let Ok(mut last) = last.lock()
            && *last != message
        {
            complain!("◌ {}", clean(&message));
            *last = message;
        }
    };
    let executor = executor(ctx, &user());
    match writer.execute(authorized, &executor, &on_progress).await {
        Ok(outcome) => {
            say!("{}", clean(&outcome.describe()));
            match outcome {
                Outcome::Done(_) => Exit::Healthy,
                Outcome::Waiting(_) | Outcome::Stopped(_) => Exit::Warnings,
                Outcome::Failed(_) => Exit::Critical,
                Outcome::Unknown(_) => Exit::Unreadable,
            }
        }
        Err(err) => not_done(&err, Exit::Unreadable),
    }
}
