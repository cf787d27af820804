//! A running lab that tests read and change through its API, independently of the program.

use std::sync::Arc;

use kube::config::{KubeConfigOptions, Kubeconfig};
use redbutton::internal::lab::{Options, Running};
use serde_json::Value;

use crate::common::scenario::start;

pub struct World {
    pub folder: tempfile::TempDir,
    pub client: kube::Client,
    pub lab: Arc<Running>,
}

impl World {
    pub async fn open() -> Self {
        Self::on(start(&Options::default()).await.unwrap().into()).await
    }

    /// Connects to a lab, with files of its own.
    pub async fn on(lab: Arc<Running>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        lab.write_files(folder.path()).unwrap();
        let file = Kubeconfig::read_from(folder.path().join("kubeconfig")).unwrap();
        let config = kube::Config::from_custom_kubeconfig(file, &KubeConfigOptions::default())
            .await
            .unwrap();
        Self {
            client: kube::Client::try_from(config).unwrap(),
            folder,
            lab,
        }
    }

    /// Returns an object, or `None` if the request fails, as it does for a deleted object.
    pub async fn get(&self, path: &str) -> Option<Value> {
        let request = http::Request::get(path).body(Vec::new()).unwrap();
        self.client.request(request).await.ok()
    }

    pub async fn list(&self, path: &str) -> Vec<Value> {
        self.get(path).await.unwrap()["items"]
            .as_array()
            .unwrap()
            .clone()
    }

    /// Creates an object and returns it.
    pub async fn create(&self, path: &str, object: Value) -> Value {
        let request = http::Request::post(path)
            .header("content-type", "application/json")
            .body(object.to_string().into_bytes())
            .unwrap();
        self.client.request(request).await.unwrap()
    }

    /// Starts (POST) or ends (DELETE) an outage of the lab.
    pub async fn outage(&self, method: &str, path: &str) {
        self.control(method, &format!("outage{path}")).await;
    }

    /// Calls a control endpoint of the lab.
    pub async fn control(&self, method: &str, path: &str) {
        let request = http::Request::builder()
            .method(method)
            .uri(format!("https://{}/lab/{path}", self.lab.address()))
            .body(Vec::new())
            .unwrap();
        assert_eq!(self.client.request_text(request).await.unwrap(), "done\n");
    }
}
