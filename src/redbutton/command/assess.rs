//! Decides what a typed command needs before it runs, and checks a change again when it is confirmed.
//! The console, `redbutton run` and user commands all ask here.

use super::{
    Judgement, Needs, TypedCommand, judge_line,
    to_plan::{
        extent::reached_by,
        plan_command,
        unplanned::{UNCHECKED_DATA, may_delete_unlisted_pvcs},
    },
};
use crate::{
    domain::{Profile, Time},
    inventory::Inventory,
    journal::Registry,
    redbutton::{
        Action, ChangePlan, DataAtRisk, DryRun, ImpactLevel, ImpactLine, Refusal, Tier,
        git::{ClusterState, TypedPush},
        model::data_effect::{DataChanged, DataEffect},
        planner::{impact::reach::plan_reach, replan::replan},
    },
};

/// What is known about the effect of a command.
#[derive(Clone, Debug)]
pub(crate) enum Assessment {
    Planned(Box<ChangePlan>),
    Unplanned(Box<Reach>),
}

/// The data that a command without a plan can delete.
#[derive(Clone, Debug)]
pub(crate) struct Reach {
    /// Why a command that usually has a plan has none.
    refusal: Option<Refusal>,
    /// What it can cause. This plan is never executed.
    effect: ChangePlan,
    /// Whether that is the plan of the syncs that a push causes.
    is_push: bool,
}

impl Assessment {
    /// Whether the assessment of a command depends on the cluster.
    pub(crate) fn reads_cluster(judgement: &Judgement) -> bool {
        let (nothing, profile) = (Inventory::new(), Profile::default());
        plan_command(judgement, &nothing, &profile, Time::UNIX_EPOCH).is_some()
            || !reached_by(judgement, &nothing).here.is_empty()
    }

    /// The assessment of a command about which nothing is known but its verdict.
    pub(crate) fn unknown() -> Self {
        Self::unplanned(
            None,
            ChangePlan::new(Action::Delete { alone: false }, String::new()),
        )
    }

    /// The assessment of a command for which no cluster is read.
    pub(super) fn without_cluster(judgement: &Judgement) -> Self {
        let mut effect = ChangePlan::new(Action::Delete { alone: false }, String::new());
        if may_delete_unlisted_pvcs(judgement) {
            effect.require_override(DataAtRisk::Lost);
        }
        Self::unplanned(None, effect)
    }

    fn unplanned(refusal: Option<Refusal>, effect: ChangePlan) -> Self {
        Self::Unplanned(Box::new(Reach {
            refusal,
            effect,
            is_push: false,
        }))
    }

    /// Whether a command may delete data, however mild its tier is.
    pub(crate) fn may_reach_data(judgement: &Judgement) -> bool {
        let reached = reached_by(judgement, &Inventory::new());
        reached.anywhere || !reached.here.is_empty()
    }

    /// Whether the command is a push that reaches data, and [`Self::of_push`] may narrow that down.
    pub(crate) fn depends_on_git(&self, judgement: &Judgement) -> bool {
        let data = self.data();
        typed_push(judgement).is_some() && (data.reaches_data() || data.all_pvcs().next().is_some())
    }

    /// Plans the syncs that a push causes, as for the push of a fix. It asks the remote and renders
    /// manifests. Returns `None` if what is pushed cannot be found out.
    pub(crate) async fn of_push(judgement: &Judgement, cluster: &ClusterState) -> Option<Self> {
        let syncs = typed_push(judgement)?.plan(cluster).await?;
        Some(Self::Unplanned(Box::new(Reach {
            refusal: None,
            effect: syncs,
            is_push: true,
        })))
    }

    /// Plans a command, or else finds the data within its reach.
    pub(crate) fn of(
        judgement: &Judgement,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Self {
        let refusal = match plan_command(judgement, inventory, profile, now) {
            Some(Ok(plan)) => return Self::Planned(Box::new(plan)),
            Some(Err(refusal)) => Some(refusal),
            None => None,
        };
        let mut reached = reached_by(judgement, inventory);
        if refusal.is_some() {
            // a deletion whose objects were looked up, and do not exist
            reached.here.retain(|(extent, _)| !extent.is_any_object());
        }
        let mut reach = plan_reach(&reached.here, inventory, profile, now);
        let is_unchecked = reached.anywhere || may_delete_unlisted_pvcs(judgement);
        if is_unchecked {
            reach.require_override(DataAtRisk::Lost);
            reach.add_impact(ImpactLevel::Unknown, UNCHECKED_DATA);
        }
        Self::unplanned(refusal, reach)
    }

    pub(crate) fn plan(&self) -> Option<&ChangePlan> {
        match self {
            Self::Planned(plan) => Some(plan),
            Self::Unplanned(_) => None,
        }
    }

    /// The syncs that it causes, if it is a push that was planned.
    pub(crate) fn push(&self) -> Option<&ChangePlan> {
        match self {
            Self::Unplanned(reach) if reach.is_push => Some(&reach.effect),
            _ => None,
        }
    }

    pub(super) fn effect(&self) -> &ChangePlan {
        match self {
            Self::Planned(plan) => plan,
            Self::Unplanned(reach) => &reach.effect,
        }
    }

    pub(crate) fn impact(&self) -> &[ImpactLine] {
        &self.effect().impact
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
    pub(crate) fn needs(&self, judgement: &Judgement) -> Needs {
        let command = TypedCommand {
            judgement: judgement.clone(),
            assessment: self.clone(),
        };
        command.into_change("", None, DryRun::None).needs().clone()
    }

    /// Whether [`Self::needs`] is final only after a preflight: the newest commit and its manifests may
    /// delete more than Argo CD's last comparison shows.
    pub(crate) fn depends_on_preflight(&self, judgement: &Judgement) -> bool {
        judgement.tier > Tier::Nudge && self.plan().is_some_and(|plan| plan.verb.deploys())
    }

    /// Compares the volumes that were shown, and their backups, with those of a later assessment.
    pub(crate) fn compare(&self, current: &Self) -> Result<(), DataChanged> {
        self.data().compare(&current.data())?;
        self.push()
            .map_or(Ok(()), |shown| shown.still_deletes_nothing(current.push()))
    }
}

fn typed_push(judgement: &Judgement) -> Option<TypedPush> {
    TypedPush::parse(&judgement.line).filter(|_| !judgement.shell)
}

/// Plans any change again, right before it is sent, and compares the volumes that it deletes and their
/// backups with those that were shown.
pub(crate) fn check_plan_again(
    shown: &ChangePlan,
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Result<(), DataChanged> {
    // A typed command selects its objects again. A deployment keeps the manifests that its preflight read.
    let has_manifests = shown.verb.deploys() && !shown.apps.shown.is_empty();
    let current = match shown.commands.first() {
        Some(line) if shown.runs_as_typed && !has_manifests => {
            let judgement = judge_line(line, &Registry::default());
            Assessment::of(&judgement, inventory, profile, now).data()
        }
        // a guest has no PVCs, and its executor compares its configuration
        _ if shown.targets.iter().any(|target| target.object.is_guest()) => return Ok(()),
        _ => replan(shown, inventory, profile, now)
            .map_or_else(DataEffect::default, |plan| DataEffect::of(&plan)),
    };
    DataEffect::of(shown).compare(&current)
}
