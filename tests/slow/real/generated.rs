//! Tests that a real API server accepts what `new` and `advise` generate, in a dry run with strict
//! field validation.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets},
    redbutton, text,
};
use crate::{
    common::skip::is_installed,
    new::{cases, objects},
};

const JSON: &str = "application/json";
const DRY_RUN: &str = "?dryRun=All&fieldValidation=Strict";

/// Returns the URL path of an object's collection.
fn collection(object: &Value) -> String {
    let version = object["apiVersion"].as_str().unwrap();
    let root = if version == "v1" { "api" } else { "apis" };
    let plural = match object["kind"].as_str().unwrap().to_lowercase().as_str() {
        "ingress" => "ingresses".to_owned(),
        "networkpolicy" => "networkpolicies".to_owned(),
        kind => format!("{kind}s"),
    };
    match object["metadata"]["namespace"].as_str() {
        Some(namespace) => format!("/{root}/{version}/namespaces/{namespace}/{plural}"),
        None => format!("/{root}/{version}/{plural}"),
    }
}

#[tokio::test]
async fn generated_manifests_pass_a_dry_run_and_restricted_pod_security() {
    let Some(assets) = assets(&[]) else { return };
    if !is_installed("kustomize") {
        return;
    }
    let cluster = Cluster::start(&assets).await;
    cluster
        .define("argoproj.io", "v1alpha1", "Application")
        .await;
    cluster.define("kubevirt.io", "v1", "VirtualMachine").await;
    cluster
        .define("external-secrets.io", "v1", "ExternalSecret")
        .await;
    let mut namespaces = BTreeSet::new();
    for case in cases::of_new().into_iter().chain(cases::of_advise()) {
        let mut objects = objects(&case.manifests);
        let deployment = objects.iter().find(|object| object["kind"] == "Deployment");
        if let Some(deployment) = deployment.filter(|_| !case.is_media()) {
            let metadata = json!({"name": "pod", "namespace": deployment["metadata"]["namespace"]});
            let spec = &deployment["spec"]["template"]["spec"];
            objects.push(
                json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}),
            );
        }
        for object in objects {
            if let Some(name) = object["metadata"]["namespace"].as_str()
                && namespaces.insert(name.to_owned())
            {
                let labels = json!({"pod-security.kubernetes.io/enforce": "restricted"});
                let namespace = json!({"metadata": {"name": name, "labels": labels}});
                cluster.create("/api/v1/namespaces", namespace).await;
            }
            let path = collection(&object) + DRY_RUN;
            let result = cluster.request("POST", &path, JSON, &object).await;
            assert_eq!(result.err(), None, "{}: {object:#}", case.line);
        }
    }
}

/// Asks for advice on an object in `default`, and applies the manifest in a dry run.
async fn follow_advice(cluster: &Cluster, arguments: &str) -> Value {
    let line = format!("advise {arguments} -n default -o yaml --profile seed-lab");
    let output = redbutton(cluster, "admin", &line.split(' ').collect::<Vec<_>>()).await;
    let manifest = objects(&String::from_utf8_lossy(&output.stdout)).pop();
    let manifest = manifest.unwrap_or_else(|| panic!("{line}: {}", text(&output)));
    let name = manifest["metadata"]["name"].as_str().unwrap();
    let path = format!("{}/{name}{DRY_RUN}", collection(&manifest));
    let content = "application/strategic-merge-patch+json";
    let result = cluster.request("PATCH", &path, content, &manifest).await;
    result.unwrap_or_else(|err| panic!("{line}: {err}: {manifest:#}"))
}

#[tokio::test]
async fn advice_on_an_existing_object_applies_to_it() {
    let Some(assets) = assets(&[]) else { return };
    let cluster = Cluster::start(&assets).await;
    let labels = json!({"app": "web"});
    let term = json!({"matchExpressions": [{"key": "disk", "operator": "Exists"}]});
    let pod = json!({
        "nodeSelector": {"kubernetes.io/hostname": "n1", "kubernetes.io/os": "linux"},
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}},
        "containers": [{"name": "web", "image": "registry.example/web:1", "resources": {
            "requests": {"cpu": "2", "example.com/gpu": "2"}, "limits": {"memory": "64Mi", "example.com/gpu": "2"}}}],
    });
    let deployment = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    let service =
        json!({"selector": labels, "ports": [{"port": 53, "protocol": "UDP", "targetPort": 5353}]});
    let claim = json!({"accessModes": ["ReadWriteOnce"], "storageClassName": "truenas-nfs", "resources": {"requests": {"storage": "1Gi"}}});
    for (version, kind, spec) in [
        ("apps/v1", "Deployment", deployment),
        ("v1", "Service", service),
        ("v1", "PersistentVolumeClaim", claim),
    ] {
        let metadata = json!({"name": "web", "namespace": "default"});
        let object =
            json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec});
        cluster.create(&collection(&object), object).await;
    }
    for answers in [
        "--answer device=yes",
        "--answer device=no --answer bandwidth=yes",
        "--answer device=no --answer bandwidth=no",
    ] {
        let patched = follow_advice(&cluster, &format!("scheduling deploy/web {answers}")).await;
        let pod = &patched["spec"]["template"]["spec"];
        assert_eq!(pod["nodeSelector"], json!({"kubernetes.io/os": "linux"}));
        assert!(!pod["affinity"].to_string().contains("required"), "{pod}");
    }
    let service = follow_advice(&cluster, "ingress svc/web").await;
    assert_eq!(service["spec"]["type"], "LoadBalancer");
    assert_eq!(service["spec"]["ports"][0]["targetPort"], 5353);
    let claim = follow_advice(&cluster, "storage pvc/web --answer shared=yes").await;
    assert_eq!(claim["metadata"]["labels"]["velero.io/backup"], "true");
}
