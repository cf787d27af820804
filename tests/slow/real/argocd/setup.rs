//! The ways in which an Argo CD can be installed.

use std::path::{Path, PathBuf};

use fastrand::Rng;
use serde_json::{Value, json};

use super::server::NAMESPACE;
use crate::real::cluster::{Cluster, unavailable, until};

/// The ServiceAccount of a limited controller, named as the operator names it.
const CONTROLLER: &str = "lab-argocd-application-controller";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const JSON: &str = "application/json";

/// The default is Argo CD 3.4 without settings, whose controller may do everything.
#[derive(Clone, Copy, Debug, Default)]
pub struct Setup {
    pub is_3_1: bool,
    pub tracks_by_label: bool,
    pub excludes_endpoints: bool,
    /// Whether the controller has only the permissions that OpenShift GitOps gives it.
    pub is_limited: bool,
}

impl Setup {
    /// Returns a random setup and its opposite.
    pub fn draw(rng: &mut Rng) -> [Self; 2] {
        let drawn = [(); 4].map(|()| rng.bool());
        [true, false].map(|side| Self {
            is_3_1: drawn[0] == side,
            tracks_by_label: drawn[1] == side,
            excludes_endpoints: drawn[2] == side,
            is_limited: drawn[3] == side,
        })
    }

    /// Returns Argo CD's binary, or reports the test as skipped.
    pub(super) fn program(self, assets: &Path) -> Option<PathBuf> {
        if !self.is_3_1 {
            return Some(assets.join("argocd"));
        }
        let program = std::env::var_os("REDBUTTON_ARGOCD_3_1");
        if program.is_none() {
            unavailable("REDBUTTON_ARGOCD_3_1 names no binary of Argo CD 3.1");
        }
        program.map(PathBuf::from)
    }

    /// Returns the data of `argocd-cm`.
    pub(super) fn settings(self) -> Value {
        let mut data = json!({
            "accounts.dev": "login",
            "application.sync.requireOverridePrivilegeForRevisionSync": "true",
        });
        if self.tracks_by_label {
            data["application.resourceTrackingMethod"] = "label".into();
        }
        if self.excludes_endpoints {
            data["resource.exclusions"] =
                "- apiGroups: ['', discovery.k8s.io]\n  kinds: [Endpoints, EndpointSlice]\n".into();
        }
        data
    }

    /// Returns the controller's kubeconfig, after creating the account of a limited one.
    pub(super) async fn controller_login(self, cluster: &Cluster) -> PathBuf {
        let admin = cluster.folder.path().join("kubeconfig");
        if !self.is_limited {
            return admin;
        }
        let accounts = format!("/api/v1/namespaces/{NAMESPACE}/serviceaccounts");
        let metadata = json!({"name": CONTROLLER});
        cluster
            .create(&accounts, json!({"metadata": metadata}))
            .await;
        let volumes = ["persistentvolumeclaims", "persistentvolumes"];
        let rules = json!([
            {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]},
            {"apiGroups": [""], "resources": ["configmaps", "namespaces"], "verbs": ["*"]},
            {"apiGroups": [""], "resources": volumes, "verbs": ["*"]},
        ]);
        let role = json!({"metadata": metadata, "rules": rules});
        cluster.create(&format!("{RBAC}/clusterroles"), role).await;
        let bindings = format!("{RBAC}/clusterrolebindings");
        cluster.create(&bindings, binding(CONTROLLER)).await;
        grant(cluster, NAMESPACE, "cluster-admin").await;

        let request = json!({"spec": {"expirationSeconds": 86_400}});
        let path = format!("{accounts}/{CONTROLLER}/token");
        let issued = cluster.create(&path, request).await;
        let token = issued["status"]["token"].as_str().unwrap();
        let text = std::fs::read_to_string(&admin).unwrap();
        let own = admin.with_file_name("controller.kubeconfig");
        std::fs::write(&own, text.replace("admin-token", token)).unwrap();
        own
    }
}

fn binding(role: &str) -> Value {
    json!({
        "metadata": {"name": CONTROLLER},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
        "subjects": [{"kind": "ServiceAccount", "name": CONTROLLER, "namespace": NAMESPACE}],
    })
}

/// Binds the controller to a role in a namespace, as the operator does, and waits for the authorizer.
pub async fn grant(cluster: &Cluster, namespace: &str, role: &str) {
    let path = format!("{RBAC}/namespaces/{namespace}/rolebindings");
    // It may be there from an earlier push.
    cluster
        .request("POST", &path, JSON, &binding(role))
        .await
        .ok();
    let review = json!({"spec": {
        "user": format!("system:serviceaccount:{NAMESPACE}:{CONTROLLER}"),
        "resourceAttributes": {"verb": "create", "group": "apps", "resource": "deployments", "namespace": namespace},
    }});
    until("the controller's permission", async || {
        let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        let answer = cluster.request("POST", path, JSON, &review).await?;
        let is_allowed = answer["status"]["allowed"] == true;
        is_allowed.then_some(()).ok_or_else(|| answer.to_string())
    })
    .await;
}
