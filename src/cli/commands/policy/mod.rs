//! `redbutton policy`: checks the cluster against the policy rules.

mod print;

use clap::Args;

use crate::{
    cli::output::format::OutputFormat,
    insight::policy::{Judgement, Severity},
    runtime::{context::Ctx, exit::Exit, policy::evaluate, print::say, snapshot::gather},
};

/// Options of `policy`.
#[derive(Debug, Args)]
pub struct PolicyArgs {
    /// Output format
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

/// Runs the command.
pub async fn run(args: &PolicyArgs, ctx: &Ctx) -> Exit {
    let snapshot = match gather(ctx).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let namespace = ctx.globals.namespace.clone();
    let reader = snapshot.reader();
    let judgement = evaluate(ctx, snapshot.inventory, reader, namespace, snapshot.now).await;
    let text = match args.output {
        OutputFormat::Text => print::text(&judgement),
        OutputFormat::Markdown => print::markdown(&judgement),
        OutputFormat::Json => serde_json::to_string_pretty(&judgement)
            .unwrap_or_else(|err| format!("{{\"error\":\"{err}\"}}")),
    };
    say!("{}", text.trim_end());
    exit(&judgement)
}

/// Returns the exit code. Low-severity findings count as healthy; a rule that could not be checked
/// outranks any finding below critical.
fn exit(judgement: &Judgement) -> Exit {
    match judgement.worst() {
        Some(Severity::Critical) => Exit::Critical,
        _ if !judgement.not_judged.is_empty() => Exit::Unreadable,
        Some(Severity::High | Severity::Medium) => Exit::Warnings,
        Some(Severity::Low) | None => Exit::Healthy,
    }
}
