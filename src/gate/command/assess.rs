//! Decides what a typed command needs before it runs.
//! The console, `redbutton run` and user commands all ask here.

use super::{
    Classification, Needs, TypedCommand,
    normalize::Context,
    to_plan::{
        extent::{Reached, reached_by},
        of_refused, plan_command, plan_remaining,
        unplanned::{Approval, UNCHECKED_DATA, Unknown},
        write_scope::{self, LineScopes},
    },
};
use crate::{
    domain::{CompactSort, Freshness, Kind, Profile, Time},
    gate::{
        Change, DataAtRisk, DryRun, ImpactLevel, ImpactLine, OperationPlan, Refusal, Rules, Tier,
        git::{ClusterState, TypedPush},
        model::data_effect::{DataEffect, Exposure},
        operation::Operation,
        planner::impact::{
            kept,
            reach::{plan_reach, worst_exposure},
            write_scope::UNREAD_PVCS,
        },
    },
    inventory::Inventory,
};

/// What is known about the effect of a command.
#[derive(Clone, Debug)]
pub(crate) enum Assessment {
    Planned(Box<OperationPlan>),
    Unplanned(Box<Reach>),
}

/// The data that a command without a plan can delete.
#[derive(Clone, Debug)]
pub(crate) struct Reach {
    /// Why a command that usually has a plan has none.
    refusal: Option<Refusal>,
    /// What it can cause. This plan is never executed.
    effect: OperationPlan,
    /// Whether that is the plan of the syncs that a push causes.
    is_push: bool,
    /// What an approval can do for it, given the volumes that are not kept.
    approval: Approval,
    /// The plans that the commands of its line have by themselves.
    parts: Vec<OperationPlan>,
}

impl Assessment {
    /// Whether the assessment of a command depends on the cluster.
    pub(crate) fn reads_cluster(classification: &Classification) -> bool {
        let nothing = Inventory::new();
        let profile = Profile::default();
        plan_command(classification, &nothing, &profile, Time::UNIX_EPOCH).is_some()
            || reached_by(classification, &nothing, Context::Any).depends_on_cluster()
    }

    /// Whether a command may stop pods, and so depends on whether a PVC is being deleted.
    pub(crate) fn may_stop_pods(classification: &Classification) -> bool {
        let scopes = write_scope::of_line(classification, &Inventory::new(), Context::Any);
        !scopes.all.is_empty()
    }

    /// The assessment of a command about which nothing is known but its verdict.
    pub(crate) fn unknown() -> Self {
        let effect = OperationPlan::new(Operation::DELETE, String::new());
        Self::Unplanned(Box::new(Reach::new(effect)))
    }

    /// Whether a command may delete data, however mild its tier is.
    pub(crate) fn may_reach_data(classification: &Classification) -> bool {
        let mut reached = reached_by(classification, &Inventory::new(), Context::Any);
        reached.here.retain(|(extent, _)| !extent.only_names_pvcs());
        reached.anywhere || reached.depends_on_cluster()
    }

    /// Plans the syncs that a push causes, as for the push of a fix. It asks the remote and renders
    /// manifests. Returns `None` if what is pushed cannot be found out.
    pub(crate) async fn of_push(
        classification: &Classification,
        cluster: &ClusterState,
    ) -> Option<Self> {
        let syncs = typed_push(classification)?.plan(cluster).await?;
        Some(Self::of_syncs(syncs))
    }

    /// The assessment of a push that causes these syncs. No approval covers one that has failed its check.
    pub(crate) fn of_syncs(syncs: OperationPlan) -> Self {
        let approval = if syncs.fails_check() {
            Approval::Ignored
        } else {
            Approval::Possible
        };
        Self::Unplanned(Box::new(Reach {
            is_push: true,
            approval,
            ..Reach::new(syncs)
        }))
    }

    /// Plans a command, or else finds the data within its reach.
    pub(crate) fn of(
        classification: &Classification,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Self {
        let refusal = match plan_command(classification, inventory, profile, now) {
            Some(Ok(plan)) => return Self::Planned(Box::new(plan)),
            Some(Err(refusal)) => Some(refusal),
            None => None,
        };
        let reach = Reach::of(classification, inventory, profile, now);
        Self::Unplanned(Box::new(Reach { refusal, ..reach }))
    }

    pub(crate) fn plan(&self) -> Option<&OperationPlan> {
        match self {
            Self::Planned(plan) => Some(plan),
            Self::Unplanned(_) => None,
        }
    }

    /// The syncs that it causes, if it is a push that was planned.
    pub(crate) fn push(&self) -> Option<&OperationPlan> {
        match self {
            Self::Unplanned(reach) if reach.is_push => Some(&reach.effect),
            _ => None,
        }
    }

    pub(in crate::gate) fn effect_mut(&mut self) -> &mut OperationPlan {
        match self {
            Self::Planned(plan) => plan,
            Self::Unplanned(reach) => &mut reach.effect,
        }
    }

    pub(in crate::gate) fn effect(&self) -> &OperationPlan {
        match self {
            Self::Planned(plan) => plan,
            Self::Unplanned(reach) => &reach.effect,
        }
    }

    pub(crate) fn impact(&self) -> &[ImpactLine] {
        &self.effect().impact
    }

    /// The line that says that the PVCs in its scope were not read, if it has one.
    pub(crate) fn unread_pvcs(&self) -> Option<&ImpactLine> {
        self.impact().iter().find(|line| line.text == UNREAD_PVCS)
    }

    /// Why a command that usually has a plan has none.
    pub(crate) fn refusal(&self) -> Option<&Refusal> {
        match self {
            Self::Planned(_) => None,
            Self::Unplanned(reach) => reach.refusal.as_ref(),
        }
    }

    pub(crate) fn data(&self) -> DataEffect {
        DataEffect::of(self.effect())
    }

    /// Decides what the command needs.
    pub(crate) fn needs(&self, classification: &Classification) -> Needs {
        self.change(classification).needs().clone()
    }

    /// Describes the command as a change in no context, which is only looked at.
    pub(crate) fn change(&self, classification: &Classification) -> Change<TypedCommand> {
        let command = TypedCommand {
            classification: classification.clone(),
            assessment: self.clone(),
        };
        command.into_change("", None, DryRun::None)
    }

    /// Whether its effect is so uncertain that no approval covers it, or that none is offered for it.
    pub(super) fn is_uncertain(&self, is_asked: bool) -> bool {
        let Self::Unplanned(reach) = self else {
            return self.unread_pvcs().is_some();
        };
        reach.approval == Approval::Ignored || (is_asked && reach.approval == Approval::NotOffered)
    }

    /// Whether it powers off a guest, or leaves one down that should boot again.
    pub(crate) fn harms_guest(&self) -> bool {
        self.effect().harms_guest || self.parts().iter().any(|part| part.harms_guest)
    }

    /// The plans that the commands of a line have by themselves.
    pub(in crate::gate) fn parts(&self) -> &[OperationPlan] {
        match self {
            Self::Planned(_) => &[],
            Self::Unplanned(reach) => &reach.parts,
        }
    }

    /// Gives the commands of a line their configured tiers and cool-down.
    pub(crate) fn with_rules(mut self, rules: &Rules) -> Self {
        match &mut self {
            Self::Planned(plan) => plan.apply_rules(rules),
            Self::Unplanned(reach) if reach.is_push => {
                reach.effect.cool_down_seconds = rules.cool_down()
            }
            Self::Unplanned(reach) => reach
                .parts
                .iter_mut()
                .for_each(|part| part.apply_rules(rules)),
        }
        self
    }

    /// Whether [`Self::needs`] is final only after a preflight: the newest commit and its manifests may
    /// delete more than Argo CD's last comparison shows.
    pub(crate) fn depends_on_preflight(&self, classification: &Classification) -> bool {
        classification.tier > Tier::Nudge
            && self.plan().is_some_and(|plan| plan.operation.deploys())
    }
}

impl Reach {
    const fn new(effect: OperationPlan) -> Self {
        Self {
            refusal: None,
            effect,
            is_push: false,
            approval: Approval::Possible,
            parts: Vec::new(),
        }
    }

    /// Joins the plans of a line's commands with the data within the reach of the others.
    fn of(
        classification: &Classification,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Self {
        let mut reached = reached_by(classification, inventory, Context::of(inventory));
        let mut parts = Vec::new();
        for (operation, objects) in &reached.actions {
            match plan_remaining(inventory, profile, *operation, objects.clone(), now) {
                Ok(plan) => parts.push(plan),
                Err(_) => reached
                    .here
                    .extend(of_refused(*operation, objects.clone(), inventory)),
            }
        }
        let plans = parts.clone();
        let scopes = write_scope::of_line(classification, inventory, Context::of(inventory));
        let mut effect = plan_reach(parts, &reached.here, &scopes.all, inventory, profile, now);
        if reached.anywhere {
            effect.require_override(DataAtRisk::Lost);
            effect.add_impact(ImpactLevel::Unknown, UNCHECKED_DATA);
        }
        // as an action, that is never made without a confirmation
        let removes_finalizers = plans.iter().any(|plan| plan.operation.removes_finalizers());
        if classification.tier > Tier::Nudge
            && reached.unknown.iter().any(|unknown| unknown.is_here)
        {
            kept::of_unknown_effect(&mut effect, inventory);
        }
        let approvals = [
            add_unknown(&mut effect, &reached, inventory),
            add_unread_pvcs(&mut effect, &scopes, inventory),
        ];
        Self {
            approval: approvals
                .into_iter()
                .chain(removes_finalizers.then_some(Approval::Ignored))
                .fold(Approval::Possible, Approval::max),
            parts: plans,
            ..Self::new(effect)
        }
    }
}

/// Says what is not known about a command's effect, and returns what an approval can do for it.
fn add_unknown(effect: &mut OperationPlan, reached: &Reached, inventory: &Inventory) -> Approval {
    const MAX_LINES: usize = 3;
    if reached.unknown.is_empty() {
        return Approval::Possible;
    }
    let exposure = worst_exposure(inventory);
    let is_exposed = exposure == Exposure::Exposed;
    let is_safe = !is_exposed && inventory.is_listed(Kind::Claim.as_str());
    let shown = if !is_safe || inventory.claims.is_empty() {
        Exposure::Exposed
    } else {
        exposure
    };
    let mut unknown: Vec<&Unknown> = reached.unknown.iter().collect();
    unknown.compact_sort_by_key(|unknown| std::cmp::Reverse(unknown.approval));
    for unknown in unknown.iter().take(MAX_LINES) {
        effect.add_impact(ImpactLevel::Unknown, unknown.describe(shown));
    }
    effect.sort();
    let approvals = unknown.iter().map(|unknown| match unknown.approval {
        Approval::Ignored if !unknown.is_here || !is_safe => Approval::Ignored,
        Approval::NotOffered if is_exposed => Approval::NotOffered,
        _ => Approval::Possible,
    });
    let approval = approvals.max().unwrap_or(Approval::Possible);
    effect.keeping.would_help |=
        is_exposed && approval > Approval::Possible && inventory.can_start_keeping();
    approval
}

/// Says if it is not known whether a PVC in a command's scope is being deleted, and returns what an
/// approval can do then. A script or `ssh` stays approved, because it may be what repairs the cluster.
fn add_unread_pvcs(
    effect: &mut OperationPlan,
    scopes: &LineScopes,
    inventory: &Inventory,
) -> Approval {
    let freshness = inventory.freshness(Kind::Claim);
    if scopes.all.is_empty() || freshness.is_complete() || !inventory.has_cluster() {
        return Approval::Possible;
    }
    let is_denied = matches!(freshness, Freshness::Forbidden(_) | Freshness::Partial(..));
    // the plan has said which scopes a missing permission concerns
    if !is_denied || inventory.is_dump() {
        effect.add_impact(ImpactLevel::Unknown, UNREAD_PVCS);
    }
    let is_unread = effect.impact.iter().any(|line| line.text == UNREAD_PVCS);
    if is_unread && scopes.has_client && !inventory.is_dump() {
        Approval::Ignored
    } else {
        Approval::Possible
    }
}

fn typed_push(classification: &Classification) -> Option<TypedPush> {
    if classification.shell {
        None
    } else {
        TypedPush::parse(&classification.line)
    }
}
