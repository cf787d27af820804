//! Searches the journal, PROGRESS.md and the runbooks.

use std::{collections::BTreeMap, io::ErrorKind, sync::LazyLock};

use regex::Regex;

use crate::{
    config,
    context::Ctx,
    file_error::FileError,
    insight::diagnosis::{Runbook, Runbooks, fill},
    journal::{ListedRecord, search},
    stores::journal,
    text::clean,
    text_file,
};

/// Matches a placeholder that [`fill`] could not resolve.
static UNRESOLVED: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new("<[a-z_]+>").ok());

/// The result of a search.
pub(super) struct Matches {
    /// Each matching line after the name of its source, safe to print.
    pub lines: Vec<String>,
    /// Why PROGRESS.md was not searched.
    pub unread: Option<FileError>,
}

/// Finds the lines that contain all of the words.
pub(super) fn find(ctx: &Ctx, runbooks: &Runbooks, words: &str) -> Result<Matches, FileError> {
    let journal_lines: Vec<String> = journal::list(ctx, None)?
        .iter()
        .rev()
        .map(|ListedRecord { record, notes, .. }| {
            // a result that counts them needs no repetition
            let notes = if record.result.contains(notes) {
                ""
            } else {
                notes
            };
            let fields = [
                record.at.as_str(),
                &record.context,
                &record.command,
                &record.reason,
                &record.result,
                notes,
            ];
            let present = fields.into_iter().filter(|field| !field.is_empty());
            let present: Vec<&str> = present.collect();
            present.join("  ").replace('\n', " ")
        })
        .collect();
    let runbook_lines: Vec<String> = runbooks.iter().map(line).collect();
    let (progress, unread) = match progress(ctx) {
        Ok(text) => (text, None),
        Err(err) => (String::new(), Some(err)),
    };
    let mut lines = Vec::new();
    for (source, text) in [
        ("journal", journal_lines.join("\n")),
        ("PROGRESS.md", progress),
        ("runbook", runbook_lines.join("\n")),
    ] {
        let hits = search(&text, words).into_iter();
        lines.extend(hits.map(|hit| format!("{source:13}{}", clean(hit))));
    }
    Ok(Matches { lines, unread })
}

/// Reads PROGRESS.md. A missing file counts as empty.
fn progress(ctx: &Ctx) -> Result<String, FileError> {
    let Some(path) = &ctx.config.journal.progress else {
        return Ok(String::new());
    };
    let path = config::expand(path);
    match text_file::read(&path) {
        Err(err) if err.kind() == ErrorKind::NotFound => Ok(String::new()),
        text => text.map_err(|err| FileError::new(&path, err)),
    }
}

/// Formats a runbook as one line.
fn line(runbook: &Runbook) -> String {
    let parts = [
        &plain(&runbook.title),
        &plain(&runbook.why.text),
        &runbook.seen.join(" "),
    ];
    format!("{}: {}", runbook.id, parts.map(String::as_str).join(" · ")).replace('\n', " ")
}

/// Renders a runbook template without an object. For each bracketed part it picks the alternative
/// that needs the fewest values, and it replaces placeholders with `…`.
fn plain(template: &str) -> String {
    let mut out = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('[') {
        let Some((part, after)) = after.split_once(']') else {
            break;
        };
        out.push_str(before);
        let bare = part.split('|').find(|wording| !wording.contains('{'));
        let last = part.rsplit_once('|').map(|(_, last)| last);
        out.push_str(bare.or(last).unwrap_or_default());
        rest = after;
    }
    out.push_str(rest);
    let filled = fill(&out, &BTreeMap::new());
    let text = match UNRESOLVED.as_ref() {
        Some(names) => names.replace_all(&filled, "…"),
        None => filled.into(),
    };
    text.trim_start_matches("…: ").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_title_is_rendered_without_template_syntax() {
        for (template, expected) in [
            ("{guest} is locked ({lock})", "… is locked (…)"),
            ("[{app}|{name}]: Git changes a field", "Git changes a field"),
            ("[{app}: ]a policy denies it", "a policy denies it"),
            (
                "[CSI driver of {class}|the driver] is silent",
                "the driver is silent",
            ),
            ("it is {state|down}", "it is down"),
            ("{used} > 90 % and free < 1 Gi", "… > 90 % and free < 1 Gi"),
        ] {
            assert_eq!(plain(template), expected);
        }
    }
}
