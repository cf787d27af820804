//! The only way to a [`ConfirmedGit`]. This must stay a leaf module, because child modules see
//! private fields.

use super::{ClusterState, GitChange, GitChangeError, PreparedFix, plan::Step, push::Push, syncs};
use crate::{
    domain::{Time, redacted},
    journal::{EntryKind, Record},
    redbutton::{
        Action, ChangePlan, GateError, Glass, ImpactLine, ReadOnly, Rules, SyncOptions, Tier,
        exec::audit, gate::needs::Needs,
    },
};

/// The settings that decide whether, and how, a checkout may be changed.
#[derive(Clone, Debug)]
pub(crate) struct GitGate {
    /// The kubeconfig context, for the glass and the journal.
    pub context: String,
    pub read_only: Option<ReadOnly>,
    pub rules: Rules,
}

/// A change that is allowed once it is confirmed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct GitPlan {
    step: Step,
    fix: PreparedFix,
    context: String,
    tier: Tier,
    needs: Needs,
}

/// A confirmed change. Executing it consumes it.
#[derive(Debug)]
pub(crate) struct ConfirmedGit {
    plan: GitPlan,
    reason: String,
    at: Time,
}

impl GitGate {
    /// Plans a change. For a push, it asks the remote which commits it lacks, and plans the syncs
    /// that they cause in `cluster`.
    pub(crate) async fn plan(
        &self,
        change: GitChange,
        fix: &PreparedFix,
        cluster: &ClusterState,
    ) -> Result<GitPlan, GitChangeError> {
        if let Some(reason) = self.read_only {
            return Err(GitChangeError::ReadOnly(reason));
        }
        if !fix.patch.blockers.is_empty() {
            return Err(GitChangeError::Blocked(fix.patch.blockers.clone()));
        }
        let step = match change {
            GitChange::Write => Step::Write,
            GitChange::Commit => Step::Commit,
            GitChange::Push => {
                let push = Push::read(&fix.patch.location).await?;
                let syncs = syncs::of_fix(&push, fix, cluster).await?;
                Step::Push(push.into(), syncs.into())
            }
        };
        let caused = step.syncs().map_or(Tier::Observe, |syncs| syncs.tier);
        let tier = self.rules.tier_of(change.name(), change.tier()).max(caused);
        let no_sync = || ChangePlan::new(Action::Sync(SyncOptions::APPLY), self.context.clone());
        let mut effect = step.syncs().cloned().unwrap_or_else(no_sync);
        effect.tier = tier;
        effect.cool_down_seconds = self.rules.cool_down();
        let name = (tier >= Tier::Destroy).then(|| fix.proposal.object.key.name.to_string());
        Ok(GitPlan {
            step,
            fix: fix.clone(),
            context: self.context.clone(),
            tier,
            needs: Needs::of(&effect, false, name.unwrap_or_default()),
        })
    }
}

impl GitPlan {
    pub(crate) const fn change(&self) -> GitChange {
        self.step.change()
    }

    /// The tier under the configured rules. Above a nudge, the glass must be open.
    pub(crate) const fn tier(&self) -> Tier {
        self.tier
    }

    /// The change in a few words.
    pub(crate) fn title(&self) -> String {
        self.step.title(&self.fix)
    }

    /// What the change does. For a push, this lists the syncs and every commit with its files.
    pub(crate) fn impact(&self) -> Vec<ImpactLine> {
        self.step.impact(&self.fix)
    }

    /// The equivalent command line.
    pub(crate) fn command(&self) -> String {
        self.step.command(&self.fix)
    }

    /// The text to type to confirm it; empty if none is needed.
    pub(crate) fn typed(&self) -> &str {
        &self.needs.typed
    }

    /// Returns the reason why a plan that is shown since `shown` cannot be confirmed now, if any.
    pub(crate) fn objection(
        &self,
        glass: &Glass,
        typed: &str,
        shown: Time,
        now: Time,
    ) -> Option<GateError> {
        if self.tier > Tier::Nudge && glass.open_for(&self.context, now).is_none() {
            return Some(GateError::Glass);
        }
        self.needs.objection(typed, shown, now)
    }

    /// Confirms the plan unless there is an [objection](Self::objection).
    pub(crate) fn confirm(
        &self,
        glass: &Glass,
        typed: &str,
        shown: Time,
        now: Time,
    ) -> Result<ConfirmedGit, GateError> {
        match self.objection(glass, typed, shown, now) {
            Some(err) => Err(err),
            None => Ok(ConfirmedGit {
                plan: self.clone(),
                reason: glass.reason_for(&self.context, now).into(),
                at: now,
            }),
        }
    }
}

impl ConfirmedGit {
    pub(crate) const fn change(&self) -> GitChange {
        self.plan.change()
    }

    /// The record that is written before the change. It lists no objects, because none of the
    /// cluster is changed, and so none can tell the outcome of an interrupted change.
    pub(super) fn intent(&self, user: &str) -> Record {
        let plan = &self.plan;
        let passed = plan.fix.patch.checks.iter().filter(|check| check.ran);
        let passed: Vec<String> = passed
            .map(|check| format!("{} passed", check.name))
            .collect();
        let reason = match &*self.reason {
            "" => &plan.fix.proposal.summary,
            reason => reason,
        };
        Record {
            who: user.into(),
            context: plan.context.clone(),
            reason: redacted(reason),
            command: redacted(plan.command()),
            plan: plan
                .impact()
                .iter()
                .map(|line| redacted(line.recorded()))
                .collect(),
            dry_run: passed.join("; "),
            overridden: if plan.needs.is_override {
                plan.needs.typed.clone()
            } else {
                String::new()
            },
            ..Record::new(
                EntryKind::Intent,
                &audit::new_id(self.at),
                &self.at.to_string(),
            )
        }
    }

    pub(super) fn into_parts(self) -> (Step, PreparedFix) {
        (self.plan.step, self.plan.fix)
    }
}
