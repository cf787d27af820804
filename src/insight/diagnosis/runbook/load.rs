//! Parses runbook files, both bundled and user-defined.

use std::{collections::BTreeMap, fmt::Display};

use regex::Regex;
use serde::Deserialize;
use toml::Spanned;

use crate::insight::diagnosis::{
    LazyRegex, Pattern, Runbook, Topics, Via,
    runbook::{
        LOG_TOPICS,
        confirm::{self, Confirmation},
        edit::DeclaredEdit,
        premise::{Condition, Premise},
        statement::{LOSES, Statement},
        step_entry::{ConditionTable, StepEntry},
        template::is_placeholder,
    },
};

/// The bundled runbook files, joined by `build.rs`.
const BUNDLED: &str = include_str!(concat!(env!("OUT_DIR"), "/runbooks.toml"));
/// The file name reported for the bundled runbooks.
const BUNDLED_FILE: &str = "bundled";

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

/// An invalid regex in a runbook.
#[derive(Debug, thiserror::Error)]
enum RegexError {
    #[error(transparent)]
    Syntax(#[from] Box<regex_syntax::Error>),
    #[error(transparent)]
    Compile(#[from] regex::Error),
    /// One regex of a list is invalid.
    #[error("`{text}`: {source}")]
    Alternative { text: String, source: Box<Self> },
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
    via: RawVia,
    fix: Vec<StepEntry>,
    #[serde(default)]
    glass: Vec<StepEntry>,
    #[serde(default)]
    verify: Vec<String>,
    #[serde(default)]
    seen: Vec<String>,
    #[serde(default)]
    source: String,
    #[serde(default)]
    confirm: ConditionTable,
    #[serde(default)]
    when: ConditionTable,
    #[serde(default)]
    unless: ConditionTable,
    #[serde(default)]
    r#match: Vec<Match>,
    #[serde(default)]
    edit: Vec<Spanned<DeclaredEdit>>,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum RawVia {
    #[default]
    Git,
    Ansible,
    BreakGlass,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Match {
    on: Spanned<String>,
    text: Spanned<RawPattern>,
    not: Option<Spanned<RawPattern>>,
    #[serde(default)]
    exit: Vec<i32>,
    confidence: Option<Spanned<f64>>,
    confirm: Option<ConditionTable>,
    #[serde(default)]
    when: ConditionTable,
    #[serde(default)]
    unless: ConditionTable,
}

/// A regex, or a list of regexes of which one must match, ignoring case.
#[derive(Deserialize)]
#[serde(untagged)]
enum RawPattern {
    One(String),
    Any(Vec<String>),
}

impl RawPattern {
    /// Combines the alternatives into one regex.
    fn combined(&self) -> String {
        match self {
            Self::One(text) => text.clone(),
            Self::Any(texts) => format!("(?i){}", texts.join("|")),
        }
    }

    /// Validates each regex and their combination.
    fn check(&self) -> Result<(), RegexError> {
        if let Self::Any(texts) = self {
            for text in texts {
                check(text).map_err(|source| RegexError::Alternative {
                    text: text.clone(),
                    source: Box::new(source),
                })?;
            }
        }
        check(&self.combined())
    }
}

/// Returns the bundled runbooks.
///
/// # Errors
/// Returns an error if the bundled files are invalid, which the tests rule out.
pub fn bundled_runbooks() -> Result<Vec<Runbook>, RunbookError> {
    // One at a time, because the tree of all of them takes megabytes.
    let starts = memchr::memmem::find_iter(BUNDLED.as_bytes(), "\n[[runbook]]\n");
    let mut all = Vec::new();
    let mut topics = BTreeMap::new();
    let mut from = 0;
    for to in starts.chain([BUNDLED.len()]) {
        let text = &BUNDLED[std::mem::replace(&mut from, to)..to];
        all.extend(parse(BUNDLED_FILE, text, true, &mut topics)?);
    }
    Ok(all)
}

/// Parses one runbook file.
///
/// # Errors
/// Returns a [`RunbookError`] with the line and what was expected there.
pub fn parse_runbooks(file: &str, text: &str) -> Result<Vec<Runbook>, RunbookError> {
    parse(file, text, false, &mut BTreeMap::new())
}

fn parse(
    file: &str,
    text: &str,
    is_bundled: bool,
    topics: &mut BTreeMap<String, Topics>,
) -> Result<Vec<Runbook>, RunbookError> {
    let mut reader = Reader {
        file,
        text,
        is_bundled,
        topics,
    };
    let tree = crate::text::toml_tree::parse(text).map(toml::de::Deserializer::from);
    let parsed = tree.and_then(File::deserialize).map_err(|error| {
        let offset = error.span().map_or(0, |span| span.start);
        reader.error_at(offset, error.message().trim_end().replace('\n', "; "))
    })?;
    let mut seen_ids: BTreeMap<String, usize> = BTreeMap::new();
    let mut out = Vec::with_capacity(parsed.runbook.len());
    for entry in parsed.runbook {
        let id = entry.id.get_ref();
        let offset = entry.id.span().start;
        if let Some(before) = seen_ids.insert(id.clone(), offset) {
            let line = reader.line(before);
            let message =
                format!("`id`: `{id}` is already defined on line {line}: expected a unique id");
            return Err(reader.error_at(offset, message));
        }
        out.push(reader.runbook(entry)?);
    }
    Ok(out)
}

/// Validates a regex.
fn check(text: &str) -> Result<(), RegexError> {
    regex_syntax::parse(text).map_err(Box::new)?;
    // Only a counted repetition can make a short regex too large. Compiling every regex would slow
    // down startup.
    if text.contains('{') {
        Regex::new(text)?;
    }
    Ok(())
}

/// The prefixes of signal topics.
const TOPIC_PREFIXES: [&str; 13] = [
    "app",
    "condition",
    "ended",
    "event",
    "health",
    "importer-ended",
    "log",
    "migration",
    "pod",
    "pve",
    "status",
    "sync",
    "waiting",
];

/// Returns an error message if it is clear that no signal can have this topic.
fn unknown_topic_error(topic: &str) -> Option<String> {
    let (family, _) = topic.split_once(':')?;
    let is_word = family.bytes().all(|c| c.is_ascii_lowercase() || c == b'-');
    let (name, known) = if is_word && !TOPIC_PREFIXES.contains(&family) {
        (family, &TOPIC_PREFIXES[..])
    } else {
        if family != "log" {
            return None;
        }
        let topics = Topics::new(topic).ok()?;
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
    is_bundled: bool,
    /// Cache of compiled topic regexes. A file repeats the same few many times.
    topics: &'a mut BTreeMap<String, Topics>,
}

impl Reader<'_> {
    /// Returns the line number of a byte offset, starting at 1.
    fn line(&self, offset: usize) -> usize {
        let before = self.text.get(..offset).unwrap_or(self.text);
        before.matches('\n').count() + 1
    }

    fn error_at(&self, offset: usize, message: String) -> RunbookError {
        RunbookError {
            file: self.file.into(),
            line: self.line(offset),
            why: message,
        }
    }

    fn invalid_regex(&self, offset: usize, field: &str, err: &impl Display) -> RunbookError {
        let err = err.to_string().replace('\n', " ");
        self.error_at(
            offset,
            format!("`{field}`: expected a regular expression: {err}"),
        )
    }

    /// Validates a confidence, or returns `default` if none is given.
    fn confidence(&self, value: Option<&Spanned<f64>>, default: f64) -> Result<f64, RunbookError> {
        let Some(value) = value else {
            return Ok(default);
        };
        let given = *value.get_ref();
        if (0.0..=1.0).contains(&given) {
            return Ok(given);
        }
        let message = format!("`confidence`: {given} is out of range: expected 0 to 1");
        Err(self.error_at(value.span().start, message))
    }

    fn topics(&mut self, on: &Spanned<String>) -> Result<Topics, RunbookError> {
        if let Some(cached) = self.topics.get(on.get_ref()) {
            return Ok(cached.clone());
        }
        let topics = Topics::new(on.get_ref())
            .map_err(|err| self.invalid_regex(on.span().start, "on", &err))?;
        if let Some(message) = on.get_ref().split('|').find_map(unknown_topic_error) {
            return Err(self.error_at(on.span().start, message));
        }
        self.topics.insert(on.get_ref().clone(), topics.clone());
        Ok(topics)
    }

    fn regex(&self, regex: &Spanned<RawPattern>, field: &str) -> Result<LazyRegex, RunbookError> {
        if !self.is_bundled {
            let checked = regex.get_ref().check();
            checked.map_err(|err| self.invalid_regex(regex.span().start, field, &err))?;
        }
        Ok(LazyRegex::new(regex.get_ref().combined()))
    }

    fn conditions(&self, table: &ConditionTable) -> Result<Vec<Condition>, RunbookError> {
        let condition = |(fact, text): (&String, &Spanned<String>)| {
            let offset = text.span().start;
            if !confirm::is_fact(fact) && !is_placeholder(fact) {
                let message = format!("`{fact}`: expected the name of a fact or a placeholder");
                return Err(self.error_at(offset, message));
            }
            if !self.is_bundled {
                check(text.get_ref()).map_err(|err| self.invalid_regex(offset, fact, &err))?;
            }
            Ok(Condition::new(fact, text.get_ref()))
        };
        table.iter().map(condition).collect()
    }

    /// Reads a `confirm` table, which cannot name a placeholder.
    fn confirming(&self, table: &ConditionTable) -> Result<Vec<Condition>, RunbookError> {
        if let Some((fact, text)) = table.iter().find(|(fact, _)| !confirm::is_fact(fact)) {
            let known = confirm::FACT_NAMES.join(", ");
            let message = format!(
                "`confirm`: unknown fact `{fact}`: expected a dotted path or one of {known}"
            );
            return Err(self.error_at(text.span().start, message));
        }
        self.conditions(table)
    }

    fn premise(
        &self,
        when: &ConditionTable,
        unless: &ConditionTable,
    ) -> Result<Premise, RunbookError> {
        Ok(Premise {
            when: self.conditions(when)?,
            unless: self.conditions(unless)?,
        })
    }

    fn steps(&self, entries: Vec<StepEntry>) -> Result<Vec<Statement>, RunbookError> {
        let mut steps = Vec::with_capacity(entries.len());
        for StepEntry(step) in entries {
            let loses = step.loses.map(|data| format!("{LOSES} {data}"));
            let exposes = step.exposes.map(|access| format!("exposes {access}"));
            steps.push(Statement {
                premise: self.premise(&step.when, &step.unless)?,
                text: step.text,
                risks: loses.into_iter().chain(exposes).collect(),
            });
        }
        Ok(steps)
    }

    /// Builds a pattern. `confidence` and `confirm` are the runbook's defaults, and `shared` is its
    /// premise.
    fn pattern(
        &mut self,
        entry: Match,
        confidence: f64,
        confirm: &ConditionTable,
        shared: &Premise,
    ) -> Result<Pattern, RunbookError> {
        let not = entry.not.as_ref();
        let on = self.topics(&entry.on)?;
        let mut premise = self.premise(&entry.when, &entry.unless)?;
        premise.when.extend_from_slice(&shared.when);
        premise.unless.extend_from_slice(&shared.unless);
        let confirm = Confirmation {
            premise,
            conditions: self.confirming(entry.confirm.as_ref().unwrap_or(confirm))?,
        };
        Ok(Pattern {
            on,
            confirm,
            text: self.regex(&entry.text, "text")?,
            not: not.map(|not| self.regex(not, "not")).transpose()?,
            exit: entry.exit,
            confidence: self.confidence(entry.confidence.as_ref(), confidence)?,
        })
    }

    fn edit(&self, edit: Spanned<DeclaredEdit>) -> Result<DeclaredEdit, RunbookError> {
        match edit.get_ref().check() {
            Ok(()) => Ok(edit.into_inner()),
            Err(error) => Err(self.error_at(edit.span().start, error.to_string())),
        }
    }

    fn runbook(&mut self, entry: Entry) -> Result<Runbook, RunbookError> {
        let edits = entry.edit.into_iter().map(|edit| self.edit(edit));
        let edits = edits.collect::<Result<_, _>>()?;
        if entry.title.get_ref().trim().is_empty() {
            let offset = entry.title.span().start;
            return Err(self.error_at(offset, "`title`: expected a line of text".into()));
        }
        let confidence = self.confidence(entry.confidence.as_ref(), 0.9)?;
        let premise = self.premise(&entry.when, &entry.unless)?;
        let patterns = entry.r#match.into_iter();
        let patterns =
            patterns.map(|pattern| self.pattern(pattern, confidence, &entry.confirm, &premise));
        let patterns = patterns.collect::<Result<_, _>>()?;
        let id = entry.id.into_inner();
        Ok(Runbook {
            cause: entry.cause.unwrap_or_else(|| id.clone()).into(),
            id: id.into(),
            title: entry.title.into_inner(),
            why: Statement {
                text: entry.why,
                premise,
                risks: Vec::new(),
            },
            applies: entry.applies.into_iter().map(Into::into).collect(),
            object: entry.object,
            symptom: entry.symptom,
            elsewhere: entry.elsewhere,
            via: match entry.via {
                RawVia::Git => Via::Git,
                RawVia::Ansible => Via::Ansible,
                RawVia::BreakGlass => Via::BreakGlass,
            },
            fix: self.steps(entry.fix)?,
            glass: self.steps(entry.glass)?,
            verify: entry.verify,
            patterns,
            edits,
            seen: entry.seen,
            source: entry.source,
            file: self.file.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::{diagnosis::confidence, incidents::says_why};

    #[test]
    fn bundled_runbooks_are_valid() {
        let all = bundled_runbooks().unwrap();
        for runbook in &all {
            let is_unknown = !says_why(&runbook.cause, confidence::POSSIBLE);
            assert!(
                is_unknown || !runbook.fix.is_empty(),
                "{} has no fix",
                runbook.id
            );
            for pattern in &runbook.patterns {
                let all = std::iter::once(&pattern.text).chain(&pattern.not);
                for regex in all {
                    assert!(regex.get().is_some(), "{}: {}", runbook.id, regex.text());
                }
            }
        }
        // Only the whole text shows an id that occurs twice.
        let whole = parse(BUNDLED_FILE, BUNDLED, true, &mut BTreeMap::new());
        assert_eq!(whole.unwrap().len(), all.len());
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
            (
                format!("{good}[[runbook.edit]]\npath = \"a\"\nreason = \"r\"\n"),
                6,
                "exactly one",
            ),
            (
                format!("{good}[[runbook.edit]]\npath = \"a[\"\nset = 1\nreason = \"r\"\n"),
                6,
                "`path`",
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
