//! Capacity as text and tables.

use std::{collections::BTreeMap, fmt::Write};

use super::Stand;
use crate::{
    cli::output::table::{Grid, escaped},
    domain::{Quantity, Text, counted},
    insight::capacity::{Answer, Forecast, Level, NOT_MODELLED, Share, Verdict, Wish},
    tui::{bytes, clean},
};

pub(crate) const fn mark(level: Level) -> &'static str {
    match level {
        Level::Off => "○",
        Level::Ok => "●",
        Level::Warning => "▲",
        Level::Critical => "✖",
    }
}

fn percent(share: Option<f64>) -> String {
    share.map_or_else(|| "-".into(), |share| format!("{:.0} %", share * 100.0))
}

fn size(amount: Quantity) -> String {
    bytes(amount.value().unsigned_abs())
}

/// Formats CPU, such as `11.8/23.5 50%`.
fn cores(share: &Share) -> String {
    let (asked, all) = (share.requested.as_f64(), share.allocatable.as_f64());
    format!("{asked:.1}/{all:.1} {:>3}", short(share.requested_share()))
}

/// Formats memory, such as `87/125 Gi 69%`.
fn memory(share: &Share) -> String {
    let (asked, all) = (size(share.requested), size(share.allocatable));
    // one unit is enough for both
    let unit = all.rsplit(' ').next().unwrap_or_default();
    let asked = asked
        .strip_suffix(unit)
        .map_or(asked.as_str(), str::trim_end);
    format!("{asked}/{all} {:>3}", short(share.requested_share()))
}

fn short(share: Option<f64>) -> String {
    percent(share).replace(' ', "")
}

/// Formats limits and usage, each as a share of the allocatable amount.
fn others(share: &Share) -> [String; 2] {
    let limits = share.limited.share_of(share.allocatable);
    [
        short(limits.filter(|share| *share > 0.0)),
        short(share.used_share()),
    ]
}

fn blade_row(
    level: Level,
    name: &str,
    link: String,
    shares: [&Share; 2],
    pods: String,
) -> [String; 10] {
    let [cpu, mem] = shares;
    let [cpu_limits, cpu_used] = others(cpu);
    let [mem_limits, mem_used] = others(mem);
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
pub(crate) fn blade_grid(stand: &Stand) -> Grid {
    let cluster = &stand.cluster;
    let mut grid = Grid::new(&[
        "",
        "NODE",
        ">LINK",
        ">CPU REQ",
        ">LIMIT",
        ">USED",
        ">MEMORY REQ",
        ">LIMIT",
        ">USED",
        ">PODS",
    ]);
    let pods = |(pods, most): (usize, i64)| format!("{pods}/{most}");
    for blade in &stand.blades {
        let link = match blade.link_gbit {
            0 => String::new(),
            gbit => format!("{gbit}G"),
        };
        let level = if blade.ready {
            blade.level.min(Level::Warning)
        } else {
            Level::Critical
        };
        let shares = [&blade.cpu, &blade.memory];
        grid.row(blade_row(
            level,
            &blade.label,
            link,
            shares,
            pods(blade.pods),
        ));
    }
    let shares = [&cluster.cpu, &cluster.memory];
    grid.row(blade_row(
        cluster.level,
        "all",
        String::new(),
        shares,
        pods(cluster.pods),
    ));
    grid
}

fn namespaces(stand: &Stand) -> Grid {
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
    for one in &stand.namespaces {
        let used =
            |share: &Share, words: fn(Quantity) -> String| share.used.map_or("-".into(), words);
        let cores = |amount: Quantity| format!("{:.1}", amount.as_f64());
        let asked = |amount: String, share: &Share| {
            format!("{amount}  {:>4}", percent(share.requested_share()))
        };
        grid.row([
            one.name.to_string(),
            asked(cores(one.cpu.requested), &one.cpu),
            cores(one.cpu.limited),
            used(&one.cpu, cores),
            asked(size(one.memory.requested), &one.memory),
            size(one.memory.limited),
            used(&one.memory, size),
            one.pods.to_string(),
            match one.unbounded {
                0 => String::new(),
                some => some.to_string(),
            },
        ]);
    }
    grid
}

/// Returns the table of StorageClasses, with the space in use and the pending PVCs.
pub(crate) fn class_grid(stand: &Stand) -> Grid {
    let mut grid = Grid::new(&[
        "CLASS", "MODES", ">IN USE", ">OF", ">SHARE", ">PVCS", ">PENDING",
    ]);
    for one in &stand.classes {
        let (taken, all) = one
            .fill
            .map_or((one.given, None), |(taken, all)| (taken, Some(all)));
        grid.row([
            one.class.to_string(),
            one.modes.clone(),
            bytes(taken),
            all.map_or_else(|| "-".into(), bytes),
            percent(one.share()),
            one.claims.to_string(),
            match one.unbound {
                0 => String::new(),
                some => some.to_string(),
            },
        ]);
    }
    grid
}

/// Returns one line per node about the effect of losing it.
pub(crate) fn loss_lines(stand: &Stand) -> Vec<(Level, String)> {
    let line = |forecast: &Forecast| {
        let (level, text) = match forecast.verdict() {
            Verdict::Fits => (Level::Ok, "its pods fit on the other nodes".into()),
            Verdict::Unknown => (
                Level::Off,
                format!("not checked: {}", forecast.unchecked.join("; ")),
            ),
            Verdict::Tight => (Level::Warning, tight(forecast)),
            Verdict::No => (
                Level::Warning,
                format!("cannot schedule {}", forecast.loss.words()),
            ),
        };
        (
            level,
            format!("lose {}: {text}", stand.label(&forecast.loss.node)),
        )
    };
    stand.losses.iter().map(line).collect()
}

/// Describes why the loss of a node is tight.
fn tight(forecast: &Forecast) -> String {
    match forecast.preemptions.len() {
        0 => format!(
            "tight: {} may stay Pending, depending on the scheduler's order",
            counted(forecast.tight.len(), "pod")
        ),
        victims => format!(
            "tight: {} would be preempted to make room",
            counted(victims, "pod")
        ),
    }
}

fn not_modelled() -> String {
    format!("not modelled: {}", NOT_MODELLED.join(", "))
}

fn table(grid: &Grid, markdown: bool) -> String {
    if markdown {
        grid.markdown()
    } else {
        grid.text()
    }
}

pub(super) fn stand(stand: &Stand, markdown: bool) -> String {
    let mut out = table(&blade_grid(stand), markdown);
    out.push('\n');
    let list = if markdown { "- " } else { "" };
    for (label, state) in &stand.unavailable {
        let _ = writeln!(
            out,
            "{list}{} {} is {state}: its free capacity is not counted",
            mark(Level::Warning),
            clean(label)
        );
    }
    for (level, text) in loss_lines(stand) {
        let _ = writeln!(out, "{list}{} {}", mark(level), clean(&text));
    }
    for grid in [class_grid(stand), namespaces(stand)] {
        if !grid.is_empty() {
            let _ = write!(out, "\n{}", table(&grid, markdown));
        }
    }
    out
}

/// Describes the simulated workload, such as `3 x medium`.
pub(super) fn wish_words(wish: &Wish) -> String {
    let mut words = format!("{} x {}", wish.count, wish.size);
    if let Some((class, amount)) = &wish.storage {
        let _ = write!(words, ", each with {} of {class}", size(*amount));
    }
    words
}

pub(super) fn answer(wish: &Wish, answer: &Answer, markdown: bool) -> String {
    let [cpu, memory] = answer.each;
    let (verdict, list) = if markdown { ("**", "- ") } else { ("", "  ") };
    let mut out = format!(
        "{} {verdict}{}{verdict}  {}: takes {}\n\n",
        mark(answer.level),
        answer.verdict(),
        escaped(&wish_words(wish)),
        answer.consumes()
    );
    for reason in &answer.reasons {
        let symbol = if reason.level == Level::Ok {
            "·"
        } else {
            mark(reason.level)
        };
        let _ = writeln!(out, "{list}{symbol} {}", clean(&reason.text));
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
        "NODE",
        ">REPLICAS",
        ">CPU NOW",
        ">AFTER",
        ">MEMORY NOW",
        ">AFTER",
        ">PODS",
    ]);
    let mut row =
        |level, name: &str, count: usize, [before, after]: [[&Share; 2]; 2], pods: (usize, i64)| {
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
                format!("{}/{}", pods.0, pods.1),
            ]);
        };
    for one in &answer.landings {
        let (now, then) = (&one.before, &one.after);
        let shares = [[&now.cpu, &now.memory], [&then.cpu, &then.memory]];
        row(
            then.level.min(Level::Warning),
            &then.label,
            one.count,
            shares,
            then.pods,
        );
    }
    let (now, then) = (&answer.before, &answer.after);
    let shares = [[&now.cpu, &now.memory], [&then.cpu, &then.memory]];
    let landed = answer.landings.iter().map(|one| one.count).sum();
    row(then.level, "all", landed, shares, then.pods);
    out.push_str(&table(&grid, markdown));
    out
}

pub(super) fn loss(
    name: &str,
    forecast: &Forecast,
    label: &dyn Fn(&Text) -> String,
    markdown: bool,
) -> String {
    let loss = &forecast.loss;
    let all = loss.moves.len() + loss.stranded.len();
    let mut out = match forecast.verdict() {
        Verdict::Fits => format!("● lose {name}: all {all} pods to reschedule fit on the other nodes\n"),
        Verdict::Unknown => format!(
            "○ lose {name}: unknown: there is room for {all} pods, but not everything could be checked\n"
        ),
        Verdict::Tight => format!("▲ lose {name}: {}\n", tight(forecast)),
        Verdict::No => format!(
            "✖ lose {name}: {} of {all} pods cannot be scheduled\n",
            loss.stranded.len()
        ),
    };
    out.push('\n');
    let mut grid = Grid::new(&["", "POD", "WHY"]);
    for one in &loss.stranded {
        grid.row([
            if one.machine { "VM" } else { "" }.into(),
            one.pod.to_string(),
            one.why.clone(),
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
    for preemption in &forecast.preemptions {
        let _ = writeln!(out, "{}", clean(&forecast.describe(preemption)));
    }
    let mut targets: BTreeMap<&Text, usize> = BTreeMap::new();
    for (_, target) in &loss.moves {
        *targets.entry(target).or_default() += 1;
    }
    let targets = targets.into_iter();
    let targets = targets.map(|(node, count)| format!("{count} on {}", clean(&label(node))));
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
        let _ = writeln!(out, "not checked: {}", clean(gap));
    }
    let _ = writeln!(out, "{}", not_modelled());
    out
}
