//! The output of `new` syncs with the permissions of a default OpenShift GitOps.

use std::{fs, process::Command};

use serde_json::{Value, json};

use super::server::{APPS, ArgoCd};
use crate::{
    common::skip::is_installed,
    new::{Home, objects},
    real::cluster::until,
};

const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const CONTROLLER: &str = "openshift-gitops-argocd-application-controller";
const CHART: &str = "
{apiVersion: v1, kind: Namespace, metadata: {name: gears}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: gears}, spec: {hard: {pods: 9}}}
---
{apiVersion: v1, kind: Service, metadata: {name: gears, namespace: kube-system}, spec: {ports: [{port: 80}]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: gears}}
---
{apiVersion: example.com/v1, kind: Gearbox, metadata: {name: main}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gearboxen.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {kind: Gearbox, plural: gearboxen}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";

/// Creates a binding of the controller to a ClusterRole, in a namespace or for the cluster.
async fn bind(argo: &ArgoCd, collection: &str, role: &str) {
    let binding = json!({
        "metadata": {"name": "controller"},
        "roleRef": {"kind": "ClusterRole", "name": role},
        "subjects": [{"kind": "ServiceAccount", "name": CONTROLLER, "namespace": "openshift-gitops"}],
    });
    let path = format!("{RBAC}/{collection}");
    argo.cluster.create(&path, binding).await;
}

/// Has Argo CD sync as the controller of OpenShift GitOps, with its cluster-wide permissions.
async fn restrict(argo: &ArgoCd) {
    let rules = json!([
        {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]},
        {"apiGroups": [""], "resources": ["namespaces", "persistentvolumeclaims"], "verbs": ["*"]},
        {"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["*"], "verbs": ["*"]},
    ]);
    let role = json!({"metadata": {"name": "gitops"}, "rules": rules});
    let roles = format!("{RBAC}/clusterroles");
    argo.cluster.create(&roles, role).await;
    bind(argo, "clusterrolebindings", "gitops").await;
    let settings = json!({"data": {"application.sync.impersonation.enabled": "true"}});
    argo.patch("/api/v1/namespaces/argocd/configmaps/argocd-cm", settings)
        .await;
    let account = format!("openshift-gitops:{CONTROLLER}");
    let accounts = json!([{"server": "*", "namespace": "*", "defaultServiceAccount": account}]);
    let project = APPS.replace("/applications", "/appprojects/default");
    let patch = json!({"spec": {"destinationServiceAccounts": accounts}});
    argo.patch(&project, patch).await;
}

/// Creates the Application that `new` wrote. Then does what the operator of OpenShift GitOps does once
/// the namespace has its label.
async fn deploy(argo: &ArgoCd, home: &Home, name: &str) {
    let file = home.checkout().join(format!("argocd-apps/{name}.yaml"));
    let mut application = objects(&fs::read_to_string(file).unwrap()).remove(0);
    application["metadata"]["namespace"] = "argocd".into();
    argo.create_application(application).await;
    until("the label", async || {
        let namespace = argo.get(&format!("/api/v1/namespaces/{name}")).await;
        let labels = &namespace.unwrap_or_default()["metadata"]["labels"];
        match labels["argocd.argoproj.io/managed-by"] == "openshift-gitops" {
            true => Ok(()),
            false => Err(operation(argo, name).await.to_string()),
        }
    })
    .await;
    bind(argo, &format!("namespaces/{name}/rolebindings"), "admin").await;
}

async fn operation(argo: &ArgoCd, name: &str) -> Value {
    let mut application = argo.get(&format!("{APPS}/{name}")).await.unwrap();
    application["status"]["operationState"].take()
}

async fn wait_for(argo: &ArgoCd, name: &str, field: &str, part: &str) {
    until(part, async || {
        let state = operation(argo, name).await;
        let is_reached = state[field].to_string().contains(part);
        is_reached.then_some(()).ok_or_else(|| state.to_string())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_application_syncs_alone_and_an_operator_after_the_grant() {
    if !is_installed("helm") {
        return;
    }
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    restrict(&argo).await;
    let home = Home::with_files(&[
        (
            "../chart/Chart.yaml",
            "{apiVersion: v2, name: a, version: 1.0.0}",
        ),
        ("../chart/templates/all.yaml", CHART),
    ]);
    let common = format!(
        "--profile seed-lab --repo-url file://{}",
        home.checkout().display()
    );
    home.run(&format!(
        "new app web --image registry.example/web:1 {common}"
    ));
    home.run(&format!("new operator gears --chart ../chart {common}"));
    for arguments in ["init", "add .", "commit --message=new"] {
        let output = Command::new("git")
            .args(["-c", "user.name=test", "-c", "user.email=test@example.com"])
            .args(arguments.split(' '))
            .current_dir(home.checkout())
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .output();
        assert!(output.unwrap().status.success(), "git {arguments}");
    }

    deploy(&argo, &home, "web").await;
    wait_for(&argo, "web", "phase", "Succeeded").await;
    let range = argo.get("/api/v1/namespaces/web/limitranges/web").await;
    assert!(range.is_some());

    deploy(&argo, &home, "gears").await;
    wait_for(&argo, "gears", "message", "forbidden").await;
    let grant = "infrastructure/operators/gears/argocd-permissions.yaml";
    for object in objects(&fs::read_to_string(home.checkout().join(grant)).unwrap()) {
        let plural = format!("{}s", object["kind"].as_str().unwrap().to_lowercase());
        let path = match object["metadata"]["namespace"].as_str() {
            Some(namespace) => format!("{RBAC}/namespaces/{namespace}/{plural}"),
            None => format!("{RBAC}/{plural}"),
        };
        argo.cluster.create(&path, object).await;
    }
    wait_for(&argo, "gears", "phase", "Succeeded").await;
    let gearbox = argo.get("/apis/example.com/v1/gearboxen/main").await;
    assert!(gearbox.is_some());
}
