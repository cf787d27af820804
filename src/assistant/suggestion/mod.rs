//! The question to a language model about one fault, and its answer with every claim marked by what
//! a check found. A suggestion is never a diagnosis: it has no confidence and no severity.

mod answer;
mod check;
mod question;

use serde::{Serialize, Serializer};

pub(crate) use self::{
    answer::{Answer, AnswerError, AnsweredEdit, ReadRequest, Reading, answer_schema},
    check::{check_quote, find_object},
    question::{MAX_READS_PER_ROUND, Question, follow_up},
};
use crate::domain::{ObjectRef, edit::Proposal};

/// The heading under which a suggestion is always shown.
pub(crate) const LABEL: &str = "The model's suggestion";

/// A model's answer, after the checks. Its texts are the model's own, so clean them before display.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Suggestion {
    /// The object that the question was about.
    #[serde(serialize_with = "short")]
    pub subject: ObjectRef,
    /// The name of the model, or the program that answered.
    pub model: String,
    /// The cause in one sentence.
    pub cause: String,
    /// How the cause leads to the symptom. It may be empty.
    pub explanation: String,
    /// The object at which the model puts the fault.
    pub object: NamedObject,
    pub quotes: Vec<Quote>,
    pub steps: Vec<SuggestedStep>,
    pub edits: Vec<Edit>,
    /// The program's own remarks, such as what else was read for the model.
    pub notes: Vec<String>,
}

impl Suggestion {
    /// Returns one sentence for each kind of claim that failed its check.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let missing = self.quotes.iter().filter(|quote| !quote.is_found()).count();
        match (missing, self.quotes.len()) {
            (_, 0) => warnings.push("The model quotes no evidence.".into()),
            (0, _) => {}
            (missing, all) => {
                warnings.push(format!("Quotes not in the evidence: {missing} of {all}."));
            }
        }
        if matches!(self.object.status, ObjectStatus::Absent) {
            warnings.push("The object that the model names does not exist.".into());
        }
        let is_rejected = |edit: &Edit| matches!(edit.status, EditStatus::Rejected { .. });
        if self.edits.iter().any(is_rejected) {
            warnings.push("An edit failed the checks.".into());
        }
        warnings
    }
}

fn short<S: Serializer>(object: &ObjectRef, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&object.short())
}

/// An object that a model names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct NamedObject {
    /// As `kind/namespace/name`, or as the model wrote it if that is no reference.
    pub name: String,
    #[serde(skip)]
    pub reference: Option<ObjectRef>,
    #[serde(flatten)]
    pub status: ObjectStatus,
}

/// Whether a named object exists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub(crate) enum ObjectStatus {
    Exists,
    Absent,
    /// Nothing is known about it.
    NotChecked {
        reason: String,
    },
}

impl ObjectStatus {
    pub(crate) fn label(&self) -> String {
        match self {
            Self::Exists => "exists".into(),
            Self::Absent => "does not exist".into(),
            Self::NotChecked { reason } => format!("not known to exist: {reason}"),
        }
    }
}

/// Text that a model attributes to a piece of the evidence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Quote {
    /// The ID of the piece that has the text, or else the ID that the model gave.
    pub id: String,
    pub text: String,
    #[serde(flatten)]
    pub status: QuoteStatus,
}

impl Quote {
    /// Whether the evidence has the text.
    pub(crate) const fn is_found(&self) -> bool {
        !matches!(self.status, QuoteStatus::NotFound)
    }
}

/// Where a quote was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub(crate) enum QuoteStatus {
    Found,
    /// In another piece than the one that the model cited.
    FoundElsewhere {
        cited: String,
    },
    NotFound,
}

impl QuoteStatus {
    pub(crate) fn label(&self) -> String {
        match self {
            Self::Found => "in the evidence".into(),
            Self::FoundElsewhere { cited } => format!("in the evidence, but cited as {cited}"),
            Self::NotFound => "not in the evidence".into(),
        }
    }
}

/// One thing to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct SuggestedStep {
    pub text: String,
    pub command: Option<Command>,
}

/// A command line with the gate's classification. Nothing runs it but the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Command {
    pub line: String,
    pub risk: Risk,
    /// The gate's reason.
    pub reason: String,
}

impl Command {
    pub(crate) fn label(&self) -> String {
        match self.risk {
            Risk::ReadOnly => "changes nothing".into(),
            Risk::Change => format!("may change something: {}", self.reason),
            Risk::Destructive => format!("destructive: {}", self.reason),
        }
    }
}

/// What a command can do, according to the gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Risk {
    ReadOnly,
    /// It changes something, or the gate cannot tell.
    Change,
    Destructive,
}

/// The edits to the manifest of one object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Edit {
    /// The object, as `kind/namespace/name`.
    pub object: String,
    /// Each change in words, such as `set spec.replicas to 2`.
    pub changes: Vec<String>,
    /// The input of the fix screen, unless the edit was rejected.
    #[serde(skip)]
    pub proposal: Option<Proposal>,
    #[serde(flatten)]
    pub status: EditStatus,
}

/// The result of the checks of `fix`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub(crate) enum EditStatus {
    /// There is a patch, and no check failed.
    Passed {
        diff: String,
        /// A line for each check, note and blocker.
        checks: Vec<String>,
        /// The names of the checks that did not run.
        not_run: Vec<String>,
    },
    /// The checks could not run, for example because there is no checkout.
    NotChecked {
        reason: String,
    },
    Rejected {
        reason: String,
    },
}

impl EditStatus {
    pub(crate) fn label(&self) -> String {
        match self {
            Self::Passed { not_run, .. } if not_run.is_empty() => "no check of `fix` failed".into(),
            Self::Passed { not_run, .. } => {
                format!("checked in part; not run: {}", not_run.join(", "))
            }
            Self::NotChecked { reason } => format!("not checked: {reason}"),
            Self::Rejected { reason } => format!("rejected: {reason}"),
        }
    }
}
