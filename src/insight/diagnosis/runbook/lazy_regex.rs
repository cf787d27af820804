//! Regular expressions that are compiled on first use. There are hundreds, and few are ever needed.

use std::sync::OnceLock;

use regex::{Regex, bytes};
use regex_automata::{meta, util::syntax};

use crate::insight::diagnosis::{Facts, runbook::confirm::Confirmation};

/// Maximum size in bytes of one regex's DFA cache. Only lines that passed the prefilter are
/// matched.
const DFA_CACHE: usize = 256 << 10;

/// The scope of a pattern: the signal topics that it applies to, and the conditions on their
/// objects.
///
/// Topics are a few ASCII words, so the regex is built without Unicode and without the engines that
/// speed up long texts. That takes a hundredth of the memory.
#[derive(Clone, Debug)]
pub struct Topics {
    topics: meta::Regex,
    /// Conditions that the objects must meet for a match to be confirmed.
    pub(crate) confirm: Confirmation,
}

impl Topics {
    /// Compiles a regex that must match a whole topic.
    ///
    /// # Errors
    /// Returns the error message if the regex is invalid.
    pub fn new(expression: &str) -> Result<Self, String> {
        let anchored = format!("^(?:{expression})$");
        regex_syntax::parse(&anchored).map_err(|err| err.to_string())?;
        meta::Regex::builder()
            .configure(meta::Config::new().onepass(false).dfa(false).hybrid(false))
            .syntax(syntax::Config::new().unicode(false).utf8(false))
            .build(&anchored)
            .map(|topics| Self {
                topics,
                confirm: Confirmation::default(),
            })
            .map_err(|err| err.to_string())
    }

    /// Whether a topic matches.
    #[must_use]
    pub fn has(&self, topic: &str) -> bool {
        self.topics.is_match(topic)
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_must_match_in_full() {
        let topics = Topics::new("log:app|event:Failed(Mount|.*Volume)").unwrap();
        for (topic, expected) in [
            ("log:app", true),
            ("log:app2", false),
            ("event:FailedMount", true),
            ("event:FailedAttachVolume", true),
            ("event:Failed", false),
        ] {
            assert_eq!(topics.has(topic), expected, "{topic}");
        }
        assert!(Topics::new("log:(").unwrap_err().contains("unclosed group"));
    }
}
