//! The format of a value that kubeseal has encrypted. No message quotes a value, because it may be a password.
//!
//! It is the base64 of two bytes for a length, an RSA block of that length, and AES-GCM's output.

use std::ops::RangeInclusive;

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::Value;

use crate::{
    check::rules::{Changed, CheckKind, ObjectResult},
    domain::{declared::manifest::kind, edit::FieldPath, json::text},
};

/// The size of an RSA block, for keys of 1,024 to 16,384 bits. No text begins with such a length.
const RSA_BYTES: RangeInclusive<usize> = 128..=2048;
/// AES-GCM adds this much even to an empty value.
const TAG_BYTES: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Defect {
    Empty,
    NotEncrypted,
    Damaged,
}

impl Defect {
    const fn describe(self) -> &'static str {
        match self {
            Self::Empty => "is empty, and so is no ciphertext. Seal a value with kubeseal",
            Self::NotEncrypted => {
                "is no ciphertext. Seal it with kubeseal. If it is the real value, take it out of the commit too"
            }
            Self::Damaged => "is a ciphertext that is cut short or damaged. Seal it again",
        }
    }
}

/// Returns the keys of a SealedSecret with their values. Any other manifest has none.
fn entries(manifest: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let data = match kind(manifest) {
        "SealedSecret" => manifest["spec"]["encryptedData"].as_object(),
        _ => None,
    };
    data.into_iter().flatten()
}

/// The controller ignores line breaks.
fn unwrapped(value: &Value) -> String {
    text(value).replace(['\r', '\n'], "")
}

/// Returns the keys whose values have the format, each with its ciphertext.
pub(super) fn ciphertexts(manifest: &Value) -> impl Iterator<Item = (&String, String)> {
    entries(manifest)
        .filter(|(_, value)| defect(value).is_none())
        .map(|(key, value)| (key, unwrapped(value)))
}

pub(super) fn field_of(key: &str) -> FieldPath {
    FieldPath::of(&["spec", "encryptedData", key])
}

fn rsa_length(encoded: &str) -> Option<usize> {
    let header = STANDARD.decode(encoded.get(..4)?).ok()?;
    let length = usize::from(u16::from_be_bytes(*header.first_chunk()?));
    RSA_BYTES.contains(&length).then_some(length)
}

fn defect(value: &Value) -> Option<Defect> {
    if value.is_null() || value == "" {
        return Some(Defect::Empty);
    }
    let encoded = unwrapped(value);
    let Some(rsa_length) = rsa_length(&encoded) else {
        return Some(Defect::NotEncrypted);
    };
    match STANDARD.decode(&encoded) {
        Ok(bytes) if bytes.len() >= 2 + rsa_length + TAG_BYTES => None,
        _ => Some(Defect::Damaged),
    }
}

/// Whether a value is only the beginning of one that the manifest had. The format does not tell its length.
fn is_shortened(value: &Value, before: &Value) -> bool {
    let new = unwrapped(value);
    ciphertexts(before).any(|(_, old)| old.len() > new.len() && old.starts_with(&new))
}

/// Finds the new values of a SealedSecret that no key can decrypt.
pub(crate) fn malformed_values(change: Changed<'_>) -> Vec<ObjectResult> {
    let mut results = Vec::new();
    for (key, value) in entries(change.after) {
        if entries(change.before).any(|old| old == (key, value)) {
            continue;
        }
        let defect = match defect(value) {
            Some(defect) => defect,
            None if is_shortened(value, change.before) => Defect::Damaged,
            None => continue,
        };
        let reason = format!("the value of its key {key} {}", defect.describe());
        let result = change.refused(CheckKind::Sealing, reason).at(field_of(key));
        // The API server drops a key without a value, and the controller decrypts the others.
        results.push(result.certain_if(!value.is_null()));
    }
    results
}
