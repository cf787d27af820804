//! The section `[assistant]`.

use std::{ops::RangeInclusive, path::PathBuf, time::Duration};

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Field, HttpUrl, Invalid, Seconds, SecretRef, validate};

const EVIDENCE_KB: RangeInclusive<usize> = 8..=60;
const ROUNDS: RangeInclusive<usize> = 1..=5;

/// The language model to ask: a command, or a server with an OpenAI-compatible API.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct AssistantConfig {
    /// Program and arguments. It runs once for each round, without a shell or a terminal, reads the
    /// conversation on standard input, prints the answer and exits with 0.
    pub command: Option<Vec<String>>,
    /// Base address of an OpenAI-compatible API, which usually ends in `/v1`. The server must accept a
    /// JSON schema in `response_format`. With `http://`, everything travels unencrypted.
    pub url: Option<HttpUrl>,
    /// Name of the model, with `url`.
    pub model: Option<String>,
    /// API key, sent as a bearer token. It goes over `http://` only to this machine.
    pub token: Option<SecretRef>,
    /// PEM file of the certificate authority to trust. Defaults to the system's roots.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate, to trust that one certificate.
    pub fingerprint: Option<String>,
    /// Time to wait for each answer.
    pub timeout: Seconds,
    /// Maximum size of the evidence in the first message, in kB (8 to 60).
    pub max_evidence_kb: usize,
    /// Maximum number of answers to one question (1 to 5). With 1, the model cannot ask for more
    /// reading, and gets all the evidence at once.
    pub max_rounds: usize,
    /// Namespaces in which the model may read, besides those of the evidence. `*` matches any text.
    pub namespaces: Vec<String>,
}

impl Default for AssistantConfig {
    fn default() -> Self {
        Self {
            command: None,
            url: None,
            model: None,
            token: None,
            ca_file: None,
            fingerprint: None,
            timeout: Seconds(Duration::from_secs(180)),
            max_evidence_kb: *EVIDENCE_KB.end(),
            max_rounds: 3,
            namespaces: Vec::new(),
        }
    }
}

impl AssistantConfig {
    /// Returns the first invalid value as an error.
    pub(super) fn validate(&self, section: &Field) -> Result<(), Invalid> {
        let invalid = |key: &str, why: &str| Err(section.at(key).invalid(why));
        let server_keys = [
            ("url", self.url.is_some()),
            ("model", self.model.is_some()),
            ("token", self.token.is_some()),
            ("ca-file", self.ca_file.is_some()),
            ("fingerprint", self.fingerprint.is_some()),
        ];
        if let Some(argv) = &self.command {
            if argv.first().is_none_or(|program| program.trim().is_empty()) {
                return invalid("command", "expected a program and its arguments");
            }
            if let Some((key, _)) = server_keys.iter().find(|(_, is_set)| *is_set) {
                let why = format!("`{key}` is for a server: expected either `command` or `url`");
                return invalid(key, &why);
            }
        } else if self.url.is_none() {
            let why = "expected `command`, or `url` and `model`";
            return Err(section.clone().invalid(why));
        } else if self.model.as_deref().is_none_or(str::is_empty) {
            return invalid("url", "`url` needs `model`");
        }
        if self.timeout.0.is_zero() {
            return invalid("timeout", "expected a duration above zero, such as 3m");
        }
        for (key, value, range) in [
            ("max-evidence-kb", self.max_evidence_kb, EVIDENCE_KB),
            ("max-rounds", self.max_rounds, ROUNDS),
        ] {
            if !range.contains(&value) {
                let (least, most) = range.into_inner();
                return invalid(key, &format!("expected a number from {least} to {most}"));
            }
        }
        validate::fingerprint(self.fingerprint.as_deref(), section)
    }
}
