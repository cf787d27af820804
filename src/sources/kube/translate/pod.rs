//! Translates pods and their container states.

use std::sync::Arc;

use super::{Translator, intern, meta::conditions, timestamp, wire};
use crate::domain::{
    CollectList, ContainerState, ContainerStatus, Pod, PodSpec, Terminated, Which,
};

impl Translator {
    pub(crate) fn pod(&mut self, mut wire: wire::Pod) -> Pod {
        let mut spec = wire.spec.take().unwrap_or_default();
        let node = std::mem::take(&mut spec.node_name);
        let spec = self.pod_spec(spec);
        self.pod_with(wire, spec, &node)
    }

    /// Translates a pod whose spec is already translated. `node` is empty for an unscheduled pod.
    pub(crate) fn pod_with(&mut self, wire: wire::Pod, spec: Arc<PodSpec>, node: &str) -> Pod {
        let status = wire.status.unwrap_or_default();
        Pod {
            meta: self.meta(wire.metadata),
            spec,
            node: self.strings.some(node),
            phase: self.text(&status.phase),
            reason: self.text(&status.reason),
            message: self.message(&status.message),
            conditions: conditions!(self, status.conditions),
            statuses: status
                .container_statuses
                .iter()
                .map(|container| self.container_status(container))
                .collect_list(),
            init_statuses: status
                .init_container_statuses
                .iter()
                .map(|container| self.container_status(container))
                .collect_list(),
            ip: self.text(&status.pod_ip),
            qos: self.text(&status.qos_class),
        }
    }

    fn container_status(&mut self, wire: &wire::ContainerStatus) -> ContainerStatus {
        let identity = Which {
            name: self.text(&wire.name),
            image_id: self.text(&wire.image_id),
        };
        ContainerStatus {
            which: intern(&mut self.container_identities, identity),
            ready: wire.ready,
            started: wire.started.unwrap_or_default(),
            restarts: wire.restart_count,
            state: wire
                .state
                .as_ref()
                .map_or(ContainerState::Unknown, |state| self.container_state(state)),
            last: wire
                .last_state
                .as_ref()
                .and_then(|last| last.terminated.as_ref())
                .map(|end| Box::new(self.terminated(end))),
        }
    }

    fn container_state(&mut self, wire: &wire::ContainerState) -> ContainerState {
        if let Some(waiting) = &wire.waiting {
            ContainerState::Waiting {
                reason: self.text(&waiting.reason),
                message: self.message(&waiting.message),
            }
        } else if let Some(running) = &wire.running {
            ContainerState::Running(timestamp(running.started_at).into())
        } else if let Some(end) = &wire.terminated {
            ContainerState::Terminated(Box::new(self.terminated(end)))
        } else {
            ContainerState::Unknown
        }
    }

    fn terminated(&mut self, wire: &wire::ContainerStateTerminated) -> Terminated {
        Terminated {
            exit_code: wire.exit_code,
            signal: wire.signal,
            reason: self.text(&wire.reason),
            message: self.message(&wire.message),
            started: timestamp(wire.started_at),
            finished: timestamp(wire.finished_at),
        }
    }
}
