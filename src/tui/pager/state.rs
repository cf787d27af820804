//! State of the pager for YAML and logs, with search, wrapping and a size limit.

use std::collections::VecDeque;

use crate::{
    domain::ObjectRef,
    text::{clean, rows},
    tui::table::filter::contains,
};

/// Maximum number of bytes of a log to keep. Older lines are dropped and counted.
const MAX_LOG_BYTES: usize = 4 * 1024 * 1024;

/// A full-screen text view.
pub(crate) struct TextView {
    pub title: String,
    pub about: ObjectRef,
    pub lines: VecDeque<String>,
    bytes: usize,
    /// Lines that were dropped because the log grew too long.
    pub dropped: usize,
    partial: String,
    pub offset: usize,
    pub sideways: usize,
    pub wrap: bool,
    /// Width of a row when the view was last drawn.
    pub width: usize,
    search: Search,
    /// Whether to jump to the last match once the text is fully loaded.
    seek: bool,
    /// The log being read, if the text is a log.
    pub log: Option<LogState>,
    /// Whether the text is still being fetched.
    pub waiting: bool,
    /// Why the text ended or is unavailable.
    pub end: Option<String>,
}

/// State of the search.
#[derive(Default)]
struct Search {
    /// The search term in lowercase; empty if there is no search.
    term: String,
    /// Number of matching lines.
    hits: usize,
    /// Line of the current match.
    at: Option<usize>,
}

/// The log being read and its options.
#[derive(Default)]
pub(crate) struct LogState {
    pub id: u64,
    pub containers: Vec<String>,
    pub container: usize,
    pub previous: bool,
    pub follow: bool,
    pub timestamps: bool,
    /// Whether the log has been read to its end.
    pub ended: bool,
}

impl TextView {
    pub(crate) fn new(title: String, about: ObjectRef) -> Self {
        Self {
            title,
            about,
            lines: VecDeque::new(),
            bytes: 0,
            dropped: 0,
            partial: String::new(),
            offset: 0,
            sideways: 0,
            wrap: false,
            width: 0,
            search: Search::default(),
            seek: false,
            log: None,
            waiting: true,
            end: None,
        }
    }

    /// Replaces the text.
    pub(crate) fn set(&mut self, text: &str) {
        self.lines = text.lines().map(str::to_owned).collect();
        self.waiting = false;
        self.count_hits();
    }

    /// Resets the view for a new text.
    pub(crate) fn clear(&mut self) {
        self.lines.clear();
        self.partial.clear();
        self.bytes = 0;
        self.dropped = 0;
        self.offset = 0;
        self.search.hits = 0;
        self.search.at = None;
        self.waiting = true;
        self.end = None;
    }

    /// Appends a chunk of a log.
    pub(crate) fn add(&mut self, part: &str, page: usize) {
        self.waiting = false;
        let at_end = self.offset >= self.max_offset(page);
        self.partial.push_str(part);
        while let Some(end) = self.partial.find('\n') {
            let line: String = self.partial.drain(..=end).collect();
            self.line(line.trim_end_matches(['\n', '\r']).to_owned());
        }
        // an unterminated line must not grow without limit
        if self.partial.len() > 64 * 1024 {
            let line = std::mem::take(&mut self.partial);
            self.line(line);
        }
        if at_end && self.log.as_ref().is_some_and(|log| log.follow) {
            self.offset = self.max_offset(page);
        }
    }

    fn line(&mut self, line: String) {
        self.bytes += line.len() + 1;
        self.search.hits += usize::from(self.is_hit(&line));
        self.lines.push_back(line);
        while self.bytes > MAX_LOG_BYTES {
            let Some(oldest) = self.lines.pop_front() else {
                break;
            };
            self.bytes -= oldest.len() + 1;
            self.dropped += 1;
            self.offset = self.offset.saturating_sub(1);
            self.search.hits -= usize::from(self.is_hit(&oldest));
            self.search.at = self.search.at.and_then(|at| at.checked_sub(1));
        }
    }

    /// Marks the end of the log.
    pub(crate) fn finish(&mut self, reason: Option<String>, page: usize) {
        if !self.partial.is_empty() {
            let line = std::mem::take(&mut self.partial);
            let at_end = self.offset >= self.max_offset(page);
            self.line(line);
            if at_end {
                self.offset = self.max_offset(page);
            }
        }
        self.waiting = false;
        self.end = reason;
        if let Some(log) = &mut self.log {
            log.ended = true;
        }
        if std::mem::take(&mut self.seek) {
            self.count_hits();
            self.search.at = None;
            self.offset = 0;
            self.find(false, page);
        }
    }

    /// Scrolls by `by` lines.
    pub(crate) fn scroll(&mut self, by: isize, page: usize) {
        self.offset = self
            .offset
            .saturating_add_signed(by)
            .min(self.max_offset(page));
    }

    /// Returns the offset at which the last line is at the bottom of the page.
    fn max_offset(&self, page: usize) -> usize {
        let mut room = page.max(1);
        let mut first = self.lines.len();
        for line in self.lines.iter().rev() {
            let rows = self.rows(line);
            if rows > room {
                break;
            }
            room -= rows;
            first -= 1;
        }
        // a line that is longer than a page is shown from its beginning
        first.min(self.lines.len().saturating_sub(1))
    }

    /// Returns the number of rows that a line takes.
    fn rows(&self, line: &str) -> usize {
        if self.wrap && self.width > 0 {
            rows(&clean(line), self.width)
        } else {
            1
        }
    }

    /// Returns the search term in lowercase.
    pub(crate) fn search_term(&self) -> &str {
        &self.search.term
    }

    fn is_hit(&self, line: &str) -> bool {
        !self.search.term.is_empty() && contains(line, &self.search.term)
    }

    fn count_hits(&mut self) {
        self.search.hits = self.lines.iter().filter(|line| self.is_hit(line)).count();
    }

    /// Jumps to the last line that contains `term`, once the text is fully loaded.
    pub(super) fn seek(&mut self, term: &str) {
        self.search.term = term.to_lowercase();
        self.seek = true;
    }

    /// Starts a new search from the top of the screen. Returns whether there is a match.
    pub(crate) fn search(&mut self, term: &str, page: usize) -> bool {
        self.search.term = term.to_lowercase();
        self.search.at = self.offset.checked_sub(1);
        self.count_hits();
        if self.search.at.is_none() && self.lines.front().is_some_and(|line| self.is_hit(line)) {
            self.search.at = Some(0);
            return true;
        }
        self.find(true, page)
    }

    /// Moves to the next or previous match, wrapping around at the end.
    pub(crate) fn find(&mut self, forwards: bool, page: usize) -> bool {
        let total = self.lines.len();
        if self.search.hits == 0 || total == 0 {
            self.search.at = None;
            return false;
        }
        let from = self.search.at.unwrap_or(self.offset).min(total - 1);
        let found = (1..=total)
            .map(|step| (from + if forwards { step } else { total - step }) % total)
            .find(|at| self.is_hit(&self.lines[*at]));
        self.search.at = found;
        if let Some(at) = found {
            self.reveal(at, page);
        }
        found.is_some()
    }

    /// Scrolls a line into view if it is not fully visible, with some preceding lines for context.
    fn reveal(&mut self, at: usize, page: usize) {
        let taken = |from: usize, to: usize| -> usize {
            let lines = self
                .lines
                .iter()
                .skip(from)
                .take((to + 1).saturating_sub(from));
            lines.map(|line| self.rows(line)).sum()
        };
        if self.offset <= at && at - self.offset < page && taken(self.offset, at) <= page.max(1) {
            return;
        }
        let mut first = at.saturating_sub(page / 4);
        while first < at && taken(first, at) > page {
            first += 1;
        }
        self.offset = first;
    }

    /// Returns a label such as `match 3 of 17` while a search is active.
    pub(super) fn hits(&self) -> Option<String> {
        if self.search.term.is_empty() {
            return None;
        }
        let Some(at) = self.search.at else {
            let word = if self.search.hits == 1 {
                "match"
            } else {
                "matches"
            };
            return Some(format!("{} {word}", self.search.hits));
        };
        let before = self.lines.iter().take(at + 1);
        let nth = before.filter(|line| self.is_hit(line)).count();
        Some(format!("match {nth} of {}", self.search.hits))
    }

    /// Returns the line of the current match.
    pub(super) const fn hit(&self) -> Option<usize> {
        self.search.at
    }

    /// Returns the whole text, for saving.
    pub(crate) fn full_text(&self) -> String {
        let mut text = String::with_capacity(self.bytes);
        for line in &self.lines {
            text.push_str(line);
            text.push('\n');
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log() -> TextView {
        TextView::new("log".into(), ObjectRef::new("Pod", "media", "sonarr"))
    }

    #[test]
    fn chunks_are_joined_into_lines_and_old_lines_are_dropped() {
        let mut view = log();
        view.add("one\ntw", 10);
        view.add("o\nthree", 10);
        assert_eq!(view.lines, ["one", "two"]);
        view.finish(None, 10);
        assert_eq!(view.lines.len(), 3);
        let long = "x".repeat(1023) + "\n";
        for _ in 0..5000 {
            view.add(&long, 10);
        }
        assert!(view.bytes <= MAX_LOG_BYTES && view.dropped > 0);
        assert_eq!(view.dropped + view.lines.len(), 5003);
    }

    #[test]
    fn seek_jumps_to_the_last_match_once_the_log_is_loaded() {
        let mut view = log();
        view.seek("needle");
        let text: String = (0..100)
            .map(|line| if line % 40 == 0 { "needle\n" } else { "hay\n" })
            .collect();
        view.add(&text, 10);
        view.finish(None, 10);
        assert_eq!(view.hit(), Some(80));
    }

    #[test]
    fn a_wrapped_log_is_followed_to_its_last_line() {
        let mut view = log();
        view.log = Some(LogState {
            follow: true,
            ..LogState::default()
        });
        (view.wrap, view.width) = (true, 10);
        // each takes three rows
        view.add(&format!("{}\n", "x".repeat(25)).repeat(20), 9);
        assert_eq!(view.offset, 17);
        view.scroll(-1, 9);
        view.add("short\n", 9);
        assert_eq!(
            view.offset, 16,
            "a view that is scrolled up does not follow"
        );
        view.scroll(100, 9);
        assert_eq!(view.offset, 18);
        view.add(&format!("{}\n", "y".repeat(200)), 9);
        assert_eq!(view.offset, 21, "a line longer than a page");
    }

    #[test]
    fn search_wraps_around_and_counts_matches() {
        let mut view = log();
        view.set("a\nneedle\nb\nneedle\n");
        assert!(view.search("NEEDLE", 10));
        assert_eq!(view.hit(), Some(1));
        assert_eq!(view.hits().as_deref(), Some("match 1 of 2"));
        view.find(true, 10);
        assert_eq!(view.hits().as_deref(), Some("match 2 of 2"));
        view.find(true, 10);
        assert_eq!(view.hit(), Some(1));
        view.find(false, 10);
        assert_eq!(view.hit(), Some(3));
        assert!(!view.search("absent", 10));
        assert_eq!(view.hits().as_deref(), Some("0 matches"));
    }

    #[test]
    fn match_count_tracks_a_growing_log() {
        let mut view = log();
        view.add("needle\n", 10);
        assert!(view.search("needle", 10));
        let long = format!("needle {}\n", "x".repeat(1016));
        for _ in 0..5000 {
            view.add(&long, 10);
        }
        let counted = view.lines.iter().filter(|line| view.is_hit(line)).count();
        assert_eq!(view.search.hits, counted);
        assert!(view.dropped > 0 && view.hit().is_none());
    }

    #[test]
    fn a_match_off_the_screen_is_scrolled_to() {
        let mut view = log();
        let text: String = (0..100).map(|nth| format!("line {nth}\n")).collect();
        view.set(&text);
        assert!(view.search("line 77", 20));
        assert!((view.offset..view.offset + 20).contains(&77));
    }
}
