//! The pre-push hook. A secret stops the push at once. Then it keeps the new volumes. A certain failure
//! stops the push, and a deleted PVC goes through the gate.

use std::{env, io};

use super::{
    CheckArgs, failed, secrets,
    session::{Session, interruption},
};
use crate::{
    changes::cleared::begin::begin,
    check::{CheckError, CheckReport, PushedRef, pushed_ref},
    cli::confirm::{self, Reply},
    context::Ctx,
    domain::{Time, short_revision},
    gate::{
        Change, DryRun, OperationPlan, WorkKind,
        command::{Assessment, TypedCommand, judge_line},
        git::hook::{CHECKED_VARIABLE, checked_ref},
    },
    gitops::{
        comparison::{Destination, Revisions, Version},
        without_credentials,
    },
    journal::Registry,
    output::{
        exit::Exit,
        print::complain,
        terminal::{at_terminal, user},
    },
    text::{clean, shell_words},
};

/// The answer that goes on without a login.
const PUSH: &str = "push";

/// The result for a push that no error and no risk to data has stopped.
pub(super) enum Verdict {
    Passes,
    /// The push fails the check, and is known to delete no data if it is sent all the same.
    FailsWithoutLoss,
}

pub(super) async fn run(
    args: &CheckArgs,
    ctx: &Ctx,
    remote: &str,
    url: &str,
    refs: &str,
) -> Result<Verdict, Exit> {
    secrets::stop(remote, refs)?;
    let checked = env::var(CHECKED_VARIABLE).unwrap_or_default();
    let is_checked = |PushedRef { revisions, .. }: &PushedRef| matches!(&revisions.head, Version::Commit(head) if checked.split(' ').any(|entry| entry == checked_ref(head, &revisions.branch.name)));
    let mut pushes = Vec::new();
    for line in refs.lines() {
        match pushed_ref(remote, url, line) {
            Ok(push) => pushes.extend(push.filter(|push| !is_checked(push))),
            Err(err) => not_checked(&err)?,
        }
    }
    if pushes.is_empty() {
        // The gate has kept the volumes before a push of its own.
        if checked.is_empty() {
            Session::open_and_keep(args, ctx).await.ok();
        }
        return Ok(Verdict::Passes);
    }
    let remote = without_credentials(remote);
    let mut session = Session::open_and_keep(args, ctx).await?;
    let mut deleting = Vec::new();
    let mut fails = false;
    let mut risks_data = false;
    let mut needs_cluster = false;
    for PushedRef {
        revisions,
        unfetched,
    } in pushes
    {
        let (report, losses) = match check_with_login(args, ctx, &mut session, &revisions).await? {
            Ok(checked) => checked,
            Err(err) => {
                not_checked(&err)?;
                risks_data = true;
                continue;
            }
        };
        if let Destination::Fork { remote: read } = &report.destination {
            complain!(
                "{}",
                clean(&format!(
                    "· Argo CD reads {read}, so this push to {remote} deploys nothing."
                ))
            );
            continue;
        }
        let is_deployment = report.destination == Destination::Followed;
        if let Some(commit) = unfetched
            && is_deployment
        {
            let name = &revisions.branch.name;
            let commit = short_revision(&commit);
            complain!(
                "{}",
                clean(&format!(
                    "✖ {name} is at {commit} on {remote}, which this checkout lacks, so what the push removes is not known. Run `git fetch` first."
                ))
            );
            return Err(Exit::Critical);
        }
        complain!("{}", report.text());
        let is_unguarded = report.could_reach_unchecked_pvcs && !report.guard_held;
        fails |= is_deployment && report.findings.iter().any(|finding| finding.is_failure());
        risks_data |= losses.deletes_data() || is_unguarded;
        needs_cluster |= is_deployment && report.lacks_cluster && is_unguarded;
        if is_deployment && losses.deletes_data() {
            deleting.push((revisions, losses));
        }
    }
    if needs_cluster && !at_terminal() {
        complain!(
            "✖ This push could reach a PVC, the cluster was not checked, and there is no terminal to ask on. Log in to the cluster and push again, or push from a terminal."
        );
        return Err(Exit::Critical);
    }
    match (fails, risks_data) {
        (true, true) => return Err(Exit::Critical),
        (true, false) => return Ok(Verdict::FailsWithoutLoss),
        (false, _) => {}
    }
    for (push, losses) in deleting {
        let line = shell_words(&["git", "push", &remote, &push.branch.name]);
        confirm_loss(args, ctx, &line, &push, losses).await?;
    }
    Ok(Verdict::Passes)
}

/// A check that cannot run stops nothing, unless the user has interrupted it.
fn not_checked(err: &CheckError) -> Result<(), Exit> {
    if matches!(err, CheckError::Interrupted) {
        return Err(failed(err));
    }
    complain!("? The push was not checked: {}.", clean(&err.to_string()));
    Ok(())
}

/// Checks a push. If the login has expired and the push deploys something, offers to wait for a new one.
/// That is not needed while the guard protects all that the push deletes.
async fn check_with_login(
    args: &CheckArgs,
    ctx: &Ctx,
    session: &mut Session,
    push: &Revisions,
) -> Result<Result<(CheckReport, OperationPlan), CheckError>, Exit> {
    loop {
        let checked = session.check(push.clone()).await;
        let deploys = checked.as_ref().is_ok_and(|(report, losses)| {
            report.destination == Destination::Followed
                && report.reaches_applications()
                && (!report.guard_held || losses.deletes_unsaved_data())
        });
        if !(session.needs_login && deploys && at_terminal()) {
            return Ok(checked);
        }
        complain!("? The login has expired or is wrong, so the cluster cannot judge this push.");
        eprint!(
            "Log in from another terminal and press enter, or type {PUSH} to go on with the offline checks: "
        );
        let answer = interruptible(|| {
            let mut answer = String::new();
            io::stdin().read_line(&mut answer).map(|_| answer)
        });
        match answer.await?.as_deref() {
            Ok("") | Err(_) => return Err(Exit::Critical),
            Ok(answer) if answer.trim() == PUSH => {
                session.needs_login = false;
                return Ok(checked);
            }
            Ok(_) => *session = Session::open_and_keep(args, ctx).await?,
        }
    }
}

/// Asks a question. Since the first check listens for signals, they do not end the program by themselves.
async fn interruptible<T: Send + 'static>(
    ask: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Exit> {
    tokio::select! {
        () = interruption() => Err(Exit::Critical),
        answer = tokio::task::spawn_blocking(ask) => answer.map_err(|err| failed(&err.into())),
    }
}

async fn confirm_loss(
    args: &CheckArgs,
    ctx: &Ctx,
    line: &str,
    push: &Revisions,
    losses: OperationPlan,
) -> Result<(), Exit> {
    let refuse = |reason: &dyn std::fmt::Display| {
        complain!("redbutton: {}", clean(&reason.to_string()));
        Exit::Critical
    };
    let context = losses.context.clone();
    let rules = ctx.rules()?;
    if let Some(reason) = ctx.read_only_by_choice(&context) {
        return Err(refuse(&format!("read-only: {reason}")));
    }
    if !at_terminal() {
        return Err(refuse(
            &"a push that can delete a PVC or data needs a confirmation, but there is no terminal",
        ));
    }
    let classification = judge_line(line, &Registry::parse("git push*"));
    let command = |losses| TypedCommand {
        classification: classification.clone(),
        assessment: Assessment::of_syncs(losses).with_rules(&rules),
    };
    let mut unsaved = losses.unsaved_pvcs();
    let mut shown = command(losses);
    let cleared = loop {
        let change: Change<TypedCommand> = shown.into_change(&context, None, DryRun::None);
        complain!("");
        confirm::print(change.summary());
        let asked = Time::now();
        let offers_keeping = !unsaved.is_empty() && ctx.globals.dump.is_none();
        let (reply, mut change) =
            interruptible(move || (confirm::reply(&change, false, offers_keeping), change)).await?;
        let reply = reply.map_err(|err| refuse(&err))?;
        if reply == Reply::Keep {
            Box::pin(confirm::keep(ctx, &unsaved)).await?;
        }
        let (_, current) = Session::open_and_keep(args, ctx)
            .await?
            .check(push.clone())
            .await
            .map_err(|err| failed(&err))?;
        if current.context != context && !context.is_empty() {
            return Err(refuse(&"the cluster could not be read again"));
        }
        unsaved = current.unsaved_pvcs();
        if reply == Reply::Keep {
            // The answer was to keep the data and go on.
            if !current.deletes_unsaved_data() {
                return Ok(());
            }
            shown = command(current);
            continue;
        }
        match change.superseded_by(command(current).to_work()) {
            Some(current) => shown = current,
            None => {
                break confirm::authorize(change, "confirmed in the pre-push hook", asked)
                    .map_err(|err| refuse(&err))?;
            }
        }
    };
    let running = begin(&cleared, &user(), ctx)
        .await
        .map_err(|err| refuse(&err))?;
    running
        .finish("the hook let the push through; Git reports its result")
        .map_err(|err| refuse(&err))
}
