//! The signal topics that a runbook pattern applies to.

use regex_automata::{meta, util::syntax};

use crate::insight::diagnosis::runbook::confirm::Confirmation;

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
