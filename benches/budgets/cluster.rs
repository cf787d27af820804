//! A large in-process lab, and requests to its API server.

use bytes::Bytes;
use http_body_util::BodyExt;
use kube::config::{KubeConfigOptions, Kubeconfig};
use redbutton::internal::{
    domain::Kind,
    lab::{Options, Running, Scale, start},
};

use crate::{NODES, PODS};

/// Media type of protobuf.
pub const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";
/// Media type of JSON.
pub const JSON: &str = "application/json";

/// A lab and a client for it.
pub struct Cluster {
    runtime: tokio::runtime::Runtime,
    client: kube::Client,
    _lab: Running,
}

impl Cluster {
    /// Starts the lab.
    pub fn start() -> Self {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let options = Options {
            scale: Some(Scale {
                apps: 0,
                nodes: NODES,
                pods: PODS,
                churn: 0,
            }),
            seed: 1,
            ..Options::default()
        };
        let lab = runtime.block_on(start(&options)).unwrap();
        let kubeconfig = Kubeconfig::from_yaml(&lab.kubeconfig()).unwrap();
        let client = runtime.block_on(client(kubeconfig));
        Self {
            runtime,
            client,
            _lab: lab,
        }
    }

    /// Sends a GET request and returns the response body.
    pub fn get(&self, path: &str, accept: &str) -> Bytes {
        self.runtime.block_on(get(&self.client, path, accept))
    }
}

/// Creates a client from a kubeconfig.
pub async fn client(kubeconfig: Kubeconfig) -> kube::Client {
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default())
        .await
        .unwrap();
    kube::Client::try_from(config).unwrap()
}

/// Sends a GET request and returns the response body.
pub async fn get(client: &kube::Client, path: &str, accept: &str) -> Bytes {
    let request = http::Request::get(path)
        .header(http::header::ACCEPT, accept)
        .body(kube::client::Body::empty())
        .unwrap();
    let response = client.send(request).await.unwrap();
    assert!(
        response.status().is_success(),
        "{path}: {}",
        response.status()
    );
    response.into_body().collect().await.unwrap().to_bytes()
}

/// Returns the API path that lists a kind.
pub fn path(kind: Kind) -> String {
    let resource = kind.resource();
    if resource.group.is_empty() {
        format!("/api/{}/{}", resource.version, resource.plural)
    } else {
        format!(
            "/apis/{}/{}/{}",
            resource.group, resource.version, resource.plural
        )
    }
}

/// Returns the kinds that the console watches and that such a lab can contain.
pub fn kinds() -> impl Iterator<Item = Kind> {
    Kind::ALL
        .iter()
        .copied()
        .filter(|kind| kind.resource().builtin && !matches!(kind, Kind::Secret | Kind::ConfigMap))
}
