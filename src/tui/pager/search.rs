//! Jumps to matches of a search and to errors.

use super::{entry::Entry, pattern::Pattern, state::TextView};
use crate::domain::counted;

/// State of the search.
#[derive(Default)]
pub(super) struct Search {
    /// The search term in lowercase; empty if there is no search.
    term: String,
    pub pattern: Option<Pattern>,
    /// Whether the term is taken as a regular expression.
    is_expression: bool,
    /// Whether to jump to the last match once the text is fully loaded.
    is_pending: bool,
}

impl Search {
    fn new(term: &str, finds_json_fields: bool) -> Self {
        let pattern = Pattern::literal(term, finds_json_fields);
        Self {
            term: term.to_lowercase(),
            pattern: if term.is_empty() { None } else { pattern.ok() },
            ..Self::default()
        }
    }

    pub(super) fn matches(&self, line: &Entry) -> bool {
        self.pattern
            .as_ref()
            .is_some_and(|pattern| pattern.matches(line))
    }
}

impl TextView {
    /// Returns the search term in lowercase.
    pub(crate) fn search_term(&self) -> &str {
        &self.search.term
    }

    pub(super) fn mark_matches(&mut self) {
        for line in &mut self.lines {
            line.is_match = self.search.matches(line);
        }
    }

    /// Jumps to the last line that contains `term`, once the text is fully loaded.
    pub(super) fn seek(&mut self, term: &str) {
        self.search = Search {
            is_pending: true,
            ..Search::new(term, false)
        };
    }

    pub(super) fn finish_seek(&mut self, page: usize) {
        if std::mem::take(&mut self.search.is_pending) {
            (self.offset, self.hidden_rows) = (0, 0);
            self.is_held = self.go_to_match(0, false, page);
        }
    }

    /// Starts a new search from the top of the screen. Returns whether there is a match.
    ///
    /// A term that no line contains is tried as a regular expression.
    pub(crate) fn search(&mut self, term: &str, page: usize) -> bool {
        let finds_json_fields = self.pods().is_some();
        self.search = Search::new(term, finds_json_fields);
        self.mark_matches();
        if regex::escape(term) != term
            && !self.lines.iter().any(|line| line.is_match)
            && let Ok(pattern) = Pattern::expression(term, finds_json_fields)
            && self.lines.iter().any(|line| pattern.matches(line))
        {
            (self.search.pattern, self.search.is_expression) = (Some(pattern), true);
            self.mark_matches();
        }
        self.go_to_match(self.offset, true, page)
    }

    /// Moves to the next or previous match, wrapping around at the end.
    pub(crate) fn find(&mut self, forwards: bool, page: usize) -> bool {
        let from = self.current.unwrap_or(self.offset);
        self.go_to_match(from + usize::from(forwards), forwards, page)
    }

    /// Moves to the first match at or after `split`, or to the last one before it.
    fn go_to_match(&mut self, split: usize, forwards: bool, page: usize) -> bool {
        let split = split.min(self.lines.len());
        let lines = (split..self.lines.len()).chain(0..split);
        let mut matches = lines.filter(|at| self.lines[*at].is_match);
        self.current = if forwards {
            matches.next()
        } else {
            matches.next_back()
        };
        if let Some(at) = self.current {
            self.reveal(at, page);
        }
        self.current.is_some()
    }

    /// Moves to the next or previous error, from the current line if it is on the screen and
    /// otherwise from the edge of the screen. Returns whether there is one.
    pub(super) fn find_error(&mut self, forwards: bool, page: usize) -> bool {
        self.settle(page);
        let current = self.current.filter(|at| self.is_on_screen(*at, page));
        let is_error = |at: &usize| self.lines[*at].is_error();
        let found = if forwards {
            (current.map_or(self.offset, |at| at + 1)..self.lines.len()).find(is_error)
        } else {
            (0..current.unwrap_or_else(|| self.screen_end(page))).rfind(is_error)
        };
        let Some(at) = found else { return false };
        (self.current, self.is_held) = (Some(at), true);
        self.reveal(at, page);
        true
    }

    /// Returns a label such as `match 3 of 17` while a search is active.
    pub(super) fn match_label(&self) -> Option<String> {
        if self.search.term.is_empty() {
            return None;
        }
        let kind = if self.search.is_expression {
            "regex "
        } else {
            ""
        };
        Some(match self.count(|line| line.is_match) {
            (Some(nth), total) => format!("{kind}match {nth} of {total}"),
            (None, 1) => format!("1 {kind}match"),
            (None, total) => format!("{total} {kind}matches"),
        })
    }

    /// Returns a label such as `error 2 of 5` if the log has errors.
    pub(super) fn error_label(&self) -> Option<String> {
        match self.count(Entry::is_error) {
            (_, 0) => None,
            (Some(nth), total) => Some(format!("error {nth} of {total}")),
            (None, total) => Some(counted(total, "error")),
        }
    }

    /// Counts lines. Also returns the number of the current line among them, if it is one.
    fn count(&self, counts: impl Fn(&Entry) -> bool) -> (Option<usize>, usize) {
        let before = |end: usize| self.lines.range(..end).filter(|line| counts(line)).count();
        let current = self
            .current
            .filter(|at| self.lines.get(*at).is_some_and(&counts));
        (current.map(|at| before(at) + 1), before(self.lines.len()))
    }
}
