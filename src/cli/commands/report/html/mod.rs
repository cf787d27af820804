//! The report as one HTML page: incidents with evidence and fix, then capacity and health.

mod builder;
mod causes;
mod systems;

use super::{collect::Report, print::title};
use crate::{
    cli::commands::capacity::{Stand, blade_grid, class_grid, loss_lines, mark},
    domain::{Key, Profile, Time, counted},
    insight::{
        Level,
        backup::Gaps,
        capacity::{Blade, Share},
        incidents::{Severity, Survey},
    },
    inventory::Inventory,
    tui::bytes,
};
use builder::Page;

/// The data shown on the page.
pub(super) struct Overview<'a> {
    pub report: &'a Report,
    pub stand: &'a Stand,
    pub survey: &'a Survey,
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    pub now: Time,
}

/// Renders the whole page.
pub(super) fn html(of: &Overview<'_>) -> String {
    let title = title(of.report);
    let mut page = Page::new(&title);
    page.put("h1", "", &title);
    let at = of.now.strftime("%A %-d %B %Y, %H:%M UTC");
    page.put("p", "dim", &at.to_string());
    tiles(&mut page, of);
    causes::incidents(&mut page, of);
    capacity(&mut page, of);
    storage(&mut page, of);
    systems::systems(&mut page, of);
    if !of.report.unread.is_empty() {
        page.put("h2", "", "Not read");
        page.list("ul", &of.report.unread);
    }
    let version = env!("CARGO_PKG_VERSION");
    page.put("footer", "", &format!("redbutton {version} report"));
    page.end()
}

fn tiles(page: &mut Page, of: &Overview<'_>) {
    page.open("div", "tiles");
    let mut tile = |class: &'static str, number: String, what: &str| {
        page.open("div", "tile");
        page.put("b", class, &number);
        page.put("span", "dim", what);
        page.close("div");
    };
    for (severity, class, what) in [
        (Severity::Critical, "critical", "critical"),
        (Severity::Warning, "warning", "warnings"),
    ] {
        let found = of.survey.incidents.iter();
        let count = found.filter(|one| one.severity == severity).count();
        tile(
            if count > 0 { class } else { "ok" },
            count.to_string(),
            what,
        );
    }
    let counts = &of.report.counts;
    for (what, (good, all)) in [
        ("nodes ready", counts.blades),
        ("pods ready", counts.pods),
        ("PVCs bound", counts.claims),
        ("apps healthy", counts.apps),
        ("VMs running", counts.machines),
        ("guests running", counts.guests),
    ] {
        if all > 0 {
            tile("", format!("{good}/{all}"), what);
        }
    }
    page.close("div");
}

fn capacity(page: &mut Page, of: &Overview<'_>) {
    page.put("h2", "", "Capacity");
    page.open("div", "cards");
    for blade in &of.stand.blades {
        card(page, blade);
    }
    page.close("div");
    for (level, text) in loss_lines(of.stand) {
        page.put("p", level.as_str(), &format!("{} {text}", mark(level)));
    }
    page.open("details", "");
    page.put("summary", "", "Details");
    page.grid(&blade_grid(of.stand));
    page.close("details");
}

/// Appends a node's card with its requests and usage.
fn card(page: &mut Page, blade: &Blade) {
    let level = if blade.ready {
        blade.level.min(Level::Warning)
    } else {
        Level::Critical
    };
    page.open("div", "card");
    page.open("h3", "");
    page.put("span", level.as_str(), mark(level));
    page.text(&format!(" {}", blade.label));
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
        &blade.cpu,
        cores(&blade.cpu),
        blade.level,
    );
    meter(
        page,
        "memory requested",
        &blade.memory,
        sizes(&blade.memory),
        blade.level,
    );
    let link = match blade.link_gbit {
        0 => String::new(),
        gbit => format!(" · {gbit} Gbit/s"),
    };
    let (pods, most) = blade.pods;
    page.put("p", "dim", &format!("{pods} of {most} pods{link}"));
    page.close("div");
}

fn meter(page: &mut Page, what: &str, share: &Share, amounts: String, level: Level) {
    let asked = share.requested_share().unwrap_or_default();
    page.open("div", "meter");
    page.put("span", "dim", what);
    page.put("span", "", &format!("{amounts} · {:.0} %", asked * 100.0));
    page.close("div");
    let used = share.used_share().map_or(asked, |used| used.min(asked));
    let class = if level > Level::Ok {
        "bar warning"
    } else {
        "bar"
    };
    page.bar(class, &[asked, used]);
}

fn storage(page: &mut Page, of: &Overview<'_>) {
    let grid = class_grid(of.stand);
    if grid.is_empty() {
        return;
    }
    page.put("h2", "", "Storage");
    page.grid(&grid);
    let limits = &of.profile.thresholds;
    let mut full: Vec<(f64, &Key, u64)> = (of.inventory.volume_usage.values())
        .filter_map(|usage| Some((usage.share()?, &usage.claim, usage.capacity)))
        .filter(|(share, ..)| *share >= limits.storage_warning)
        .collect();
    full.sort_by(|a, b| b.0.total_cmp(&a.0));
    for (share, claim, size) in full {
        let level = Level::of(Some(share), limits.storage_warning, limits.storage_critical);
        let percent = share * 100.0;
        let text = format!(
            "{} {claim}: {percent:.0} % of {} full",
            mark(level),
            bytes(size)
        );
        page.put("p", level.as_str(), &text);
    }
    let gaps = Gaps::of(of.inventory, of.profile, of.now).unwrap_or_default();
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
