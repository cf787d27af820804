//! The results of a filter for each row. They last until the row or the term changes.

use super::term::{Needle, Term, Test};
use crate::tui::table::{
    rows::diff::Diff,
    spec::{Cells, Column, Stamp},
};

/// Separates the cells of a search text.
const SEPARATOR: char = '\0';

/// The cached results and search texts of a list. Both are empty until a filter is used.
#[derive(Default)]
pub(crate) struct FilterCache {
    pub(super) results: Vec<Results>,
    pub(super) texts: SearchTexts,
    /// The terms that `results` holds for.
    terms: Vec<TermKey>,
    /// The stamps of the searched columns that `texts` holds for.
    stamps: Vec<Stamp>,
}

/// Identifies the results of a term.
#[derive(PartialEq)]
struct TermKey {
    typed: String,
    /// The text that the term looks for, if it is a plain word.
    word: Option<String>,
    stamp: Stamp,
}

impl FilterCache {
    /// Forgets the rows that have changed.
    pub(in crate::tui::table) fn apply(&mut self, diff: &Diff) {
        diff.apply_to_cache(&mut self.results);
        diff.apply_to_cache(&mut self.texts.spans);
    }

    /// Forgets all rows if a searched column depends on something that has changed.
    pub(super) fn expire(&mut self, stamps: Vec<Stamp>) {
        if self.stamps != stamps {
            *self = Self {
                stamps,
                ..Self::default()
            };
        }
    }

    /// Makes room for `len` rows, and forgets the results that do not hold for these terms.
    pub(super) fn prepare(&mut self, len: usize, terms: &[Term], stamp: &dyn Fn(usize) -> Stamp) {
        self.results.resize(len, Results::default());
        self.texts.spans.resize(len, None);
        self.texts.compact_if_sparse();
        let keys: Vec<TermKey> = terms.iter().map(|term| TermKey::of(term, stamp)).collect();
        // the bits whose matches, and whose misses, stay true
        let mut matches = 0;
        let mut misses = 0;
        for (index, (old, new)) in self.terms.iter().zip(&keys).enumerate() {
            let literal = own_bit(index) | other_column_bit(index);
            match (&old.word, &new.word) {
                _ if old == new => {
                    matches |= literal | fuzzy_bit(index);
                    misses |= literal | fuzzy_bit(index);
                }
                (Some(old), Some(new)) if new.contains(old.as_str()) => misses |= literal,
                (Some(old), Some(new)) if old.contains(new.as_str()) => matches |= literal,
                _ => {}
            }
        }
        if self.terms != keys {
            for results in &mut self.results {
                results.tested &= (results.matched & matches) | (!results.matched & misses);
                results.matched &= matches;
            }
            self.terms = keys;
        }
    }
}

impl TermKey {
    fn of(term: &Term, stamp: &dyn Fn(usize) -> Stamp) -> Self {
        let (word, stamp) = match &term.test {
            Test::Row(needle) if needle.expression.is_none() => {
                (Some(needle.lowercase.clone()), Stamp::default())
            }
            Test::Column(column, _) => (None, stamp(*column)),
            Test::Row(_) | Test::Labels(_) => (None, Stamp::default()),
        };
        let typed = term.typed.clone();
        Self { typed, word, stamp }
    }
}

/// The results for one row: bit sets of the tests that were made and of those that matched.
#[derive(Clone, Copy, Default)]
pub(super) struct Results {
    tested: u32,
    matched: u32,
}

impl Results {
    /// Returns the result of a test, which is made only if it is not cached.
    pub(super) fn get_or_test(&mut self, bit: u32, test: impl FnOnce() -> bool) -> bool {
        if self.tested & bit == 0 {
            self.tested |= bit;
            if test() {
                self.matched |= bit;
            }
        }
        self.has_match(bit)
    }

    pub(super) const fn has_match(self, bits: u32) -> bool {
        self.matched & bits != 0
    }
}

/// Returns the bit for the term at `index` as typed. For a word, it means a match in a name.
pub(super) const fn own_bit(index: usize) -> u32 {
    1 << (3 * index)
}

/// Returns the bit for a match of a word in a column other than the name.
pub(super) const fn other_column_bit(index: usize) -> u32 {
    own_bit(index) << 1
}

/// Returns the bit for a fuzzy match of a word.
pub(super) const fn fuzzy_bit(index: usize) -> u32 {
    own_bit(index) << 2
}

/// The cells that a bare word searches, in lower case. Building them follows several pointers per
/// cell, which is too slow to repeat for every row on every key.
#[derive(Default)]
pub(super) struct SearchTexts {
    /// The place of each row's text in `buffer`.
    spans: Vec<Option<Span>>,
    /// The texts of all rows, and the former texts of rows that have changed. A key reads them all,
    /// which is much faster from one block of memory.
    buffer: String,
}

/// The place of one row's text: the name columns, then the others.
#[derive(Clone, Copy)]
struct Span {
    start: usize,
    names_end: usize,
    end: usize,
}

/// The searched cells of one row.
pub(super) struct SearchText<'a> {
    names: &'a str,
    others: &'a str,
}

impl SearchTexts {
    /// Returns the text of a row, which is built on first use.
    pub(super) fn of(&mut self, row: u32, columns: &[Column], cells: &dyn Cells) -> SearchText<'_> {
        let buffer = &mut self.buffer;
        let span = self.spans[row as usize].get_or_insert_with(|| {
            let start = buffer.len();
            let mut append = |names: bool| {
                let is_wanted =
                    |at: &usize| columns[*at].is_searched() && columns[*at].names == names;
                let wanted = (0..columns.len()).filter(is_wanted);
                for cell in wanted.filter_map(|at| cells.cell(row, at)) {
                    if cell.text.is_ascii() {
                        buffer.push_str(&cell.text)
                    } else {
                        buffer.push_str(&cell.text.to_lowercase())
                    }
                    buffer.push(SEPARATOR);
                }
                buffer.len()
            };
            let names_end = append(true);
            let end = append(false);
            buffer[start..].make_ascii_lowercase();
            Span {
                start,
                names_end,
                end,
            }
        });
        SearchText {
            names: &buffer[span.start..span.names_end],
            others: &buffer[span.names_end..span.end],
        }
    }

    /// Drops the former texts once they take more room than the present ones.
    fn compact_if_sparse(&mut self) {
        let used: usize = self
            .spans
            .iter()
            .flatten()
            .map(|span| span.end - span.start)
            .sum();
        if self.buffer.len() <= 2 * used {
            return;
        }
        let mut compact = String::with_capacity(used);
        for span in self.spans.iter_mut().flatten() {
            let start = compact.len();
            compact.push_str(&self.buffer[span.start..span.end]);
            *span = Span {
                start,
                names_end: start + (span.names_end - span.start),
                end: compact.len(),
            };
        }
        self.buffer = compact;
    }
}

impl SearchText<'_> {
    /// Whether a needle is in a name or, if `names` is false, in another cell.
    pub(super) fn has(&self, names: bool, needle: &Needle) -> bool {
        let text = if names { self.names } else { self.others };
        text.contains(&needle.lowercase)
            || needle.expression.as_ref().is_some_and(|expression| {
                let mut cells = text.split_terminator(SEPARATOR);
                cells.any(|cell| expression.is_match(cell))
            })
    }

    /// Whether a name may match a word fuzzily. That needs the word's letters in the same order.
    pub(super) fn may_resemble(&self, word: &str) -> bool {
        let mut rest = self.names.bytes();
        let mut letters = word.bytes().filter(u8::is_ascii_alphanumeric);
        // a letter also matches its accented forms
        !self.names.is_ascii() || letters.all(|letter| rest.any(|other| other == letter))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn former_texts_are_dropped_and_present_ones_keep_their_parts() {
        let span = |start, names_end, end| {
            Some(Span {
                start,
                names_end,
                end,
            })
        };
        let mut texts = SearchTexts {
            buffer: "a text that has changed;web;ready;db;é;".into(),
            spans: vec![span(34, 37, 40), None, span(24, 28, 34)],
        };
        texts.compact_if_sparse();
        assert_eq!(texts.buffer, "db;é;web;ready;");
        let spans = texts.spans.iter().flatten();
        let names = spans.map(|span| &texts.buffer[span.start..span.names_end]);
        assert_eq!(Vec::from_iter(names), ["db;", "web;"]);
    }
}
