//! Regular expressions that are compiled on first use: there are hundreds, and few are ever needed.

use std::sync::OnceLock;

use regex::{Regex, bytes};
use regex_automata::{meta, util::syntax};

use crate::insight::diagnosis::{Facts, runbook::confirm::Confirmation};

/// Bytes that one expression may keep of its automaton. Only lines that passed the prefilter get this far.
const DFA_CACHE: usize = 256 << 10;

/// Where a pattern applies: the topics of its signals, and the conditions on their objects.
///
/// Topics are a few ASCII words, so the automaton does without what makes long texts fast, and without
/// Unicode: a hundredth of the memory.
#[derive(Clone, Debug)]
pub struct Topics {
    topics: meta::Regex,
    /// What the objects have to show for a match to be confirmed.
    pub(crate) confirm: Confirmation,
}

impl Topics {
    /// From an expression that a topic must meet as a whole.
    ///
    /// # Errors
    /// Why it is none.
    pub fn new(expression: &str) -> Result<Self, String> {
        let whole = format!("^(?:{expression})$");
        regex_syntax::parse(&whole).map_err(|why| why.to_string())?;
        meta::Regex::builder()
            .configure(meta::Config::new().onepass(false).dfa(false).hybrid(false))
            .syntax(syntax::Config::new().unicode(false).utf8(false))
            .build(&whole)
            .map(|topics| Self {
                topics,
                confirm: Confirmation::default(),
            })
            .map_err(|why| why.to_string())
    }

    /// Whether a topic is among them.
    #[must_use]
    pub fn has(&self, topic: &str) -> bool {
        self.topics.is_match(topic)
    }
}

/// An expression that is compiled when it is first needed.
#[derive(Clone, Debug, Default)]
pub struct Late {
    text: String,
    compiled: OnceLock<Option<Regex>>,
    /// The same without Unicode, which on ASCII text matches alike and is a fraction of the size.
    ascii: OnceLock<Option<bytes::Regex>>,
}

impl Late {
    /// From an expression that was checked.
    #[must_use]
    pub const fn new(text: String) -> Self {
        Self {
            text,
            compiled: OnceLock::new(),
            ascii: OnceLock::new(),
        }
    }

    /// The expression as it is written.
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

    /// Whether it matches anywhere in a text.
    pub(crate) fn is_match(&self, text: &str) -> bool {
        match self.for_ascii(text) {
            Some(regex) => regex.is_match(text.as_bytes()),
            None => self.get().is_some_and(|regex| regex.is_match(text)),
        }
    }

    /// Where it first matches, and its named groups. `name`, `name2`, … are one name in different alternatives.
    pub(crate) fn find(&self, text: &str) -> Option<((usize, usize), Facts)> {
        let fact = |name: &str, place: std::ops::Range<usize>| {
            let base = name.trim_end_matches(|digit: char| digit.is_ascii_digit());
            (base.to_owned(), text[place].to_owned())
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

    /// The compiled expression; none where it is too large.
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
    fn topics_are_met_as_a_whole() {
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
