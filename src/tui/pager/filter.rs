//! Hides the lines of a log that do not match a filter.

use std::{collections::VecDeque, sync::Arc};

use super::{
    entry::{Entry, Tone},
    pattern::{Pattern, PatternError},
    state::TextView,
};
use crate::{domain::counted, insight::diagnosis::TemplateCatalog};

/// One term of a filter.
struct Term {
    pattern: Pattern,
    is_exclusion: bool,
}

/// The terms that were typed. A line must satisfy all of them.
#[derive(Default)]
pub(super) struct Terms {
    pub text: String,
    terms: Vec<Term>,
}

impl Terms {
    /// Parses a filter. A term that is not a regular expression is taken as plain text, and the
    /// first such error is returned too.
    pub(super) fn parse(text: &str, finds_json_fields: bool) -> (Self, Option<PatternError>) {
        let mut terms = Vec::new();
        let mut error = None;
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let excluded = rest.strip_prefix('!');
            let (word, is_quoted, after) = split_word(excluded.unwrap_or(rest));
            rest = after.trim_start();
            if word.is_empty() {
                continue;
            }
            let literal = || Pattern::literal(word, finds_json_fields);
            let pattern = if is_quoted {
                literal()
            } else {
                Pattern::expression(word, finds_json_fields)
            };
            let pattern = pattern.or_else(|err| {
                error.get_or_insert(err);
                literal()
            });
            terms.extend(pattern.ok().map(|pattern| Term {
                pattern,
                is_exclusion: excluded.is_some(),
            }));
        }
        let text = text.trim().to_owned();
        (Self { text, terms }, error)
    }

    /// Returns the patterns that every shown line matches.
    pub(super) fn required(&self) -> impl Iterator<Item = &Pattern> {
        let required = self.terms.iter().filter(|term| !term.is_exclusion);
        required.map(|term| &term.pattern)
    }
}

/// Returns the first word, whether it is in quotes, and the text after it. A quote that is not
/// closed yet reaches to the end. Quotes around a part of a word, as in `"id":7`, belong to it.
pub(in crate::tui) fn split_word(text: &str) -> (&str, bool, &str) {
    if let Some(quoted) = text.strip_prefix('"') {
        let (word, rest) = quoted.split_once('"').unwrap_or((quoted, ""));
        if rest.chars().next().is_none_or(char::is_whitespace) {
            return (word, true, rest);
        }
    }
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, false, rest)
}

/// The template that a log is limited to.
pub(super) struct ChosenTemplate {
    pub catalog: Arc<TemplateCatalog>,
    pub id: usize,
    pub pattern: String,
}

/// Decides which lines are shown.
#[derive(Default)]
pub(super) struct Filter {
    pub terms: Terms,
    pub template: Option<ChosenTemplate>,
    /// Why the filter that is being typed is not applied yet.
    pub pending_error: Option<PatternError>,
}

impl Filter {
    pub(super) fn is_active(&self) -> bool {
        !self.terms.terms.is_empty() || self.template.is_some()
    }

    /// Whether a line is shown. Markers always are, because they explain gaps.
    pub(super) fn shows(&self, line: &Entry) -> bool {
        let satisfies = |term: &Term| term.pattern.matches(line) != term.is_exclusion;
        let is_of = |chosen: &ChosenTemplate| chosen.catalog.id_of(&line.text) == Some(chosen.id);
        line.tone == Tone::Marker
            || self.terms.terms.iter().all(satisfies) && self.template.as_ref().is_none_or(is_of)
    }
}

impl TextView {
    /// Changes the filter and applies it to all lines. The screen stays near its top line.
    pub(super) fn change_filter(&mut self, change: impl FnOnce(&mut Filter)) {
        change(&mut self.filter);
        let place_of = |at: usize| self.lines.get(at).map(Entry::place);
        let top = place_of(self.offset);
        let current = self.current.and_then(place_of);
        let mut shown = std::mem::take(&mut self.lines);
        let mut hidden = std::mem::take(&mut self.hidden);
        while let Some(mut line) = older(&mut shown, &mut hidden).pop_front() {
            if self.filter.shows(&line) {
                line.is_match = self.search.matches(&line);
                self.lines.push_back(line);
            } else {
                self.hidden.push_back(line);
            }
        }
        let above = self.lines.partition_point(|line| Some(line.place()) < top);
        self.offset = above.min(self.lines.len().saturating_sub(1));
        self.hidden_rows = 0;
        self.current =
            current.and_then(|place| self.lines.binary_search_by_key(&place, Entry::place).ok());
    }

    /// Returns a label such as `412 lines hidden` while a filter is active.
    pub(super) fn hidden_label(&self) -> Option<String> {
        let lines = counted(self.hidden.len(), "line");
        self.filter.is_active().then(|| format!("{lines} hidden"))
    }
}

/// Returns the list that starts with the older line.
pub(super) fn older<'a>(
    one: &'a mut VecDeque<Entry>,
    other: &'a mut VecDeque<Entry>,
) -> &'a mut VecDeque<Entry> {
    match (one.front(), other.front()) {
        (Some(first), Some(second)) if second.place() < first.place() => other,
        (None, _) => other,
        _ => one,
    }
}
