//! The sections of the capacity screen that answer the review.

use super::section::{Cell, Column, Gauge, Row, Section};
use crate::{
    domain::Thresholds,
    insight::{
        Level,
        capacity::{
            HostCapacity, HostShare, format_share,
            review::{CapacityReview, Remark, Resize, Trend, TrendGroup},
        },
    },
    tui::widgets::sparkline,
};

/// The number of resizes above the nodes. The others follow further down.
const FIRST_RESIZES: usize = 4;
/// A chart spans at least this share of its highest value, so that noise stays flat.
const MIN_CHART_RANGE: f64 = 0.25;
/// The share of a line that a chart may fill, so that it does not touch the one above.
const CHART_HEIGHT: f64 = 0.74;
const DAYS_PER_CELL: usize = 3;

fn remark((level, sentence): Remark) -> Row {
    Row {
        level: Some(level),
        sentence,
        ..Row::default()
    }
}

/// Draws the values from the lowest to the highest.
fn chart(trend: &Trend) -> Cell {
    let cells = trend.values.rchunks(DAYS_PER_CELL).rev();
    let values = Vec::from_iter(cells.map(|days| days.iter().flatten().next_back().copied()));
    let highest = values.iter().flatten().copied().fold(0.0, f64::max);
    let lowest = values.iter().flatten().copied().fold(highest, f64::min);
    let range = (highest - lowest).max(highest * MIN_CHART_RANGE);
    let share = |value: f64| {
        if range > 0.0 {
            (value - lowest) / range * CHART_HEIGHT
        } else {
            0.0
        }
    };
    let shares = Vec::from_iter(values.iter().map(|value| value.map(share)));
    Cell {
        text: sparkline(&shares),
        level: trend.level().unwrap_or_default(),
        gauge: None,
    }
}

const fn chart_column(rank: u8) -> Column {
    Column::new("last 90 days", "", rank)
}

fn trend_row(trend: &Trend, figures: impl IntoIterator<Item = Cell>) -> Row {
    let reading = &trend.reading;
    let mut cells = vec![
        Cell::from(reading.format(reading.taken)),
        reading.share().map(format_share).unwrap_or_default().into(),
    ];
    cells.extend(figures);
    cells.push(chart(trend));
    Row {
        level: trend.level(),
        name: reading.name.clone(),
        cells,
        object: reading.object.clone(),
        opens_pods: reading.object.is_some() && reading.group() != TrendGroup::Storage,
        ..Row::default()
    }
}

fn reach(trend: &Trend) -> Cell {
    Cell {
        text: trend.describe_reach(),
        level: trend.level().unwrap_or_default(),
        gauge: None,
    }
}

pub(super) fn dates(review: &CapacityReview) -> Section {
    let columns = vec![
        Column::new("now", "", 3),
        Column::new("share", "share", 0),
        Column::new("reaches", "reaches", 0),
        Column::new("on", "on", 1),
        Column::new("a day", "", 2),
        Column::new("days", "days of history", 0),
        chart_column(4),
    ];
    let row = |trend: &Trend| {
        let date = trend.date().map(|day| day.to_string()).unwrap_or_default();
        let days = trend.pace.map_or(0, |pace| pace.days).to_string();
        let figures = [date, trend.describe_pace(), days].map(Cell::from);
        trend_row(trend, [reach(trend)].into_iter().chain(figures))
    };
    let remarks = review.pace_remarks().into_iter().map(remark);
    let rows = review.soonest().into_iter().map(row).chain(remarks);
    Section::new("At this pace", columns, rows.collect())
}

pub(super) fn changes(review: &CapacityReview, group: TrendGroup, title: &str) -> Section {
    let columns = vec![
        Column::new("now", "now", 2),
        Column::new("share", "share", 3),
        Column::new("7d", "in 7 days", 0),
        Column::new("30d", "in 30 days", 0),
        Column::new("90d", "in 90 days", 0),
        Column::new("reaches", "threshold:", 1),
        Column::new("a day", "a day", 4),
        Column::new("days", "days of history", 0),
        chart_column(5),
    ];
    let row = |trend: &Trend| {
        let changes = trend.describe_changes().map(Cell::from);
        let days = trend.days().to_string();
        let last = [reach(trend), trend.describe_pace().into(), days.into()];
        trend_row(trend, changes.into_iter().chain(last))
    };
    let (trends, others) = review.table(group);
    let rows = trends.into_iter().map(row).chain(others.map(remark));
    Section::new(title, columns, rows.collect())
}

/// Returns the most important resizes, and the others.
pub(super) fn resizes(review: &CapacityReview) -> [Section; 2] {
    let columns = || {
        vec![
            Column::new("change", "change", 0),
            Column::new("peak", "peak", 0),
            Column::new("of it", "", 1),
            Column::new("pods", "", 2),
            Column::new("days", "days of peaks", 0),
        ]
    };
    let mut first = Vec::from_iter(review.resizes.iter().map(resize_row));
    let others = first.split_off(FIRST_RESIZES.min(first.len()));
    if !others.is_empty() {
        let text = format!("{} more below", others.len());
        first.push(remark((Level::Off, text)));
    }
    first.extend(review.sizing_remarks().into_iter().map(remark));
    [
        Section::new("Workloads to resize", columns(), first),
        Section::new("More to resize", columns(), others),
    ]
}

fn resize_row(resize: &Resize) -> Row {
    let share = resize.peak.share_of(resize.present);
    let peak = Cell {
        text: resize.resource.format(resize.peak),
        level: resize.level().max(Level::Ok),
        gauge: None,
    };
    Row {
        level: Some(resize.level()),
        name: resize.name.clone(),
        cells: vec![
            resize.describe().into(),
            peak,
            share.map(format_share).unwrap_or_default().into(),
            resize.pods.to_string().into(),
            resize.days.to_string().into(),
        ],
        sentence: resize.proposed.err().unwrap_or_default().into(),
        object: Some(resize.workload.clone()),
        resize: Some(resize.clone().into()),
        ..Row::default()
    }
}

pub(super) fn hosts(hosts: &[HostCapacity], bounds: &Thresholds) -> Section {
    let columns = vec![
        Column::new("CPU given", "CPU given", 0),
        Column::new("threads", "threads", 3),
        Column::new("used", "CPU used", 2),
        Column::new("Memory given", "memory given", 0),
        Column::new("size", "memory", 3),
        Column::new("used", "memory used", 2),
        Column::new("Guests", "guests that run", 1),
    ];
    let resource = |share: &HostShare, amounts: String| {
        let given = Cell {
            text: format!("{:>4}", share.percent(share.given)),
            level: Level::Ok,
            gauge: Some(Gauge {
                requested: share.share(share.given),
                used: share.share(share.used),
                threshold: bounds.blade_warning,
            }),
        };
        [given, amounts.into(), share.percent(share.used).into()]
    };
    let row = |host: &HostCapacity| {
        let mut cells = Vec::from(resource(&host.cpu, host.describe_cpu()));
        cells.extend(resource(&host.memory, host.describe_memory()));
        cells.push(host.describe_guests().into());
        Row {
            level: Some(host.level(bounds)),
            name: host.object.key.name.to_string(),
            cells,
            object: Some(host.object.clone()),
            ..Row::default()
        }
    };
    Section::new("Proxmox VE", columns, hosts.iter().map(row).collect())
}
