//! A site with one Application, for tests of single pushes.

use std::panic::AssertUnwindSafe;

use futures::{FutureExt, StreamExt, future::LocalBoxFuture, stream};
use serde_json::{Value, json};

use super::{
    kubelet::NODE,
    site::{Files, Site, application},
};
use crate::real::argocd::server::ArgoCd;

const CONCURRENT_SITES: usize = 4;
pub const OBJECTS: &str = "shop/objects.yaml";
pub const KUSTOMIZATION: &str = "shop/kustomization.yaml";
pub const APPLICATION: &str = "argocd-apps/shop.yaml";

pub fn yaml(objects: &[Value]) -> String {
    let documents = objects
        .iter()
        .map(|object| serde_saphyr::to_string(object).unwrap());
    Vec::from_iter(documents).join("---\n")
}

pub fn deployment(containers: &[(&str, &str)]) -> Value {
    let containers = containers.iter().map(|(name, tag)| {
        json!({"name": name, "image": format!("registry.example/{name}{tag}"), "resources": {"limits": {"cpu": "400m"}}})
    });
    let labels = json!({"app": "web"});
    let pod = json!({"nodeName": NODE, "terminationGracePeriodSeconds": 0, "containers": Value::from_iter(containers)});
    let spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec})
}

pub fn web() -> Value {
    deployment(&[("web", ":1")])
}

pub fn service(name: &str, port: u32) -> Value {
    let spec = json!({"clusterIP": "None", "selector": {"app": "web"}, "ports": [{"port": port}]});
    json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec})
}

pub fn widget(spec: &Value) -> Value {
    json!({"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "one"}, "spec": spec})
}

/// A site with the Application `shop`. In all arguments and expected texts, `NS` stands for its namespace.
pub struct Shop<'a> {
    pub site: Site<'a>,
    pub files: Files,
}

impl<'a> Shop<'a> {
    pub fn new(argo: &'a ArgoCd, name: &str, objects: &[Value]) -> Self {
        let mut shop = Self {
            site: Site::new(argo, name),
            files: Files::new(),
        };
        shop.add_application("shop", objects);
        shop
    }

    pub async fn deployed(argo: &'a ArgoCd, name: &str, objects: &[Value]) -> Self {
        let shop = Self::new(argo, name, objects);
        shop.deploy().await;
        shop
    }

    pub async fn deploy(&self) {
        self.site.commit(&self.files);
        self.site.deploy().await;
        assert!(self.site.becomes_healthy().await);
    }

    pub fn namespace(&self) -> String {
        format!("{}-shop", self.site.name)
    }

    pub fn add_application(&mut self, dir: &str, objects: &[Value]) {
        let name = format!("{}-{dir}", self.site.name);
        let app = application(
            &name,
            &self.namespace(),
            &[self.site.source(dir)],
            &json!({"prune": true, "selfHeal": true}),
            &[],
        );
        self.files.extend([
            (format!("argocd-apps/{dir}.yaml"), yaml(&[app])),
            (format!("{dir}/objects.yaml"), yaml(objects)),
            (
                format!("{dir}/kustomization.yaml"),
                "resources:\n- objects.yaml\n".into(),
            ),
        ]);
    }

    /// Pushes new contents, of which empty ones remove the file. Returns how a diagnosis names the commit.
    pub async fn push(&mut self, changes: &[(&str, &str)]) -> String {
        self.files.extend(
            changes
                .iter()
                .map(|(file, text)| ((*file).into(), (*text).into())),
        );
        self.files.retain(|_, text| !text.is_empty());
        self.site.commit(&self.files);
        self.site.push().await;
        format!(
            "Commit {}",
            self.site.git(&["rev-parse", "--short=7", "HEAD"])
        )
    }

    pub async fn push_objects(&mut self, objects: &[Value]) -> String {
        self.push(&[(OBJECTS, &yaml(objects))]).await
    }

    /// Asserts that the output has each text, or lacks it if it begins with `!`.
    pub async fn says(&self, arguments: &str, texts: &[&str]) {
        let arguments = arguments.replace("NS", &self.namespace());
        self.site
            .until_diagnosed(arguments.split(' ').nth(1).unwrap())
            .await;
        let run = self.site.redbutton(&arguments).await;
        let output = Vec::from_iter((run.stdout + &run.stderr).split_whitespace()).join(" ");
        for text in texts {
            let wanted = text
                .trim_start_matches('!')
                .replace("NS", &self.namespace());
            assert_eq!(
                output.contains(&wanted),
                !text.starts_with('!'),
                "{arguments}: {text}: {output}"
            );
        }
    }

    /// Asserts what a patch makes of a file, and then undoes it.
    pub async fn writes(&self, subject: &str, texts: &[&str], expected: &[(&str, &str)]) {
        self.says(&format!("fix {subject} --write"), texts).await;
        for (file, text) in expected {
            assert_eq!(self.site.read(file), *text, "{}: {file}", self.site.name);
        }
        self.site.git(&["reset", "--hard"]);
        self.site.git(&["clean", "--force"]);
    }
}

/// Runs some cases side by side. One that fails does not hide the results of the others.
pub async fn run_all(cases: impl IntoIterator<Item = LocalBoxFuture<'_, ()>>) {
    let results: Vec<_> = stream::iter(cases)
        .map(|case| AssertUnwindSafe(case).catch_unwind())
        .buffer_unordered(CONCURRENT_SITES)
        .collect()
        .await;
    assert!(
        results.iter().all(Result::is_ok),
        "the failures are printed above"
    );
}
