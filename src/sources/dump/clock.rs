//! Finds the time of a dump. It cannot have been taken before its newest timestamp, but it may have been
//! taken long after: an object that is stuck gets no new ones.

use jiff::SignedDuration;

use super::Dump;
use crate::domain::{Condition, Conditions, ContainerState, ContainerStatus, Object, Time};

/// A kubelet renews its node's heartbeat every five minutes, and Argo CD reconciles more often.
const MAX_TICK: SignedDuration = SignedDuration::from_mins(6);

/// What the files of a dump show about its time.
#[derive(Default)]
pub(super) struct Clock {
    /// The newest timestamp.
    pub newest: Option<Time>,
    /// The newest of the timestamps that advance even if nothing happens.
    tick: Option<Time>,
}

impl Clock {
    pub(super) fn add(&mut self, object: &Object) {
        self.newest = self.newest.max(newest(object));
        self.add_tick(match object {
            Object::Node(node) if node.conditions.as_slice().holds("Ready") => node.heartbeat,
            Object::App(app) => app.reconciled,
            _ => None,
        });
    }

    /// Adds a time at which the dump was taken, or shortly before.
    pub(super) fn add_tick(&mut self, at: Option<Time>) {
        self.tick = self.tick.max(at);
        self.newest = self.newest.max(at);
    }

    /// Whether the dump was taken within minutes of its newest timestamp.
    pub(super) fn is_known(&self) -> bool {
        let times = self.newest.zip(self.tick);
        times.is_some_and(|(newest, tick)| newest.duration_since(tick) <= MAX_TICK)
    }
}

impl Dump {
    /// Sets the time that the user has given. Without one, records whether the dump has a clock.
    pub(crate) fn at(mut self, now: Option<Time>) -> Self {
        match now {
            Some(now) => self.now = now,
            None if self.has_clock => {}
            None => self.inventory.mark_without_clock(),
        }
        self
    }
}

/// Returns the latest timestamp of an object, including its conditions and container states.
fn newest(object: &Object) -> Option<Time> {
    let meta = object.meta();
    let own = match object {
        Object::Event(event) => return event.last,
        Object::Node(node) => node.heartbeat,
        Object::App(app) => app.reconciled,
        Object::Pod(pod) => {
            let containers = pod.statuses.iter().chain(&pod.init_statuses);
            containers.filter_map(last_change).max()
        }
        _ => None,
    };
    let conditions = conditions(object)
        .iter()
        .filter_map(|condition| condition.since.time());
    let lifetime = meta.created.time().max(meta.deleting.time());
    conditions.chain(own).chain(lifetime).max()
}

fn last_change(container: &ContainerStatus) -> Option<Time> {
    let present = match &container.state {
        ContainerState::Running(since) => since.time(),
        ContainerState::Terminated(end) => end.finished.max(end.started),
        ContainerState::Waiting { .. } | ContainerState::Unknown => None,
    };
    present.max(container.last.as_ref().and_then(|end| end.finished))
}

fn conditions(object: &Object) -> &[Condition] {
    match object {
        Object::Pod(pod) => &pod.conditions,
        Object::Node(node) => &node.conditions,
        Object::Claim(pvc) => &pvc.conditions,
        Object::Namespace(namespace) => &namespace.conditions,
        Object::Workload(workload) => &workload.conditions,
        Object::Job(job) => &job.conditions,
        Object::App(app) => &app.conditions,
        Object::Vm(vm) => &vm.conditions,
        Object::Vmi(vmi) => &vmi.conditions,
        Object::Migration(migration) => &migration.conditions,
        Object::DataVolume(volume) => &volume.conditions,
        Object::Custom(custom) => &custom.conditions,
        _ => &[],
    }
}
