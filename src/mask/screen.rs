//! Finds secrets in the rows of a finished screen.
//!
//! A row holds pieces of several texts, which may be cut or wrapped. Only what is a secret whatever
//! surrounds it counts here; the rest is left to the masking of the whole texts at their sources.

use std::{collections::HashMap, mem, ops::Range};

use super::text::{is_object_name, secrets_in_message};
use crate::domain::{VALUE_MASK, secret_patterns::looks_generated};

/// Separates two columns.
const GAP: &str = "  ";

/// Searches rows, and remembers the results for as long as a phrase stays on the screen.
#[derive(Default)]
pub(crate) struct RowScanner {
    this_frame: HashMap<String, Vec<Range<usize>>>,
    last_frame: HashMap<String, Vec<Range<usize>>>,
}

impl RowScanner {
    /// Forgets the phrases that the last frame did not have.
    pub(crate) fn start_frame(&mut self) {
        mem::swap(&mut self.this_frame, &mut self.last_frame);
        self.this_frame.clear();
    }

    /// Returns where the secrets are. No secret reaches across a line feed or two spaces.
    pub(crate) fn secrets(&mut self, row: &str) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        for (start, phrase) in phrases(row).filter(|(_, phrase)| may_have_secret(phrase)) {
            if !self.this_frame.contains_key(phrase) {
                let known = self.last_frame.remove_entry(phrase);
                let (phrase, secrets) = known.unwrap_or_else(|| (phrase.into(), search(phrase)));
                self.this_frame.insert(phrase, secrets);
            }
            let secrets = self.this_frame.get(phrase).into_iter().flatten();
            found.extend(secrets.map(|secret| start + secret.start..start + secret.end));
        }
        found
    }
}

/// Splits a row into its phrases, each with its offset.
fn phrases(row: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut rest = row;
    std::iter::from_fn(move || {
        rest = rest.trim_ascii_start();
        let bytes = rest.as_bytes();
        let ends = |at: &usize| bytes[*at] == b'\n' || bytes[*at..].starts_with(GAP.as_bytes());
        let length = (0..bytes.len()).find(ends).unwrap_or(bytes.len());
        let start = row.len() - rest.len();
        let phrase = &rest[..length];
        rest = &rest[length..];
        (length > 0).then_some((start, phrase.trim_ascii_end()))
    })
}

/// Whether a phrase has an assignment, a user and a password, a flag or a generated word. Most have
/// none, and need no pattern.
fn may_have_secret(phrase: &str) -> bool {
    phrase.contains('=')
        || (phrase.contains('@') && phrase.contains(':'))
        || phrase.starts_with("--")
        || phrase.contains(" -")
        || phrase.split(' ').any(looks_generated)
}

fn search(phrase: &str) -> Vec<Range<usize>> {
    let mut secrets = secrets_in_message(phrase);
    secrets.retain(|secret| {
        let before = phrase.get(..secret.start);
        let value = phrase.get(secret.clone());
        before
            .zip(value)
            .is_some_and(|(before, value)| is_certain(before, value))
    });
    secrets
}

/// Whether a match is a secret even if the text continues beyond the phrase.
fn is_certain(before: &str, value: &str) -> bool {
    let value = value.trim_end_matches('…');
    // The start of a mask, of a reference or of a placeholder.
    if VALUE_MASK.starts_with(value) || value.starts_with("${") || value.starts_with('<') {
        return false;
    }
    // In a manifest, the field `key` names a key of a Secret or a label.
    if before.trim_matches(['-', ' ', '"', ':']) == "key" && before.contains(':') {
        return false;
    }
    let previous = before.strip_suffix(' ');
    match previous.and_then(|before| before.rsplit(' ').next()) {
        None => true,
        Some(word) if word.starts_with('-') || word == "=" => true,
        // `token: connection` may be the end of a row, and `refused` the start of the next.
        Some(word) if word.ends_with(':') => looks_generated(value),
        // `vault-token worker1a` may be two cells.
        Some(_) => !is_object_name(value),
    }
}
