//! Helpers that rules use to build findings.

use super::{
    Finding, Fix, Place, PolicyEvidence, Severity, context::PolicyContext, workload::PolicyWorkload,
};
use crate::domain::{Container, Kind, Meta, ObjectRef};

impl PolicyContext<'_> {
    /// Creates a finding about an object. The rationale and the fix are filled in from the
    /// catalogue.
    pub(super) fn finding(&self, id: &str, severity: Severity, kind: &str, meta: &Meta) -> Finding {
        let object = ObjectRef::at(kind, &meta.key);
        Finding {
            owner: self.owner(kind, meta),
            ..ownerless_finding(id, severity, object)
        }
    }

    /// Creates a finding about a workload.
    pub(super) fn workload_finding(
        &self,
        id: &str,
        severity: Severity,
        workload: &PolicyWorkload<'_>,
    ) -> Finding {
        self.finding(id, severity, workload.kind.as_str(), workload.meta)
    }

    /// Points a finding about a pod that stands in for its controller to that controller. A patch of the
    /// pod would not last.
    pub(super) fn refer_to_controller(&self, finding: &mut Finding) {
        let place = &finding.object;
        let pod = self.inventory.pods.find(&place.namespace, &place.name);
        let pod = pod.filter(|_| place.kind == Kind::Pod.as_str());
        if let Some(owner) = pod.and_then(|pod| pod.meta.controller()) {
            finding.fix.patch = None;
            finding.evidence.push(PolicyEvidence {
                at: "metadata.ownerReferences".into(),
                quote: format!("checked in place of {} {}", owner.kind, owner.name),
            });
        }
    }

    /// Creates a finding about a namespace, whose Namespace object may not be in the inventory.
    pub(super) fn namespace_finding(&self, id: &str, severity: Severity, name: &str) -> Finding {
        let kind = Kind::Namespace.as_str();
        match self.inventory.namespaces.find("", name) {
            Some(namespace) => self.finding(id, severity, kind, &namespace.meta),
            None => ownerless_finding(id, severity, ObjectRef::new(kind, "", name)),
        }
    }
}

/// Creates a finding without an owner, for an object whose manifest is not available.
pub(super) fn ownerless_finding(id: &str, severity: Severity, object: ObjectRef) -> Finding {
    Finding {
        id: id.into(),
        title: Default::default(),
        severity,
        object: Place::from(object),
        evidence: Vec::new(),
        why: Default::default(),
        fix: Fix::default(),
        owner: Default::default(),
        suppressed: None,
    }
}

impl Finding {
    /// Sets the container that the finding is about.
    pub(super) fn in_container(mut self, container: &Container) -> Self {
        self.object.container = Some(container.name.clone());
        self
    }

    /// Adds a piece of evidence.
    pub(super) fn with_evidence(mut self, at: impl Into<String>, quote: impl Into<String>) -> Self {
        self.evidence.push(PolicyEvidence {
            at: at.into(),
            quote: quote.into(),
        });
        self
    }

    /// Adds a patch that fixes the finding.
    pub(super) fn with_patch(mut self, patch: String) -> Self {
        self.fix.patch = Some(patch);
        self
    }
}
