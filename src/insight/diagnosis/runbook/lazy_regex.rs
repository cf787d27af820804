//! Regular expressions that are compiled on first use. There are hundreds, and few are ever needed.

use std::{
    ops::Range,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
};

use regex::Regex;
use regex_automata::{
    Input, Match, meta,
    util::{captures::Captures, syntax},
};

use crate::insight::diagnosis::Facts;

/// Maximum size in bytes of one regex's DFA cache. Only lines that passed the prefilter are
/// matched.
const DFA_CACHE: usize = 256 << 10;

/// A regex that is compiled on first use.
#[derive(Clone, Debug, Default)]
pub struct LazyRegex {
    text: String,
    compiled: OnceLock<Option<Regex>>,
    /// Without Unicode support. It matches the same on ASCII text, and is a fraction of the size.
    ascii: OnceLock<Option<Arc<SmallRegex>>>,
    unicode: OnceLock<Option<Arc<SmallRegex>>>,
}

/// A regex for short texts, which is built quickly and takes little memory.
#[derive(Debug)]
struct SmallRegex {
    regex: meta::Regex,
    /// The memory that searches work in. The regex's own pool would keep one for every thread.
    scratch: Mutex<Option<Box<meta::Cache>>>,
}

impl SmallRegex {
    fn new(text: &str, is_unicode: bool) -> Option<Arc<Self>> {
        // A DFA needs the reversed expression too, which takes a megabyte with Unicode classes.
        let config = meta::Config::new()
            .utf8_empty(is_unicode)
            .auto_prefilter(false)
            .onepass(false)
            .dfa(false)
            .hybrid(!is_unicode)
            .hybrid_cache_capacity(DFA_CACHE);
        let regex = meta::Regex::builder()
            .configure(config)
            .syntax(syntax::Config::new().unicode(is_unicode).utf8(is_unicode))
            .build(text);
        Some(Arc::new(Self {
            regex: regex.ok()?,
            scratch: Mutex::default(),
        }))
    }

    fn scratch(&self) -> MutexGuard<'_, Option<Box<meta::Cache>>> {
        self.scratch.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn search<T>(&self, search: impl FnOnce(&meta::Regex, &mut meta::Cache) -> T) -> T {
        let mut scratch = self.scratch();
        let scratch = scratch.get_or_insert_with(|| Box::new(self.regex.create_cache()));
        search(&self.regex, scratch)
    }
}

impl LazyRegex {
    /// Wraps a regex that was already validated.
    pub const fn new(text: String) -> Self {
        Self {
            text,
            compiled: OnceLock::new(),
            ascii: OnceLock::new(),
            unicode: OnceLock::new(),
        }
    }

    /// Wraps one of the program's own patterns. An invalid one fails every test that uses it.
    pub(crate) fn built_in(text: String) -> Self {
        let mut parser = regex_syntax::ast::parse::Parser::new();
        assert!(parser.parse(&text).is_ok(), "invalid: {text}");
        Self::new(text)
    }

    /// Returns the source text of the regex.
    pub fn text(&self) -> &str {
        &self.text
    }

    fn for_text(&self, text: &str) -> Option<&SmallRegex> {
        let ascii = || {
            self.ascii
                .get_or_init(|| SmallRegex::new(&self.text, false))
                .as_deref()
        };
        let unicode = || {
            self.unicode
                .get_or_init(|| SmallRegex::new(&self.text, true))
                .as_deref()
        };
        text.is_ascii().then(ascii).flatten().or_else(unicode)
    }

    /// Whether the regex matches anywhere in `text`.
    pub(crate) fn is_match(&self, text: &str) -> bool {
        let input = Input::new(text).earliest(true);
        self.for_text(text).is_some_and(|small| {
            small.search(|regex, scratch| regex.search_half_with(scratch, &input).is_some())
        })
    }

    fn captures(&self, text: &str, from: usize) -> Option<(Match, Captures)> {
        self.for_text(text)?.search(|regex, scratch| {
            let mut groups = regex.create_captures();
            regex.search_captures_with(scratch, &Input::new(text).range(from..), &mut groups);
            Some((groups.get_match()?, groups))
        })
    }

    /// Returns the position of the first match and its named groups. `name`, `name2`, … are the
    /// same name in different alternatives.
    pub(crate) fn find(&self, text: &str) -> Option<((usize, usize), Facts)> {
        let (whole, groups) = self.captures(text, 0)?;
        let names = groups.group_info().pattern_names(whole.pattern()).flatten();
        let facts = names.filter_map(|name| {
            let base = name.trim_end_matches(|digit: char| digit.is_ascii_digit());
            let range = groups.get_group_by_name(name)?.range();
            Some((base.to_owned(), text[range].to_owned()))
        });
        Some(((whole.start(), whole.end()), facts.collect()))
    }

    /// Returns the first group that takes part in each match.
    pub(crate) fn groups(&self, text: &str) -> impl Iterator<Item = Range<usize>> {
        let mut from = 0;
        std::iter::from_fn(move || {
            let (whole, groups) = self
                .captures(text, from)
                .filter(|(whole, _)| !whole.is_empty())?;
            from = whole.end();
            Some(groups.iter().skip(1).flatten().next()?.range())
        })
    }

    /// Frees the memory that searches work in. The next search allocates it again.
    pub(crate) fn release_scratch(&self) {
        let built = [self.ascii.get(), self.unicode.get()];
        for small in built.into_iter().flatten().flatten() {
            *small.scratch() = None;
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
