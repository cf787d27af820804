//! Says in a command's output what was read and what was not.

use serde_json::{Value, json};

use super::ALL_IN_JSON;
use crate::{
    inventory::{Inventory, SkippedFile, Unanswered},
    output::print::{complain, say},
    text::{clean, markdown},
};

/// Maximum number of skipped files in text; standard error and JSON have all.
const MAX_SKIPPED: usize = 20;

/// Returns the skipped files with their reasons, safe to print.
pub(crate) fn skipped_lines(inventory: &Inventory) -> Vec<String> {
    let skipped = inventory
        .dump_summary()
        .map_or(&[] as &[_], |summary| &summary.skipped);
    let shown = skipped.iter().take(MAX_SKIPPED);
    let mut lines: Vec<String> = shown.map(SkippedFile::describe).collect();
    if skipped.len() > MAX_SKIPPED {
        let more = skipped.len() - MAX_SKIPPED;
        lines.push(format!("{more} more{ALL_IN_JSON}"));
    }
    lines
}

/// Returns a line for what each source has not answered, safe to print.
pub(crate) fn unanswered_lines(inventory: &Inventory) -> Vec<String> {
    let lines = inventory.read_record().lines().into_iter();
    lines
        .map(|line| format!("Not read: {}", clean(&line)))
        .collect()
}

/// Prints [`unanswered_lines`] on standard error, for an output that has no place for them.
pub(crate) fn warn(inventory: &Inventory) {
    for line in unanswered_lines(inventory) {
        complain!("{line}");
    }
}

/// Returns the lines that end a command's output, safe to print. Live sources that have all answered
/// have none.
pub(crate) fn lines(inventory: &Inventory) -> Vec<String> {
    let counts = inventory.dump_summary().map(|summary| summary.read_line());
    let skipped = skipped_lines(inventory).into_iter();
    let skipped = skipped.map(|line| format!("Not read: {line}"));
    let all = counts.into_iter().chain(skipped);
    all.chain(unanswered_lines(inventory)).collect()
}

/// Returns [`lines`] after an empty line, or `None` if there are none.
pub(crate) fn paragraph(inventory: &Inventory) -> Option<String> {
    let lines = lines(inventory);
    (!lines.is_empty()).then(|| format!("\n{}", lines.join("\n")))
}

/// Prints [`lines`] as one paragraph.
pub(crate) fn print_text(inventory: &Inventory) {
    if let Some(text) = paragraph(inventory) {
        say!("{text}");
    }
}

/// Prints each of [`lines`] as a paragraph of Markdown.
pub(crate) fn print_markdown(inventory: &Inventory) {
    for line in lines(inventory) {
        say!("\n{}", markdown::text(&line));
    }
}

/// Returns the elements of the field `not_read`.
pub(crate) fn unanswered_json(inventory: &Inventory) -> Vec<Value> {
    let convert = |entry: &Unanswered| json!({"source": entry.backend.to_string(), "what": entry.name(), "why": entry.reason});
    inventory
        .read_record()
        .unanswered
        .iter()
        .map(convert)
        .collect()
}

/// Adds the field `not_read` to a command's JSON, if a source has not answered.
pub(crate) fn with_unanswered(mut output: Value, inventory: &Inventory) -> Value {
    let entries = unanswered_json(inventory);
    if !entries.is_empty()
        && let Some(fields) = output.as_object_mut()
    {
        fields.insert("not_read".into(), entries.into());
    }
    output
}

/// Like [`with_unanswered`], and adds the field `dump` if the objects come from one.
pub(crate) fn with_summary(mut output: Value, inventory: &Inventory) -> Value {
    if let Some((fields, summary)) = output.as_object_mut().zip(inventory.dump_summary()) {
        fields.insert("dump".into(), json!(summary));
    }
    with_unanswered(output, inventory)
}
