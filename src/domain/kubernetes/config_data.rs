//! The contents of ConfigMaps, and what may be known of the contents of Secrets.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::{Lookup, Text, Time, VALUE_MASK};

/// The keys and texts of a ConfigMap. Secrets in them are masked, and every line keeps its number
/// and its ending.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ConfigData {
    /// A value that is binary, or a secret as a whole, is [`VALUE_MASK`].
    pub values: BTreeMap<Text, Text>,
    /// The last known write to its data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed: Option<Time>,
}

impl ConfigData {
    /// Returns the text under a key, unless all of it is masked.
    pub(crate) fn text(&self, key: &str) -> Lookup<&str> {
        match self.values.get(key) {
            Some(text) if text == VALUE_MASK => Lookup::NotRead("the value is masked".into()),
            Some(text) => Lookup::Found(text),
            None => Lookup::Absent,
        }
    }
}

/// The keys of a Secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SecretData {
    /// `None` where the key is known and its value was not read, or is blank.
    pub values: BTreeMap<Text, Option<SecretValue>>,
    /// The last known write to its data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed: Option<Time>,
}

/// What is kept of a value of a Secret: enough to compare it, and never the value.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
pub(crate) struct SecretValue {
    /// A hash of the value without its final line break. Its key is random and never stored, so a
    /// guess cannot be tested against it.
    pub digest: u64,
    /// The host and port, if the value is an address.
    pub address: Option<(Text, Option<u16>)>,
    pub ends_with_newline: bool,
}

impl PartialEq for SecretValue {
    fn eq(&self, other: &Self) -> bool {
        (self.digest, self.ends_with_newline) == (other.digest, other.ends_with_newline)
    }
}
