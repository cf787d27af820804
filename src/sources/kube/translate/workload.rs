//! Translates workload controllers.

use std::sync::Arc;

use super::{Translator, meta::conditions, timestamp, wire};
use crate::domain::{
    CronJob, DisruptionBudget, Job, Labels, PodSpec, Revision, VmSize, Workload, WorkloadKind,
};

/// The annotation in which a Deployment and its ReplicaSets carry their revision.
const REVISION: &str = "deployment.kubernetes.io/revision";

impl Translator {
    fn pod_template(
        &mut self,
        wire: Option<wire::PodTemplateSpec>,
    ) -> (Arc<PodSpec>, Labels, Labels) {
        let wire = wire.unwrap_or_default();
        let meta = wire.metadata.unwrap_or_default();
        (
            self.pod_spec(wire.spec.unwrap_or_default()),
            self.pairs(&meta.labels),
            self.pairs(&meta.annotations),
        )
    }

    pub(crate) fn deployment(&mut self, wire: wire::Deployment) -> Workload {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let (template, template_labels, template_annotations) = self.pod_template(spec.template);
        let metadata = wire.metadata.unwrap_or_default();
        let writers = self.field_writers(&metadata);
        let meta = self.controller_meta(Some(metadata.meta));
        Workload {
            kind: WorkloadKind::Deployment,
            desired: spec.replicas.unwrap_or(1),
            current: status.replicas,
            updated: status.updated_replicas,
            ready: status.ready_replicas,
            available: status.available_replicas,
            observed_generation: status.observed_generation,
            selector: self.selector(spec.selector.as_ref()),
            template,
            template_labels,
            template_annotations,
            strategy: self.text(spec.strategy.as_ref().map_or("", |strategy| &strategy.kind)),
            paused: spec.paused,
            max_unavailable: max_unavailable(spec.strategy.as_ref(), spec.replicas.unwrap_or(1)),
            writers,
            conditions: conditions!(self, status.conditions),
            revision: meta.annotations.get(REVISION).cloned().unwrap_or_default(),
            meta,
            ..Workload::default()
        }
    }

    pub(crate) fn replica_set(&mut self, wire: wire::ReplicaSet) -> Workload {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let (template, template_labels, template_annotations) = self.pod_template(spec.template);
        let meta = self.controller_meta(wire.metadata);
        Workload {
            kind: WorkloadKind::ReplicaSet,
            desired: spec.replicas.unwrap_or(1),
            current: status.replicas,
            updated: status.replicas,
            ready: status.ready_replicas,
            available: status.available_replicas,
            observed_generation: status.observed_generation,
            selector: self.selector(spec.selector.as_ref()),
            template,
            template_labels,
            template_annotations,
            conditions: conditions!(self, status.conditions),
            revision: meta.annotations.get(REVISION).cloned().unwrap_or_default(),
            meta,
            ..Workload::default()
        }
    }

    pub(crate) fn stateful_set(&mut self, wire: wire::StatefulSet) -> Workload {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let metadata = wire.metadata.unwrap_or_default();
        let retention = spec.claim_retention.unwrap_or_default();
        let (template, template_labels, template_annotations) = self.pod_template(spec.template);
        let claim_templates = spec
            .volume_claim_templates
            .into_iter()
            .map(|claim| {
                let name = claim.metadata.unwrap_or_default().name;
                let class = claim.spec.unwrap_or_default().storage_class_name;
                (self.text(&name), class.map(|class| self.text(&class)))
            })
            .collect();
        Workload {
            writers: self.field_writers(&metadata),
            meta: self.controller_meta(Some(metadata.meta)),
            kind: WorkloadKind::StatefulSet,
            desired: spec.replicas.unwrap_or(1),
            current: status.replicas,
            updated: status.updated_replicas,
            ready: status.ready_replicas,
            available: status.available_replicas,
            observed_generation: status.observed_generation,
            selector: self.selector(spec.selector.as_ref()),
            template,
            template_labels,
            template_annotations,
            strategy: self.text(
                spec.update_strategy
                    .as_ref()
                    .map_or("", |strategy| &strategy.kind),
            ),
            conditions: conditions!(self, status.conditions),
            revision: self.text(&status.update_revision),
            claim_templates,
            drops_claims: retention.when_scaled == "Delete",
            deletes_pvcs: retention.when_deleted == "Delete",
            first_ordinal: spec.ordinals.map_or(0, |ordinals| ordinals.start),
            service: self.text(&spec.service_name),
            ..Workload::default()
        }
    }

    pub(crate) fn daemon_set(&mut self, wire: wire::DaemonSet) -> Workload {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let (template, template_labels, template_annotations) = self.pod_template(spec.template);
        let metadata = wire.metadata.unwrap_or_default();
        Workload {
            writers: self.field_writers(&metadata),
            meta: self.controller_meta(Some(metadata.meta)),
            kind: WorkloadKind::DaemonSet,
            desired: status.desired_number_scheduled,
            current: status.current_number_scheduled,
            updated: status.updated_number_scheduled,
            ready: status.number_ready,
            available: status.number_available,
            observed_generation: status.observed_generation,
            selector: self.selector(spec.selector.as_ref()),
            template,
            template_labels,
            template_annotations,
            strategy: self.text(
                spec.update_strategy
                    .as_ref()
                    .map_or("", |strategy| &strategy.kind),
            ),
            conditions: conditions!(self, status.conditions),
            ..Workload::default()
        }
    }

    pub(crate) fn revision(&mut self, wire: wire::ControllerRevision) -> Revision {
        // The data is stored as a patch of the owner: `{"spec":{"template":{...}}}`.
        let data: serde_json::Value = wire
            .data
            .as_ref()
            .and_then(|data| serde_json::from_slice(&data.raw).ok())
            .unwrap_or_default();
        let template = data.pointer("/spec/template").and_then(|template| {
            // Through text, so that the decoders of a pod are not compiled for `Value` too.
            let template = serde_json::from_str(&template.to_string()).ok()?;
            let (spec, ..) = self.pod_template(Some(template));
            Some(spec)
        });
        Revision {
            meta: self.meta(wire.metadata),
            revision: wire.revision,
            template,
            instancetype_size: VmSize::of_instancetype(&data).map(Box::new),
        }
    }

    pub(crate) fn job(&mut self, wire: wire::Job) -> Job {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let (template, ..) = self.pod_template(spec.template);
        Job {
            meta: self.meta(wire.metadata),
            template,
            selector: self.selector(spec.selector.as_ref()),
            completions: spec.completions.unwrap_or(1),
            parallelism: spec.parallelism.unwrap_or(1),
            active_deadline_seconds: spec.active_deadline_seconds,
            suspended: spec.suspend,
            active: status.active,
            succeeded: status.succeeded,
            failed: status.failed,
            started: timestamp(status.start_time),
            finished: timestamp(status.completion_time),
            conditions: conditions!(self, status.conditions),
        }
    }

    pub(crate) fn cron_job(&mut self, wire: wire::CronJob) -> CronJob {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let job = spec
            .job_template
            .unwrap_or_default()
            .spec
            .unwrap_or_default();
        let (template, ..) = self.pod_template(job.template);
        CronJob {
            meta: self.meta(wire.metadata),
            schedule: self.text(&spec.schedule),
            suspended: spec.suspend,
            template,
            active: i32::try_from(status.active.len()).unwrap_or(i32::MAX),
            last_scheduled: timestamp(status.last_schedule_time),
            last_success: timestamp(status.last_successful_time),
        }
    }

    pub(crate) fn budget(&mut self, wire: wire::PodDisruptionBudget) -> DisruptionBudget {
        let status = wire.status.unwrap_or_default();
        DisruptionBudget {
            meta: self.meta(wire.metadata),
            selector: self.selector(wire.spec.unwrap_or_default().selector.as_ref()),
            allowed: status.disruptions_allowed,
            healthy: status.current_healthy,
            desired: status.desired_healthy,
            expected: status.expected_pods,
        }
    }
}

/// The controller rounds a percentage down, but stops one pod if it may not add any.
fn max_unavailable(strategy: Option<&wire::DeploymentStrategy>, replicas: i32) -> i32 {
    let rolling = strategy.and_then(|strategy| strategy.rolling_update.as_ref());
    let unavailable = rolling.and_then(|rolling| rolling.max_unavailable.as_ref());
    let unavailable = unavailable.map_or_else(|| "25%".into(), |value| value.as_text());
    let pods = match unavailable.strip_suffix('%') {
        Some(percent) => replicas.saturating_mul(percent.parse().unwrap_or(100)) / 100,
        None => unavailable.parse().unwrap_or(replicas),
    };
    let surge = rolling.and_then(|rolling| rolling.max_surge.as_ref());
    pods.max(
        surge
            .is_some_and(|surge| matches!(&*surge.as_text(), "0" | "0%"))
            .into(),
    )
}
