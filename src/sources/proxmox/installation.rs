//! All that is known of one installation between its polls.

use serde_json::Value;

use super::{
    answer::Answer,
    assemble::{add_awaited, add_failures, assemble},
    client::PveError,
    plan,
    poll::{Lists, PollHistory, Polled},
    schedule::{Request, Schedule},
    settings::HostReads,
};
use crate::domain::{PveState, Text};

/// The data that is sent to the inventory.
pub(super) struct InstallationState {
    pub state: PveState,
    /// The gaps of the state that are time-outs.
    pub timeouts: Vec<Text>,
}

#[derive(Default)]
pub(super) struct Installation {
    pub parts: Schedule,
    history: PollHistory,
    host_reads: HostReads,
    /// Those of the last successful poll.
    lists: Lists,
    /// Whether the last poll succeeded.
    is_current: bool,
    /// Whether every part has been read or has failed once. One that appears later does not undo that.
    is_complete: bool,
}

impl Installation {
    pub(super) fn new(host_reads: HostReads) -> Self {
        Self {
            host_reads,
            ..Self::default()
        }
    }

    pub(super) fn set_lists(&mut self, polled: Polled) {
        self.lists = self.history.complete(polled);
        self.is_current = true;
    }

    /// Stops reading parts until a poll succeeds again.
    pub(super) fn pause(&mut self) {
        self.is_current = false;
        self.parts.clear_queues();
    }

    pub(super) fn finish(&mut self, name: &str, request: &Request, data: Result<Value, PveError>) {
        let answer = data.map(|data| Answer::new(request, data, name, &self.lists.permissions));
        self.parts.finish(request, answer);
    }

    /// Queues the parts that are due, and returns the state. `None` while polls fail.
    pub(super) fn update(&mut self) -> Option<InstallationState> {
        if !self.is_current {
            return None;
        }
        let mut state = assemble(&self.lists, &self.parts, self.host_reads);
        let requests = plan::requests(&self.lists, &state, self.host_reads);
        self.parts.plan(requests);
        let mut timeouts = add_failures(&mut state, &self.parts);
        timeouts.extend_from_slice(&self.lists.timeouts);
        if !self.is_complete {
            add_awaited(&mut state, &self.parts);
            self.is_complete = state.is_complete();
        }
        Some(InstallationState { state, timeouts })
    }
}
