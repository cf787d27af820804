//! Parses runbook files, both bundled and user-defined.

use std::{collections::BTreeMap, io::Read};

use flate2::read::GzDecoder;
use regex::Regex;
use serde::Deserialize;
use toml::Spanned;

use crate::insight::diagnosis::{
    Late, Pattern, Runbook, Topics, Via,
    runbook::{
        LOG_TOPICS,
        confirm::{self, Confirmation},
    },
};

/// The bundled runbook files, concatenated and compressed by `build.rs`.
const PACKED: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/runbooks.toml.gz"));
/// The file name reported for the bundled runbooks.
const OWN: &str = "bundled";

/// An error in a runbook file, with its location.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}:{line}: {why}")]
pub struct RunbookError {
    /// File name.
    pub file: String,
    /// Line number, starting at 1.
    pub line: usize,
    /// Description of the problem and of what was expected.
    pub why: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    runbook: Vec<Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    id: Spanned<String>,
    cause: Option<String>,
    title: Spanned<String>,
    why: String,
    #[serde(default)]
    applies: Vec<String>,
    confidence: Option<Spanned<f64>>,
    #[serde(default)]
    object: String,
    #[serde(default)]
    symptom: bool,
    #[serde(default)]
    elsewhere: bool,
    #[serde(default)]
    via: ViaWord,
    fix: Vec<String>,
    #[serde(default)]
    glass: Vec<String>,
    #[serde(default)]
    verify: Vec<String>,
    #[serde(default)]
    seen: Vec<String>,
    #[serde(default)]
    source: String,
    #[serde(default)]
    confirm: ConfirmTable,
    #[serde(default)]
    r#match: Vec<Match>,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ViaWord {
    #[default]
    Git,
    Ansible,
    BreakGlass,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Match {
    on: Spanned<String>,
    text: Spanned<Words>,
    not: Option<Spanned<Words>>,
    #[serde(default)]
    exit: Vec<i32>,
    confidence: Option<Spanned<f64>>,
    confirm: Option<ConfirmTable>,
}

/// For each fact, the regex that its value must match.
type ConfirmTable = BTreeMap<String, Spanned<String>>;

/// A regex, or a list of regexes of which one must match, ignoring case.
#[derive(Deserialize)]
#[serde(untagged)]
enum Words {
    One(String),
    Any(Vec<String>),
}

impl Words {
    /// Combines the alternatives into one regex.
    fn whole(&self) -> String {
        match self {
            Self::One(text) => text.clone(),
            Self::Any(texts) => format!("(?i){}", texts.join("|")),
        }
    }

    /// Validates each regex and their combination.
    fn check(&self) -> Result<(), String> {
        if let Self::Any(texts) = self {
            for text in texts {
                check(text).map_err(|why| format!("`{text}`: {why}"))?;
            }
        }
        check(&self.whole())
    }
}

/// Returns the bundled runbooks.
///
/// # Errors
/// Returns an error if the bundled files are invalid, which the tests rule out.
pub fn bundled_runbooks() -> Result<Vec<Runbook>, RunbookError> {
    let mut text = String::new();
    let unpacked = GzDecoder::new(PACKED).read_to_string(&mut text);
    unpacked.map_err(|why| RunbookError {
        file: OWN.into(),
        line: 0,
        why: why.to_string(),
    })?;
    parse(OWN, &text, true)
}

/// Parses one runbook file.
///
/// # Errors
/// Returns a [`RunbookError`] with the line and what was expected there.
pub fn parse_runbooks(file: &str, text: &str) -> Result<Vec<Runbook>, RunbookError> {
    parse(file, text, false)
}

fn parse(file: &str, text: &str, is_own: bool) -> Result<Vec<Runbook>, RunbookError> {
    let mut reader = Reader {
        file,
        text,
        is_own,
        topics: BTreeMap::new(),
    };
    let parsed: File = toml::from_str(text).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        reader.fault(at, error.message().trim_end().replace('\n', "; "))
    })?;
    let mut first: BTreeMap<String, usize> = BTreeMap::new();
    let mut out = Vec::with_capacity(parsed.runbook.len());
    for entry in parsed.runbook {
        let (id, at) = (entry.id.get_ref(), entry.id.span().start);
        if let Some(before) = first.insert(id.clone(), at) {
            let line = reader.line(before);
            let why =
                format!("`id`: `{id}` is already defined on line {line}: expected a unique id");
            return Err(reader.fault(at, why));
        }
        out.push(reader.runbook(entry)?);
    }
    Ok(out)
}

/// Validates a regex.
fn check(text: &str) -> Result<(), String> {
    regex_syntax::parse(text).map_err(|why| why.to_string())?;
    // Only a counted repetition can make a short regex too large. Compiling every regex would slow
    // down startup.
    if text.contains('{') {
        Regex::new(text).map_err(|why| why.to_string())?;
    }
    Ok(())
}

/// The prefixes of signal topics.
const FAMILIES: [&str; 12] = [
    "app",
    "condition",
    "ended",
    "event",
    "health",
    "importer-ended",
    "log",
    "migration",
    "pod",
    "status",
    "sync",
    "waiting",
];

/// Returns an error message if it is clear that no signal can have this topic.
fn never_met(topic: &str) -> Option<String> {
    let (family, _) = topic.split_once(':')?;
    let is_word = family.bytes().all(|c| c.is_ascii_lowercase() || c == b'-');
    let (name, known) = if is_word && !FAMILIES.contains(&family) {
        (family, &FAMILIES[..])
    } else {
        let topics = Topics::new(topic).ok().filter(|_| family == "log")?;
        let is_met = LOG_TOPICS.iter().any(|log| topics.has(log));
        (!is_met).then_some((topic, &LOG_TOPICS[..]))?
    };
    Some(format!(
        "`on`: unknown topic {name}: expected {}",
        known.join(", ")
    ))
}

/// State for parsing one file.
struct Reader<'a> {
    file: &'a str,
    text: &'a str,
    /// Whether the file is bundled. A test validates its regexes, which would otherwise dominate
    /// startup time.
    is_own: bool,
    /// Cache of compiled topic regexes. A file repeats the same few many times.
    topics: BTreeMap<String, Topics>,
}

impl Reader<'_> {
    /// Returns the line number of a byte offset, starting at 1.
    fn line(&self, at: usize) -> usize {
        let before = self.text.get(..at).unwrap_or(self.text);
        before.matches('\n').count() + 1
    }

    fn fault(&self, at: usize, why: String) -> RunbookError {
        RunbookError {
            file: self.file.into(),
            line: self.line(at),
            why,
        }
    }

    fn no_expression(&self, at: usize, field: &str, why: &str) -> RunbookError {
        let why = why.replace('\n', " ");
        self.fault(
            at,
            format!("`{field}`: expected a regular expression: {why}"),
        )
    }

    /// Validates a confidence, or returns `default` if none is given.
    fn share(&self, value: Option<&Spanned<f64>>, or: f64) -> Result<f64, RunbookError> {
        let Some(value) = value else { return Ok(or) };
        let given = *value.get_ref();
        if (0.0..=1.0).contains(&given) {
            return Ok(given);
        }
        let why = format!("`confidence`: {given} is out of range: expected 0 to 1");
        Err(self.fault(value.span().start, why))
    }

    fn topics(&mut self, on: &Spanned<String>) -> Result<Topics, RunbookError> {
        if let Some(known) = self.topics.get(on.get_ref()) {
            return Ok(known.clone());
        }
        let topics = Topics::new(on.get_ref())
            .map_err(|why| self.no_expression(on.span().start, "on", &why))?;
        if let Some(why) = on.get_ref().split('|').find_map(never_met) {
            return Err(self.fault(on.span().start, why));
        }
        self.topics.insert(on.get_ref().clone(), topics.clone());
        Ok(topics)
    }

    fn words(&self, words: &Spanned<Words>, field: &str) -> Result<Late, RunbookError> {
        if !self.is_own {
            let checked = words.get_ref().check();
            checked.map_err(|why| self.no_expression(words.span().start, field, &why))?;
        }
        Ok(Late::new(words.get_ref().whole()))
    }

    fn confirmation(&self, conditions: &ConfirmTable) -> Result<Confirmation, RunbookError> {
        for (fact, text) in conditions {
            let at = text.span().start;
            if !fact.contains('.') && !confirm::FACT_NAMES.contains(&fact.as_str()) {
                let known = confirm::FACT_NAMES.join(", ");
                let why = format!(
                    "`confirm`: unknown fact `{fact}`: expected a dotted path or one of {known}"
                );
                return Err(self.fault(at, why));
            }
            if !self.is_own {
                check(text.get_ref()).map_err(|why| self.no_expression(at, fact, &why))?;
            }
        }
        let plain = conditions
            .iter()
            .map(|(fact, text)| (fact.clone(), text.get_ref().clone()));
        Ok(Confirmation::new(plain))
    }

    /// Builds a pattern. `confidence` and `confirm` are the runbook's defaults.
    fn pattern(
        &mut self,
        one: Match,
        confidence: f64,
        confirm: &ConfirmTable,
    ) -> Result<Pattern, RunbookError> {
        let not = one.not.as_ref();
        let mut on = self.topics(&one.on)?;
        on.confirm = self.confirmation(one.confirm.as_ref().unwrap_or(confirm))?;
        Ok(Pattern {
            on,
            text: self.words(&one.text, "text")?,
            not: not.map(|not| self.words(not, "not")).transpose()?,
            exit: one.exit,
            confidence: self.share(one.confidence.as_ref(), confidence)?,
        })
    }

    fn runbook(&mut self, entry: Entry) -> Result<Runbook, RunbookError> {
        if entry.title.get_ref().trim().is_empty() {
            let at = entry.title.span().start;
            return Err(self.fault(at, "`title`: expected a line of text".into()));
        }
        let confidence = self.share(entry.confidence.as_ref(), 0.9)?;
        let patterns = entry.r#match.into_iter();
        let patterns = patterns.map(|one| self.pattern(one, confidence, &entry.confirm));
        let patterns = patterns.collect::<Result<_, _>>()?;
        let id = entry.id.into_inner();
        Ok(Runbook {
            cause: entry.cause.unwrap_or_else(|| id.clone()).into(),
            id: id.into(),
            title: entry.title.into_inner(),
            why: entry.why,
            applies: entry.applies.into_iter().map(Into::into).collect(),
            confidence,
            object: entry.object,
            symptom: entry.symptom,
            elsewhere: entry.elsewhere,
            via: match entry.via {
                ViaWord::Git => Via::Git,
                ViaWord::Ansible => Via::Ansible,
                ViaWord::BreakGlass => Via::BreakGlass,
            },
            fix: entry.fix,
            glass: entry.glass,
            verify: entry.verify,
            patterns,
            seen: entry.seen,
            source: entry.source,
            file: self.file.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundled_files_are_sound() {
        let all = bundled_runbooks().unwrap();
        for runbook in &all {
            assert!(!runbook.fix.is_empty(), "{} has no fix", runbook.id);
            for pattern in &runbook.patterns {
                let all = std::iter::once(&pattern.text).chain(&pattern.not);
                for one in all {
                    assert!(one.get().is_some(), "{}: {}", runbook.id, one.text());
                }
            }
        }
        assert!(all.len() >= 120, "{} runbooks", all.len());
    }

    #[test]
    fn errors_name_the_line_and_what_was_expected() {
        let good = "[[runbook]]\nid = \"a\"\ntitle = \"t\"\nwhy = \"w\"\nfix = [\"f\"]\n";
        assert_eq!(parse_runbooks("r.toml", good).unwrap().len(), 1);
        for (text, line, word) in [
            (
                format!("{good}[[runbook.match]]\non = \"log:app\"\ntext = \"(\"\n"),
                8,
                "regular expression",
            ),
            (
                format!("{good}[[runbook.match]]\non = \"event:X|log:apps\"\ntext = \"x\"\n"),
                7,
                "log:app, log:driver",
            ),
            (
                format!("{good}[[runbook.match]]\non = \"evnt:Failed\"\ntext = \"x\"\n"),
                7,
                "condition",
            ),
            (format!("{good}confidence = 2.0\n"), 6, "0 to 1"),
            (
                format!(
                    "{good}[[runbook.match]]\non = \"sync\"\ntext = \"x\"\nconfirm = {{ colour = \"red\" }}\n"
                ),
                9,
                "volume_type",
            ),
            (format!("{good}{good}"), 7, "already defined"),
            (format!("{good}titel = \"x\"\n"), 6, "titel"),
        ] {
            let error = parse_runbooks("r.toml", &text).unwrap_err();
            assert_eq!(error.line, line, "{error}");
            assert!(error.to_string().contains(word), "{error}");
        }
    }
}
