//! Rules for the permissions of ServiceAccounts.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{
    domain::{Custom, Key, Meta, ObjectRef},
    insight::policy::{
        Finding, Severity, context::PolicyContext, finding_builder::ownerless_finding,
    },
};

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found: BTreeMap<Key, Finding> = BTreeMap::new();
    for kind in ["ClusterRoleBinding", "RoleBinding"] {
        let bindings = cx
            .inventory
            .custom(kind)
            .into_iter()
            .flat_map(|table| table.iter());
        for binding in bindings {
            let Some(grant) = too_broad(cx, binding) else {
                continue;
            };
            let accounts = accounts(binding).filter(|account| cx.in_scope(&account.namespace));
            for account in accounts {
                let finding = found
                    .entry(account.clone())
                    .or_insert_with(|| account_finding(cx, &account));
                let at = format!("{kind} {}", binding.meta.key);
                *finding = finding.clone().with_evidence(at, grant.clone());
            }
        }
    }
    found.into_values().collect()
}

fn account_finding(cx: &PolicyContext<'_>, account: &Key) -> Finding {
    let id = "service-account-too-broad";
    let severity = Severity::Critical;
    let kind = "ServiceAccount";
    let existing = cx
        .inventory
        .custom(kind)
        .and_then(|table| table.get(account));
    match existing {
        Some(existing) => cx.finding(id, severity, kind, &existing.meta),
        None => ownerless_finding(id, severity, ObjectRef::at(kind, account)),
    }
}

/// Returns the ServiceAccounts among a binding's subjects. This rule ignores users and groups.
fn accounts(binding: &Custom) -> impl Iterator<Item = Key> {
    let Meta { key, .. } = &binding.meta;
    let subjects = binding.list("subjects").iter();
    subjects
        .filter(|subject| subject["kind"] == "ServiceAccount")
        .filter_map(|subject| {
            let namespace = subject["namespace"].as_str().unwrap_or(&key.namespace);
            Some(Key::new(namespace, subject["name"].as_str()?))
        })
}

/// Describes the excessive permission that a binding grants, if any.
fn too_broad(cx: &PolicyContext<'_>, binding: &Custom) -> Option<String> {
    let kind = binding.text("roleRef.kind")?;
    let name = binding.text("roleRef.name")?;
    if kind == "ClusterRole" && name == "cluster-admin" {
        return Some("grants cluster-admin".into());
    }
    let namespace = if kind == "Role" {
        &*binding.meta.key.namespace
    } else {
        ""
    };
    let role = cx.inventory.custom(kind)?.find(namespace, name)?;
    role.list("rules").iter().find_map(|rule| {
        let resource = full_secret_access(rule)?;
        Some(format!("grants {name}: every verb (*) on {resource}"))
    })
}

/// Returns the resource entry (`secrets` or `*`) through which a rule grants every verb on all
/// Secrets.
fn full_secret_access(rule: &Value) -> Option<&str> {
    let has = |field: &str, wanted: &[&str]| {
        let listed = rule[field].as_array().into_iter().flatten();
        listed
            .filter_map(Value::as_str)
            .find(|entry| wanted.contains(entry))
    };
    let in_core_group = rule["apiGroups"].is_null() || has("apiGroups", &["", "*"]).is_some();
    let any_name = rule["resourceNames"].as_array().is_none_or(Vec::is_empty);
    has("verbs", &["*"])?;
    if in_core_group && any_name {
        has("resources", &["secrets", "*"])
    } else {
        None
    }
}
