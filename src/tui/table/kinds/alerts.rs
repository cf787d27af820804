//! The table of firing alerts, most severe first.

use super::columns::since_cell;
use crate::{
    domain::ObjectRef,
    insight::alerts::{LinkedAlert, is_alert},
    tui::table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
};

pub(super) static ALERTS: TableSpec<LinkedAlert> = TableSpec {
    fields: &[
        ColumnSpec::<LinkedAlert>::name("ALERT", |_, linked| Cell::text(linked.alert.name()))
            .between(24, 44),
        ColumnSpec::<LinkedAlert>::new("SEVERITY", |_, linked| {
            let severity = linked.severity;
            Cell::number(severity.as_str(), f64::from(severity as u8)).level(severity.level())
        })
        .between(8, 8)
        .rank(3),
        ColumnSpec::<LinkedAlert>::since("SINCE", |source, linked| {
            since_cell(linked.alert.since, source.now)
        }),
        ColumnSpec::<LinkedAlert>::new("OBJECT", |_, linked| {
            let object = linked.object.as_ref();
            Cell::text(object.map_or_else(|| "-".into(), ObjectRef::short))
        })
        .middle()
        .between(20, 56),
        ColumnSpec::<LinkedAlert>::new("INCIDENT", |_, linked| {
            Cell::text(match &linked.incident {
                Some(incident) if is_alert(&incident.subject) => "its own",
                Some(incident) => incident.title.as_str(),
                None => "-",
            })
        })
        .between(20, 70),
        ColumnSpec::<LinkedAlert>::new("SUMMARY", |_, linked| {
            Cell::text(linked.alert.summary().unwrap_or_default())
        })
        .between(24, 200)
        .rank(4),
    ],
    each: |source, _, row| source.alerts.iter().for_each(row),
    level: |_, linked| linked.severity.level(),
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |linked| linked.object.clone().unwrap_or_else(|| linked.reference()),
        same: |a, b| a.alert.labels == b.alert.labels,
        namespace: LinkedAlert::namespace,
        labels: |_| None,
    },
};
