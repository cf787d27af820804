//! Queries the current user's identity and permissions.

use serde_json::json;

use super::http::{Getter, ReadError};
use crate::{domain::Text, sources::kube::decode::crd::Json};

/// Returns the user name and groups as the server sees them; `None` if the server is too old to
/// report them.
pub(in crate::sources::kube) async fn current_user(getter: &Getter) -> Option<(Text, Vec<Text>)> {
    let review = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"});
    let response = getter
        .review("/apis/authentication.k8s.io/v1/selfsubjectreviews", &review)
        .await
        .ok()?;
    let user = Json(&response).at("status.userInfo");
    Some((
        user.text("username").into(),
        user.texts("groups").map(Text::from).collect(),
    ))
}

/// Whether the current user may perform `verb` on a resource.
pub(in crate::sources::kube) async fn can_i(
    getter: &Getter,
    verb: &str,
    group: &str,
    resource: &str,
    namespace: &str,
) -> Result<bool, ReadError> {
    let review = json!({
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": {"verb": verb, "group": group, "resource": resource, "namespace": namespace}},
    });
    let response = getter
        .review(
            "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            &review,
        )
        .await?;
    Ok(Json(&response).flag("status.allowed"))
}

/// Maximum number of projects to use. Each namespace costs about thirty watches.
const MAX_PROJECTS: usize = 20;

/// Returns the OpenShift projects visible to the user; empty on other clusters.
pub(in crate::sources::kube) async fn projects(getter: &Getter) -> Vec<Text> {
    let path = "/apis/project.openshift.io/v1/projects";
    let Ok(list) = getter.json(path).await else {
        return Vec::new();
    };
    Json(&list)
        .list("items")
        .map(|project| Text::from(project.text("metadata.name")))
        .take(MAX_PROJECTS)
        .collect()
}

/// Returns those of `namespaces` in which the user may list a resource.
pub(in crate::sources::kube) async fn allowed(
    getter: &Getter,
    group: &str,
    plural: &str,
    namespaces: &[Text],
) -> Vec<Text> {
    let mut found = Vec::new();
    for namespace in namespaces {
        if can_i(getter, "list", group, plural, namespace)
            .await
            .unwrap_or_default()
        {
            found.push(namespace.clone());
        }
    }
    found
}
