//! Compares the cluster with its last summary, for the reboots, crashes and failed Jobs that happened
//! between two looks. Those may be seconds or days apart.

use std::sync::Arc;

use super::{
    episode::{Episode, lasting, stored_text},
    follow::ECHO_SECS,
    log::IncidentLog,
    summary::{ClusterSummary, has_failure, restarts},
    volume_marks::Look,
};
use crate::{
    domain::{Conditions, Job, Kind, Node, ObjectRef, Pod, Time, join_truncated, seconds_between},
    insight::{
        diagnosis::causes,
        health::{
            crashes::{Crash, first_crash},
            reboot,
        },
        upgrades::node_update,
    },
    inventory::Inventory,
};

/// Seconds after its creation in which a pod may fail at once, as programs do that start before what
/// they call. If that goes on, the scans find it.
const FIRST_SECS: i64 = 120;
/// A run of fewer seconds has failed at once.
const SHORT_RUN_SECS: i64 = 15;
/// Seconds between the reboots of two nodes in one update.
const UPDATE_PAUSE_SECS: i64 = 3600;
/// A comparison begins no episode beyond this many open ones.
const MAX_OPEN: usize = 500;
const MAX_NAMES: usize = 4;

/// A node that was away, and is ready again.
struct Return<'a> {
    node: &'a Node,
    period: [Time; 2],
    /// How often its containers ended with it. It is 0 if nothing shows that they did.
    restarts: i32,
    is_update: bool,
}

impl<'a> Return<'a> {
    /// `restarted` has the pods of all nodes that have restarted since the summary.
    fn of(
        inventory: &Inventory,
        node: &'a Node,
        restarted: &[&Pod],
        before: &ClusterSummary,
        now: Time,
    ) -> Option<Self> {
        let ready = reboot::ready_since(node)?;
        let mark = before.nodes.get(&node.meta.key.name);
        let differs = |old: &str, new: &str| !old.is_empty() && !new.is_empty() && old != new;
        let has_booted = mark.is_some_and(|mark| differs(&mark.boot_id, &node.boot_id));
        let was_away = match mark.and_then(|mark| mark.ready_since) {
            Some(since) => since != ready,
            None => ready > before.at && node.meta.created.time()? < before.at,
        };
        let has_lost_containers = |pod: &&Pod| {
            pod.node.as_ref() == Some(&node.meta.key.name)
                && recently_vanished(pod, before).is_some()
        };
        // This is the usual case, and it needs none of the node's other pods.
        if !has_booted && !was_away && !restarted.iter().any(has_lost_containers) {
            return None;
        }
        let pods = inventory.pods_on(node.meta.name());
        let old = Vec::from_iter(
            pods.filter(|pod| !pod.is_finished() && pod.meta.created.time() < Some(before.at)),
        );
        let emptied = emptied(&old, before);
        if !has_booted && !was_away && emptied.is_none() {
            return None;
        }
        // One container that restarts near that time may have crashed.
        let near_return = old
            .iter()
            .filter(|pod| reboot::restarted_around(pod, ready));
        let has_restarted = has_booted || emptied.is_some() || near_return.count() * 2 > old.len();
        // Every container restarts with its node, so the one that restarted least counts the reboots.
        let each = old
            .iter()
            .filter_map(|pod| new_restarts(pod, before)?.checked_div(containers(pod)));
        let restarts = if has_restarted {
            each.min().unwrap_or_default().max(1)
        } else {
            0
        };
        let config = node.meta.annotations.get(node_update::CURRENT_CONFIG);
        let is_updated = mark
            .zip(config)
            .is_some_and(|(mark, config)| differs(&mark.config, config));
        // A quick reboot changes no condition.
        let back = if was_away {
            ready
        } else {
            emptied.unwrap_or(now)
        };
        let missed =
            reboot::last_missed(inventory, node).filter(|at| (before.at..back).contains(at));
        Some(Self {
            node,
            period: [missed.unwrap_or(back), back],
            restarts,
            is_update: is_updated || node_update::is_updating(node),
        })
    }

    fn has_restarted(&self, pod: &Pod) -> bool {
        self.restarts > 0
            && pod.node.as_ref() == Some(&self.node.meta.key.name)
            && pod.meta.created.time() < Some(self.period[1])
    }

    /// Whether it belongs to an episode: that of its node, of nodes that went down with it, or of its update.
    fn continues(&self, episode: &Episode) -> bool {
        let pause = seconds_between(episode.ended.unwrap_or(episode.seen), self.period[0]);
        let is_own = episode
            .nodes
            .iter()
            .any(|name| name == self.node.meta.name());
        let is_same_update = episode.is_update && self.is_update;
        !episode.nodes.is_empty()
            && !episode.merged
            && (is_own && (episode.ended.is_none() || episode.ended >= Some(self.period[1]))
                || !is_own && pause < ECHO_SECS
                || is_same_update && (episode.ended.is_none() || pause < UPDATE_PAUSE_SECS))
    }
}

/// Returns when a pod lost its containers, unless that was long before a summary.
fn recently_vanished(pod: &Pod, before: &ClusterSummary) -> Option<Time> {
    reboot::last_vanished(pod).filter(|at| seconds_between(*at, before.at) < ECHO_SECS)
}

/// Returns when most pods of a node lost their containers, if one has restarted for that since a summary.
fn emptied(pods: &[&Arc<Pod>], before: &ClusterSummary) -> Option<Time> {
    let recent_end = |pod: &Pod| recently_vanished(pod, before);
    pods.iter()
        .find(|pod| recent_end(pod).is_some() && new_restarts(pod, before) > Some(0))?;
    let ends = Vec::from_iter(pods.iter().filter_map(|pod| recent_end(pod)));
    let is_most = ends.len() * 2 > pods.len();
    is_most.then_some(ends.into_iter().max()?)
}

fn containers(pod: &Pod) -> i32 {
    i32::try_from(pod.statuses.len()).unwrap_or(i32::MAX)
}

/// Returns how often the containers of a pod have restarted since a summary, if that can be told.
fn new_restarts(pod: &Pod, before: &ClusterSummary) -> Option<i32> {
    let had_none = before.is_whole || pod.meta.created.time() > Some(before.at);
    let earlier = before.restarts.get(&pod.meta.uid).copied();
    Some(restarts(pod) - earlier.or(had_none.then_some(0))?)
}

/// Returns when a Job last had a failure that its node does not explain.
fn last_failure(inventory: &Inventory, job: &Job) -> Option<Time> {
    if let Some(failed) = job.conditions.as_slice().condition("Failed") {
        return failed.since.time().or(job.started);
    }
    let failed = Vec::from_iter(
        inventory
            .pods_owned_by(&job.meta.uid)
            .filter(|pod| pod.phase == "Failed"),
    );
    if !failed.is_empty() && failed.iter().all(|pod| reboot::failed_with_node(pod)) {
        return None;
    }
    let ends = failed.iter().flat_map(|pod| &pod.statuses);
    let ends = ends.filter_map(|status| status.last_termination()?.finished);
    ends.max().or(job.started)
}

/// Crashes or failed Jobs of one object.
struct Failures {
    /// It is 0 if their number is not known.
    count: u32,
    period: [Time; 2],
    proof: i64,
}

impl IncidentLog {
    /// Records what has happened since the last summary, and replaces that. Without one, it records what
    /// the objects still show of the time after `since`. With `can_wait`, it is called again shortly.
    pub(crate) fn compare(
        &mut self,
        inventory: &Inventory,
        since: Time,
        can_wait: bool,
        now: Time,
    ) {
        let look = Look {
            listed: now,
            now,
            can_wait,
        };
        self.follow_volumes(inventory, look);
        self.compare_without_volumes(inventory, since, now);
    }

    /// Takes the summary, unless it is that of another cluster.
    pub(super) fn take_summary(&mut self, inventory: &Inventory, now: Time) -> ClusterSummary {
        let stored = self.summary.take();
        stored
            .filter(|summary| summary.is_of(inventory))
            .map_or_else(
                || ClusterSummary::blank(inventory, now),
                Arc::unwrap_or_clone,
            )
    }

    /// Like [`Self::compare`], after [`Self::follow_volumes`].
    pub(crate) fn compare_without_volumes(
        &mut self,
        inventory: &Inventory,
        since: Time,
        now: Time,
    ) {
        let mut before = self.take_summary(inventory, now);
        if before.volumes_since.is_some() {
            (self.first_compared, before.at) = (before.volumes_since, since);
        }
        let pods = inventory.pods.iter().map(|pod| &**pod);
        let with_restarts = Vec::from_iter(pods.filter(|pod| restarts(pod) > 0));
        let mut restarted = with_restarts.clone();
        restarted.retain(|pod| new_restarts(pod, &before) > Some(0));
        let nodes = inventory.nodes.iter();
        let mut returns = Vec::from_iter(
            nodes.filter_map(|node| Return::of(inventory, node, &restarted, &before, now)),
        );
        returns.sort_by_key(|back| back.period);
        for back in &returns {
            self.note_return(back);
        }
        for pod in &with_restarts {
            let back = returns.iter().find(|back| back.has_restarted(pod));
            self.note_restarts(inventory, pod, &before, back);
        }
        let jobs = inventory.jobs.iter().filter(|job| has_failure(job));
        for job in jobs.filter(|job| !before.failed_jobs.contains(&job.meta.uid)) {
            self.note_failed_job(inventory, job, &before);
        }
        self.summary = Some(before.next(inventory, &with_restarts, now).into());
        self.inherit_snoozes(now);
    }

    /// Whether the last comparison has left a missing volume for the next.
    pub(crate) fn awaits_comparison(&self) -> bool {
        let mut marks = self
            .summary
            .iter()
            .flat_map(|summary| summary.volumes.values());
        marks.any(|mark| mark.missed.is_some())
    }

    fn note_return(&mut self, back: &Return<'_>) {
        if self.note_planned_reboots(back.node, back.period[0], back.restarts.unsigned_abs()) {
            return;
        }
        let at = self
            .episodes
            .iter()
            .rposition(|known| back.continues(known));
        let at = at.unwrap_or_else(|| {
            let node = back.node.reference();
            self.episodes.push(Episode::unseen(
                &node,
                causes::NODE_NOT_READY,
                "",
                back.period,
            ));
            self.episodes.len() - 1
        });
        let episode = &mut self.episodes[at];
        episode.reopen();
        episode.seen = episode.seen.max(back.period[1]);
        episode.is_update |= back.is_update;
        episode.critical |= !back.is_update;
        let name = back.node.meta.name().to_string();
        if !episode.nodes.contains(&name) {
            episode.nodes.push(name);
            episode.nodes.sort();
        }
        let names = join_truncated(&episode.nodes, MAX_NAMES);
        let what = match (back.restarts, episode.nodes.len()) {
            _ if episode.is_update => "restarted for an update",
            (1.., _) => "restarted",
            (_, 1) => "was not ready",
            _ => "were not ready",
        };
        episode.title = stored_text(&format!("{names} {what}"));
        if back.restarts > 1 && !episode.is_update {
            episode.count = back.restarts.unsigned_abs();
        }
    }

    /// `back` is the reboot of the pod's node, if there was one since the summary.
    fn note_restarts(
        &mut self,
        inventory: &Inventory,
        pod: &Pod,
        before: &ClusterSummary,
        back: Option<&Return<'_>>,
    ) {
        let new = new_restarts(pod, before);
        if new.is_some_and(|new| new <= 0) || pod.spec.restart_policy != "Always" {
            return;
        }
        let reboots = back.map_or(0, |back| back.restarts);
        let object = || lasting(inventory, &pod.reference());
        let own = new.map(|new| u32::try_from(new - reboots * containers(pod)).unwrap_or_default());
        let failed_on_return = |status| {
            reboot::ended_while_returning(inventory, pod, status)
                && !reboot::ended_with_node(inventory, pod, status)
        };
        if let Some(crash) = Crash::last_of(inventory, pod) {
            let age = pod
                .meta
                .created
                .time()
                .map(|created| seconds_between(created, crash.at));
            let is_first_try =
                age.is_some_and(|age| age < FIRST_SECS) && crash.run_length() < SHORT_RUN_SECS;
            let is_new = own.map_or(crash.at > before.at, |own| own > 0);
            let first = match own {
                Some(2..) => first_crash(inventory, pod),
                _ => None,
            };
            let failures = Failures {
                count: own.unwrap_or_default(),
                period: [
                    first.unwrap_or(crash.at).max(before.at).min(crash.at),
                    crash.at,
                ],
                proof: crash.proof_seconds(),
            };
            let object = object();
            if is_new && (!is_first_try || self.open().any(|known| known.is_about(&object))) {
                self.note_failures(&object, (causes::CONTAINER_CRASHED, "crashed"), &failures);
            }
        } else if let Some((count @ 1.., back)) = own.zip(back)
            && !pod.statuses.iter().any(failed_on_return)
        {
            // The reboot has replaced the record of how the earlier runs ended.
            let failures = Failures {
                count,
                period: [before.at, back.period[1].max(before.at)],
                proof: 1,
            };
            self.note_failures(
                &object(),
                (causes::CONTAINER_CRASHED, "also restarted"),
                &failures,
            );
        }
    }

    fn note_failed_job(&mut self, inventory: &Inventory, job: &Job, before: &ClusterSummary) {
        if let Some(at) = last_failure(inventory, job)
            && (before.is_whole || at > before.at)
        {
            let failures = Failures {
                count: 1,
                period: [at; 2],
                proof: 0,
            };
            let object = lasting(inventory, &Kind::Job.at(&job.meta.key));
            self.note_failures(&object, (causes::JOB_FAILED, "failed"), &failures);
        }
    }

    /// Adds failures to the open episode of their object, or else begins one.
    fn note_failures(
        &mut self,
        object: &ObjectRef,
        (cause, verb): (&str, &str),
        failures: &Failures,
    ) {
        let [first, last] = failures.period;
        let mut all = self
            .episodes
            .iter_mut()
            .filter(|known| known.nodes.is_empty());
        if let Some(known) = all.rfind(|known| known.ended.is_none() && known.is_about(object)) {
            known.count += failures.count;
            known.began = known.began.min(first);
            known.seen = known.seen.max(last);
            if failures.proof > 0 {
                known.proof = failures.proof;
            }
            return;
        }
        let explains = |known: &Episode| {
            known.nodes.is_empty()
                && known.involves(object)
                && known.began <= last
                && known.ended.is_none_or(|at| at >= last)
        };
        if !self.episodes.iter().any(explains) && self.open().count() < MAX_OPEN {
            let title = format!("{} {} {verb}", object.kind, object.key);
            let mut episode = Episode::unseen(object, cause, &title, failures.period);
            episode.count = failures.count;
            episode.proof = failures.proof;
            self.episodes.push(episode);
        }
    }
}
