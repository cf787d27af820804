//! The requests and limits of a node equal those that `kubectl describe node` prints.

use redbutton::internal::domain::Quantity;
use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets},
    redbutton, report, text,
};

fn container(name: &str, cpu: &str, memory: &str) -> Value {
    let limits = [("cpu", cpu), ("memory", memory)].into_iter();
    let limits = limits.filter(|(_, amount)| !amount.is_empty());
    let limits: serde_json::Map<_, _> = limits
        .map(|(name, amount)| (name.into(), amount.into()))
        .collect();
    json!({"name": name, "image": "registry.example/app:1", "resources": {"limits": limits, "requests": {"cpu": "10m"}}})
}

/// Pods whose containers do not all have limits, in each way that the sum depends on. Pod-level
/// `resources` are left out: the scheduler counts them, and kubectl 1.34 does not.
fn pod_specs() -> [Value; 5] {
    let mut sidecar = container("sidecar", "100m", "64Mi");
    sidecar["restartPolicy"] = json!("Always");
    let limited = container("a", "500m", "256Mi");
    let unlimited = container("b", "", "");
    [
        json!({"containers": [limited, unlimited]}),
        json!({"containers": [container("a", "", "1Gi"), container("b", "250m", "")]}),
        json!({"containers": [unlimited], "initContainers": [sidecar, container("init", "2", "512Mi")]}),
        json!({"containers": [limited, unlimited], "runtimeClassName": "sandbox"}),
        json!({"containers": [unlimited], "runtimeClassName": "sandbox"}),
    ]
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_and_limits_equal_kubectl_describe_node() {
    let Some(assets) = assets(&["kubectl"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let size = json!({"cpu": "8", "memory": "16Gi", "pods": "110"});
    let node =
        json!({"metadata": {"name": "worker"}, "status": {"capacity": size, "allocatable": size}});
    cluster.create("/api/v1/nodes", node).await;
    let class = json!({"metadata": {"name": "sandbox"}, "handler": "kata", "overhead": {"podFixed": {"cpu": "50m", "memory": "32Mi"}}});
    cluster
        .create("/apis/node.k8s.io/v1/runtimeclasses", class)
        .await;
    for (number, mut spec) in pod_specs().into_iter().enumerate() {
        spec["nodeName"] = json!("worker");
        let pod = json!({"metadata": {"name": format!("pod-{number}")}, "spec": spec});
        cluster.create("/api/v1/namespaces/default/pods", pod).await;
    }
    let described = std::process::Command::new(assets.join("kubectl"))
        .args(["--context", "admin", "describe", "node", "worker"])
        .env("KUBECONFIG", cluster.folder.path().join("kubeconfig"))
        .env("HOME", cluster.folder.path())
        .output()
        .unwrap();
    let described = text(&described);
    let (_, allocated) = described
        .split_once("Allocated resources:")
        .expect(&described);
    let found = report(&redbutton(&cluster, "admin", &["capacity", "-o", "json"]).await);
    for resource in ["cpu", "memory"] {
        let mut rows = allocated
            .lines()
            .map(|line| line.split_whitespace().collect::<Vec<_>>());
        let row = rows.find(|row| row.first() == Some(&resource)).unwrap();
        for (field, printed) in [("requested", row[1]), ("limits", row[3])] {
            let expected = printed.parse::<Quantity>().unwrap().as_f64();
            assert_eq!(
                found["blades"][0][resource][field].as_f64(),
                Some(expected),
                "{resource} {field}"
            );
        }
    }
}
