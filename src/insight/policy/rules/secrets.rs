//! Rules for unmanaged and plaintext secrets. Secret values are never included in findings.

use serde_json::json;

use super::super::{
    Finding, Severity,
    estate::Estate,
    extras::names_object,
    load::{Load, Post},
    platform::{is_of_cert_manager, is_target, secret_type},
    words::{may_be_secret, names_secret},
};
use crate::domain::{Conditions, ConfigObject, Container, Custom, EnvValue, Kind, Text};

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let secrets = of
        .of(&of.inventory.secrets)
        .filter_map(|secret| by_hand(of, secret));
    let mut found: Vec<Finding> = secrets.collect();
    for load in &of.loads {
        let literal = |(post, container)| literal(of, load, post, container);
        found.extend(load.containers().filter_map(literal));
    }
    found.extend(
        of.of(&of.inventory.config_maps)
            .filter_map(|map| in_config_map(of, map)),
    );
    for (kind, condition, id) in [
        (Kind::SealedSecret, "Synced", "sealedsecret-not-synced"),
        (Kind::ExternalSecret, "Ready", "externalsecret-not-ready"),
    ] {
        found.extend(
            of.custom(kind.as_str())
                .filter_map(|one| unfilled(of, one, condition, id)),
        );
    }
    found
}

fn by_hand(of: &Estate<'_>, secret: &ConfigObject) -> Option<Finding> {
    let meta = &secret.meta;
    let labels = &meta.labels;
    let by_program = labels.is("owner", "helm")
        || labels.has("helm.sh/chart")
        || labels
            .get("app.kubernetes.io/managed-by")
            .is_some_and(|by| {
                let by = by.to_lowercase();
                by == "helm" || by.contains("operator")
            });
    if secret_type(of, meta) != "Opaque"
        || !meta.owners.is_empty()
        || by_program
        || is_of_cert_manager(of, meta)
        || is_target(of, meta)
    {
        return None;
    }
    let kind = Kind::Secret.as_str();
    Some(
        of.finding("secret-unmanaged", Severity::High, kind, meta)
            .saw(
                "metadata.ownerReferences",
                "neither a SealedSecret nor an ExternalSecret",
            ),
    )
}

fn literal(of: &Estate<'_>, load: &Load<'_>, post: Post, container: &Container) -> Option<Finding> {
    let namespace = &load.meta.key.namespace;
    let open: Vec<&Text> = container
        .env
        .iter()
        .filter(|one| match &one.value {
            EnvValue::Literal(value) => {
                names_secret(&one.name)
                    && may_be_secret(value)
                    && !names_object(of.inventory, namespace, value)
            }
            _ => false,
        })
        .map(|one| &one.name)
        .collect();
    if open.is_empty() {
        return None;
    }
    let secret = format!("{}-secrets", load.meta.key.name);
    let env: Vec<_> = open
        .iter()
        .map(|name| {
            let key = json!({"secretKeyRef": {"name": secret, "key": &***name}});
            json!({"name": &***name, "value": null, "valueFrom": key})
        })
        .collect();
    let mut finding = of
        .load_finding("secret-in-env-literal", Severity::Critical, load)
        .within(container);
    for name in open {
        let at = load.path_in(post, container, &format!("env[{name}].value"));
        finding = finding.saw(at, "plaintext in the manifest (not shown)");
    }
    Some(finding.patched(load.patch_container(post, container, json!({"env": env}))))
}

fn in_config_map(of: &Estate<'_>, map: &ConfigObject) -> Option<Finding> {
    let suspects = of.extras.suspects.get(&map.meta.key)?;
    let kind = Kind::ConfigMap.as_str();
    let mut finding = of.finding("secret-in-configmap", Severity::Critical, kind, &map.meta);
    for (key, what) in suspects {
        finding = finding.saw(
            format!("data[{key}]"),
            format!("looks like {what} (not shown)"),
        );
    }
    Some(finding)
}

fn unfilled(of: &Estate<'_>, one: &Custom, condition: &str, id: &str) -> Option<Finding> {
    let conditions = one.conditions.as_slice();
    if !conditions.fails(condition) {
        return None;
    }
    let told = conditions.condition(condition)?;
    let words = if told.message.is_empty() {
        &told.reason
    } else {
        &told.message
    };
    let at = format!("status.conditions[{condition}]");
    let quote = format!("False: {words}");
    Some(
        of.finding(id, Severity::High, &one.kind, &one.meta)
            .saw(at, quote),
    )
}
