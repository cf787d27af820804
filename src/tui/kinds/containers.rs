//! The table of containers. A row opens its pod.

use std::sync::Arc;

use super::usage::{self, Measured};
use crate::{
    domain::{Container, ContainerState, ContainerStatus, Kind, Pod},
    insight::capacity::{Compute, Level, Utilization},
    inventory::Inventory,
    tui::table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
};

/// A container of a pod.
pub(crate) struct PodContainer {
    pod: Arc<Pod>,
    spec: Arc<Container>,
}

impl PodContainer {
    fn status(&self) -> Option<&ContainerStatus> {
        self.pod.status_of(&self.spec.name)
    }

    fn state(&self) -> (String, Level) {
        let Some(status) = self.status() else {
            return ("not started".into(), Level::Warning);
        };
        match &status.state {
            ContainerState::Running(_) if status.ready => ("Running".into(), Level::Ok),
            ContainerState::Running(_) => ("NotReady".into(), Level::Warning),
            ContainerState::Waiting { reason, .. } => match reason.as_str() {
                "" => ("Waiting".into(), Level::Warning),
                "ContainerCreating" | "PodInitializing" => (reason.to_string(), Level::Warning),
                _ => (reason.to_string(), Level::Critical),
            },
            ContainerState::Terminated(end) if end.exit_code == 0 => (end.word(), Level::Off),
            ContainerState::Terminated(end) => (end.word(), Level::Critical),
            ContainerState::Unknown => ("Unknown".into(), Level::Warning),
        }
    }
}

impl Measured for PodContainer {
    fn utilization(&self, inventory: &Inventory, resource: Compute) -> Utilization {
        Utilization::of_container(inventory, &self.pod, &self.spec, resource)
    }
}

/// Brings the rows up to date. Those of an unchanged pod are kept, so that the table does not filter
/// and sort them again.
pub(crate) fn update(rows: &mut Vec<Arc<PodContainer>>, inventory: &Inventory) {
    let fresh = Vec::with_capacity(rows.len());
    let mut old = std::mem::replace(rows, fresh).into_iter().peekable();
    for pod in inventory.pods.iter() {
        let is_current = |row: &Arc<PodContainer>| Arc::ptr_eq(&row.pod, pod);
        let is_outdated =
            |row: &Arc<PodContainer>| !is_current(row) && row.pod.meta.key <= pod.meta.key;
        while old.next_if(is_outdated).is_some() {}
        let before = rows.len();
        rows.extend(std::iter::from_fn(|| old.next_if(is_current)));
        if rows.len() == before {
            rows.extend(rows_of(pod));
        }
    }
}

/// Returns the containers of a pod, except for the init containers that have succeeded.
fn rows_of(pod: &Arc<Pod>) -> impl Iterator<Item = Arc<PodContainer>> {
    let has_succeeded = move |container: &Container| {
        let state = pod.status_of(&container.name).map(|status| &status.state);
        matches!(state, Some(ContainerState::Terminated(end)) if end.exit_code == 0)
    };
    let init = pod.spec.init_containers.iter();
    let unfinished = init.filter(move |container| !has_succeeded(container));
    unfinished
        .chain(pod.spec.containers.iter())
        .map(move |spec| {
            Arc::new(PodContainer {
                pod: Arc::clone(pod),
                spec: Arc::clone(spec),
            })
        })
}

pub(super) static CONTAINERS: TableSpec<PodContainer> = TableSpec {
    fields: &[
        ColumnSpec::<PodContainer>::new("NAMESPACE", |_, row| {
            Cell::text(row.pod.meta.namespace().as_str())
        })
        .between(9, 18),
        ColumnSpec::<PodContainer>::name("POD", |_, row| Cell::text(row.pod.meta.name().as_str()))
            .between(12, 28),
        ColumnSpec::<PodContainer>::new("CONTAINER", |_, row| Cell::text(row.spec.name.as_str()))
            .middle()
            .between(12, 24),
        ColumnSpec::<PodContainer>::new("STATE", |_, row| {
            let (word, level) = row.state();
            Cell::text(word).level(level)
        })
        .between(9, 28)
        .rank(4),
        ColumnSpec::<PodContainer>::number("RESTARTS", |_, row| {
            let restarts = row.status().map(|status| i64::from(status.restarts));
            restarts.map_or_else(Cell::no_number, Cell::count)
        })
        .rank(5),
        usage::cpu().rank(1).essential(8),
        usage::cpu_of_limit(),
        usage::cpu_of_request().rank(2),
        usage::memory().rank(1).essential(8),
        usage::memory_of_limit(),
        usage::memory_of_request().rank(2),
    ],
    each: |source, _, row| source.containers.iter().for_each(row),
    level: |_, row| {
        let (_, level) = row.state();
        level
    },
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors {
        object: |row| Kind::Pod.at(&row.pod.meta.key),
        same: |a, b| a.pod.meta.key == b.pod.meta.key && a.spec.name == b.spec.name,
        namespace: |row| &row.pod.meta.key.namespace,
        labels: |row| Some(&row.pod.meta.labels),
    },
};
