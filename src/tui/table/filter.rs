//! What a user typed to see fewer rows: words, `!word`, `column:value`, `-l key=value`.

use std::ops::Range;

use nucleo_matcher::{
    Config, Matcher, Utf32Str,
    pattern::{CaseMatching, Normalization, Pattern},
};

use super::spec::Column;
use crate::domain::Labels;

/// A fuzzy match of a lower score for each of its letters is chance: they lie too far apart.
const LEAST_SCORE: u32 = 14;
/// So many conditions of a filter are looked at: there are three bits for each.
const MOST_TERMS: usize = 10;

/// One condition of a filter.
#[derive(Clone, Debug)]
enum Term {
    /// `-l key` or `-l key=value`.
    Label(String, Option<String>),
    /// `column:value`, or `!column:value`; the column by its place.
    Column(usize, String, bool),
    /// `!word`, always literally: fuzzy would hide nearly everything.
    Without(String),
    /// A word, as it stands.
    Word(String),
    /// A word that is found nowhere as it stands: its letters in this order in a name, and the least
    /// score that is no chance.
    Fuzzy(Pattern, u32),
}

/// How a filter looks at a row.
pub(crate) trait Searched {
    /// Whether the text of a column's cell is as asked for.
    fn cell(&self, column: usize, is: &mut dyn FnMut(&str) -> bool) -> bool;
    fn labels(&self) -> Option<&Labels>;
}

/// What is known of a row and the conditions of a filter: which were tried, and which hold, as bits.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Verdict {
    tried: u32,
    holds: u32,
}

impl Verdict {
    /// Whether a condition holds, tried if it was not yet.
    fn of(&mut self, bit: u32, holds: impl FnOnce() -> bool) -> bool {
        if self.tried & bit == 0 {
            self.tried |= bit;
            if holds() {
                self.holds |= bit;
            }
        }
        self.holds & bit != 0
    }

    /// Forgets what is known of the word in a place that got longer, but for where it is not: there the
    /// longer one is not either.
    pub(super) const fn lengthen(&mut self, place: usize) {
        let open = (self.holds & (typed(place) | elsewhere(place))) | guessed(place);
        self.tried &= !open;
        self.holds &= !open;
    }
}

/// The bit of the condition in a place as it was typed; of a word, that it is in a name.
const fn typed(place: usize) -> u32 {
    1 << (3 * place)
}

/// The bit of a word that is in another column than the name.
const fn elsewhere(place: usize) -> u32 {
    typed(place) << 1
}

/// The bit of a word that is guessed.
const fn guessed(place: usize) -> u32 {
    typed(place) << 2
}

/// The conditions of a typed filter, all of which must hold.
#[derive(Clone, Debug, Default)]
pub(crate) struct Filter {
    pub text: String,
    /// What the text came to when rows were last filtered, for marking what matched.
    terms: Vec<Term>,
}

impl Filter {
    pub(crate) fn new(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            terms: Vec::new(),
        }
    }

    /// Whether a condition looks at a column of numbers.
    pub(super) fn asks_for_numbers(&self, columns: &[Column]) -> bool {
        terms(&self.text, columns).iter().any(|term| match term {
            Term::Column(at, ..) => columns.get(*at).is_some_and(|column| column.right),
            _ => false,
        })
    }

    /// The place of the last word, where this is an earlier filter whose last word got longer.
    pub(super) fn longer_word(&self, earlier: &str, columns: &[Column]) -> Option<usize> {
        let added = self.text.strip_prefix(earlier)?;
        let goes_on =
            !earlier.ends_with(char::is_whitespace) && !added.contains(char::is_whitespace);
        let terms = terms(&self.text, columns);
        let is_word = matches!(terms.last(), Some(Term::Word(_)));
        (goes_on && is_word).then(|| terms.len() - 1)
    }

    /// Keeps the rows that pass; `row` looks at one by its number, and what `verdicts` has of it under
    /// the same filter is not asked again.
    pub(crate) fn keep<R: Searched>(
        &mut self,
        columns: &[Column],
        rows: &mut Vec<u32>,
        verdicts: &mut [Verdict],
        row: impl Fn(u32) -> R,
    ) {
        let mut matcher = Matcher::new(Config::DEFAULT);
        self.terms = terms(&self.text, columns);
        let mut tried = |bit: u32, at: u32, holds: &mut dyn FnMut(R) -> bool| {
            verdicts[at as usize].of(bit, || holds(row(at)))
        };
        for (place, term) in self.terms.iter_mut().enumerate() {
            let mut bit = typed(place);
            if let Term::Word(word) = &*term {
                let mut has_word = |at: u32| {
                    tried(bit, at, &mut |row| has(columns, &row, true, word))
                        || tried(elsewhere(place), at, &mut |row| {
                            has(columns, &row, false, word)
                        })
                };
                if rows.iter().any(|at| has_word(*at)) {
                    rows.retain(|at| has_word(*at));
                    continue;
                }
                // what is typed as it stands is meant; guessing is for what is found nowhere
                *term = Term::guess(word);
                bit = guessed(place);
            }
            rows.retain(|at| {
                tried(bit, *at, &mut |row| {
                    passes(term, columns, &row, &mut matcher)
                })
            });
        }
    }

    /// Whether a word of it stands in the name of a row that was kept.
    pub(super) fn is_in_name(&self, verdict: Verdict) -> bool {
        let words = self.terms.iter().enumerate();
        words
            .filter(|(_, term)| matches!(term, Term::Word(_)))
            .any(|(place, _)| verdict.holds & typed(place) != 0)
    }

    /// Whether a word is found nowhere, so that the rows are those with a similar name.
    pub(super) fn is_guess(&self) -> bool {
        let mut terms = self.terms.iter();
        terms.any(|term| matches!(term, Term::Fuzzy(..)))
    }

    /// The parts of a drawn text that made its row pass.
    pub(crate) fn marks(&self, column: usize, columns: &[Column], text: &str) -> Vec<Range<usize>> {
        let searched = columns.get(column).is_some_and(Column::is_searched);
        let names = searched && columns[column].names;
        self.terms
            .iter()
            .flat_map(|term| match term {
                Term::Word(word) if searched => literal_marks(text, word),
                Term::Column(at, value, false) if *at == column => literal_marks(text, value),
                Term::Fuzzy(pattern, least) if names => fuzzy_marks(text, pattern, *least),
                _ => Vec::new(),
            })
            .collect()
    }
}

impl Term {
    /// The letters of a word in their order.
    fn guess(word: &str) -> Self {
        let pattern = Pattern::parse(word, CaseMatching::Ignore, Normalization::Smart);
        let letters = u32::try_from(word.chars().count()).unwrap_or(u32::MAX);
        Self::Fuzzy(pattern, letters.saturating_mul(LEAST_SCORE))
    }
}

/// Reads what was typed.
fn terms(text: &str, columns: &[Column]) -> Vec<Term> {
    let mut found = Vec::new();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next()
        && found.len() < MOST_TERMS
    {
        if word == "-l" {
            if let Some(label) = words.next() {
                let (key, value) = label
                    .split_once('=')
                    .map_or((label, None), |(key, value)| (key, Some(value.to_owned())));
                found.push(Term::Label(key.to_owned(), value));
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

/// The column of a name; `cpu-use` and `cpuuse` stand for `CPU USE`, and a beginning for the whole.
fn position(columns: &[Column], name: &str) -> Option<usize> {
    let plain = |name: &str| {
        name.chars()
            .filter(|c| c.is_alphanumeric())
            .flat_map(char::to_lowercase)
            .collect::<String>()
    };
    let wanted = match plain(name) {
        short if short == "ns" => "namespace".to_owned(),
        wanted => wanted,
    };
    let is =
        |test: &dyn Fn(&str) -> bool| columns.iter().position(|column| test(&plain(column.name)));
    (!wanted.is_empty()).then_some(())?;
    is(&|name| name == wanted).or_else(|| is(&|name| name.starts_with(&wanted)))
}

/// Whether a word is in the name of a row, or else in what else is searched of it.
fn has(columns: &[Column], row: &impl Searched, names: bool, word: &str) -> bool {
    let mut searched = columns
        .iter()
        .enumerate()
        .filter(|(_, column)| column.is_searched() && column.names == names);
    searched.any(|(at, _)| row.cell(at, &mut |text| contains(text, word)))
}

fn passes(term: &Term, columns: &[Column], row: &impl Searched, matcher: &mut Matcher) -> bool {
    let is_there = |word: &str| has(columns, row, true, word) || has(columns, row, false, word);
    match term {
        Term::Label(key, value) => row.labels().is_some_and(|labels| match value {
            Some(value) => labels.is(key, value),
            None => labels.has(key),
        }),
        Term::Column(at, value, negated) => {
            row.cell(*at, &mut |text| contains(text, value)) != *negated
        }
        Term::Word(word) => is_there(word),
        Term::Without(word) => !is_there(word),
        Term::Fuzzy(pattern, least) => {
            let mut buffer = Vec::new();
            let mut is_similar = |text: &str| {
                let score = pattern.score(Utf32Str::new(text, &mut buffer), matcher);
                score.is_some_and(|score| score >= *least)
            };
            let mut columns = columns.iter().enumerate();
            columns.any(|(at, column)| column.names && row.cell(at, &mut is_similar))
        }
    }
}

/// Whether a text holds a word that is in small letters already.
pub(crate) fn contains(text: &str, small: &str) -> bool {
    let (Some(first), true) = (small.bytes().next(), text.is_ascii() && small.is_ascii()) else {
        return text.to_lowercase().contains(small);
    };
    // most places are ruled out by their first letter
    text.as_bytes().windows(small.len()).any(|part| {
        part[0].to_ascii_lowercase() == first && part.eq_ignore_ascii_case(small.as_bytes())
    })
}

/// Where a text holds a word that is in small letters already.
pub(crate) fn literal_marks(text: &str, small: &str) -> Vec<Range<usize>> {
    if small.is_empty() || !text.is_ascii() {
        return Vec::new();
    }
    let lower = text.to_ascii_lowercase();
    lower
        .match_indices(small)
        .map(|(at, found)| at..at + found.len())
        .collect()
}

fn fuzzy_marks(text: &str, pattern: &Pattern, least: u32) -> Vec<Range<usize>> {
    let mut matcher = Matcher::new(Config::DEFAULT);
    let (mut buffer, mut places) = (Vec::new(), Vec::new());
    let score = pattern.indices(Utf32Str::new(text, &mut buffer), &mut matcher, &mut places);
    if !text.is_ascii() || score.is_none_or(|score| score < least) {
        return Vec::new();
    }
    places.sort_unstable();
    places.dedup();
    places
        .into_iter()
        .filter_map(|at| usize::try_from(at).ok())
        .map(|at| at..at + 1)
        .collect()
}

#[cfg(test)]
mod tests;
