//! Incidents and diagnoses as Markdown, for tickets.

use std::fmt::Write;

use crate::{
    cli::output::{
        diagnosis::{mark, prefix},
        markdown::{block, code, text},
    },
    insight::{diagnosis::Diagnosis, incidents::Incident},
    inventory::Inventory,
};

/// Maximum pieces of evidence per cause.
const MAX_EVIDENCE: usize = 8;

/// Formats an incident as a list item.
pub(super) fn incident(incident: &Incident) -> String {
    let title = text(&incident.title);
    let label = text(&incident.cause_label());
    let mut out = format!("- **{title}** ({label})");
    if !incident.evidence.is_empty() {
        let _ = write!(out, "\n  - {}", code(&incident.evidence));
    }
    if !incident.holds_up.is_empty() {
        let _ = write!(out, "\n  - blocks {}", text(&incident.holds_up_words()));
    }
    out
}

/// Formats a diagnosis as a section.
pub(super) fn diagnosis(diagnosis: &Diagnosis, inventory: &Inventory) -> String {
    let mut out = format!(
        "## {}\n\nState: {}\n",
        text(&diagnosis.subject.short()),
        text(&diagnosis.state)
    );
    if let Some(verdict) = diagnosis.verdict(inventory) {
        let _ = writeln!(out, "\n{verdict}");
    }
    for (index, cause) in diagnosis.causes.iter().enumerate() {
        let _ = writeln!(
            out,
            "\n### {} {} ({})\n\nFix at {}{}\n",
            prefix(diagnosis, index),
            text(&cause.title),
            text(&cause.label()),
            code(&cause.object.short()),
            text(&cause.fix.place_in_git())
        );
        for evidence in cause.shown_evidence().take(MAX_EVIDENCE) {
            let source = format!("{}{}", evidence.side(), evidence.reference);
            let quote = match evidence.block() {
                Some(lines) => format!("\n\n{}", block("", lines.map(|(line, _)| line))),
                None => format!(" {}", code(&evidence.quote)),
            };
            let _ = writeln!(out, "- {}:{quote}", text(&source));
        }
        let _ = writeln!(out, "\n{}\n", text(&cause.why));
        for (index, step) in cause.fix.steps.iter().enumerate() {
            // Escapes would break a command that is copied from the source.
            let step = match step.strip_prefix("Break-glass: ") {
                Some(command) => format!("Break-glass: {}", code(command)),
                None => text(step),
            };
            let _ = writeln!(out, "{}. {step}", index + 1);
        }
        if !cause.fix.verify.is_empty() {
            let commands = cause.fix.verify.iter().map(String::as_str);
            let _ = write!(out, "\nVerify:\n\n{}", block("", commands));
        }
        for line in &cause.seen {
            let _ = writeln!(out, "\nSeen before: {}", text(line));
        }
    }
    if !diagnosis.checks.is_empty() {
        out.push_str("\n| check | result | |\n|---|---|---|\n");
    }
    for check in &diagnosis.checks {
        let title = text(&check.title);
        let detail = text(&check.detail);
        let _ = writeln!(out, "| {title} | {} | {detail} |", mark(check.result));
    }
    out
}
