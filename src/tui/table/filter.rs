//! Table filters: `word`, a regular expression, `"plain text"`, `!word`, `column:value` and
//! `-l selector`.

pub(super) mod cache;
pub(in crate::tui) mod term;

use std::ops::Range;

use nucleo_matcher::{
    Config, Matcher, Utf32Str,
    pattern::{CaseMatching, Normalization, Pattern},
};

use super::spec::{Cells, Column, Stamp};
use cache::{FilterCache, fuzzy_bit, other_column_bit, own_bit};
use term::{Incomplete, Term, Test};

/// Minimum fuzzy score per letter. Below it, the letters are so far apart that the match is a
/// coincidence.
const MIN_SCORE_PER_LETTER: u32 = 14;

/// A filter for a table with certain columns. A row must match all of its terms.
#[derive(Default)]
pub(crate) struct Filter {
    pub text: String,
    terms: Vec<Term>,
    /// The words that no row contained when rows were last filtered.
    fuzzy: Vec<FuzzyWord>,
}

/// The rows that a filter is applied to.
pub(super) struct Searched<'a> {
    pub columns: &'a [Column],
    pub cells: &'a dyn Cells,
    /// The number of objects.
    pub len: usize,
    /// Returns the stamp of the texts in a column.
    pub stamp: &'a dyn Fn(usize) -> Stamp,
}

impl Filter {
    /// Parses a filter. One that may not be finished can still be applied: an invalid expression is
    /// then plain text.
    pub(super) fn parse(text: &str, columns: &[Column]) -> (Self, Option<Incomplete>) {
        let (terms, incomplete) = term::parse(text, columns);
        let filter = Self {
            text: text.to_owned(),
            terms,
            fuzzy: Vec::new(),
        };
        (filter, incomplete)
    }

    /// Retains the rows that match. A row is read only if `cache` has no result for it.
    pub(super) fn keep(
        &mut self,
        rows: &mut Vec<u32>,
        table: &Searched<'_>,
        cache: &mut FilterCache,
    ) {
        self.fuzzy.clear();
        if self.terms.is_empty() {
            return;
        }
        let searched = (0..table.columns.len()).filter(|at| table.columns[*at].is_searched());
        cache.expire(searched.map(table.stamp).collect());
        cache.prepare(table.len, &self.terms, table.stamp);
        for (index, term) in self.terms.iter().enumerate() {
            let mut passes =
                |row: &u32| matches(term, index, *row, table, cache) != term.is_exclusion;
            // literal matches take priority; match fuzzily only if there are none
            if let Some(word) = term.fuzzy_word()
                && !rows.iter().any(&mut passes)
            {
                let fuzzy = FuzzyWord::new(word);
                fuzzy.keep(index, rows, table, cache);
                self.fuzzy.push(fuzzy);
            } else {
                rows.retain(passes);
            }
        }
    }

    /// Moves the rows that have a word of the filter in their name before the other retained rows.
    pub(super) fn put_names_first(&self, rows: &mut Vec<u32>, cache: &FilterCache) {
        let terms = self.terms.iter().enumerate();
        let words = terms.filter(|(_, term)| matches!(term.test, Test::Row(_)));
        let bits = words.fold(0, |bits, (index, _)| bits | own_bit(index));
        if bits != 0 {
            let is_elsewhere = |row: &mut u32| !cache.results[*row as usize].has_match(bits);
            let others: Vec<u32> = rows.extract_if(.., is_elsewhere).collect();
            rows.extend(others);
        }
    }

    /// Whether a word had no literal match, so that the rows are those with a similar name.
    pub(in crate::tui) const fn is_fuzzy(&self) -> bool {
        !self.fuzzy.is_empty()
    }

    /// Returns the ranges of a cell's text that matched, for highlighting.
    pub(crate) fn marks(&self, column: usize, columns: &[Column], text: &str) -> Vec<Range<usize>> {
        let searched = columns.get(column).is_some_and(Column::is_searched);
        let required = self.terms.iter().filter(|term| !term.is_exclusion);
        let literal = required.flat_map(|term| match &term.test {
            Test::Row(needle) if searched => needle.marks(text),
            Test::Column(at, needle) if *at == column => needle.marks(text),
            _ => Vec::new(),
        });
        let mut marks: Vec<_> = literal.collect();
        if searched && columns[column].names {
            marks.extend(self.fuzzy.iter().flat_map(|word| word.marks(text)));
        }
        marks
    }
}

/// Whether a row has what the term at `index` looks for.
fn matches(
    term: &Term,
    index: usize,
    row: u32,
    table: &Searched<'_>,
    cache: &mut FilterCache,
) -> bool {
    let results = &mut cache.results[row as usize];
    let cells = table.cells;
    match &term.test {
        Test::Labels(selector) => results.get_or_test(own_bit(index), || {
            cells
                .labels(row)
                .is_some_and(|labels| selector.matches(labels))
        }),
        Test::Column(column, needle) => results.get_or_test(own_bit(index), || {
            let cell = cells.cell(row, *column);
            cell.is_some_and(|cell| needle.is_in(&cell.text))
        }),
        Test::Row(needle) => {
            let mut has = |names| cache.texts.of(row, table.columns, cells).has(names, needle);
            results.get_or_test(own_bit(index), || has(true))
                || results.get_or_test(other_column_bit(index), || has(false))
        }
    }
}

/// A word that matches the names which have its letters in order.
struct FuzzyWord {
    word: String,
    pattern: Pattern,
    min_score: u32,
}

impl FuzzyWord {
    fn new(word: &str) -> Self {
        let letters = u32::try_from(word.chars().count()).unwrap_or(u32::MAX);
        Self {
            word: word.to_owned(),
            pattern: Pattern::parse(word, CaseMatching::Ignore, Normalization::Smart),
            min_score: letters.saturating_mul(MIN_SCORE_PER_LETTER),
        }
    }

    /// Retains the rows with a similar name. `index` is that of the word's term.
    fn keep(
        &self,
        index: usize,
        rows: &mut Vec<u32>,
        table: &Searched<'_>,
        cache: &mut FilterCache,
    ) {
        let mut matcher = Matcher::new(Config::DEFAULT);
        let mut buffer = Vec::new();
        let Searched { columns, cells, .. } = *table;
        rows.retain(|row| {
            cache.results[*row as usize].get_or_test(fuzzy_bit(index), || {
                let names = (0..columns.len()).filter(|at| columns[*at].names);
                cache
                    .texts
                    .of(*row, columns, cells)
                    .may_resemble(&self.word)
                    && names.filter_map(|at| cells.cell(*row, at)).any(|cell| {
                        let name = Utf32Str::new(&cell.text, &mut buffer);
                        self.pattern.score(name, &mut matcher) >= Some(self.min_score)
                    })
            })
        });
    }

    fn marks(&self, text: &str) -> Vec<Range<usize>> {
        let mut matcher = Matcher::new(Config::DEFAULT);
        let mut buffer = Vec::new();
        let mut indices = Vec::new();
        let name = Utf32Str::new(text, &mut buffer);
        let score = self.pattern.indices(name, &mut matcher, &mut indices);
        if !text.is_ascii() || score < Some(self.min_score) {
            return Vec::new();
        }
        indices.sort_unstable();
        indices.dedup();
        indices
            .into_iter()
            .filter_map(|at| usize::try_from(at).ok())
            .map(|at| at..at + 1)
            .collect()
    }
}

/// Whether a text contains `needle`, ignoring case. `needle` must be lowercase.
pub(crate) fn contains(text: &str, needle: &str) -> bool {
    let (Some(first), true) = (needle.bytes().next(), text.is_ascii() && needle.is_ascii()) else {
        return text.to_lowercase().contains(needle);
    };
    // the first byte rules out most positions
    text.as_bytes().windows(needle.len()).any(|part| {
        part[0].to_ascii_lowercase() == first && part.eq_ignore_ascii_case(needle.as_bytes())
    })
}

/// Returns the ranges at which a text contains `needle`, which must be lowercase.
pub(crate) fn literal_marks(text: &str, needle: &str) -> Vec<Range<usize>> {
    if needle.is_empty() || !text.is_ascii() {
        return Vec::new();
    }
    let lower = text.to_ascii_lowercase();
    lower
        .match_indices(needle)
        .map(|(at, found)| at..at + found.len())
        .collect()
}

#[cfg(test)]
mod tests;
