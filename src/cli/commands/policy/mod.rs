//! `redbutton policy`: checks the cluster against the policy rules.

mod inputs;
mod print;

use std::collections::BTreeSet;

use clap::Args;

use crate::{
    cli::{Ctx, Exit, gather, output::format::OutputFormat},
    config::Config,
    domain::Time,
    insight::policy::{Judgement, Question, Severity, Suppression, judge},
    inventory::Inventory,
    sources::kube::KubeReader,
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
    let scene = match gather(ctx).await {
        Ok(scene) => scene,
        Err(exit) => return exit,
    };
    let namespace = ctx.globals.namespace.clone();
    let reader = scene.reader();
    let judgement = evaluate(ctx, scene.inventory, reader, namespace, scene.now).await;
    let text = match args.output {
        OutputFormat::Text => print::text(&judgement),
        OutputFormat::Markdown => print::markdown(&judgement),
        OutputFormat::Json => serde_json::to_string_pretty(&judgement)
            .unwrap_or_else(|err| format!("{{\"error\":\"{err}\"}}")),
    };
    say!("{}", text.trim_end());
    exit(&judgement)
}

/// Reads the additional data that the rules need, and evaluates the rules.
pub(crate) async fn evaluate(
    ctx: &Ctx,
    inventory: Inventory,
    reader: Option<KubeReader>,
    namespace: Option<String>,
    now: Time,
) -> Judgement {
    let facts = inputs::read(
        inventory,
        reader,
        ctx.globals.dump.as_deref(),
        namespace.clone(),
    )
    .await;
    judge(&Question {
        inventory: &facts.inventory,
        extras: &facts.extras,
        profile: &ctx.profile,
        suppressions: &suppressions(&ctx.config),
        namespace: namespace.as_deref(),
        now,
    })
}

/// Returns the accepted findings listed in the configuration.
fn suppressions(config: &Config) -> Vec<Suppression> {
    config
        .policy
        .suppress
        .iter()
        .map(|entry| Suppression {
            id: entry.id.clone(),
            object: entry.object.clone(),
            reason: entry.reason.clone(),
            until: entry.until.0,
        })
        .collect()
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

/// Returns the IDs in `named`, from a profile or a suppression, that match no rule.
pub(super) fn unknown_rules<'a>(named: impl Iterator<Item = &'a String>) -> BTreeSet<&'a String> {
    let catalogue = crate::insight::policy::Catalogue::new();
    named
        .filter(|id| !id.contains('*') && catalogue.get(id).is_none())
        .collect()
}
