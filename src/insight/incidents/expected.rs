//! Tells the symptoms that a maintenance was expected to cause from all others.

use super::{Incident, Severity, life::is_data_at_risk};
use crate::{
    domain::{Kind, ObjectRef, Pod, Text, Time, is_platform_namespace, seconds_between},
    insight::{
        Level,
        diagnosis::{Cause, Diagnosis, causes},
        health::reboot,
        maintenance::Maintenance,
        symptoms::Symptom,
    },
    inventory::Inventory,
};

impl Incident {
    /// Whether it stands for a maintenance, and for all that was expected of that.
    pub(crate) fn is_maintenance(&self) -> bool {
        self.cause == causes::NODE_MAINTENANCE
    }

    pub(super) fn of_maintenance(maintenance: &Maintenance<'_>, inventory: &Inventory) -> Self {
        let node = maintenance.node.reference();
        let blockers = maintenance.blockers(inventory);
        let facts = std::iter::once(maintenance.progress(inventory))
            .chain(blockers.first().map(ToString::to_string));
        Self {
            id: format!("{}:{}", node.short(), causes::NODE_MAINTENANCE).into(),
            severity: Severity::Warning,
            title: maintenance.title(&format!("node {}", node.key.name)),
            root: node.clone(),
            cause: Text::from(causes::NODE_MAINTENANCE),
            confidence: 1.0,
            since: Some(maintenance.record.since),
            evidence: Vec::from_iter(facts).join("; "),
            holds_up: Vec::new(),
            subject: node,
        }
    }
}

/// A maintenance at the time of a scan.
pub(super) struct Expected<'a> {
    pub maintenance: Maintenance<'a>,
    pub inventory: &'a Inventory,
    pub now: Time,
}

impl Expected<'_> {
    pub(super) fn includes(&self, symptom: &Symptom, diagnosis: Option<&Diagnosis>) -> bool {
        let cause = diagnosis.and_then(Diagnosis::first);
        if cause.is_some_and(|cause| is_data_at_risk(&cause.id)) {
            return false;
        }
        match Kind::parse(&symptom.object.kind) {
            Some(Kind::Claim | Kind::Volume) => false,
            Some(Kind::Node) => self.includes_node(symptom),
            Some(Kind::ClusterOperator) => self.includes_operator(symptom),
            _ => match self.pod(&symptom.object).filter(|pod| self.can_reach(pod)) {
                Some(pod) => self.explains(pod),
                None => cause.is_some_and(|cause| self.includes_cause(cause)),
            },
        }
    }

    fn pod(&self, object: &ObjectRef) -> Option<&Pod> {
        if object.kind != Kind::Pod.as_str() {
            return None;
        }
        Some(self.inventory.pods.get(&object.key)?)
    }

    /// Whether a pod is on the node or has yet to start. Any other can only suffer from such a pod.
    fn can_reach(&self, pod: &Pod) -> bool {
        pod.node.is_none()
            || pod.node.as_ref() == Some(self.maintenance.node.meta.name())
            || self.maintenance.keeps_waiting(self.inventory, pod)
    }

    fn explains(&self, pod: &Pod) -> bool {
        self.maintenance.explains(self.inventory, pod, self.now)
    }

    fn includes_node(&self, symptom: &Symptom) -> bool {
        let maintenance = &self.maintenance;
        // Only a cordon and high requests are warnings.
        let is_warning = symptom.level == Level::Warning;
        if symptom.object.key == maintenance.node.meta.key {
            // A network plugin reports its own shutdown.
            let is_of_reboot =
                symptom.what == "NetworkUnavailable" && maintenance.is_rebooting(self.now);
            return is_warning || is_of_reboot || maintenance.down_since().is_some();
        }
        let name = &symptom.object.key.name;
        let is_cordoned = self
            .inventory
            .nodes
            .find("", name)
            .is_some_and(|node| node.unschedulable);
        is_warning && !is_cordoned && maintenance.record.forecast.targets.contains(&**name)
    }

    /// OpenShift's operators are degraded while they miss a node or a replica, but stay available.
    fn includes_operator(&self, symptom: &Symptom) -> bool {
        let maintenance = &self.maintenance;
        let mut waiting = maintenance.record.forecast.unscheduled.iter();
        let lacks_replica =
            waiting.any(|name| name.split('/').nth(1).is_some_and(is_platform_namespace));
        symptom.what == "degraded"
            && maintenance.covers(symptom.since)
            && (maintenance.is_rebooting(self.now)
                || symptom.why.contains(&**maintenance.node.meta.name())
                || lacks_replica && symptom.why.contains("unavailable"))
    }

    /// Whether a cause rests only on pods that the maintenance explains, or on the absence of its node.
    fn includes_cause(&self, cause: &Cause) -> bool {
        let objects = cause.evidence.iter().map(|item| &item.object);
        let pods = objects.chain([&cause.object]).filter_map(|at| self.pod(at));
        let pods = Vec::from_iter(pods);
        if cause.id == causes::VOLUME_IN_USE_MULTI_ATTACH {
            return pods.iter().any(|pod| self.is_moving(pod));
        }
        let reached = Vec::from_iter(pods.into_iter().filter(|pod| self.can_reach(pod)));
        if reached.is_empty() {
            return cause.object == self.maintenance.node.reference()
                && cause.id != causes::NODE_CORDONED
                && self.maintenance.is_rebooting(self.now);
        }
        reached.iter().all(|pod| self.explains(pod))
    }

    /// Whether a pod is so new that its volumes may still be on their way from the node.
    fn is_moving(&self, pod: &Pod) -> bool {
        let created = pod.meta.created.time();
        self.maintenance.covers(created)
            && created.is_some_and(|at| seconds_between(at, self.now) < reboot::RETURN_SECONDS)
    }
}
