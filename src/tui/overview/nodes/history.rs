//! The past usage of the nodes, on one time axis and one scale.

use jiff::SignedDuration;
use ratatui::text::Span;

use crate::{
    domain::{Text, Time, seconds_between},
    insight::{
        capacity::Compute,
        trends::{Basis, NodeLoad, node_load},
    },
    text::{age, pad, percent},
    tui::{
        app::App,
        consumers::MAX_NODES,
        incidents::history::clock,
        widgets::{chart, peak, runs, sparkline},
    },
};

/// Seconds that the samples must cover before they are charted.
const MIN_SPAN_SECS: i64 = 120;
/// The shares that the top of a chart can stand for.
const CEILINGS: [f64; 5] = [0.1, 0.25, 0.5, 0.75, 1.0];
/// The minutes that can lie between two labels of the time axis.
const LABEL_MINUTES: [i64; 10] = [1, 2, 5, 10, 30, 60, 120, 180, 360, 720];
/// Width of a time on the axis, and the least room that it has.
const LABEL_WIDTH: usize = 5;
const LABEL_ROOM: usize = 9;
const NOW: &str = "now";

/// The period and the scales that the charts of all nodes share.
pub(super) struct History {
    start: Time,
    /// The sources with their periods, as in `Prometheus, last 24h`.
    pub sources: String,
    /// By resource.
    ceilings: [f64; 2],
}

fn shares_of(load: &NodeLoad, resource: Compute) -> &[Option<f64>] {
    match resource {
        Compute::Cpu => &load.cpu,
        Compute::Memory => &load.memory,
    }
}

impl History {
    /// Returns `None` if there is nothing to chart.
    pub(super) fn of(app: &App) -> Option<Self> {
        let inventory = &app.inventory;
        if inventory.nodes.len() > MAX_NODES {
            return None;
        }
        let nodes = inventory.nodes.iter();
        let loads = Vec::from_iter(nodes.filter_map(|node| node_load(inventory, node, 1, app.now)));
        let bases = loads.iter().map(|load| load.basis);
        let since = bases.clone().map(Basis::since).min()?;
        if seconds_between(since, app.now) < MIN_SPAN_SECS {
            return None;
        }
        let ceiling = |resource: Compute| {
            let peaks = loads
                .iter()
                .filter_map(|load| peak(shares_of(load, resource)));
            let highest = peaks.fold(0.0, f64::max);
            let mut ceilings = CEILINGS.into_iter();
            ceilings.find(|top| highest <= *top).unwrap_or(1.0)
        };
        Some(Self {
            start: loads.iter().map(|load| load.start).min()?,
            sources: Basis::describe_all(bases, app.now),
            ceilings: Compute::ALL.map(ceiling),
        })
    }

    /// Returns the length of the period, as in `24h`.
    pub(super) fn span(&self, app: &App) -> String {
        age(Some(self.start), app.now)
    }

    /// Returns the usage of a node in `count` equal parts of the period.
    fn shares(&self, app: &App, node: &Text, resource: Compute, count: usize) -> Vec<Option<f64>> {
        let load = |count: usize| {
            let node = app.inventory.nodes.find("", node)?;
            node_load(&app.inventory, node, count, app.now)
        };
        let mut shares = vec![None; count];
        // A node that Prometheus lacks has own samples, which cover another period.
        let covered = load(0).map_or(0.0, |load| self.part_since(load.start, app.now));
        let own_count = ((covered * count as f64).ceil() as usize).min(count);
        if let Some(load) = load(own_count) {
            shares[count - own_count..].copy_from_slice(shares_of(&load, resource));
        }
        shares
    }

    /// Returns the part of the period that lies after a time.
    fn part_since(&self, time: Time, now: Time) -> f64 {
        seconds_between(time, now) as f64 / seconds_between(self.start, now) as f64
    }

    /// Renders a node's usage in one row. It has no scale, so its top is all that is allocatable.
    pub(super) fn sparkline(
        &self,
        app: &App,
        node: &Text,
        resource: Compute,
        width: usize,
    ) -> Vec<Span<'static>> {
        let theme = &app.theme;
        let threshold = app.profile.thresholds.blade_warning;
        let shares = self.shares(app, node, resource, width);
        let styles = shares
            .iter()
            .map(|share| share.map_or(theme.border(false), |share| theme.load(share, threshold)));
        runs(sparkline(&shares).chars().zip(styles))
    }

    /// Renders a node's usage in `rows` rows of `width` cells, each followed by the scale.
    pub(super) fn chart(
        &self,
        app: &App,
        node: &Text,
        resource: Compute,
        (width, rows): (usize, usize),
    ) -> Vec<Vec<Span<'static>>> {
        let theme = &app.theme;
        let ceiling = self.ceilings[resource as usize];
        let shares = self.shares(app, node, resource, 2 * width);
        let threshold = app.profile.thresholds.blade_warning;
        let mut lines = chart(theme, &shares, rows, ceiling, threshold);
        for (row, line) in lines.iter_mut().enumerate() {
            let (tick, label) = match row {
                0 => ("┐", percent(Some(ceiling))),
                _ if row + 1 == rows => ("┘", pad("0", 4, true)),
                _ => ("┆", pad("", 4, true)),
            };
            line.push(Span::styled(tick, theme.border(false)));
            line.push(Span::styled(label, theme.dim()));
        }
        lines
    }

    /// Renders the time axis of a chart: round times of the day, each centred on its place.
    pub(super) fn axis(&self, app: &App, width: usize) -> String {
        let period = seconds_between(self.start, app.now);
        let least = period * LABEL_ROOM as i64 / width.max(1) as i64;
        let mut steps = LABEL_MINUTES.into_iter().map(|minutes| minutes * 60);
        let Some(step) = steps.find(|step| *step >= least) else {
            let start = format!("-{}", self.span(app));
            return pad(&start, width.saturating_sub(NOW.len()), false) + NOW;
        };
        let local = app.local(app.now);
        let of_day = i64::from(local.hour()) * 3600
            + i64::from(local.minute()) * 60
            + i64::from(local.second());
        let mut axis = String::new();
        for nth in (0..=period / step).rev() {
            let ago = SignedDuration::from_secs(of_day % step + nth * step);
            let Ok(time) = app.now.checked_sub(ago) else {
                continue;
            };
            let place = (1.0 - self.part_since(time, app.now)) * width as f64;
            if let Some(left) = (place as usize).checked_sub(LABEL_WIDTH / 2)
                && left + LABEL_WIDTH + NOW.len() < width
            {
                axis = pad(&axis, left, false) + &clock(app, time, time);
            }
        }
        pad(&axis, width.saturating_sub(NOW.len()), false) + NOW
    }
}
