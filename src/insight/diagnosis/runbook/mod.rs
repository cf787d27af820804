//! Runbooks: diagnosis rules defined as data, with patterns to match, an explanation and a fix.

pub(crate) mod command;
pub(crate) mod confirm;
pub(crate) mod edit;
pub(crate) mod lazy_regex;
pub(crate) mod load;
pub(crate) mod prefilter;
pub(crate) mod premise;
pub(crate) mod statement;
mod step_entry;
pub(crate) mod template;
pub(crate) mod topics;

use std::collections::BTreeMap;

use crate::{
    domain::Text,
    insight::diagnosis::{LazyRegex, Topics, Via},
};
use confirm::Confirmation;
use edit::DeclaredEdit;
use prefilter::Prefilter;
use statement::Statement;
use template::Facts;

/// A runbook: the patterns that identify a cause, and the steps to fix it.
#[derive(Clone, Debug, Default)]
pub struct Runbook {
    /// Unique id. A later runbook with the same id replaces this one.
    pub id: Text,
    /// Id of the cause that it diagnoses.
    pub cause: Text,
    /// One-line title with placeholders.
    pub title: String,
    /// Explanation of how the cause produces the symptoms. Its premise is that of the cause.
    pub why: Statement,
    /// Kinds that it applies to; empty means all.
    pub applies: Vec<Text>,
    /// The object to fix, as `Kind/namespace/name` with placeholders. If empty, the object on which
    /// the signal was found.
    pub object: String,
    /// Whether it describes a symptom, which ranks below a deeper cause.
    pub symptom: bool,
    /// Whether the fix lies outside the Application's manifests.
    pub elsewhere: bool,
    /// The preferred way to apply the fix.
    pub via: Via,
    /// Steps of the preferred fix.
    pub fix: Vec<Statement>,
    /// Manual break-glass steps, for emergencies.
    pub glass: Vec<Statement>,
    /// Commands that verify the fix.
    pub verify: Vec<String>,
    /// Patterns that identify the cause.
    pub patterns: Vec<Pattern>,
    /// The edits that fix the cause.
    pub(crate) edits: Vec<DeclaredEdit>,
    /// Previous occurrences.
    pub seen: Vec<String>,
    /// The source of this knowledge.
    pub source: String,
    /// The file that it was read from.
    pub file: Text,
}

/// A runbook pattern. Every part that is given must match.
#[derive(Clone, Debug)]
pub struct Pattern {
    /// Signal topics, such as `event:FailedMount`, `waiting:ErrImagePull` or `log`.
    pub on: Topics,
    /// Regex that the signal's text must match.
    pub text: LazyRegex,
    /// Optional regex that the signal's text must not match.
    pub not: Option<LazyRegex>,
    /// Exit codes of the container; empty means any.
    pub exit: Vec<i32>,
    /// Confidence of a match of this pattern; the runbook's unless overridden.
    pub confidence: f64,
    /// Conditions that the objects must meet for a match to be confirmed.
    pub(crate) confirm: Confirmation,
}

/// Topics of log lines, by the type of program that wrote the log.
pub const LOG_TOPICS: [&str; 4] = ["log:app", "log:driver", "log:importer", "log:argocd"];

/// All runbooks, ready to be matched against signals.
#[derive(Debug, Default)]
pub struct Runbooks {
    all: Vec<Runbook>,
    by_id: BTreeMap<Text, usize>,
    /// Runbook index and pattern index of each regex in the prefilter.
    indices: Vec<(usize, usize)>,
    /// Whether each pattern applies to log lines.
    applies_to_logs: Vec<bool>,
    prefilter: Prefilter,
}

/// A pattern that matches a signal.
#[derive(Clone, Debug)]
pub struct Hit<'r> {
    /// The runbook.
    pub runbook: &'r Runbook,
    /// Confidence of the matching pattern.
    pub confidence: f64,
    /// The matching phrase, as byte positions in the text.
    pub telling: (usize, usize),
    /// Named captures.
    pub facts: Facts,
}

impl Runbooks {
    /// Builds the set. A later runbook replaces an earlier one with the same id.
    pub fn new(runbooks: Vec<Runbook>) -> Self {
        let mut out = Self::default();
        out.all.reserve_exact(runbooks.len());
        for runbook in runbooks {
            if let Some(index) = out.by_id.get(&runbook.id) {
                out.all[*index] = runbook;
            } else {
                out.by_id.insert(runbook.id.clone(), out.all.len());
                out.all.push(runbook);
            }
        }
        let mut texts = Vec::new();
        for (index, runbook) in out.all.iter().enumerate() {
            for (nth, pattern) in runbook.patterns.iter().enumerate() {
                let applies_to_logs = LOG_TOPICS.iter().any(|topic| pattern.on.has(topic));
                out.applies_to_logs.push(applies_to_logs);
                out.indices.push((index, nth));
                texts.push(pattern.text.text().to_owned());
            }
        }
        out.prefilter = Prefilter::new(texts);
        out
    }

    /// Returns the edits that the runbook with this id declares.
    pub(crate) fn edits(&self, id: &str) -> &[DeclaredEdit] {
        self.get(id).map_or(&[], |runbook| &runbook.edits)
    }

    /// Does the work that the first match would otherwise begin with.
    pub(crate) fn prepare(&self) {
        self.prefilter.prepare();
    }

    /// Frees the memory that the patterns search in, several megabytes after a scan of many logs.
    pub(crate) fn release_scratch(&self) {
        for pattern in self.all.iter().flat_map(|runbook| &runbook.patterns) {
            pattern.text.release_scratch();
            pattern.not.iter().for_each(LazyRegex::release_scratch);
        }
    }

    /// Iterates over all runbooks in file order.
    pub fn iter(&self) -> impl Iterator<Item = &Runbook> {
        self.all.iter()
    }

    /// Returns the runbook with this id.
    pub fn get(&self, id: &str) -> Option<&Runbook> {
        self.by_id.get(id).map(|index| &self.all[*index])
    }

    /// Returns the patterns that match a signal's topic, text and exit code.
    pub fn hits(&self, topic: &str, text: &str, exit: Option<i32>) -> Vec<Hit<'_>> {
        self.proposals(topic, text, exit)
            .map(|(hit, _)| hit)
            .collect()
    }

    /// Like [`Self::hits`], but also returns the conditions that confirm each match.
    pub(crate) fn proposals(
        &self,
        topic: &str,
        text: &str,
        exit: Option<i32>,
    ) -> impl Iterator<Item = (Hit<'_>, &Confirmation)> {
        self.prefilter
            .passing(text)
            .into_iter()
            .filter_map(move |nth| {
                Some((
                    self.hit(nth, topic, text, exit)?,
                    &self.pattern(nth).confirm,
                ))
            })
    }

    /// Whether the text of any log pattern matches a line.
    pub(crate) fn matches_log(&self, line: &str) -> bool {
        let mut passing = self
            .prefilter
            .passing(line)
            .into_iter()
            .filter(|nth| self.applies_to_logs[*nth]);
        passing.any(|nth| self.pattern(nth).text.is_match(line))
    }

    fn pattern(&self, nth: usize) -> &Pattern {
        let (runbook, pattern) = self.indices[nth];
        &self.all[runbook].patterns[pattern]
    }

    /// Like [`Self::hits`], for one log line.
    pub fn log_hits(&self, topic: &str, line: &str, exit: Option<i32>) -> Vec<Hit<'_>> {
        self.prefilter
            .passing(line)
            .into_iter()
            .filter(|nth| self.applies_to_logs[*nth])
            .filter_map(|nth| self.hit(nth, topic, line, exit))
            .collect()
    }

    fn hit(&self, nth: usize, topic: &str, text: &str, exit: Option<i32>) -> Option<Hit<'_>> {
        let (index, pattern) = self.indices[nth];
        let runbook = &self.all[index];
        let pattern = &runbook.patterns[pattern];
        if !pattern.on.has(topic) {
            return None;
        }
        if !pattern.exit.is_empty() && !exit.is_some_and(|code| pattern.exit.contains(&code)) {
            return None;
        }
        let (telling, facts) = pattern.text.find(text)?;
        if pattern.not.as_ref().is_some_and(|not| not.is_match(text)) {
            return None;
        }
        Some(Hit {
            runbook,
            confidence: pattern.confidence,
            telling,
            facts,
        })
    }
}
