//! Tests that the lab's Argo CD has the response formats and errors of a real server, and that the
//! program works against it.

use crate::{
    common::scenario::start,
    support::{self, console},
};
use console::{Console, TIMEOUT};
use redbutton::internal::{
    domain::{App, AppVia, Key, Object},
    inventory::{ObjectChange, SourceId, Update},
    lab::{Options, Running},
    sources::argocd::{self, ArgoSettings},
};
use serde_json::{Value, json};

async fn lab() -> Running {
    start(&Options::default()).await.unwrap()
}

/// Returns a client that accepts any certificate of the local lab. Only the responses are under
/// test.
fn http() -> reqwest::Client {
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    // Another test in this process may have installed the provider already.
    drop(provider.install_default());
    reqwest::Client::builder()
        .danger_accept_invalid_certs(true)
        .build()
        .unwrap()
}

struct HttpResponse {
    status: u16,
    content_type: String,
    text: String,
}

impl HttpResponse {
    fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap()
    }
}

async fn fetch(request: reqwest::RequestBuilder) -> HttpResponse {
    let response = tokio::time::timeout(TIMEOUT, request.send())
        .await
        .unwrap()
        .unwrap();
    HttpResponse {
        status: response.status().as_u16(),
        content_type: response.headers()["content-type"].to_str().unwrap().into(),
        text: response.text().await.unwrap(),
    }
}

#[tokio::test]
async fn errors_match_those_of_a_real_server() {
    let lab = lab().await;
    let (url, _, token) = lab.argocd(false);
    let (_, _, viewer) = lab.argocd(true);
    let http = http();
    let get = |path: &str, token: &str| http.get(format!("{url}{path}")).bearer_auth(token);
    let post = |path: &str, token: &str, body: Value| {
        http.post(format!("{url}{path}"))
            .bearer_auth(token)
            .json(&body)
    };
    let homer = "/api/v1/applications/homer";
    let cases = [
        (
            get("/api/v1/applications", "not-a-token"),
            401,
            "no session information",
        ),
        (
            get("/api/v1/applications", "a.b.c"),
            401,
            "invalid session: token signature is invalid: signature is invalid",
        ),
        (
            get("/api/v1/applications/none", &token),
            403,
            "permission denied",
        ),
        (
            get("/api/v1/applications/none?project=default", &token),
            404,
            "applications.argoproj.io \"none\" not found",
        ),
        (
            get(&format!("{homer}?project=other"), &token),
            404,
            "applications.argoproj.io \"homer\" not found",
        ),
        (
            post(
                "/api/v1/session",
                "",
                json!({"username": "admin", "password": "x"}),
            ),
            401,
            "Invalid username or password",
        ),
        (
            post(&format!("{homer}/rollback"), &token, json!({"id": 7})),
            400,
            "rollback cannot be initiated when auto-sync is enabled",
        ),
        (
            post(&format!("{homer}/sync"), &token, json!({"revision": "abc"})),
            400,
            "Cannot sync to abc: auto-sync currently set to main",
        ),
        (
            get("/api/v1/account/can-i/applications/frobnicate/x", &token),
            400,
            "[get create update delete sync rollback override action invoke] does not contain frobnicate",
        ),
    ];
    for (request, status, expected) in cases {
        let response = fetch(request).await;
        assert_eq!(
            (response.status, &*response.content_type),
            (status, "application/json"),
            "{expected}"
        );
        assert_eq!(response.json()["message"], expected);
        assert_eq!(response.json()["error"], expected);
    }
    let refused = fetch(post(&format!("{homer}/sync"), &viewer, json!({}))).await;
    let message = refused.json()["message"].as_str().unwrap().to_owned();
    assert!(
        message
            .starts_with("permission denied: applications, sync, default/homer, sub: viewer, iat:"),
        "{message}"
    );
}

#[tokio::test]
async fn the_content_type_must_match_exactly_and_is_checked_first() {
    let lab = lab().await;
    let (url, _, _) = lab.argocd(false);
    let request = http()
        .post(format!("{url}/api/v1/session"))
        .header("content-type", "application/json; charset=utf-8")
        .body("{}");
    let response = fetch(request).await;
    assert_eq!(
        (response.status, &*response.text),
        (415, "Invalid content type\n")
    );
}

#[tokio::test]
async fn lists_have_no_kind_and_support_only_some_fields() {
    let lab = lab().await;
    let (url, _, token) = lab.argocd(false);
    let get = |query: &str| {
        http()
            .get(format!("{url}/api/v1/applications?{query}"))
            .bearer_auth(&token)
    };
    let all = fetch(get("")).await;
    assert!(
        all.text.contains("}\n,{"),
        "each element ends with a newline"
    );
    let first = &all.json()["items"][0];
    assert!(first["kind"].is_null() && first["apiVersion"].is_null());
    assert!(first["status"]["resources"][0]["health"].is_null());
    let none = fetch(get("name=none")).await;
    assert!(none.json()["items"].is_null());
    let few = fetch(get("fields=items.metadata.name,items.metadata.uid")).await;
    let keys: Vec<String> = few.json()["items"][0]["metadata"]
        .as_object()
        .unwrap()
        .keys()
        .cloned()
        .collect();
    assert_eq!(keys, ["name"]);
    let request = http()
        .get(format!(
            "{url}/api/v1/applications/media-stack?project=default"
        ))
        .bearer_auth(&token);
    let app = fetch(request).await.json();
    assert!(app["status"]["resources"][0]["health"]["status"].is_string());
}

#[tokio::test]
async fn userinfo_never_fails() {
    let lab = lab().await;
    let (url, _, token) = lab.argocd(false);
    let path = format!("{url}/api/v1/session/userinfo");
    assert_eq!(fetch(http().get(&path)).await.text, "{}");
    let logged_in = fetch(http().get(&path).bearer_auth(token)).await;
    assert_eq!(logged_in.json()["loggedIn"], true);
}

fn settings(lab: &Running) -> ArgoSettings {
    support::argocd::settings(lab, false)
}

fn follow(settings: ArgoSettings) -> Console {
    Console::spawn(SourceId::Argo("gitops".into()), |tx| {
        argocd::follow(settings, tx)
    })
}

#[tokio::test]
async fn the_program_watches_the_stream_and_sees_a_sync() {
    let lab = lab().await;
    let mut watcher = follow(settings(&lab));
    let key = Key::new("openshift-gitops", "media-stack");
    watcher
        .wait_until("applications", |console| {
            let inventory = &console.inventory;
            inventory.apps.get(&key).is_some()
        })
        .await;
    let app = watcher.inventory.apps.get(&key).unwrap();
    assert_eq!(app.via, AppVia::Api);
    let before = app.history.len();
    let (url, _, token) = lab.argocd(false);
    let request = http()
        .post(format!("{url}/api/v1/applications/media-stack/sync"))
        .bearer_auth(&token)
        .json(&json!({"prune": false}));
    let response = fetch(request).await;
    assert_eq!(response.status, 200, "{}", response.text);
    assert!(response.json()["status"]["operationState"].is_null());
    watcher
        .wait_until("the sync in the history", |console| {
            let inventory = &console.inventory;
            let app = inventory.apps.get(&key);
            app.is_some_and(|app| app.history.len() == before + 1 && !app.operation_filed)
        })
        .await;
    let app = watcher.inventory.apps.get(&key).unwrap();
    assert_eq!(&*app.operation.as_ref().unwrap().by, "console");
}

#[tokio::test]
async fn details_have_a_resource_tree_and_differences() {
    let lab = lab().await;
    let key = Key::new("openshift-gitops", "homer");
    let details = argocd::details(&settings(&lab), &key, "default")
        .await
        .unwrap();
    let kinds: Vec<(usize, &str)> = details
        .tree
        .iter()
        .map(|node| (node.depth, &*node.object.kind))
        .collect();
    assert!(
        kinds.contains(&(0, "Deployment")) && kinds.contains(&(1, "ReplicaSet")),
        "{kinds:?}"
    );
    assert_eq!(details.differences.len(), 1, "{:?}", details.differences);
    assert!(details.windows.unwrap().can_sync);
}

#[tokio::test]
async fn an_unexpected_certificate_is_reported_with_its_fingerprint() {
    let lab = lab().await;
    let mut settings = settings(&lab);
    let real = settings
        .fingerprint
        .replace("AA:".repeat(31) + "AA")
        .unwrap();
    let mut watcher = follow(settings);
    watcher
        .wait_until("refused", |console| {
            console.status_text().starts_with("refused: ")
        })
        .await;
    let status = format!("{:?}", watcher.inventory.sources);
    assert!(status.contains(&real), "{status}");
}

#[tokio::test]
async fn two_instances_with_applications_of_the_same_name_do_not_collide() {
    let first = lab().await;
    let second = lab().await;
    let first_settings = settings(&first);
    let second_settings = ArgoSettings {
        name: "second".into(),
        ..settings(&second)
    };
    let watched_settings = second_settings.clone();
    let mut watcher = Console::spawn(SourceId::Argo("gitops".into()), |tx| async move {
        let second = argocd::follow_apart(watched_settings, tx.clone());
        tokio::join!(argocd::follow(first_settings, tx), second);
    });
    watcher
        .wait_until("both", |console| console.inventory.apps.len() == 48)
        .await;
    let plain_key = Key::new("openshift-gitops", "homer");
    let qualified_key = Key::new("openshift-gitops@second", "homer");
    let app_at = |key: &Key| watcher.inventory.apps.get(key).unwrap().clone();
    assert_eq!(&*app_at(&plain_key).instance, "gitops");
    assert_eq!(&*app_at(&qualified_key).instance, "second");
    assert_eq!(app_at(&qualified_key).namespace_there(), "openshift-gitops");
    // Requests about the second instance's application go to its own server, under its original
    // name.
    let details = argocd::details(&second_settings, &qualified_key, "default")
        .await
        .unwrap();
    assert!(
        details.gaps.is_empty() && !details.tree.is_empty(),
        "{details:?}"
    );
    // The cluster also reports the Application object, which must not appear as a duplicate.
    let mut copy = (*app_at(&qualified_key)).clone();
    copy.meta.key = plain_key.clone();
    copy.via = AppVia::Kubernetes;
    let inventory = &mut watcher.inventory;
    inventory.apply(Update::AppsListed {
        instance: "gitops".into(),
        keys: Vec::new(),
    });
    let put = |app: &App| Update::Changes(vec![ObjectChange::Put(Object::App(app.clone().into()))]);
    inventory.apply(put(&copy));
    assert!(inventory.apps.get(&plain_key).is_none());
    copy.meta.uid = "another".into();
    inventory.apply(put(&copy));
    assert!(inventory.apps.get(&plain_key).is_some());
}

fn recorded(name: &str) -> Value {
    let path = format!("tests/fixtures/recordings/argocd/{name}.json");
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

/// Returns the sorted field names of an object.
fn fields(value: &Value) -> Vec<&String> {
    let mut names: Vec<&String> = value.as_object().unwrap().keys().collect();
    names.sort();
    names
}

#[tokio::test]
async fn operations_and_patch_errors_match_those_of_a_real_server() {
    let lab = lab().await;
    let (url, _, token) = lab.argocd(false);
    let (_, _, viewer) = lab.argocd(true);
    let app = format!("{url}/api/v1/applications/nautobot");
    let send = |method: reqwest::Method, path: &str, token: &str, body: Value| {
        let request = http().request(method, format!("{app}{path}"));
        fetch(request.bearer_auth(token).json(&body))
    };
    let post = reqwest::Method::POST;
    let body = json!({"revision": "main", "prune": false, "dryRun": true, "strategy": {"hook": {"force": true}}, "syncOptions": {"items": ["ServerSideApply=true", "ApplyOutOfSyncOnly=true"]}, "retryStrategy": {"limit": 2, "backoff": {"duration": "5s", "maxDuration": "3m0s", "factor": 2}}});
    let submitted = send(post.clone(), "/sync", &token, body.clone())
        .await
        .json();
    let real = recorded("sync-options");
    assert_eq!(fields(&submitted["operation"]), fields(&real["operation"]));
    assert_eq!(
        fields(&submitted["operation"]["sync"]),
        fields(&real["operation"]["sync"])
    );
    assert_eq!(submitted["operation"]["retry"], real["operation"]["retry"]);
    assert_eq!(
        submitted["operation"]["sync"]["syncOptions"],
        real["operation"]["sync"]["syncOptions"]
    );
    assert!(submitted["status"]["operationState"].is_null());
    // Start a long-running sync. The dry run may or may not have finished by now.
    lab.hold_sync("nautobot");
    let start_sync = || send(post.clone(), "/sync", &token, json!({"revision": "main"}));
    let started = async { while start_sync().await.status != 200 {} };
    tokio::time::timeout(TIMEOUT, started).await.unwrap();
    let busy = start_sync().await;
    assert_eq!((busy.status, busy.json()["code"].as_i64()), (400, Some(9)));
    assert_eq!(
        busy.json()["message"],
        "another operation is already in progress"
    );
    let unknown_id = send(post, "/rollback", &token, json!({"id": 99})).await;
    assert_eq!(
        (unknown_id.status, unknown_id.json()["code"].as_i64()),
        (400, Some(3))
    );
    let patch = reqwest::Method::PATCH;
    for (body, token, status, expected) in [
        (
            json!({"patchType": "merge", "patch": "{"}),
            &token,
            500,
            "error calculating merge patch: Invalid JSON Patch",
        ),
        (
            json!({"patchType": "strategic", "patch": "{}"}),
            &token,
            400,
            "Patch type 'strategic' is not supported",
        ),
        (
            json!({"patchType": "merge", "patch": "{}"}),
            &viewer,
            403,
            "permission denied: applications, update, default/nautobot, sub: viewer",
        ),
    ] {
        let response = send(patch.clone(), "", token, body).await;
        assert_eq!(response.status, status, "{expected}");
        let message = response.json()["message"].as_str().unwrap().to_owned();
        assert!(message.starts_with(expected), "{message}");
    }
    let spec =
        json!({"project": "default", "source": {"repoURL": "r", "path": "p"}, "destination": {}});
    let put = send(reqwest::Method::PUT, "/spec", &token, spec.clone()).await;
    assert_eq!(put.json(), spec, "the response contains only the spec");
}

#[tokio::test]
async fn hundreds_of_applications_are_listed_and_watched() {
    let scale = "nodes=1,pods=0,apps=300".parse().unwrap();
    let lab = start(&Options {
        scale: Some(scale),
        ..Options::default()
    })
    .await
    .unwrap();
    let mut watcher = follow(settings(&lab));
    watcher
        .wait_until("all applications", |console| {
            console.inventory.apps.len() == 300
        })
        .await;
    let app = watcher.inventory.apps.iter().next().unwrap();
    assert_eq!((app.resources.len(), app.history.len()), (40, 10));
}
