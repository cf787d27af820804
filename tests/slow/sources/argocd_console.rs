//! Tests the console against the lab's Argo CD: login methods, applications in every state recorded
//! from a real server, and every kind of server failure.

use crate::{
    common::scenario::start,
    support::{self, console},
};
use std::{
    fs::Permissions,
    io::Write,
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    time::Duration,
};

use console::Console;
use kube::config::{KubeConfigOptions, Kubeconfig};
use redbutton::internal::{
    domain::{App, AppVia, Health, Key, Phase},
    inventory::SourceId,
    lab::{ArgoAccount, ArgoWear, Options, Running},
    sources::argocd::{self, ArgoSettings, Credentials},
};
use serde_json::{Value, json};

async fn lab() -> Running {
    let lab = start(&Options {
        scale: Some("nodes=1,pods=0,apps=0".parse().unwrap()),
        ..Options::default()
    })
    .await
    .unwrap();
    lab.bring_in(&recorded());
    lab
}

/// Returns the applications and projects of a real server, as the Kubernetes API returned them.
fn recorded() -> Vec<Value> {
    let text = std::fs::read_to_string("tests/fixtures/recordings/argocd/objects.json").unwrap();
    serde_json::from_str(&text).unwrap()
}

/// Returns the settings for the lab's Argo CD, with a token that has all permissions.
fn settings(lab: &Running) -> ArgoSettings {
    support::argocd::settings(lab, false)
}

fn start_console(settings: ArgoSettings) -> Console {
    Console::spawn(SourceId::Argo("gitops".into()), |tx| {
        argocd::follow(settings, tx)
    })
}

/// Starts a console and waits until it has read all 36 applications.
async fn loaded_console(settings: ArgoSettings) -> Console {
    let mut console = start_console(settings);
    console
        .wait_until("applications", |console| {
            console.inventory.apps.len() == 36 && console.status_text() == "live"
        })
        .await;
    console
}

fn app<'c>(console: &'c Console, namespace: &str, name: &str) -> &'c App {
    let key = Key::new(namespace, name);
    console.inventory.apps.get(&key).unwrap()
}

#[tokio::test]
async fn a_comparison_error_is_never_healthy_and_a_retry_is_a_failure() {
    let lab = lab().await;
    let console = loaded_console(settings(&lab)).await;
    for name in [
        "bad-chart",
        "bad-path",
        "bad-revision",
        "bad-yaml",
        "missing-repo",
    ] {
        let app = app(&console, "openshift-gitops", name);
        assert_eq!(
            app.health,
            Health::Healthy,
            "{name}: health as reported by the server"
        );
        assert_eq!(app.true_health(), Health::Unknown, "{name}");
        assert_eq!(&*app.error().unwrap().kind, "ComparisonError", "{name}");
    }
    let retrying = app(&console, "openshift-gitops", "invalid");
    assert_eq!(retrying.operation.as_ref().unwrap().phase, Phase::Running);
    assert!(retrying.is_retrying());
    assert!(!app(&console, "openshift-gitops", "hook-slow").is_retrying());
    // Two applications with the same name in different namespaces.
    assert_eq!(
        &*app(&console, "openshift-gitops", "frozen").project,
        "frozen"
    );
    assert_eq!(&*app(&console, "team-apps", "frozen").project, "team");
}

#[tokio::test]
async fn an_application_is_the_same_from_its_object_and_from_the_api() {
    let lab = lab().await;
    let console = loaded_console(settings(&lab)).await;
    for object in recorded()
        .iter()
        .filter(|object| object["kind"] == "Application")
    {
        let mut by_object = argocd::application(object, AppVia::Kubernetes);
        let by_api = app(
            &console,
            &by_object.meta.key.namespace,
            &by_object.meta.key.name,
        );
        assert_eq!(by_api.via, AppVia::Api);
        by_object.via = AppVia::Api;
        by_object.instance = "gitops".into();
        // These fields are not requested from the API.
        by_object.meta.generation = by_api.meta.generation;
        by_object.meta.annotations = by_api.meta.annotations.clone();
        by_object.meta.resource_version = by_api.meta.resource_version.clone();
        // A dry run does not count as a sync, and no earlier sync was seen.
        by_object.operation.take_if(|last| last.dry_run);
        assert_eq!(&by_object, by_api);
    }
}

#[tokio::test]
async fn details_are_fetched_for_applications_in_any_namespace() {
    let lab = lab().await;
    lab.deny_syncs("team", false);
    let key = Key::new("team-apps", "frozen");
    let details = argocd::details(&settings(&lab), &key, "team")
        .await
        .unwrap();
    assert!(details.gaps.is_empty(), "{:?}", details.gaps);
    assert!(!details.windows.unwrap().can_sync);
    // The same name in the default namespace is a different application, which is not in this
    // project.
    let other = Key::new("openshift-gitops", "frozen");
    let details = argocd::details(&settings(&lab), &other, "team")
        .await
        .unwrap();
    assert_eq!(
        details.gaps.len(),
        1,
        "one error covers all requests: {:?}",
        details.gaps
    );
}

#[tokio::test]
async fn password_login_works_and_a_wrong_password_is_reported() {
    let lab = lab().await;
    let (user, password) = lab.argocd_login();
    let with_password = |password: &str| ArgoSettings {
        credentials: Credentials::Password {
            username: user.into(),
            password: password.to_owned().into(),
        },
        ..settings(&lab)
    };
    let console = loaded_console(with_password(password)).await;
    drop(console);
    let mut refused = start_console(with_password("wrong"));
    refused
        .wait_until("refused", |console| console.status().is_some())
        .await;
    let status = refused.status_text();
    assert!(
        status.starts_with("refused: 401 Invalid username or password: log in again")
            && status.contains("check the token, or user name and password"),
        "{status}"
    );
}

#[tokio::test]
async fn an_expiring_session_continues_with_the_renewed_token() {
    let lab = lab().await;
    let expiring = lab.argocd_token(ArgoAccount::Admin, ArgoWear::Ending);
    let console = loaded_console(ArgoSettings {
        credentials: Credentials::Token(expiring.into()),
        ..settings(&lab)
    })
    .await;
    assert_eq!(console.status_text(), "live");
    for (token_state, expected) in [
        (ArgoWear::Expired, "refused: not logged in"),
        (ArgoWear::Revoked, "refused: not logged in"),
    ] {
        let token = lab.argocd_token(ArgoAccount::Console, token_state);
        let mut console = start_console(ArgoSettings {
            credentials: Credentials::Token(token.into()),
            ..settings(&lab)
        });
        console
            .wait_until("refused", |console| console.status().is_some())
            .await;
        let status = console.status_text().replace("401 ", "");
        assert!(status.starts_with(expected), "{status}");
    }
}

#[tokio::test]
async fn the_argocd_cli_login_is_used_only_for_the_matching_server() {
    let lab = lab().await;
    let (url, _, token) = lab.argocd(false);
    let address = url.trim_start_matches("https://");
    let viewer = lab.argocd_token(ArgoAccount::Viewer, ArgoWear::Good);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("config");
    let text = format!(
        "contexts:\n- name: {address}\n  server: {address}\n  user: {address}\n- name: lab-viewer\n  server: {address}\n  user: lab-viewer\n- name: core\n  server: kubernetes\n  user: core\ncurrent-context: {address}\nservers:\n- grpc-web-root-path: \"\"\n  insecure: true\n  server: {address}\n- core: true\n  server: kubernetes\nusers:\n- auth-token: {token}\n  name: {address}\n- auth-token: {viewer}\n  name: lab-viewer\n- name: core\n"
    );
    let mut file = std::fs::OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&path)
        .unwrap();
    file.write_all(text.as_bytes()).unwrap();
    let with_context = |context: Option<&str>| ArgoSettings {
        credentials: Credentials::Cli {
            file: path.clone(),
            context: context.map(ToOwned::to_owned),
        },
        ..settings(&lab)
    };
    for context in [None, Some("lab-viewer")] {
        let console = loaded_console(with_context(context)).await;
        assert_eq!(console.status_text(), "live", "{context:?}");
    }
    let mut console = start_console(with_context(Some("core")));
    console
        .wait_until("refused", |console| console.status().is_some())
        .await;
    let status = console.status_text();
    assert!(status.contains("is for kubernetes"), "{status}");
}

#[tokio::test]
async fn a_new_argocd_cli_login_is_picked_up_without_a_restart() {
    let lab = lab().await;
    let (url, ..) = lab.argocd(false);
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("config");
    let log_in = |token_state: ArgoWear| {
        let token = lab.argocd_token(ArgoAccount::Admin, token_state);
        let text = format!(
            "contexts: [{{name: a, server: '{url}', user: a}}]\ncurrent-context: a\nusers: [{{name: a, auth-token: '{token}'}}]\n"
        );
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(&path, Permissions::from_mode(0o600)).unwrap();
    };
    log_in(ArgoWear::Expired);
    let settings = ArgoSettings {
        credentials: Credentials::Cli {
            file: path.clone(),
            context: None,
        },
        ..settings(&lab)
    };
    let mut console = start_console(settings.clone());
    console
        .wait_until("refused", |console| {
            console.status_text().contains("not logged in")
        })
        .await;
    log_in(ArgoWear::Good);
    console
        .wait_until("live", |console| console.status_text() == "live")
        .await;
    // Requests outside the stream use the same session.
    let key = Key::new("openshift-gitops", "drift");
    let details = argocd::details(&settings, &key, "lab").await.unwrap();
    assert!(!details.tree.is_empty());
}

#[tokio::test]
async fn a_stream_buffered_by_a_proxy_falls_back_to_lists_and_is_reported() {
    let lab = lab().await;
    lab.break_argocd("proxy", Duration::from_secs(600));
    let mut console = start_console(ArgoSettings {
        relist: Duration::from_millis(300),
        ..settings(&lab)
    });
    let expected = "limited: its event stream delivers nothing (a proxy";
    console
        .wait_until("applications", |console| {
            console.inventory.apps.len() == 35 && console.status_text().starts_with(expected)
        })
        .await;
    // The proxy closes the stream. That is not an outage and must never be reported as one.
    let deadline = tokio::time::Instant::now() + Duration::from_secs(8);
    console
        .wait_until("the next stream", |console| {
            let status = console.status_text();
            assert!(status.starts_with(expected), "{status}");
            tokio::time::Instant::now() > deadline
        })
        .await;
    lab.break_argocd("proxy", Duration::ZERO);
    console
        .wait_until("live", |console| console.status_text() == "live")
        .await;
}

#[tokio::test]
async fn an_account_limited_to_one_project_sees_its_applications() {
    let lab = lab().await;
    let token = lab.argocd_token(ArgoAccount::Dev, ArgoWear::Good);
    let mut console = start_console(ArgoSettings {
        credentials: Credentials::Token(token.into()),
        ..settings(&lab)
    });
    console
        .wait_until("applications", |console| console.inventory.apps.len() == 30)
        .await;
    let projects = console.inventory.apps.iter().map(|app| &*app.project);
    assert!(projects.into_iter().all(|project| project == "lab"));
    let status = console.status_text();
    assert!(status.starts_with("limited: there may be more"), "{status}");
}

#[tokio::test]
async fn changes_missed_by_the_stream_are_found_by_the_next_list() {
    let lab = lab().await;
    let mut console = loaded_console(ArgoSettings {
        relist: Duration::from_millis(200),
        ..settings(&lab)
    })
    .await;
    // The stream stays open but sends no more events.
    lab.break_argocd("mute", Duration::from_secs(600));
    let folder = tempfile::tempdir().unwrap();
    lab.write_files(folder.path()).unwrap();
    let file = Kubeconfig::read_from(folder.path().join("kubeconfig")).unwrap();
    let config = kube::Config::from_custom_kubeconfig(file, &KubeConfigOptions::default())
        .await
        .unwrap();
    let client = kube::Client::try_from(config).unwrap();
    let path = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications";
    let delete = http::Request::delete(format!("{path}/kust")).body(Vec::new());
    client.request_text(delete.unwrap()).await.unwrap();
    let suspend = json!({"spec": {"project": "default"}, "status": {"sync": {"status": "OutOfSync"}, "health": {"status": "Suspended"}}});
    let change = http::Request::patch(format!("{path}/chart"))
        .header("content-type", "application/merge-patch+json")
        .body(suspend.to_string().into_bytes());
    client.request_text(change.unwrap()).await.unwrap();
    console
        .wait_until("the deletion and the change", |console| {
            let apps = &console.inventory.apps;
            let deleted = apps.get(&Key::new("openshift-gitops", "kust")).is_none();
            let changed = apps.get(&Key::new("openshift-gitops", "chart"));
            deleted && changed.is_some_and(|app| app.health == Health::Suspended)
        })
        .await;
    assert_eq!(console.inventory.apps.len(), 35);
    assert_eq!(console.status_text(), "live");
}

/// For each outage: its kind, the start of the status that the console shows, and the hint in that
/// status.
const OUTAGES: [(&str, &str, &str); 6] = [
    (
        "401",
        "refused: 401 invalid session: token has invalid claims: token is expired",
        "check the token",
    ),
    ("429", "stale: 429 too many requests", "sent less often"),
    (
        "500",
        "stale: 500 rpc error: code = Unknown desc = etcdserver: request timed out",
        "argocd-server",
    ),
    ("half", "stale: the response was truncated", "argocd-server"),
    ("hang", "stale: timed out", ""),
    (
        "certificate",
        "refused: the certificate does not match the pinned fingerprint; its SHA-256 fingerprint is",
        "compare the fingerprint",
    ),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_outage_is_reported_with_a_hint_and_the_rows_are_kept() {
    // Run concurrently, each with its own lab, because most of the time is spent waiting.
    let tasks = OUTAGES.map(|(kind, prefix, hint)| tokio::spawn(check_outage(kind, prefix, hint)));
    for task in tasks {
        task.await.unwrap();
    }
}

async fn check_outage(kind: &str, prefix: &str, hint: &str) {
    let lab = lab().await;
    let mut console = loaded_console(settings(&lab)).await;
    lab.break_argocd(kind, Duration::from_secs(600));
    console
        .wait_until(kind, |console| {
            let status = console.status_text();
            status.starts_with(prefix) && status.contains(hint)
        })
        .await;
    let status = console.status().unwrap();
    assert!(
        status.heard.is_some(),
        "{kind}: the age of the rows is known"
    );
    assert_eq!(console.inventory.apps.len(), 36, "{kind}");
    // Rejected credentials are not retried for a long time, because wrong ones lock an account out.
    if kind != "401" {
        lab.break_argocd(kind, Duration::ZERO);
        console
            .wait_until(kind, |console| console.status_text() == "live")
            .await;
    }
}
