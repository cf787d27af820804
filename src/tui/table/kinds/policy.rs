//! The table of policy findings, most severe first.

use crate::{
    domain::Kind,
    insight::policy::Finding,
    tui::{
        detail::policy_finding::finding_level,
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

pub(super) static FINDINGS: TableSpec<Finding> = TableSpec {
    fields: &[
        ColumnSpec::<Finding>::new("SEVERITY", |_, finding| {
            let word = match finding.suppressed {
                Some(_) => "accepted",
                None => finding.severity.as_str(),
            };
            Cell::number(word, f64::from(finding.severity as u8)).level(finding_level(finding))
        })
        .between(8, 8),
        ColumnSpec::<Finding>::new("TITLE", |_, finding| Cell::text(&*finding.title))
            .between(28, 38),
        ColumnSpec::<Finding>::name("OBJECT", |_, finding| Cell::text(finding.object.short()))
            .between(20, 90),
        ColumnSpec::<Finding>::new("EVIDENCE", |_, finding| {
            Cell::text(finding.evidence.first().map_or("", |first| &*first.quote))
        })
        .between(24, 200)
        .rank(3),
        ColumnSpec::<Finding>::new("APP", |_, finding| {
            Cell::text(finding.owner.app.as_deref().unwrap_or_default())
        })
        .between(8, 24)
        .rank(4),
        ColumnSpec::<Finding>::new("RULE", |_, finding| Cell::text(&*finding.id))
            .between(16, 36)
            .rank(5),
    ],
    each: |source, _, row| source.findings.iter().for_each(row),
    level: |_, finding| finding_level(finding),
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |finding| finding.object.object(),
        same: |a, b| a.id == b.id && a.object == b.object,
        namespace: |finding| {
            if &*finding.object.kind == Kind::Namespace.as_str() {
                &finding.object.name
            } else {
                &finding.object.namespace
            }
        },
        labels: |_| None,
    },
};
