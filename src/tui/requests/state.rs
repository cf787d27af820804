//! The requests that wait for the user or are being carried out.

use crate::gate::requests::{ResolvedChange, Ticket};

/// The requests that have no outcome yet, oldest first.
#[derive(Default)]
pub(crate) struct Requests {
    pub(super) all: Vec<PendingRequest>,
}

pub(super) struct PendingRequest {
    pub id: u64,
    pub client: String,
    /// The client's reason, masked and on one line.
    pub reason: String,
    /// The namespace of a command that names none.
    pub namespace: String,
    pub change: ResolvedChange,
    pub stage: Stage,
    /// Why the server refused its dry run.
    pub objection: Option<String>,
    pub ticket: Ticket,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// It is in the list.
    Waiting,
    /// The open dialog belongs to it. At most one request is in this stage.
    Open,
    /// It is the change or the command with this ID.
    Running(u64),
    /// It is the fix with this ID.
    Fixing(u64),
}

/// The dialogs about requests.
pub(crate) enum RequestDialog {
    /// The list, with the ID of the selected request. If that one lapses, none is selected.
    List(Option<u64>),
    /// Replaces the confirmation of a request that has lapsed, so that the keys that were meant for it
    /// do not reach the screen behind.
    Lapsed(String),
}

impl Requests {
    pub(crate) const fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Whether the open dialog belongs to a request.
    pub(crate) fn is_open(&self) -> bool {
        self.at(Stage::Open).is_some()
    }

    /// Returns the default namespace of the request that is open.
    pub(crate) fn namespace(&self) -> Option<&str> {
        self.at(Stage::Open).map(|request| &*request.namespace)
    }

    pub(super) fn waiting(&self) -> impl Iterator<Item = &PendingRequest> {
        let all = self.all.iter();
        all.filter(|request| request.stage == Stage::Waiting)
    }

    pub(super) fn at(&self, stage: Stage) -> Option<&PendingRequest> {
        self.all.iter().find(|request| request.stage == stage)
    }

    pub(super) fn at_mut(&mut self, stage: Stage) -> Option<&mut PendingRequest> {
        self.all.iter_mut().find(|request| request.stage == stage)
    }

    /// Removes the first request that passes a test.
    pub(super) fn take(
        &mut self,
        test: impl Fn(&PendingRequest) -> bool,
    ) -> Option<PendingRequest> {
        let index = self.all.iter().position(test)?;
        Some(self.all.remove(index))
    }
}
