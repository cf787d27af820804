//! The grounds of a cause, and the lookups that a fix shares with the rules.

use std::sync::Arc;

use super::{
    Cause, Conclusion, Correction, DiagnosisInput, causes,
    engine::{
        context::Context,
        findings::{Finding, NAMED_CONTAINER, unserved_port},
    },
    lookup::{probe_failures, settings::Settings, workloads},
    rules::{
        argocd::drift,
        network::{routes, selector, target_port},
    },
};
use crate::domain::{Container, Labels, ObjectRef, Pod, Service, Text, Workload};

/// Placeholders that most findings have, and that no built-in fix reads.
const WORDING: &str = "again app classes controller declared driver_workload image kind mentioned name node ns \
    object path pod shared_class storage_network subject target with_restart workload";

/// The values that a finding hands over to a fix. They are not masked, so this is not `Debug`.
#[derive(Clone, PartialEq)]
pub(crate) struct Grounds {
    runbook: Text,
    object: ObjectRef,
    /// The values of the runbook's placeholders.
    pub facts: Box<[(String, String)]>,
    pub corrections: Vec<Correction>,
    /// The ports that a failing probe may be meant for, each with what shows it.
    pub probe_ports: Vec<(i32, String)>,
    /// For each port of a Service, in order, the container ports that it may be meant for.
    pub target_ports: Vec<Vec<i32>>,
}

impl Grounds {
    pub(super) fn new(cx: &Context<'_>, cause: &Cause, mut finding: Finding) -> Self {
        let probe_ports = probe_ports(cx, &finding).unwrap_or_default();
        let mut target_ports = Vec::new();
        if finding.runbook == causes::SERVICE_TARGET_PORT_MISMATCH
            && let Some(service) = cx.inventory().services.get(&cause.object.key)
        {
            let ports = service.ports.iter();
            target_ports.extend(ports.map(|port| target_port::candidates(cx, service, port)));
        }
        if cx.input.runbooks.edits(&cause.runbook).is_empty() {
            finding
                .facts
                .retain(|name, _| !WORDING.split(' ').any(|word| word == name));
        }
        Self {
            runbook: cause.runbook.clone(),
            object: cause.object.clone(),
            facts: finding.facts.into_iter().collect(),
            corrections: finding.corrections,
            probe_ports,
            target_ports,
        }
    }

    /// Returns the container that the rule has named.
    pub(crate) fn container(&self) -> Option<&str> {
        self.fact(NAMED_CONTAINER)
    }

    /// Whether the rule has found that the pods do not serve a port of their Service.
    pub(crate) fn is_unserved(&self, port: i32) -> bool {
        self.fact(&unserved_port(port)).is_some()
    }

    /// Returns the value of a placeholder.
    pub(crate) fn fact(&self, name: &str) -> Option<&str> {
        let (_, value) = self.facts.iter().find(|(own, _)| own == name)?;
        Some(value)
    }

    /// Causes are reordered after the diagnosis, so their position does not identify them.
    pub(super) fn is_of(&self, cause: &Cause) -> bool {
        self.runbook == cause.runbook && self.object == cause.object
    }
}

fn probe_ports(cx: &Context<'_>, finding: &Finding) -> Option<Vec<(i32, String)>> {
    let probe = match &*finding.runbook {
        causes::LIVENESS_PROBE_PORT => "liveness",
        causes::READINESS_PROBE_PORT => "readiness",
        causes::STARTUP_PROBE_PORT => "startup",
        _ => return None,
    };
    let namespace = &finding.object.key.namespace;
    let name = finding.facts.get("pod")?;
    let pod = cx.inventory().pods.find(namespace, name)?;
    let container = pod.spec.container(finding.facts.get("container")?)?;
    Some(probe_failures::candidate_ports(cx, pod, container, probe))
}

/// The grounds of a cause, with the objects that it was found in.
pub(crate) struct Review<'a> {
    cx: Context<'a>,
    /// `None` for a cause that no rule found, such as one from the checks inside a container.
    pub grounds: Option<&'a Grounds>,
}

impl<'a> Review<'a> {
    pub(crate) fn new(
        input: DiagnosisInput<'a>,
        conclusion: &'a Conclusion,
        cause: &Cause,
    ) -> Self {
        Self {
            cx: Context::new(input, &Arc::default()),
            grounds: conclusion.grounds_of(cause),
        }
    }

    /// Returns the words in a container's settings that start with a slash.
    pub(crate) fn configured_paths(&self, pod: &Pod, container: &Container) -> Vec<String> {
        let settings = Settings::of(&self.cx, pod, container);
        let is_part = |c: char| c.is_ascii_alphanumeric() || "/-_.".contains(c);
        let words = settings
            .iter()
            .flat_map(|setting| setting.text().split(move |c| !is_part(c)));
        words
            .filter(|word| word.starts_with('/'))
            .map(str::to_owned)
            .collect()
    }

    /// Whether an autoscaler sets the replicas of a workload.
    pub(crate) fn is_autoscaled(&self, workload: &ObjectRef) -> bool {
        !drift::scalers(self.cx.inventory(), workload).is_empty()
    }

    /// Returns the workloads that a Service's selector was most likely written for.
    pub(crate) fn intended_workloads(&self, service: &Service) -> Vec<Arc<Workload>> {
        selector::intended_workloads(&self.cx, service)
    }

    /// Returns the workloads that a Service would select with another selector.
    pub(crate) fn selected_by(&self, service: &Service, selector: &Labels) -> Vec<Arc<Workload>> {
        workloads::selected_by(&self.cx, service.meta.namespace(), selector)
    }

    /// Whether a route's port exists. A Route names a port of the endpoints, not of the Service.
    pub(crate) fn has_port(&self, service: &Service, port: &str, of_endpoints: bool) -> bool {
        routes::has_port(&self.cx, service, port, of_endpoints)
    }
}
