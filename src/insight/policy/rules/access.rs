//! Rules for the permissions of ServiceAccounts.

use std::collections::BTreeMap;

use serde_json::Value;

use super::super::{Finding, Severity, build::bare, estate::Estate};
use crate::domain::{Custom, Key, Meta, ObjectRef};

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found: BTreeMap<Key, Finding> = BTreeMap::new();
    for kind in ["ClusterRoleBinding", "RoleBinding"] {
        let bindings = of
            .inventory
            .custom(kind)
            .into_iter()
            .flat_map(|table| table.iter());
        for binding in bindings {
            let Some(words) = too_broad(of, binding) else {
                continue;
            };
            let accounts = accounts(binding).filter(|account| of.judges(&account.namespace));
            for account in accounts {
                let finding = found
                    .entry(account.clone())
                    .or_insert_with(|| start(of, &account));
                let at = format!("{kind} {}", binding.meta.key);
                *finding = finding.clone().saw(at, words.clone());
            }
        }
    }
    found.into_values().collect()
}

fn start(of: &Estate<'_>, account: &Key) -> Finding {
    let (id, severity, kind) = (
        "service-account-too-broad",
        Severity::Critical,
        "ServiceAccount",
    );
    let known = of
        .inventory
        .custom(kind)
        .and_then(|table| table.get(account));
    match known {
        Some(known) => of.finding(id, severity, kind, &known.meta),
        None => bare(id, severity, ObjectRef::at(kind, account)),
    }
}

/// Returns the ServiceAccounts among a binding's subjects. This rule ignores users and groups.
fn accounts(binding: &Custom) -> impl Iterator<Item = Key> {
    let Meta { key, .. } = &binding.meta;
    let subjects = binding.list("subjects").iter();
    subjects
        .filter(|one| one["kind"] == "ServiceAccount")
        .filter_map(|one| {
            let namespace = one["namespace"].as_str().unwrap_or(&key.namespace);
            Some(Key::new(namespace, one["name"].as_str()?))
        })
}

/// Describes the excessive permission that a binding grants, if any.
fn too_broad(of: &Estate<'_>, binding: &Custom) -> Option<String> {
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
    let role = of.inventory.custom(kind)?.find(namespace, name)?;
    role.list("rules").iter().find_map(|rule| {
        let resource = all_of_secrets(rule)?;
        Some(format!("grants {name}: every verb (*) on {resource}"))
    })
}

/// Returns the resource entry (`secrets` or `*`) through which a rule grants every verb on all
/// Secrets.
fn all_of_secrets(rule: &Value) -> Option<&str> {
    let has = |field: &str, wanted: &[&str]| {
        let listed = rule[field].as_array().into_iter().flatten();
        listed
            .filter_map(Value::as_str)
            .find(|one| wanted.contains(one))
    };
    let of_core = rule["apiGroups"].is_null() || has("apiGroups", &["", "*"]).is_some();
    let of_all = rule["resourceNames"].as_array().is_none_or(Vec::is_empty);
    has("verbs", &["*"])?;
    has("resources", &["secrets", "*"]).filter(|_| of_core && of_all)
}
