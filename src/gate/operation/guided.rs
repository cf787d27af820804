//! Plans the operations that offer the user their ways.

use std::{fmt, sync::Arc};

use super::{
    Inputs, Operation, Rollback,
    spec::Spec,
    step::{Call, Step, Ways},
};
use crate::{
    domain::{Object, ObjectRef, Time, join_truncated},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, NotPlanned, OperationPlan, PlanInputs, Rules, Tier,
        planner::{
            caused,
            impact::{gitops, write_scope},
        },
    },
    inventory::Inventory,
};

/// The ways to perform an operation on some objects.
#[derive(Debug, Default)]
pub(crate) struct Offers {
    pub plans: Vec<OperationPlan>,
    /// Why other ways are not possible.
    pub obstacles: Vec<String>,
}

/// The definition of an operation that works out the ways in which it is possible.
#[derive(Debug)]
pub struct Guided {
    pub(super) spec: Spec,
    /// Its entry in the menu.
    pub(super) label: &'static str,
    /// Whether the menu of an object of its kinds lists it. Most stay listed when they are not
    /// possible, and say what is missing.
    pub(super) is_listed: fn(&Inventory, &ObjectRef) -> bool,
    /// Plans it for one object.
    pub(super) ways: fn(&Inputs<'_>, &ObjectRef) -> Ways,
}

/// Plans an operation for one object, with the user's options.
pub(super) type WaysFn = Arc<dyn Fn(&Inputs<'_>, &ObjectRef) -> Ways + Send + Sync>;

/// What a guided operation was asked for, so that it can be planned again.
#[derive(Clone)]
pub(in crate::gate) struct GuidedRequest {
    ways: WaysFn,
    objects: Vec<ObjectRef>,
    /// The names of new objects have this time in them.
    now: Time,
}

impl fmt::Debug for GuidedRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("GuidedRequest").field(&self.objects).finish()
    }
}

impl GuidedRequest {
    /// Leaves out the other objects, if this is one of them.
    pub(in crate::gate) fn narrow_to(&mut self, object: &ObjectRef) {
        if self.objects.contains(object) {
            self.objects = vec![object.clone()];
        }
    }

    /// Plans the way that was chosen.
    pub(in crate::gate) fn plan_again(
        &self,
        shown: &OperationPlan,
        current: &PlanInputs,
    ) -> Result<OperationPlan, NotPlanned> {
        let inputs = Inputs::new(&current.inventory, &current.profile, self.now);
        let Offers { plans, obstacles } =
            shown
                .operation
                .offers_by(&self.ways, &inputs, &self.objects, &current.rules);
        let plan = plans.into_iter().find(|plan| plan.way == shown.way);
        let is_gone = |object: &&Object| current.inventory.object(&object.reference()).is_none();
        if plan.is_none()
            && let Some(gone) = shown.premises.objects.iter().find(is_gone)
        {
            return Err(NotPlanned::Gone(gone.reference().short()));
        }
        let obstacle = obstacles.into_iter().next();
        plan.ok_or_else(|| NotPlanned::Impossible(obstacle.unwrap_or_else(|| shown.way.clone())))
    }
}

impl PartialEq for Guided {
    fn eq(&self, other: &Self) -> bool {
        self.spec.name == other.spec.name
    }
}

impl Eq for Guided {}

impl Operation {
    /// Plans every way to perform it on these objects. Only a guided operation has any.
    pub(crate) fn offers(
        self,
        inputs: &Inputs<'_>,
        objects: &[ObjectRef],
        rules: &Rules,
    ) -> Offers {
        let Self::Guided(guided) = self else {
            return Offers::default();
        };
        let ways: WaysFn = Arc::new(guided.ways);
        self.offers_by(&ways, inputs, objects, rules)
    }

    /// Like [`Self::offers`], with ways that also depend on the user's options.
    pub(super) fn offers_by(
        self,
        ways: &WaysFn,
        inputs: &Inputs<'_>,
        objects: &[ObjectRef],
        rules: &Rules,
    ) -> Offers {
        let mut offers = Offers::default();
        for object in objects {
            for way in ways(inputs, object) {
                match way {
                    Ok(step) => offers.add(self, step, inputs, rules),
                    Err(reason) if objects.len() == 1 => offers.obstacles.push(reason),
                    Err(reason) => {
                        let reason = format!("{}: {reason}", object.short());
                        offers.obstacles.push(reason);
                    }
                }
            }
        }
        // these only add protection, and their executors read what they need
        let adds_only = [
            Self::BACK_UP_PVC,
            Self::KEEP_VOLUMES,
            Self::GUARD_VOLUMES,
            Self::RETAIN_VOLUME,
            Self::SILENCE,
        ]
        .contains(&self);
        for plan in &mut offers.plans {
            plan.premises.guided = (!adds_only).then(|| GuidedRequest {
                ways: ways.clone(),
                objects: objects.to_vec(),
                now: inputs.now,
            });
            plan.note_left_out(objects);
            for target in plan.premises.objects.clone() {
                write_scope::add_target(plan, inputs.inventory, &target);
                gitops::note_self_heal(plan, inputs.inventory, &target);
            }
            caused::add_scoped_pvcs(inputs, plan);
        }
        offers
    }
}

impl Offers {
    /// Adds a step to the plan of its way.
    fn add(&mut self, operation: Operation, step: Step, inputs: &Inputs<'_>, rules: &Rules) {
        if let Some(plan) = self.plans.iter_mut().find(|plan| plan.way == step.way) {
            return plan.add(step, inputs);
        }
        self.plans
            .push(OperationPlan::of(operation, step, inputs, rules));
    }
}

impl OperationPlan {
    fn of(operation: Operation, step: Step, inputs: &Inputs<'_>, rules: &Rules) -> Self {
        let mut plan = Self::new(operation, inputs.inventory.identity.context.to_string());
        plan.way.clone_from(&step.way);
        plan.apply_rules(rules);
        plan.add(step, inputs);
        plan
    }

    fn add(&mut self, step: Step, inputs: &Inputs<'_>) {
        self.premises
            .objects
            .extend(inputs.inventory.object(&step.target.object));
        self.targets.push(step.target.clone());
        if let Call::Kubernetes(procedure) = &step.call
            && let Some(tier) = procedure.tier()
        {
            self.raise_tier(tier);
            self.undo = procedure
                .undo()
                .or(self.operation.spec().stakes.undo_if_raised)
                .map(Into::into);
        }
        self.add_impact_of(&step);
        if self.commands.contains(&step.command) {
            return;
        }
        self.require_override(step.at_risk);
        if step.at_risk == DataAtRisk::Lost {
            self.raise_tier(Tier::Catastrophe);
        }
        if let Call::Kubernetes(procedure) = &step.call
            && let Some(mut caused) = procedure.caused(inputs)
        {
            self.require_override(caused.unsaved);
            self.raise_tier(caused.tier);
            caused.impact.retain(|line| !self.impact.contains(line));
            self.include(caused);
        }
        self.commands.push(step.command.clone());
        self.steps.push(step);
    }

    fn add_impact_of(&mut self, step: &Step) {
        for line in &step.impact {
            if !self.impact.contains(line) {
                self.impact.push(line.clone());
            }
        }
    }

    fn note_left_out(&mut self, objects: &[ObjectRef]) {
        let left_out: Vec<String> = objects
            .iter()
            .filter(|object| self.targets.iter().all(|target| target.object != **object))
            .map(ObjectRef::short)
            .collect();
        // an operation on the whole cluster has none of them as its target
        if !left_out.is_empty() && left_out.len() < objects.len() {
            let text = format!("it is not possible for {}", join_truncated(&left_out, 3));
            let line = ImpactLine::new(ImpactLevel::Caution, text);
            self.impact.insert(0, line);
        }
    }

    /// The operation and its objects in a few words.
    pub(crate) fn title(&self) -> String {
        let titles: Vec<&str> = self.targets.iter().map(|target| &*target.title).collect();
        format!("{}: {}", self.operation.label(), join_truncated(&titles, 3))
    }

    /// The revision that it returns its only workload to, if it does.
    pub(crate) fn rollback(&self) -> Option<&Rollback> {
        match self.steps.as_slice() {
            [step] => step.call.rollback(),
            _ => None,
        }
    }

    /// Whether its requests go to Alertmanager.
    pub(crate) fn is_for_alertmanager(&self) -> bool {
        let mut steps = self.steps.iter();
        steps.any(|step| matches!(step.call, Call::Alertmanager(_)))
    }

    /// Replaces a step by the one that its preflight found necessary, and adds the new impact lines.
    pub(in crate::gate) fn replace_step(&mut self, nth: usize, step: Step) {
        self.add_impact_of(&step);
        if let Some(old) = self.steps.get_mut(nth) {
            self.commands[nth].clone_from(&step.command);
            *old = step;
        }
    }
}
