//! `redbutton run`: runs a typed command through the same gate as every other change.

mod assess;
mod explain;

use clap::{Args, ValueEnum};

use crate::{
    changes::cleared::begin::{BeginError, begin},
    cli::confirm::{self, Reviewed},
    context::{
        Ctx,
        subprocess::{self, Process},
    },
    gate::{
        ImpactLevel, KeepOffer, NotStarted, OperationPlan, Rules, Tier,
        command::{
            Assessment, BrokenRule, Classification, ClearedCommand, Verdict, broken_rules,
            guard_shell, is_asked, judge_line, judge_words, runs_freely, terminal_use,
        },
    },
    journal::Registry,
    output::{
        exit::Exit,
        print::complain,
        terminal::{at_terminal, user},
    },
    sources::kube::KubeconfigRef,
    stores::{
        approvals::{learn, registry},
        journal,
    },
    text::clean,
    tui::run_attached,
};
use explain::{Impact, print_json, print_text};

/// Why an approved command is confirmed all the same.
const REACHES_DATA: &str =
    "it can delete the data of a volume or leave a workload down, which no approval covers";

/// Options of `run`.
#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// Print the verdict and run nothing; the exit code is 0 whatever the verdict
    #[arg(long)]
    explain: bool,
    /// With --explain: also print the impact and the backup of each PVC that would be deleted
    #[arg(long, requires = "explain")]
    impact: bool,
    /// Output format of --explain
    #[arg(short, long, value_enum, default_value_t = Form::Text)]
    output: Form,
    /// Once the command is confirmed, approve this pattern for future runs
    #[arg(long, value_name = "PATTERN")]
    learn: Option<String>,
    /// Command to run; a single argument with spaces is parsed as a shell line
    #[arg(trailing_var_arg = true, required = true, value_name = "CMD")]
    words: Vec<String>,
}

/// Output format of the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// Human-readable text
    Text,
    /// Machine-readable JSON
    Json,
}

/// Classifies the typed command.
fn judge(words: &[String], registry: &Registry) -> Classification {
    let classification = match words {
        [line] if line.contains(char::is_whitespace) => judge_line(line, registry),
        words => judge_words(words, registry),
    };
    let terminal = terminal_use(&classification.line);
    guard_shell(classification, terminal)
}

/// Runs the command.
pub(crate) async fn run(args: &RunArgs, ctx: &Ctx) -> Exit {
    let registry = match registry(ctx) {
        Ok(registry) => registry,
        Err(exit) => return exit,
    };
    let classification = judge(&args.words, &registry);
    if args.explain {
        return explain(args, ctx, &classification).await;
    }
    let kubeconfig = match subprocess::resolve_context(ctx, None) {
        Ok(kubeconfig) => kubeconfig,
        Err(err) => {
            complain!("redbutton: {err}; nothing was run");
            return Exit::Unreadable;
        }
    };
    // pin the context, so that the command runs against the confirmed one even if the current
    // context changes
    let mut ctx = ctx.clone();
    ctx.globals.context = kubeconfig
        .as_ref()
        .map(|kubeconfig| kubeconfig.context.clone());
    match authorize(args, &ctx, &classification).await {
        Ok(cleared) => execute(&ctx, kubeconfig.as_ref(), cleared).await,
        Err(exit) => exit,
    }
}

/// Asks for confirmation if the command needs it.
///
/// # Errors
/// The exit code if the command must not run, after the reason was printed.
async fn authorize(
    args: &RunArgs,
    ctx: &Ctx,
    classification: &Classification,
) -> Result<ClearedCommand, Exit> {
    let line = &classification.line;
    let reason = &classification.why;
    let context = ctx.globals.context.as_deref().unwrap_or_default();
    let is_read_only =
        classification.verdict == Verdict::Allowed && classification.tier == Tier::Observe;
    let broken = broken_rules(line, &ctx.profile.command_rules);
    // a dialog names them; these are the cases without one
    let name_rules = || {
        for rule in &broken {
            complain!("redbutton: {}", clean(&rule.describe()));
        }
    };
    if ctx.read_only(context).is_some() && !is_read_only {
        complain!("redbutton: read-only: {line} is not run ({reason})");
        name_rules();
        return Err(Exit::Critical);
    }
    if is_asked(classification) {
        check_can_ask(classification, reason_to_ask(classification))
            .inspect_err(|_| name_rules())?;
    }
    if !runs_freely(classification) {
        check_journal(ctx)?;
    }
    let is_routine = !is_asked(classification)
        && classification.tier <= Tier::Nudge
        && !Assessment::may_reach_data(classification);
    let rules = if is_routine {
        Rules::default()
    } else {
        ctx.rules()?
    };
    let (mut change, snapshot) = if is_routine {
        (
            assess::change_of(ctx, classification, Assessment::unknown()),
            None,
        )
    } else {
        assess::assess(ctx, &rules, classification)
            .await
            .map_err(|err| match err {
                assess::AssessError::Unread(_) => not_run(&err, Exit::Unreadable),
                _ => not_run(&err, Exit::Critical),
            })?
    };
    let (authorized, needs) = loop {
        for line in broken.iter().flat_map(BrokenRule::lines) {
            change.add_note(line);
        }
        let needs = change.needs().clone();
        if needs.confirmation {
            check_can_ask(classification, &why_asked(&change.work().assessment))
                .inspect_err(|_| name_rules())?;
            confirm::print(change.summary());
        } else {
            name_rules();
            if let Some(line) = change.work().assessment.unread_pvcs() {
                complain!("redbutton: it is not known {}", line.text);
            }
            for line in change
                .work()
                .assessment
                .push()
                .iter()
                .flat_map(|push| &push.impact)
                .filter(|line| line.level > ImpactLevel::Plain)
            {
                complain!("redbutton: {}", clean(&line.text));
            }
        }
        let reviewed =
            confirm::ask_and_plan_again(ctx, snapshot.as_ref(), &rules, change, reason, false)
                .await;
        match reviewed.map_err(|err| not_run(&err, err.exit()))? {
            Reviewed::Confirmed(authorized) => break (*authorized, needs),
            Reviewed::Superseded(current) => {
                change = assess::change_of(ctx, classification, current.assessment)
            }
        }
    };
    if needs.confirmation
        && let Some(pattern) = args.learn.as_ref()
    {
        if needs.can_be_approved {
            match learn(ctx, pattern, "allowed at the shell") {
                Ok(()) => complain!("redbutton: approved from now on: {pattern}"),
                Err(err) => complain!("redbutton: {err}"),
            }
        } else {
            complain!("redbutton: not approved: {pattern} ({REACHES_DATA})");
        }
    }
    Ok(authorized)
}

/// Says why a line needs a confirmation, whatever is in the cluster.
fn reason_to_ask(classification: &Classification) -> &str {
    if classification.verdict == Verdict::Allowed {
        "a shell interprets it, so what runs may differ from what is approved"
    } else {
        &classification.why
    }
}

/// Says why a command is confirmed although it is approved.
fn why_asked(assessment: &Assessment) -> String {
    match assessment.push().map(OperationPlan::failures) {
        Some(failures @ [_, ..]) => format!("it fails the check: {}", clean(&failures.join("; "))),
        _ => match assessment.data().keep_offer() {
            Some(offer @ KeepOffer::Volumes(_)) => format!(
                "it may stop the last pod of a PVC that is being deleted; {}",
                confirm::keep_first(&offer)
            ),
            _ if assessment.data().reaches_data() => REACHES_DATA.into(),
            _ if assessment.harms_guest() => {
                "it powers off a guest or leaves it down, which no approval covers".into()
            }
            _ => assessment.unread_pvcs().map_or_else(
                || REACHES_DATA.into(),
                |line| format!("it is not known {}", line.text),
            ),
        },
    }
}

fn not_run(err: &dyn std::error::Error, exit: Exit) -> Exit {
    complain!("redbutton: not run: {}", clean(&err.to_string()));
    exit
}

/// Checks, before anyone is asked, that the command can be recorded.
fn check_journal(ctx: &Ctx) -> Result<(), Exit> {
    let journal = journal::of(ctx);
    journal.check_writable().map_err(|source| {
        let path = journal.path().to_owned();
        complain!(
            "redbutton: {}; nothing was run",
            NotStarted::Journal { path, source }
        );
        Exit::Unreadable
    })
}

/// Checks that there is a terminal to ask on, and a program to run afterwards.
fn check_can_ask(classification: &Classification, reason: &str) -> Result<(), Exit> {
    let line = &classification.line;
    if !at_terminal() {
        complain!(
            "redbutton: {line} needs confirmation, but there is no terminal to prompt on ({reason})"
        );
        return Err(Exit::Critical);
    }
    if !classification.shell
        && let Some(err) = subprocess::missing(line)
    {
        complain!("redbutton: {err}; nothing was run");
        return Err(Exit::Unreadable);
    }
    Ok(())
}

async fn explain(args: &RunArgs, ctx: &Ctx, classification: &Classification) -> Exit {
    let (impact, exit) = if args.impact {
        let (impact, exit) = Impact::read(ctx, classification).await;
        (Some(impact), exit)
    } else {
        (None, Exit::Healthy)
    };
    let mut classification = classification.clone();
    if is_asked(&classification) {
        classification.why = reason_to_ask(&classification).into();
        classification.verdict = classification.verdict.max(Verdict::Ask);
    } else if let Some((reason, tier)) = impact.as_ref().and_then(|impact| impact.asked.clone()) {
        classification.verdict = Verdict::Ask;
        classification.tier = classification.tier.max(tier);
        classification.why = reason;
    }
    let classification = &classification;
    let broken = broken_rules(&classification.line, &ctx.profile.command_rules);
    match args.output {
        Form::Json => print_json(classification, impact.as_ref(), broken),
        Form::Text => print_text(classification, impact.as_ref(), &broken),
    }
    exit
}

/// Runs the command attached to the terminal, with a journal record before and after.
async fn execute(ctx: &Ctx, kubeconfig: Option<&KubeconfigRef>, cleared: ClearedCommand) -> Exit {
    let line = cleared.line();
    let mut command = match subprocess::command(line, cleared.needs_shell(), ctx, kubeconfig) {
        Ok(command) => command,
        Err(err) => {
            complain!("redbutton: {line}: {err}; nothing was run");
            return Exit::Unreadable;
        }
    };
    command.envs(cleared.environment());
    let running = match begin(&cleared, &user(), ctx).await {
        Ok(running) => running,
        Err(BeginError::Recheck(err)) => return not_run(&err, Exit::Critical),
        Err(BeginError::NotStarted(err)) => {
            complain!("redbutton: {err}; nothing was run");
            return Exit::Unreadable;
        }
    };
    if let Some(notice) = running.notice() {
        complain!("redbutton: {}", clean(notice));
    }
    let status = match terminal_use(line) {
        Some(_) => run_attached(&mut command).await,
        None => async { Process::spawn(&mut command)?.wait().await }.await,
    };
    subprocess::remove_credentials(ctx);
    let result = match &status {
        Ok(status) => status.to_string(),
        Err(err) => format!("failed: {}", subprocess::spawn_error(line, err)),
    };
    let succeeded = status.as_ref().is_ok_and(|status| status.success());
    if let Err(err) = running.finish_with(&result, &subprocess::outcome(succeeded, &result)) {
        complain!("redbutton: {err}");
    }
    match status {
        Ok(status) => {
            let code = status.code().and_then(|code| u8::try_from(code).ok());
            Exit::Child(code.unwrap_or(1))
        }
        Err(err) => {
            complain!("redbutton: {}", subprocess::spawn_error(line, &err));
            Exit::Unreadable
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::Globals;

    #[test]
    fn the_command_runs_exactly_as_classified() {
        let ctx = Ctx::load(&Globals::default(), None).unwrap();
        let run = |words: &[&str]| {
            let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
            let judged = judge(&words, &Registry::default());
            let command = subprocess::command(&judged.line, judged.shell, &ctx, None).unwrap();
            let command = command.as_std();
            let run = [command.get_program()]
                .into_iter()
                .chain(command.get_args());
            run.map(|word| word.to_str().unwrap().to_owned())
                .collect::<Vec<_>>()
        };
        for words in [
            ["grep", "b  c", "it's", "#a", "$HOME;*"].as_slice(),
            // a literal program name, not an escaped `reboot`
            &["re\\boot"],
        ] {
            assert_eq!(run(words), words);
        }
        assert_eq!(run(&["grep 'b  c' d"]), ["grep", "b  c", "d"]);
        assert_eq!(
            run(&["oc get pods|wc"]),
            ["sh", "-c", "'oc' 'get' 'pods' | 'wc'"]
        );
        let line = "oc get pods -n $NS | wc -l";
        assert_eq!(run(&[line]), ["sh", "-c", line]);
    }
}
