//! The pre-push hook. A certain failure stops the push, and a loss of data goes through the gate.

use std::env;

use super::{CheckArgs, Session, failed};
use crate::{
    cli::confirm,
    gitops::comparison::{Revisions, Version},
    journal::Registry,
    redbutton::{
        Change, DryRun, OperationPlan, WorkKind,
        command::{Assessment, TypedCommand, judge_line},
        git::hook::{CHECKED_VARIABLE, checked_ref},
    },
    runtime::{
        check::revisions_of_ref,
        cleared::begin::begin,
        context::Ctx,
        exit::Exit,
        print::complain,
        terminal::{at_terminal, user},
    },
    text::{clean, shell_words},
};

pub(super) async fn run(
    args: &CheckArgs,
    ctx: &Ctx,
    remote: &str,
    url: &str,
    refs: &str,
) -> Result<(), Exit> {
    let (checked, mut pushes) = (env::var(CHECKED_VARIABLE).unwrap_or_default(), Vec::new());
    for line in refs.lines() {
        pushes.extend(revisions_of_ref(remote, url, line).map_err(|err| failed(&err))?);
    }
    pushes.retain(|push| !matches!(&push.head, Version::Commit(head) if checked.split(' ').any(|entry| entry == checked_ref(head, &push.branch.name))));
    if pushes.is_empty() {
        return Ok(());
    }
    let (session, mut deleting) = (Session::open(args, ctx).await?, Vec::new());
    for push in pushes {
        let (report, losses) = session.check(push.clone()).await?;
        complain!("{}", report.text());
        if report.findings.iter().any(|finding| finding.is_failure()) {
            return Err(Exit::Critical);
        }
        if losses.deletes_data() {
            deleting.push((push, losses));
        }
    }
    for (push, losses) in deleting {
        let line = shell_words(&[
            "git",
            "push",
            &crate::gitops::without_credentials(remote),
            &push.branch.name,
        ]);
        confirm_loss(args, ctx, &line, &push, losses).await?;
    }
    Ok(())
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
    let (context, rules) = (losses.context.clone(), ctx.rules()?);
    if let Some(reason) = ctx.read_only_by_choice(&context) {
        return Err(refuse(&format!("read-only: {reason}")));
    }
    if !at_terminal() {
        return Err(refuse(
            &"deleting a volume needs a confirmation, but there is no terminal",
        ));
    }
    let judgement = judge_line(line, &Registry::parse("git push*"));
    let command = |losses| TypedCommand {
        judgement: judgement.clone(),
        assessment: Assessment::of_syncs(losses).with_rules(&rules),
    };
    let mut shown = command(losses);
    let cleared = loop {
        let mut change: Change<TypedCommand> = shown.into_change(&context, None, DryRun::None);
        complain!("");
        confirm::print(change.summary());
        let asked = confirm::answer(&change, false).map_err(|err| refuse(&err))?;
        let (_, current) = Session::open(args, ctx).await?.check(push.clone()).await?;
        if current.context != context && !context.is_empty() {
            return Err(refuse(&"the cluster could not be read again"));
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
