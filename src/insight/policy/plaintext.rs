//! Tells a secret in plain text from the things that stand in its place in a manifest.

use super::{
    Severity,
    secret_patterns::{
        has_word, is_secret_name, looks_generated, looks_like, may_be_secret, normalize,
    },
};
use crate::inventory::Inventory;

/// Words that say that a value is to be replaced, or is not used.
const MARKERS: &str = "CHANGE CHANGEME CHANGEIT CHANGETHIS REPLACE REPLACED REPLACEME PLACEHOLDER DUMMY FAKE \
    EXAMPLE SAMPLE TODO TBD FIXME YOUR INSERT ENTER FILL REDACTED REMOVED UNUSED UNSET IGNORED EMPTY NONE \
    NOT NO DISABLED OVERRIDE OVERRIDDEN";
/// Words that accompany a marker.
const FILLERS: &str = "ME THIS IT HERE IN WITH BY TO BE A AN THE IS PLEASE SET USED NEEDED REQUIRED REAL ACTUAL \
    VALUE API KEY TOKEN SECRET PASSWORD PASS SK PROD PRODUCTION AT RUNTIME LATER";
/// Words for the contents or the type of a Secret: `TLS_SECRET` holds a name, unlike `JWT_SECRET`.
const CONTENTS: &str = "CREDENTIAL CREDENTIALS CREDS LOGIN PASSWORD TLS CERT CERTS CERTIFICATE CA PULL \
    REGISTRY KUBECONFIG CONFIG ENV SSH K8S KUBERNETES";
/// Further last words of the names that people give to Secrets.
const NAME_ENDINGS: &str = "SECRETS AUTH TOKEN KEYS";

/// A value that may be a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Suspect {
    /// It has the form of a secret or is named like one. Holds its apparent type.
    Secret(&'static str),
    /// It reads like `changeme`, which is still a weak secret if a program uses it.
    Placeholder,
    /// It reads like the name of a Secret, but no such Secret was found.
    Name,
}

impl Suspect {
    /// Judges the value of a variable or a ConfigMap key by its name.
    pub(super) fn by_name(
        inventory: &Inventory,
        namespace: &str,
        name: &str,
        value: &str,
    ) -> Option<Self> {
        let value = value.trim();
        if !is_secret_name(name) || !may_be_secret(value) {
            return None;
        }
        if let Some(secret_type) = looks_like(value) {
            return Some(Self::Secret(secret_type));
        }
        if is_substituted(value) || names_object(inventory, namespace, value) {
            None
        } else if is_placeholder(value) {
            Some(Self::Placeholder)
        } else if may_name_secret(name, value) {
            Some(Self::Name)
        } else {
            Some(Self::Secret("a secret"))
        }
    }

    pub(super) const fn severity(self) -> Severity {
        match self {
            Self::Secret(_) => Severity::Critical,
            Self::Placeholder | Self::Name => Severity::Low,
        }
    }

    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Secret(secret_type) => secret_type,
            Self::Placeholder => "a placeholder",
            Self::Name => "the name of a Secret",
        }
    }
}

/// Whether a plugin, a template engine or a webhook puts the secret in place of this value.
pub(super) fn is_substituted(value: &str) -> bool {
    let value = value.trim();
    let has = |open: &str, close: &str| {
        let rest = value.split_once(open);
        rest.is_some_and(|(_, rest)| rest.contains(close))
    };
    let is_name = |name: &str| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-. |".contains(c);
        !name.is_empty() && name.chars().all(is_allowed) && !looks_generated(name)
    };
    let is_enclosed = |(open, close): (&str, &str)| {
        let inner = value
            .strip_prefix(open)
            .and_then(|rest| rest.strip_suffix(close));
        inner.is_some_and(is_name)
    };
    let is_variable = is_enclosed(("$", "")) && !value.contains(char::is_lowercase);
    // an expression in one line of a file says nothing about its other lines
    let has_expression = !value.contains('\n')
        && (has("<path:", ">") || has("{{", "}}") || has("${", "}") || has("ENC[", "]"));
    has_expression
        || is_variable
        || (value.starts_with("vault:") && value.contains('#'))
        || [("<", ">"), ("__", "__"), ("%", "%"), ("@", "@")]
            .into_iter()
            .any(is_enclosed)
}

/// Whether a value consists of words such as `change-me` or `your_api_key_here`, or is blanked out.
fn is_placeholder(value: &str) -> bool {
    let normal = normalize(value);
    let words: Vec<&str> = normal.split('_').collect();
    let is_marker = |word: &&str| {
        has_word(MARKERS, word) || (word.len() >= 3 && word.chars().all(|c| c == 'X'))
    };
    let is_form = words.first() == Some(&"YOUR") && words.last() == Some(&"HERE");
    let is_known = |word: &&str| is_marker(word) || has_word(FILLERS, word);
    is_form
        || value.chars().all(|c| "*.-".contains(c))
        || (words.iter().any(is_marker) && words.iter().all(is_known))
}

/// Whether a setting that ends in `SECRET` seems to hold the name of a Secret.
fn may_name_secret(name: &str, value: &str) -> bool {
    let name = normalize(name);
    let upper = value.to_uppercase();
    let name = name.strip_suffix("_KEY").unwrap_or(&name);
    let Some(subject) = name.strip_suffix("_SECRET") else {
        return false;
    };
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
    let is_object_name = value.chars().all(is_allowed) && !looks_generated(value);
    let names_contents = has_word(CONTENTS, subject.rsplit('_').next().unwrap_or(subject));
    let ending = upper.rsplit_once('-').map_or("", |(_, ending)| ending);
    is_object_name
        && (names_contents || has_word(CONTENTS, ending) || has_word(NAME_ENDINGS, ending))
}

/// Whether a value is the name of an object that a setting could refer to.
fn names_object(inventory: &Inventory, namespace: &str, value: &str) -> bool {
    let customs = [
        "ServiceAccount",
        "SealedSecret",
        "ExternalSecret",
        "Certificate",
    ];
    inventory.secrets.find(namespace, value).is_some()
        || inventory.config_maps.find(namespace, value).is_some()
        || customs
            .iter()
            .filter_map(|kind| inventory.custom(kind))
            .any(|table| table.find(namespace, value).is_some())
}
