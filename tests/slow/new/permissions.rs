//! Tests the permissions that `new` gives to OpenShift GitOps.

use std::fs;

use serde_json::json;

use super::{Home, objects};
use crate::common::skip::is_installed;

const APP: &str = "new app web --image registry.example/app:1 --profile seed-lab";
const ROLE: &str = "apps/web/base/argocd-permissions.yaml";

#[test]
fn an_application_gets_a_role_for_what_an_admin_may_not_write() {
    let home = Home::new();
    let text = home.run(&format!("{APP} --secret KEY --sealed"));
    assert!(text.contains("limitranges, sealedsecrets"), "{text}");
    let role = home.object(ROLE);
    assert_eq!(role["kind"], "Role");
    assert_eq!(role["rules"][0]["verbs"], json!(["create"]));
    assert_eq!(role["rules"][1]["resourceNames"], json!(["web"]));
    assert_eq!(role["rules"][3]["resourceNames"], json!(["web-secret"]));
}

#[test]
fn a_controller_that_is_a_cluster_admin_gets_no_role() {
    let binding = "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: all}
roleRef: {kind: ClusterRole, name: cluster-admin}
subjects: [{name: openshift-gitops-argocd-application-controller, namespace: openshift-gitops}]";
    let home = Home::with_files(&[("bootstrap/all.yaml", binding)]);
    let text = home.run(APP);
    assert!(text.contains("bootstrap/all.yaml"), "{text}");
    assert!(!home.checkout().join(ROLE).exists());
}

#[test]
fn a_namespace_of_another_argo_cd_is_not_taken_over() {
    let namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: web, labels: {argocd.argoproj.io/managed-by: team}}}";
    let home = Home::with_files(&[("web.yaml", namespace)]);
    let text = home.run(APP);
    assert!(text.contains("gives web to the Argo CD in team"), "{text}");
    let policy = &home.object("argocd-apps/web.yaml")["spec"]["syncPolicy"];
    assert!(policy["managedNamespaceMetadata"].is_null());
}

#[test]
fn cluster_wide_permissions_name_their_objects_and_are_not_synced() {
    if !is_installed("helm") {
        return;
    }
    let hook = "{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: hook}}";
    let home = Home::with_files(&[
        (
            "chart/Chart.yaml",
            "{apiVersion: v2, name: a, version: 1.0.0}",
        ),
        ("chart/templates/hook.yaml", hook),
    ]);
    let text = home.run("new operator op --chart ./chart --profile seed-lab");
    let file = "infrastructure/operators/op/argocd-permissions.yaml";
    assert!(text.contains(&format!("oc apply -f {file}")), "{text}");
    let granted = objects(&fs::read_to_string(home.checkout().join(file)).unwrap());
    let rule = json!({
        "apiGroups": ["admissionregistration.k8s.io"],
        "resources": ["mutatingwebhookconfigurations"],
        "verbs": ["create", "patch", "delete"],
        "resourceNames": ["hook"],
    });
    assert_eq!(granted[0]["rules"], json!([rule]));
    assert_eq!(granted[1]["kind"], "ClusterRoleBinding");
    let base = home.object("infrastructure/operators/op/base/kustomization.yaml");
    assert_eq!(base["resources"], json!(["install.yaml"]));
}
