//! Pods and their containers.

use super::{
    columns::{age, amount, labels, name, namespace, object_ref, owner},
    usage,
};
use crate::{
    domain::{
        Conditions, Container, ContainerState, ContainerStatus, Kind, Pod, PodRow, PodSpec,
        ResourceList,
    },
    insight::{
        capacity::{Compute, Level, Utilization},
        trends::old_usage,
    },
    text,
    tui::{
        detail::builder::Lines,
        resources::pods::listed_pods,
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

pub(super) static PODS: TableSpec<Pod> = TableSpec {
    fields: &[
        namespace().essential(14),
        name(),
        ColumnSpec::<Pod>::number("READY", |_, pod| {
            Cell::text(format!(
                "{}/{}",
                pod.ready_count(),
                pod.spec.containers.len()
            ))
        }),
        ColumnSpec::<Pod>::new("STATUS", |_, pod| {
            let status = pod.status_word();
            let level = pod_level(pod, &status);
            Cell::text(status).level(level)
        })
        .between(16, 40)
        .essential(32)
        .detail("status"),
        ColumnSpec::<Pod>::number("RESTARTS", |_, pod| Cell::count(i64::from(pod.restarts()))),
        usage::cpu().rank(1).essential(8),
        usage::cpu_of_limit().rank(2),
        usage::cpu_of_request().rank(6),
        usage::memory().rank(1).essential(8),
        usage::memory_of_limit().rank(1),
        usage::memory_of_request().rank(6),
        ColumnSpec::<Pod>::new("NODE", |_, pod| {
            Cell::text(pod.node.as_deref().unwrap_or("-"))
        })
        .middle()
        .between(12, 40)
        .rank(3)
        .essential(16),
        age(),
        ColumnSpec::<Pod>::new("IP", |_, pod| Cell::text(&*pod.ip))
            .between(15, 40)
            .rank(5)
            .detail("address"),
        owner(),
        ColumnSpec::<Pod>::new("IMAGE", |_, pod| Cell::text(image(&pod.spec)))
            .middle()
            .between(24, 80)
            .rank(7),
        labels(),
    ],
    each: |source, _, row| match source.pods_of {
        Some(object) => listed_pods(source.inventory, object).iter().for_each(row),
        None => source.inventory.pods.iter().for_each(row),
    },
    level: |_, pod| pod_level(pod, &pod.status_word()),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|pod| object_ref("Pod", pod)),
};

/// Returns the image of the first container.
pub(super) fn image(spec: &PodSpec) -> &str {
    spec.containers
        .first()
        .map_or("", |container| &container.image)
}

pub(super) fn pod_level(pod: &Pod, status: &str) -> Level {
    match status {
        "Completed" | "Succeeded" => Level::Ok,
        "Running" if pod.conditions.as_slice().holds("Ready") => Level::Ok,
        "Running" | "Pending" | "ContainerCreating" | "PodInitializing" | "Terminating"
        | "NotReady" | "SchedulingGated" => Level::Warning,
        status
            if status.starts_with("Init:")
                && !status.contains("Err")
                && !status.contains("Back") =>
        {
            Level::Warning
        }
        _ => Level::Critical,
    }
}

/// The server-side pod table, shown while the full objects load.
pub(super) static EARLY_PODS: TableSpec<PodRow> = TableSpec {
    fields: &[
        ColumnSpec::<PodRow>::new("NAMESPACE", |_, pod| Cell::text(&*pod.pod.namespace))
            .between(9, 30)
            .essential(14),
        ColumnSpec::<PodRow>::name("NAME", |_, pod| Cell::text(&*pod.pod.name)),
        ColumnSpec::<PodRow>::number("READY", |_, pod| Cell::text(&*pod.ready)),
        ColumnSpec::<PodRow>::new("STATUS", |_, pod| {
            Cell::text(&*pod.status).level(early_level(pod))
        })
        .between(16, 40)
        .essential(32),
        ColumnSpec::<PodRow>::number("RESTARTS", |_, pod| Cell::text(&*pod.restarts)),
        ColumnSpec::<PodRow>::new("NODE", |_, pod| Cell::text(&*pod.node))
            .middle()
            .between(12, 40)
            .rank(3)
            .essential(16),
        ColumnSpec::<PodRow>::since("AGE", |_, pod| Cell::text(&*pod.age)),
        ColumnSpec::<PodRow>::new("IP", |_, pod| Cell::text(&*pod.ip))
            .between(15, 40)
            .rank(5),
    ],
    each: |source, _, row| {
        for pod in source.inventory.pod_rows.iter() {
            row(&pod.clone().into());
        }
    },
    level: |_, pod| early_level(pod),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors {
        object: |pod| Kind::Pod.at(&pod.pod),
        same: |a, b| a.pod == b.pod,
        namespace: |pod| &pod.pod.namespace,
        labels: |_| None,
    },
};

fn early_level(pod: &PodRow) -> Level {
    if matches!(&*pod.status, "Running" | "Completed" | "Succeeded") {
        Level::Ok
    } else {
        Level::Warning
    }
}

impl Lines<'_> {
    pub(crate) fn pod(&mut self, pod: &Pod) {
        let namespace = &pod.meta.key.namespace;
        self.head("Status");
        self.columns(&PODS, pod);
        self.note(&*pod.message, Level::Warning);
        self.field("QoS class", &*pod.qos);
        for resource in Compute::ALL {
            let usage = Utilization::of_pod(self.inventory, pod, resource);
            self.field_at(resource.as_str(), usage.describe(), usage.level());
        }
        if let Some(age) = old_usage(self.inventory, self.now) {
            self.note(age, Level::Warning);
        }
        if let Some(node) = &pod.node {
            self.link("node", "Node", "", node);
        }
        // a virt-launcher pod links to its VM
        if let Some(vm) = pod.meta.labels.get("vm.kubevirt.io/name") {
            self.link("VM", "VirtualMachine", namespace, vm);
        }
        self.head("Containers");
        for status in pod.all_statuses() {
            self.container(pod, status);
        }
        // an unscheduled pod has no container statuses, only specs
        let specs = pod.spec.all_containers();
        for spec in specs.filter(|container| pod.status_of(&container.name).is_none()) {
            self.field(&spec.name, "not started");
            self.container_spec(spec);
        }
        self.conditions(&pod.conditions);
    }

    fn container(&mut self, pod: &Pod, status: &ContainerStatus) {
        let (state, level) = match &status.state {
            ContainerState::Running(since) => {
                let level = if status.ready {
                    Level::Ok
                } else {
                    Level::Warning
                };
                (
                    format!(
                        "running {}{}",
                        text::age(since.time(), self.now),
                        if status.ready { "" } else { ", not ready" }
                    ),
                    level,
                )
            }
            ContainerState::Waiting { reason, message } => {
                (format!("waiting: {reason} {message}"), Level::Critical)
            }
            ContainerState::Terminated(end) => {
                let level = if end.exit_code == 0 {
                    Level::Ok
                } else {
                    Level::Critical
                };
                (
                    format!(
                        "terminated {} ago: {} exit code {}",
                        text::age(end.finished, self.now),
                        end.reason,
                        end.exit_code
                    ),
                    level,
                )
            }
            ContainerState::Unknown => ("unknown".into(), Level::Ok),
        };
        self.field_at(&status.name, state, level);
        if let Some(last) = &status.last {
            let text = format!(
                "previous: {} exit code {}, {} ago, {} restarts {}",
                last.reason,
                last.exit_code,
                text::age(last.finished, self.now),
                status.restarts,
                last.message
            );
            self.note(text.trim_end(), Level::Warning);
        }
        if let Some(spec) = pod.spec.container(&status.name) {
            self.container_spec(spec);
            self.container_usage(pod, spec);
        }
    }

    /// Adds the usage of a container that was measured, unless it is the pod's only one.
    fn container_usage(&mut self, pod: &Pod, spec: &Container) {
        for resource in Compute::ALL {
            let usage = Utilization::of_container(self.inventory, pod, spec, resource);
            if usage.used.is_some() && pod.spec.all_containers().count() > 1 {
                let text = format!("{} {}", resource.as_str(), usage.describe());
                self.note(text, usage.level());
            }
        }
    }

    /// Adds a container's image, requests and limits.
    fn container_spec(&mut self, spec: &Container) {
        let describe = |label: &str, list: &ResourceList| {
            let each = list.iter().map(|(name, quantity)| match &**name {
                "cpu" => format!("cpu {quantity}"),
                name => format!("{name} {}", amount(name, quantity)),
            });
            let each: Vec<String> = each.collect();
            match each.as_slice() {
                [] => format!("no {label}"),
                some => format!("{label} {}", some.join(", ")),
            }
        };
        let requests = describe("requests", &spec.requests);
        let limits = describe("limits", &spec.limits);
        let text = format!("{} · {requests} · {limits}", spec.image);
        self.note(text, Level::Ok);
    }
}
