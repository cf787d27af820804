//! `redbutton policy`: checks the cluster against the policy rules.

mod rules;

use std::{path::PathBuf, sync::PoisonError};

use clap::Args;

use crate::{
    cli::output::{format::OutputFormat, markdown, policy as print, reads},
    context::Ctx,
    domain::join_truncated,
    gitops::CacheMode,
    insight::policy::{Evaluation, Severity, Unjudged},
    investigation::policy::evaluate_with_repo,
    output::{exit::Exit, print::say},
    snapshot::{gather_with_charts, manifests::Located, policy::evaluate_manifests},
    text::clean,
};

/// Options of `policy`.
#[derive(Debug, Args)]
pub(crate) struct PolicyArgs {
    /// Output format
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
    /// Checkout with the Ansible inventory of the Proxmox VE guests [default: the configured ones]
    #[arg(long, value_name = "DIR")]
    repo: Option<PathBuf>,
    /// For a checkout: pull the Helm charts that the cache lacks
    #[arg(long)]
    fetch: bool,
    /// List the rules, each with its reason and its fix, and check nothing
    #[arg(long, conflicts_with = "repo")]
    pub(in crate::cli) rules: bool,
}

/// Runs the command.
pub(crate) async fn run(args: &PolicyArgs, ctx: &Ctx) -> Exit {
    if args.rules {
        return rules::run(args.output, &ctx.profile);
    }
    let mode = if args.fetch {
        CacheMode::Fetch
    } else {
        CacheMode::Cached
    };
    let snapshot = match gather_with_charts(ctx, mode).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let namespace = ctx.globals.namespace.clone();
    // a cluster that has failed would fail each further request, perhaps slowly
    let reader = if snapshot.unread(&[]).is_none() {
        snapshot.reader()
    } else {
        None
    };
    let now = snapshot.now;
    let mut undeployed = Vec::new();
    let located = match &snapshot.manifests {
        Some(manifests) => {
            let manifests = manifests.lock().unwrap_or_else(PoisonError::into_inner);
            undeployed = manifests.undeployed();
            evaluate_manifests(ctx, &manifests, namespace.as_deref(), now)
        }
        None => {
            let inventory = snapshot.inventory.clone();
            let repo = args.repo.clone();
            let evaluating = evaluate_with_repo(ctx, inventory, reader, namespace, repo, now);
            let what = "Kubernetes (roles, ConfigMaps and the names of Secrets)";
            Located {
                evaluation: snapshot.wait_line().during(what, evaluating).await,
                sources: Vec::new(),
            }
        }
    };
    let text = match args.output {
        OutputFormat::Text => print::text(&located),
        OutputFormat::Markdown => print::markdown(&located),
        OutputFormat::Json => match print::json(&located) {
            Ok(mut report) => {
                if !undeployed.is_empty() {
                    report["not_deployed"] = undeployed.clone().into();
                }
                format!("{:#}", reads::with_summary(report, &snapshot.inventory))
            }
            Err(err) => format!("{{\"error\":\"{err}\"}}"),
        },
    };
    say!("{}", text.trim_end());
    // The skipped files are among what was not checked.
    if args.output != OutputFormat::Json {
        let counts = snapshot
            .inventory
            .dump_summary()
            .map(|summary| summary.read_line());
        let undeployed = (!undeployed.is_empty()).then(|| {
            format!(
                "No Application deploys these, so they were left out: {}",
                clean(&join_truncated(&undeployed, 8))
            )
        });
        for line in counts
            .into_iter()
            .chain(undeployed)
            .chain(reads::unanswered_lines(&snapshot.inventory))
        {
            match args.output {
                OutputFormat::Markdown => say!("\n{}", markdown::text(&line)),
                _ => say!("\n{line}"),
            }
        }
    }
    snapshot.exit(exit(&located.evaluation))
}

/// Returns the exit code. Low-severity findings count as healthy; a rule that could not be checked
/// outranks any finding below critical, unless it needs a cluster and the input is a checkout.
fn exit(evaluation: &Evaluation) -> Exit {
    match evaluation.worst() {
        Some(Severity::Critical) => Exit::Critical,
        _ if !evaluation.not_judged.iter().all(Unjudged::needs_cluster) => Exit::Unreadable,
        Some(Severity::High | Severity::Medium) => Exit::Warnings,
        Some(Severity::Low) | None => Exit::Healthy,
    }
}
