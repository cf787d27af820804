//! The rule catalogue: each rule's title, rationale and fix, and the kinds it needs to read.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::domain::Text;

const TEXT: &str = include_str!("../../../assets/policy/rules.toml");

/// The description of a policy rule.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Rule {
    /// A short statement of the problem.
    pub title: Text,
    /// The reason it matters.
    pub why: Text,
    /// The recommended fix.
    pub fix: Text,
    /// Names of the kinds that must be readable to evaluate the rule.
    pub reads: Vec<Text>,
}

/// All rules by their id.
#[derive(Clone, Debug, Default)]
pub struct Catalogue(BTreeMap<Text, Rule>);

impl Catalogue {
    /// Returns the built-in rules.
    pub fn new() -> Self {
        // the text is compiled in, and a test checks that it parses
        Self(toml::from_str(TEXT).unwrap_or_default())
    }

    /// Returns the rule with this id, together with the catalogue's copy of the id.
    pub fn get(&self, id: &str) -> Option<(&Text, &Rule)> {
        self.0.get_key_value(id)
    }

    /// Iterates over all rules in order of id.
    pub fn iter(&self) -> impl Iterator<Item = (&Text, &Rule)> {
        self.0.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_rule_has_a_title_a_rationale_and_a_fix() {
        let catalogue = Catalogue::new();
        assert!(catalogue.iter().count() > 50);
        for (id, rule) in catalogue.iter() {
            assert!(
                [&rule.title, &rule.why, &rule.fix]
                    .iter()
                    .all(|text| !text.is_empty()),
                "{id}"
            );
        }
    }
}
