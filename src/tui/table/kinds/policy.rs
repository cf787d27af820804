//! The table of policy findings, most severe first.

use super::{Cell, Field, Sheet};
use crate::{
    domain::Kind,
    insight::policy::Finding,
    tui::{detail::policy_finding::finding_level, table::spec::Asked},
};

pub(super) static FINDINGS: Sheet<Finding> = Sheet {
    fields: &[
        Field::<Finding>::new("SEVERITY", |_, one| {
            let word = match one.suppressed {
                Some(_) => "accepted",
                None => one.severity.as_str(),
            };
            Cell::number(word, f64::from(one.severity as u8)).level(finding_level(one))
        })
        .between(8, 8),
        Field::<Finding>::new("TITLE", |_, one| Cell::text(&*one.title)).between(28, 38),
        Field::<Finding>::name("OBJECT", |_, one| Cell::text(one.object.short())).between(20, 90),
        Field::<Finding>::new("EVIDENCE", |_, one| {
            Cell::text(one.evidence.first().map_or("", |first| &*first.quote))
        })
        .between(24, 200)
        .rank(3),
        Field::<Finding>::new("APP", |_, one| {
            Cell::text(one.owner.app.as_deref().unwrap_or_default())
        })
        .between(8, 24)
        .rank(4),
        Field::<Finding>::new("RULE", |_, one| Cell::text(&*one.id))
            .between(16, 36)
            .rank(5),
    ],
    each: |source, _, row| source.findings.iter().for_each(row),
    level: |_, one| finding_level(one),
    alone: true,
    worst_first: false,
    asked: Asked {
        object: |one| one.object.object(),
        same: |a, b| a.id == b.id && a.object == b.object,
        namespace: |one| {
            if &*one.object.kind == Kind::Namespace.as_str() {
                &one.object.name
            } else {
                &one.object.namespace
            }
        },
        labels: |_| None,
    },
};
