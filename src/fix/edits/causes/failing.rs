//! Finds the pod and the container that a cause is about.

use crate::{
    domain::{Container, ObjectRef, Pod},
    fix::edits::{
        FixInput, NoFix,
        no_fix::{only, undecided},
        target::{Target, declared_object},
        template::TemplateContainer,
    },
    insight::diagnosis::{Cause, Evidence},
    inventory::Inventory,
};

/// A failing container, and the workload whose template it comes from.
pub(super) struct Failing<'a> {
    pub target: Target,
    pub pod: &'a Pod,
    pub container: &'a Container,
}

impl<'a> Failing<'a> {
    pub(super) fn of(input: &FixInput<'a>, cause: &Cause) -> Result<Self, NoFix> {
        let target = Target::of(input, &cause.object)?;
        match container_of(input.inventory, cause, input.container) {
            Some((pod, container)) => Ok(Self {
                target,
                pod,
                container,
            }),
            None => undecided(format!(
                "the evidence does not show which container of {} fails: {}",
                target.object.short(),
                cause.fix.summary
            )),
        }
    }

    /// Returns the container as the manifest declares it.
    pub(super) fn declared(&self) -> Result<TemplateContainer<'_>, NoFix> {
        let name = &self.container.name;
        self.target.container(name).ok_or_else(|| {
            NoFix::Undecided(format!(
                "container {name} is not in the template of {}: it was injected into the pod, so configure the webhook that adds it",
                self.target.object.short()
            ))
        })
    }

    pub(super) fn label(&self) -> String {
        self.target.label(&self.container.name)
    }
}

/// Returns the pods of the cause's workload that its evidence quotes, each with that evidence.
pub(super) fn quoted_pods<'a, 'c>(
    inventory: &'a Inventory,
    cause: &'c Cause,
) -> impl Iterator<Item = (&'a Pod, &'c Evidence)> {
    let workload = declared_object(inventory, &cause.object);
    let is_own =
        move |pod: &ObjectRef| pod.kind == "Pod" && declared_object(inventory, pod) == workload;
    let supporting = cause.evidence.iter().filter(|evidence| evidence.supports);
    supporting
        .filter(move |evidence| is_own(&evidence.object))
        .filter_map(|evidence| Some((&**inventory.pods.get(&evidence.object.key)?, evidence)))
}

/// Returns the container that the rule has named, or that a log or an event is about, or else the only one that can be meant.
pub(super) fn container_of<'a>(
    inventory: &'a Inventory,
    cause: &Cause,
    named: Option<&str>,
) -> Option<(&'a Pod, &'a Container)> {
    let named = quoted_pods(inventory, cause).find_map(|(pod, evidence)| {
        let mut containers = pod.spec.all_containers();
        let found =
            containers.find(|container| is_about(inventory, pod, evidence, &container.name));
        Some((
            pod,
            named.and_then(|name| pod.spec.container(name)).or(found)?,
        ))
    });
    named.or_else(|| {
        let (pod, _) = quoted_pods(inventory, cause).next()?;
        let not_ready = pod.all_statuses().filter(|status| !status.ready);
        let not_ready = || pod.spec.container(&only(not_ready)?.name);
        Some((pod, only(pod.spec.all_containers()).or_else(not_ready)?))
    })
}

fn is_about(inventory: &Inventory, pod: &Pod, evidence: &Evidence, container: &str) -> bool {
    if let Some(log) = &evidence.log {
        return log.container == container;
    }
    inventory
        .events_about("Pod", &pod.meta)
        .iter()
        .any(|event| {
            *event.message == *evidence.quote && event.field.contains(&format!("{{{container}}}"))
        })
}
