//! The capacity review as text and tables.

use std::fmt::Write;

use super::{
    capacity::{self, mark, safe, table},
    forecasts::Forecasts,
    table::Grid,
};
use crate::{
    domain::Profile,
    insight::capacity::{
        CapacityOverview, format_share,
        review::{CapacityReview, Remark, Resize, Trend, TrendGroup},
    },
};

/// Renders the answers of the review, then the present, and then the changes.
pub(crate) fn with_overview(
    review: &CapacityReview,
    overview: &CapacityOverview,
    forecasts: &Forecasts,
    profile: &Profile,
    markdown: bool,
) -> String {
    let section = |grid: Grid, remarks: &[Remark]| section(&grid, remarks, markdown);
    let mut parts = vec![
        section(dates(review), &review.pace_remarks()),
        section(resizes(review), &resize_remarks(review)),
        commands(review, markdown),
        capacity::overview(overview, forecasts, markdown),
        section(hosts(overview, profile), &[]),
    ];
    let nodes = format!("{} REQUESTS", overview.node_heading);
    for (group, heading) in [
        (TrendGroup::Nodes, nodes.as_str()),
        (TrendGroup::Namespaces, "NAMESPACE REQUESTS"),
        (TrendGroup::Storage, "STORAGE"),
    ] {
        let (trends, others) = review.table(group);
        parts.push(section(changes(heading, &trends), others.as_slice()));
    }
    parts.extend(review.describe_history().map(|text| text + "\n"));
    parts.retain(|part| !part.is_empty());
    parts.join("\n")
}

fn section(grid: &Grid, remarks: &[Remark], markdown: bool) -> String {
    let mut out = String::new();
    if !grid.is_empty() {
        out = table(grid, markdown);
        if markdown && !remarks.is_empty() {
            out.push('\n');
        }
    }
    let list = if markdown { "- " } else { "" };
    for (level, text) in remarks {
        let _ = writeln!(out, "{list}{}  {}", mark(*level), safe(text, markdown));
    }
    out
}

fn first_cells(trend: &Trend) -> [String; 4] {
    let reading = &trend.reading;
    [
        trend.level().map_or("", mark).into(),
        reading.name.clone(),
        reading.format(reading.taken),
        reading.share().map(format_share).unwrap_or_default(),
    ]
}

fn dates(review: &CapacityReview) -> Grid {
    let mut grid = Grid::new(&[
        "",
        "AT THIS PACE",
        ">NOW",
        ">SHARE",
        "REACHES",
        "ON",
        ">A DAY",
        ">DAYS",
    ]);
    for trend in review.soonest() {
        grid.row(first_cells(trend).into_iter().chain([
            trend.describe_reach(),
            trend.date().map(|day| day.to_string()).unwrap_or_default(),
            trend.describe_pace(),
            trend.pace.map_or(0, |pace| pace.days).to_string(),
        ]));
    }
    grid
}

fn changes(heading: &str, trends: &[&Trend]) -> Grid {
    let mut grid = Grid::new(&[
        "", heading, ">NOW", ">SHARE", ">7D", ">30D", ">90D", "REACHES", ">DAYS",
    ]);
    for trend in trends {
        let cells = first_cells(trend).into_iter();
        let last = [trend.describe_reach(), trend.days().to_string()];
        grid.row(cells.chain(trend.describe_changes()).chain(last));
    }
    grid
}

fn resizes(review: &CapacityReview) -> Grid {
    let mut grid = Grid::new(&["", "WORKLOAD", "CHANGE", ">PEAK", ">PODS", ">DAYS"]);
    for resize in &review.resizes {
        grid.row([
            mark(resize.level()).into(),
            resize.name.clone(),
            resize.describe(),
            resize.resource.format(resize.peak),
            resize.pods.to_string(),
            resize.days.to_string(),
        ]);
    }
    grid
}

fn resize_remarks(review: &CapacityReview) -> Vec<Remark> {
    let without_patch = review.resizes.iter().filter_map(|resize| {
        let text = format!("no patch for {}: {}", resize.name, resize.proposed.err()?);
        Some((resize.level(), text))
    });
    without_patch.chain(review.sizing_remarks()).collect()
}

fn commands(review: &CapacityReview, markdown: bool) -> String {
    let indent = if markdown { "    " } else { "  " };
    let commands = review.resizes.iter().filter_map(Resize::command);
    let lines: String = commands
        .map(|command| format!("{indent}{}\n", safe(&command, false)))
        .collect();
    if lines.is_empty() {
        return lines;
    }
    let gap = if markdown { "\n" } else { "" };
    format!("To see the patches:\n{gap}{lines}")
}

fn hosts(overview: &CapacityOverview, profile: &Profile) -> Grid {
    let mut grid = Grid::new(&[
        "",
        "PROXMOX VE",
        ">CPU GIVEN",
        ">USED",
        ">MEMORY GIVEN",
        ">USED",
        ">GUESTS",
    ]);
    for host in &overview.hosts {
        let cpu = &host.cpu;
        let memory = &host.memory;
        grid.row([
            mark(host.level(&profile.thresholds)).into(),
            host.object.key.name.to_string(),
            format!("{} {:>3}", host.describe_cpu(), cpu.percent(cpu.given)),
            cpu.percent(cpu.used),
            format!(
                "{} {:>3}",
                host.describe_memory(),
                memory.percent(memory.given)
            ),
            memory.percent(memory.used),
            host.describe_guests(),
        ]);
    }
    grid
}
