//! State of the progress tray: changes in progress and, for a while, their outcomes.

use crate::{
    domain::{CompactSort, Time},
    gate::{OperationPlan, Outcome},
};

/// Seconds that an outcome stays visible: after a success, and after a failure.
const VISIBLE_SECONDS: (i64, i64) = (20, 90);

/// Maximum number of changes shown at once; the newest are shown.
const MAX_SHOWN: usize = 3;

/// One change.
pub(super) struct TrayEntry {
    pub(super) id: u64,
    pub(super) command: String,
    pub(super) started: Time,
    pub(super) state: State,
    /// Whether a stop was requested.
    pub(super) halted: bool,
}

pub(super) enum State {
    /// In progress, with the latest progress message.
    Running(String),
    /// Finished, with the time and the outcome.
    Ended(Time, Result<Outcome, String>),
}

impl TrayEntry {
    pub(super) const fn is_running(&self) -> bool {
        matches!(self.state, State::Running(_))
    }

    fn is_expired(&self, now: Time) -> bool {
        let State::Ended(at, outcome) = &self.state else {
            return false;
        };
        let (on_success, on_failure) = VISIBLE_SECONDS;
        let limit = if matches!(outcome, Ok(Outcome::Done(_) | Outcome::Waiting(_))) {
            on_success
        } else {
            on_failure
        };
        now.duration_since(*at).as_secs() >= limit
    }
}

/// The changes started from this console.
#[derive(Default)]
pub(crate) struct Tray {
    entries: Vec<TrayEntry>,
}

impl Tray {
    /// Adds a plan that was just confirmed.
    pub(crate) fn begin(&mut self, id: u64, plan: &OperationPlan, now: Time) {
        let first = plan.commands.first().map_or("", String::as_str);
        let command = match plan.commands.len() {
            0 | 1 => first.to_owned(),
            more => format!("{first} and {} more", more - 1),
        };
        self.begin_titled(id, command, now);
    }

    /// Adds a change that was just confirmed, with the text that stands for it.
    pub(crate) fn begin_titled(&mut self, id: u64, command: String, now: Time) {
        self.entries.push(TrayEntry {
            id,
            command,
            started: now,
            state: State::Running(String::new()),
            halted: false,
        });
    }

    /// Shows the failure of something that ran in the background. Unlike a notice, it outlasts the
    /// next key.
    pub(crate) fn add_failure(&mut self, id: u64, failure: String, advice: String, now: Time) {
        self.begin_titled(id, advice, now);
        self.ended(id, Err(failure), now);
    }

    /// Removes an entry.
    pub(crate) fn remove(&mut self, id: u64) {
        self.entries.retain(|entry| entry.id != id);
    }

    /// Marks the newest running change as stopping, and returns its ID. Returns `None` if there is
    /// none, or if it is already stopping.
    pub(crate) fn halt(&mut self) -> Option<u64> {
        let id = self.to_halt()?;
        let mut entries = self.entries.iter_mut();
        entries.find(|entry| entry.id == id)?.halted = true;
        Some(id)
    }

    /// Returns the ID of the change that `halt` would stop.
    pub(super) fn to_halt(&self) -> Option<u64> {
        let newest = self.entries.iter().rfind(|entry| entry.is_running());
        newest.filter(|entry| !entry.halted).map(|entry| entry.id)
    }

    /// Returns the number of changes in progress.
    pub(crate) fn running_count(&self) -> usize {
        self.entries
            .iter()
            .filter(|entry| entry.is_running())
            .count()
    }

    /// Updates the progress message of a change.
    pub(crate) fn progress(&mut self, id: u64, message: String) {
        if let Some(State::Running(current)) = self.state(id) {
            *current = message;
        }
    }

    /// Returns the progress message of a running change.
    pub(crate) fn progress_of(&self, id: u64) -> Option<&str> {
        match &self.entries.iter().find(|entry| entry.id == id)?.state {
            State::Running(message) => Some(message),
            State::Ended(..) => None,
        }
    }

    /// Records the outcome of a change.
    pub(crate) fn ended(&mut self, id: u64, outcome: Result<Outcome, String>, now: Time) {
        let Some(entry) = self.entries.iter_mut().find(|entry| entry.id == id) else {
            return;
        };
        entry.state = State::Ended(now, outcome);
    }

    fn state(&mut self, id: u64) -> Option<&mut State> {
        let entry = self.entries.iter_mut().find(|entry| entry.id == id)?;
        Some(&mut entry.state)
    }

    /// Removes all finished changes.
    pub(crate) fn dismiss(&mut self) {
        self.entries.retain(TrayEntry::is_running);
    }

    /// Removes the outcomes that have expired.
    pub(crate) fn sweep(&mut self, now: Time) {
        self.entries.retain(|entry| !entry.is_expired(now));
    }

    /// Returns the changes to show, oldest first, with the running ones last.
    pub(super) fn shown(&self) -> Vec<&TrayEntry> {
        let mut entries: Vec<&TrayEntry> = self.entries.iter().collect();
        entries.compact_sort_by_key(|entry| entry.is_running());
        entries.split_off(entries.len().saturating_sub(MAX_SHOWN))
    }
}
