//! A model's suggestion as text and as Markdown.

use std::fmt::Write;

use crate::{
    assistant::suggestion::{EditStatus, LABEL, ObjectStatus, Suggestion},
    cli::output::markdown::{self, block, code},
    text::clean,
};

const CAVEAT: &str = "It may be wrong. Nothing was run or changed.";

/// Formats a suggestion as plain text. Each mark stands before the model's words, which therefore
/// cannot imitate it.
pub(super) fn text(suggestion: &Suggestion) -> String {
    let mut out = format!("{LABEL} ({}). {CAVEAT}", clean(&suggestion.model));
    let mut line = |prefix: &str, text: &str| {
        let _ = write!(out, "\n   {prefix}{}", clean(text));
    };
    for warning in suggestion.warnings() {
        line("▲ ", &warning);
    }
    line("cause: ", &suggestion.cause);
    let object = &suggestion.object;
    let mark = match object.status {
        ObjectStatus::Exists => "✔ ",
        ObjectStatus::Absent => "✖ ",
        ObjectStatus::NotChecked { .. } => "? ",
    };
    if !object.name.is_empty() {
        line(
            mark,
            &format!("fix at {} ({})", object.name, object.status.label()),
        );
    }
    for quote in &suggestion.quotes {
        let mark = if quote.is_found() { "✔ " } else { "✖ " };
        let label = quote.status.label();
        line(mark, &format!("{label}: {}: \"{}\"", quote.id, quote.text));
    }
    if !suggestion.explanation.is_empty() {
        line("why: ", &suggestion.explanation);
    }
    for step in &suggestion.steps {
        line("→ ", &step.text);
        if let Some(command) = &step.command {
            line("  ", &format!("({})", command.label()));
            command.line.lines().for_each(|text| line("  $ ", text));
        }
    }
    for edit in &suggestion.edits {
        line(
            "edit ",
            &format!("{} ({})", edit.object, edit.status.label()),
        );
        edit.changes.iter().for_each(|change| line("  - ", change));
        if let EditStatus::Passed { diff, checks, .. } = &edit.status {
            checks.iter().for_each(|check| line("  ", check));
            diff.lines().for_each(|text| line("  │ ", text));
        }
    }
    for note in &suggestion.notes {
        line("note: ", note);
    }
    out
}

/// Formats a suggestion as a section.
pub(super) fn section(suggestion: &Suggestion) -> String {
    let text = markdown::text;
    let mut out = format!("### {LABEL}\n\nBy {}. {CAVEAT}\n", code(&suggestion.model));
    for warning in suggestion.warnings() {
        let _ = writeln!(out, "\n**{warning}**");
    }
    let _ = writeln!(out, "\nCause: {}", text(&suggestion.cause));
    let object = &suggestion.object;
    if !object.name.is_empty() {
        let name = code(&object.name);
        let label = text(&object.status.label());
        let _ = writeln!(out, "\nFix at {name} ({label})");
    }
    if !suggestion.quotes.is_empty() {
        out.push('\n');
    }
    for quote in &suggestion.quotes {
        let label = text(&quote.status.label());
        let id = code(&quote.id);
        let _ = writeln!(out, "- {label}: {id}: {}", code(&quote.text));
    }
    if !suggestion.explanation.is_empty() {
        let _ = writeln!(out, "\n{}", text(&suggestion.explanation));
    }
    for (index, step) in suggestion.steps.iter().enumerate() {
        let _ = writeln!(out, "\nStep {}: {}", index + 1, text(&step.text));
        if let Some(command) = &step.command {
            let label = text(&command.label());
            let lines = block("", command.line.lines());
            let _ = write!(out, "\nCommand ({label}):\n\n{lines}");
        }
    }
    for edit in &suggestion.edits {
        let object = code(&edit.object);
        let label = text(&edit.status.label());
        let _ = writeln!(out, "\nEdit {object} ({label}):\n");
        for change in &edit.changes {
            let _ = writeln!(out, "- {}", code(change));
        }
        if let EditStatus::Passed { diff, checks, .. } = &edit.status {
            for check in checks {
                let _ = writeln!(out, "- {}", text(check));
            }
            let _ = write!(out, "\n{}", block("diff", diff.lines()));
        }
    }
    for note in &suggestion.notes {
        let _ = writeln!(out, "\nNote: {}", text(note));
    }
    out
}
