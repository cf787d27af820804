//! Finds the sentence in which a program says what to do about its error.

use std::sync::LazyLock;

use regex::Regex;

use super::block::Block;
use crate::insight::diagnosis::logs::line::{self, Role};

type Pattern = LazyLock<Option<Regex>>;

/// Advice that is further below an error is about something else.
const MAX_LINES_BELOW: usize = 4;
/// The verbs with which advice starts.
const VERBS: &str = "try|consider|ensure|run|re-?run|set|unset|use|add|pass|specify|provide|increase|raise|\
    lower|remove|delete|upgrade|install|enable|disable|change|rename|move|restart|start|create|make";

/// A label that announces advice.
static LABEL: Pattern = LazyLock::new(|| {
    Regex::new(r"(?i-u)(^| )(hint|help|tip|action|solution|suggestion|resolution):( |$)").ok()
});
/// Advice, wherever it stands in a sentence.
static ADVICE: Pattern = LazyLock::new(|| {
    Regex::new(&format!(
        r"(?i-u)\bplease\b|\byou (must|should|can|need|have to|(may|might|will) (need|want)) |\bmake sure\b|\bdid you (mean|forget)\b|\bto (fix|resolve|solve|correct) (this|it)\b|\bpermissions should be\b|([,;]| -) (or |then )?({VERBS}) "
    ))
    .ok()
});
/// An order. The first sentence of an error also starts with a verb, which names what has failed.
static ORDER: Pattern = LazyLock::new(|| Regex::new(&format!("(?i-u)^({VERBS}) ")).ok());
/// Advice that fits any error, and verbs that only name a failure.
static IDLE: Pattern = LazyLock::new(|| {
    let phrases = [
        "(must|should|can) not|can now",
        "report (this|it|an?|the)|(file|open|submit) an? (bug|issue)|contact",
        "try again|retry|wait",
        "for (more |further )?(details|information|help)|see|refer to|consult",
        r"(check|review|read) (the|your) (\w+ )?(logs?|doc\w*|output)",
        r"debug|verbose|\w*(stack ?|back)trace",
    ];
    let phrases = phrases.join("|");
    Regex::new(&format!(
        r"(?i-u)--help|\b({phrases})\b|^\w+ (failed|error)"
    ))
    .ok()
});

/// Advice that destroys something.
static DESTROYS: Pattern = LazyLock::new(|| {
    Regex::new(r"(?i-u)\b((delet|remov|wip|eras|purg|truncat|recreat|re-?initializ)(e|ing)|reset\w*|reformat|drop|repair|rm|force)\b|--fix").ok()
});
/// A removal that only changes a setting.
static SETTING: Pattern = LazyLock::new(|| {
    Regex::new(r"(?i-u)\b(remove|drop|delete) (the|this|that) ([-\w.'`]+ )?(option|setting|flag|variable|parameter|argument|directive|line)").ok()
});
/// Advice that gives more access.
static WIDENS: Pattern =
    LazyLock::new(|| Regex::new(r"(?i-u)privileged|as root|sudo|\b0?777\b|insecure|=trust").ok());

/// Returns what a remedy risks. It completes the sentence "This …".
pub(crate) fn risk(remedy: &str) -> Option<&'static str> {
    if matches(&DESTROYS, remedy) && !matches(&SETTING, remedy) {
        return Some("can lose data");
    }
    matches(&WIDENS, remedy).then_some("can widen permissions")
}

fn matches(pattern: &Pattern, text: &str) -> bool {
    pattern.as_ref().is_some_and(|own| own.is_match(text))
}

impl Block {
    /// Returns the first advice in the error, or in the lines that directly follow it.
    pub(crate) fn remedy(&self) -> Option<String> {
        let sentences = self.sentences();
        let at = (0..sentences.len()).find(|at| {
            let (text, is_labelled) = &sentences[*at];
            let is_advice =
                *is_labelled || matches(&ADVICE, text) || *at > 0 && matches(&ORDER, text);
            is_advice && !matches(&IDLE, text)
        })?;
        let (text, _) = &sentences[at];
        if !text.ends_with(':') {
            return Some(text.clone());
        }
        // A command often has a line of its own.
        let (command, _) = sentences.get(at + 1)?;
        Some(format!("{text} {command}"))
    }

    /// Returns the sentences from the error on, each with whether a label announces it as advice.
    fn sentences(&self) -> Vec<(String, bool)> {
        let mut paragraphs: Vec<(String, bool)> = Vec::new();
        let lines = self.lines.iter().take(self.error.end + MAX_LINES_BELOW);
        let lines = lines.skip(self.error.start);
        let lines = lines.filter(|text| line::role(text) != Role::Frame);
        for text in lines.take_while(|text| line::role(text) != Role::Info) {
            let label = LABEL.as_ref().and_then(|label| label.find(text));
            let message = match label {
                Some(label) if !paragraphs.is_empty() => text[label.end()..].trim().to_owned(),
                _ => line::message(text),
            };
            let first_word = text.split_whitespace().next().unwrap_or_default();
            let is_wrapped =
                first_word.starts_with(char::is_lowercase) && !first_word.ends_with(':');
            match paragraphs.last_mut() {
                Some((last, _)) if last.is_empty() => *last = message,
                Some((last, _)) if is_wrapped && !last.ends_with(['.', ':']) => {
                    *last = format!("{last} {message}");
                }
                previous => {
                    let is_labelled = label.is_some() && previous.is_some();
                    paragraphs.push((message, is_labelled));
                }
            }
        }
        let sentences = paragraphs.iter().flat_map(|(text, is_labelled)| {
            let parts = text
                .split(". ")
                .map(|part| part.trim().trim_end_matches('.'));
            let parts = parts.filter(|part| !part.is_empty());
            parts.map(|part| (part.to_owned(), *is_labelled))
        });
        sentences.collect()
    }
}
