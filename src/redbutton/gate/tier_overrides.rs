//! Tiers and the cool-down from the configuration. A tier can only be raised.

use std::collections::BTreeMap;

use crate::redbutton::{
    Action, Plan, Tier,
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
        for (name, tier_name) in tiers {
            let action = CONFIGURABLE
                .iter()
                .find(|action| action.name() == name)
                .ok_or_else(|| {
                    let names: Vec<&str> =
                        CONFIGURABLE.iter().map(|action| action.name()).collect();
                    format!(
                        "`{name}` is not an action; expected one of: {}",
                        names.join(", ")
                    )
                })?;
            let tier = Tier::parse(tier_name).ok_or_else(|| {
                format!("`{tier_name}` is not a tier; expected observe, nudge, disrupt, destroy or catastrophe")
            })?;
            if tier < action.tier() {
                return Err(format!(
                    "`{name}` has the built-in tier {}: a tier can only be raised",
                    action.tier().as_str()
                ));
            }
            raised.insert(action.name(), tier);
        }
        Ok(Self {
            raised,
            cool_down_seconds: i64::from(cool_down_seconds),
        })
    }

    /// The tier of an action under this configuration.
    #[must_use]
    pub fn tier(&self, action: Action) -> Tier {
        let built_in = action.tier();
        self.raised
            .get(action.name())
            .map_or(built_in, |raised| built_in.max(*raised))
    }

    /// Applies the tiers and the cool-down to a plan.
    #[must_use]
    pub fn applied_to(&self, mut plan: Plan) -> Plan {
        let tier = self.tier(plan.verb);
        plan.raise_tier(tier);
        plan.cool_down_seconds = self.cool_down_seconds;
        plan
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules_with(name: &str, tier: &str) -> Result<Rules, String> {
        Rules::new(&BTreeMap::from([(name.into(), tier.into())]), 9)
    }

    #[test]
    fn a_tier_is_raised_and_never_lowered() {
        let rules = rules_with("workload.restart", "destroy").unwrap();
        assert_eq!(rules.tier(Action::Restart), Tier::Destroy);
        assert_eq!(rules.tier(Action::Cordon), Tier::Disrupt);
        // a higher built-in tier stays
        let rules = rules_with("workload.scale", "disrupt").unwrap();
        assert_eq!(rules.tier(Action::Scale(0)), Tier::Destroy);
        assert!(
            rules_with("claim.delete", "nudge")
                .unwrap_err()
                .contains("can only be raised")
        );
        assert!(
            rules_with("claim.eat", "destroy")
                .unwrap_err()
                .contains("not an action")
        );
        assert!(
            rules_with("claim.delete", "boom")
                .unwrap_err()
                .contains("not a tier")
        );
    }

    #[test]
    fn a_plan_gets_the_configured_tier_and_cool_down() {
        let rules = rules_with("pod.delete", "catastrophe").unwrap();
        let plan = rules.applied_to(Plan::new(Action::DeletePod, "lab".into()));
        assert_eq!((plan.tier, plan.cool_down()), (Tier::Catastrophe, 9));
    }
}
