//! The jobs on checkouts, and their replies.

use crate::{
    domain::{BeforeAfter, CheckoutState, ObjectRef, Time},
    gate::{
        Authorized, Change,
        git::{GitGate, GitOutcome, GitPlan},
    },
    inventory::Inventory,
};

pub(crate) enum CheckoutJob {
    /// Read the state of the checkouts of all Applications.
    Read(Box<Inventory>),
    PlanPush(GitGate, Box<CheckoutState>, Box<Inventory>, Time),
    /// Make a confirmed change in the name of a user.
    Execute(Box<Authorized<GitPlan>>, String),
    /// Find how the files of an Application differ between two commits.
    Diff(Box<Inventory>, ObjectRef, BeforeAfter<String>),
}

pub(crate) enum CheckoutReply {
    States(Vec<CheckoutState>),
    Planned(Result<Box<Change<GitPlan>>, String>),
    Executed(Result<GitOutcome, String>),
    /// The commit that was compared with, and the diff or why there is none.
    Diff(String, Result<String, String>),
}

impl CheckoutJob {
    /// Returns the reply that ends it without running it.
    pub(in crate::tui) fn refuse(self, reason: &str) -> CheckoutReply {
        match self {
            Self::Read(_) => CheckoutReply::States(Vec::new()),
            Self::PlanPush(..) => CheckoutReply::Planned(Err(reason.into())),
            Self::Execute(..) => CheckoutReply::Executed(Err(reason.into())),
            Self::Diff(_, _, commits) => CheckoutReply::Diff(commits.after, Err(reason.into())),
        }
    }
}
