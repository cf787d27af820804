//! The tables of incidents with their causes, and of the symptoms that they were derived from.

use super::{columns::since_cell, destination_namespace};
use crate::{
    domain::{Kind, Object, ObjectRef, is_proxmox_kind},
    insight::{
        capacity::Level,
        incidents::{Incident, Severity, incident_of},
        symptoms::Symptom,
    },
    inventory::Inventory,
    tui::table::{
        rows::is_in,
        spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

/// Returns the level of an incident.
pub(crate) const fn incident_level(incident: &Incident) -> Level {
    match incident.severity {
        Severity::Critical => Level::Critical,
        Severity::Warning => Level::Warning,
    }
}

/// Returns the namespace of an object, or an empty string if it is not a Kubernetes object.
pub(crate) fn namespace_of(object: &ObjectRef) -> &str {
    if is_proxmox_kind(&object.kind) {
        ""
    } else {
        &object.key.namespace
    }
}

/// Whether an incident concerns or blocks anything in a namespace, or an Application that deploys there.
pub(crate) fn concerns(
    incident: &Incident,
    inventory: &Inventory,
    namespace: Option<&str>,
) -> bool {
    if namespace.is_none() {
        return true;
    }
    let roots = [&incident.subject, &incident.root].into_iter();
    let mut all = roots.chain(incident.held_up());
    let deploys_there = |object: &ObjectRef| matches!(inventory.object(object), Some(Object::App(app)) if Some(destination_namespace(&app)) == namespace);
    all.any(|object| is_in(namespace, namespace_of(object))) || deploys_there(&incident.subject)
}

pub(super) static INCIDENTS: TableSpec<Incident> = TableSpec {
    fields: &[
        ColumnSpec::<Incident>::name("INCIDENT", |_, incident| {
            Cell::text(incident.title.as_str())
        })
        .end()
        .between(30, 110),
        ColumnSpec::<Incident>::new("CAUSE", |_, incident| {
            Cell::text(incident.known_cause().unwrap_or("cause unknown"))
        })
        .between(24, 40)
        .rank(3),
        ColumnSpec::<Incident>::number("CERTAINTY", |_, incident| match incident.known_cause() {
            None => Cell::no_number(),
            Some(_) => Cell::number(incident.certainty().to_owned(), incident.confidence),
        })
        .rank(3),
        ColumnSpec::<Incident>::since("SINCE", |source, incident| {
            since_cell(incident.since, source.now)
        }),
        ColumnSpec::<Incident>::number("ALERTS", |source, incident| {
            let alerts = source.alerts.iter().filter(|linked| linked.is_in(incident));
            match alerts.count() {
                // an empty column is not shown
                0 => Cell::number("", 0.0),
                count => Cell::number(count.to_string(), count as f64),
            }
        })
        .rank(3),
        ColumnSpec::<Incident>::new("BLOCKS", |_, incident| {
            Cell::text(incident.holds_up_words())
        })
        .between(16, 60)
        .rank(3),
        ColumnSpec::<Incident>::new("OBJECT", |_, incident| Cell::text(incident.root.short()))
            .middle()
            .between(18, 60)
            .rank(4),
        ColumnSpec::<Incident>::new("EVIDENCE", |_, incident| {
            Cell::text(incident.evidence.as_str())
        })
        .between(24, 200)
        .rank(6),
    ],
    each: |source, _, row| {
        let all = source.incidents.iter();
        for incident in
            all.filter(|incident| concerns(incident, source.inventory, source.namespace))
        {
            row(&incident.clone().into());
        }
    },
    level: |_, incident| incident_level(incident),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors {
        object: |incident| incident.subject.clone(),
        same: |a, b| a.id == b.id,
        // `each` has already filtered by namespace
        namespace: |_| "",
        labels: |_| None,
    },
};

pub(super) static SYMPTOMS: TableSpec<Symptom> = TableSpec {
    fields: &[
        ColumnSpec::<Symptom>::new("KIND", |_, symptom| {
            let kind = &*symptom.object.kind;
            Cell::text(Kind::parse(kind).map_or(kind, |kind| kind.short()))
        })
        .between(4, 14),
        ColumnSpec::<Symptom>::new("OBJECT", |_, symptom| {
            Cell::text(symptom.object.key.to_string())
        })
        .middle()
        .between(18, 70),
        ColumnSpec::<Symptom>::new("STATE", |_, symptom| {
            Cell::text(&*symptom.what).level(symptom.level)
        })
        .between(12, 44),
        ColumnSpec::<Symptom>::since("SINCE", |source, symptom| {
            since_cell(symptom.since, source.now)
        }),
        ColumnSpec::<Symptom>::new("REASON", |_, symptom| Cell::text(&*symptom.why))
            .between(12, 200),
        ColumnSpec::<Symptom>::new("INCIDENT", |source, symptom| {
            let incident = incident_of(source.incidents, &symptom.object);
            Cell::text(incident.map_or("-", |incident| incident.title.as_str()))
        })
        .between(24, 110)
        .rank(1),
    ],
    each: |source, _, row| {
        for symptom in source.symptoms {
            row(&symptom.clone().into());
        }
    },
    level: |_, symptom| symptom.level,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors {
        object: |symptom| symptom.object.clone(),
        same: |a, b| a.object == b.object && a.what == b.what,
        namespace: |symptom| namespace_of(&symptom.object),
        labels: |_| None,
    },
};
