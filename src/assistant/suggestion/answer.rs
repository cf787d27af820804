//! A model's answer as it was written, before any check.

use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

use super::MAX_READS_PER_ROUND;
use crate::text::{clean, fit};

const MAX_QUOTES: usize = 8;
const MAX_STEPS: usize = 8;
const MAX_EDITS: usize = 6;
/// The number of places at which a reply is searched for the start of the answer.
const MAX_STARTS: usize = 16;
/// The length of the part of a reply that an error shows, in cells.
const EXCERPT: usize = 160;

/// An answer. It has a cause, a request for more reading, or both.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Answer {
    #[serde(deserialize_with = "or_default")]
    pub cause: String,
    #[serde(deserialize_with = "or_default")]
    pub explanation: String,
    #[serde(deserialize_with = "or_default")]
    pub object: String,
    #[serde(deserialize_with = "or_default")]
    pub quotes: Vec<AnsweredQuote>,
    #[serde(deserialize_with = "or_default")]
    pub steps: Vec<AnsweredStep>,
    #[serde(deserialize_with = "or_default")]
    pub edits: Vec<AnsweredEdit>,
    #[serde(deserialize_with = "or_default")]
    pub read: Vec<ReadRequest>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct AnsweredQuote {
    #[serde(default, deserialize_with = "or_default")]
    pub id: String,
    pub text: String,
}

/// A step. Models that are not held to the schema often write it as a plain string.
#[derive(Debug, Deserialize)]
#[serde(untagged, expecting = "expected a step with `text` and `command`")]
pub(crate) enum AnsweredStep {
    Text(String),
    Fields {
        text: Option<String>,
        command: Option<String>,
    },
}

impl AnsweredStep {
    /// Returns the text and the command, either of which may be empty.
    pub(crate) fn into_parts(self) -> (String, String) {
        match self {
            Self::Text(text) => (text, String::new()),
            Self::Fields { text, command } => {
                (text.unwrap_or_default(), command.unwrap_or_default())
            }
        }
    }
}

/// A new value for one field of one object. Null removes the field.
#[derive(Debug, Deserialize)]
pub(crate) struct AnsweredEdit {
    pub object: String,
    pub path: String,
    /// The line of a file in that field that the value replaces; empty for the whole field.
    #[serde(default, deserialize_with = "or_default")]
    pub line: String,
    pub value: Value,
}

/// A request for the manifest of an object, or for the log of one of its containers.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(crate) struct ReadRequest {
    pub object: String,
    #[serde(default)]
    pub what: Reading,
    /// Empty for the pod's first container.
    #[serde(default, deserialize_with = "or_default")]
    pub container: String,
}

/// What to read of an object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Reading {
    #[default]
    Manifest,
    Log,
    PreviousLog,
}

impl ReadRequest {
    pub(crate) fn describe(&self) -> String {
        let what = match self.what {
            Reading::Manifest => "manifest",
            Reading::Log => "log",
            Reading::PreviousLog => "previous log",
        };
        format!("the {what} of {}", clean(&self.object))
    }
}

/// The reason why a reply is not an answer.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AnswerError {
    #[error("the model's answer is empty")]
    Empty,
    #[error("the model did not answer in JSON; it wrote \"{0}\"")]
    NotJson(String),
    #[error("the model's answer is not the JSON that was asked for: {0}")]
    Invalid(#[source] serde_json::Error),
    #[error("the model's answer names no cause")]
    NoCause,
}

impl Answer {
    /// Finds the answer in a reply, which may have reasoning, prose or a code fence around it.
    pub(crate) fn parse(reply: &str) -> Result<Self, AnswerError> {
        let reply = reply.trim();
        let thought = reply.strip_prefix("<think>");
        let thought = thought.and_then(|rest| rest.split_once("</think>"));
        let reply = thought.map_or(reply, |(_, rest)| rest.trim());
        let line_starts = reply.match_indices("\n{").map(|(at, _)| at + 1);
        let mut first_error = None;
        for start in reply
            .find('{')
            .into_iter()
            .chain(line_starts)
            .take(MAX_STARTS)
        {
            match Self::at_start_of(&reply[start..]) {
                Ok(answer) => return Ok(answer),
                Err(err) => first_error = first_error.or(Some(err)),
            }
        }
        Err(first_error.unwrap_or_else(|| match reply {
            "" => AnswerError::Empty,
            _ => AnswerError::NotJson(fit(&clean(reply), EXCERPT)),
        }))
    }

    fn at_start_of(text: &str) -> Result<Self, AnswerError> {
        let mut json = serde_json::Deserializer::from_str(text);
        let mut answer = Self::deserialize(&mut json).map_err(AnswerError::Invalid)?;
        if !answer.has_cause() && answer.read.is_empty() {
            return Err(AnswerError::NoCause);
        }
        // Half of a set of edits is another change, so edits are never dropped.
        if answer.edits.len() > MAX_EDITS {
            let problem = format!("expected at most {MAX_EDITS} edits");
            return Err(AnswerError::Invalid(serde::de::Error::custom(problem)));
        }
        answer.read.truncate(MAX_READS_PER_ROUND);
        Ok(answer)
    }

    pub(crate) fn has_cause(&self) -> bool {
        !self.cause.trim().is_empty()
    }
}

/// Reads `null` as the default value.
fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// Returns the JSON schema of an answer. Its limits make a small model come to an end, and it has
/// no `$ref`, which not every server resolves.
pub(crate) fn answer_schema() -> Value {
    let text = |length: usize| json!({"type": "string", "maxLength": length});
    let list = |length: usize, item: Value| json!({"type": "array", "maxItems": length, "items": record(item)});
    let any = json!({"type": ["string", "number", "boolean", "object", "array", "null"]});
    let what = json!({"type": "string", "enum": ["manifest", "log", "previous-log"]});
    let edit = json!({"object": text(300), "path": text(300), "line": text(300), "value": any});
    let read = json!({"object": text(300), "what": what, "container": text(100)});
    // The quotes come first, so that the model writes its conclusion after them.
    record(json!({
        "quotes": list(MAX_QUOTES, json!({"id": text(300), "text": text(300)})),
        "explanation": text(900),
        "cause": text(300),
        "object": text(300),
        "steps": list(MAX_STEPS, json!({"text": text(400), "command": text(400)})),
        "edits": list(MAX_EDITS, edit),
        "read": list(MAX_READS_PER_ROUND, read),
    }))
}

/// Returns the schema of an object that has exactly these properties.
fn record(properties: Value) -> Value {
    let names = properties
        .as_object()
        .into_iter()
        .flat_map(|map| map.keys());
    let required: Vec<String> = names.cloned().collect();
    let mut schema = json!({"type": "object", "required": required, "additionalProperties": false});
    schema["properties"] = properties;
    schema
}
