//! A change that waits for its confirmation.

use super::{needs::Needs, summary::Summary};
use crate::gate::{
    DryRun, ImpactLevel, ImpactLine, OperationPlan,
    command::TypedCommand,
    git::GitPlan,
    model::git_way::{self, GitLookup},
};

/// A change: its description, what it needs, and the work `W` that makes it. Outside the gate it
/// can only be read.
#[derive(Clone, Debug)]
pub struct Change<W = Work> {
    summary: Summary,
    needs: Needs,
    work: W,
}

/// The work of any change that has a dialog.
#[derive(Clone, Debug)]
pub enum Work {
    Operation(Box<OperationPlan>),
    Command(Box<TypedCommand>),
    Git(Box<GitPlan>),
}

impl<W> Change<W> {
    pub(in crate::gate) fn new(summary: Summary, work: W) -> Self {
        Self {
            needs: Needs::of(&summary),
            summary,
            work,
        }
    }

    pub(crate) const fn summary(&self) -> &Summary {
        &self.summary
    }

    pub(crate) const fn needs(&self) -> &Needs {
        &self.needs
    }

    pub(crate) const fn work(&self) -> &W {
        &self.work
    }

    /// Gives up the change, to plan its work again.
    pub(crate) fn into_work(self) -> W {
        self.work
    }

    pub(super) fn into_parts(self) -> (Summary, Needs, W) {
        (self.summary, self.needs, self.work)
    }

    /// Whether its dry run was refused, so that it cannot be confirmed.
    pub(crate) const fn is_refused(&self) -> bool {
        matches!(self.summary.dry_run, DryRun::Refused(_))
    }

    /// Refuses it after its confirmation. The reason becomes its impact.
    pub(crate) fn outdate(&mut self, reason: &str) {
        self.summary.impact = vec![ImpactLine::new(
            ImpactLevel::Loss,
            format!("nothing was sent: {reason}"),
        )];
        self.summary.dry_run = DryRun::Refused(reason.into());
        self.summary.differences.clear();
        self.summary.checks.clear();
    }

    /// Completes its lines about Git, once their files are known.
    pub(crate) fn complete_git_ways(&mut self, lookups: Vec<GitLookup>) {
        git_way::complete(&mut self.summary.impact, lookups);
    }

    /// Adds a line that only its caller knows. It does not change what the change needs.
    pub(crate) fn add_note(&mut self, line: ImpactLine) {
        self.summary.impact.push(line);
    }

    /// Hides the kind of its work, for the dialog.
    pub(crate) fn any(self, kind: fn(Box<W>) -> Work) -> Change {
        Change {
            summary: self.summary,
            needs: self.needs,
            work: kind(Box::new(self.work)),
        }
    }
}

/// [`Work`], or one of its variants.
pub(crate) trait WorkKind: Clone {
    fn to_work(&self) -> Work;

    /// Becomes other work of its own kind.
    fn set(&mut self, work: Work);
}

impl WorkKind for Work {
    fn to_work(&self) -> Work {
        self.clone()
    }

    fn set(&mut self, work: Work) {
        *self = work;
    }
}

impl WorkKind for OperationPlan {
    fn to_work(&self) -> Work {
        Work::Operation(self.clone().into())
    }

    fn set(&mut self, work: Work) {
        if let Work::Operation(work) = work {
            *self = *work;
        }
    }
}

impl WorkKind for TypedCommand {
    fn to_work(&self) -> Work {
        Work::Command(self.clone().into())
    }

    fn set(&mut self, work: Work) {
        if let Work::Command(work) = work {
            *self = *work;
        }
    }
}

impl WorkKind for GitPlan {
    fn to_work(&self) -> Work {
        Work::Git(self.clone().into())
    }

    fn set(&mut self, work: Work) {
        if let Work::Git(work) = work {
            *self = *work;
        }
    }
}

impl<W> Change<W> {
    /// Compares it with its second plan. Returns that plan if it does more, to be confirmed instead.
    pub(crate) fn superseded_by(&mut self, mut current: Work) -> Option<W>
    where
        W: WorkKind,
    {
        let mut shown = self.work.to_work();
        let differences = shown.growth(&current);
        if !differences.is_empty() {
            current.effect_mut()?.differences = differences;
            let mut next = self.work.clone();
            next.set(current);
            return Some(next);
        }
        if let Work::Operation(shown) = &mut shown
            && let Work::Operation(current) = &current
        {
            shown.renew(current);
        }
        self.work.set(shown);
        None
    }
}

impl OperationPlan {
    /// Describes it for the gate.
    pub fn into_change(self, dry_run: DryRun) -> Change<Self> {
        Change::new(Summary::of_plan(&self, dry_run), self)
    }

    /// What it needs by itself.
    pub fn needs(&self) -> Needs {
        Needs::of(&Summary::of_plan(self, DryRun::None))
    }
}
