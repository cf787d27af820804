//! Capacity as text and tables.

use std::{collections::BTreeMap, fmt::Write};

use super::{forecasts::Forecasts, table::Grid};
use crate::{
    domain::{Profile, Quantity, Text},
    insight::capacity::{
        Answer, CapacityOverview, Forecast, Level, NOT_MODELLED, PodCount, Share, Verdict,
        WorkloadRequest,
    },
    text::{bytes, clean},
};

pub(crate) const fn mark(level: Level) -> &'static str {
    match level {
        Level::Off => "○",
        Level::Ok => "●",
        Level::Warning => "▲",
        Level::Critical => "✖",
    }
}

fn node_heading(profile: &Profile) -> String {
    profile.node_noun().to_uppercase()
}

fn percent(share: Option<f64>) -> String {
    share.map_or_else(|| "-".into(), |share| format!("{:.0}%", share * 100.0))
}

fn size(amount: Quantity) -> String {
    bytes(amount.value().unsigned_abs())
}

/// Formats CPU, such as `11.8/23.5 50%`.
fn cores(share: &Share) -> String {
    let requested = share.requested.as_f64();
    let allocatable = share.allocatable.as_f64();
    format!(
        "{requested:.1}/{allocatable:.1} {:>3}",
        compact_percent(share.requested_share())
    )
}

/// Formats memory, such as `87/125 Gi 69%`.
fn memory(share: &Share) -> String {
    let requested = size(share.requested);
    let allocatable = size(share.allocatable);
    // one unit is enough for both
    let unit = allocatable.rsplit(' ').next().unwrap_or_default();
    let requested = requested
        .strip_suffix(unit)
        .map_or(requested.as_str(), str::trim_end);
    format!(
        "{requested}/{allocatable} {:>3}",
        compact_percent(share.requested_share())
    )
}

fn compact_percent(share: Option<f64>) -> String {
    percent(share).replace(' ', "")
}

/// Formats limits and usage, each as a share of the allocatable amount.
fn limits_and_usage(share: &Share) -> [String; 2] {
    let limits = share.limited.share_of(share.allocatable);
    [
        compact_percent(limits.filter(|share| *share > 0.0)),
        compact_percent(share.used_share()),
    ]
}

fn node_row(
    level: Level,
    name: &str,
    link: String,
    shares: [&Share; 2],
    pods: String,
) -> [String; 10] {
    let [cpu, mem] = shares;
    let [cpu_limits, cpu_used] = limits_and_usage(cpu);
    let [mem_limits, mem_used] = limits_and_usage(mem);
    [
        mark(level).into(),
        name.into(),
        link,
        cores(cpu),
        cpu_limits,
        cpu_used,
        memory(mem),
        mem_limits,
        mem_used,
        pods,
    ]
}

/// Returns the table of nodes, with a row for their total.
pub(crate) fn node_grid(overview: &CapacityOverview) -> Grid {
    let cluster = &overview.cluster;
    let mut grid = Grid::new(&[
        "",
        &overview.node_heading,
        ">LINK",
        ">CPU REQ",
        ">LIMIT",
        ">USED",
        ">MEMORY REQ",
        ">LIMIT",
        ">USED",
        ">PODS",
    ]);
    for node in &overview.nodes {
        let link = match node.link_gbit {
            0 => String::new(),
            gbit => format!("{gbit}G"),
        };
        let level = if node.ready {
            node.level.min(Level::Warning)
        } else {
            Level::Critical
        };
        let shares = [&node.cpu, &node.memory];
        grid.row(node_row(
            level,
            &node.label,
            link,
            shares,
            node.pods.to_string(),
        ));
    }
    let shares = [&cluster.cpu, &cluster.memory];
    grid.row(node_row(
        cluster.level,
        "all",
        String::new(),
        shares,
        cluster.pods.to_string(),
    ));
    grid
}

fn namespaces(overview: &CapacityOverview) -> Grid {
    let mut grid = Grid::new(&[
        "NAMESPACE",
        ">CPU REQ",
        ">LIMITS",
        ">USED",
        ">MEMORY REQ",
        ">LIMITS",
        ">USED",
        ">PODS",
        ">NO LIMIT",
    ]);
    for namespace in &overview.namespaces {
        let used =
            |share: &Share, render: fn(Quantity) -> String| share.used.map_or("-".into(), render);
        let cores = |amount: Quantity| format!("{:.1}", amount.as_f64());
        let requested = |amount: String, share: &Share| {
            format!("{amount}  {:>4}", percent(share.requested_share()))
        };
        grid.row([
            namespace.name.to_string(),
            requested(cores(namespace.cpu.requested), &namespace.cpu),
            cores(namespace.cpu.limited),
            used(&namespace.cpu, cores),
            requested(size(namespace.memory.requested), &namespace.memory),
            size(namespace.memory.limited),
            used(&namespace.memory, size),
            namespace.pods.to_string(),
            match namespace.unbounded {
                0 => String::new(),
                count => count.to_string(),
            },
        ]);
    }
    grid
}

/// Returns the table of StorageClasses, with the space in use and the pending PVCs.
pub(crate) fn class_grid(overview: &CapacityOverview) -> Grid {
    let mut grid = Grid::new(&[
        "CLASS", "MODES", ">IN USE", ">OF", ">SHARE", ">PVCS", ">PENDING",
    ]);
    for class in &overview.classes {
        let (taken, total) = class
            .fill
            .map_or((class.given, None), |(taken, total)| (taken, Some(total)));
        grid.row([
            class.class.to_string(),
            class.modes.clone(),
            bytes(taken),
            total.map_or_else(|| "-".into(), bytes),
            percent(class.share()),
            class.claims.to_string(),
            match class.unbound {
                0 => String::new(),
                count => count.to_string(),
            },
        ]);
    }
    grid
}

/// Returns one line per node about the effect of losing it.
pub(crate) fn loss_lines(overview: &CapacityOverview) -> Vec<(Level, String)> {
    let line = |forecast: &Forecast| {
        let (level, text) = forecast.summarize_loss();
        (
            level,
            format!("lose {}: {text}", overview.label(&forecast.loss.node)),
        )
    };
    overview.losses.iter().map(line).collect()
}

fn not_modelled() -> String {
    format!("not modelled: {}", NOT_MODELLED.join(", "))
}

pub(super) fn table(grid: &Grid, markdown: bool) -> String {
    if markdown {
        grid.markdown()
    } else {
        grid.text()
    }
}

/// Makes text from a cluster safe for the output format.
pub(super) fn safe(text: &str, markdown: bool) -> String {
    if markdown {
        crate::text::markdown::text(text)
    } else {
        clean(text).into_owned()
    }
}

/// Renders the nodes, the effect of losing each, the storage, the namespaces and the forecasts.
pub(crate) fn overview(
    overview: &CapacityOverview,
    forecasts: &Forecasts,
    markdown: bool,
) -> String {
    let mut out = table(&node_grid(overview), markdown);
    out.push('\n');
    let list = if markdown { "- " } else { "" };
    for (label, state) in &overview.unavailable {
        let _ = writeln!(
            out,
            "{list}{} {} is {state}: its free capacity is not counted",
            mark(Level::Warning),
            safe(label, markdown)
        );
    }
    for (level, text) in loss_lines(overview) {
        let _ = writeln!(out, "{list}{} {}", mark(level), safe(&text, markdown));
    }
    for grid in [class_grid(overview), namespaces(overview)] {
        if !grid.is_empty() {
            let _ = write!(out, "\n{}", table(&grid, markdown));
        }
    }
    let forecasts = if markdown {
        forecasts.markdown()
    } else {
        forecasts.text()
    };
    out + &forecasts
}

/// Describes the simulated workload, such as `3 x medium`.
pub(crate) fn describe_request(request: &WorkloadRequest) -> String {
    let mut text = format!("{} x {}", request.count, request.size);
    if let Some((class, amount)) = &request.storage {
        let _ = write!(text, ", each with {} of {class}", size(*amount));
    }
    text
}

pub(crate) fn answer(
    request: &WorkloadRequest,
    answer: &Answer,
    profile: &Profile,
    markdown: bool,
) -> String {
    let [cpu, memory] = answer.each;
    let (verdict, list) = if markdown { ("**", "- ") } else { ("", "  ") };
    let mut out = format!(
        "{} {verdict}{}{verdict}  {}: requests {}\n\n",
        mark(answer.level),
        answer.verdict(),
        safe(&describe_request(request), markdown),
        answer.consumes()
    );
    for reason in &answer.reasons {
        let symbol = if reason.level == Level::Ok {
            "·"
        } else {
            mark(reason.level)
        };
        let _ = writeln!(out, "{list}{symbol} {}", safe(&reason.text, markdown));
    }
    let _ = writeln!(
        out,
        "{list}· each requests {} CPU and {} of memory\n{list}· {}\n",
        cpu,
        size(memory),
        not_modelled()
    );
    let mut grid = Grid::new(&[
        "",
        &node_heading(profile),
        ">REPLICAS",
        ">CPU REQ",
        ">AFTER",
        ">MEMORY REQ",
        ">AFTER",
        ">PODS",
    ]);
    let mut row =
        |level, name: &str, count: usize, [before, after]: [[&Share; 2]; 2], pods: PodCount| {
            grid.row([
                mark(level).into(),
                name.into(),
                if count > 0 {
                    format!("+{count}")
                } else {
                    String::new()
                },
                percent(before[0].requested_share()),
                percent(after[0].requested_share()),
                percent(before[1].requested_share()),
                percent(after[1].requested_share()),
                pods.to_string(),
            ]);
        };
    for placement in &answer.landings {
        let before = &placement.before;
        let after = &placement.after;
        let shares = [[&before.cpu, &before.memory], [&after.cpu, &after.memory]];
        row(
            after.level.min(Level::Warning),
            &after.label,
            placement.count,
            shares,
            after.pods,
        );
    }
    let before = &answer.before;
    let after = &answer.after;
    let shares = [[&before.cpu, &before.memory], [&after.cpu, &after.memory]];
    let placed = answer
        .landings
        .iter()
        .map(|placement| placement.count)
        .sum();
    row(after.level, "all", placed, shares, after.pods);
    out.push_str(&table(&grid, markdown));
    out
}

pub(crate) fn loss(
    name: &str,
    forecast: &Forecast,
    label: &dyn Fn(&Text) -> String,
    markdown: bool,
) -> String {
    let loss = &forecast.loss;
    let name = safe(name, markdown);
    let total = loss.moves.len() + loss.stranded.len();
    let mut out = match forecast.verdict() {
        Verdict::Fits => {
            format!("● lose {name}: all {total} pods to reschedule fit on the other nodes\n")
        }
        Verdict::Unknown => format!(
            "○ lose {name}: unknown: there is room for {total} pods, but not everything could be checked\n"
        ),
        Verdict::Tight => format!(
            "▲ lose {name}: {}\n",
            safe(&forecast.describe_tight(), markdown)
        ),
        Verdict::No => format!(
            "✖ lose {name}: {} of {total} pods cannot be scheduled\n",
            loss.stranded.len()
        ),
    };
    out.push('\n');
    let mut grid = Grid::new(&["", "POD", "WHY"]);
    for stranded in &loss.stranded {
        grid.row([
            if stranded.is_vm { "VM" } else { "" }.into(),
            stranded.pod.to_string(),
            stranded.why.to_string(),
        ]);
    }
    for (pod, reason) in forecast
        .tight
        .iter()
        .filter(|(pod, _)| forecast.target(pod).is_some())
    {
        grid.row([String::new(), pod.to_string(), format!("tight: {reason}")]);
    }
    if !grid.is_empty() {
        out.push_str(&table(&grid, markdown));
        out.push('\n');
    }
    for vm in forecast.interrupted_vms() {
        let text = format!("VM {} {}", vm.vm, vm.fate);
        let _ = writeln!(out, "{}", safe(&text, markdown));
    }
    for preemption in &forecast.preemptions {
        let _ = writeln!(out, "{}", safe(&forecast.describe(preemption), markdown));
    }
    let mut targets: BTreeMap<&Text, usize> = BTreeMap::new();
    for (_, target) in &loss.moves {
        *targets.entry(target).or_default() += 1;
    }
    let targets = targets.into_iter();
    let targets =
        targets.map(|(node, count)| format!("{count} on {}", safe(&label(node), markdown)));
    let targets: Vec<String> = targets.collect();
    if !targets.is_empty() {
        let _ = writeln!(
            out,
            "{} can be rescheduled: {}",
            loss.moves.len(),
            targets.join(", ")
        );
    }
    let _ = writeln!(
        out,
        "{} stay with the node (DaemonSets, static and finished pods)",
        loss.bound_to_node
    );
    for gap in &forecast.unchecked {
        let _ = writeln!(out, "not checked: {}", safe(gap, markdown));
    }
    let _ = writeln!(out, "{}", not_modelled());
    out
}
