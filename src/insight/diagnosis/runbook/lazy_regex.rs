//! Regular expressions that are compiled on first use. There are hundreds, and few are ever needed.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use regex::Regex;
use regex_automata::{Input, meta, util::syntax};

use crate::insight::diagnosis::Facts;

/// Maximum size in bytes of one regex's DFA cache. Only lines that passed the prefilter are
/// matched.
const DFA_CACHE: usize = 256 << 10;

/// A regex that is compiled on first use.
#[derive(Clone, Debug, Default)]
pub struct LazyRegex {
    text: String,
    compiled: OnceLock<Option<Regex>>,
    ascii: OnceLock<Option<Arc<AsciiRegex>>>,
}

/// A regex without Unicode support, which matches the same on ASCII text and is a fraction of the
/// size.
#[derive(Debug)]
struct AsciiRegex {
    regex: meta::Regex,
    /// The memory that searches work in. The regex's own pool would keep one for every thread.
    scratch: Mutex<Option<Box<meta::Cache>>>,
}

impl AsciiRegex {
    fn new(text: &str) -> Option<Self> {
        let config = meta::Config::new()
            .utf8_empty(false)
            .onepass(false)
            .hybrid_cache_capacity(DFA_CACHE);
        let regex = meta::Regex::builder()
            .configure(config)
            .syntax(syntax::Config::new().unicode(false).utf8(false))
            .build(text);
        Some(Self {
            regex: regex.ok()?,
            scratch: Mutex::default(),
        })
    }

    fn search<T>(&self, search: impl FnOnce(&meta::Regex, &mut meta::Cache) -> T) -> T {
        let mut scratch = self.scratch.lock().unwrap_or_else(PoisonError::into_inner);
        let scratch = scratch.get_or_insert_with(|| Box::new(self.regex.create_cache()));
        search(&self.regex, scratch)
    }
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

    /// Wraps one of the program's own patterns. An invalid one fails every test that uses it.
    pub(crate) fn built_in(text: String) -> Self {
        assert!(regex_syntax::parse(&text).is_ok(), "invalid: {text}");
        Self::new(text)
    }

    /// Returns the source text of the regex.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    fn for_ascii(&self, text: &str) -> Option<&AsciiRegex> {
        let build = || AsciiRegex::new(&self.text).map(Arc::new);
        text.is_ascii()
            .then(|| self.ascii.get_or_init(build).as_deref())?
    }

    /// Whether the regex matches anywhere in `text`.
    pub(crate) fn is_match(&self, text: &str) -> bool {
        match self.for_ascii(text) {
            Some(ascii) => ascii.search(|regex, scratch| {
                let input = Input::new(text).earliest(true);
                regex.search_half_with(scratch, &input).is_some()
            }),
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
        if let Some(ascii) = self.for_ascii(text) {
            let mut groups = ascii.regex.create_captures();
            ascii.search(|regex, scratch| {
                regex.search_captures_with(scratch, &Input::new(text), &mut groups);
            });
            let whole = groups.get_match()?;
            let names = groups.group_info().pattern_names(whole.pattern()).flatten();
            let facts =
                names.filter_map(|name| Some(fact(name, groups.get_group_by_name(name)?.range())));
            return Some(((whole.start(), whole.end()), facts.collect()));
        }
        let regex = self.get()?;
        let groups = regex.captures(text)?;
        let names = regex.capture_names().flatten();
        let facts = names.filter_map(|name| Some(fact(name, groups.name(name)?.range())));
        let whole = groups.get(0)?;
        Some(((whole.start(), whole.end()), facts.collect()))
    }

    /// Frees the memory that searches work in. The next search allocates it again.
    pub(crate) fn release_scratch(&self) {
        if let Some(Some(ascii)) = self.ascii.get() {
            *ascii.scratch.lock().unwrap_or_else(PoisonError::into_inner) = None;
        }
    }

    /// Returns the compiled regex, or `None` if it is too large.
    pub fn get(&self) -> Option<&Regex> {
        self.compiled
            .get_or_init(|| Regex::new(&self.text).ok())
            .as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ascii_and_other_text_match_alike_before_and_after_a_release() {
        let regex = LazyRegex::new(r"(?i)no (?<host>\w+)|lookup (?<host2>\w+)".into());
        for text in ["a: LOOKUP db", "a: LOOKUP db ü", "a: LOOKUP db"] {
            assert!(regex.is_match(text) && !regex.is_match(&text[4..]));
            let facts = Facts::from([("host".into(), "db".into())]);
            assert_eq!(regex.find(text), Some(((3, 12), facts)));
            regex.release_scratch();
        }
    }
}
