//! The released `Plan`, and its conversion from and to the plan of an operation.

use std::sync::Arc;

use super::Action;
use crate::{
    domain::{AppResource, GuestState, ObjectRef, Profile, Time},
    inventory::{Inventory, Supplement},
    journal::Record,
    redbutton::{
        AffectedObject, AppPart, DataAtRisk, ImpactLine, OperationPlan, Refusal, Rules, Target,
        TargetDetails, Tier, operation::proxmox::terms::GuestTerms, plan_change,
    },
};

/// A planned change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The action.
    pub verb: Action,
    /// The objects that it is performed on.
    pub targets: Vec<Target>,
    /// The kubeconfig context.
    pub context: String,
    /// The equivalent commands.
    pub commands: Vec<String>,
    /// Its risk tier.
    pub tier: Tier,
    /// Its impact, one line each.
    pub impact: Vec<ImpactLine>,
    /// The affected namespaces and kinds, in one line.
    pub scope: String,
    /// What happens to data without a proven backup.
    pub unsaved: DataAtRisk,
    /// The pods that a drain evicts, one list per node.
    pub evicted: Vec<Vec<Target>>,
    /// The objects of a batch, or the pods of a drain.
    pub fates: Vec<AffectedObject>,
    /// The digest of each guest's configuration when the plan was shown.
    pub digests: Vec<String>,
    /// The part that concerns Argo CD Applications.
    pub apps: AppPart,
    /// Seconds before a batch or a loss of data can be confirmed.
    pub cool_down_seconds: i64,
    /// Whether the command was typed, and is run instead of an API call.
    pub runs_as_typed: bool,
}

impl Plan {
    /// An empty plan.
    #[must_use]
    pub fn new(action: Action, context: String) -> Self {
        Self::of(
            action,
            OperationPlan::new(action.operation_on(None), context),
        )
    }

    /// The released form of a plan, if a release had its operation.
    pub(in crate::compat) fn try_of(plan: OperationPlan) -> Option<Self> {
        Some(Self::of(Action::of(plan.operation)?, plan))
    }

    /// The released form of a plan for this action. Every line carries the details, because the
    /// caller may drop some of them.
    pub(super) fn of(action: Action, mut plan: OperationPlan) -> Self {
        let guests = plan.details.guests.iter_mut();
        let digests = guests.filter_map(|terms| terms.digest.take()).collect();
        let details = Arc::new(plan.details);
        for line in &mut plan.impact {
            line.compat_details.0 = Some(details.clone());
        }
        Self {
            // the planner sets the time of a new snapshot
            verb: Action::of(plan.operation).unwrap_or(action),
            fates: plan.affected,
            digests,
            targets: plan.targets,
            context: plan.context,
            commands: plan.commands,
            tier: plan.tier,
            impact: plan.impact,
            scope: plan.scope,
            unsaved: plan.unsaved,
            evicted: plan.evicted,
            apps: plan.apps,
            cool_down_seconds: plan.cool_down_seconds,
            runs_as_typed: plan.runs_as_typed,
        }
    }

    pub(super) fn to_operation(&self) -> OperationPlan {
        let object = self.targets.first().map(|target| &target.object);
        let mut plan = OperationPlan::new(self.verb.operation_on(object), String::new());
        self.clone().write_to(&mut plan);
        plan
    }

    /// Replaces what the released form has of a plan for the same operation.
    pub(in crate::compat) fn write_to(self, plan: &mut OperationPlan) {
        plan.details = self.details();
        plan.affected = self.fates;
        plan.targets = self.targets;
        plan.context = self.context;
        plan.commands = self.commands;
        plan.tier = self.tier;
        plan.impact = self.impact;
        plan.scope = self.scope;
        plan.unsaved = self.unsaved;
        plan.evicted = self.evicted;
        plan.apps = self.apps;
        plan.cool_down_seconds = self.cool_down_seconds;
        plan.runs_as_typed = self.runs_as_typed;
    }

    /// The details that its lines carry, with terms for each guest that the caller has added.
    fn details(&self) -> TargetDetails {
        let carried = self
            .impact
            .iter()
            .find_map(|line| line.compat_details.0.as_deref());
        let mut details = carried.cloned().unwrap_or_default();
        let guests = self.targets.iter().filter(|it| it.object.is_guest());
        let terms = guests.enumerate().map(|(nth, target)| {
            let planned = details.guests.iter().find(|it| it.guest == target.object);
            let mut terms = planned
                .cloned()
                .unwrap_or_else(|| self.default_terms(target));
            terms.digest = self.digests.get(nth).cloned();
            terms
        });
        details.guests = terms.collect();
        details
    }

    fn default_terms(&self, guest: &Target) -> GuestTerms {
        let status = guest.version.split(',').next().unwrap_or_default();
        let mut terms = GuestTerms::new(guest.object.clone());
        terms.starts_after_rollback =
            GuestState::new(status, "").is_powered_on() && !self.runs_as_typed;
        terms
    }

    /// Whether another plan is the same change, possibly with more impact lines.
    #[must_use]
    pub fn is_of_same(&self, other: &Self) -> bool {
        self.is_of(&other.to_operation())
    }

    pub(in crate::compat) fn is_of(&self, other: &OperationPlan) -> bool {
        let own = self.to_operation();
        (own.operation, &own.targets) == (other.operation, &other.targets)
            && own.snapshot_name() == other.snapshot_name()
            && own.runs_as_typed == other.runs_as_typed
            && own.apps.instance == other.apps.instance
            && own.apps.resources == other.apps.resources
    }

    /// Adds a warning for each unfinished journal record, of any console, that concerns a target.
    pub fn beside(&mut self, in_flight: &[Record]) {
        let mut plan = self.to_operation();
        plan.warn_of_concurrent(in_flight);
        *self = Self::of(self.verb, plan);
    }

    /// Returns a plan for the newer state of the applications, if the preflight refused this plan
    /// as outdated. The new plan needs its own preflight.
    ///
    /// Returns `None` if the plan was not outdated, or if the action is no longer possible.
    #[must_use]
    pub fn revised(&self, inventory: &Inventory, profile: &Profile, now: Time) -> Option<Self> {
        Self::try_of(self.to_operation().revised(inventory, profile, now)?)
    }

    /// Returns the text to type to confirm the plan. Empty if nothing has to be typed.
    #[must_use]
    pub fn typed(&self) -> String {
        self.to_operation().needs().typed
    }

    /// The typed text if it overrode the backup rule, for the journal. Otherwise empty.
    #[must_use]
    pub fn overridden(&self, typed: &str) -> String {
        if self.to_operation().needs().is_override {
            typed.to_owned()
        } else {
            String::new()
        }
    }

    /// A hint on what to type. Empty where the text explains itself.
    #[must_use]
    pub fn typed_means(&self) -> &'static str {
        self.to_operation().needs().typed_hint
    }

    /// Seconds to wait before it can be confirmed.
    #[must_use]
    pub fn cool_down(&self) -> i64 {
        self.to_operation().needs().cool_down
    }
}

impl Rules {
    /// Applies the tiers and the cool-down to a plan.
    #[must_use]
    pub fn applied_to(&self, plan: Plan) -> Plan {
        let mut configured = plan.to_operation();
        configured.apply_rules(self);
        Plan::of(plan.verb, configured)
    }
}

/// Makes a plan for one or several objects.
///
/// # Errors
/// [`Refusal`].
pub fn plan(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    now: Time,
) -> Result<Plan, Refusal> {
    plan_part(inventory, profile, action, objects, &[], now)
}

/// Makes a plan for some of the resources of one application, or for all of them if `resources` is
/// empty.
///
/// # Errors
/// [`Refusal`].
pub fn plan_part(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    resources: &[AppResource],
    now: Time,
) -> Result<Plan, Refusal> {
    let nothing = &Supplement::default();
    let operation = action.operation_on(objects.first());
    let planned = plan_change(
        inventory, nothing, profile, operation, objects, resources, now,
    )?;
    Ok(Plan::of(action, planned))
}
