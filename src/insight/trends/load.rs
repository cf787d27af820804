//! The recent CPU and memory usage of a node, as shares of its allocatable resources.

use super::{
    Basis,
    statistics::{Point, interval, points, time, valid},
};
use crate::{
    domain::{Node, Time},
    inventory::{Inventory, NODE_RETENTION},
};

/// Minimum number of seconds that the cells cover, so that the first samples do not fill them all.
const MIN_SPAN: f64 = 300.0;
/// Seconds after which a series in Prometheus has ended, and own samples take over.
const MAX_SAMPLE_AGE: f64 = 1800.0;
/// Seconds for which the newest sample holds at least: a history is read less often than sampled.
const NEWEST_HOLDS: f64 = 600.0;

/// The usage of a node in equal periods up to now. A period without a measurement is `None`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NodeLoad {
    pub cpu: Vec<Option<f64>>,
    pub memory: Vec<Option<f64>>,
    pub basis: Basis,
    /// The start of the first period.
    pub start: Time,
}

/// Returns the usage of a node in `cells` periods, or `None` if it was never measured.
pub(crate) fn node_load(
    inventory: &Inventory,
    node: &Node,
    cells: usize,
    now: Time,
) -> Option<NodeLoad> {
    let name = node.meta.name();
    let log = inventory.usage_log();
    let end = now.as_second() as f64;
    let history = inventory.monitoring().history.as_ref();
    let prometheus = history
        .zip(log.history_nodes_since)
        .map(|(history, since)| {
            let series = [&history.node_cpu, &history.node_memory];
            let series =
                series.map(|all| valid(all.get(name).into_iter().flat_map(|one| points(one))));
            (series, Basis::Prometheus(since))
        });
    let prometheus = prometheus.filter(|(series, _)| series.iter().any(|one| !one.is_empty()));
    let is_current = |series: &Vec<Point>| {
        let max_age = MAX_SAMPLE_AGE.max(interval(series) * 3.0);
        series.last().is_some_and(|last| end - last.at <= max_age)
    };
    let own = || {
        let series = log.nodes.get(name)?.each_ref();
        let since = log.nodes_since?.max(time(end - f64::from(NODE_RETENTION)));
        Some((series.map(|one| valid(one.points())), Basis::Own(since)))
    };
    let ([cpu, memory], basis) = match prometheus {
        Some((series, basis)) if series.iter().all(is_current) => (series, basis),
        outdated => own().or(outdated)?,
    };
    let start = (basis.since().as_second() as f64).min(end - MIN_SPAN);
    let newest_holds = match basis {
        Basis::Prometheus(_) => NEWEST_HOLDS,
        Basis::Own(_) => 0.0,
    };
    let shares = |series: &[Point], allocatable: f64| -> Vec<Option<f64>> {
        let peaks = peaks(series, (start, end), cells, newest_holds).into_iter();
        let share = |peak: f64| (allocatable > 0.0).then(|| peak / allocatable);
        peaks.map(|peak| peak.and_then(share)).collect()
    };
    Some(NodeLoad {
        cpu: shares(&cpu, node.allocatable.cpu().as_f64()),
        memory: shares(&memory, node.allocatable.memory().as_f64()),
        basis,
        start: time(start),
    })
}

/// Returns the highest value in each period. A period between two consecutive samples has the
/// value of the earlier one, unless samples are missing there.
fn peaks(
    series: &[Point],
    (start, end): (f64, f64),
    cells: usize,
    newest_holds: f64,
) -> Vec<Option<f64>> {
    let mut peaks: Vec<Option<f64>> = vec![None; cells];
    let cell = |at: f64| {
        let cell = ((at - start) / (end - start) * cells as f64) as usize;
        cell.min(cells.saturating_sub(1))
    };
    let max_step = (interval(series) * 2.5).max(60.0);
    for (nth, Point { at, value }) in series.iter().copied().enumerate() {
        let until = match series.get(nth + 1) {
            _ if at < start => continue,
            Some(next) if next.at - at <= max_step => cell(next.at),
            None if end - at <= max_step.max(newest_holds) => cells,
            _ => 0,
        };
        let covered = cell(at)..until.max(cell(at) + 1);
        for peak in peaks.get_mut(covered).unwrap_or_default() {
            *peak = Some(peak.map_or(value, |peak| peak.max(value)));
        }
    }
    peaks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_samples_leave_a_gap_but_sparse_ones_do_not() {
        let minutes = [0, 2, 4, 14, 16];
        let series = minutes.map(|minute| Point {
            at: f64::from(minute * 60),
            value: f64::from(minute),
        });
        let shown = |end: f64, cells| {
            let peaks = peaks(&series, (0.0, end * 60.0), cells, 0.0).into_iter();
            String::from_iter(peaks.map(|peak| if peak.is_some() { '#' } else { '.' }))
        };
        assert_eq!(shown(16.0, 16), "#####.........##");
        assert_eq!(shown(32.0, 8), "##.##...");
        assert_eq!(
            peaks(&series, (0.0, 960.0), 2, 0.0),
            [Some(4.0), Some(16.0)]
        );
    }
}
