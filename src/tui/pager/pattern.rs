//! A term of a search or a filter, compiled for matching lines.

use std::ops::Range;

use regex::{Regex, RegexBuilder};

use super::entry::Entry;

/// Maximum size of a compiled expression. A larger one would take too long to compile after a key.
const MAX_COMPILED_BYTES: usize = 2 * 1024 * 1024;
/// Matches what stands between a key and its value, in logfmt or in JSON.
const ASSIGNMENT: &str = r#"(?:=|": ?"?)"#;
/// Matches a dot of a key, or the start of a nested JSON object.
const NESTING: &str = r#"(?:\.|": ?\{.*")"#;

/// A term that cannot be compiled.
#[derive(Debug, thiserror::Error)]
#[error("{term} is not a regular expression ({})", summary(.source))]
pub(crate) struct PatternError {
    term: String,
    source: regex::Error,
}

/// Returns the last line of an error. The lines above it repeat the expression.
fn summary(err: &regex::Error) -> String {
    match err {
        regex::Error::Syntax(text) => {
            let last = text.lines().last().unwrap_or_default();
            last.trim_start_matches("error: ").to_owned()
        }
        _ => "too large".to_owned(),
    }
}

/// A term that matches in any case.
pub(in crate::tui) struct Pattern {
    lowercase: String,
    regex: Regex,
}

impl Pattern {
    /// Compiles plain text. With `finds_json_fields`, `status=500` also finds `"status":500`, which
    /// is how that field is shown.
    pub(super) fn literal(term: &str, finds_json_fields: bool) -> Result<Self, PatternError> {
        let mut source = regex::escape(term);
        if finds_json_fields && term.contains('=') {
            let field = source.replace('"', r#"\\?"?"#);
            let field = field.replace('=', ASSIGNMENT).replace(r"\.", NESTING);
            source = format!("{source}|{field}");
        }
        Self::compile(term, &source)
    }

    /// Compiles a regular expression. With `finds_json_fields`, it may start with `KEY=`.
    pub(in crate::tui) fn expression(
        term: &str,
        finds_json_fields: bool,
    ) -> Result<Self, PatternError> {
        // an alternative that is not typed yet would match every line
        let unfinished = term.strip_suffix('|').filter(|rest| !rest.ends_with('\\'));
        let source = unfinished.unwrap_or(term);
        let is_key = |key: &str| {
            key.chars()
                .all(|c| c.is_alphanumeric() || "_-.".contains(c))
        };
        match source.split_once('=') {
            Some((key, value)) if finds_json_fields && !key.is_empty() && is_key(key) => {
                let key = key.replace('.', NESTING);
                Self::compile(term, &format!("{key}{ASSIGNMENT}{value}"))
            }
            _ => Self::compile(term, source),
        }
    }

    fn compile(term: &str, source: &str) -> Result<Self, PatternError> {
        let mut builder = RegexBuilder::new(source);
        builder
            .case_insensitive(true)
            .size_limit(MAX_COMPILED_BYTES);
        let regex = builder.build().map_err(|source| PatternError {
            term: term.to_owned(),
            source,
        })?;
        let lowercase = term.to_lowercase();
        Ok(Self { lowercase, regex })
    }

    pub(super) fn matches(&self, line: &Entry) -> bool {
        // a part of a mark, such as the name of the workload, would match every line
        let source = line.source.as_ref();
        source.is_some_and(|source| source.mark == self.lowercase)
            || self.regex.is_match(&line.text)
    }

    pub(in crate::tui) fn is_match(&self, text: &str) -> bool {
        self.regex.is_match(text)
    }

    /// Returns the parts of a text that match.
    pub(in crate::tui) fn marks<'a>(
        &'a self,
        text: &'a str,
    ) -> impl Iterator<Item = Range<usize>> + 'a {
        self.regex.find_iter(text).map(|found| found.range())
    }
}
