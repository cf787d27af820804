//! Regular expressions that are compiled on first use. There are hundreds, and few are ever needed.

use std::sync::OnceLock;

use regex::{Regex, bytes};

use crate::insight::diagnosis::Facts;

/// Maximum size in bytes of one regex's DFA cache. Only lines that passed the prefilter are
/// matched.
const DFA_CACHE: usize = 256 << 10;

/// A regex that is compiled on first use.
#[derive(Clone, Debug, Default)]
pub struct LazyRegex {
    text: String,
    compiled: OnceLock<Option<Regex>>,
    /// The regex without Unicode support, which matches the same on ASCII text and is a fraction of
    /// the size.
    ascii: OnceLock<Option<bytes::Regex>>,
}

impl LazyRegex {
    /// Wraps a regex that was already validated.
    #[must_use]
    pub const fn new(text: String) -> Self {
        Self {
            text,
            compiled: OnceLock::new(),
            ascii: OnceLock::new(),
        }
    }

    /// Returns the source text of the regex.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    fn for_ascii(&self, text: &str) -> Option<&bytes::Regex> {
        let build = || {
            bytes::RegexBuilder::new(&self.text)
                .unicode(false)
                .dfa_size_limit(DFA_CACHE)
                .build()
                .ok()
        };
        text.is_ascii()
            .then(|| self.ascii.get_or_init(build).as_ref())?
    }

    /// Whether the regex matches anywhere in `text`.
    pub(crate) fn is_match(&self, text: &str) -> bool {
        match self.for_ascii(text) {
            Some(regex) => regex.is_match(text.as_bytes()),
            None => self.get().is_some_and(|regex| regex.is_match(text)),
        }
    }

    /// Returns the position of the first match and its named groups. `name`, `name2`, … are the
    /// same name in different alternatives.
    pub(crate) fn find(&self, text: &str) -> Option<((usize, usize), Facts)> {
        let fact = |name: &str, range: std::ops::Range<usize>| {
            let base = name.trim_end_matches(|digit: char| digit.is_ascii_digit());
            (base.to_owned(), text[range].to_owned())
        };
        if let Some(regex) = self.for_ascii(text) {
            let groups = regex.captures(text.as_bytes())?;
            let names = regex.capture_names().flatten();
            let facts = names.filter_map(|name| Some(fact(name, groups.name(name)?.range())));
            let whole = groups.get(0)?;
            return Some(((whole.start(), whole.end()), facts.collect()));
        }
        let regex = self.get()?;
        let groups = regex.captures(text)?;
        let names = regex.capture_names().flatten();
        let facts = names.filter_map(|name| Some(fact(name, groups.name(name)?.range())));
        let whole = groups.get(0)?;
        Some(((whole.start(), whole.end()), facts.collect()))
    }

    /// Returns the compiled regex, or `None` if it is too large.
    pub fn get(&self) -> Option<&Regex> {
        self.compiled
            .get_or_init(|| Regex::new(&self.text).ok())
            .as_ref()
    }
}
