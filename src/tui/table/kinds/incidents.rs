//! The tables of incidents with their causes, and of the symptoms that they were derived from.

use super::{Cell, Field, Kind, Level, Sheet, since_cell};
use crate::{
    domain::ObjectRef,
    insight::{
        incidents::{Incident, Severity, incident_of},
        troubles::Trouble,
    },
    tui::table::{ordering::is_in, spec::Asked},
};

/// Returns the level of an incident.
pub(crate) const fn incident_level(incident: &Incident) -> Level {
    match incident.severity {
        Severity::Critical => Level::Critical,
        Severity::Warning => Level::Warning,
    }
}

/// Returns the namespace of an object, or an empty string if it is not a Kubernetes object.
pub(crate) fn place(object: &ObjectRef) -> &str {
    match Kind::parse(&object.kind) {
        Some(_) => &object.key.namespace,
        None => "",
    }
}

/// Whether an incident concerns or blocks anything in a namespace.
pub(crate) fn concerns(incident: &Incident, namespace: Option<&str>) -> bool {
    let roots = [&incident.subject, &incident.root].into_iter();
    let mut all = roots.chain(incident.held_up());
    all.any(|object| is_in(namespace, place(object)))
}

pub(super) static INCIDENTS: Sheet<Incident> = Sheet {
    fields: &[
        Field::<Incident>::name("INCIDENT", |_, one| Cell::text(one.title.as_str()))
            .end()
            .between(30, 110),
        Field::<Incident>::new("CAUSE", |_, one| {
            Cell::text(one.known_cause().unwrap_or("cause unknown"))
        })
        .between(24, 40),
        Field::<Incident>::number("CERTAINTY", |_, one| match one.known_cause() {
            None => Cell::no_number(),
            Some(_) => Cell::number(one.certainty().to_owned(), one.confidence),
        })
        .rank(2),
        Field::<Incident>::since("SINCE", |source, one| since_cell(one.since, source.now)),
        Field::<Incident>::new("BLOCKS", |_, one| Cell::text(one.holds_up_words()))
            .between(16, 60)
            .rank(3),
        Field::<Incident>::new("OBJECT", |_, one| Cell::text(one.root.short()))
            .middle()
            .between(18, 60)
            .rank(4),
        Field::<Incident>::new("EVIDENCE", |_, one| Cell::text(one.evidence.as_str()))
            .between(24, 200)
            .rank(6),
    ],
    each: |source, _, row| {
        let all = source.incidents.iter();
        for incident in all.filter(|one| concerns(one, source.namespace)) {
            row(&incident.clone().into());
        }
    },
    level: |_, one| incident_level(one),
    alone: true,
    worst_first: true,
    asked: Asked {
        object: |one| one.subject.clone(),
        same: |a, b| a.id == b.id,
        // `each` has already filtered by namespace
        namespace: |_| "",
        labels: |_| None,
    },
};

pub(super) static SYMPTOMS: Sheet<Trouble> = Sheet {
    fields: &[
        Field::<Trouble>::new("KIND", |_, trouble| {
            let kind = &*trouble.object.kind;
            Cell::text(Kind::parse(kind).map_or(kind, |kind| kind.short()))
        })
        .between(4, 14),
        Field::<Trouble>::new("OBJECT", |_, trouble| {
            Cell::text(trouble.object.key.to_string())
        })
        .middle()
        .between(18, 70),
        Field::<Trouble>::new("STATE", |_, trouble| {
            Cell::text(&*trouble.what).level(trouble.level)
        })
        .between(12, 44),
        Field::<Trouble>::since("SINCE", |source, trouble| {
            since_cell(trouble.since, source.now)
        }),
        Field::<Trouble>::new("REASON", |_, trouble| Cell::text(&*trouble.why)).between(12, 200),
        Field::<Trouble>::new("INCIDENT", |source, trouble| {
            let incident = incident_of(source.incidents, &trouble.object);
            Cell::text(incident.map_or("-", |one| one.title.as_str()))
        })
        .between(24, 110)
        .rank(1),
    ],
    each: |source, _, row| {
        for trouble in source.troubles {
            row(&trouble.clone().into());
        }
    },
    level: |_, trouble| trouble.level,
    alone: true,
    worst_first: true,
    asked: Asked {
        object: |trouble| trouble.object.clone(),
        same: |a, b| a.object == b.object && a.what == b.what,
        namespace: |trouble| place(&trouble.object),
        labels: |_| None,
    },
};
