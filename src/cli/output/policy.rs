//! Findings as text, Markdown and JSON.

use std::fmt::Write;

use crate::{
    cli::output::markdown,
    domain::CompactSort,
    insight::policy::{Evaluation, Finding, Severity},
    snapshot::manifests::{Located, Source},
    text::clean,
};

const fn symbol(severity: Severity) -> char {
    match severity {
        Severity::Critical | Severity::High => '✖',
        Severity::Medium => '▲',
        Severity::Low => '·',
    }
}

/// Formats the number of findings per severity, such as `2 critical, 5 high`.
fn counts(evaluation: &Evaluation) -> String {
    let mut parts: Vec<String> = Severity::ALL
        .into_iter()
        .map(|severity| {
            (
                evaluation
                    .open()
                    .filter(|finding| finding.severity == severity)
                    .count(),
                severity,
            )
        })
        .filter(|(count, _)| *count > 0)
        .map(|(count, severity)| format!("{count} {}", severity.as_str()))
        .collect();
    let accepted = evaluation.findings.len() - evaluation.open().count();
    if accepted > 0 {
        parts.push(format!("{accepted} accepted"));
    }
    if parts.is_empty() {
        parts.push("no findings".into());
    }
    if !evaluation.not_judged.is_empty() {
        parts.push("not everything could be checked".into());
    }
    parts.join(", ")
}

/// A finding and its place in a checkout.
type Row<'a> = (&'a Finding, Option<&'a Source>);

/// Groups the open findings by rule, severity and fix, worst first.
fn groups(located: &Located) -> Vec<Vec<Row<'_>>> {
    fn key(finding: &Finding) -> (&str, Severity, &str) {
        (&finding.id, finding.severity, &finding.fix.summary)
    }
    let mut groups: Vec<Vec<Row<'_>>> = Vec::new();
    let findings = located.evaluation.findings.iter().enumerate();
    for (nth, finding) in findings.filter(|(_, finding)| finding.suppressed.is_none()) {
        let row = (finding, located.sources.get(nth).and_then(Option::as_ref));
        match groups.last_mut() {
            Some(group) if matches!(group[0], (first, _) if key(first) == key(finding)) => {
                group.push(row)
            }
            _ => groups.push(vec![row]),
        }
    }
    groups
}

/// Returns the first piece of evidence for a finding, on one line.
fn quote(finding: &Finding) -> String {
    let first = finding
        .evidence
        .first()
        .map_or("", |evidence| &*evidence.quote);
    clean(first).replace('\n', " ")
}

/// Returns the scores, worst first.
fn scores(evaluation: &Evaluation) -> Vec<(&str, u8)> {
    let mut scores: Vec<(&str, u8)> = evaluation
        .score
        .iter()
        .map(|(name, score)| (&**name, *score))
        .collect();
    scores.compact_sort_by_key(|(_, score)| *score);
    scores
}

pub(crate) fn text(located: &Located) -> String {
    let evaluation = &located.evaluation;
    let mut out = format!("{}\n", counts(evaluation));
    for group in groups(located) {
        let (first, _) = group[0];
        let _ = write!(
            out,
            "\n{} {:8}  {}  {}\n",
            symbol(first.severity),
            first.severity.as_str(),
            first.id,
            first.title
        );
        let width = group
            .iter()
            .map(|(finding, _)| finding.object.short().len())
            .max()
            .unwrap_or_default();
        for (finding, source) in &group {
            let object = finding.object.short();
            let _ = writeln!(out, "    {:width$}  {}", clean(&object), quote(finding));
            if let Some(source) = source {
                let _ = writeln!(out, "      {}", clean(&source.to_string()));
            }
        }
        let _ = writeln!(out, "  → {}", clean(&first.fix.summary));
    }
    let scores = scores(evaluation);
    if !scores.is_empty() {
        out.push_str("\nScores (100 = no violations)\n");
    }
    for (name, score) in scores {
        let _ = writeln!(out, "    {score:3}  {}", clean(name));
    }
    for line in evaluation.gaps() {
        let _ = write!(out, "\n? {}", clean(&line));
    }
    out
}

pub(crate) fn json(located: &Located) -> serde_json::Result<serde_json::Value> {
    let mut report = serde_json::to_value(&located.evaluation)?;
    for (nth, source) in located.sources.iter().enumerate() {
        if let Some(source) = source {
            report["findings"][nth]["source"] = serde_json::to_value(source)?;
        }
    }
    Ok(report)
}

pub(crate) fn markdown(located: &Located) -> String {
    let evaluation = &located.evaluation;
    let mut out = format!("# Policy: {}\n", counts(evaluation));
    for group in groups(located) {
        let (first, _) = group[0];
        let _ = write!(
            out,
            "\n## {}: {} (`{}`)\n\n{} {}\n\n| object | evidence | application |\n|---|---|---|\n",
            first.severity.as_str(),
            markdown::text(&first.title),
            first.id,
            markdown::text(&first.why),
            markdown::text(&first.fix.summary)
        );
        for (finding, source) in &group {
            let app = finding.owner.app.as_deref().unwrap_or_default();
            let mut object = finding.object.short();
            let evidence = quote(finding);
            if let Some(source) = source {
                let _ = write!(object, " ({source})");
            }
            let _ = writeln!(
                out,
                "| {} | {} | {} |",
                markdown::text(&object),
                markdown::text(&evidence),
                markdown::text(app)
            );
        }
        if let Some(patch) = group
            .iter()
            .find_map(|(finding, _)| finding.fix.patch.as_ref())
        {
            let _ = write!(out, "\n{}", markdown::block("yaml", patch.lines()));
        }
    }
    if !evaluation.score.is_empty() {
        out.push_str("\n## Scores\n\n| namespace | score |\n|---|---:|\n");
    }
    for (name, score) in scores(evaluation) {
        let _ = writeln!(out, "| {} | {score} |", markdown::text(name));
    }
    for line in evaluation.gaps() {
        let _ = write!(out, "\n{}\n", markdown::text(&line));
    }
    out
}
