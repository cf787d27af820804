//! Repeats a Kubernetes call whose target has a newer `resourceVersion`.
//!
//! Controllers write the status of an object at any time. A request that fails for that reason has
//! applied nothing, so its change is planned again, and sent if the new plan does no more.

use std::{borrow::Cow, error::Error, sync::OnceLock};

use futures::future::BoxFuture;

use super::kube::session::{Conflict, Session};
use crate::gate::{
    DryRun, OperationPlan,
    model::outcome::WaitResult,
    operation::step::{Call, PlannedCall},
};

/// The maximum number of attempts at one write.
pub(in crate::gate) const MAX_ATTEMPTS: usize = 20;

pub(super) const OTHER_SERVER: &str = "the request is for another kind of server";

/// The reason why a [`Planner`] has no plan.
pub(crate) type PlannerError = Box<dyn Error + Send + Sync>;

/// Plans a change again from what the server has now.
pub trait Planner: Sync {
    /// Returns the current plan of the change that was shown.
    fn plan_again<'a>(
        &'a self,
        shown: &'a OperationPlan,
    ) -> BoxFuture<'a, Result<OperationPlan, PlannerError>>;
}

/// The reason why a call is not repeated after a conflict.
#[derive(Debug, thiserror::Error)]
enum NotRepeated {
    #[error("it changed since it was shown: {0}")]
    Superseded(String),
    #[error("something else wrote to it before each of {MAX_ATTEMPTS} attempts")]
    Busy,
    #[error("it was stopped before its next request")]
    Stopped,
    #[error(transparent)]
    NotPlanned(#[from] PlannerError),
}

/// A call, with the plan that has its preconditions.
struct Attempt<'a> {
    plan: Cow<'a, OperationPlan>,
    planned: PlannedCall,
    number: usize,
}

impl<'a> Attempt<'a> {
    fn first(plan: &'a OperationPlan, planned: &PlannedCall) -> Self {
        Self {
            plan: Cow::Borrowed(plan),
            planned: planned.clone(),
            number: 1,
        }
    }

    async fn check(&self, session: &Session<'_>) -> Result<(), DryRun> {
        let index = self.planned.index;
        match &self.planned.call {
            Call::Kubernetes(procedure) => procedure.check(session).await,
            Call::ArgoCd(operation) => session.check_app(*operation, &self.plan, index).await,
            _ => Err(DryRun::Refused(OTHER_SERVER.into())),
        }
    }

    async fn run(&self, session: &Session<'_>) -> Result<String, WaitResult> {
        let index = self.planned.index;
        match &self.planned.call {
            Call::Kubernetes(procedure) => procedure.run(session).await,
            Call::ArgoCd(operation) => session.run_app(*operation, &self.plan, index).await,
            _ => Err(WaitResult::not_sent(OTHER_SERVER)),
        }
    }
}

/// Checks or runs the Kubernetes calls of one plan.
pub(super) struct KubeCalls<'a> {
    planner: &'a dyn Planner,
    successor: OnceLock<OperationPlan>,
}

impl<'a> KubeCalls<'a> {
    pub(super) const fn new(planner: &'a dyn Planner) -> Self {
        Self {
            planner,
            successor: OnceLock::new(),
        }
    }

    /// The new plan for the first target that has changed by more than its status.
    pub(super) fn into_successor(self) -> Option<OperationPlan> {
        self.successor.into_inner()
    }

    pub(super) async fn check(
        &self,
        session: &Session<'_>,
        plan: &OperationPlan,
        planned: &PlannedCall,
    ) -> DryRun {
        let mut attempt = Attempt::first(plan, planned);
        while let Err(failure) = attempt.check(session).await {
            match self.prepare_next(session, &mut attempt).await {
                Ok(true) => {}
                Ok(false) => return failure,
                Err(reason) => return DryRun::Refused(reason.to_string()),
            }
        }
        DryRun::Passed
    }

    pub(super) async fn run(
        &self,
        session: &Session<'_>,
        plan: &OperationPlan,
        planned: &PlannedCall,
    ) -> WaitResult {
        let mut attempt = Attempt::first(plan, planned);
        loop {
            let failure = match attempt.run(session).await {
                Ok(state) => return WaitResult::Reached(state),
                Err(failure) => failure,
            };
            match self.prepare_next(session, &mut attempt).await {
                Ok(true) => {}
                Err(reason) if !session.may_have_written() => return WaitResult::not_sent(reason),
                // the failure says how far the call got
                Ok(false) | Err(_) => return failure,
            }
        }
    }

    /// Returns whether a failed attempt is to be repeated, and gives it the new preconditions if so.
    async fn prepare_next(
        &self,
        session: &Session<'_>,
        attempt: &mut Attempt<'_>,
    ) -> Result<bool, NotRepeated> {
        let Some(conflict) = session.take_conflict() else {
            return Ok(false);
        };
        if conflict == Conflict::Version && session.may_have_written() {
            return Ok(false);
        }
        if attempt.number == MAX_ATTEMPTS {
            return Err(NotRepeated::Busy);
        }
        // the other targets of a batch may have had their change by now
        let own_part = attempt.plan.narrowed_to(&attempt.planned.target.object);
        let mut current = self.planner.plan_again(&own_part).await?;
        if session.is_stopped() {
            return Err(NotRepeated::Stopped);
        }
        current.differences = attempt.plan.growth(&current);
        if let Conflict::Plan(difference) = conflict {
            current.differences.insert(0, difference);
        }
        if !current.differences.is_empty() {
            let differences = current.differences.join("; ");
            // with differences, its dialog would say that nothing was sent
            if session.may_have_written() {
                current.differences.clear();
            }
            self.successor.get_or_init(|| current);
            return Err(NotRepeated::Superseded(differences));
        }
        attempt.plan.to_mut().renew(&current);
        attempt.planned = attempt.plan.calls().swap_remove(attempt.planned.index);
        attempt.number += 1;
        Ok(true)
    }
}
