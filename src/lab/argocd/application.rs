//! Identifies applications: their kind, their namespace and their name in RBAC rules.

use serde_json::Value;

use crate::lab::kube::kinds::{ServedKind, served};

/// Namespace of the instance.
pub(crate) const NAMESPACE: &str = "openshift-gitops";

/// Returns an application's name in RBAC rules: `project/name`, or `project/namespace/name` outside
/// the instance's namespace.
pub(super) fn subject(app: &Value) -> String {
    let project = app["spec"]["project"].as_str().unwrap_or_default();
    match metadata_field(app, "namespace").as_str() {
        NAMESPACE => format!("{project}/{}", metadata_field(app, "name")),
        other => format!("{project}/{other}/{}", metadata_field(app, "name")),
    }
}

/// Returns the Application kind.
pub(super) fn kind() -> Option<&'static ServedKind> {
    served("argoproj.io", "applications")
}

pub(crate) fn metadata_field(app: &Value, field: &str) -> String {
    app["metadata"][field]
        .as_str()
        .unwrap_or_default()
        .to_owned()
}
