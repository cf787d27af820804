//! The signal topics that a runbook pattern applies to.

use std::sync::Arc;

use regex_automata::{meta, util::syntax};

/// The signal topics that a pattern applies to.
#[derive(Clone, Debug)]
pub enum Topics {
    /// Whole topics and prefixes that end in `.*`, separated by `|`.
    Names(Arc<str>),
    Regex(Arc<meta::Regex>),
}

impl Topics {
    /// Compiles a regex that must match a whole topic.
    ///
    /// # Errors
    /// Returns the error message if the regex is invalid.
    pub fn new(expression: &str) -> Result<Self, String> {
        let is_plain = |name: &str| {
            let mut letters = name.strip_suffix(".*").unwrap_or(name).chars();
            letters.all(|c| c.is_ascii_alphanumeric() || ":-_".contains(c))
        };
        Ok(if expression.split('|').all(is_plain) {
            Self::Names(expression.into())
        } else {
            Self::Regex(Arc::new(compile(expression)?))
        })
    }

    /// Whether a topic matches.
    pub fn has(&self, topic: &str) -> bool {
        match self {
            Self::Names(names) => names.split('|').any(|name| {
                let prefix = name.strip_suffix(".*");
                prefix.map_or(name == topic, |prefix| topic.starts_with(prefix))
            }),
            Self::Regex(regex) => regex.is_match(topic),
        }
    }
}

/// Topics are a few ASCII words, so the regex is built without Unicode and without the engines that
/// speed up long texts. That takes a hundredth of the memory.
fn compile(expression: &str) -> Result<meta::Regex, String> {
    let anchored = format!("^(?:{expression})$");
    regex_syntax::parse(&anchored).map_err(|err| err.to_string())?;
    meta::Regex::builder()
        .configure(meta::Config::new().onepass(false).dfa(false).hybrid(false))
        .syntax(syntax::Config::new().unicode(false).utf8(false))
        .build(&anchored)
        .map_err(|err| err.to_string())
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
        let plain = Topics::new("log:app|event:Failed|ended:.*").unwrap();
        assert!(plain.has("ended:Error") && !plain.has("importer-ended:Error"));
        assert!(plain.has("event:Failed") && !plain.has("event:Fail") && !plain.has("log:app2"));
        assert!(Topics::new("log:(").unwrap_err().contains("unclosed group"));
    }
}
