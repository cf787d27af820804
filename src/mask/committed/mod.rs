//! Finds the secrets that must not be committed: the values of a Secret, private keys, and the passwords
//! of a `.env` file. Masking must miss nothing, but a finding here stops a push, and so must be sure.

mod keys;
mod manifests;
#[cfg(test)]
mod tests;
mod values;

use std::fmt;

use sha2::{Digest, Sha256};

use values::Purpose;

/// A secret in a file. It does not hold the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FileSecret {
    /// From 1.
    pub line: usize,
    pub kind: SecretKind,
    /// Tells it from other secrets, also after it has moved.
    pub digest: [u8; 32],
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SecretKind {
    /// The value of this key, in a Secret or in kustomize's generator of one.
    SecretValue(String),
    PrivateKey,
    /// The value of this variable, in a `.env` file.
    Variable(String),
}

impl fmt::Display for SecretKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SecretValue(key) => write!(out, "a Secret has a plaintext value for `{key}`"),
            Self::PrivateKey => write!(out, "a private key is not encrypted"),
            Self::Variable(name) => write!(out, "the variable `{name}` has a plaintext value"),
        }
    }
}

impl FileSecret {
    fn new(line: usize, kind: SecretKind, value: &str) -> Self {
        let name = match &kind {
            SecretKind::SecretValue(name) | SecretKind::Variable(name) => name,
            SecretKind::PrivateKey => "",
        };
        let digest = Sha256::new().chain_update(name).chain_update("\0");
        Self {
            line,
            digest: digest.chain_update(value).finalize().into(),
            kind,
        }
    }
}

/// Returns the secrets of a file, at most one for each line.
pub(crate) fn secrets_in_file(path: &str, text: &str) -> Vec<FileSecret> {
    let name = path.rsplit('/').next().unwrap_or(path).to_lowercase();
    let purpose = Purpose::of(&name);
    let mut found = manifests::secrets(text, purpose);
    found.extend(keys::private_keys(text));
    if name.starts_with(".env") || name.ends_with(".env") {
        found.extend(variables(text, purpose));
    }
    found.sort_by_key(|secret| secret.line);
    found.dedup_by_key(|secret| secret.line);
    found
}

fn variables(text: &str, purpose: Purpose) -> Vec<FileSecret> {
    let variable = |(index, line): (usize, &str)| {
        let line = line.trim_start();
        let (name, value) = line
            .strip_prefix("export ")
            .unwrap_or(line)
            .split_once('=')?;
        let name = name.trim();
        let value = values::unquoted(value);
        let is_name = name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
        (is_name && values::is_secret_variable(name, value, purpose))
            .then(|| FileSecret::new(index + 1, SecretKind::Variable(name.into()), value))
    };
    text.lines().enumerate().filter_map(variable).collect()
}
