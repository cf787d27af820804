//! Workload controllers, Jobs and PodDisruptionBudgets.

use std::{ops::Range, sync::Arc};

use crate::domain::{
    Condition, Conditions, HasMeta, Labels, List, Meta, Moment, ObjectRef, PodSpec, Selector, Text,
    Time, VmSize,
};

/// The kind of a workload controller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum WorkloadKind {
    /// Deployment.
    #[default]
    Deployment,
    /// ReplicaSet.
    ReplicaSet,
    /// StatefulSet.
    StatefulSet,
    /// DaemonSet.
    DaemonSet,
}

/// A Deployment, ReplicaSet, StatefulSet or DaemonSet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Workload {
    /// Object metadata.
    pub meta: Meta,
    /// The controller kind.
    pub kind: WorkloadKind,
    /// Desired number of pods. For a DaemonSet, the number of nodes that should run one.
    pub desired: i32,
    /// Current number of pods.
    pub current: i32,
    /// Number of pods that use the latest template.
    pub updated: i32,
    /// Ready pods.
    pub ready: i32,
    /// Available pods.
    pub available: i32,
    /// Generation the controller has seen.
    pub observed_generation: i64,
    /// Pod selector.
    pub selector: Selector,
    /// Template.
    pub template: Arc<PodSpec>,
    /// Labels of the template.
    pub template_labels: Labels,
    /// Annotations of the template (restarts, checksums).
    pub template_annotations: Labels,
    /// `RollingUpdate`, `Recreate` or `OnDelete`.
    pub strategy: Text,
    /// Rollout is paused.
    pub paused: bool,
    /// Conditions.
    pub conditions: List<Condition>,
    /// Revision, as the annotation or the status gives it; may be empty.
    pub revision: Text,
    /// Volume claim templates of a StatefulSet: name and StorageClass.
    pub claim_templates: List<(Text, Option<Text>)>,
    /// Whether a StatefulSet deletes the PVCs of the pods removed by a scale-down.
    pub drops_claims: bool,
    /// Headless service of a StatefulSet; may be empty.
    pub service: Text,
    /// Whether deleting a StatefulSet deletes its PVCs.
    pub deletes_pvcs: bool,
    /// The ordinal of a StatefulSet's first pod.
    pub first_ordinal: i32,
    /// A Deployment's `maxUnavailable` as a number of pods.
    pub max_unavailable: i32,
    /// The last writers of `spec.replicas` and `spec.template`. Not recorded for ReplicaSets.
    pub writers: List<FieldWriter>,
}

/// The field manager that last wrote a field, as `managedFields` has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldWriter {
    /// `spec.replicas` or `spec.template`.
    pub field: &'static str,
    /// Name of the field manager.
    pub manager: Text,
    /// Time of the write. Writes to the scale subresource have none.
    pub at: Moment,
}

impl Workload {
    /// The number of pods that a rollout stops before any new one is ready.
    pub(crate) fn stopped_first(&self) -> i32 {
        if self.strategy == "Recreate" {
            self.desired
        } else if self.kind == WorkloadKind::Deployment {
            self.max_unavailable
        } else {
            1
        }
    }

    /// The ordinals of a StatefulSet's pods at a number of replicas.
    pub(crate) fn ordinals(&self, replicas: i32) -> Range<i32> {
        self.first_ordinal..self.first_ordinal.saturating_add(replicas)
    }

    /// Whether it has the `ReplicaFailure` condition: the API server rejects its pods.
    pub fn is_refused(&self) -> bool {
        self.conditions.as_slice().holds("ReplicaFailure")
    }

    /// Returns a reference to the workload.
    pub fn reference(&self) -> ObjectRef {
        self.kind.kind().at(&self.meta.key)
    }

    /// Returns the pod ordinal in the name of a PVC created by this StatefulSet; `None` for any
    /// other PVC.
    pub fn number_of_claim(&self, name: &str) -> Option<i32> {
        self.claim_templates.iter().find_map(|(template, _)| {
            let rest = name.strip_prefix(&**template)?.strip_prefix('-')?;
            let number = rest.strip_prefix(&*self.meta.key.name)?.strip_prefix('-')?;
            number.parse().ok().filter(|number| *number >= 0)
        })
    }

    /// Formats the readiness, such as `1 of 3 ready`.
    pub fn ready_words(&self) -> String {
        format!("{} of {} ready", self.ready, self.desired)
    }
}

impl HasMeta for Workload {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A Job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Job {
    /// Object metadata.
    pub meta: Meta,
    /// Template.
    pub template: Arc<PodSpec>,
    /// Pod selector.
    pub selector: Selector,
    /// Required number of successful pods.
    pub completions: i32,
    /// Desired number of pods running at once.
    pub parallelism: i32,
    /// Whether it is suspended.
    pub suspended: bool,
    /// Running pods.
    pub active: i32,
    /// Successes.
    pub succeeded: i32,
    /// Failures.
    pub failed: i32,
    /// Start time.
    pub started: Option<Time>,
    /// End time.
    pub finished: Option<Time>,
    /// Conditions (`Complete`, `Failed`, `Suspended`).
    pub conditions: List<Condition>,
    /// The time after which it is stopped, in seconds.
    pub active_deadline_seconds: Option<i64>,
}

impl HasMeta for Job {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A CronJob.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CronJob {
    /// Object metadata.
    pub meta: Meta,
    /// Schedule in cron format.
    pub schedule: Text,
    /// Whether it is suspended.
    pub suspended: bool,
    /// Template of the pods of its jobs.
    pub template: Arc<PodSpec>,
    /// Number of running Jobs.
    pub active: i32,
    /// Last start.
    pub last_scheduled: Option<Time>,
    /// Last success.
    pub last_success: Option<Time>,
}

impl HasMeta for CronJob {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A PodDisruptionBudget.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DisruptionBudget {
    /// Object metadata.
    pub meta: Meta,
    /// Pod selector.
    pub selector: Selector,
    /// Number of disruptions currently allowed.
    pub allowed: i32,
    /// Healthy pods.
    pub healthy: i32,
    /// Pods that must stay healthy.
    pub desired: i32,
    /// Total number of pods that the PDB counts.
    pub expected: i32,
}

impl HasMeta for DisruptionBudget {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A ControllerRevision: an old template of a StatefulSet or DaemonSet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Revision {
    /// Object metadata.
    pub meta: Meta,
    /// Revision number.
    pub revision: i64,
    /// Template at that time, where it could be read.
    pub template: Option<Arc<PodSpec>>,
    /// The size of the instancetype that KubeVirt has stored in it.
    pub instancetype_size: Option<Box<VmSize>>,
}

impl HasMeta for Revision {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}
