//! Placement against the real kube-scheduler.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::{
    real::cluster::{Cluster, assets, until},
    real::random_cluster::{NAMESPACES, RandomCluster, shared_objects},
    real::redbutton,
    real::report,
    support::soak,
};

const JSON: &str = "application/json";

#[tokio::test(flavor = "multi_thread")]
async fn the_pod_of_a_deployment_is_created_and_scheduled() {
    let Some(assets) = assets(&["kube-controller-manager", "kube-scheduler"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let cluster = cluster
        .with_scheduler()
        .await
        .with_controller_manager()
        .await;
    let node = json!({"metadata": {"name": "a"}, "status": {"allocatable": {"pods": "10"}}});
    cluster.create("/api/v1/nodes", node).await;
    let labels = json!({"app": "web"});
    let spec =
        json!({"containers": [crate::real::container()], "tolerations": [{"operator": "Exists"}]});
    let web = json!({"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}});
    cluster
        .create("/apis/apps/v1/namespaces/default/deployments", web)
        .await;
    let node = until("no pod is scheduled", async || {
        let pods = cluster
            .request("GET", "/api/v1/pods", JSON, &Value::Null)
            .await?;
        let node = pods["items"][0]["spec"]["nodeName"].as_str();
        node.map(str::to_owned).ok_or_else(|| pods.to_string())
    })
    .await;
    assert_eq!(node, "a");
}

/// Set `REDBUTTON_SEEDS` to change the number of random clusters.
#[tokio::test(flavor = "multi_thread")]
async fn scheduler_places_every_pod_when_the_node_loss_forecast_fits() {
    let Some(assets) = assets(&["kube-scheduler"]) else {
        return;
    };
    let seeds: u64 =
        std::env::var("REDBUTTON_SEEDS").map_or(soak::size(10, 40), |count| count.parse().unwrap());
    let cluster = Cluster::start(&assets).await.with_scheduler().await;
    for (path, object) in shared_objects() {
        cluster.create(&path, object).await;
    }
    let mut tally: BTreeMap<(String, Outcome), Vec<u64>> = BTreeMap::new();
    for seed in 0..seeds {
        let random = RandomCluster::new(seed);
        build(&cluster, &random).await;
        let lost = name(&random.nodes[0]);
        let forecast = forecast(&cluster, lost).await;
        if seed == 0 {
            let live = redbutton(
                &cluster,
                "admin",
                &["capacity", "--lose", lost, "-o", "json"],
            )
            .await;
            let mut of_dump = forecast.clone();
            of_dump.as_object_mut().unwrap().remove("dump").unwrap();
            assert_eq!(
                report(&live),
                of_dump,
                "live and dump forecasts should match"
            );
        }
        let verdict = forecast["verdict"].as_str().unwrap();
        let outcome = drain(&cluster, &random).await;
        assert!(
            verdict != "fits" || outcome == Outcome::AllPlaced,
            "seed {seed}: {outcome:?} after {forecast:#}"
        );
        tally
            .entry((verdict.into(), outcome))
            .or_default()
            .push(seed);
        clear(&cluster).await;
    }
    for ((verdict, outcome), seeds) in &tally {
        println!("{verdict}, {outcome:?}: {} {seeds:?}", seeds.len());
    }
    // Neither verdict may be so rare that the test proves nothing.
    for key in [
        ("fits".into(), Outcome::AllPlaced),
        ("no".into(), Outcome::SomePending),
    ] {
        let count = tally.get(&key).map_or(0, Vec::len);
        assert!(count as u64 * 5 >= seeds, "{tally:?}");
    }
}

/// What the scheduler did with the pods of a drained node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    AllPlaced,
    AllPlacedByPreemption,
    SomePending,
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

fn pods_path(pod: &Value) -> String {
    format!(
        "/api/v1/namespaces/{}/pods",
        pod["metadata"]["namespace"].as_str().unwrap()
    )
}

async fn list(cluster: &Cluster, plural: &str) -> Value {
    cluster
        .request("GET", &format!("/api/v1/{plural}"), JSON, &Value::Null)
        .await
        .unwrap()
}

async fn pods(cluster: &Cluster) -> Vec<Value> {
    serde_json::from_value(list(cluster, "pods").await["items"].take()).unwrap()
}

async fn delete(cluster: &Cluster, path: &str) {
    let now = json!({"apiVersion": "v1", "kind": "DeleteOptions", "gracePeriodSeconds": 0});
    cluster.request("DELETE", path, JSON, &now).await.unwrap();
}

/// Gives a node its own taints, and the one that the node lifecycle controller adds to a cordoned node.
async fn set_taints(cluster: &Cluster, node: &Value, is_cordoned: bool) {
    let mut taints = node["spec"]["taints"].as_array().unwrap().clone();
    taints.extend(
        is_cordoned
            .then(|| json!({"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"})),
    );
    let patch = json!({"spec": {"taints": taints, "unschedulable": is_cordoned}});
    let path = format!("/api/v1/nodes/{}", name(node));
    cluster
        .request("PATCH", &path, "application/merge-patch+json", &patch)
        .await
        .unwrap();
}

async fn build(cluster: &Cluster, random: &RandomCluster) {
    for node in &random.nodes {
        cluster.create("/api/v1/nodes", node.clone()).await;
        set_taints(cluster, node, node["spec"]["unschedulable"] == true).await;
    }
    for pod in &random.pods {
        // Admission may not have observed a new PriorityClass or RuntimeClass yet.
        until(name(pod), async || {
            cluster.request("POST", &pods_path(pod), JSON, pod).await
        })
        .await;
    }
}

/// Runs `capacity --lose` on a dump of the cluster.
async fn forecast(cluster: &Cluster, node: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    for plural in [
        "nodes",
        "pods",
        "namespaces",
        "persistentvolumes",
        "persistentvolumeclaims",
    ] {
        let file = folder.path().join(format!("{plural}.json"));
        std::fs::write(file, list(cluster, plural).await.to_string()).unwrap();
    }
    let dump = folder.path().to_str().unwrap();
    report(
        &redbutton(
            cluster,
            "admin",
            &["--dump", dump, "capacity", "--lose", node, "-o", "json"],
        )
        .await,
    )
}

/// Waits until the scheduler has seen all node changes so far, by having it bind a pod to a new
/// marker node. That node is then full and belongs to no topology domain.
async fn await_nodes(cluster: &Cluster, marker: &str) {
    let node = json!({"metadata": {"name": marker, "labels": {"marker": marker}}, "status": {"allocatable": {"pods": "1"}}});
    cluster.create("/api/v1/nodes", node).await;
    let spec = json!({"containers": [crate::real::container()], "nodeSelector": {"marker": marker}, "tolerations": [{"operator": "Exists"}]});
    cluster
        .create(
            "/api/v1/namespaces/default/pods",
            json!({"metadata": {"name": marker}, "spec": spec}),
        )
        .await;
    let path = format!("/api/v1/namespaces/default/pods/{marker}");
    until(marker, async || {
        let pod = cluster.request("GET", &path, JSON, &Value::Null).await?;
        is_bound(&pod).then_some(()).ok_or_else(|| pod.to_string())
    })
    .await;
}

fn is_bound(pod: &Value) -> bool {
    pod["spec"]["nodeName"].is_string()
}

/// Waits until the scheduler has bound every pod or marked it unschedulable, and returns the pods.
async fn settled(cluster: &Cluster) -> Vec<Value> {
    until("the scheduler is not done", async || {
        let pods = pods(cluster).await;
        let mut unbound = pods.iter().filter(|pod| !is_bound(pod));
        for pod in unbound.clone() {
            // the scheduler may wait minutes before it retries a pod whose victim had anti-affinity to it
            if let Some(node) = pod["status"]["nominatedNodeName"].as_str() {
                let path = format!("{}/{}/binding", pods_path(pod), name(pod));
                let binding = json!({"metadata": {"name": name(pod)}, "target": {"name": node}});
                cluster.request("POST", &path, JSON, &binding).await?;
                return Err(pod.to_string());
            }
        }
        match unbound.find(|pod| pod["status"]["conditions"][0]["reason"] != "Unschedulable") {
            Some(pod) => Err(pod.to_string()),
            None => Ok(pods),
        }
    })
    .await
}

/// Drains the first node and stands in for the controllers by recreating evicted and preempted
/// pods. Pending pods are also recreated, instead of waiting for the scheduler's retry, until a
/// round changes nothing.
async fn drain(cluster: &Cluster, random: &RandomCluster) -> Outcome {
    let lost = name(&random.nodes[0]);
    set_taints(cluster, &random.nodes[0], true).await;
    await_nodes(cluster, &format!("{lost}-marker")).await;
    let placements = |pods: &[Value]| -> BTreeMap<String, Value> {
        let placed = pods
            .iter()
            .filter(|pod| is_bound(pod) && pod["spec"]["nodeName"] != lost);
        placed
            .map(|pod| (name(pod).to_owned(), pod["metadata"]["uid"].clone()))
            .collect()
    };
    let mut present = pods(cluster).await;
    let initial = placements(&present);
    loop {
        let before = placements(&present);
        let is_missing = |pod: &&Value| !before.contains_key(name(pod));
        if !random.pods.iter().any(|pod| is_missing(&pod)) {
            let is_untouched = initial.iter().all(|(name, uid)| before[name] == *uid);
            return if is_untouched {
                Outcome::AllPlaced
            } else {
                Outcome::AllPlacedByPreemption
            };
        }
        for pod in present.iter().filter(is_missing) {
            delete(cluster, &format!("{}/{}", pods_path(pod), name(pod))).await;
        }
        for pod in random.pods.iter().filter(is_missing) {
            let mut pod = pod.clone();
            pod["spec"]["nodeName"] = Value::Null;
            cluster.create(&pods_path(&pod), pod).await;
        }
        present = settled(cluster).await;
        if placements(&present) == before {
            return Outcome::SomePending;
        }
    }
}

async fn clear(cluster: &Cluster) {
    for namespace in NAMESPACES.into_iter().chain(["default"]) {
        delete(cluster, &format!("/api/v1/namespaces/{namespace}/pods")).await;
    }
    delete(cluster, "/api/v1/nodes").await;
}
