//! The messages between the dialogs of a private action and the console.

use crate::redbutton::{Authorized, Change, DryRun, Outcome, operation::OperationPlan};

pub(crate) enum OperationRequest {
    DryRun(Box<OperationPlan>),
    /// Executes it in the name of this user.
    Execute(Box<Authorized<OperationPlan>>, String),
}

impl OperationRequest {
    /// Returns the reply that ends the request without running it.
    pub(crate) fn refuse(self, reason: &str) -> OperationReply {
        match self {
            Self::DryRun(plan) => {
                let refused = plan.into_change(DryRun::Refused(reason.into()), Vec::new());
                OperationReply::Checked(Box::new(refused))
            }
            Self::Execute(..) => OperationReply::Ended(Err(reason.into())),
        }
    }
}

pub(crate) enum OperationReply {
    /// The operation with its dry run.
    Checked(Box<Change<OperationPlan>>),
    /// The outcome, or the reason why nothing was done.
    Ended(Result<Outcome, String>),
}
