//! A step as a runbook file has it: a string, or a table with a premise and risks.

use std::{collections::BTreeMap, fmt};

use serde::{
    Deserialize, Deserializer,
    de::{Error, MapAccess, Visitor, value::MapAccessDeserializer},
};
use toml::Spanned;

/// For each fact, the regex that its value must match.
pub(super) type ConditionTable = BTreeMap<String, Spanned<String>>;

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StepTable {
    pub text: String,
    #[serde(default)]
    pub when: ConditionTable,
    #[serde(default)]
    pub unless: ConditionTable,
    pub loses: Option<String>,
    pub exposes: Option<String>,
}

/// A step in either form. An untagged enum would lose the position and the reason of an error.
pub(super) struct StepEntry(pub StepTable);

impl<'de> Deserialize<'de> for StepEntry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(StepVisitor).map(Self)
    }
}

struct StepVisitor;

impl<'de> Visitor<'de> for StepVisitor {
    type Value = StepTable;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string, or a table with `text`")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<StepTable, E> {
        Ok(StepTable {
            text: text.into(),
            ..StepTable::default()
        })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<StepTable, A::Error> {
        StepTable::deserialize(MapAccessDeserializer::new(map))
    }
}
