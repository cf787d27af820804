//! Plans a change to a checkout or its remote, as a change for the gate.

use super::{
    ClusterState, GitChange, GitChangeError, PreparedFix, checkout, plan::GitStep, push::Push,
    syncs,
};
use crate::{
    domain::redacted,
    gate::{
        Change, ImpactLine, OperationPlan, ReadOnly, Route, Rules, Tier,
        authorization::summary::Summary, model::data_effect::DataEffect,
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

/// The work of writing, committing or pushing a fix.
#[derive(Clone, Debug)]
pub struct GitPlan {
    pub(super) step: GitStep,
    pub(super) fix: PreparedFix,
    gate: GitGate,
}

impl GitPlan {
    pub(crate) const fn change(&self) -> GitChange {
        self.step.change()
    }

    pub(in crate::gate) fn syncs(&self) -> Option<&OperationPlan> {
        self.step.syncs()
    }

    pub(in crate::gate) fn syncs_mut(&mut self) -> Option<&mut OperationPlan> {
        match &mut self.step {
            GitStep::Push(_, syncs) => Some(syncs),
            GitStep::Write | GitStep::Commit | GitStep::TakeBack(_) => None,
        }
    }

    /// Whether it is a push that has failed its check.
    pub(crate) fn is_certain_to_fail(&self) -> bool {
        self.syncs().is_some_and(OperationPlan::fails_check)
    }

    /// Whether it is a push of this commit alone, and that has no other files than the patch.
    pub(crate) fn pushes_only(&self, id: &str) -> bool {
        let GitStep::Push(push, _) = &self.step else {
            return false;
        };
        let patched = checkout::names(&self.fix.patch);
        let is_patched = |file: &String| patched.contains(&file.as_str());
        push.head == id
            && matches!(&push.commits[..], [commit] if commit.changed.iter().chain(&commit.deleted).all(is_patched))
    }

    /// Plans the syncs of the same commits for another state of the cluster.
    pub(crate) async fn plan_again(&mut self, cluster: &ClusterState) {
        if let GitStep::Push(push, syncs) = &mut self.step {
            **syncs = syncs::of_fix(push, &self.fix, cluster).await;
        }
    }

    /// Describes it for the gate.
    pub(crate) fn into_change(self) -> Change<Self> {
        Change::new(self.gate.describe(&self.step, &self.fix), self)
    }
}

impl GitGate {
    /// Plans a change. For a push, it asks the remote which commits it lacks, and plans the syncs
    /// that they cause in `cluster`.
    pub(crate) async fn plan(
        &self,
        change: GitChange,
        fix: &PreparedFix,
        cluster: &ClusterState,
    ) -> Result<Change<GitPlan>, GitChangeError> {
        if let Some(reason) = self.read_only {
            return Err(GitChangeError::ReadOnly(reason));
        }
        if !fix.patch.obstacles().is_empty() {
            return Err(GitChangeError::Blocked(fix.patch.obstacles()));
        }
        let step = match change {
            GitChange::Write => GitStep::Write,
            GitChange::Commit => GitStep::Commit,
            GitChange::Push => {
                let push = Push::read(&fix.patch.location).await?;
                let syncs = syncs::of_fix(&push, fix, cluster).await;
                GitStep::Push(push.into(), syncs.into())
            }
        };
        Ok(GitPlan {
            step,
            fix: fix.clone(),
            gate: self.clone(),
        }
        .into_change())
    }

    /// Plans to take back a commit that was made from a fix, and could not be pushed.
    pub(crate) fn plan_take_back(&self, fix: &PreparedFix, commit: &str) -> Change<GitPlan> {
        GitPlan {
            step: GitStep::TakeBack(commit.into()),
            fix: fix.clone(),
            gate: self.clone(),
        }
        .into_change()
    }

    /// It records no objects, because none of the cluster is changed, and so none can tell the outcome
    /// of an interrupted change.
    fn describe(&self, step: &GitStep, fix: &PreparedFix) -> Summary {
        let change = step.change();
        let syncs = step.syncs();
        let caused = syncs.map_or(Tier::Observe, |syncs| syncs.tier);
        let own = self.rules.tier_of(change.name(), change.tier());
        let tier = own.max(caused);
        let route = match syncs {
            None => Route::Checkout,
            Some(syncs) if syncs.deletes_nothing() => Route::Push,
            Some(_) => Route::Request,
        };
        let passed = fix.patch.checks.iter().filter(|check| check.ran);
        let passed: Vec<String> = passed
            .map(|check| format!("{} passed", check.name))
            .collect();
        let mut impact = step.impact(fix);
        impact.extend(
            self.rules
                .describe_raise(change.name(), change.tier().max(caused)),
        );
        for wording in impact.iter_mut().flat_map(ImpactLine::wordings) {
            *wording = redacted(&*wording);
        }
        let word = (tier >= Tier::Destroy).then(|| fix.proposal.object.key.name.to_string());
        Summary {
            title: step.title(fix),
            commands: vec![redacted(step.command(fix))],
            targets: syncs.map(|syncs| syncs.targets.clone()).unwrap_or_default(),
            impact,
            volumes: syncs.map(DataEffect::of).unwrap_or_default(),
            stakes: change.stakes(),
            differences: syncs
                .map(|syncs| syncs.differences.clone())
                .unwrap_or_default(),
            undo: syncs.and_then(OperationPlan::undo),
            checks: passed.join("; "),
            purpose: redacted(&fix.proposal.summary),
            takes_yes: own < Tier::Destroy && syncs.is_some_and(OperationPlan::takes_yes),
            word: word.unwrap_or_default(),
            cool_down_seconds: self.rules.cool_down(),
            ..Summary::new(change.name(), route, tier, &self.context)
        }
    }
}
