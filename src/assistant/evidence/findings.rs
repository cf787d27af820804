//! The drafts of what the program found out: causes, checks, alerts and incidents.

use super::{
    draft::{Draft, Line},
    related::Related,
};
use crate::{
    domain::{CompactSort, ObjectRef},
    insight::{
        alerts::{Alerts, LinkedAlert},
        diagnosis::{ASK, CheckResult, Diagnosis},
        incidents::Incident,
    },
    inventory::Inventory,
};

/// Returns the state of the subject, each cause, and the checks.
pub(super) fn diagnosis(inventory: &Inventory, diagnosis: &Diagnosis) -> Vec<Draft> {
    let state = format!("{}: {}", diagnosis.subject.short(), diagnosis.state);
    let state = [state.as_str()]
        .into_iter()
        .chain(diagnosis.verdict(inventory));
    let state = state.map(|line| Line::message(line, 0)).collect();
    let mut drafts = vec![Draft::text("state", "State of the subject", 0, state)];
    for (nth, cause) in (0..).zip(&diagnosis.causes) {
        let mut lines = vec![
            Line::message(&cause.title, 0),
            Line::message(&format!("object: {}", cause.object.short()), 0),
        ];
        lines.extend(cause.evidence.iter().map(|found| {
            Line::message(
                &format!("{}{}: {}", found.side(), found.reference, found.quote),
                1,
            )
        }));
        lines.push(Line::message(&format!("why: {}", cause.why), 2));
        let steps = cause
            .fix
            .steps
            .iter()
            .filter(|step| nth == 0 && !step.starts_with(ASK));
        lines.extend(steps.map(|step| Line::message(&format!("step: {step}"), 3)));
        let id = format!("cause:{}:{}", cause.id, cause.object.short());
        let noun = if diagnosis.fault { "Cause" } else { "Note" };
        let title = format!("{noun} {} of the rules ({})", nth + 1, cause.certainty());
        drafts.push(Draft {
            object: Some(cause.object.clone()),
            ..Draft::text(&id, &title, 2 * nth, lines)
        });
    }
    drafts.push(checks(diagnosis));
    drafts
}

pub(super) fn checks(diagnosis: &Diagnosis) -> Draft {
    let checks = diagnosis.checks.iter().map(|check| {
        let (result, rank) = match check.result {
            CheckResult::Fail => ("failed", 0),
            CheckResult::Unknown => ("unknown", 1),
            CheckResult::Pass => ("passed", 2),
            CheckResult::Skipped => ("skipped", 3),
        };
        Line::message(
            &format!("{result}: {}: {}", check.title, check.detail),
            rank,
        )
    });
    Draft::text("checks", "Checks of the rules", 1, checks.collect())
}

/// Returns the incidents and the firing alerts that involve a related object, the closest first.
pub(super) fn incidents_and_alerts(
    inventory: &Inventory,
    incidents: &[Incident],
    related: &[Related],
) -> [Draft; 2] {
    let distance = |object: &ObjectRef| {
        let found = related.iter().find(|found| found.object == *object)?;
        u8::try_from(found.distance).ok()
    };
    let incident_lines = incidents.iter().filter_map(|incident| {
        let objects = incident
            .held_up()
            .chain([&incident.root, &incident.subject]);
        let rank = objects.filter_map(distance).min()?;
        let since = incident.since.map(|since| format!(", since {since:.0}"));
        let root = incident.root.short();
        let since = since.unwrap_or_default();
        let text = format!("{} ({root}{since}): {}", incident.title, incident.evidence);
        Some((rank, text))
    });
    let linked = Alerts::link(inventory, incidents);
    let firing = linked.iter().flat_map(|linked| &linked.firing);
    let alert_lines =
        firing.filter_map(|linked| Some((distance(linked.object.as_ref()?)?, alert(linked))));
    let ranked = |mut lines: Vec<(u8, String)>| {
        lines.compact_sort_by_key(|(rank, _)| *rank);
        lines
            .iter()
            .map(|(rank, text)| Line::message(text, *rank))
            .collect::<Vec<_>>()
    };
    [
        Draft::text(
            "incidents",
            "Incidents of these objects",
            3,
            ranked(incident_lines.collect()),
        ),
        Draft::text(
            "alerts",
            "Firing alerts of these objects",
            2,
            ranked(alert_lines.collect()),
        ),
    ]
}

fn alert(linked: &LinkedAlert) -> String {
    let alert = &linked.alert;
    let object = linked
        .object
        .as_ref()
        .map(ObjectRef::short)
        .unwrap_or_default();
    let since = alert
        .since
        .map(|since| format!(" since {since:.0}"))
        .unwrap_or_default();
    let text = alert.description().or(alert.summary()).unwrap_or_default();
    format!(
        "{} ({}) on {object}{since}: {text}",
        alert.name(),
        linked.severity.as_str()
    )
}
