//! `redbutton report`: prints the overview as text, JSON, Markdown or HTML, with exit codes for
//! scripts.

mod collect;
mod html;
mod print;

use clap::{Args, ValueEnum};

use crate::{
    cli::output::capacity::CapacityOverview,
    runtime::{
        context::Ctx,
        exit::Exit,
        print::say,
        runbooks,
        snapshot::{gather_with_monitoring, scan_with_logs},
    },
};

/// Print the overview and exit
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// Output format
    #[arg(short, long, value_enum, default_value_t = ReportForm::Text)]
    output: ReportForm,
}

/// Output format of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ReportForm {
    /// Human-readable text
    Text,
    /// Machine-readable JSON
    Json,
    /// Markdown, for tickets
    Markdown,
    /// A single page to share: incidents with evidence and fixes, capacity, storage, apps, guests
    Html,
}

/// Runs the command.
pub async fn run(args: &ReportArgs, ctx: &Ctx) -> Exit {
    let mut snapshot = match gather_with_monitoring(ctx).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let runbooks = match runbooks::of(ctx) {
        Ok(books) => books,
        Err(exit) => return exit,
    };
    let scan = scan_with_logs(ctx, &mut snapshot, &runbooks).await;
    let report = collect::report(&snapshot, ctx, &scan);
    let text = match args.output {
        ReportForm::Text => print::text(&report),
        ReportForm::Markdown => print::markdown(&report),
        ReportForm::Html => html::html(&html::Overview {
            report: &report,
            capacity: &CapacityOverview::of(&snapshot.inventory, ctx),
            scan: &scan,
            inventory: &snapshot.inventory,
            profile: &ctx.profile,
            now: snapshot.now,
        }),
        ReportForm::Json => serde_json::to_string_pretty(&report)
            .unwrap_or_else(|err| format!("{{\"error\":\"{err}\"}}")),
    };
    say!("{}", text.trim_end());
    snapshot.exit(report.exit())
}
