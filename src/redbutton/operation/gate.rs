//! The only way to a [`ConfirmedOperation`]. This must stay a leaf module, because child modules
//! see private fields.

use super::{
    Inputs, Operation, Rollback,
    step::{Call, Step},
};
use crate::{
    domain::{ObjectRef, Time, join_truncated},
    journal::{EntryKind, Record},
    redbutton::{
        DataAtRisk, DryRun, GateError, Glass, ImpactLevel, ImpactLine, Rules, Target, Tier,
        exec::audit,
    },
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
    /// The fields that change, as far as the dry run has read them.
    changes: Vec<String>,
}

/// A confirmed operation. Executing it consumes it.
#[derive(Debug)]
pub(crate) struct ConfirmedOperation {
    plan: OperationPlan,
    dry_run: DryRun,
    reason: String,
    at: Time,
}

impl Operation {
    /// Plans every way to perform it on these objects.
    pub(crate) fn offers(
        &'static self,
        inputs: &Inputs<'_>,
        objects: &[ObjectRef],
        rules: &Rules,
    ) -> Offers {
        let mut offers = Offers::default();
        for object in objects {
            for way in (self.ways)(inputs, object) {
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
        let tier = operation.tier(rules);
        let mut plan = OperationPlan {
            operation,
            way: step.way.clone(),
            context: inputs.inventory.identity.context.to_string(),
            tier,
            cool_down: match tier {
                Tier::Catastrophe => rules.cool_down(),
                _ => 0,
            },
            targets: Vec::new(),
            steps: Vec::new(),
            impact: Vec::new(),
            changes: Vec::new(),
        };
        plan.add(step);
        self.plans.push(plan);
    }
}

impl OperationPlan {
    fn add(&mut self, step: Step) {
        self.targets.push(step.target.clone());
        for line in &step.impact {
            if !self.impact.contains(line) {
                self.impact.push(line.clone());
            }
        }
        if self.steps.iter().all(|other| other.command != step.command) {
            self.steps.push(step);
        }
    }

    fn note_left_out(&mut self, objects: &[ObjectRef]) {
        let left_out: Vec<String> = objects
            .iter()
            .filter(|object| self.targets.iter().all(|target| target.object != **object))
            .map(ObjectRef::short)
            .collect();
        if !left_out.is_empty() {
            let text = format!("not possible for {}", join_truncated(&left_out, 3));
            let line = ImpactLine::new(ImpactLevel::Caution, text);
            self.impact.insert(0, line);
        }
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

    /// The tier under the configured rules.
    pub(crate) const fn tier(&self) -> Tier {
        self.tier
    }

    pub(crate) fn targets(&self) -> &[Target] {
        &self.targets
    }

    pub(crate) fn impact(&self) -> &[ImpactLine] {
        &self.impact
    }

    /// The revision that it returns its only workload to, if it does.
    pub(crate) fn rollback(&self) -> Option<&Rollback> {
        match self.steps.as_slice() {
            [step] => step.rollback(),
            _ => None,
        }
    }

    pub(crate) fn changes(&self) -> &[String] {
        &self.changes
    }

    /// Sets the fields that the dry run has found to change.
    pub(crate) fn with_changes(self, changes: Vec<String>) -> Self {
        Self { changes, ..self }
    }

    /// Whether its requests go to Alertmanager.
    pub(crate) fn is_for_alertmanager(&self) -> bool {
        let mut steps = self.steps.iter();
        steps.any(|step| matches!(step.call, Call::Alertmanager(_)))
    }

    /// The equivalent commands.
    pub(crate) fn commands(&self) -> Vec<String> {
        self.steps.iter().map(|step| step.command.clone()).collect()
    }

    pub(in crate::redbutton) const fn name(&self) -> &'static str {
        self.operation.name
    }

    pub(in crate::redbutton) fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// The text to type to confirm it; empty if none is needed.
    pub(crate) fn typed(&self) -> String {
        let name = self.targets.first().map_or("", |target| &target.called);
        if self
            .steps
            .iter()
            .any(|step| step.at_risk > DataAtRisk::Nothing)
        {
            return format!("lose the data of {name}");
        }
        match (self.tier, self.targets.len()) {
            (Tier::Observe | Tier::Nudge | Tier::Disrupt, _) => String::new(),
            (Tier::Destroy, 1) => name.to_owned(),
            (Tier::Destroy | Tier::Catastrophe, count) => format!("{name} {count}"),
        }
    }

    /// Whether the glass keeps it from being confirmed.
    pub(crate) fn is_behind(&self, glass: &Glass, now: Time) -> bool {
        glass.is_welded() || self.tier > Tier::Nudge && glass.open_for(&self.context, now).is_none()
    }

    /// Returns the reason why a plan that is shown since `shown` cannot be confirmed now, if any.
    pub(crate) fn objection(
        &self,
        dry_run: &DryRun,
        glass: &Glass,
        typed: &str,
        (shown, now): (Time, Time),
    ) -> Option<GateError> {
        if self.is_behind(glass, now) {
            return Some(GateError::Glass);
        }
        if let DryRun::Refused(message) = dry_run {
            return Some(GateError::DryRun(message.clone()));
        }
        let cooling = self.cool_down - now.duration_since(shown).as_secs();
        if cooling > 0 {
            return Some(GateError::CoolDown(cooling));
        }
        let wanted = self.typed();
        (typed != wanted).then_some(GateError::Typed(wanted))
    }

    /// Confirms the plan unless there is an [objection](Self::objection).
    pub(crate) fn confirm(
        &self,
        dry_run: &DryRun,
        glass: &Glass,
        typed: &str,
        (shown, now): (Time, Time),
    ) -> Result<ConfirmedOperation, GateError> {
        match self.objection(dry_run, glass, typed, (shown, now)) {
            Some(err) => Err(err),
            None => Ok(ConfirmedOperation {
                plan: self.clone(),
                dry_run: dry_run.clone(),
                reason: glass.reason_for(&self.context, now).to_owned(),
                at: now,
            }),
        }
    }
}

impl ConfirmedOperation {
    pub(crate) const fn plan(&self) -> &OperationPlan {
        &self.plan
    }

    /// The reason given for breaking the glass.
    pub(crate) fn reason(&self) -> &str {
        &self.reason
    }

    /// The record that is written before it is executed.
    pub(in crate::redbutton) fn intent(&self, user: &str) -> Record {
        let (plan, id) = (&self.plan, audit::new_id(self.at));
        let impact = plan.impact.iter().map(ImpactLine::recorded);
        Record {
            who: user.into(),
            context: plan.context.clone(),
            reason: self.reason.clone(),
            command: plan.commands().join("; "),
            objects: plan.targets.iter().map(Target::recorded).collect(),
            plan: plan.changes.iter().cloned().chain(impact).collect(),
            dry_run: self.dry_run.describe(),
            ..Record::new(EntryKind::Intent, &id, &self.at.to_string())
        }
    }
}
