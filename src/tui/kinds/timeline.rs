//! The timeline table: changes, newest first.

use super::columns::since_cell;
use crate::{
    insight::{
        capacity::Level,
        timeline::{ChangeKind, TimedChange},
    },
    tui::table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
};

fn level(change: &TimedChange) -> Level {
    match change.kind {
        ChangeKind::Restart | ChangeKind::Condition => Level::Critical,
        ChangeKind::Event => Level::Warning,
        _ => Level::Ok,
    }
}

pub(super) static CHANGES: TableSpec<TimedChange> = TableSpec {
    fields: &[
        ColumnSpec::<TimedChange>::new("WHEN", |source, change| {
            let local = source.zone.to_datetime(change.at);
            Cell::text(local.strftime("%m-%d %H:%M:%S").to_string())
        })
        .between(14, 14)
        .rank(2)
        .essential(14),
        ColumnSpec::<TimedChange>::since("AGO", |source, change| {
            since_cell(Some(change.at), source.now)
        }),
        ColumnSpec::<TimedChange>::new("CHANGE", |_, change| {
            Cell::text(change.kind.word()).level(level(change))
        })
        .between(9, 9),
        ColumnSpec::<TimedChange>::name("OBJECT", |_, change| Cell::text(change.object.short()))
            .between(16, 36),
        ColumnSpec::<TimedChange>::new("DETAILS", |_, change| Cell::text(change.what.as_str()))
            .between(28, 200),
    ],
    each: |source, _, row| source.changes.iter().rev().for_each(row),
    level: |_, change| level(change),
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |change| change.object.clone(),
        same: |a, b| a == b,
        namespace: |change| &change.object.key.namespace,
        labels: |_| None,
    },
};
