//! Finds the latest timestamp in an object. The dump cannot have been taken before that time.

use crate::domain::{Condition, ContainerState, ContainerStatus, Object, Time};

/// Returns the latest timestamp of an object, including its conditions and container states.
pub(super) fn newest(object: &Object) -> Option<Time> {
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
