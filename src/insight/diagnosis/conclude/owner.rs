//! Makes the steps of a cause name the object that the user writes, and its fields in place of those
//! of its pod.

use std::sync::LazyLock;

use regex::Regex;

use super::render::MENTION;
use crate::{
    domain::{Kind, Object, ObjectRef},
    insight::diagnosis::{
        Cause, Runbook, Via,
        engine::{context::Context, placeholders::kind_word},
    },
};

/// Matches the path of a field of a pod, which a workload has in its template.
static POD_PATH: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(
        r"(?-u) (spec\.(?:affinity|dnsConfig|hostNetwork|imagePullSecrets|nodeName|nodeSelector|priorityClassName|runtimeClassName|schedulerName|schedulingGates|serviceAccountName|tolerations|topologySpreadConstraints|volumes)\b)",
    )
    .ok()
});
/// Matches a word for a field of a pod or a container.
static POD_FIELD: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(
        r"(?-u) (?:(?:args|command|containerPort|defaultMode|emptyDir|enableServiceLinks|env|envFrom|hostPath|httpGet|image|imagePullPolicy|initContainers|lifecycle|mountPath|mountPropagation|readOnly|runAsUser|securityContext|sizeLimit|subPath|valueFrom|variable|volumeMounts|workingDir|\w+Probe)\b|[A-Z]+_[A-Z_]+ of |resources\.(?:limits|requests)|spec\.template\.)",
    )
    .ok()
});
/// Matches a field of a `spec`, and the start of the kind that the step says it belongs to.
static SPEC_FIELD: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r" spec\.(?:.* (?:of|in|on) (?:the )?([A-Z]))?").ok());

/// Returns an object as a step names it: `Deployment web`, `PVC data`.
pub(super) fn label(kind: &str, name: &str) -> String {
    format!("{} {name}", kind_word(kind))
}

/// Whether the fix of a runbook is a change to the manifest of its object.
pub(super) fn is_in_manifest(runbook: &Runbook) -> bool {
    runbook.via == Via::Git && !runbook.elsewhere
}

/// Gives the fields of a pod their path in the object to change, and has the first step name that object.
pub(super) fn name_in_steps(cx: &Context<'_>, cause: &mut Cause) {
    let inventory = cx.inventory();
    let ObjectRef { kind, key } = &cause.object;
    let runbooks = cx.input.runbooks;
    // Only an operator knows which of its fields a workload's setting comes from.
    let is_generated = matches!(
        inventory.object(&cause.object),
        Some(Object::Workload(own)) if own.meta.controller().is_some()
    );
    // The first step of a runbook with edits is the subject of a commit.
    if is_generated || inventory.has_only_messages() || !runbooks.edits(&cause.runbook).is_empty() {
        return;
    }
    for step in &mut cause.fix.steps {
        if !step.starts_with("Break-glass:") {
            *step = in_template(step, kind);
        }
    }
    let Some(step) = cause.fix.steps.first_mut() else {
        return;
    };
    let is_about_manifest =
        step.starts_with(MENTION) || runbooks.get(&cause.runbook).is_some_and(is_in_manifest);
    if let Some(named) = with_name(step, kind, &key.name) {
        *step = named;
    } else if is_about_manifest
        && !step.contains(&label(kind, &key.to_string()))
        && has_field_of(step, kind)
    {
        *step = format!("In {}: {step}", label(kind, &key.name));
    }
    cause.fix.summary.clone_from(step);
}

fn in_template(step: &str, kind: &str) -> String {
    let template = match kind {
        "CronJob" => " spec.jobTemplate.spec.template.$1",
        "Deployment" | "StatefulSet" | "DaemonSet" | "Job" | "VirtualMachine" => {
            " spec.template.$1"
        }
        _ => return step.into(),
    };
    let step = POD_PATH.as_ref().map_or_else(
        || step.into(),
        |path| path.replace_all(step, template).into_owned(),
    );
    if kind == Kind::Vm.as_str() {
        step.replace(
            " resources.requests",
            " spec.template.spec.domain.resources.requests",
        )
        .replace(
            " resources.limits",
            " spec.template.spec.domain.resources.limits",
        )
    } else {
        step
    }
}

/// Completes a mention of an object that has only its name or only its kind. Returns `None` if the
/// step does not mention it.
pub(super) fn with_name(step: &str, kind: &str, name: &str) -> Option<String> {
    let label = label(kind, name);
    let around = |phrase: &str| {
        let mut parts = step.match_indices(phrase);
        parts.find_map(|(at, _)| {
            let after = &step[at + phrase.len()..];
            let is_whole = after.is_empty() || after.starts_with([' ', ',', ':', ';', ')']);
            (is_whole || after.starts_with(". ")).then(|| (&step[..at], after))
        })
    };
    let spellings = [&label, &format!("{kind} {name}"), &format!("pod {name}")];
    if spellings.into_iter().any(|named| around(named).is_some()) {
        return Some(step.into());
    }
    if let Some((before, after)) = around(&format!(" of {name}")) {
        return Some(format!("{before} of {label}{after}"));
    }
    ["of", "in", "on", "from"].into_iter().find_map(|word| {
        let (before, after) = around(&format!(" {word} the {}", kind_word(kind)))?;
        let is_another = after.starts_with(" that ") || after.starts_with(" of ");
        (!is_another).then(|| format!("{before} {word} {label}{after}"))
    })
}

/// Whether a step begins with a change to a field that an object of this kind has.
fn has_field_of(step: &str, kind: &str) -> bool {
    let ends = [", or ", "; ", ". "].into_iter();
    let clause = &step[..ends
        .filter_map(|end| step.find(end))
        .min()
        .unwrap_or(step.len())];
    let spec_field = SPEC_FIELD.as_ref().and_then(|field| field.captures(clause));
    let is_own_spec = spec_field.is_some_and(|found| found.get(1).is_none());
    match kind {
        // Its steps are about the manifests that it deploys.
        "Application" => false,
        "ConfigMap"
        | "Secret"
        | "Node"
        | "Service"
        | "StorageClass"
        | "PersistentVolume"
        | "PersistentVolumeClaim" => is_own_spec,
        _ => {
            is_own_spec
                || POD_FIELD
                    .as_ref()
                    .is_some_and(|field| field.is_match(clause))
        }
    }
}
