//! Queries the current user's identity and permissions, and those of a ServiceAccount.

use std::collections::BTreeSet;

use futures::future::join_all;
use serde_json::json;

use super::http::{Getter, ReadError};
use crate::{
    domain::{Key, Text},
    sources::kube::decode::crd::Json,
};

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

/// What an account asks to do. Without a namespace it is for the whole cluster, and without a name for any object.
#[derive(Clone, Copy, Debug, Default, serde::Serialize)]
pub(crate) struct Permission<'a> {
    pub verb: &'a str,
    pub group: &'a str,
    pub resource: &'a str,
    pub namespace: &'a str,
    pub name: &'a str,
}

/// Whether a ServiceAccount has a permission.
pub(in crate::sources::kube) async fn account_may(
    getter: &Getter,
    Key { namespace, name }: &Key,
    permission: Permission<'_>,
) -> Result<bool, ReadError> {
    let review = json!({
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SubjectAccessReview",
        "spec": {
            "user": format!("system:serviceaccount:{namespace}:{name}"),
            "groups": ["system:authenticated", "system:serviceaccounts", format!("system:serviceaccounts:{namespace}")],
            "resourceAttributes": permission,
        },
    });
    let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
    Ok(Json(&getter.review(path, &review).await?).flag("status.allowed"))
}

/// Returns the OpenShift projects visible to the user; none on other clusters.
pub(in crate::sources::kube) async fn projects(getter: &Getter) -> Result<Vec<Text>, ReadError> {
    let list = match getter.json("/apis/project.openshift.io/v1/projects").await {
        Ok(list) => list,
        // a server authorizes a request before it looks for the kind
        Err(ReadError::NotFound(_) | ReadError::Forbidden(..)) => return Ok(Vec::new()),
        Err(err) => return Err(err),
    };
    let names = Json(&list)
        .list("items")
        .map(|project| Text::from(project.text("metadata.name")));
    Ok(names.collect())
}

/// Returns those of `namespaces` in which a review allows the user to list a resource.
pub(in crate::sources::kube) async fn allowed(
    getter: &Getter,
    group: &str,
    plural: &str,
    namespaces: &[Text],
) -> Vec<Text> {
    let mut reviews = Vec::new();
    for namespace in namespaces {
        reviews.push(can_i(getter, "list", group, plural, namespace));
    }
    let reviews = join_all(reviews).await;
    let reviewed = namespaces.iter().zip(reviews);
    reviewed
        .filter(|(_, review)| *review == Ok(true))
        .map(|(namespace, _)| namespace.clone())
        .collect()
}

/// What a user may list in one namespace.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Rules {
    /// Pairs of an API group and a resource. Either may be `*`.
    listable: BTreeSet<(Text, Text)>,
    /// A webhook authorizer cannot name its rules, so it may allow more.
    is_incomplete: bool,
}

impl Rules {
    fn of(status: Json<'_>) -> Self {
        let mut listable = BTreeSet::new();
        for rule in status.list("resourceRules") {
            let lists = rule.texts("verbs").any(|verb| matches!(verb, "list" | "*"));
            if !lists || rule.texts("resourceNames").next().is_some() {
                continue;
            }
            for group in rule.texts("apiGroups") {
                let resources = rule.texts("resources");
                listable.extend(resources.map(|plural| (Text::from(group), Text::from(plural))));
            }
        }
        Self {
            listable,
            is_incomplete: status.flag("incomplete") || !status.has("resourceRules"),
        }
    }

    /// Whether it is certain that a resource may not be listed.
    pub(super) fn deny_list(&self, group: &str, plural: &str) -> bool {
        let covers = |pattern: &str, name: &str| pattern == "*" || pattern == name;
        let mut listable = self.listable.iter();
        !self.is_incomplete
            && !listable
                .any(|(groups, resources)| covers(groups, group) && covers(resources, plural))
    }
}

/// Returns the current user's rules for all kinds in a namespace.
pub(super) async fn rules(getter: &Getter, namespace: &str) -> Result<Rules, ReadError> {
    let review = json!({
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectRulesReview",
        "spec": {"namespace": namespace},
    });
    let path = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews";
    let response = getter.review(path, &review).await?;
    Ok(Rules::of(Json(&response).at("status")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_review_without_a_matching_rule_denies() {
        let mut status = json!({"incomplete": false, "resourceRules": [
            {"verbs": ["get", "list"], "apiGroups": [""], "resources": ["pods"]},
            {"verbs": ["*"], "apiGroups": ["apps"], "resources": ["*"]},
            {"verbs": ["get"], "apiGroups": [""], "resources": ["services"]},
            {"verbs": ["list"], "apiGroups": ["batch"], "resources": ["jobs"], "resourceNames": ["one"]},
        ]});
        let rules = Rules::of(Json(&status));
        assert!(!rules.deny_list("", "pods") && !rules.deny_list("apps", "deployments"));
        assert!(rules.deny_list("", "services") && rules.deny_list("batch", "jobs"));
        assert!(rules.deny_list("metrics.k8s.io", "pods"));
        status["incomplete"] = json!(true);
        assert!(!Rules::of(Json(&status)).deny_list("", "services"));
    }
}
