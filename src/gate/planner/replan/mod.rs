//! The second plan of a change, from what the server has right before it is sent.

mod basis;
mod compare;

use super::{build, placeholder};
use crate::{
    domain::{Object, ObjectRef, Profile, Time},
    gate::{
        OperationPlan, Refusal, Rules, Target, Tier, Work,
        command::{Assessment, Classification, TypedCommand, judge_line},
        model::app_preview::Preview,
    },
    inventory::{Inventory, Supplement},
    journal::Registry,
};

/// The reason why a confirmed change has no second plan.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotPlanned {
    #[error("{0} does not exist any more")]
    Gone(String),
    #[error("{0} was replaced by a new object with the same name")]
    Replaced(String),
    #[error("it is no longer possible: {0}")]
    Impossible(String),
}

/// What a change is planned from.
#[derive(Clone)]
pub struct PlanInputs {
    pub(crate) inventory: Inventory,
    pub(crate) profile: Profile,
    pub(crate) rules: Rules,
    pub(crate) now: Time,
}

impl Work {
    /// The plan of its effect on the cluster.
    pub(in crate::gate) fn effect(&self) -> Option<&OperationPlan> {
        match self {
            Self::Operation(plan) => Some(plan),
            Self::Command(command) => Some(command.assessment.effect()),
            Self::Git(plan) => plan.syncs(),
        }
    }

    pub(in crate::gate) fn effect_mut(&mut self) -> Option<&mut OperationPlan> {
        match self {
            Self::Operation(plan) => Some(plan),
            Self::Command(command) => Some(command.assessment.effect_mut()),
            Self::Git(plan) => plan.syncs_mut(),
        }
    }

    /// Plans it again without asking Git, so a typed push gets its whole reach.
    pub(crate) fn plan_again(&self, inputs: &PlanInputs) -> Result<Self, NotPlanned> {
        Ok(match self {
            Self::Operation(plan) => Self::Operation(plan.plan_again(inputs)?.into()),
            Self::Command(command) => {
                let assessment = match command.assessment.plan() {
                    Some(plan) if !plan.selects_again() => {
                        Assessment::Planned(plan.plan_again(inputs)?.into())
                    }
                    _ => assess(&command.classification, inputs),
                };
                Self::Command(Box::new(TypedCommand {
                    classification: command.classification.clone(),
                    assessment,
                }))
            }
            Self::Git(_) => self.clone(),
        })
    }
}

fn assess(classification: &Classification, inputs: &PlanInputs) -> Assessment {
    Assessment::of(
        classification,
        &inputs.inventory,
        &inputs.profile,
        inputs.now,
    )
    .with_rules(&inputs.rules)
}

impl OperationPlan {
    /// The objects that were read for it alone.
    pub(crate) const fn supplement(&self) -> &Supplement {
        &self.premises.supplement
    }

    /// Whether it is a command that finds its own objects. A deployment keeps the manifests that
    /// its preflight read.
    fn selects_again(&self) -> bool {
        self.runs_as_typed
            && !self.is_checked_by_executor()
            && (!self.operation.deploys() || self.apps.shown.is_empty())
    }

    /// Whether it has no basis in the cluster, apart from what its executor reads.
    fn is_checked_by_executor(&self) -> bool {
        self.targets.iter().any(|target| target.object.is_guest())
            || self.operation.is_guided() && self.premises.guided.is_none()
            || self.operation.is_for_argocd()
                && !self.operation.deploys()
                && self.operation.built_in_tier() < Tier::Destroy
    }

    /// Plans the same change for those of its targets that are left.
    pub(crate) fn plan_again(&self, inputs: &PlanInputs) -> Result<Self, NotPlanned> {
        let mut plan = if self.is_checked_by_executor() {
            self.clone()
        } else if self.selects_again()
            && let Some(line) = self.commands.first()
        {
            let assessment = assess(&judge_line(line, &Registry::default()), inputs);
            assessment
                .plan()
                .cloned()
                .ok_or_else(|| NotPlanned::Gone(self.scope.clone()))?
        } else {
            self.check_identities(&inputs.inventory)?;
            match &self.premises.guided {
                Some(request) => request.plan_again(self, inputs)?,
                None => self.rebuild(inputs)?,
            }
        };
        plan.differences.clone_from(&self.differences);
        Ok(plan)
    }

    /// Returns a copy that is planned again for one target alone.
    pub(in crate::gate) fn narrowed_to(&self, object: &ObjectRef) -> Self {
        let mut plan = self.clone();
        if let Some(index) = self
            .targets
            .iter()
            .position(|target| target.object == *object)
        {
            plan.targets = vec![self.targets[index].clone()];
            plan.apps.shown = Vec::from_iter(self.apps.shown.get(index).cloned());
        }
        if let Some(request) = &mut plan.premises.guided {
            request.narrow_to(object);
        }
        plan
    }

    fn check_identities(&self, inventory: &Inventory) -> Result<(), NotPlanned> {
        let is_replaced = |target: &&Target| {
            target.is_identified()
                && inventory
                    .object(&target.object)
                    .is_some_and(|live| live.meta().uid != *target.uid)
        };
        self.targets
            .iter()
            .find(is_replaced)
            .map_or(Ok(()), |target| {
                Err(NotPlanned::Replaced(target.title.clone()))
            })
    }

    /// Whether the action still applies to its targets is left to the executor.
    fn rebuild(&self, inputs: &PlanInputs) -> Result<Self, NotPlanned> {
        let PlanInputs {
            inventory,
            profile,
            rules,
            now,
        } = inputs;
        let mut snapshots = self.apps.shown.iter();
        let current = self.targets.iter().filter_map(|target| {
            let preview = snapshots.next().map(|app| app.standing.preview.clone());
            let object = &target.object;
            let found = match self
                .premises
                .objects
                .iter()
                .find(|premise| premise.reference() == *object)
            {
                // its preflight and its executor read it from Argo CD
                Some(app) if self.operation.deploys() => app.clone(),
                _ => inventory
                    .object(object)
                    .or_else(|| (!target.is_identified()).then(|| placeholder(object)))?,
            };
            Some((found, preview.unwrap_or_default()))
        });
        let (found, previews): (Vec<Object>, Vec<Preview>) = current.unzip();
        if found.is_empty()
            && let Some(target) = self.targets.first()
        {
            return Err(NotPlanned::Gone(target.title.clone()));
        }
        let impossible = |refusal: Refusal| NotPlanned::Impossible(refusal.to_string());
        let mut plan = build(
            inventory,
            profile,
            self.operation,
            &found,
            &previews,
            &self.apps.resources,
            *now,
        )
        .map_err(impossible)?;
        if self.runs_as_typed {
            plan.take_command_of(self);
        } else {
            super::finish_action(&mut plan, inventory, &self.premises.supplement)
                .map_err(impossible)?;
        }
        Ok(plan.with_rules(rules))
    }
}
