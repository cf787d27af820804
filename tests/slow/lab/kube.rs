//! Compares the lab's API server with recordings of a real one: the same requests get the same
//! responses, apart from names, numbers and times.

use std::{collections::BTreeSet, path::Path};

use http_body_util::BodyExt;
use kube::config::{KubeConfigOptions, Kubeconfig};
use redbutton::internal::lab::{Options, Running};
use regex::Regex;
use serde_json::Value;

use crate::common::scenario::start;

/// Each recording with the lab context that sends its request.
const RECORDINGS: [(&str, &str); 18] = [
    ("anonymous-403", "anonymous"),
    ("bad-json-400", "admin"),
    ("delete-precondition-rv-409", "admin"),
    ("delete-precondition-uid-409", "admin"),
    ("eviction-dryrun", "admin"),
    ("forbidden-cluster-list-403", "norights"),
    ("forbidden-delete-403", "viewer"),
    ("forbidden-namespaced-403", "nsviewer"),
    ("get-pod-404", "admin"),
    ("log-bad-container-400", "admin"),
    ("log-previous-400", "admin"),
    ("patch-conflict-409", "admin"),
    ("scale-get", "admin"),
    ("selfsubjectaccessreview", "viewer"),
    ("selfsubjectreview", "viewer"),
    ("unauthorized-401", "badtoken"),
    ("watch-too-old-410", "admin"),
    ("version", "admin"),
];

/// A recorded request and its response.
struct Recording {
    method: String,
    path: String,
    headers: Vec<(String, String)>,
    request_body: String,
    code: u16,
    response: Value,
}

impl Recording {
    /// Reads a recording and replaces its object names with those of the lab.
    fn read(name: &str, pod: &str) -> Self {
        let path = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("tests/fixtures/recordings/kube")
            .join(format!("{name}.http"));
        let text = std::fs::read_to_string(path)
            .unwrap()
            .replace("cert-manager-api-8tf6dnx7tw-9v9zg", pod)
            .replace(
                "cert-manager-api kube-rbac-proxy",
                "plex rclone-zurg rclone-torbox",
            )
            .replace("cert-manager-api", "plex")
            .replace("cert-manager", "media");
        let (request, response) = text.split_once("\n\n").unwrap();
        let mut request = request.lines().map(|line| line.strip_prefix("> ").unwrap());
        let (method, path) = request.next().unwrap().split_once(' ').unwrap();
        let (bodies, headers): (Vec<&str>, Vec<&str>) =
            request.partition(|line| line.starts_with('{'));
        let (head, body) = response.split_once("\n\n").unwrap();
        Self {
            method: method.into(),
            path: path.into(),
            headers: headers
                .iter()
                .filter_map(|line| line.split_once(": "))
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .collect(),
            request_body: bodies.concat(),
            code: head.split(' ').nth(1).unwrap().parse().unwrap(),
            response: serde_json::from_str(body.trim()).unwrap(),
        }
    }
}

async fn client(lab: &Running, context: &str) -> kube::Client {
    let context_name = if context == "anonymous" {
        "admin"
    } else {
        context
    };
    let text = lab.kubeconfig();
    let mut kubeconfig = Kubeconfig::from_yaml(&text).unwrap();
    if context == "anonymous" {
        for user in &mut kubeconfig.auth_infos {
            user.auth_info = Some(kube::config::AuthInfo::default());
        }
    }
    let options = KubeConfigOptions {
        context: Some(context_name.into()),
        ..KubeConfigOptions::default()
    };
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &options)
        .await
        .unwrap();
    kube::Client::try_from(config).unwrap()
}

async fn simulate(lab: &Running, context: &str, recording: &Recording) -> (u16, Value) {
    let mut request = http::Request::builder()
        .method(recording.method.as_str())
        .uri(&recording.path);
    for (name, value) in &recording.headers {
        request = request.header(name, value);
    }
    let request = request
        .body(kube::client::Body::from(
            recording.request_body.clone().into_bytes(),
        ))
        .unwrap();
    let response = client(lab, context).await.send(request).await.unwrap();
    let code = response.status().as_u16();
    let body = response.into_body().collect().await.unwrap().to_bytes();
    (code, serde_json::from_slice(&body).unwrap())
}

/// Removes the cluster-specific parts from an error status.
fn normalize(mut status: Value) -> Value {
    let inner = if status["type"] == "ERROR" {
        &mut status["object"]
    } else {
        &mut status
    };
    if let Some(message) = inner["message"].as_str() {
        let user = Regex::new(r#"User "[^"]*""#).unwrap();
        let record = Regex::new(r"(record |version: 1 )\([0-9a-f-]+\)").unwrap();
        let message = user.replace(message, "User");
        inner["message"] = Value::from(record.replace(&message, "$1").into_owned());
    }
    status
}

/// Collects the paths of all leaf values. The items of an array share one path.
fn collect_paths(value: &Value, prefix: &str, out: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => fields
            .iter()
            .for_each(|(name, value)| collect_paths(value, &format!("{prefix}.{name}"), out)),
        Value::Array(items) => items
            .iter()
            .for_each(|item| collect_paths(item, &format!("{prefix}[]"), out)),
        _ => {
            out.insert(prefix.into());
        }
    }
}

/// Fields that the lab omits because it does not need them.
const OMITTED_FIELDS: [&str; 8] = [
    "managedFields",
    ".metadata.creationTimestamp",
    ".userInfo.uid",
    ".reason",
    ".emulationMajor",
    ".emulationMinor",
    ".minCompatibilityMajor",
    ".minCompatibilityMinor",
];

#[tokio::test(flavor = "multi_thread")]
async fn lab_responses_match_the_recordings() {
    let options = Options {
        faults: Some(Vec::new()),
        ..Options::default()
    };
    let lab = start(&options).await.unwrap();
    let pods: Value = client(&lab, "admin")
        .await
        .request(
            http::Request::get("/api/v1/namespaces/media/pods?labelSelector=app%3Dplex")
                .body(Vec::new())
                .unwrap(),
        )
        .await
        .unwrap();
    let pod = pods["items"][0]["metadata"]["name"].as_str().unwrap();
    for (name, context) in RECORDINGS {
        let recording = Recording::read(name, pod);
        let (code, response) = simulate(&lab, context, &recording).await;
        assert_eq!(code, recording.code, "{name}: {response}");
        let failed =
            recording.response["kind"] == "Status" || recording.response["type"] == "ERROR";
        if failed {
            assert_eq!(normalize(response), normalize(recording.response), "{name}");
            continue;
        }
        assert_eq!(response["kind"], recording.response["kind"], "{name}");
        let mut expected = BTreeSet::new();
        let mut actual = BTreeSet::new();
        collect_paths(&recording.response, "", &mut expected);
        collect_paths(&response, "", &mut actual);
        expected.retain(|path| !OMITTED_FIELDS.iter().any(|omitted| path.contains(omitted)));
        let missing: Vec<&String> = expected.difference(&actual).collect();
        assert!(missing.is_empty(), "{name}: {missing:?} in {response}");
    }
}
