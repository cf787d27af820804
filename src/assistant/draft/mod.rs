//! Drafts a runbook from a model's suggestion, and tests it by diagnosing the fault again.

mod file;
mod pattern;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use super::suggestion::{ObjectStatus, Suggestion};
use crate::{
    domain::{CompactSort, ObjectRef},
    insight::{
        diagnosis::{
            Cause, DiagnosisInput, Evidence, Origin, Role, Runbook, RunbookError, Runbooks,
            diagnose, parse_runbooks, role,
        },
        policy::image_repository,
    },
    inventory::Inventory,
};
use file::Match;

/// Maximum number of quoted lines that are tried. Each costs a diagnosis.
const MAX_LINES: usize = 12;
/// Maximum number of words of the title in the id.
const ID_WORDS: usize = 6;
/// The topics of the messages in an object's status.
const STATUS_TOPICS: &str =
    "ended:.*|importer-ended:.*|waiting:.*|pod:.*|condition.*|app:.*|status|sync|health|migration";

/// What a runbook is drafted from.
#[derive(Clone, Debug)]
pub(crate) struct Lesson {
    /// The object that was diagnosed.
    subject: ObjectRef,
    /// Who made the suggestion.
    model: String,
    title: String,
    why: String,
    steps: Vec<String>,
    /// The object to change, if it exists.
    object: Option<ObjectRef>,
    /// The quotes that were found in the evidence.
    quotes: Vec<String>,
}

impl Lesson {
    /// Takes what has passed its check. Commands and edits are left out: they name this one case.
    pub(crate) fn of(suggestion: &Suggestion) -> Self {
        let Suggestion { object, .. } = suggestion;
        let steps = suggestion.steps.iter().map(|step| step.text.clone());
        let quotes = suggestion.quotes.iter().filter(|quote| quote.is_found());
        let exists = object.status == ObjectStatus::Exists;
        Self {
            subject: suggestion.subject.clone(),
            model: suggestion.model.clone(),
            title: suggestion.cause.clone(),
            why: suggestion.explanation.clone(),
            steps: steps.filter(|text| !text.is_empty()).collect(),
            object: if exists {
                object.reference.clone()
            } else {
                None
            },
            quotes: quotes.map(|quote| quote.text.clone()).collect(),
        }
    }
}

/// A runbook that has passed its test.
#[derive(Clone, Debug)]
pub(crate) struct Draft {
    pub id: String,
    /// The content of its file.
    pub text: String,
    /// The title of the cause that still ranks above it, if any.
    pub outranked_by: Option<String>,
}

/// The reason why there is no draft.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DraftError {
    #[error("the suggestion has no verified quote to match")]
    NoQuote,
    #[error(
        "no verified quote identifies the fault: a runbook needs a message from a log, an event or a status that says more than that something fails"
    )]
    NoMessage,
    #[error("the draft failed its test: with it, the rules do not find this cause in the evidence")]
    NotFound,
    #[error("cannot write the draft: {0}")]
    Render(#[from] toml::ser::Error),
    #[error("the draft is not a valid runbook: {0}")]
    Invalid(#[from] RunbookError),
}

/// How well a quote tells this fault from others, from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Strength {
    /// A line that a healthy run may log too.
    Line,
    /// An event or the message of a status.
    Report,
    /// An error in a log.
    Error,
}

/// A pattern that has matched.
struct Candidate {
    pattern: Match,
    strength: Strength,
    /// The object that a match blames by default.
    object: ObjectRef,
}

/// Drafts a runbook and tests it on `input`, which holds the fault. Its id is that of no runbook of
/// `input`, and not one for which `is_taken` holds.
pub(crate) fn draft(
    input: &DiagnosisInput<'_>,
    lesson: &Lesson,
    is_taken: impl Fn(&str) -> bool,
) -> Result<Draft, DraftError> {
    if lesson.quotes.is_empty() {
        return Err(DraftError::NoQuote);
    }
    let id = free_id(&lesson.title, |id| {
        input.runbooks.get(id).is_some() || is_taken(id)
    });
    let candidates = strongest(candidates(input, lesson, &id)?);
    let blamed = &candidates.first().ok_or(DraftError::NoMessage)?.object;
    let object = lesson.object.as_ref();
    let object = object.and_then(|object| object_template(input.inventory, object, blamed));
    let matches: Vec<Match> = candidates.into_iter().map(|found| found.pattern).collect();
    let text = file::render(&id, lesson, object.as_deref(), &matches, input.now)?;

    let mut all: Vec<Runbook> = input.runbooks.iter().cloned().collect();
    all.extend(parse_runbooks(&id, &text)?);
    let causes = causes_with(input, &lesson.subject, all);
    let rank = causes.iter().position(|cause| *cause.id == *id);
    let above = &causes[..rank.ok_or(DraftError::NotFound)?];
    Ok(Draft {
        outranked_by: above.first().map(|cause| cause.title.clone()),
        id,
        text,
    })
}

fn causes_with(input: &DiagnosisInput<'_>, subject: &ObjectRef, all: Vec<Runbook>) -> Vec<Cause> {
    let input = DiagnosisInput {
        runbooks: &Runbooks::new(all),
        ..*input
    };
    diagnose(&input, subject).map_or_else(Vec::new, |diagnosis| diagnosis.causes)
}

/// Returns a pattern for each quoted line that the rules see.
fn candidates(
    input: &DiagnosisInput<'_>,
    lesson: &Lesson,
    id: &str,
) -> Result<Vec<Candidate>, DraftError> {
    let subject = &lesson.subject;
    let workload = input.inventory.workload_of(subject);
    let names = [
        &subject.key.namespace,
        &subject.key.name,
        &workload.key.name,
    ]
    .map(|name| &**name);
    let quotes = lesson.quotes.iter();
    let lines = quotes.flat_map(|quote| quote.split(['\n', '…']));
    let lines = lines.map(|line| pattern::expressions(line, &names));
    let mut found: Vec<Candidate> = Vec::new();
    for expressions in lines.filter(|all| !all.is_empty()).take(MAX_LINES) {
        for text in expressions {
            let Some(candidate) = try_expression(input, lesson, id, text)? else {
                continue;
            };
            if found.iter().all(|known| known.pattern != candidate.pattern) {
                found.push(candidate);
            }
            break;
        }
    }
    Ok(found)
}

/// Matches an expression on all topics, and narrows it to the kind of place where it was found.
fn try_expression(
    input: &DiagnosisInput<'_>,
    lesson: &Lesson,
    id: &str,
    text: String,
) -> Result<Option<Candidate>, DraftError> {
    let anywhere = [Match {
        on: ".*",
        text,
        confirm: BTreeMap::new(),
    }];
    let probe = file::render(id, lesson, None, &anywhere, input.now)?;
    let causes = causes_with(input, &lesson.subject, parse_runbooks(id, &probe)?);
    let Some(cause) = causes.into_iter().find(|cause| *cause.id == *id) else {
        return Ok(None);
    };
    let Some(evidence) = cause.evidence.iter().find(|one| one.telling.is_some()) else {
        return Ok(None);
    };
    let (on, strength) = match evidence.from {
        Origin::Log if role(&evidence.quote) >= Role::Error => ("log:.*", Strength::Error),
        Origin::Log => ("log:.*", Strength::Line),
        Origin::Event => ("event:.*", Strength::Report),
        Origin::Object | Origin::Probe => (STATUS_TOPICS, Strength::Report),
    };
    let [Match { text, .. }] = anywhere;
    let confirm = BTreeMap::from([scope(input.inventory, evidence)]);
    Ok(Some(Candidate {
        pattern: Match { on, text, confirm },
        strength,
        object: cause.object,
    }))
}

/// Returns the condition that limits a pattern: to the program that it was found for, in any version,
/// or else to the kind of object.
fn scope(inventory: &Inventory, evidence: &Evidence) -> (&'static str, String) {
    let Evidence { object, log, .. } = evidence;
    let pod = if &*object.kind == "Pod" {
        inventory.pods.get(&object.key)
    } else {
        None
    };
    let Some(pod) = pod else {
        return ("kind", regex::escape(&object.kind));
    };
    // an event or a status can be about any container
    let containers = pod.spec.all_containers();
    let images: BTreeSet<String> = containers
        .filter(|container| {
            log.as_ref()
                .is_none_or(|log| log.container == container.name)
        })
        .map(|container| regex::escape(image_repository(&container.image)))
        .collect();
    let images = Vec::from_iter(images).join("|");
    ("image", format!("({images})([:@].*)?"))
}

/// Keeps the strongest candidates, because any one of a runbook's patterns makes it match. Unless
/// they are errors in a log, it keeps only the longest.
fn strongest(mut all: Vec<Candidate>) -> Vec<Candidate> {
    let best = all.iter().map(|candidate| candidate.strength).max();
    all.retain(|candidate| Some(candidate.strength) == best);
    if best != Some(Strength::Error) {
        all.compact_sort_by_key(|candidate| Reverse(candidate.pattern.text.len()));
        all.truncate(1);
    }
    all
}

/// Returns the `object` of the runbook, if the suggestion blames another than a match would.
fn object_template(
    inventory: &Inventory,
    object: &ObjectRef,
    blamed: &ObjectRef,
) -> Option<String> {
    let object = inventory.workload_of(object);
    let namespace = match &*object.key.namespace {
        "" => "",
        namespace if *namespace == *blamed.key.namespace => "{ns}",
        namespace => namespace,
    };
    // the name of a pod means nothing the next time
    let is_other = object != *blamed && &*object.kind != "Pod";
    is_other.then(|| format!("{}/{namespace}/{}", object.kind, object.key.name))
}

/// Makes an id from the first words of a title. It is also a safe file name.
fn free_id(title: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let words = title.split(|c: char| !c.is_ascii_alphanumeric());
    let words = words.filter(|word| (1..=24).contains(&word.len()));
    let words: Vec<&str> = std::iter::once("draft")
        .chain(words.take(ID_WORDS))
        .collect();
    let stem = words.join("-").to_ascii_lowercase();
    let mut id = stem.clone();
    let mut number = 1;
    while is_taken(&id) {
        number += 1;
        id = format!("{stem}-{number}");
    }
    id
}
