//! A diagnosis as plain text.

use crate::{
    insight::{
        diagnosis::{CheckResult, Conclusion, Diagnosis, Evidence, confidence},
        stage_line,
    },
    inventory::Inventory,
    text::clean,
};

pub(crate) fn mark(result: CheckResult) -> &'static str {
    match result {
        CheckResult::Pass => "✔",
        CheckResult::Fail => "✖",
        CheckResult::Unknown => "?",
        CheckResult::Skipped => "-",
    }
}

/// Returns the prefix of a cause: its rank, or `Note:` if there is no fault.
pub(crate) fn prefix(diagnosis: &Diagnosis, index: usize) -> String {
    if diagnosis.fault {
        format!("{}.", index + 1)
    } else {
        "Note:".into()
    }
}

/// Formats a piece of evidence. In a block of log lines, `>` marks the quote.
fn quote(evidence: &Evidence) -> String {
    let source = format!("   │ {}{}:", evidence.side(), clean(&evidence.reference));
    let Some(block) = evidence.block() else {
        return format!("{source} \"{}\"\n", clean(&evidence.quote));
    };
    block.fold(source + "\n", |out, (line, is_quoted)| {
        let mark = if is_quoted { '>' } else { ' ' };
        format!("{out}   │ {mark} {}\n", clean(line))
    })
}

/// Formats a diagnosis as plain text.
pub(crate) fn text(
    diagnosis: &Conclusion,
    inventory: &Inventory,
    fix_hint: Option<&str>,
) -> String {
    let mut out = format!(
        "{}  {}\n",
        clean(&diagnosis.subject.short()),
        clean(&diagnosis.state)
    );
    if let Some(verdict) = diagnosis.verdict(inventory) {
        out.push_str(&format!("{verdict}\n"));
    }
    let stages = diagnosis.stages(inventory);
    if !stages.is_empty() {
        out.push_str(&format!("{}\n", stage_line(stages)));
    }
    for (index, cause) in diagnosis.causes.iter().enumerate() {
        out.push_str(&format!(
            "\n{} {}  ({})\n",
            prefix(diagnosis, index),
            clean(&cause.title),
            cause.label()
        ));
        out.push_str(&format!(
            "   fix at {}{}\n",
            clean(&cause.object.short()),
            clean(&cause.fix.place_in_git())
        ));
        // Where the cause is in doubt, the reader needs the facts.
        let quotes = match index {
            0 if cause.confidence < confidence::STRONG => 14,
            0 => 6,
            _ => 2,
        };
        out.extend(cause.shown_evidence().take(quotes).map(quote));
        if index == 0 {
            out.push_str(&format!("   why: {}\n", clean(&cause.why)));
            for step in &cause.fix.steps {
                out.push_str(&format!("   → {}\n", clean(step)));
            }
            if let Some(hint) = fix_hint {
                out.push_str(&format!("   → {}\n", clean(hint)));
            }
            for line in &cause.fix.verify {
                out.push_str(&format!("   $ {}\n", clean(line)));
            }
            for line in &cause.seen {
                out.push_str(&format!("   known issue: {}\n", clean(line)));
            }
        }
    }
    if !diagnosis.checks.is_empty() {
        out.push_str("\nChecks\n");
        for check in &diagnosis.checks {
            out.push_str(&format!(
                "   {} {}  {}\n",
                mark(check.result),
                clean(&check.title),
                clean(&check.detail)
            ));
        }
    }
    out
}
