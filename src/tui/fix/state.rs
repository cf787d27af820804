//! The state of a fix.

use super::protocol::Problem;
use crate::{
    domain::{ObjectRef, edit::Proposal},
    gate::git::PreparedFix,
    gitops::Location,
    insight::{
        incidents::Incident,
        repair::{FixCommit, RepairProgress, RepairStage},
    },
};

/// A fix, from its proposal to the end of the problem.
pub(crate) struct Fix {
    pub(super) title: String,
    pub(super) problem: Problem,
    /// The incident that the cause belongs to, as it was last seen.
    pub(super) incident: Option<Incident>,
    /// The job in progress.
    pub(super) busy: Option<Work>,
    pub(super) prepared: Option<PreparedFix>,
    /// The proposal of `prepared`, before any change in the editor.
    pub(super) proposal: Option<Proposal>,
    /// The edits that wait for the user to have a Helm chart pulled.
    pub(super) lacks_chart: Option<Box<Proposal>>,
    /// The unified diff of `prepared`.
    pub(super) diff: String,
    /// Why there is no patch, or why the last job failed.
    pub(super) error: Option<String>,
    /// The fixes to choose from, if the evidence leaves several.
    pub(super) options: Vec<Proposal>,
    /// The place for the user to edit, if there is no patch.
    pub(super) place: Option<Box<Location>>,
    pub(super) commit: Option<Commit>,
    pub(super) push: Option<Commit>,
    /// Why the glass was broken for the push.
    pub(super) reason: String,
    /// The commit on its way to the cluster, whoever has made it. There is none without an Application.
    pub(super) followed: Option<FixCommit>,
    /// How far that commit has come.
    pub(super) progress: Option<RepairProgress>,
    /// Whether the scans no longer find its incident, which has yet to end.
    pub(super) is_recovering: bool,
    pub(super) is_resolved: bool,
    /// Scroll offset, in lines.
    pub offset: usize,
}

/// A commit that was made or pushed.
pub(super) struct Commit {
    pub id: String,
    /// The outcome, as the journal has it.
    pub outcome: String,
}

/// A job in progress.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    Preparing,
    Editing,
    Planning,
    Committing,
    Pushing,
}

impl Work {
    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Preparing => "finding and checking the patch",
            Self::Editing => "waiting for the editor",
            Self::Planning => "reading the repository",
            Self::Committing => "committing",
            Self::Pushing => "pushing",
        }
    }
}

impl Fix {
    pub(super) const fn new(title: String, problem: Problem, incident: Option<Incident>) -> Self {
        Self {
            title,
            problem,
            incident,
            busy: None,
            prepared: None,
            proposal: None,
            lacks_chart: None,
            diff: String::new(),
            error: None,
            options: Vec::new(),
            place: None,
            commit: None,
            push: None,
            reason: String::new(),
            followed: None,
            progress: None,
            is_recovering: false,
            is_resolved: false,
            offset: 0,
        }
    }

    /// Returns the object whose manifest changes or, without a patch, that has the problem.
    pub(crate) fn object(&self) -> ObjectRef {
        match &self.prepared {
            Some(prepared) => prepared.proposal.object.clone(),
            None => self.problem.object(),
        }
    }

    /// Returns the Application that deploys the changed files.
    pub(super) fn application(&self) -> Option<&ObjectRef> {
        let followed = self.followed.as_ref().map(|commit| &commit.app);
        followed.or_else(|| self.prepared.as_ref()?.app.as_ref())
    }

    /// Returns the ID of the pushed commit.
    pub(super) fn pushed(&self) -> Option<&str> {
        self.push.as_ref().map(|push| &*push.id)
    }

    pub(super) fn is_committed(&self) -> bool {
        self.commit.is_some() || self.followed.is_some()
    }

    /// Whether the remote has its commit, also by a push from a shell.
    pub(super) fn is_pushed(&self) -> bool {
        self.push.is_some()
            || self
                .followed
                .as_ref()
                .is_some_and(|commit| commit.is_pushed)
    }

    pub(super) fn is_synced(&self) -> bool {
        self.progress
            .as_ref()
            .is_some_and(|progress| progress.stage == RepairStage::Works)
    }

    /// Whether its commit has not helped, so that it takes another.
    pub(super) fn has_failed(&self) -> bool {
        self.incident.is_some()
            && !self.is_resolved
            && !self.is_recovering
            && self
                .progress
                .as_ref()
                .is_some_and(|progress| !progress.is_under_way())
    }

    pub(super) fn is_blocked(&self) -> bool {
        let prepared = self.prepared.as_ref();
        prepared.is_some_and(|prepared| !prepared.patch.obstacles().is_empty())
    }

    /// Whether a commit or a push is in progress.
    pub(crate) const fn is_writing(&self) -> bool {
        matches!(self.busy, Some(Work::Committing | Work::Pushing))
    }

    /// Whether it has changed the checkout, and what comes of that has yet to show.
    pub(super) fn is_under_way(&self) -> bool {
        let is_over =
            self.is_resolved || self.has_failed() || self.is_synced() && self.incident.is_none();
        self.is_writing() || self.commit.is_some() && !is_over
    }
}
