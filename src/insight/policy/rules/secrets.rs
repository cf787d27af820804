//! Rules for unmanaged and plaintext secrets. Secret values are never included in findings.

use serde_json::json;

use super::super::{
    Finding, Severity,
    context::PolicyContext,
    plaintext::Suspect,
    platform::{is_cert_manager_secret, is_external_secret_target, secret_type},
    workload::{ContainerKind, PolicyWorkload},
};
use crate::domain::{Conditions, ConfigObject, Container, Custom, EnvValue, Kind, Text};

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let secrets = cx
        .scoped(&cx.inventory.secrets)
        .filter_map(|secret| unmanaged(cx, secret));
    let mut found: Vec<Finding> = secrets.collect();
    for workload in &cx.workloads {
        let literal =
            |(container_kind, container)| literal(cx, workload, container_kind, container);
        found.extend(workload.containers().filter_map(literal));
    }
    found.extend(
        cx.scoped(&cx.inventory.config_maps)
            .filter_map(|map| in_config_map(cx, map)),
    );
    for (kind, condition, id) in [
        (Kind::SealedSecret, "Synced", "sealedsecret-not-synced"),
        (Kind::ExternalSecret, "Ready", "externalsecret-not-ready"),
    ] {
        found.extend(
            cx.custom(kind.as_str())
                .filter_map(|custom| not_synced(cx, custom, condition, id)),
        );
    }
    found
}

fn unmanaged(cx: &PolicyContext<'_>, secret: &ConfigObject) -> Option<Finding> {
    let meta = &secret.meta;
    let labels = &meta.labels;
    let is_managed = labels.is("owner", "helm")
        || labels.has("helm.sh/chart")
        || labels
            .get("app.kubernetes.io/managed-by")
            .is_some_and(|by| {
                let by = by.to_lowercase();
                by == "helm" || by.contains("operator")
            });
    // Once deployed, only the annotation shows that argocd-vault-plugin filled in the values.
    let is_from_plugin = cx.extras.templates.contains(&meta.key)
        || (!cx.inventory.is_unapplied() && meta.annotations.has("avp.kubernetes.io/path"));
    if secret_type(cx, meta) != "Opaque"
        || !meta.owners.is_empty()
        || is_managed
        || is_from_plugin
        || is_cert_manager_secret(cx, meta)
        || is_external_secret_target(cx, meta)
    {
        return None;
    }
    let kind = Kind::Secret.as_str();
    Some(
        cx.finding("secret-unmanaged", Severity::High, kind, meta)
            .with_evidence(
                "metadata.ownerReferences",
                "neither a SealedSecret nor an ExternalSecret",
            ),
    )
}

fn literal(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    let namespace = &workload.meta.key.namespace;
    let suspects = container.env.iter().filter_map(|variable| {
        let EnvValue::Literal(value) = &variable.value else {
            return None;
        };
        let suspect = Suspect::by_name(cx.inventory, namespace, &variable.name, value)?;
        Some((variable.name.clone(), suspect))
    });
    let suspects: Vec<_> = suspects.collect();
    let (severity, plaintext) = worst(&suspects)?;
    let secret = format!("{}-secrets", workload.meta.key.name);
    let env: Vec<_> = plaintext
        .iter()
        .map(|(name, _)| {
            let key = json!({"secretKeyRef": {"name": secret, "key": name.as_str()}});
            json!({"name": name.as_str(), "value": null, "valueFrom": key})
        })
        .collect();
    let mut finding = cx
        .workload_finding("secret-in-env-literal", severity, workload)
        .in_container(container);
    for (name, suspect) in plaintext {
        let at = workload.container_path(container_kind, container, &format!("env[{name}].value"));
        let quote = match suspect {
            Suspect::Secret(_) => "plaintext in the manifest (not shown)".into(),
            _ => format!("looks like {} (not shown)", suspect.describe()),
        };
        finding = finding.with_evidence(at, quote);
    }
    Some(finding.with_patch(workload.patch_container(
        container_kind,
        container,
        json!({"env": env}),
    )))
}

fn in_config_map(cx: &PolicyContext<'_>, map: &ConfigObject) -> Option<Finding> {
    let (severity, suspects) = worst(cx.extras.suspects.get(&map.meta.key)?)?;
    let kind = Kind::ConfigMap.as_str();
    let mut finding = cx.finding("secret-in-configmap", severity, kind, &map.meta);
    for (key, suspect) in suspects {
        finding = finding.with_evidence(
            format!("data[{key}]"),
            format!("looks like {} (not shown)", suspect.describe()),
        );
    }
    Some(finding)
}

/// Returns the worst severity among named values, and the values that have it.
fn worst(suspects: &[(Text, Suspect)]) -> Option<(Severity, Vec<&(Text, Suspect)>)> {
    let severity = suspects
        .iter()
        .map(|(_, suspect)| suspect.severity())
        .min()?;
    let worst = suspects
        .iter()
        .filter(|(_, suspect)| suspect.severity() == severity);
    Some((severity, worst.collect()))
}

fn not_synced(
    cx: &PolicyContext<'_>,
    object: &Custom,
    condition: &str,
    id: &str,
) -> Option<Finding> {
    let conditions = object.conditions.as_slice();
    if !conditions.fails(condition) {
        return None;
    }
    let failed = conditions.condition(condition)?;
    let quote = if failed.message.is_empty() {
        &failed.reason
    } else {
        &failed.message
    };
    let at = format!("status.conditions[{condition}]");
    let quote = format!("False: {quote}");
    Some(
        cx.finding(id, Severity::High, &object.kind, &object.meta)
            .with_evidence(at, quote),
    )
}
