//! The requests of the fix screen, and their replies.

use std::{path::PathBuf, sync::Arc};

use crate::{
    domain::{
        ObjectRef, Time,
        edit::{FieldValue, Proposal},
    },
    gate::{
        Authorized, Change,
        git::{GitChange, GitGate, GitOutcome, GitPlan, PreparedFix},
    },
    gitops::{Location, ManifestFile},
    insight::{diagnosis::Conclusion, policy::Finding, repair::FixCommit, revisions::Undo},
    inventory::Inventory,
};

/// What is to be fixed.
#[derive(Clone)]
pub(crate) enum Problem {
    /// A diagnosis, and the index of one of its causes.
    Cause(Box<Conclusion>, usize),
    Finding(Arc<Finding>),
    /// Given values for fields of an object, and the reason for them.
    Values(ObjectRef, Vec<FieldValue>, String),
    /// Whatever the edits that a model suggests are meant to fix.
    Suggested(Box<Proposal>),
    /// A StorageClass that deletes its volumes.
    DeletingClass(ObjectRef),
    /// A rollout that is undone in Git.
    Undo(Undo),
    /// Whatever the user has changed in the file of an object.
    Edited(Box<ManifestFile>, Box<Location>),
}

impl Problem {
    /// Returns the object that has the problem.
    pub(super) fn object(&self) -> ObjectRef {
        match self {
            Self::Cause(diagnosis, index) => {
                let cause = diagnosis.causes.get(*index);
                cause
                    .map_or(&diagnosis.subject, |cause| &cause.object)
                    .clone()
            }
            Self::Finding(finding) => finding.object.object(),
            Self::Values(object, ..) | Self::DeletingClass(object) => object.clone(),
            Self::Suggested(proposal) => proposal.object.clone(),
            Self::Undo(undo) => undo.workload.clone(),
            Self::Edited(file, _) => file.object.clone(),
        }
    }

    /// Whether both are the same rule or cause on the same object.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Cause(first, at), Self::Cause(second, other_at)) => {
                let causes = first.causes.get(*at).zip(second.causes.get(*other_at));
                causes.is_some_and(|(a, b)| (&a.id, &a.object) == (&b.id, &b.object))
            }
            (Self::Finding(a), Self::Finding(b)) => (&a.id, &a.object) == (&b.id, &b.object),
            (Self::Values(a, first, _), Self::Values(b, second, _)) => (a, first) == (b, second),
            (Self::Suggested(a), Self::Suggested(b)) => a == b,
            (Self::Undo(a), Self::Undo(b)) => a == b,
            _ => false,
        }
    }
}

/// The question where the checkout of a repository is, with its latest answer.
pub(crate) struct CheckoutQuestion {
    pub repository: String,
    /// The file that the answer is stored in.
    pub config_file: PathBuf,
    /// The edits that wait for the checkout.
    pub proposal: Proposal,
    /// Why they have no patch.
    pub reason: String,
    /// The directory, as the user typed it.
    pub answer: String,
    /// Why that directory, or else the configured one, cannot be used.
    pub rejection: Option<String>,
}

/// A job for the fix with this ID.
pub(crate) struct FixRequest {
    pub id: u64,
    pub job: FixJob,
}

pub(crate) enum FixJob {
    /// Find the edits for a problem, and their patch.
    Propose(Box<Inventory>, Problem, Time),
    /// Find out whether the fix for a cause, by its index, leads to a file.
    Locate(Box<Inventory>, Box<Conclusion>, usize, Time),
    /// Find the patch for edits whose value the user has changed.
    Prepare(Box<Inventory>, Box<Proposal>),
    /// Pull the Helm charts that the patch for these edits needs, and find it.
    Fetch(Box<Inventory>, Box<Proposal>),
    /// Check and store the checkout that the user named, and find the patch.
    StoreCheckout(Box<Inventory>, Box<CheckoutQuestion>),
    /// Open the patched file in the user's editor.
    Edit(Box<Inventory>, Box<PreparedFix>),
    /// Open the commit message in the user's editor.
    EditMessage(Box<PreparedFix>),
    Plan(GitGate, GitChange, Box<PreparedFix>, Box<Inventory>, Time),
    /// Make a confirmed change in the name of a user.
    Execute(Box<Authorized<GitPlan>>, String),
}

/// The result of the job of the fix with this ID.
pub(crate) struct FixReply {
    pub id: u64,
    pub result: Result<FixResult, String>,
}

pub(crate) enum FixResult {
    Prepared(Box<PreparedFix>),
    /// Git has a fix already.
    Committed(Box<FixCommit>),
    /// These edits have no patch, for this reason, until a Helm chart is pulled.
    LacksChart(Box<Proposal>, String),
    /// There is no patch until the user names a checkout.
    LacksCheckout(Box<CheckoutQuestion>),
    /// No edit was proposed.
    Open {
        reason: String,
        /// The fixes to choose from.
        options: Vec<Proposal>,
        /// The place for the user to edit.
        place: Option<Box<Location>>,
    },
    /// Whether the fix leads to a file.
    Located(bool),
    Planned(Box<Change<GitPlan>>),
    /// The outcome of a confirmed change, or why it was not started.
    Executed(Result<GitOutcome, String>),
}

impl FixRequest {
    /// Whether it changes a checkout or its remote.
    pub(crate) const fn is_write(&self) -> bool {
        matches!(self.job, FixJob::Execute(..))
    }

    pub(in crate::tui) fn refuse(self, reason: &str) -> FixReply {
        let result = if self.is_write() {
            Ok(FixResult::Executed(Err(reason.into())))
        } else {
            Err(reason.into())
        };
        FixReply {
            id: self.id,
            result,
        }
    }
}
