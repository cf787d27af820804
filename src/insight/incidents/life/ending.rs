//! Ends an episode that the scans no longer find, once there is evidence of how it has ended.

use std::sync::Arc;

use super::{
    episode::{Ending, Episode, stored_text},
    follow::REBIND_SECS,
    log::IncidentLog,
    loss::key_of,
    recovery::{can_be_seen, is_changing, is_settled, last_change},
};
use crate::{
    domain::{
        Claim, Conditions, ContainerState, CronJob, Custom, Health, Job, Key, Kind, Lookup, Object,
        ObjectRef, Pod, Time, Workload, counted, seconds, seconds_between,
    },
    insight::{
        alerts::is_alert,
        diagnosis::causes,
        graph::Graph,
        health::{
            reboot,
            status::{self, Status},
        },
        incidents::Scan,
        maintenance::{Record, vms_to_move_back},
        timeline::TimedChange,
        upgrades::node_update,
        volumes::{
            keeping::{bound_pvc, is_kept},
            terminating::is_being_deleted,
        },
    },
    inventory::Inventory,
};

/// Seconds after which an episode ends without evidence.
const EXPIRY_SECS: i64 = 2 * 86_400;

/// What the objects of an episode show.
enum Verdict {
    /// Why it is not over.
    Waits(String),
    Ends {
        ending: Option<Ending>,
        evidence: String,
        /// Since when the evidence holds, if the objects say so.
        since: Option<Time>,
    },
}

impl Verdict {
    fn waits(reason: &str) -> Self {
        Self::Waits(reason.into())
    }

    fn ends(ending: Ending, evidence: impl Into<String>, since: Option<Time>) -> Self {
        Self::Ends {
            ending: Some(ending),
            evidence: evidence.into(),
            since,
        }
    }

    fn repaired(evidence: &str) -> Self {
        Self::ends(Ending::Repaired, evidence, None)
    }

    fn removed(evidence: &str) -> Self {
        Self::ends(Ending::Removed, evidence, None)
    }

    /// It is over, and nothing shows how.
    fn unconfirmed(evidence: impl Into<String>) -> Self {
        Self::Ends {
            ending: None,
            evidence: evidence.into(),
            since: None,
        }
    }

    fn not_reported() -> Self {
        Self::unconfirmed("it is no longer reported")
    }
}

/// Looks for the evidence of one episode.
struct Judge<'a> {
    inventory: &'a Inventory,
    graph: &'a Graph<'a>,
    episode: &'a Episode,
    now: Time,
}

fn span(length: i64) -> String {
    seconds(length.max(0).unsigned_abs())
}

/// Returns since when all containers of a pod run.
fn running_since(pod: &Pod) -> Option<Time> {
    let starts = pod
        .statuses
        .iter()
        .filter_map(|status| match &status.state {
            ContainerState::Running(since) => since.time(),
            _ => None,
        });
    starts.max()
}

fn is_current(pod: &Pod) -> bool {
    !pod.is_finished() && pod.meta.deleting.is_none()
}

impl Judge<'_> {
    fn verdict(&self) -> Verdict {
        if self.episode.is_maintenance() {
            return self.maintenance();
        }
        if !self.episode.nodes.is_empty() {
            return self.nodes();
        }
        if let Some(verdict) = self.volumes() {
            return verdict;
        }
        let [root, subject] = self.episode.objects();
        let verdict = self.object(&subject);
        let is_repaired = matches!(
            verdict,
            Verdict::Ends {
                ending: Some(Ending::Repaired),
                ..
            }
        );
        match self.inventory.object(&root) {
            Some(Object::Workload(workload)) if is_repaired && root != subject => {
                match self.workload(&workload) {
                    waits @ Verdict::Waits(_) => waits,
                    Verdict::Ends { .. } => verdict,
                }
            }
            _ => verdict,
        }
    }

    fn maintenance(&self) -> Verdict {
        let Some(node) = self.episode.node(self.inventory) else {
            return Verdict::removed("the node was deleted");
        };
        if node.unschedulable {
            return Verdict::unconfirmed("the node was cordoned again");
        }
        let aftermath = self.episode.aftermath(node, self.inventory, self.now);
        let record = Record::of(node).unwrap_or_default();
        // The other nodes are crowded until then.
        if aftermath.has_time && !vms_to_move_back(self.inventory, node, &record).is_empty() {
            Verdict::waits("its VMs are not back")
        } else if aftermath.is_working {
            Verdict::ends(Ending::Repaired, aftermath.text, record.ended)
        } else if aftermath.has_time {
            Verdict::Waits(aftermath.text)
        } else {
            Verdict::unconfirmed(aftermath.text)
        }
    }

    fn nodes(&self) -> Verdict {
        let inventory = self.inventory;
        let names = self.episode.nodes.iter();
        let nodes = Vec::from_iter(names.filter_map(|name| inventory.nodes.find("", name)));
        if nodes.is_empty() {
            return Verdict::removed("the node was deleted");
        }
        if nodes.iter().any(|node| reboot::ready_since(node).is_none()) {
            return Verdict::waits("the node is not ready");
        }
        if self.episode.is_update && node_update::is_under_way(inventory, self.now) {
            return Verdict::waits("the update goes on");
        }
        let pods = nodes
            .iter()
            .flat_map(|node| inventory.pods_on(node.meta.name()));
        let pods = Vec::from_iter(pods.filter(|pod| is_current(pod)));
        let ready = pods.iter().filter(|pod| pod.is_ready()).count();
        let is_within = |at, limit| seconds_between(at, self.now) < limit;
        let is_returning =
            |pod: &&Arc<Pod>| reboot::returning_since(inventory, pod, is_within).is_some();
        if pods.iter().any(is_returning) {
            return Verdict::Waits(format!("recovering: {ready} of {} pods", pods.len()));
        }
        let back = nodes
            .iter()
            .filter_map(|node| reboot::ready_since(node))
            .max();
        let came_back = |pod: &&Arc<Pod>| {
            let at = pod.conditions.as_slice().condition("Ready")?.since.time()?;
            (pod.is_ready() && seconds_between(back?, at) <= reboot::usual_time(pod)).then_some(at)
        };
        let whose = if nodes.len() == 1 { "its" } else { "their" };
        let evidence = match pods.len() {
            0 => "it is ready, and has no pods".to_owned(),
            1 if ready == 1 => format!("{whose} pod is back"),
            all if ready == all => format!("{whose} {all} pods are back"),
            all => format!("only {ready} of {whose} {} are ready", counted(all, "pod")),
        };
        let since = pods.iter().filter_map(came_back).chain(back).max();
        Verdict::ends(Ending::Repaired, evidence, since)
    }

    /// Judges by its volumes, if they decide.
    fn volumes(&self) -> Option<Verdict> {
        let episode = self.episode;
        let at_risk = episode
            .volumes
            .iter()
            .map(|(pvc, pv)| self.volume(pvc, pv, true));
        let kept = episode
            .kept
            .iter()
            .map(|(pvc, pv)| self.volume(pvc, pv, false));
        // The worst one speaks for all.
        at_risk
            .chain(kept)
            .flatten()
            .min_by_key(|verdict| match verdict {
                Verdict::Waits(_) => 0,
                Verdict::Ends { ending: None, .. } => 1,
                Verdict::Ends { .. } => 2,
            })
    }

    fn volume(&self, pvc: &str, pv: &str, was_at_risk: bool) -> Option<Verdict> {
        let inventory = self.inventory;
        let rescued = |evidence: String| Some(Verdict::ends(Ending::Rescued, evidence, None));
        let volume = match inventory.look_up(Kind::Volume, &inventory.volumes, &Key::new("", pv)) {
            Lookup::Found(volume) => volume,
            _ if !was_at_risk => return None,
            Lookup::NotRead(_) => {
                return Some(Verdict::unconfirmed(format!(
                    "PV {pv} was not read, so its data may be gone"
                )));
            }
            // The next comparison records the deletion.
            Lookup::Absent => return Some(Verdict::waits("its PV is gone")),
        };
        let owner =
            bound_pvc(inventory, volume).filter(|owner| !is_being_deleted(inventory, owner));
        // A rebind stops the workload, so that nothing fails for a while.
        let absence = self
            .episode
            .tracking
            .absent
            .map(|since| seconds_between(since, self.now));
        match owner {
            Some(owner) if owner.meta.key == key_of(pvc) => {
                rescued(format!("PVC {pvc} is on its volume again"))
            }
            Some(owner) => rescued(format!("its volume is bound to PVC {}", owner.meta.key)),
            None if !is_kept(volume) => Some(Verdict::waits("its PV is not kept")),
            None if absence < Some(REBIND_SECS) => Some(Verdict::waits("its volume is kept")),
            None if was_at_risk => rescued(format!("PV {pv} is kept")),
            None => None,
        }
    }

    fn object(&self, object: &ObjectRef) -> Verdict {
        let inventory = self.inventory;
        if is_alert(object) {
            let mut firing = inventory
                .monitoring()
                .alerts
                .iter()
                .flat_map(|firing| &firing.alerts);
            return if firing.any(|alert| alert.name() == object.key.name) {
                Verdict::unconfirmed("an alert of its name still fires")
            } else {
                Verdict::repaired("the alert no longer fires")
            };
        }
        if object.is_guest() {
            return self.guest(object);
        }
        let Some(found) = inventory.object(object) else {
            return match inventory.exists(object) {
                Lookup::Absent => Verdict::removed("it was deleted"),
                Lookup::Found(()) | Lookup::NotRead(_) => Verdict::not_reported(),
            };
        };
        match &found {
            _ if found.meta().deleting.is_some() => Verdict::waits("it is being deleted"),
            Object::Workload(workload) => self.workload(workload),
            Object::Pod(pod) if pod.phase == "Succeeded" => Verdict::repaired("it has completed"),
            Object::Pod(pod) => self.pods(std::slice::from_ref(pod), 1),
            Object::Service(service) => match self.graph.pods_behind(&service.meta.key) {
                pods if pods.is_empty() => Verdict::not_reported(),
                pods => self.pods(&pods, 1),
            },
            Object::Job(job) => match completion(job) {
                Some(at) => Verdict::ends(Ending::Repaired, "it has succeeded since", Some(at)),
                None => Verdict::waits("it has not succeeded"),
            },
            Object::CronJob(cron_job) => self.cron_job(cron_job),
            Object::Claim(pvc) => self.pvc(pvc),
            Object::App(app) => match app.health {
                Health::Healthy if app.error().is_none() => {
                    Verdict::repaired("Argo CD reports it healthy")
                }
                Health::Suspended => Verdict::removed("it is suspended"),
                _ => Verdict::waits("it is not healthy yet"),
            },
            Object::Vm(vm) if vm.ready => Verdict::repaired("the VM is ready"),
            Object::Vm(vm) if vm.status == "Stopped" => Verdict::removed("the VM is stopped"),
            Object::Vmi(vmi) if vmi.conditions.as_slice().holds("Ready") => {
                Verdict::repaired("the VM is ready")
            }
            Object::Vm(_) | Object::Vmi(_) => Verdict::waits("the VM is not ready"),
            Object::Node(node) if reboot::ready_since(node).is_none() => {
                Verdict::waits("the node is not ready")
            }
            Object::Node(node) if !node.conditions.iter().any(|condition| condition.is_bad()) => {
                Verdict::repaired("the node reports no problem")
            }
            Object::Custom(custom) => self.custom(custom),
            _ => Verdict::not_reported(),
        }
    }

    fn workload(&self, workload: &Workload) -> Verdict {
        match usize::try_from(workload.desired) {
            Ok(desired @ 1..) => self.pods(&self.graph.pods_of(workload), desired),
            _ => Verdict::removed("it was scaled to 0"),
        }
    }

    /// All must be ready, and must have run for longer than before the last crash.
    fn pods(&self, pods: &[Arc<Pod>], desired: usize) -> Verdict {
        let pods = Vec::from_iter(pods.iter().filter(|pod| is_current(pod)));
        let ready = pods.iter().filter(|pod| pod.is_ready()).count();
        let wanted = desired.max(pods.len());
        if ready < wanted {
            return Verdict::Waits(format!("{ready} of {} ready", counted(wanted, "pod")));
        }
        let since = pods.iter().filter_map(|pod| running_since(pod)).max();
        let run = since.map_or(0, |since| seconds_between(since, self.now));
        let evidence = match self.episode.proof {
            0 if ready == 1 => "its pod is ready".to_owned(),
            0 => format!("its {ready} pods are ready"),
            proof if run < proof => {
                return Verdict::Waits(format!("recovering: up {} of {}", span(run), span(proof)));
            }
            _ => "no crash since".to_owned(),
        };
        Verdict::ends(Ending::Repaired, evidence, since)
    }

    fn cron_job(&self, cron_job: &CronJob) -> Verdict {
        let jobs = self.inventory.jobs.in_namespace(cron_job.meta.namespace());
        let is_own = |job: &&Arc<Job>| {
            job.meta
                .controller()
                .is_some_and(|owner| owner.uid == cron_job.meta.uid)
        };
        let own = Vec::from_iter(jobs.filter(is_own));
        let failed = own
            .iter()
            .filter(|job| job.conditions.as_slice().holds("Failed"));
        let last_failure = failed
            .filter_map(|job| job.meta.created.time())
            .fold(self.episode.began, Time::max);
        let successes = own
            .iter()
            .filter_map(|job| completion(job))
            .chain(cron_job.last_success);
        match successes.filter(|at| *at >= last_failure).min() {
            Some(at) => Verdict::ends(Ending::Repaired, "it has succeeded since", Some(at)),
            None if cron_job.suspended => Verdict::removed("it is suspended"),
            None => Verdict::waits("no run has succeeded yet"),
        }
    }

    fn pvc(&self, pvc: &Claim) -> Verdict {
        let usage = self.inventory.volume_usage.get(&pvc.meta.key);
        let is_about_room = matches!(
            &*self.episode.cause,
            causes::DISK_FULL | causes::VOLUME_FILLING_UP
        );
        match usage.and_then(|usage| usage.share()) {
            _ if pvc.phase != "Bound" => Verdict::waits("it is not bound"),
            _ if !is_about_room => Verdict::repaired("it is bound"),
            Some(share) => Verdict::repaired(&format!("it is {:.0}% full", share * 100.0)),
            None => Verdict::waits("its usage is not measured"),
        }
    }

    fn custom(&self, object: &Custom) -> Verdict {
        match status::of(self.inventory, object, self.now) {
            Status::Healthy => Verdict::repaired("its status is healthy"),
            Status::Cancelled => Verdict::removed("it was cancelled"),
            Status::Failing(_) | Status::Progressing => Verdict::waits("it is not healthy yet"),
            Status::Superseded | Status::Unreported => Verdict::not_reported(),
        }
    }

    fn guest(&self, object: &ObjectRef) -> Verdict {
        let Some(guest) = self.inventory.guest(object) else {
            return Verdict::unconfirmed("it is no longer listed");
        };
        let has_started = guest.uptime.is_some_and(|uptime| {
            uptime <= seconds_between(self.episode.began, self.now).unsigned_abs()
        });
        if self.episode.cause == causes::PVE_BACKUP_FAILED {
            return match guest
                .last_backup
                .flatten()
                .filter(|at| *at >= self.episode.began)
            {
                Some(at) => Verdict::ends(Ending::Repaired, "it has a newer backup", Some(at)),
                None => Verdict::not_reported(),
            };
        }
        if guest.status == "running" && has_started {
            Verdict::repaired("it runs again")
        } else {
            Verdict::not_reported()
        }
    }
}

fn completion(job: &Job) -> Option<Time> {
    let is_complete = job.conditions.as_slice().holds("Complete");
    is_complete.then_some(job.finished.or(job.started)?)
}

impl IncidentLog {
    /// Ends what has been absent for long enough while it could have been seen, and has evidence of its
    /// ending. Returns those episodes. Unless `can_wait`, one look has to do.
    pub(crate) fn conclude(
        &mut self,
        scan: &Scan,
        (inventory, actions): (&Inventory, &[TimedChange]),
        can_wait: bool,
        now: Time,
    ) -> Vec<Episode> {
        let graph = Graph::new(inventory);
        let mut ended = Vec::new();
        for episode in self
            .episodes
            .iter_mut()
            .filter(|known| known.ended.is_none())
        {
            let Some(absent) = episode.tracking.absent else {
                continue;
            };
            episode.tracking.awaited = None;
            if scan.undiagnosed > 0 || !can_be_seen(inventory, episode) {
                episode.tracking.absent = Some(now);
                continue;
            }
            let judge = Judge {
                inventory,
                graph: &graph,
                episode,
                now,
            };
            let is_calm = (!can_wait || is_settled(absent.max(episode.seen), now))
                && !is_changing(inventory, scan, episode, now);
            let verdict = match judge.verdict() {
                Verdict::Waits(reason) if seconds_between(episode.seen, now) > EXPIRY_SECS => {
                    Verdict::unconfirmed(reason)
                }
                verdict => verdict,
            };
            match verdict {
                Verdict::Waits(reason) => episode.tracking.awaited = Some(reason),
                Verdict::Ends {
                    ending,
                    evidence,
                    since,
                } if is_calm => {
                    let since = since.filter(|since| *since >= episode.seen);
                    episode.seen = since.unwrap_or(episode.seen);
                    episode.ended = Some(since.unwrap_or(absent).max(episode.seen));
                    let fix = episode.tracking.fix.take();
                    let fix = fix.filter(|fix| {
                        ending == Some(Ending::Repaired)
                            && fix.is_synced(inventory)
                            && episode.broken_by.as_ref() != Some(&fix.id)
                    });
                    episode.repaired_by = fix.map(|fix| fix.id);
                    episode.ended_after = last_change(inventory, actions, episode);
                    episode.ending = ending;
                    episode.evidence = stored_text(&evidence);
                    episode.volumes.clear();
                    ended.push(episode.clone());
                }
                Verdict::Ends { .. } => {}
            }
        }
        ended
    }
}
