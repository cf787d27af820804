//! Pods and container statuses.

use std::{ops::Deref, sync::Arc};

use crate::domain::{
    Condition, Conditions, HasMeta, Key, List, Meta, Moment, PodSpec, PodVolume, Quantity, Text,
    Time, VolumeSource,
};

/// A pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pod {
    /// Object metadata.
    pub meta: Meta,
    /// The pod spec, shared with other pods created from the same template.
    pub spec: Arc<PodSpec>,
    /// The node it is assigned to.
    pub node: Option<Text>,
    /// `Pending`, `Running`, `Succeeded`, `Failed` or `Unknown`.
    pub phase: Text,
    /// Pod-level reason (`Evicted`, `NodeLost`); may be empty.
    pub reason: Text,
    /// Pod-level message; may be empty.
    pub message: Text,
    /// Conditions.
    pub conditions: List<Condition>,
    /// States of the main containers.
    pub statuses: List<ContainerStatus>,
    /// States of the init containers.
    pub init_statuses: List<ContainerStatus>,
    /// Pod IP; may be empty.
    pub ip: Text,
    /// `Guaranteed`, `Burstable` or `BestEffort`.
    pub qos: Text,
}

impl HasMeta for Pod {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Pod {
    /// Returns the pod's PVCs, including those created for generic ephemeral volumes.
    pub fn claims(&self) -> impl Iterator<Item = Key> {
        let volumes = self.spec.volumes.iter();
        volumes.filter_map(|volume| self.claim_of(volume))
    }

    /// The PVC behind one of its volumes.
    pub(crate) fn claim_of(&self, volume: &PodVolume) -> Option<Key> {
        let name = match &volume.source {
            VolumeSource::Claim { name, .. } => name.clone(),
            VolumeSource::Ephemeral { .. } => {
                format!("{}-{}", self.meta.key.name, volume.name).into()
            }
            _ => return None,
        };
        let namespace = self.meta.key.namespace.clone();
        Some(Key { namespace, name })
    }

    /// Whether the pod stays on its node during a drain, as static pods and DaemonSet pods do.
    pub fn stays_with_node(&self) -> bool {
        let owner = self.meta.controller();
        self.meta.annotations.has("kubernetes.io/config.mirror")
            || owner.is_some_and(|owner| matches!(&*owner.kind, "DaemonSet" | "Node"))
    }

    /// Init container states first, then main ones.
    pub fn all_statuses(&self) -> impl Iterator<Item = &ContainerStatus> {
        self.init_statuses.iter().chain(&self.statuses)
    }

    /// Returns the status of the named container.
    pub fn status_of(&self, container: &str) -> Option<&ContainerStatus> {
        self.all_statuses()
            .find(|status| *status.name == *container)
    }

    /// Returns the total restart count of all containers.
    pub fn restarts(&self) -> i32 {
        self.all_statuses().map(|status| status.restarts).sum()
    }

    /// Returns the number of ready main containers.
    pub fn ready_count(&self) -> usize {
        self.statuses.iter().filter(|status| status.ready).count()
    }

    /// Whether the pod's `Ready` condition is true.
    pub(crate) fn is_ready(&self) -> bool {
        self.conditions.as_slice().holds("Ready")
    }

    /// Whether the pod has terminated and no longer holds resources.
    pub fn is_finished(&self) -> bool {
        matches!(&*self.phase, "Succeeded" | "Failed")
    }

    /// Whether the pod has an `emptyDir` volume.
    pub fn has_scratch(&self) -> bool {
        let mut volumes = self.spec.volumes.iter();
        volumes.any(|volume| matches!(volume.source, VolumeSource::EmptyDir { .. }))
    }

    /// Returns the effective request for `resource`, as the scheduler computes it.
    pub fn request(&self, resource: &str) -> Quantity {
        self.spec.request(resource)
    }

    /// Returns the STATUS column of `kubectl get pods`.
    pub fn status_word(&self) -> String {
        let mut status = if self.reason.is_empty() {
            self.phase.to_string()
        } else {
            self.reason.to_string()
        };
        if !self.spec.gates.is_empty() && &*self.phase == "Pending" && self.node.is_none() {
            status = "SchedulingGated".into();
        }
        match self.init_status_text() {
            Some(init) => status = init,
            None => {
                if let Some(main) = self.main_status_text() {
                    status = main;
                }
            }
        }
        if self.meta.deleting.is_some() {
            status = if &*self.reason == "NodeLost" {
                "Unknown".into()
            } else {
                "Terminating".into()
            };
        }
        status
    }

    fn init_status_text(&self) -> Option<String> {
        for (index, status) in self.init_statuses.iter().enumerate() {
            let sidecar = self
                .spec
                .container(&status.name)
                .is_some_and(crate::domain::Container::is_sidecar);
            match &status.state {
                ContainerState::Terminated(end) if end.exit_code == 0 => {}
                ContainerState::Running(_) if sidecar && status.started => {}
                ContainerState::Terminated(end) => return Some(format!("Init:{}", end.word())),
                ContainerState::Waiting { reason, .. }
                    if !reason.is_empty() && &**reason != "PodInitializing" =>
                {
                    return Some(format!("Init:{reason}"));
                }
                _ => return Some(format!("Init:{index}/{}", self.spec.init_containers.len())),
            }
        }
        None
    }

    fn main_status_text(&self) -> Option<String> {
        let mut text = None;
        let mut running = false;
        for status in self.statuses.iter().rev() {
            match &status.state {
                ContainerState::Waiting { reason, .. } if !reason.is_empty() => {
                    text = Some(reason.to_string())
                }
                ContainerState::Terminated(end) => text = Some(end.word()),
                ContainerState::Running(_) if status.ready => running = true,
                _ => {}
            }
        }
        if running && text.as_deref() == Some("Completed") {
            let ready = self
                .conditions
                .iter()
                .any(|c| &*c.kind == "Ready" && c.status == crate::domain::ConditionStatus::True);
            text = Some(if ready {
                "Running".into()
            } else {
                "NotReady".into()
            });
        }
        text
    }
}

/// The status of one container.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContainerStatus {
    /// Name and image digest of the container, shared by all pods of a template.
    pub which: Arc<Which>,
    /// Whether it passes its readiness probe.
    pub ready: bool,
    /// Whether it has passed its startup probe.
    pub started: bool,
    /// Restart count.
    pub restarts: i32,
    /// Current state.
    pub state: ContainerState,
    /// The previous termination. Boxed, because most containers have none.
    pub last: Option<Box<Terminated>>,
}

impl ContainerStatus {
    /// Returns the current or else the previous termination.
    pub(crate) fn last_termination(&self) -> Option<&Terminated> {
        match &self.state {
            ContainerState::Terminated(end) => Some(end),
            _ => self.last.as_deref(),
        }
    }
}

impl Deref for ContainerStatus {
    type Target = Which;

    fn deref(&self) -> &Which {
        &self.which
    }
}

/// The name and image digest of the container that a status describes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Which {
    /// Name.
    pub name: Text,
    /// Digest of the image; may be empty.
    pub image_id: Text,
}

/// State of a container.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ContainerState {
    /// Not reported.
    #[default]
    Unknown,
    /// Not started: reason and message.
    Waiting {
        /// Machine-readable reason.
        reason: Text,
        /// Human-readable message.
        message: Text,
    },
    /// Running since the given time.
    Running(Moment),
    /// Terminated.
    Terminated(Box<Terminated>),
}

/// Details of a container's termination.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Terminated {
    /// Exit code.
    pub exit_code: i32,
    /// Signal; 0 if none was reported.
    pub signal: i32,
    /// `OOMKilled`, `Error`, `Completed`, `ContainerCannotRun`, …
    pub reason: Text,
    /// The container's termination message, or the runtime's error.
    pub message: Text,
    /// Start time.
    pub started: Option<Time>,
    /// End time.
    pub finished: Option<Time>,
}

impl Terminated {
    /// Returns the termination reason, or else the signal or exit code.
    pub fn word(&self) -> String {
        if !self.reason.is_empty() {
            self.reason.to_string()
        } else if self.signal != 0 {
            format!("Signal:{}", self.signal)
        } else {
            format!("ExitCode:{}", self.exit_code)
        }
    }
}
