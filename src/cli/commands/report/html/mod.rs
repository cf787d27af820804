//! The report as one HTML page: incidents with evidence and fix, then capacity and health.

mod builder;
mod causes;
mod overview;
mod systems;

pub(super) use overview::Overview;

use crate::{
    cli::output::{
        capacity::{class_grid, loss_lines, mark, node_grid},
        report::print::title,
    },
    domain::{CompactSort, VolumeUsage, counted},
    insight::{
        Level,
        capacity::{NodeCapacity, Share},
        incidents::Severity,
        trends::age_remark,
        volumes::backup::Gaps,
    },
    text::bytes,
};
use builder::Page;

/// Renders the whole page.
pub(super) fn html(overview: &Overview<'_>) -> String {
    let title = title(overview.report);
    let mut page = Page::new(&title);
    page.put("h1", "", &title);
    let at = overview.now.strftime("%A %-d %B %Y, %H:%M UTC");
    page.put("p", "dim", &at.to_string());
    if let Some(gap) = overview.report.scope.record.summary() {
        page.put("p", "warning", &format!("▲ Incomplete: {gap}."));
    }
    tiles(&mut page, overview);
    causes::incidents(&mut page, overview);
    if let Some(morning) = &overview.report.morning {
        page.put("h2", "", &morning.title());
        page.list("ul", &morning.lines());
    }
    capacity(&mut page, overview);
    upgrades(&mut page, overview);
    storage(&mut page, overview);
    systems::systems(&mut page, overview);
    if !overview.report.unread.is_empty() {
        page.put("h2", "", "Not read");
        page.list("ul", &overview.report.unread);
    }
    let version = env!("CARGO_PKG_VERSION");
    page.put("footer", "", &format!("redbutton {version} report"));
    page.end()
}

fn tiles(page: &mut Page, overview: &Overview<'_>) {
    page.open("div", "tiles");
    let mut tile = |class: &'static str, number: String, label: &str| {
        page.open("div", "tile");
        page.put("b", class, &number);
        page.put("span", "dim", label);
        page.close("div");
    };
    for (severity, class, label) in [
        (Severity::Critical, "critical", "critical"),
        (Severity::Warning, "warning", "warnings"),
    ] {
        let found = overview.scan.incidents.iter();
        let count = found
            .filter(|incident| incident.severity == severity)
            .count();
        match (count, overview.report.scope.record.is_complete()) {
            (0, true) => tile("ok", count.to_string(), label),
            (0, false) => tile("dim", "?".into(), label),
            _ => tile(class, count.to_string(), label),
        }
    }
    for (count, label) in overview.report.labelled_counts() {
        tile("", count, &label);
    }
    page.close("div");
}

fn capacity(page: &mut Page, overview: &Overview<'_>) {
    page.put("h2", "", "Capacity");
    if let Some(reason) = overview.report.uncounted_pods {
        page.put("p", "dim", &format!("Requests not known: pods {reason}."));
        return;
    }
    page.open("div", "cards");
    for node in &overview.capacity.nodes {
        card(page, node);
    }
    page.close("div");
    for (level, text) in loss_lines(overview.capacity) {
        page.put("p", level.as_str(), &format!("{} {text}", mark(level)));
    }
    page.open("details", "");
    page.put("summary", "", "Details");
    page.grid(&node_grid(overview.capacity));
    page.close("details");
}

/// Appends a node's card with its requests and usage.
fn card(page: &mut Page, node: &NodeCapacity) {
    let level = if node.ready {
        node.level.min(Level::Warning)
    } else {
        Level::Critical
    };
    page.open("div", "card");
    page.open("h3", "");
    page.put("span", level.as_str(), mark(level));
    page.text(&format!(" {}", node.label));
    page.close("h3");
    let cores = |share: &Share| {
        format!(
            "{:.1} of {:.1}",
            share.requested.as_f64(),
            share.allocatable.as_f64()
        )
    };
    let sizes = |share: &Share| {
        let size = |amount: crate::domain::Quantity| bytes(amount.value().unsigned_abs());
        format!("{} of {}", size(share.requested), size(share.allocatable))
    };
    meter(
        page,
        "CPU requested",
        &node.cpu,
        cores(&node.cpu),
        node.level,
    );
    meter(
        page,
        "memory requested",
        &node.memory,
        sizes(&node.memory),
        node.level,
    );
    let link = match node.link_gbit {
        0 => String::new(),
        gbit => format!(" · {gbit} Gbit/s"),
    };
    let pods = format!("{} of {} pods{link}", node.pods.current, node.pods.max);
    page.put("p", "dim", &pods);
    page.close("div");
}

fn meter(page: &mut Page, label: &str, share: &Share, amounts: String, level: Level) {
    let requested = share.requested_share().unwrap_or_default();
    page.open("div", "meter");
    page.put("span", "dim", label);
    page.put(
        "span",
        "",
        &format!("{amounts} · {:.0}%", requested * 100.0),
    );
    page.close("div");
    let used = share
        .used_share()
        .map_or(requested, |used| used.min(requested));
    let class = if level > Level::Ok {
        "bar warning"
    } else {
        "bar"
    };
    page.bar(class, &[requested, used]);
}

fn storage(page: &mut Page, overview: &Overview<'_>) {
    let grid = class_grid(overview.capacity);
    let forecasts = overview.report.forecasts.lines();
    if grid.is_empty() && forecasts.is_empty() {
        return;
    }
    page.put("h2", "", "Storage");
    page.grid(&grid);
    let limits = &overview.profile.thresholds;
    let mut full: Vec<(f64, &VolumeUsage)> = overview
        .inventory
        .volume_usage
        .values()
        .filter_map(|usage| Some((usage.share()?, usage)))
        .filter(|(share, ..)| *share >= limits.storage_warning)
        .collect();
    full.compact_sort_by(|(a, ..), (b, ..)| b.total_cmp(a));
    for (share, usage) in full {
        let level = Level::of(Some(share), limits.storage_warning, limits.storage_critical);
        let percent = share * 100.0;
        let text = format!(
            "{} {}: {percent:.0}% of {} full{}",
            mark(level),
            usage.claim,
            bytes(usage.capacity),
            age_remark(usage.at, overview.now)
        );
        page.put("p", level.as_str(), &text);
    }
    for (level, text) in forecasts {
        page.put("p", level.as_str(), &text);
    }
    let gaps = Gaps::of(overview.inventory, overview.profile, overview.now).unwrap_or_default();
    let groups = [
        (gaps.without, "without a backup"),
        (gaps.unproven, "whose backup is not proven"),
    ];
    for (pvcs, title) in groups.into_iter().filter(|(pvcs, _)| !pvcs.is_empty()) {
        page.open("details", "");
        page.put(
            "summary",
            "",
            &format!("{} {title}", counted(pvcs.len(), "PVC")),
        );
        let names: Vec<String> = pvcs.iter().map(ToString::to_string).collect();
        page.list("ul", &names);
        page.close("details");
    }
}

fn upgrades(page: &mut Page, overview: &Overview<'_>) {
    let lines = overview.report.upgrades.lines();
    if !lines.is_empty() {
        page.put("h2", "", "Upgrades");
    }
    for line in lines {
        page.put("p", "", &line);
    }
}
