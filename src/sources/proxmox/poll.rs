//! Polls the cluster-wide lists of an installation, which the API serves from memory.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use serde_json::Value;
use tokio::time::Instant;

use super::{
    client::{Client, PveError},
    privileges, translate,
};
use crate::domain::{Guest, GuestState, PveGap, PveState, PveTask, Text, Time};

/// The cluster-wide lists reflect any task that ended longer ago than this.
pub(super) const RECENT: Duration = Duration::from_secs(30);

/// The responses to one poll.
pub(super) struct Polled {
    pub state: PveState,
    /// The privileges of the account.
    pub permissions: Value,
    /// The gaps of the state that are time-outs.
    pub timeouts: Vec<Text>,
}

/// The result of one poll.
#[derive(Default)]
pub(super) struct Lists {
    /// The hosts, guests, storages and recent tasks, without their details.
    pub state: PveState,
    pub permissions: Value,
    /// The gaps of the state that are time-outs.
    pub timeouts: Vec<Text>,
    /// Counts the polls.
    pub number: u64,
    /// The guests whose rows may be out of date: they have a lock, or a running or recent task.
    pub active: BTreeSet<u32>,
}

/// Polls the installation once.
///
/// # Errors
/// Fails if the cluster-wide lists cannot be read.
pub(super) async fn poll(client: &Client) -> Result<Polled, PveError> {
    let rows = client.get_cached("/cluster/resources").await?;
    let mut state = translate::resources(client.name(), &rows);
    let permissions = client.get_cached("/access/permissions").await?;
    let version = client.get_cached("/version").await?;
    state.version = translate::text(&version["version"]);
    let mut timeouts = Vec::new();
    if privileges::has(&permissions, "/", "Sys.Audit") {
        let tasks = client.get_cached("/cluster/tasks").await?;
        state.tasks = translate::tasks(client.name(), &tasks);
    } else {
        add_tasks_of_nodes(client, &mut state, &mut timeouts).await;
    }
    state.missing = privileges::missing(&permissions, &state);
    for node in state.nodes.iter().filter(|node| node.status == "offline") {
        let own = state.guests.iter().filter(|guest| guest.node == node.name);
        state.gaps.push(PveGap::OfflineHost {
            node: node.name.clone(),
            guests: own.count(),
        });
    }
    Ok(Polled {
        state,
        permissions,
        timeouts,
    })
}

/// A user who may not list the cluster's tasks gets their own from each node's list.
async fn add_tasks_of_nodes(client: &Client, state: &mut PveState, timeouts: &mut Vec<Text>) {
    let nodes = state.nodes.iter().filter(|node| node.status != "offline");
    let names: Vec<Text> = nodes.map(|node| node.name.clone()).collect();

    for node in &names {
        let path = format!("/nodes/{node}/tasks?source=all&limit=50");
        match client.get_cached(&path).await {
            Ok(rows) => state.tasks.extend(translate::tasks(client.name(), &rows)),
            Err(err) => {
                let gap = PveGap::Tasks {
                    node: node.clone(),
                    reason: err.with_hint().into(),
                };
                if err.is_timeout() {
                    timeouts.push(gap.to_string().into());
                }
                state.gaps.push(gap);
            }
        }
    }
    translate::sort_tasks(&mut state.tasks);
}

/// What earlier polls add to the next one.
#[derive(Default)]
pub(super) struct PollHistory {
    polls: u64,
    /// The last row of each guest whose status was known.
    guests: BTreeMap<u32, Guest>,
    /// The local time at which each task was first seen finished. `None` for tasks that had
    /// finished long before the console started.
    ended: Option<BTreeMap<Text, Option<Instant>>>,
}

impl PollHistory {
    pub(super) fn complete(&mut self, polled: Polled) -> Lists {
        let Polled {
            mut state,
            permissions,
            timeouts,
        } = polled;
        self.polls += 1;
        for guest in &mut state.guests {
            self.recall(guest);
        }
        let touched = self.recently_active(&state.tasks, Time::now());
        // A lock is read again after the tasks, or one whose task ends in between would look stale.
        let active = state.guests.iter().filter(|guest| {
            guest.task_lock().is_some() || touched.contains(guest.id.to_string().as_str())
        });
        let active = active.map(|guest| guest.id).collect();
        Lists {
            state,
            permissions,
            timeouts,
            number: self.polls,
            active,
        }
    }

    /// The row of a guest with unknown status contains only its ID, so its last known name and size
    /// are used.
    fn recall(&mut self, guest: &mut Guest) {
        if guest.state() != GuestState::Unknown {
            self.guests.insert(guest.id, guest.clone());
        } else if let Some(known) = self.guests.get(&guest.id) {
            guest.name = known.name.clone();
            guest.cores = known.cores;
            guest.memory_max = known.memory_max;
            guest.disk_max = known.disk_max;
        }
    }

    /// Returns the IDs of guests with a running or just finished task. The host's clock may be
    /// wrong, so it is only used for tasks that had finished when the console started.
    fn recently_active<'t>(&mut self, tasks: &'t [PveTask], now: Time) -> BTreeSet<&'t str> {
        let first = self.ended.is_none();
        let before = self.ended.take().unwrap_or_default();
        let mut ended = BTreeMap::new();
        let mut touched = BTreeSet::new();
        for task in tasks {
            let Some(end) = task.ended else {
                touched.insert(&*task.about);
                continue;
            };
            let seen = before.get(&task.upid).copied().unwrap_or_else(|| {
                let recent = !first || now.duration_since(end).unsigned_abs() < RECENT;
                recent.then(Instant::now)
            });
            ended.insert(task.upid.clone(), seen);
            if seen.is_some_and(|seen| seen.elapsed() < RECENT) {
                touched.insert(&*task.about);
            }
        }
        self.ended = Some(ended);
        touched
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(upid: &str, about: &str, ended: Option<i64>) -> PveTask {
        PveTask {
            upid: upid.into(),
            about: about.into(),
            ended: ended.map(|second| Time::from_second(second).unwrap()),
            ..PveTask::default()
        }
    }

    #[test]
    fn wrong_host_clock_does_not_hide_a_just_finished_task() {
        let mut history = PollHistory::default();
        let now = Time::from_second(100_000).unwrap();
        let old = task("a", "210", Some(90_000));
        let runs = task("b", "211", None);
        let tasks = [old.clone(), runs];
        assert_eq!(
            history.recently_active(&tasks, now),
            BTreeSet::from(["211"])
        );
        // The task has just finished, but the host's clock puts that an hour ago.
        let tasks = [old, task("b", "211", Some(96_400))];
        for _ in 0..2 {
            assert_eq!(
                history.recently_active(&tasks, now),
                BTreeSet::from(["211"])
            );
        }
    }
}
