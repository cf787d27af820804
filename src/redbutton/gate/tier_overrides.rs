//! Tiers and the cool-down from the configuration. A tier can only be raised.

use std::collections::BTreeMap;

use crate::redbutton::{
    Plan, Tier, Verb,
    model::{plan::COOL_DOWN, spec::CONFIGURABLE},
};

/// Raised tiers by the name of the action, and the cool-down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rules {
    raised: BTreeMap<&'static str, Tier>,
    cool_down_seconds: i64,
}

impl Default for Rules {
    fn default() -> Self {
        Self {
            raised: BTreeMap::new(),
            cool_down_seconds: COOL_DOWN,
        }
    }
}

impl Rules {
    /// Reads `action = tier` pairs.
    ///
    /// # Errors
    /// A message about an unknown action or tier, or about a tier that would be lowered.
    pub fn new(tiers: &BTreeMap<String, String>, cool_down_seconds: u16) -> Result<Self, String> {
        let mut raised = BTreeMap::new();
        for (name, word) in tiers {
            let verb = CONFIGURABLE
                .iter()
                .find(|verb| verb.name() == name)
                .ok_or_else(|| {
                    let all: Vec<&str> = CONFIGURABLE.iter().map(|verb| verb.name()).collect();
                    format!("`{name}` is not an action; expected one of: {}", all.join(", "))
                })?;
            let tier = Tier::parse(word).ok_or_else(|| {
                format!("`{word}` is not a tier; expected observe, nudge, disrupt, destroy or catastrophe")
            })?;
            if tier < verb.tier() {
                return Err(format!(
                    "`{name}` has the built-in tier {}: a tier can only be raised",
                    verb.tier().as_str()
                ));
            }
            raised.insert(verb.name(), tier);
        }
        Ok(Self {
            raised,
            cool_down_seconds: i64::from(cool_down_seconds),
        })
    }

    /// The tier of an action under this configuration.
    #[must_use]
    pub fn tier(&self, verb: Verb) -> Tier {
        let own = verb.tier();
        self.raised
            .get(verb.name())
            .map_or(own, |raised| own.max(*raised))
    }

    /// Applies the tiers and the cool-down to a plan.
    #[must_use]
    pub fn applied_to(&self, mut plan: Plan) -> Plan {
        let tier = self.tier(plan.verb);
        plan.at_least(tier);
        plan.cool_down_seconds = self.cool_down_seconds;
        plan
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(name: &str, word: &str) -> Result<Rules, String> {
        Rules::new(&BTreeMap::from([(name.into(), word.into())]), 9)
    }

    #[test]
    fn a_tier_is_raised_and_never_lowered() {
        let rules = of("workload.restart", "destroy").unwrap();
        assert_eq!(rules.tier(Verb::Restart), Tier::Destroy);
        assert_eq!(rules.tier(Verb::Cordon), Tier::Disrupt);
        // a higher built-in tier stays
        let rules = of("workload.scale", "disrupt").unwrap();
        assert_eq!(rules.tier(Verb::Scale(0)), Tier::Destroy);
        assert!(
            of("claim.delete", "nudge")
                .unwrap_err()
                .contains("can only be raised")
        );
        assert!(
            of("claim.eat", "destroy")
                .unwrap_err()
                .contains("not an action")
        );
        assert!(of("claim.delete", "boom").unwrap_err().contains("not a tier"));
    }

    #[test]
    fn a_raised_plan_is_typed_for_and_waits_as_long_as_configured() {
        let rules = of("pod.delete", "catastrophe").unwrap();
        let plan = rules.applied_to(Plan::new(Verb::DeletePod, "lab".into()));
        assert_eq!((plan.tier, plan.cool_down()), (Tier::Catastrophe, 9));
    }
}
