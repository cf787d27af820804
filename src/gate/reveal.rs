//! Reads one value of a Secret for the user. It needs the glass, and is journalled without the value.

use base64::{Engine, engine::general_purpose::STANDARD};
use secrecy::SecretString;
use serde_json::Value;

use super::{Authorized, Change, Executor, NotStarted, Outcome, Route, Summary, Target, Tier};
use crate::{
    domain::{CompactSort, ObjectRef},
    inventory::Inventory,
    sources::kube::{KubeReader, ReaderError},
    text::{clean_whole, shell_word},
};

/// The reason why nothing was revealed. It never quotes a value.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RevealError {
    #[error(transparent)]
    Read(Box<ReaderError>),
    #[error("the Secret does not exist")]
    Missing,
    #[error("the Secret has changed since its keys were shown")]
    Changed,
    #[error("the server's response has no valid value for this key")]
    Invalid,
    #[error(transparent)]
    NotStarted(#[from] NotStarted),
    #[error("the outcome cannot be written to the journal")]
    OutcomeNotRecorded,
}

/// The keys of one version of a Secret.
pub(crate) struct SecretKeys {
    target: Target,
    /// In alphabetical order.
    pub names: Vec<String>,
}

impl SecretKeys {
    /// Reads a Secret and discards its values.
    pub(crate) async fn read(reader: &KubeReader, object: ObjectRef) -> Result<Self, RevealError> {
        let secret = fetch(reader, &object).await?;
        let meta = |field: &str| secret["metadata"][field].as_str().unwrap_or_default();
        let data = secret["data"].as_object().into_iter().flatten();
        let mut names: Vec<String> = data.map(|(name, _)| name.clone()).collect();
        names.compact_sort();
        let target = Target::new(object, meta("uid"), meta("resourceVersion"));
        Ok(Self { target, names })
    }
}

async fn fetch(reader: &KubeReader, object: &ObjectRef) -> Result<Value, RevealError> {
    let found = reader.find_json(object).await;
    let found = found.map_err(|err| RevealError::Read(Box::new(err)))?;
    found.ok_or(RevealError::Missing)
}

/// Where a value goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Destination {
    Screen,
    Clipboard,
}

/// A value in a form that a terminal does not interpret. Only a journalled read creates one.
pub(crate) struct Revealed {
    text: SecretString,
    /// The size of the value.
    pub bytes: usize,
    /// Whether the value is not printable text, so that the text is its base64 encoding.
    pub is_base64: bool,
}

impl Revealed {
    fn decode(encoded: &str) -> Option<Self> {
        let value = STANDARD.decode(encoded).ok()?;
        let bytes = value.len();
        let is_printable = |text: &String| !clean_whole(text).contains(char::REPLACEMENT_CHARACTER);
        let text = String::from_utf8(value).ok().filter(is_printable);
        Some(Self {
            bytes,
            is_base64: text.is_none(),
            text: text.unwrap_or_else(|| encoded.to_owned()).into(),
        })
    }

    /// Returns the text. Its only control characters are tabs and line breaks.
    pub(crate) const fn text(&self) -> &SecretString {
        &self.text
    }
}

/// The work of reading one value once.
pub(crate) struct Reveal {
    target: Target,
    key: String,
    destination: Destination,
}

impl Reveal {
    /// Describes the reading of a key for the gate. Choosing the key confirms it.
    pub(crate) fn change(
        inventory: &Inventory,
        (secret, key): (&SecretKeys, &str),
        destination: Destination,
    ) -> Change<Self> {
        let identity = &inventory.identity;
        let target = secret.target.clone();
        let tool = if identity.openshift.is_empty() {
            "kubectl"
        } else {
            "oc"
        };
        let command = format!(
            "{tool} get secret {} -n {} -o {}",
            shell_word(&target.object.key.name),
            shell_word(&target.object.key.namespace),
            shell_word(&format!("jsonpath={{.data.{}}}", key.replace('.', r"\."))),
        );
        let summary = Summary {
            commands: vec![command],
            recorded_objects: vec![target.recorded()],
            ..Summary::new(
                "secret.reveal",
                Route::Reveal,
                Tier::Observe,
                &identity.context,
            )
        };
        let key = key.to_owned();
        Change::new(
            summary,
            Self {
                target,
                key,
                destination,
            },
        )
    }

    /// Reads the value between an intent and an outcome. It is returned only if both were written.
    pub(crate) async fn run(
        authorized: Authorized<Self>,
        reader: &KubeReader,
        executor: &Executor,
    ) -> Result<Revealed, RevealError> {
        let (authorization, reveal) = authorized.into_parts();
        let purpose = match reveal.destination {
            Destination::Screen => "to be shown",
            Destination::Clipboard => "to be copied",
        };
        let mut result = Err(RevealError::OutcomeNotRecorded);
        let read = async {
            result = reveal.read(reader).await;
            match &result {
                Ok(_) => Outcome::Done(format!("key {} was read {purpose}", reveal.key)),
                Err(err) => Outcome::Failed(format!("{err}; nothing was revealed")),
            }
        };
        match executor.run(&authorization, read).await? {
            Outcome::Done(_) | Outcome::Failed(_) => result,
            _ => Err(RevealError::OutcomeNotRecorded),
        }
    }

    async fn read(&self, reader: &KubeReader) -> Result<Revealed, RevealError> {
        let secret = fetch(reader, &self.target.object).await?;
        if self.target.check_version(&secret).is_err() {
            return Err(RevealError::Changed);
        }
        // a nil value is sent as null
        let encoded = match secret["data"].get(&self.key) {
            Some(Value::Null) => Some(""),
            value => value.and_then(Value::as_str),
        };
        encoded
            .and_then(Revealed::decode)
            .ok_or(RevealError::Invalid)
    }
}
