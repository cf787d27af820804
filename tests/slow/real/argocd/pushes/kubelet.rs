//! Stands in for a kubelet and an Ingress controller, so that an Application can become Healthy.

use serde_json::{Value, json};

use super::site::{Site, is_deleting, name};
use crate::real::argocd::server::ArgoCd;

pub const NODE: &str = "worker";
/// An image whose tag begins so cannot be pulled.
pub const ABSENT_TAG: &str = ":absent";

pub async fn add_node(argo: &ArgoCd) {
    let room = json!({"cpu": "64", "memory": "256Gi", "pods": "500"});
    let status = json!({"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]});
    let node = json!({"metadata": {"name": NODE}, "status": status});
    argo.cluster
        .request("POST", "/api/v1/nodes", "application/json", &node)
        .await
        .unwrap();
}

fn pod_status(pod: &Value) -> Value {
    let since = &pod["metadata"]["creationTimestamp"];
    let containers = pod["spec"]["containers"].as_array().unwrap();
    let is_ready = !pod["spec"]["containers"].to_string().contains(ABSENT_TAG);
    let statuses = containers.iter().map(|container| {
        let image = container["image"].as_str().unwrap();
        let message = format!("Back-off pulling image \"{image}\": ErrImagePull: reading manifest: manifest unknown");
        let state = match is_ready {
            true => json!({"running": {"startedAt": since}}),
            false => json!({"waiting": {"reason": "ImagePullBackOff", "message": message}}),
        };
        json!({"name": container["name"], "image": image, "imageID": "", "ready": is_ready, "restartCount": 0, "state": state})
    });
    json!({
        "phase": if is_ready { "Running" } else { "Pending" },
        "podIP": "192.0.2.10",
        "conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }, "lastTransitionTime": since}],
        "containerStatuses": Value::from_iter(statuses),
    })
}

impl Site<'_> {
    /// The object may have been deleted just now.
    async fn set_status(&self, [api, plural]: [&str; 2], object: &Value, status: Value) {
        let namespace = object["metadata"]["namespace"].as_str().unwrap();
        let path = format!(
            "{api}/namespaces/{namespace}/{plural}/{}/status",
            name(object)
        );
        let patch = json!({"status": status});
        self.argo
            .cluster
            .request("PATCH", &path, "application/merge-patch+json", &patch)
            .await
            .ok();
    }

    /// Starts the new pods, and gives each Ingress an address. Returns whether there was nothing to do.
    pub(super) async fn run_pods(&self) -> bool {
        let mut pods = self.list("/api/v1/pods", "namespace").await;
        pods.retain(|pod| pod["status"]["containerStatuses"].is_null() && !is_deleting(pod));
        for pod in &pods {
            self.set_status(["/api/v1", "pods"], pod, pod_status(pod))
                .await;
        }
        let mut ingresses = self
            .list("/apis/networking.k8s.io/v1/ingresses", "namespace")
            .await;
        ingresses.retain(|ingress| ingress["status"]["loadBalancer"]["ingress"].is_null());
        for ingress in &ingresses {
            let status = json!({"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}});
            self.set_status(["/apis/networking.k8s.io/v1", "ingresses"], ingress, status)
                .await;
        }
        pods.is_empty() && ingresses.is_empty()
    }
}
