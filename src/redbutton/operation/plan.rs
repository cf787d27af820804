//! The ways to perform an operation, each as a change for the gate.

use super::{
    Inputs, Operation, Rollback,
    step::{Call, Step, Ways},
};
use crate::{
    domain::{ObjectRef, Profile, Time, join_truncated},
    inventory::Inventory,
    redbutton::{
        Change, DataAtRisk, DataChanged, DryRun, ImpactLevel, ImpactLine, Route, Rules, Summary,
        Target, Tier, gate::summary::Count, model::data_effect::DataEffect,
        planner::caused::CausedDeletion,
    },
    text::capitalized,
};

/// The ways to perform an operation on some objects.
#[derive(Debug, Default)]
pub(crate) struct Offers {
    pub plans: Vec<OperationPlan>,
    /// Why other ways are not possible.
    pub obstacles: Vec<String>,
}

/// One way to perform an operation, for the objects that allow it.
#[derive(Clone, Debug)]
pub(crate) struct OperationPlan {
    operation: &'static Operation,
    way: String,
    context: String,
    tier: Tier,
    cool_down: i64,
    targets: Vec<Target>,
    steps: Vec<Step>,
    impact: Vec<ImpactLine>,
}

impl Operation {
    /// Plans every way to perform it on these objects.
    pub(crate) fn offers(
        &'static self,
        inputs: &Inputs<'_>,
        objects: &[ObjectRef],
        rules: &Rules,
    ) -> Offers {
        self.offers_by(|object| (self.ways)(inputs, object), inputs, objects, rules)
    }

    /// Like [`Self::offers`], with ways that also depend on the user's options.
    pub(super) fn offers_by(
        &'static self,
        ways: impl Fn(&ObjectRef) -> Ways,
        inputs: &Inputs<'_>,
        objects: &[ObjectRef],
        rules: &Rules,
    ) -> Offers {
        let mut offers = Offers::default();
        for object in objects {
            for way in ways(object) {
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
        for plan in &mut offers.plans {
            plan.note_left_out(objects);
        }
        offers
    }
}

impl Offers {
    /// Adds a step to the plan of its way.
    fn add(
        &mut self,
        operation: &'static Operation,
        step: Step,
        inputs: &Inputs<'_>,
        rules: &Rules,
    ) {
        if let Some(plan) = self.plans.iter_mut().find(|plan| plan.way == step.way) {
            return plan.add(step);
        }
        self.plans
            .push(OperationPlan::of(operation, step, inputs, rules));
    }
}

impl OperationPlan {
    pub(super) fn of(
        operation: &'static Operation,
        step: Step,
        inputs: &Inputs<'_>,
        rules: &Rules,
    ) -> Self {
        let mut plan = Self {
            operation,
            way: step.way.clone(),
            context: inputs.inventory.identity.context.to_string(),
            tier: operation.tier(rules),
            cool_down: rules.cool_down(),
            targets: Vec::new(),
            steps: Vec::new(),
            impact: Vec::new(),
        };
        plan.add(step);
        plan
    }

    fn add(&mut self, step: Step) {
        self.targets.push(step.target.clone());
        if let Call::Procedure(procedure) = &step.call
            && let Some(tier) = procedure.tier()
        {
            self.tier = self.tier.max(tier);
        }
        self.add_impact_of(&step);
        if self.steps.iter().all(|other| other.command != step.command) {
            self.steps.push(step);
        }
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
            let text = format!("not possible for {}", join_truncated(&left_out, 3));
            let line = ImpactLine::new(ImpactLevel::Caution, text);
            self.impact.insert(0, line);
        }
    }

    pub(crate) const fn operation(&self) -> &'static Operation {
        self.operation
    }

    fn deletions(&self) -> impl Iterator<Item = &CausedDeletion> {
        self.steps.iter().filter_map(|step| match &step.call {
            Call::Procedure(procedure) => procedure.deletion(),
            _ => None,
        })
    }

    /// Compares the PVCs that it deletes, and their backups, with those in a later inventory.
    pub(crate) fn check_again(
        &self,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Result<(), DataChanged> {
        self.deletions()
            .try_for_each(|deletion| deletion.check_again(inventory, profile, now))
    }

    /// The name of its way.
    pub(crate) fn way(&self) -> &str {
        &self.way
    }

    /// The operation and its objects in a few words.
    pub(crate) fn title(&self) -> String {
        let titles: Vec<&str> = self.targets.iter().map(|target| &*target.title).collect();
        format!("{}: {}", self.operation.label, join_truncated(&titles, 3))
    }

    /// The kubeconfig context.
    pub(crate) fn context(&self) -> &str {
        &self.context
    }

    pub(crate) fn targets(&self) -> &[Target] {
        &self.targets
    }

    /// The revision that it returns its only workload to, if it does.
    pub(crate) fn rollback(&self) -> Option<&Rollback> {
        match self.steps.as_slice() {
            [step] => step.rollback(),
            _ => None,
        }
    }

    /// Whether its requests go to Alertmanager.
    pub(crate) fn is_for_alertmanager(&self) -> bool {
        let mut steps = self.steps.iter();
        steps.any(|step| matches!(step.call, Call::Alertmanager(_)))
    }

    pub(in crate::redbutton) fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// Replaces a step by the one that its preflight found necessary, and adds the new impact lines.
    pub(in crate::redbutton) fn replace_step(&mut self, nth: usize, step: Step) {
        self.add_impact_of(&step);
        if let Some(old) = self.steps.get_mut(nth) {
            *old = step;
        }
    }

    /// Describes it for the gate, with its dry run and the fields that this found to change.
    pub(crate) fn into_change(self, dry_run: DryRun, fields: Vec<String>) -> Change<Self> {
        let at_risk = self.steps.iter().map(|step| step.at_risk).max();
        let at_risk = at_risk.unwrap_or_default();
        let tier = match at_risk {
            DataAtRisk::Lost => Tier::Catastrophe,
            DataAtRisk::Nothing | DataAtRisk::Stays => self.tier,
        };
        let summary = Summary {
            title: capitalized(&format!("{} ({})", self.title(), self.way)),
            commands: self.steps.iter().map(|step| step.command.clone()).collect(),
            targets: self.targets.clone(),
            recorded_objects: self.targets.iter().map(Target::recorded).collect(),
            impact: self.impact.clone(),
            fields,
            volumes: DataEffect::of_operation(at_risk, self.deletions().map(|it| &it.plan)),
            stakes: self.operation.stakes,
            checks: dry_run.describe(),
            dry_run,
            count: if tier >= Tier::Destroy {
                Count::Targets
            } else {
                Count::Nothing
            },
            cool_down_seconds: self.cool_down,
            ..Summary::new(self.operation.name, Route::Request, tier, &self.context)
        };
        Change::new(summary, self)
    }
}
