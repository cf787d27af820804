//! The roles of the API server's clients, and their permissions.

use axum::{
    http::{HeaderMap, header},
    response::Response,
};
use serde_json::{Value, json};

use super::response;
use crate::lab::{objects::text, world::World};

/// The role of the client that sends a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// Has all permissions.
    Admin,
    /// Can read everything except Secrets.
    Viewer,
    /// Can read one namespace.
    NamespaceViewer,
    /// Has no permissions.
    NoPermissions,
    /// Sends no credentials and has no permissions.
    Anonymous,
}

/// The namespace of [`Role::NamespaceViewer`].
pub(crate) const OWN_NAMESPACE: &str = "media";

impl Role {
    /// Returns the role for the request's bearer token, or `None` if the token is invalid.
    pub(super) fn authenticate(headers: &HeaderMap, secret: &str) -> Option<Self> {
        let Some(authorization) = headers.get(header::AUTHORIZATION) else {
            return Some(Self::Anonymous);
        };
        let token = authorization.to_str().ok()?.strip_prefix("Bearer ")?;
        let role = token.strip_suffix(secret)?;
        Some(match role {
            "admin-" => Self::Admin,
            "viewer-" => Self::Viewer,
            "nsviewer-" => Self::NamespaceViewer,
            "norights-" => Self::NoPermissions,
            _ => return None,
        })
    }

    /// Refuses discovery and reviews to a client without credentials. Only the version and the
    /// health checks are public.
    pub(super) fn refuse_anonymous(self, path: &[&str]) -> Option<Response> {
        let user = (self == Self::Anonymous).then_some(self.user())?;
        let (message, details) = match path {
            ["api" | "apis"] | ["api", _] | ["apis", _, _] | ["openapi", ..] => (
                format!(
                    "forbidden: User \"{user}\" cannot get path \"/{}\"",
                    path.join("/")
                ),
                json!({}),
            ),
            ["apis", group, _, plural] if plural.starts_with("selfsubject") => (
                format!(
                    "{plural}.{group} is forbidden: User \"{user}\" cannot create resource \"{plural}\" in API group \"{group}\" at the cluster scope"
                ),
                json!({"group": group, "kind": plural}),
            ),
            _ => return None,
        };
        Some(response::failure(403, "Forbidden", &message, details))
    }

    /// Returns the role's user name.
    pub(crate) const fn user(self) -> &'static str {
        match self {
            Self::Admin => "lab-admin",
            Self::Viewer => "lab-viewer",
            Self::NamespaceViewer => "lab-nsviewer",
            Self::NoPermissions => "lab-nobody",
            Self::Anonymous => "system:anonymous",
        }
    }

    /// Returns whether the role may use `verb` on a resource in a namespace.
    pub(crate) fn may(self, verb: &str, plural: &str, namespace: &str) -> bool {
        let reads = matches!(verb, "get" | "list" | "watch");
        match self {
            Self::Admin => true,
            Self::Viewer => reads && plural != "secrets",
            Self::NamespaceViewer => reads && plural != "secrets" && namespace == OWN_NAMESPACE,
            Self::NoPermissions | Self::Anonymous => false,
        }
    }

    /// Returns the role's RBAC rules in a namespace.
    pub(super) fn rules(self, namespace: &str) -> Value {
        let all = |verbs: &[&str], resources: &[&str]| json!([{"verbs": verbs, "apiGroups": ["*"], "resources": resources}]);
        let reads = ["get", "list", "watch"];
        // Everything except Secrets, like the `view` role. RBAC has no exclusions, so list the
        // kinds.
        let readable: Vec<&str> = super::kinds::KINDS
            .iter()
            .map(|kind| kind.plural)
            .filter(|plural| *plural != "secrets")
            .collect();
        match self {
            Self::Admin => all(&["*"], &["*"]),
            Self::Viewer => all(&reads, &readable),
            Self::NamespaceViewer if namespace == OWN_NAMESPACE => all(&reads, &readable),
            Self::NamespaceViewer | Self::NoPermissions | Self::Anonymous => json!([]),
        }
    }
}

/// Whether a ClusterRoleBinding gives a ServiceAccount what the spec of a SubjectAccessReview asks for.
pub(super) fn is_granted(world: &World, review: &Value) -> bool {
    // The lab's Argo CD applies everything. Like that of OpenShift GitOps, it needs a binding for admission policies.
    if text(review, "/user").ends_with("application-controller")
        && text(review, "/resourceAttributes/group") != "admissionregistration.k8s.io"
    {
        return true;
    }
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let is_subject = |subject: &Value| {
        let namespace = text(subject, "/namespace");
        let name = text(subject, "/name");
        review["user"] == format!("system:serviceaccount:{namespace}:{name}")
    };
    let allows = |rule: &Value| {
        let fields = [
            ("verbs", "verb"),
            ("apiGroups", "group"),
            ("resources", "resource"),
        ];
        fields.into_iter().all(|(granted, asked)| {
            let asked = &review["resourceAttributes"][asked];
            list(&rule[granted])
                .iter()
                .any(|one| one == "*" || one == asked)
        })
    };
    world.all("ClusterRoleBinding").iter().any(|binding| {
        let role = world.find("ClusterRole", "", text(binding, "/roleRef/name"));
        list(&binding["subjects"]).iter().any(is_subject)
            && role.is_some_and(|role| list(&role["rules"]).iter().any(allows))
    })
}
