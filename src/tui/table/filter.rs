//! Table filters: `word`, `!word`, `column:value` and `-l selector`.

use std::{cell::OnceCell, ops::Range};

use nucleo_matcher::{
    Config, Matcher, Utf32Str,
    pattern::{CaseMatching, Normalization, Pattern},
};

use super::spec::Column;
use crate::domain::{Labels, Selector};

/// Minimum fuzzy score per letter. Below it, the letters are so far apart that the match is a
/// coincidence.
const MIN_SCORE_PER_LETTER: u32 = 14;
/// Maximum number of terms in a filter. Each takes three bits of a `u32`.
const MAX_TERMS: usize = 10;
/// Other names that `column:value` accepts, each with the column that it stands for.
const COLUMN_ALIASES: [(&str, &str); 13] = [
    ("ns", "namespace"),
    ("about", "id"),
    ("blade", "node"),
    ("claim", "pvc"),
    ("claims", "pvcs"),
    ("of", "source"),
    ("past", "history"),
    ("times", "count"),
    ("took", "time"),
    ("unwell", "unhealthy"),
    ("what", "details"),
    ("what", "title"),
    ("why", "reason"),
];

/// One condition of a filter.
#[derive(Clone, Debug)]
enum Term {
    /// `-l selector`. One that is not valid matches nothing.
    Label(Selector),
    /// `column:value` or `!column:value`, with the index of the column.
    Column(usize, String, bool),
    /// `!word`. It always matches literally, because a fuzzy match would hide nearly every row.
    Without(String),
    /// A word that matches literally.
    Word(String),
    /// A word without a literal match, matched fuzzily against names, with the minimum score.
    Fuzzy(Pattern, u32),
}

/// Gives a filter access to a row.
pub(crate) trait Searchable {
    /// Whether the text of the cell in `column` satisfies `predicate`.
    fn cell(&self, column: usize, predicate: &mut dyn FnMut(&str) -> bool) -> bool;
    fn labels(&self) -> Option<&Labels>;
    /// The place in which the row's search text is kept, unless its cells change by themselves.
    fn search_text(&self) -> Option<&OnceCell<SearchText>> {
        None
    }
}

/// The cells that a bare word searches, in lower case. Building them follows several pointers per
/// cell, which is too slow to repeat for every row on every key.
#[derive(Debug)]
pub(crate) struct SearchText {
    /// The name columns, then the others. A space ends each cell, and no word contains one.
    text: Box<str>,
    names_end: usize,
}

impl SearchText {
    fn new(columns: &[Column], row: &impl Searchable) -> Self {
        let append = |text: &mut String, names: bool| {
            for at in searched(columns, names) {
                row.cell(at, &mut |cell| {
                    text.push_str(&cell.to_lowercase());
                    text.push(' ');
                    true
                });
            }
        };
        let mut text = String::new();
        append(&mut text, true);
        let names_end = text.len();
        append(&mut text, false);
        Self {
            text: text.into(),
            names_end,
        }
    }

    fn contains(&self, names: bool, word: &str) -> bool {
        let (in_names, in_others) = self.text.split_at(self.names_end);
        if names { in_names } else { in_others }.contains(word)
    }
}

/// Cached filter results for one row: bit sets of the terms that were tested and of those that
/// matched.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MatchCache {
    tested: u32,
    matched: u32,
}

impl MatchCache {
    /// Returns whether a term matches, testing it only if the result is not cached.
    fn get_or_test(&mut self, bit: u32, test: impl FnOnce() -> bool) -> bool {
        if self.tested & bit == 0 {
            self.tested |= bit;
            if test() {
                self.matched |= bit;
            }
        }
        self.matched & bit != 0
    }

    /// Invalidates the results for the term at `index` after its word was extended. Literal misses
    /// stay cached, because the longer word cannot match there either.
    pub(super) const fn lengthen(&mut self, index: usize) {
        let stale =
            (self.matched & (literal_bit(index) | other_column_bit(index))) | fuzzy_bit(index);
        self.tested &= !stale;
        self.matched &= !stale;
    }
}

/// Returns the bit for the term at `index` as typed. For a word, it means a match in a name.
const fn literal_bit(index: usize) -> u32 {
    1 << (3 * index)
}

/// Returns the bit for a match of a word in a column other than the name.
const fn other_column_bit(index: usize) -> u32 {
    literal_bit(index) << 1
}

/// Returns the bit for a fuzzy match of a word.
const fn fuzzy_bit(index: usize) -> u32 {
    literal_bit(index) << 2
}

/// A filter. A row must match all of its terms.
#[derive(Clone, Debug, Default)]
pub(crate) struct Filter {
    pub text: String,
    /// The terms used when rows were last filtered, kept to highlight the matches.
    terms: Vec<Term>,
}

impl Filter {
    pub(crate) fn new(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            terms: Vec::new(),
        }
    }

    /// Whether a term filters on a numeric column.
    pub(super) fn uses_numeric_column(&self, columns: &[Column]) -> bool {
        terms(&self.text, columns).iter().any(|term| match term {
            Term::Column(at, ..) => columns.get(*at).is_some_and(|column| column.right),
            _ => false,
        })
    }

    /// Returns the index of the last term, if this filter is `earlier` with its last word extended.
    pub(super) fn longer_word(&self, earlier: &str, columns: &[Column]) -> Option<usize> {
        let added = self.text.strip_prefix(earlier)?;
        let extends_word =
            !earlier.ends_with(char::is_whitespace) && !added.contains(char::is_whitespace);
        let terms = terms(&self.text, columns);
        let is_word = matches!(terms.last(), Some(Term::Word(_)));
        (extends_word && is_word).then(|| terms.len() - 1)
    }

    /// Retains the rows that match. `row` returns a row by index. Results that `caches` holds for
    /// the same filter are reused.
    pub(crate) fn keep<R: Searchable>(
        &mut self,
        columns: &[Column],
        rows: &mut Vec<u32>,
        caches: &mut [MatchCache],
        row: impl Fn(u32) -> R,
    ) {
        let mut matcher = Matcher::new(Config::DEFAULT);
        self.terms = terms(&self.text, columns);
        let mut cached_test = |bit: u32, at: u32, test: &mut dyn FnMut(R) -> bool| {
            caches[at as usize].get_or_test(bit, || test(row(at)))
        };
        for (index, term) in self.terms.iter_mut().enumerate() {
            let mut bit = literal_bit(index);
            if let Term::Word(word) = &*term {
                let mut has_word = |at: u32| {
                    cached_test(bit, at, &mut |row| has_word_in(columns, &row, true, word))
                        || cached_test(other_column_bit(index), at, &mut |row| {
                            has_word_in(columns, &row, false, word)
                        })
                };
                if rows.iter().any(|at| has_word(*at)) {
                    rows.retain(|at| has_word(*at));
                    continue;
                }
                // literal matches take priority; match fuzzily only if there are none
                *term = Term::fuzzy(word);
                bit = fuzzy_bit(index);
            }
            rows.retain(|at| {
                cached_test(bit, *at, &mut |row| {
                    passes(term, columns, &row, &mut matcher)
                })
            });
        }
    }

    /// Whether a word of the filter occurs in the name of a retained row.
    pub(super) fn is_in_name(&self, cache: MatchCache) -> bool {
        let words = self.terms.iter().enumerate();
        words
            .filter(|(_, term)| matches!(term, Term::Word(_)))
            .any(|(index, _)| cache.matched & literal_bit(index) != 0)
    }

    /// Whether a word had no literal match, so that the rows are those with a similar name.
    pub(super) fn is_fuzzy(&self) -> bool {
        let mut terms = self.terms.iter();
        terms.any(|term| matches!(term, Term::Fuzzy(..)))
    }

    /// Returns the ranges of a cell's text that matched, for highlighting.
    pub(crate) fn marks(&self, column: usize, columns: &[Column], text: &str) -> Vec<Range<usize>> {
        let searched = columns.get(column).is_some_and(Column::is_searched);
        let names = searched && columns[column].names;
        self.terms
            .iter()
            .flat_map(|term| match term {
                Term::Word(word) if searched => literal_marks(text, word),
                Term::Column(at, value, false) if *at == column => literal_marks(text, value),
                Term::Fuzzy(pattern, min_score) if names => fuzzy_marks(text, pattern, *min_score),
                _ => Vec::new(),
            })
            .collect()
    }
}

impl Term {
    /// Creates a fuzzy term that matches the letters of a word in order.
    fn fuzzy(word: &str) -> Self {
        let pattern = Pattern::parse(word, CaseMatching::Ignore, Normalization::Smart);
        let letters = u32::try_from(word.chars().count()).unwrap_or(u32::MAX);
        Self::Fuzzy(pattern, letters.saturating_mul(MIN_SCORE_PER_LETTER))
    }
}

/// Parses the text of a filter.
fn terms(text: &str, columns: &[Column]) -> Vec<Term> {
    let mut found = Vec::new();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next()
        && found.len() < MAX_TERMS
    {
        if word == "-l" {
            if let Some(label) = words.next() {
                found.push(Term::Label(Selector::parse(label).unwrap_or_default()));
            }
            continue;
        }
        let (negated, word) = word
            .strip_prefix('!')
            .map_or((false, word), |rest| (true, rest));
        if word.is_empty() {
            continue;
        }
        let column = word
            .split_once(':')
            .and_then(|(name, value)| Some((position(columns, name)?, value.to_lowercase())));
        found.push(match column {
            Some((at, value)) => Term::Column(at, value, negated),
            None if negated => Term::Without(word.to_lowercase()),
            None => Term::Word(word.to_lowercase()),
        });
    }
    found
}

/// Finds a column by its name, a prefix of it, or an alias. `cpu-use` and `cpuuse` both match
/// `CPU USE`.
fn position(columns: &[Column], name: &str) -> Option<usize> {
    let plain = |name: &str| {
        name.chars()
            .filter(|c| c.is_alphanumeric())
            .flat_map(char::to_lowercase)
            .collect::<String>()
    };
    let wanted = Some(plain(name)).filter(|wanted| !wanted.is_empty())?;
    let names: Vec<String> = columns.iter().map(|column| plain(&column.name)).collect();
    let find = |wanted: &str| {
        let exact = names.iter().position(|name| name == wanted);
        exact.or_else(|| names.iter().position(|name| name.starts_with(wanted)))
    };
    let mut aliases = COLUMN_ALIASES.iter().filter(|(alias, _)| *alias == wanted);
    find(&wanted).or_else(|| aliases.find_map(|(_, column)| find(column)))
}

/// Whether a word occurs in the name columns of a row or, if `names` is false, in its other
/// searchable columns.
fn has_word_in(columns: &[Column], row: &impl Searchable, names: bool, word: &str) -> bool {
    match row.search_text() {
        Some(kept) => kept
            .get_or_init(|| SearchText::new(columns, row))
            .contains(names, word),
        None => searched(columns, names).any(|at| row.cell(at, &mut |text| contains(text, word))),
    }
}

/// Returns the indices of the searchable columns that are, or are not, name columns.
fn searched(columns: &[Column], names: bool) -> impl Iterator<Item = usize> {
    (0..columns.len()).filter(move |at| columns[*at].is_searched() && columns[*at].names == names)
}

fn passes(term: &Term, columns: &[Column], row: &impl Searchable, matcher: &mut Matcher) -> bool {
    let occurs = |word: &str| {
        has_word_in(columns, row, true, word) || has_word_in(columns, row, false, word)
    };
    match term {
        Term::Label(selector) => row.labels().is_some_and(|labels| selector.matches(labels)),
        Term::Column(at, value, negated) => {
            row.cell(*at, &mut |text| contains(text, value)) != *negated
        }
        Term::Word(word) => occurs(word),
        Term::Without(word) => !occurs(word),
        Term::Fuzzy(pattern, min_score) => {
            let mut buffer = Vec::new();
            let mut is_similar = |text: &str| {
                let score = pattern.score(Utf32Str::new(text, &mut buffer), matcher);
                score.is_some_and(|score| score >= *min_score)
            };
            let mut columns = columns.iter().enumerate();
            columns.any(|(at, column)| column.names && row.cell(at, &mut is_similar))
        }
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

fn fuzzy_marks(text: &str, pattern: &Pattern, min_score: u32) -> Vec<Range<usize>> {
    let mut matcher = Matcher::new(Config::DEFAULT);
    let (mut buffer, mut indices) = (Vec::new(), Vec::new());
    let score = pattern.indices(Utf32Str::new(text, &mut buffer), &mut matcher, &mut indices);
    if !text.is_ascii() || score.is_none_or(|score| score < min_score) {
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

#[cfg(test)]
mod tests;
