//! The incidents section of the HTML report.

use super::{Overview, builder::Page};
use crate::{
    domain::Time,
    insight::{
        diagnosis::{Cause, CheckResult, Diagnosis, Evidence},
        incidents::{Incident, Severity},
    },
    tui::seconds,
};

/// Maximum number of quotes shown for a cause.
const QUOTES: usize = 3;

/// Appends the incidents, worst first.
pub(super) fn incidents(page: &mut Page, of: &Overview<'_>) {
    page.put("h2", "", "Incidents");
    for one in &of.survey.incidents {
        let diagnosis = of.survey.diagnoses.get(&one.subject);
        incident(page, one, diagnosis, of.now);
    }
    let notes = of.report.scope.note_lines();
    if !notes.is_empty() {
        page.put("h3", "", "Notes");
        page.list("ul", &notes);
    }
    for line in of.report.coverage_lines() {
        page.put("p", "dim", &line);
    }
}

fn incident(page: &mut Page, one: &Incident, diagnosis: Option<&Diagnosis>, now: Time) {
    let (class, mark) = match one.severity {
        Severity::Critical => ("incident critical", "✖"),
        Severity::Warning => ("incident warning", "▲"),
    };
    page.open("article", class);
    page.put("h3", "", &format!("{mark} {}", one.title));
    let mut words = vec![one.root.short(), one.cause_label()];
    if let Some(since) = one.since {
        let age = now.duration_since(since).as_secs().max(0).unsigned_abs();
        words.push(format!("for {}", seconds(age)));
    }
    if !one.holds_up.is_empty() {
        words.push(format!("blocks {}", one.holds_up_words()));
    }
    page.put("p", "dim", &words.join(" · "));
    // the incident's cause is the most likely cause of its subject, if the subject was diagnosed
    let causes = diagnosis.map_or(&[] as &[_], |found| &found.causes);
    let cause = causes.iter().find(|cause| cause.id == one.cause);
    match cause {
        Some(cause) => explained(page, cause, diagnosis),
        None if one.evidence.is_empty() => {}
        None => page.put("pre", "", &one.evidence),
    }
    page.close("article");
}

fn explained(page: &mut Page, cause: &Cause, diagnosis: Option<&Diagnosis>) {
    page.put("p", "", &cause.why);
    let evidence = cause.evidence.iter().filter(|one| one.supports);
    for one in evidence.take(QUOTES) {
        page.put("span", "dim", &one.reference);
        quote(page, one);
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
fn quote(page: &mut Page, one: &Evidence) {
    let text = one.quote.as_str();
    page.open("pre", "");
    let parts = one
        .telling
        .and_then(|(from, to)| Some((text.get(..from)?, text.get(from..to)?, text.get(to..)?)));
    match parts {
        Some((before, telling, after)) => {
            page.text(before);
            page.open("mark", "");
            page.text(telling);
            page.close_within("mark");
            page.text(after);
        }
        None => page.text(text),
    }
    page.close("pre");
}
