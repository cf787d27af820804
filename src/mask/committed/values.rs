//! Tells a secret from a reference, a placeholder, a ciphertext and a setting.

use std::sync::LazyLock;

use regex::Regex;

use super::super::{line::scalar, structure::Structure, text::matches};
use crate::domain::secret_patterns::{Field, Sensitivity, has_word, looks_generated, normalize};

/// How references to a vault and ciphertexts begin.
const INDIRECT: [&str; 10] = [
    "$ANSIBLE_VAULT",
    "-----BEGIN AGE ENCRYPTED",
    "-----BEGIN PGP MESSAGE",
    "ENC[",
    "ENC(",
    "encrypted:",
    "ref+",
    "vault:",
    "bw:",
    "{cipher}",
];
/// Words that ask for another value.
const PLACEHOLDERS: &str = "change changeme changeit changethis dummy example fake fixme here insert placeholder redacted \
    replace replaced replaceme sample todo your";
/// Last words of the keys of a Secret that hold a setting, besides those that masking knows.
const SETTINGS: &str = "ADDRESS BRANCH BUCKET DB DBNAME ENV ENVIRONMENT LEVEL NAMESPACES ORG ORGANIZATION PROJECT REMOTE \
    REPO REPOSITORY RESOURCES SCHEMA SHARD TIMEZONE TZ ZONE";
/// Keys of a Secret that are there to be read by a person.
const REMARKS: &str = "COMMENT DESCRIPTION NOTE NOTES README";

/// What a text is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Use,
    /// It shows how things are done, so only a value that looks generated is a secret.
    Illustration,
}

impl Purpose {
    /// Judges by the name of a file, in lower case.
    pub(super) fn of(name: &str) -> Self {
        let mut parts = name.split(['.', '-', '_']);
        if parts.any(|part| has_word("adoc dist example md mdx rst sample template", part)) {
            Self::Illustration
        } else {
            Self::Use
        }
    }

    fn counts(self, value: &str) -> bool {
        !stands_in(value) && (self == Self::Use || looks_generated(value))
    }
}

/// Returns a value without its quotes and its comment.
pub(super) fn unquoted(value: &str) -> &str {
    match value.trim() {
        comment if comment.starts_with("# ") => "",
        value => scalar(value),
    }
}

/// Whether the value of a key in a Secret is a secret. It is, unless the key or the value says otherwise.
pub(super) fn is_secret_value(key: &str, value: &str, purpose: Purpose) -> bool {
    let value = value.trim();
    if is_indirect(value) {
        return false;
    }
    let name = normalize(key);
    let last = name.rsplit('_').next().unwrap_or_default();
    let purpose = if has_word(REMARKS, last) {
        Purpose::Illustration
    } else {
        purpose
    };
    let is_file =
        value.contains('\n') || value.starts_with(['{', '[']) && value.ends_with(['}', ']']);
    let is_setting = has_word(SETTINGS, last) && Sensitivity::of(key) != Sensitivity::Secret;
    let field = Field::named("stringData").child(key);
    let is_whole =
        !is_file && !is_setting && field.secret(value).is_some() && purpose.counts(value);
    is_whole || has_secret_part(key, value, purpose)
}

pub(super) fn is_secret_variable(name: &str, value: &str, purpose: Purpose) -> bool {
    let is_whole = Sensitivity::of(name).hides(value) && purpose.counts(value);
    !is_indirect(value) && (is_whole || has_secret_part(name, value, purpose))
}

/// Whether a file or a URL has a secret that masking recognizes.
fn has_secret_part(name: &str, text: &str, purpose: Purpose) -> bool {
    let mut found = matches(text);
    found.extend(Structure::of_file(name).secrets(text));
    let is_literal = |start: usize| {
        let line = text[..start].rsplit('\n').next().unwrap_or_default();
        // The name in `{{ secret "db" }}` is no value.
        line.rfind("{{") <= line.rfind("}}") && line.rfind("${") <= line.rfind('}')
    };
    found.into_iter().any(|range| {
        let start = range.start;
        text.get(range).is_some_and(|part| {
            let part = part.trim();
            // `keys` judges a private key, which may be encrypted
            let before = &text[..start];
            let is_key =
                before.rfind("-----BEGIN") > before.rfind("-----END") || part.starts_with("-----");
            is_literal(start) && !is_key && !is_indirect(part) && purpose.counts(part)
        })
    })
}

fn is_indirect(value: &str) -> bool {
    // A password may start with `!`, but a tag of YAML ends at a space.
    let has_tag = value.starts_with('!') && value.contains(' ');
    has_tag || INDIRECT.iter().any(|start| value.starts_with(start))
}

/// Whether something or someone is to replace a value.
fn stands_in(value: &str) -> bool {
    static MARKED: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let forms = [
            r"\{\{|\{%|\$\{|\$\(|#\{|<%|<path:|<secret:|<.*>$|\.\.\.",
            // a variable of a shell, a key to which Argo CD refers, and a verb of printf
            r"^\$[A-Z][A-Z0-9_]*\b|^\$[a-z][a-z.-]*[:.][A-Za-z._-]+$|^%[a-z]$",
            // what `sed` or a pipeline replaces
            r"^(?:__.+__|%.+%|@.+@|##.+##)$|^[A-Z][A-Z0-9]*(?:[_ ][A-Z]+[0-9]*)+$",
            r"EXAMPLE|(?i:xxxx|^[x_-]+$)",
        ];
        Regex::new(&forms.join("|")).ok()
    });
    let lower = value.to_lowercase();
    let mut words = lower.split(|c: char| !c.is_ascii_alphabetic());
    MARKED.as_ref().is_some_and(|marked| marked.is_match(value))
        || words.any(|word| has_word(PLACEHOLDERS, word))
}
