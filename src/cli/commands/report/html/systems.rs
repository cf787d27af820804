//! The applications, VMs and guests sections of the HTML report, with unhealthy objects first.

use std::{cmp::Reverse, collections::BTreeMap, iter::once};

use super::{builder::Page, overview::Overview};
use crate::{
    cli::output::{capacity::mark, table::Grid},
    domain::{CompactSort, Kind, ObjectRef},
    insight::{Level, symptoms::symptoms},
    tui::ReportTable,
};

/// Appends the three sections.
pub(super) fn systems(page: &mut Page, overview: &Overview<'_>) {
    let levels = levels(overview);
    let [apps, vms, guests] = ReportTable::all(overview.inventory, overview.profile, overview.now);
    if !apps.rows.is_empty() {
        page.put("h2", "", "Argo CD");
        page.grid(&grid(&apps, &levels, |_, level| level > Level::Ok));
        let healthy = apps.rows.iter().filter(|(_, level, _)| *level <= Level::Ok);
        let names: Vec<&str> = healthy.map(|(app, ..)| app.key.name.as_str()).collect();
        if !names.is_empty() {
            let text = format!("● {} healthy: {}", names.len(), names.join(", "));
            page.put("p", "dim", &text);
        }
    }
    if !vms.rows.is_empty() {
        page.put("h2", "", "Virtual machines");
        page.grid(&grid(&vms, &levels, |_, _| true));
    }
    for (name, state) in overview.inventory.proxmox.iter() {
        let own = grid(&guests, &levels, |guest, _| guest.key.namespace == *name);
        if !own.is_empty() {
            page.put("h2", "", &format!("Proxmox VE {} · {name}", state.version));
            page.grid(&own);
        }
    }
}

/// The level and reason for each unhealthy object. Those of a VMI count for its VM.
type Levels = BTreeMap<ObjectRef, (Level, String)>;

fn levels(overview: &Overview<'_>) -> Levels {
    let mut found = Levels::new();
    for symptom in symptoms(overview.inventory, overview.profile, overview.now) {
        let object = match Kind::parse(&symptom.object.kind) {
            Some(Kind::Vmi) => Kind::Vm.at(&symptom.object.key),
            _ => symptom.object,
        };
        let (level, why) = found.entry(object).or_default();
        if symptom.level > *level {
            *level = symptom.level;
            *why = symptom.why;
        }
    }
    found
}

/// Returns some rows of a table, worst first, each between its mark and the reason for it.
fn grid(
    table: &ReportTable,
    levels: &Levels,
    includes: impl Fn(&ObjectRef, Level) -> bool,
) -> Grid {
    let names = table.columns.iter().map(|(name, is_number)| {
        if *is_number {
            format!(">{name}")
        } else {
            (*name).to_owned()
        }
    });
    let names: Vec<String> = names.collect();
    let names = once("")
        .chain(names.iter().map(String::as_str))
        .chain(["REASON"]);
    let mut grid = Grid::new(&names.collect::<Vec<_>>());
    let rows = table
        .rows
        .iter()
        .filter(|(object, level, _)| includes(object, *level));
    let rows = rows.map(|(object, level, cells)| match levels.get(object) {
        Some((worst, reason)) => ((*level).max(*worst), cells, reason.clone()),
        None => (*level, cells, String::new()),
    });
    let mut rows: Vec<_> = rows.collect();
    rows.compact_sort_by_key(|(level, ..)| Reverse(*level));
    for (level, cells, reason) in rows {
        grid.row(
            once(mark(level).to_owned())
                .chain(cells.iter().cloned())
                .chain([reason]),
        );
    }
    grid
}
