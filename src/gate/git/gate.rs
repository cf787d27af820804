//! Plans a change to a checkout or its remote, as a change for the gate.

use std::path::PathBuf;

use super::{
    ClusterState, GitChange, GitChangeError, PreparedFix, checkout,
    plan::{GitStep, PlannedPush},
    preview,
    push::Push,
    syncs,
};
use crate::{
    domain::{CheckoutState, redacted},
    gate::{
        Change, ImpactLine, OperationPlan, ReadOnly, Route, Rules, Tier,
        authorization::summary::Summary, model::data_effect::DataEffect,
    },
    gitops::Location,
};

/// The settings that decide whether, and how, a checkout may be changed.
#[derive(Clone, Debug)]
pub(crate) struct GitGate {
    /// The kubeconfig context, for the glass and the journal.
    pub context: String,
    pub read_only: Option<ReadOnly>,
    pub rules: Rules,
}

/// The work of a change to a checkout or its remote.
#[derive(Clone, Debug)]
pub struct GitPlan {
    pub(super) step: GitStep,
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
            GitStep::Push(planned) => Some(&mut planned.syncs),
            GitStep::Write(_) | GitStep::Commit(_) | GitStep::TakeBack(..) | GitStep::Pull(_) => {
                None
            }
        }
    }

    /// Whether it is a push that has failed its check.
    pub(crate) fn is_certain_to_fail(&self) -> bool {
        self.syncs().is_some_and(OperationPlan::fails_check)
    }

    /// Whether it is a push of this commit alone, and that has no other files than the patch.
    pub(crate) fn pushes_only(&self, id: &str) -> bool {
        let (GitStep::Push(planned), Some(fix)) = (&self.step, self.step.fix()) else {
            return false;
        };
        let push = &planned.push;
        let patched = checkout::names(&fix.patch);
        let is_patched = |file: &String| patched.contains(&file.as_str());
        push.head == id
            && matches!(&push.commits[..], [commit] if commit.changed.iter().chain(&commit.deleted).all(is_patched))
    }

    /// Plans the syncs of the same commits for another state of the cluster.
    pub(crate) async fn plan_again(&mut self, cluster: &ClusterState) {
        if let GitStep::Push(planned) = &mut self.step {
            planned.syncs = syncs::of_push(&planned.push, planned.fix.as_ref(), cluster).await;
        }
    }

    /// Describes it for the gate.
    pub(crate) fn into_change(self) -> Change<Self> {
        Change::new(self.gate.describe(&self.step), self)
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
        self.check_writable()?;
        if !fix.patch.obstacles().is_empty() {
            return Err(GitChangeError::Blocked(fix.patch.obstacles()));
        }
        let Location {
            checkout: root,
            repository,
            revision,
            ..
        } = &fix.patch.location;
        let commits_first = change == GitChange::CommitAndPush;
        let step = match change {
            GitChange::Write => GitStep::Write(fix.clone().into()),
            GitChange::Commit => GitStep::Commit(fix.clone().into()),
            GitChange::Pull => GitStep::Pull(vec![root.clone()]),
            GitChange::Push | GitChange::CommitAndPush => {
                let preview = if commits_first {
                    Some(preview::commit(fix).await?)
                } else {
                    None
                };
                let push = Push::read(root, (repository, revision), preview).await?;
                let syncs = syncs::of_push(&push, Some(fix), cluster).await;
                GitStep::Push(
                    PlannedPush {
                        push,
                        syncs,
                        fix: Some(fix.clone()),
                        commits_first,
                    }
                    .into(),
                )
            }
        };
        Ok(self.change_of(step))
    }

    /// Plans to push the commits that a checkout already has.
    pub(crate) async fn plan_push(
        &self,
        checkout: &CheckoutState,
        cluster: &ClusterState,
    ) -> Result<Change<GitPlan>, GitChangeError> {
        self.check_writable()?;
        let push = Push::read(
            &checkout.root,
            (&checkout.repository, &checkout.followed),
            None,
        )
        .await?;
        let syncs = syncs::of_push(&push, None, cluster).await;
        Ok(self.change_of(GitStep::Push(
            PlannedPush {
                push,
                syncs,
                fix: None,
                commits_first: false,
            }
            .into(),
        )))
    }

    pub(crate) fn plan_pull(&self, roots: Vec<PathBuf>) -> Result<Change<GitPlan>, GitChangeError> {
        self.check_writable()?;
        Ok(self.change_of(GitStep::Pull(roots)))
    }

    /// Plans to take back a commit that was made from a fix, and could not be pushed.
    pub(crate) fn plan_take_back(&self, fix: &PreparedFix, commit: &str) -> Change<GitPlan> {
        self.change_of(GitStep::TakeBack(fix.clone().into(), commit.into()))
    }

    fn check_writable(&self) -> Result<(), GitChangeError> {
        self.read_only
            .map_or(Ok(()), |reason| Err(GitChangeError::ReadOnly(reason)))
    }

    fn change_of(&self, step: GitStep) -> Change<GitPlan> {
        GitPlan {
            step,
            gate: self.clone(),
        }
        .into_change()
    }

    /// It records no objects, because none of the cluster is changed, and so none can tell the outcome
    /// of an interrupted change.
    fn describe(&self, step: &GitStep) -> Summary {
        let change = step.change();
        let syncs = step.syncs();
        let caused = syncs.map_or(Tier::Observe, |syncs| syncs.tier);
        let configured = |change: GitChange| self.rules.tier_of(change.name(), change.tier());
        let own = match change {
            GitChange::CommitAndPush => configured(change).max(configured(GitChange::Commit)),
            _ => configured(change),
        };
        let tier = own.max(caused);
        let route = match syncs {
            None => Route::Checkout,
            Some(syncs) if syncs.deletes_nothing() => Route::Push,
            Some(_) => Route::Request,
        };
        let checks = step.fix().into_iter().flat_map(|fix| &fix.patch.checks);
        let passed = checks.filter(|check| check.ran);
        let passed: Vec<String> = passed
            .map(|check| format!("{} passed", check.name))
            .collect();
        let mut impact = step.impact();
        impact.extend(
            self.rules
                .describe_raise(change.name(), change.tier().max(caused)),
        );
        for wording in impact.iter_mut().flat_map(ImpactLine::wordings) {
            *wording = redacted(&*wording);
        }
        let word = (tier >= Tier::Destroy).then(|| step.word());
        Summary {
            title: step.title(),
            commands: step.commands().iter().map(redacted).collect(),
            targets: syncs.map(|syncs| syncs.targets.clone()).unwrap_or_default(),
            impact,
            volumes: syncs.map(DataEffect::of).unwrap_or_default(),
            stakes: change.stakes(),
            differences: syncs
                .map(|syncs| syncs.differences.clone())
                .unwrap_or_default(),
            undo: syncs.and_then(OperationPlan::undo),
            checks: passed.join("; "),
            purpose: redacted(
                step.fix()
                    .map_or_else(|| step.title(), |fix| fix.proposal.summary.clone()),
            ),
            is_approved: change == GitChange::Pull && tier <= Tier::Nudge,
            takes_yes: own < Tier::Destroy && syncs.is_some_and(OperationPlan::takes_yes),
            word: word.unwrap_or_default(),
            cool_down_seconds: self.rules.cool_down(),
            ..Summary::new(change.name(), route, tier, &self.context)
        }
    }
}
