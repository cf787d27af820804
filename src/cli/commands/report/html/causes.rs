//! The incidents section of the HTML report.

use super::{builder::Page, overview::Overview};
use crate::{
    cli::output::alerts,
    insight::{
        diagnosis::{Cause, CheckResult, Diagnosis, Evidence},
        incidents::{Incident, Severity},
    },
    text::seconds,
};

/// Maximum number of quotes shown for a cause.
const QUOTES: usize = 3;

/// Appends the incidents, worst first.
pub(super) fn incidents(page: &mut Page, overview: &Overview<'_>) {
    page.put("h2", "", "Incidents");
    for other in &overview.scan.incidents {
        incident(page, other, overview);
    }
    let notes = overview.report.scope.note_lines();
    if !notes.is_empty() {
        page.put("h3", "", "Notes");
        page.list("ul", &notes);
    }
    for line in overview.report.coverage_lines() {
        page.put("p", "dim", &line);
    }
}

fn incident(page: &mut Page, incident: &Incident, overview: &Overview<'_>) {
    let conclusion = overview.scan.diagnoses.get(&incident.subject);
    let diagnosis = conclusion.map(|conclusion| -> &Diagnosis { conclusion });
    let now = overview.now;
    let (class, mark) = match incident.severity {
        Severity::Critical => ("incident critical", "✖"),
        Severity::Warning => ("incident warning", "▲"),
    };
    page.open("article", class);
    page.put("h3", "", &format!("{mark} {}", incident.title));
    let mut parts = vec![incident.root.short(), incident.cause_label()];
    if let Some(since) = incident.since {
        let age = now.duration_since(since).as_secs().max(0).unsigned_abs();
        parts.push(format!("for {}", seconds(age)));
    }
    if !incident.holds_up.is_empty() {
        parts.push(format!("blocks {}", incident.holds_up_words()));
    }
    page.put("p", "dim", &parts.join(" · "));
    // the incident's cause is the most likely cause of its subject, if the subject was diagnosed
    let causes = diagnosis.map_or(&[] as &[_], |found| &found.causes);
    let cause = causes.iter().find(|cause| cause.id == incident.cause);
    match cause {
        Some(cause) => explain_cause(page, cause, diagnosis),
        None if incident.evidence.is_empty() => {}
        None => page.put("pre", "", &incident.evidence),
    }
    let firing = alerts::of(overview.alerts, incident).unwrap_or_default();
    page.list("ul", &alerts::lines(&firing));
    page.close("article");
}

fn explain_cause(page: &mut Page, cause: &Cause, diagnosis: Option<&Diagnosis>) {
    page.put("p", "", &cause.why);
    let evidence = cause.shown_evidence().filter(|item| item.supports);
    for item in evidence.take(QUOTES) {
        page.put("span", "dim", &item.reference);
        quote(page, item);
    }
    let place = cause.fix.place_in_git();
    if !place.is_empty() {
        page.put(
            "p",
            "dim",
            &format!("Fix at {}{place}", cause.object.short()),
        );
    }
    page.list("ol", &cause.fix.steps);
    page.open("details", "");
    page.put("summary", "", "How to verify the fix, and what was checked");
    for line in &cause.fix.verify {
        page.put("pre", "", line);
    }
    let checks = diagnosis.map_or(&[] as &[_], |found| &found.checks);
    let checks = checks.iter().map(|check| {
        let mark = match check.result {
            CheckResult::Pass => "●",
            CheckResult::Fail => "✖",
            CheckResult::Unknown => "?",
            CheckResult::Skipped => "-",
        };
        format!("{mark} {} {}", check.title, check.detail)
    });
    page.list("ul", &checks.collect::<Vec<_>>());
    page.close("details");
}

/// Appends a quote with its key phrase highlighted.
fn quote(page: &mut Page, evidence: &Evidence) {
    let text = evidence.quote.as_str();
    page.open("pre", "");
    let context = evidence.context.iter();
    for line in context.clone().flat_map(|context| &context.before) {
        page.text(line);
        page.break_line();
    }
    let parts = evidence
        .telling
        .and_then(|(from, to)| Some((text.get(..from)?, text.get(from..to)?, text.get(to..)?)));
    match parts {
        Some((before, phrase, after)) => {
            page.text(before);
            page.open("mark", "");
            page.text(phrase);
            page.close_within("mark");
            page.text(after);
        }
        None => page.text(text),
    }
    for line in context.flat_map(|context| &context.after) {
        page.break_line();
        page.text(line);
    }
    page.close("pre");
}
