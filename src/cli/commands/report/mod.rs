//! `redbutton report`: prints the overview as text, JSON, Markdown, HTML or metrics, with exit codes
//! for scripts.

mod exposition;
mod html;
mod prometheus;

use clap::{Args, ValueEnum};

use crate::{
    cli::output::report::{collect, print},
    context::Ctx,
    insight::{alerts::Alerts, capacity::CapacityOverview, diagnosis::Description},
    investigation::{self, Depth},
    output::{exit::Exit, print::say},
    snapshot::gather_for_diagnosis,
    sources::{config_data::SecretAccess, proxmox::HostReads},
    stores::{capacity_log, runbooks},
};

/// Print the overview and exit
#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// Output format
    #[arg(short, long, value_enum, default_value_t = ReportForm::Text)]
    output: ReportForm,
}

/// Output format of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ReportForm {
    /// Human-readable text
    Text,
    /// Machine-readable JSON
    Json,
    /// Markdown, for tickets
    Markdown,
    /// A single page to share: incidents with evidence and fixes, capacity, storage, apps, guests
    Html,
    /// Metrics in the Prometheus text format, for node-exporter's textfile collector
    Prometheus,
}

/// Runs the command.
pub(crate) async fn run(args: &ReportArgs, ctx: &Ctx) -> Exit {
    let runbooks = runbooks::in_background(ctx);
    let shown = match args.output {
        _ if ctx.globals.namespace.is_some() => HostReads::NONE,
        ReportForm::Prometheus => HostReads::DISKS,
        _ => HostReads::default(),
    };
    let mut snapshot =
        match gather_for_diagnosis(&ctx.showing(shown), &SecretAccess::NamesOnly).await {
            Ok(snapshot) => snapshot,
            Err(exit) => {
                if args.output == ReportForm::Prometheus {
                    let source = ctx.globals.dump.as_ref().map_or("k8s", |_| "dump");
                    say!("{}", prometheus::unreadable(source, ctx.now()).trim_end());
                }
                return exit;
            }
        };
    capacity_log::record(ctx, &snapshot.inventory, snapshot.now);
    let runbooks = match runbooks.await {
        Ok(books) => books,
        Err(exit) => return exit,
    };
    let description = match args.output {
        ReportForm::Html => Description::Full,
        _ => Description::Brief,
    };
    let scan = investigation::scan(ctx, &mut snapshot, &runbooks, Depth::Quick(description)).await;
    let alerts = Alerts::link(&snapshot.inventory, &scan.incidents);
    let only = ctx.globals.namespace.as_deref();
    let incidents = collect::selected(&snapshot.inventory, &scan, alerts.as_ref(), only);
    let report = collect::report(&snapshot, ctx, &scan, &incidents, alerts.as_ref());
    let text = match args.output {
        ReportForm::Text => print::text(&report),
        ReportForm::Markdown => print::markdown(&report),
        ReportForm::Html => html::html(&html::Overview {
            report: &report,
            capacity: &CapacityOverview::of(&snapshot.inventory, &ctx.profile),
            scan: &scan,
            alerts: alerts.as_ref(),
            inventory: &snapshot.inventory,
            profile: &ctx.profile,
            now: snapshot.now,
        }),
        ReportForm::Prometheus => prometheus::Metrics {
            report: &report,
            incidents,
            inventory: &snapshot.inventory,
            profile: &ctx.profile,
        }
        .text(),
        ReportForm::Json => serde_json::to_string_pretty(&report)
            .unwrap_or_else(|err| format!("{{\"error\":\"{err}\"}}")),
    };
    say!("{}", text.trim_end());
    snapshot.exit(report.exit())
}
