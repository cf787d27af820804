//! The permissions that manifests give to Argo CD's controller.

use serde_json::Value;

use super::{Changed, Syncs};
use crate::domain::{
    ApiKind, ObjectRef,
    declared::manifest::{destination_namespace, kind, namespace, sync_option},
    edit::Repair,
    installation::{GITOPS_CONTROLLER, MANAGED_BY, may_write_as_admin},
    json::{items, name, text, texts},
};

/// Whether the bindings in the syncs allow a write. `None` if one of them has a role that is not in the syncs.
pub(crate) fn by_bindings(
    change: Changed<'_>,
    syncs: &Syncs,
    wanted: &ApiKind,
    verb: &str,
) -> Option<bool> {
    let argocd = &change.sync.argocd;
    let within = namespace(change.manifest());
    let account = argocd.controller.as_deref().unwrap_or(GITOPS_CONTROLLER);
    let is_controller =
        |subject: &Value| subject["name"] == account && subject["namespace"] == *argocd.namespace;
    let bindings = syncs.applied().filter(|binding| {
        let applies = match kind(binding.after) {
            "ClusterRoleBinding" => true,
            "RoleBinding" => namespace(binding.after) == within,
            _ => false,
        };
        applies && items(&binding.after["subjects"]).iter().any(is_controller)
    });
    let allows = |rule: &Value| {
        let asked = [
            ("verbs", verb),
            ("apiGroups", &wanted.group),
            ("resources", &wanted.plural),
        ];
        let names = texts(&rule["resourceNames"]);
        let has_name = names.is_empty() || names.contains(&name(change.manifest()));
        has_name
            && asked.into_iter().all(|(list, one)| {
                let granted = texts(&rule[list]);
                granted.contains(&"*") || granted.contains(&one)
            })
    };
    let mut answer = Some(false);
    for binding in bindings {
        let role = &binding.after["roleRef"];
        let scope = if role["kind"] == "Role" { within } else { "" };
        let declared = syncs.find(&ObjectRef::new(
            text(&role["kind"]),
            scope,
            text(&role["name"]),
        ));
        match (declared, text(&role["name"])) {
            (Some(role), _) if items(&role.after["rules"]).iter().any(allows) => return Some(true),
            (None, "cluster-admin") => return Some(true),
            (None, "admin") if may_write_as_admin(wanted) => return Some(true),
            (None, _) if binding.is_new() => answer = None,
            _ => {}
        }
    }
    answer
}

/// Returns the `managed-by` label that a Namespace has, or that an Application gives to its namespace.
pub(crate) fn namespace_label(manifest: &Value) -> Option<&str> {
    let metadata = match kind(manifest) {
        "Namespace" => &manifest["metadata"],
        _ => &manifest["spec"]["syncPolicy"]["managedNamespaceMetadata"],
    };
    metadata["labels"][MANAGED_BY].as_str()
}

/// Labels the namespace of an object: in the manifest of that Namespace, or else through the Application
/// that creates it.
pub(crate) fn add_label(change: Changed<'_>, is_declared: bool) -> Option<Repair> {
    let argocd = &change.sync.argocd.namespace;
    let app = &change.sync.app;
    if is_declared {
        return Some(Repair::managed_by(argocd, false));
    }
    let creates_it = destination_namespace(app) == namespace(change.manifest())
        && sync_option(app, &Value::Null, "CreateNamespace") == "true";
    creates_it.then(|| Repair::managed_by(argocd, true))
}
