//! The console's hold on one request.
//!
//! The confirmation races with the expiry and the withdrawal. One channel decides the race: either
//! [`Ticket::start`] succeeds and the client waits for the outcome, or it fails and nothing may be sent.

use std::time::Duration;

use tokio::{sync::oneshot, time::Instant};

use super::{
    model::{RequestOutcome, Submission},
    wire::Answer,
};

/// A request that has reached the console, and that the console has not answered yet.
pub(crate) struct Arrival {
    pub submission: Submission,
    first: oneshot::Sender<Answer>,
    ticket: Ticket,
}

/// A request that waits for the user or is running. Dropping it tells the client that the console has
/// exited.
pub(crate) struct Ticket {
    deadline: Instant,
    /// `None` once the change has started.
    start: Option<oneshot::Sender<()>>,
    outcome: oneshot::Sender<RequestOutcome>,
}

/// The connection's side of an [`Arrival`].
pub(super) struct Receipt {
    pub deadline: Instant,
    pub first: oneshot::Receiver<Answer>,
    pub start: oneshot::Receiver<()>,
    pub outcome: oneshot::Receiver<RequestOutcome>,
}

impl Arrival {
    pub(super) fn new(submission: Submission) -> (Self, Receipt) {
        let deadline = Instant::now() + submission.request.timeout();
        let (first_sender, first) = oneshot::channel();
        let (start_sender, start) = oneshot::channel();
        let (outcome_sender, outcome) = oneshot::channel();
        let arrival = Self {
            submission,
            first: first_sender,
            ticket: Ticket {
                deadline,
                start: Some(start_sender),
                outcome: outcome_sender,
            },
        };
        let receipt = Receipt {
            deadline,
            first,
            start,
            outcome,
        };
        (arrival, receipt)
    }

    /// Leaves the request to another console.
    pub(crate) fn decline(self, reason: String) {
        self.first.send(Answer::Declined(reason)).ok();
    }

    /// Ends the request without showing it to the user.
    pub(crate) fn refuse(self, reason: String) {
        let outcome = RequestOutcome::Refused(reason).for_client();
        self.first.send(Answer::Ended(outcome)).ok();
    }

    /// Tells the client that the request waits for the user.
    pub(crate) fn accept(self) -> (Submission, Ticket) {
        self.first.send(Answer::Listed).ok();
        (self.submission, self.ticket)
    }
}

impl Ticket {
    /// Whether the request has expired or was withdrawn before it started.
    pub(crate) fn has_lapsed(&self) -> bool {
        let start = self.start.as_ref();
        start.is_some_and(|start| start.is_closed() || self.is_overdue())
    }

    /// Whether its time is up.
    pub(crate) fn is_overdue(&self) -> bool {
        Instant::now() >= self.deadline
    }

    pub(crate) fn time_left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    pub(crate) const fn has_started(&self) -> bool {
        self.start.is_none()
    }

    /// Claims the request for a confirmed change. If this returns `false`, the change must not be made.
    #[must_use]
    pub(crate) fn start(&mut self) -> bool {
        if self.has_lapsed() {
            return false;
        }
        let is_claimed = self.start.take().is_none_or(|start| start.send(()).is_ok());
        if !is_claimed {
            // a closed channel, so that it still counts as lapsed
            let (closed, _) = oneshot::channel();
            self.start = Some(closed);
        }
        is_claimed
    }

    /// Sends the outcome to the client, if it still waits.
    pub(crate) fn finish(self, outcome: RequestOutcome) {
        self.outcome.send(outcome.for_client()).ok();
    }
}
