//! The forecast of a drain, judged by the real scheduler, controllers and PDBs on three nodes.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets, until},
    container, redbutton, text,
};
use crate::{
    common::{lines::flat, pty::Screen},
    support::soak,
};

const JSON: &str = "application/json";
const PATCH: &str = "application/merge-patch+json";
const HOSTNAME: &str = "kubernetes.io/hostname";

/// A Deployment, and its PDB if it has one. Each has the name of the case.
struct Case {
    name: String,
    replicas: usize,
    placement: Value,
    budget: Option<Value>,
}

impl Case {
    fn new(number: usize, rng: &mut fastrand::Rng) -> Self {
        let name = format!("w{number:02}");
        let replicas = rng.usize(1..=3);
        let apart =
            json!([{"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": {"app": name}}}]);
        let placement = match number % 3 {
            0 => json!({"nodeSelector": {HOSTNAME: "alpha"}}),
            1 => {
                json!({"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}}})
            }
            _ => json!({}),
        };
        let budget = match rng.usize(..4) {
            0 => None,
            1 => Some(json!({"maxUnavailable": rng.usize(..=replicas)})),
            _ => Some(json!({"minAvailable": rng.usize(1..=replicas)})),
        };
        Self {
            name,
            replicas,
            placement,
            budget,
        }
    }

    async fn create(&self, cluster: &Cluster) {
        let metadata = json!({"name": self.name});
        let labels = json!({"app": self.name});
        let selector = json!({"matchLabels": labels});
        let mut pod = self.placement.clone();
        pod["containers"] = json!([container()]);
        let template = json!({"metadata": {"labels": labels}, "spec": pod});
        let spec = json!({"replicas": self.replicas, "selector": selector, "template": template});
        let deployments = "/apis/apps/v1/namespaces/default/deployments";
        cluster
            .create(deployments, json!({"metadata": metadata, "spec": spec}))
            .await;
        if let Some(mut spec) = self.budget.clone() {
            spec["selector"] = selector;
            let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
            cluster
                .create(budgets, json!({"metadata": metadata, "spec": spec}))
                .await;
        }
    }
}

async fn list(cluster: &Cluster, path: &str) -> Result<Vec<Value>, String> {
    let mut list = cluster.request("GET", path, JSON, &Value::Null).await?;
    Ok(serde_json::from_value(list["items"].take()).unwrap())
}

async fn add_node(cluster: &Cluster, name: &str) {
    let ready =
        json!({"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"});
    let size = json!({"cpu": "8", "memory": "16Gi", "pods": "250"});
    let metadata = json!({"name": name, "labels": {HOSTNAME: name}});
    let status = json!({"allocatable": size, "conditions": [ready]});
    let node = json!({"metadata": metadata, "status": status});
    cluster.create("/api/v1/nodes", node).await;
    let path = format!("/api/v1/nodes/{name}");
    let untainted = json!({"spec": {"taints": null}});
    cluster
        .request("PATCH", &path, PATCH, &untainted)
        .await
        .unwrap();
}

/// Does a kubelet's part for one pod. Returns whether there was nothing to do.
async fn run_pod(cluster: &Cluster, pod: &Value) -> Result<bool, String> {
    let name = pod["metadata"]["name"].as_str().unwrap();
    let path = format!("/api/v1/namespaces/default/pods/{name}");
    if pod["metadata"]["deletionTimestamp"].is_string() {
        let now = json!({"apiVersion": "v1", "kind": "DeleteOptions", "gracePeriodSeconds": 0});
        cluster.request("DELETE", &path, JSON, &now).await?;
    } else if pod["spec"]["nodeName"].is_null() {
        return Ok(pod["status"]["conditions"][0]["reason"] == "Unschedulable");
    } else if pod["status"]["phase"] == "Running" {
        return Ok(true);
    } else {
        let state = json!({"name": "app", "ready": true, "restartCount": 0, "image": "app", "imageID": "", "state": {"running": {}}});
        let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [state]});
        let path = format!("{path}/status");
        cluster
            .request("PATCH", &path, PATCH, &json!({"status": status}))
            .await?;
    }
    Ok(false)
}

/// Runs the pods until nothing changes any more, and returns them. During a drain, that is when a PDB
/// holds each pod on its node.
async fn settle(cluster: &Cluster, cases: &[Case], is_draining: bool) -> Vec<Value> {
    until("the pods do not settle", async || {
        let pods = list(cluster, "/api/v1/pods").await?;
        let budgets = list(cluster, "/apis/policy/v1/poddisruptionbudgets").await?;
        let mut is_still = true;
        for pod in &pods {
            is_still &= run_pod(cluster, pod).await?;
        }
        for case in cases {
            let own = pods.iter();
            let own =
                Vec::from_iter(own.filter(|pod| pod["metadata"]["labels"]["app"] == *case.name));
            let running = own.iter().filter(|pod| pod["spec"]["nodeName"].is_string());
            let status = budgets
                .iter()
                .find(|pdb| pdb["metadata"]["name"] == *case.name);
            let status = status.map(|budget| &budget["status"]);
            let is_counted = status.is_none_or(|status| {
                status["currentHealthy"] == running.count() && status["disruptedPods"].is_null()
            });
            let is_held = status.is_some_and(|status| status["disruptionsAllowed"] == 0);
            let has_left = own.iter().all(|pod| pod["spec"]["nodeName"] != "alpha");
            is_still &=
                own.len() == case.replicas && is_counted && (!is_draining || is_held || has_left);
        }
        if is_still {
            Ok(pods)
        } else {
            Err(format!("{budgets:?}"))
        }
    })
    .await
}

fn workloads(pods: &[Value], node: &Value) -> BTreeSet<String> {
    let there = pods.iter().filter(|pod| pod["spec"]["nodeName"] == *node);
    there
        .map(|pod| {
            pod["metadata"]["labels"]["app"]
                .as_str()
                .unwrap()
                .to_owned()
        })
        .collect()
}

/// Returns the PDBs in the lines of a forecast that have these words.
fn budgets_in(forecast: &str, words: &str) -> BTreeSet<String> {
    let lines = forecast.split(words).skip(1);
    let names = lines.filter_map(|rest| rest.split_once("PDB default/")?.1.get(..3));
    names.map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drain_of_one_of_three_nodes_goes_as_its_forecast_says() {
    let Some(assets) = assets(&["kube-controller-manager", "kube-scheduler"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await.with_scheduler().await;
    let cluster = cluster.with_controller_manager().await;
    for name in ["alpha", "beta", "gamma"] {
        add_node(&cluster, name).await;
    }
    let mut rng = fastrand::Rng::with_seed(soak::seed(1));
    let cases = Vec::from_iter((0..soak::size(24, 90)).map(|number| Case::new(number, &mut rng)));
    for case in &cases {
        case.create(&cluster).await;
    }
    settle(&cluster, &cases, false).await;
    let explain = [
        "run",
        "--explain",
        "--impact",
        "--",
        "kubectl",
        "drain",
        "alpha",
    ];
    let forecast = flat(&text(&redbutton(&cluster, "admin", &explain).await));

    let folder = cluster.folder.path();
    let kubeconfig = folder.join("kubeconfig");
    let mut screen = Screen::with_kubeconfig(&["--context", "admin"], folder, Some(&kubeconfig));
    screen.resize(70, 160);
    screen.wait("● all clear");
    screen.break_glass("firmware");
    screen.row("nodes", "alpha");
    screen.choose("drain");
    screen.proceed();
    let pods = settle(&cluster, &cases, true).await;

    let held = workloads(&pods, &json!("alpha"));
    let certain = budgets_in(&forecast, "will not finish");
    let possible = budgets_in(&forecast, "may not finish");
    println!("held: {held:?}\ncertain: {certain:?}\npossible: {possible:?}");
    assert!(
        !certain.is_empty() && certain.is_subset(&held),
        "{forecast}"
    );
    assert!(held.is_subset(&(&certain | &possible)), "{forecast}");
    let node = cluster
        .request("GET", "/api/v1/nodes/alpha", JSON, &Value::Null)
        .await
        .unwrap();
    let record = node["metadata"]["annotations"]["redbutton.io/maintenance"]
        .as_str()
        .unwrap();
    let waiting = workloads(&pods, &Value::Null);
    println!("waiting: {waiting:?}\n{record}");
    assert!(!waiting.is_empty());
    for name in waiting {
        assert!(
            record.contains(&format!("Deployment/default/{name}")),
            "{name}: {record}"
        );
    }
    screen.send("0");
    screen.wait("alpha is in maintenance: \"firmware\"");
    let listed = redbutton(&cluster, "admin", &["diagnose", "-o", "json"]).await;
    let incidents = super::report(&listed)["incidents"].take();
    assert_eq!(incidents.as_array().unwrap().len(), 1, "{incidents:#}");
    assert_eq!(listed.status.code(), Some(1));
}
