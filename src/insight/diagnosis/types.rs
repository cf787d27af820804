//! The result of a diagnosis, in the form that `diagnose -o json` prints.

use serde::{Serialize, Serializer, ser::SerializeStruct};

use crate::domain::{LogKey, ObjectRef, Text};

/// The result of diagnosing an object: what is wrong with it, why, and how to fix it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Diagnosis {
    /// The object that was diagnosed.
    #[serde(serialize_with = "reference")]
    pub subject: ObjectRef,
    /// A short description of its state, such as `Pending for 14m`.
    pub state: String,
    /// Whether something is broken. False for healthy objects and for those that are waiting as
    /// designed.
    pub fault: bool,
    /// Whether the subject is not broken, but not yet healthy: a workload whose pods are still starting,
    /// or an object that has waited for an unknown time, in a dump without a clock.
    #[serde(skip)]
    pub on_its_way: bool,
    /// Possible causes, most likely first.
    pub causes: Vec<Cause>,
    /// The checks that were run, and their results.
    pub checks: Vec<Check>,
    /// Logs that would help but are not fetched yet.
    #[serde(skip)]
    pub wanted: Vec<LogKey>,
}

/// One possible cause.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Cause {
    /// Id of the cause.
    pub id: Text,
    /// One-line title with the actual object names.
    pub title: String,
    /// Confidence, from 0 to 1.
    pub confidence: f64,
    /// The object to fix, which is often not the subject.
    #[serde(serialize_with = "reference")]
    pub object: ObjectRef,
    /// Evidence, strongest first.
    pub evidence: Vec<Evidence>,
    /// The suggested fix.
    pub fix: Fix,
    /// Explanation of how the cause produces the symptoms.
    pub why: String,
    /// Id of the runbook that it comes from.
    pub runbook: Text,
    /// Previous occurrences: the runbook's own record, then lines from PROGRESS.md and the journal.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<String>,
}

/// The source of a piece of evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// An event.
    Event,
    /// A line of a container's log.
    Log,
    /// A field of an object.
    Object,
    /// A probe of a configured endpoint.
    Probe,
}

/// A piece of evidence, quoted as it was found.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Evidence {
    /// The type of source.
    pub from: Origin,
    /// The event, field or log, such as `Pod media/sonarr-0 FailedMount`.
    #[serde(rename = "ref")]
    pub reference: String,
    /// The verbatim text. It may contain control characters, so sanitize it before display.
    pub quote: String,
    /// Whether it supports the cause. If false, it is counter-evidence.
    pub supports: bool,
    /// The lines of its log around the quote. At most one quote of a cause has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub context: Option<Box<LogContext>>,
    /// The matching phrase in the quote, as byte positions.
    #[serde(skip)]
    pub telling: Option<(usize, usize)>,
    /// The object on which it was found.
    #[serde(skip)]
    pub object: ObjectRef,
    /// The log in which it was found.
    #[serde(skip)]
    pub log: Option<LogKey>,
}

/// The lines on either side of a quote from a log. Sanitize them before display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LogContext {
    /// The lines above the quote.
    pub before: Vec<String>,
    /// The lines below it.
    pub after: Vec<String>,
}

impl Evidence {
    /// Returns the lines of a quote that has a context, each with whether it is part of the quote.
    pub(crate) fn block(&self) -> Option<impl Iterator<Item = (&str, bool)>> {
        let LogContext { before, after } = self.context.as_deref()?;
        let [before, after] =
            [before, after].map(|lines| lines.iter().map(|line| (&**line, false)));
        let own = self.quote.lines().map(|line| (line, true));
        Some(before.chain(own).chain(after))
    }

    /// Whether its context has the line that another quote starts with.
    fn has_beside(&self, other: &Self) -> bool {
        let mut lines = self.block().into_iter().flatten();
        let first = other.quote.lines().next();
        self.object == other.object
            && other.log.is_some()
            && other.context.is_none()
            && lines.any(|(line, is_own)| !is_own && first == Some(line))
    }

    /// Whether it has the long message of another quote. A controller repeats one error in its status,
    /// its conditions and its events, each time with other words around it.
    fn has_message_of(&self, other: &Self) -> bool {
        const LONG: usize = 400;
        const WORDS_AROUND: usize = 160;
        let length = other.quote.len();
        self.object == other.object
            && other.log.is_none()
            && length > LONG
            && (other.quote.get(WORDS_AROUND..length - WORDS_AROUND / 4))
                .is_some_and(|middle| self.quote.contains(middle))
    }

    /// Returns the prefix to display, so that counter-evidence is never mistaken for supporting
    /// evidence.
    pub const fn side(&self) -> &'static str {
        if self.supports {
            ""
        } else {
            "counter-evidence: "
        }
    }

    /// Returns the quote for display on its own. A bare `true` or `0` is prefixed with its field,
    /// without which it means nothing.
    pub fn alone(&self) -> String {
        let is_bare = self.quote.parse::<bool>().is_ok() || self.quote.parse::<i64>().is_ok();
        match self.reference.strip_prefix(&format!("{} ", self.object)) {
            Some(path) if is_bare => format!("{path}: {}", self.quote),
            _ => self.quote.clone(),
        }
    }
}

/// The preferred way to apply a fix.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Via {
    /// A Git commit.
    #[default]
    Git,
    /// An Ansible playbook, for resources outside the cluster.
    Ansible,
    /// A manual change.
    BreakGlass,
}

/// The suggested fix for a cause.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Fix {
    /// One-line summary.
    pub summary: String,
    /// Steps with the actual object names. Those that start with `Break-glass:` change the cluster
    /// manually.
    pub steps: Vec<String>,
    /// Commands that verify the fix.
    pub verify: Vec<String>,
    /// The preferred way to apply the fix.
    pub via: Via,
    /// The Application that deploys the manifest to change, if the fix is a commit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub app: Option<String>,
    /// The path in Git that this Application renders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
}

impl Fix {
    /// Says where in Git it belongs, to follow the name of its object. Empty if that is not known.
    pub(crate) fn place_in_git(&self) -> String {
        match (&self.app, &self.path) {
            (Some(app), Some(path)) if !path.is_empty() => {
                format!(", in Git under {path} (Application {app})")
            }
            _ => String::new(),
        }
    }
}

/// Result of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum CheckResult {
    /// The check passed.
    Pass,
    /// The check failed.
    Fail,
    /// The result could not be determined.
    Unknown,
    /// The check was not run.
    Skipped,
}

/// A check that was run, or could not be.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Check {
    /// Description of the check.
    pub title: String,
    /// The result.
    pub result: CheckResult,
    /// Details, or the reason that the check could not be run.
    pub detail: String,
}

impl Check {
    /// Creates a check.
    pub fn new(title: impl Into<String>, result: CheckResult, detail: impl Into<String>) -> Self {
        Self {
            title: title.into(),
            result,
            detail: detail.into(),
        }
    }
}

impl Cause {
    /// Returns the evidence without what another piece of it shows already.
    pub(crate) fn shown_evidence(&self) -> impl Iterator<Item = &Evidence> {
        let all = &self.evidence;
        let is_new = |(at, item): &(usize, &Evidence)| {
            !all.iter().any(|other| other.has_beside(item))
                && !all[..*at]
                    .iter()
                    .any(|earlier| earlier.has_message_of(item))
        };
        all.iter().enumerate().filter(is_new).map(|(_, item)| item)
    }

    /// Returns the text used to search past records for this cause: its id, title, object and first
    /// evidence.
    pub fn telling(&self) -> String {
        let mut text = format!("{} {} {}", self.id, self.title, self.object);
        for evidence in self.evidence.iter().take(2) {
            text.push(' ');
            text.push_str(&evidence.quote);
        }
        text
    }
}

impl Diagnosis {
    /// Returns the most likely cause.
    pub fn first(&self) -> Option<&Cause> {
        self.causes.first()
    }
}

/// Serializes an object as `{"kind", "namespace", "name"}`.
pub(crate) fn reference<S: Serializer>(
    object: &ObjectRef,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut out = serializer.serialize_struct("ObjectRef", 3)?;
    out.serialize_field("kind", &*object.kind)?;
    out.serialize_field("namespace", &*object.key.namespace)?;
    out.serialize_field("name", &*object.key.name)?;
    out.end()
}
