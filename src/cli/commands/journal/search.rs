//! `redbutton journal search`: searches the journal, PROGRESS.md and the runbooks.

use std::{collections::BTreeMap, io::ErrorKind, sync::LazyLock};

use regex::Regex;

use super::{Ctx, Exit, complain, of};
use crate::{
    cli::commands::runbooks,
    config,
    insight::diagnosis::{Runbook, fill},
    journal::search,
};

/// Matches a placeholder that [`fill`] could not resolve.
static UNKNOWN: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new("<[a-z_]+>").ok());

/// Prints the lines that contain all of the words.
pub(super) fn look(ctx: &Ctx, text: &str) -> Exit {
    let journal = of(ctx);
    let entries = match journal.entries() {
        Ok(entries) => entries,
        Err(why) => return complain(format!("{}: {why}", journal.path().display())),
    };
    let told: Vec<String> = entries
        .iter()
        .map(|one| {
            let fields = [
                &one.at,
                &one.context,
                &one.command,
                &one.reason,
                &one.result,
            ];
            let said = fields.into_iter().filter(|field| !field.is_empty());
            let said: Vec<&str> = said.map(String::as_str).collect();
            said.join("  ").replace('\n', " ")
        })
        .collect();
    let books = match runbooks::of(ctx) {
        Ok(books) => books,
        Err(exit) => return exit,
    };
    let known: Vec<String> = books.iter().map(line).collect();
    let progress = match progress(ctx) {
        Ok(text) => text,
        Err(why) => {
            complain!("redbutton: {why}");
            String::new()
        }
    };
    let mut found = 0;
    for (place, lines) in [
        ("journal", told.join("\n")),
        ("PROGRESS.md", progress),
        ("runbook", known.join("\n")),
    ] {
        for hit in search(&lines, text) {
            say!("{place:13}{}", crate::tui::clean(hit));
            found += 1;
        }
    }
    if found == 0 {
        say!("No matches.");
    }
    Exit::Healthy
}

/// Reads PROGRESS.md. A missing file counts as empty.
fn progress(ctx: &Ctx) -> Result<String, String> {
    let Some(path) = &ctx.config.journal.progress else {
        return Ok(String::new());
    };
    let path = config::expand(path);
    match std::fs::read_to_string(&path) {
        Err(why) if why.kind() == ErrorKind::NotFound => Ok(String::new()),
        text => text.map_err(|why| format!("{}: {why}", path.display())),
    }
}

/// Formats a runbook as one line.
fn line(book: &Runbook) -> String {
    let words = [&plain(&book.title), &plain(&book.why), &book.seen.join(" ")];
    format!("{}: {}", book.id, words.map(String::as_str).join(" · ")).replace('\n', " ")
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
    let said = match UNKNOWN.as_ref() {
        Some(names) => names.replace_all(&filled, "…"),
        None => filled.into(),
    };
    said.trim_start_matches("…: ").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_title_is_told_without_its_template() {
        for (template, told) in [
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
            assert_eq!(plain(template), told);
        }
    }
}
