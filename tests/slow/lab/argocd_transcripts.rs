//! Compares the lab's Argo CD with the responses of a real server (3.6) to the same requests about
//! the same applications.
//!
//! `transcripts.tsv` has one line for each exchange. `objects.json` has that server's applications
//! and projects, as the Kubernetes API returned them. `shapes.txt` lists every field that occurred
//! in its responses.

use std::{collections::BTreeSet, time::Duration};

use futures::StreamExt;
use redbutton::internal::lab::{ArgoAccount, ArgoWear, Options, Running};
use serde_json::Value;

use crate::common::scenario::start;

const TIMEOUT: Duration = Duration::from_secs(180);
/// Time to wait to confirm that an idle stream sends nothing.
const SILENCE: Duration = Duration::from_millis(300);

/// A recorded request and its response: one line of `transcripts.tsv`.
struct Exchange<'t> {
    name: &'t str,
    credentials: &'t str,
    method: &'t str,
    target: &'t str,
    accept: &'t str,
    request_type: &'t str,
    body: &'t str,
    status: &'t str,
    response_type: &'t str,
    comparison: &'t str,
    with: &'t str,
}

impl<'t> Exchange<'t> {
    fn parse(line: &'t str) -> Self {
        let parts: Vec<&str> = line.split('\t').collect();
        let [
            name,
            credentials,
            method,
            target,
            accept,
            request_type,
            body,
            status,
            response_type,
            comparison,
            expected,
        ] = parts[..]
        else {
            panic!("expected eleven columns: {line}");
        };
        Self {
            name,
            credentials,
            method,
            target,
            accept,
            request_type,
            body,
            status,
            response_type,
            comparison,
            with: expected,
        }
    }
}

fn read_recording(name: &str) -> String {
    std::fs::read_to_string(format!("tests/fixtures/recordings/argocd/{name}")).unwrap()
}

fn http() -> reqwest::Client {
    // Another test in this process may have installed the provider already.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    reqwest::Client::builder()
        .danger_accept_invalid_certs(true)
        .build()
        .unwrap()
}

fn request(
    http: &reqwest::Client,
    lab: &Running,
    exchange: &Exchange<'_>,
) -> reqwest::RequestBuilder {
    let (url, ..) = lab.argocd(false);
    let valid_token = |account| lab.argocd_token(account, ArgoWear::Good);
    let invalid_token = |token_state| lab.argocd_token(ArgoAccount::Console, token_state);
    let (header, value) = match exchange.credentials {
        "nobody" => ("x-nobody", String::new()),
        "console" => (
            "authorization",
            format!("Bearer {}", valid_token(ArgoAccount::Console)),
        ),
        "admin" => (
            "authorization",
            format!("Bearer {}", valid_token(ArgoAccount::Admin)),
        ),
        "viewer" => (
            "authorization",
            format!("Bearer {}", valid_token(ArgoAccount::Viewer)),
        ),
        "dev" => (
            "authorization",
            format!("Bearer {}", valid_token(ArgoAccount::Dev)),
        ),
        "lower" => (
            "authorization",
            format!("bearer {}", valid_token(ArgoAccount::Console)),
        ),
        "text" => ("authorization", "Bearer not-a-token".into()),
        "expired" => (
            "authorization",
            format!("Bearer {}", invalid_token(ArgoWear::Expired)),
        ),
        "forged" => (
            "authorization",
            format!("Bearer {}", invalid_token(ArgoWear::Forged)),
        ),
        "revoked" => (
            "authorization",
            format!("Bearer {}", invalid_token(ArgoWear::Revoked)),
        ),
        "outdated" => (
            "authorization",
            format!("Bearer {}", invalid_token(ArgoWear::Outdated)),
        ),
        "ending" => {
            let token = lab.argocd_token(ArgoAccount::Admin, ArgoWear::Ending);
            ("authorization", format!("Bearer {token}"))
        }
        "cookie:viewer" => (
            "cookie",
            format!("argocd.token={}", valid_token(ArgoAccount::Viewer)),
        ),
        "cookie:console" => (
            "cookie",
            format!("argocd.token={}", valid_token(ArgoAccount::Console)),
        ),
        other => panic!("{other}"),
    };
    let mut request = http
        .request(
            exchange.method.parse().unwrap(),
            format!("{url}{}", exchange.target),
        )
        .header(header, value);
    match exchange.accept {
        "sse" => request = request.header("accept", "text/event-stream"),
        "html" => request = request.header("accept", "text/html"),
        _ => {}
    }
    match exchange.request_type {
        "json" => request = request.header("content-type", "application/json"),
        "charset" => request = request.header("content-type", "application/json; charset=utf-8"),
        _ => {}
    }
    if exchange.body.is_empty() {
        request
    } else {
        request.body(exchange.body.to_owned())
    }
}

/// Normalizes JSON by masking the values that differ between runs: versions, UIDs and the time at
/// which a token was issued.
fn normalize(text: &str) -> String {
    let mut value: Value = serde_json::from_str(text).unwrap_or_else(|err| panic!("{err}: {text}"));
    mask_volatile(&mut value);
    value.to_string()
}

fn mask_volatile(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            for (name, inner) in fields.iter_mut() {
                if matches!(name.as_str(), "resourceVersion" | "uid") && inner.is_string() {
                    *inner = "*".into();
                }
                mask_volatile(inner);
            }
            // The order of JSON fields is not significant.
            fields.sort_keys();
        }
        Value::Array(items) => items.iter_mut().for_each(mask_volatile),
        Value::String(text) => {
            if let Some((before, _)) = text.split_once(", iat: ") {
                *text = before.to_owned();
            }
        }
        _ => {}
    }
}

fn collect_paths(value: &Value, prefix: &str, out: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (name, inner) in fields {
                // Skip user-defined text and fields that are not part of the API.
                if ["managedFields", "annotations", "labels", "finalizers"].contains(&name.as_str())
                {
                    continue;
                }
                let path = format!("{prefix}/{name}");
                collect_paths(inner, &path, out);
                out.insert(path);
            }
        }
        Value::Array(items) => items
            .iter()
            .for_each(|item| collect_paths(item, &format!("{prefix}[]"), out)),
        _ => {}
    }
}

/// Returns the fields of a response that no recorded response of its kind had.
fn unrecorded_fields(kind: &str, response: &Value) -> Vec<String> {
    let shapes = read_recording("shapes.txt");
    let paths_of = |kind: &str| -> BTreeSet<&str> {
        shapes
            .lines()
            .filter_map(|line| line.split_once('\t'))
            .filter(|(line_kind, _)| *line_kind == kind)
            .map(|(_, path)| path)
            .collect()
    };
    let item_paths = paths_of(match kind {
        "list" => "application",
        "projects" => "project",
        _ => "",
    });
    let own_paths = paths_of(kind);
    assert!(!own_paths.is_empty(), "no recorded shape for {kind}");
    let mut seen = BTreeSet::new();
    collect_paths(response, "", &mut seen);
    seen.into_iter()
        .filter(|path| {
            let listed = path.strip_prefix("/items[]");
            !own_paths.contains(path.as_str())
                && !listed.is_some_and(|path| item_paths.contains(path))
        })
        .collect()
}

/// Replays an exchange and returns its differences from the recording.
async fn replay(http: &reqwest::Client, lab: &Running, exchange: &Exchange<'_>) -> Vec<String> {
    let sent = request(http, lab, exchange).send();
    if exchange.comparison == "silent" {
        return match tokio::time::timeout(SILENCE, sent).await {
            Err(_) => Vec::new(),
            Ok(response) => vec![format!("expected no response, got: {response:?}")],
        };
    }
    let response = tokio::time::timeout(TIMEOUT, sent).await.unwrap().unwrap();
    let mut mismatches = Vec::new();
    let mut compare = |label: &str, recorded: &str, actual: &str| {
        if recorded != actual {
            mismatches.push(format!(
                "{label}:\n    recorded {recorded}\n    here     {actual}"
            ));
        }
    };
    compare("status", exchange.status, response.status().as_str());
    let content = response
        .headers()
        .get("content-type")
        .map_or("", |value| value.to_str().unwrap());
    compare("content type", exchange.response_type, content);
    let renews = response.headers().contains_key("grpc-metadata-renew-token");
    compare(
        "renewed",
        &(exchange.credentials == "ending").to_string(),
        &renews.to_string(),
    );
    match exchange.comparison {
        "exact" => compare(
            "body",
            &normalize(exchange.with),
            &normalize(&response.text().await.unwrap()),
        ),
        // A response to HEAD has no body.
        "text" => compare("body", exchange.with, response.text().await.unwrap().trim()),
        "shape" => {
            let body = response.json().await.unwrap();
            compare(
                "invented fields",
                "[]",
                &format!("{:?}", unrecorded_fields(exchange.with, &body)),
            );
        }
        "stream" => {
            let recorded: Vec<String> = exchange.with.split('\u{1f}').map(normalize).collect();
            let actual = messages(response, exchange.accept == "sse", recorded.len()).await;
            compare("messages", &recorded.join("\n"), &actual.join("\n"));
        }
        other => panic!("{other}"),
    }
    mismatches
}

/// Returns the first `count` messages of a stream, which must be framed as a real server frames
/// them.
async fn messages(response: reqwest::Response, is_sse: bool, count: usize) -> Vec<String> {
    let (begin, end) = if is_sse {
        ("data: ", " \n\n\n")
    } else {
        ("", "\n")
    };
    let mut body = response.bytes_stream();
    let mut text = String::new();
    let mut out = Vec::new();
    while out.len() < count {
        let part = tokio::time::timeout(TIMEOUT, body.next()).await.unwrap();
        text.push_str(std::str::from_utf8(&part.unwrap().unwrap()).unwrap());
        while let Some((message, rest)) = text.split_once(end) {
            out.push(normalize(message.strip_prefix(begin).unwrap()));
            text = rest.to_owned();
        }
    }
    out.truncate(count);
    out
}

#[tokio::test]
async fn each_recorded_exchange_goes_the_same_way_here() {
    let lab = start(&Options {
        // Otherwise the lab's own applications would appear in the lists.
        scale: Some("nodes=1,pods=0,apps=0".parse().unwrap()),
        ..Options::default()
    })
    .await
    .unwrap();
    let objects: Vec<Value> = serde_json::from_str(&read_recording("objects.json")).unwrap();
    let mut frozen = objects.clone();
    frozen
        .retain(|object| object["kind"] == "AppProject" && object["metadata"]["name"] == "frozen");
    for project in &mut frozen {
        let window = project["spec"]["syncWindows"][0].as_object_mut().unwrap();
        window.remove("manualSync").unwrap();
    }
    let http = http();
    let transcripts = read_recording("transcripts.tsv");
    let mut mismatches = Vec::new();
    let mut count = 0;
    for line in transcripts.lines().filter(|line| !line.starts_with('#')) {
        let exchange = Exchange::parse(line);
        // Restore the recorded state before each exchange.
        lab.bring_in(&objects);
        if !exchange.name.contains("manual-allowed") {
            // The sync window allowed manual syncs during only part of the recording.
            lab.bring_in(&frozen);
        }
        lab.deny_syncs("frozen", exchange.name.contains("manual-allowed"));
        for mismatch in replay(&http, &lab, &exchange).await {
            mismatches.push(format!("{}: {mismatch}", exchange.name));
        }
        count += 1;
    }
    assert!(
        mismatches.is_empty(),
        "{} of {count}:\n{}",
        mismatches.len(),
        mismatches.join("\n")
    );
}
