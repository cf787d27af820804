//! `redbutton capacity`: reviews capacity and requests, and simulates new workloads or the loss of a
//! node.

mod json;
mod review_json;

use clap::Args;
use serde_json::Value;

use crate::{
    cli::{
        output::{capacity as print, forecasts::Forecasts, format::OutputFormat, markdown, reads},
        subject,
    },
    context::Ctx,
    domain::{Kind, Text},
    insight::{
        capacity::{
            self, CapacityOverview, Forecast, Level, Verdict, WorkloadRequest,
            review::CapacityReview,
        },
        trends::old_usage,
    },
    inventory::MonitoringServer,
    output::{
        exit::Exit,
        print::{complain, say},
        review::with_overview,
    },
    snapshot::{Snapshot, gather_with_monitoring, review::read_past},
    stores::capacity_log,
};

/// Options of `capacity`.
#[derive(Debug, Args)]
pub(crate) struct CapacityArgs {
    /// Check whether a workload fits: [N x] SIZE or CPU/MEMORY [CLASS/SIZE] [LABEL=VALUE]
    /// [tolerate:TAINT], for example `3 x medium` or `2 x 4/8Gi truenas-nfs/20Gi`; uses the quotas
    /// of --namespace
    #[arg(long, value_name = "SPEC", conflicts_with = "lose")]
    what_if: Option<String>,
    /// Check whether the pods of this node could be scheduled elsewhere; exit code 0 if they fit, 1
    /// if tight or not checked, 2 if they do not fit
    #[arg(long, value_name = "NODE")]
    lose: Option<String>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

/// Runs the command.
pub(crate) async fn run(args: &CapacityArgs, ctx: &Ctx) -> Exit {
    let request = match &args.what_if {
        Some(text) => match WorkloadRequest::parse(text, &ctx.profile) {
            Ok(request) => Some(WorkloadRequest {
                namespace: ctx.globals.namespace.as_deref().unwrap_or_default().into(),
                ..request
            }),
            Err(err) => {
                complain!("redbutton: {err}");
                return Exit::Usage;
            }
        },
        None => None,
    };
    let snapshot = match gather_with_monitoring(ctx).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    if let Some(reason) = snapshot.unread(&[Kind::Node, Kind::Pod]) {
        complain!("redbutton: {reason}");
        return Exit::Unreadable;
    }
    capacity_log::record(ctx, &snapshot.inventory, snapshot.now);
    let result = match (request, &args.lose) {
        (Some(request), _) => simulate_workload(args.output, ctx, &snapshot, &request),
        (None, Some(node)) => simulate_node_loss(args.output, ctx, &snapshot, node),
        (None, None) => show_overview(args.output, ctx, &snapshot).await,
    };
    match args.output {
        _ if result == Exit::Unreadable && args.lose.is_some() => {}
        OutputFormat::Text => reads::print_text(&snapshot.inventory),
        OutputFormat::Markdown => reads::print_markdown(&snapshot.inventory),
        OutputFormat::Json => {}
    }
    snapshot.exit(result)
}

fn print_json(output: Value, snapshot: &Snapshot) {
    say!("{:#}", reads::with_summary(output, &snapshot.inventory));
}

async fn show_overview(format: OutputFormat, ctx: &Ctx, snapshot: &Snapshot) -> Exit {
    let reading = read_past(ctx, &snapshot.inventory, snapshot.reader(), snapshot.now);
    let past = snapshot.wait_line().during("the history", reading).await;
    let review = CapacityReview::of(&snapshot.inventory, &ctx.profile, &past, snapshot.now);
    let overview = CapacityOverview::of(&snapshot.inventory, &ctx.profile);
    let forecasts = Forecasts::of(&snapshot.inventory, &ctx.profile, None, snapshot.now);
    let context = &snapshot.inventory.identity.context;
    match format {
        OutputFormat::Text => {
            let text = with_overview(&review, &overview, &forecasts, &ctx.profile, false);
            say!("{}", text.trim_end());
        }
        OutputFormat::Markdown => {
            let title = markdown::text(context);
            let text = with_overview(&review, &overview, &forecasts, &ctx.profile, true);
            say!(
                "# Capacity of {title}\n\n{} \n\n{}",
                snapshot.now,
                text.trim_end()
            );
        }
        OutputFormat::Json => print_json(
            json::overview(
                &overview,
                &review,
                &forecasts,
                context,
                snapshot.now,
                &ctx.profile,
            ),
            snapshot,
        ),
    }
    if format != OutputFormat::Json
        && let Some(age) = old_usage(&snapshot.inventory, snapshot.now)
    {
        say!("\nNote: {age}.");
    }
    let level = overview.level(&ctx.profile).max(forecasts.urgency());
    let mut configured = snapshot.inventory.monitoring().configured_servers();
    let is_configured = configured.any(|(server, _)| server == MonitoringServer::Prometheus);
    if past.has_failed && is_configured && level < Level::Critical {
        return Exit::Unreadable;
    }
    exit(level)
}

fn simulate_workload(
    format: OutputFormat,
    ctx: &Ctx,
    snapshot: &Snapshot,
    request: &WorkloadRequest,
) -> Exit {
    let answer = capacity::with_reserve(&snapshot.inventory, &ctx.profile, request);
    match format {
        OutputFormat::Text => say!(
            "{}",
            print::answer(request, &answer, &ctx.profile, false).trim_end()
        ),
        OutputFormat::Markdown => say!(
            "{}",
            print::answer(request, &answer, &ctx.profile, true).trim_end()
        ),
        OutputFormat::Json => print_json(json::answer(request, &answer), snapshot),
    }
    exit(answer.level)
}

fn simulate_node_loss(format: OutputFormat, ctx: &Ctx, snapshot: &Snapshot, name: &str) -> Exit {
    let nodes = capacity::nodes(&snapshot.inventory, &ctx.profile);
    let lost_node = match subject::node(&nodes, name) {
        Ok(node) => node,
        Err(err) => return err.print(),
    };
    let forecast = Forecast::of_loss(&snapshot.inventory, &lost_node.node);
    let label = |node: &Text| {
        let found = nodes.iter().find(|capacity| capacity.node == *node);
        found.map_or_else(|| node.to_string(), |capacity| capacity.label.clone())
    };
    match format {
        OutputFormat::Text => say!(
            "{}",
            print::loss(&lost_node.label, &forecast, &label, false).trim_end()
        ),
        OutputFormat::Markdown => say!(
            "{}",
            print::loss(&lost_node.label, &forecast, &label, true).trim_end()
        ),
        OutputFormat::Json => print_json(json::loss(&forecast), snapshot),
    }
    match forecast.verdict() {
        Verdict::Fits => Exit::Healthy,
        Verdict::Unknown | Verdict::Tight => Exit::Warnings,
        Verdict::No => Exit::Critical,
    }
}

const fn exit(level: Level) -> Exit {
    match level {
        Level::Off | Level::Ok => Exit::Healthy,
        Level::Warning => Exit::Warnings,
        Level::Critical => Exit::Critical,
    }
}
