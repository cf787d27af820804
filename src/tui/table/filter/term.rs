//! Parses the text of a filter into terms.

use std::ops::Range;

use super::{contains, literal_marks};
use crate::{
    domain::Selector,
    tui::{
        pager::{
            filter::split_word,
            pattern::{Pattern, PatternError},
        },
        table::spec::Column,
    },
};

/// Maximum number of terms in a filter. Each takes three bits of a `u32`.
const MAX_TERMS: usize = 10;
/// The characters that make a word a regular expression.
const OPERATORS: [char; 14] = [
    '.', '\\', '+', '*', '?', '(', ')', '|', '[', ']', '{', '}', '^', '$',
];
/// Other names that `column:value` accepts, each with the column that it stands for.
const COLUMN_ALIASES: [(&str, &str); 4] = [
    ("ns", "namespace"),
    ("blade", "node"),
    ("claim", "pvc"),
    ("claims", "pvcs"),
];

/// The reason why a filter is probably not finished.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Incomplete {
    #[error(transparent)]
    Expression(PatternError),
    #[error("{0} is not a label selector")]
    Selector(String),
    #[error("{0} matches every row")]
    MatchesAll(String),
}

/// One condition of a filter.
pub(super) struct Term {
    pub test: Test,
    pub is_exclusion: bool,
    /// The term as typed, without its `!`.
    pub typed: String,
}

/// The part of a row that a term looks at.
pub(super) enum Test {
    /// `-l selector`.
    Labels(Selector),
    /// `column:value`, with the index of the column.
    Column(usize, Needle),
    /// A word, which may be in any searched column.
    Row(Needle),
}

/// Text to find in a cell, in any case.
pub(super) struct Needle {
    pub lowercase: String,
    /// The text as a regular expression, if it is one. A cell may also contain the text itself.
    pub expression: Option<Pattern>,
}

impl Needle {
    /// A word that is not a valid expression is plain text, and comes with the error.
    fn new(word: &str, is_quoted: bool) -> (Self, Option<PatternError>) {
        let is_expression = !is_quoted && word.contains(OPERATORS);
        let compiled = is_expression.then(|| Pattern::expression(word, false));
        let (expression, error) = match compiled.transpose() {
            Ok(expression) => (expression, None),
            Err(err) => (None, Some(err)),
        };
        let lowercase = word.to_lowercase();
        let needle = Self {
            lowercase,
            expression,
        };
        (needle, error)
    }

    pub(super) fn is_in(&self, cell: &str) -> bool {
        contains(cell, &self.lowercase) || self.matches_as_expression(cell)
    }

    fn matches_as_expression(&self, text: &str) -> bool {
        let expression = self.expression.as_ref();
        expression.is_some_and(|expression| expression.is_match(text))
    }

    /// Whether it is an expression such as `^` or `.*`, which is only the start of a useful one.
    fn matches_all(&self) -> bool {
        let matches = |text| self.matches_as_expression(text);
        matches("\0") && (matches("") || self.lowercase == ".")
    }

    /// Returns the parts of a cell that match.
    pub(super) fn marks(&self, cell: &str) -> Vec<Range<usize>> {
        let mut marks = literal_marks(cell, &self.lowercase);
        if let Some(expression) = &self.expression {
            marks.extend(expression.marks(cell).filter(|mark| !mark.is_empty()));
        }
        marks
    }
}

impl Term {
    /// Returns the word to match fuzzily if no row matches the term. An exclusion would hide nearly
    /// every row, and quotes and operators ask for an exact match. A dot is common in names.
    pub(super) fn fuzzy_word(&self) -> Option<&str> {
        let is_exact = |c: char| c == '"' || (c != '.' && OPERATORS.contains(&c));
        match &self.test {
            Test::Row(needle) if !self.is_exclusion && !self.typed.contains(is_exact) => {
                Some(&needle.lowercase)
            }
            _ => None,
        }
    }
}

/// Parses a filter, and returns the first reason why it may not be finished.
pub(super) fn parse(text: &str, columns: &[Column]) -> (Vec<Term>, Option<Incomplete>) {
    let mut terms = Vec::new();
    let mut incomplete = None;
    let mut rest = text.trim_start();
    while !rest.is_empty() && terms.len() < MAX_TERMS {
        let excluded = rest.strip_prefix('!').map(str::trim_start);
        let start = excluded.unwrap_or(rest);
        let (test, problem, after) = match first_word(rest) {
            ("-l", after) => label_test(after),
            // k9s needs this flag for a fuzzy match
            ("-f", after) if !after.trim().is_empty() => text_test(after.trim_start(), columns),
            _ => text_test(start, columns),
        };
        terms.extend(test.map(|test| Term {
            test,
            is_exclusion: excluded.is_some(),
            typed: start[..start.len() - after.len()].trim_end().to_owned(),
        }));
        incomplete = incomplete.or(problem);
        rest = after.trim_start();
    }
    (terms, incomplete)
}

/// A test unless its value is missing, a problem with it, and the text after it.
type Parsed<'a> = (Option<Test>, Option<Incomplete>, &'a str);

fn first_word(text: &str) -> (&str, &str) {
    text.split_once(char::is_whitespace).unwrap_or((text, ""))
}

fn label_test(text: &str) -> Parsed<'_> {
    let (word, after) = first_word(text.trim_start());
    if word.is_empty() {
        return (None, None, after);
    }
    let selector = Selector::parse(word);
    let problem = selector
        .is_none()
        .then(|| Incomplete::Selector(word.into()));
    // the default selector matches nothing
    let test = Test::Labels(selector.unwrap_or_default());
    (Some(test), problem, after)
}

fn text_test<'a>(text: &'a str, columns: &[Column]) -> Parsed<'a> {
    // the colons of `(?:a|b)` and `[[:digit:]]` follow no name
    let is_name = |name: &&str| !name.contains(['?', '[', '|', '"', '^', '\\', '*', '+']);
    let (word, _) = first_word(text);
    let name = word.split_once(':').map(|(name, _)| name);
    let column = name
        .filter(is_name)
        .and_then(|name| Some((position(columns, name)?, &text[name.len() + 1..])));
    let (word, is_quoted, after) = split_word(column.map_or(text, |(_, value)| value));
    if word.is_empty() {
        return (None, None, after);
    }
    let (needle, error) = Needle::new(word, is_quoted);
    let is_last = after.trim_start().is_empty();
    let problem = match error {
        Some(err) => Some(Incomplete::Expression(err)),
        None => (is_last && needle.matches_all()).then(|| Incomplete::MatchesAll(word.into())),
    };
    let test = match column {
        Some((at, _)) => Test::Column(at, needle),
        None => Test::Row(needle),
    };
    (Some(test), problem, after)
}

/// Finds a column by its name, a prefix of it, or an alias. `cpu-use` and `cpuuse` both match
/// `CPU USE`.
pub(super) fn position(columns: &[Column], name: &str) -> Option<usize> {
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
    let alias = COLUMN_ALIASES.iter().find(|(alias, _)| *alias == wanted);
    find(&wanted).or_else(|| alias.and_then(|(_, column)| find(column)))
}
