//! Tiers and the cool-down from the configuration. A tier can only be raised.

use std::collections::BTreeMap;

use crate::gate::{
    ImpactLevel, ImpactLine, Tier, git::GitChange, model::plan::COOL_DOWN, operation::Operation,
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
            let (action, built_in) = named_actions()
                .map(|action| (action.name, action.built_in_tier))
                .find(|(action, _)| action.eq_ignore_ascii_case(name))
                .ok_or_else(|| {
                    let names: Vec<&str> = named_actions().map(|action| action.name).collect();
                    format!(
                        "`{name}` is not an action; expected one of: {}",
                        names.join(", ")
                    )
                })?;
            let tier = Tier::parse(tier_name).ok_or_else(|| {
                format!("`{tier_name}` is not a tier; expected observe, nudge, disrupt, destroy or catastrophe")
            })?;
            if tier < built_in {
                return Err(format!(
                    "`{name}` has the built-in tier {}: a tier can only be raised",
                    built_in.as_str()
                ));
            }
            // an action may be listed in two letter cases
            let highest = raised.entry(action).or_insert(tier);
            *highest = tier.max(*highest);
        }
        Ok(Self {
            raised,
            cool_down_seconds: i64::from(cool_down_seconds),
        })
    }

    /// The tier of the action with this name and built-in tier.
    pub(crate) fn tier_of(&self, name: &str, built_in: Tier) -> Tier {
        self.raised
            .get(name)
            .map_or(built_in, |raised| built_in.max(*raised))
    }

    /// Says that the configuration raises an action above the tier of its plan, if it does.
    pub(in crate::gate) fn describe_raise(&self, name: &str, planned: Tier) -> Option<ImpactLine> {
        let tier = self.raised.get(name).filter(|tier| **tier > planned)?;
        let text = format!(
            "your configuration raises {name} to the tier {}",
            tier.as_str()
        );
        Some(ImpactLine::new(ImpactLevel::Caution, text))
    }

    /// The seconds to wait before a catastrophe can be confirmed.
    pub(in crate::gate) const fn cool_down(&self) -> i64 {
        self.cool_down_seconds
    }
}

/// An action that has a name under `[tiers]`.
pub(crate) struct NamedAction {
    pub name: &'static str,
    pub built_in_tier: Tier,
    /// The kinds that offer it, or a description of what does.
    pub kinds: Vec<&'static str>,
}

/// Returns everything whose tier can be raised.
pub(crate) fn named_actions() -> impl Iterator<Item = NamedAction> {
    // the operations on a VM and on a guest that share a name are listed together
    let by_name = Operation::ALL.chunk_by(|a, b| a.name() == b.name());
    let operations = by_name.map(|alike| NamedAction {
        name: alike[0].name(),
        built_in_tier: alike[0].built_in_tier(),
        kinds: alike
            .iter()
            .flat_map(|operation| operation.spec().kinds)
            .copied()
            .collect(),
    });
    let git_changes = GitChange::CONFIGURABLE.map(|change| NamedAction {
        name: change.name(),
        built_in_tier: change.tier(),
        kinds: vec!["a fix in a Git checkout"],
    });
    operations.chain(git_changes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::{
        OperationPlan,
        operation::{NodeOperation, PodOperation, WorkloadOperation},
    };

    fn rules_with(name: &str, tier: &str) -> Result<Rules, String> {
        Rules::new(&BTreeMap::from([(name.into(), tier.into())]), 9)
    }

    #[test]
    fn a_tier_is_raised_and_never_lowered() {
        let rules = rules_with("workload.restart", "destroy").unwrap();
        assert_eq!(
            Operation::Workload(WorkloadOperation::Restart).tier(&rules),
            Tier::Destroy
        );
        assert_eq!(
            Operation::Node(NodeOperation::Cordon).tier(&rules),
            Tier::Disrupt
        );
        // a higher built-in tier stays
        let rules = rules_with("workload.scale", "disrupt").unwrap();
        assert_eq!(
            Operation::Workload(WorkloadOperation::Scale(0)).tier(&rules),
            Tier::Destroy
        );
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
        let mut plan = OperationPlan::new(Operation::Pod(PodOperation::Delete), "lab".into());
        plan.apply_rules(&rules);
        assert_eq!((plan.tier, plan.needs().cool_down), (Tier::Catastrophe, 9));
    }
}
