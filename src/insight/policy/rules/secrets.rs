//! Rules for unmanaged and plaintext secrets. Secret values are never included in findings.

use serde_json::json;

use super::super::{
    Finding, Severity,
    context::PolicyContext,
    extras::names_object,
    platform::{is_cert_manager_secret, is_external_secret_target, secret_type},
    secret_patterns::{is_secret_name, may_be_secret},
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
    if secret_type(cx, meta) != "Opaque"
        || !meta.owners.is_empty()
        || is_managed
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
    let plaintext: Vec<&Text> = container
        .env
        .iter()
        .filter(|variable| match &variable.value {
            EnvValue::Literal(value) => {
                is_secret_name(&variable.name)
                    && may_be_secret(value)
                    && !names_object(cx.inventory, namespace, value)
            }
            _ => false,
        })
        .map(|variable| &variable.name)
        .collect();
    if plaintext.is_empty() {
        return None;
    }
    let secret = format!("{}-secrets", workload.meta.key.name);
    let env: Vec<_> = plaintext
        .iter()
        .map(|name| {
            let key = json!({"secretKeyRef": {"name": secret, "key": &***name}});
            json!({"name": &***name, "value": null, "valueFrom": key})
        })
        .collect();
    let mut finding = cx
        .workload_finding("secret-in-env-literal", Severity::Critical, workload)
        .in_container(container);
    for name in plaintext {
        let at = workload.container_path(container_kind, container, &format!("env[{name}].value"));
        finding = finding.with_evidence(at, "plaintext in the manifest (not shown)");
    }
    Some(finding.with_patch(workload.patch_container(
        container_kind,
        container,
        json!({"env": env}),
    )))
}

fn in_config_map(cx: &PolicyContext<'_>, map: &ConfigObject) -> Option<Finding> {
    let suspects = cx.extras.suspects.get(&map.meta.key)?;
    let kind = Kind::ConfigMap.as_str();
    let mut finding = cx.finding("secret-in-configmap", Severity::Critical, kind, &map.meta);
    for (key, secret_type) in suspects {
        finding = finding.with_evidence(
            format!("data[{key}]"),
            format!("looks like {secret_type} (not shown)"),
        );
    }
    Some(finding)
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
