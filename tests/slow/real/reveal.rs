//! A key of a Secret on a real API server is revealed only as it was listed, and only with `get`.

use serde_json::json;
use tokio::task::block_in_place;

use super::cluster::{Cluster, assets, until};
use crate::common::pty::{ESC, Screen};

const SECRETS: &str = "/api/v1/namespaces/default/secrets";
const ROLES: &str = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
const MERGE: &str = "application/merge-patch+json";

/// Gives the user `reader` these verbs on Secrets, and waits until the authorizer knows it.
async fn grant(cluster: &Cluster, verbs: &[&str]) {
    let rules = json!({"rules": [{"apiGroups": [""], "resources": ["secrets"], "verbs": verbs}]});
    let role = format!("{ROLES}/secrets");
    cluster
        .request("PATCH", &role, MERGE, &rules)
        .await
        .unwrap();
    let review = json!({"spec": {"user": "reader", "resourceAttributes": {"verb": "get", "resource": "secrets"}}});
    until("the permission", async || {
        let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        let response = cluster.create(path, review.clone()).await;
        let is_known = response["status"]["allowed"] == verbs.contains(&"get");
        is_known.then_some(()).ok_or_else(|| response.to_string())
    })
    .await;
}

fn press(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    block_in_place(|| screen.wait_tray(expected));
}

/// Closes the dialog and lists the keys again.
fn reopen(screen: &mut Screen) {
    press(screen, ESC, "V reveal");
    press(screen, "V", "▶ empty");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_is_revealed_unless_the_secret_or_the_permission_has_changed() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let values = json!({"empty": "", "password": "Zx81kqPw-first", "token": "Qm27vvTe"});
    let secret = json!({"metadata": {"name": "login"}, "stringData": values});
    cluster.create(SECRETS, secret).await;
    cluster
        .create(ROLES, json!({"metadata": {"name": "secrets"}}))
        .await;
    let binding = json!({
        "metadata": {"name": "secrets"},
        "roleRef": {"kind": "ClusterRole", "name": "secrets"},
        "subjects": [{"kind": "User", "name": "reader"}],
    });
    cluster
        .create(&ROLES.replace("roles", "rolebindings"), binding)
        .await;
    grant(&cluster, &["get", "list", "watch"]).await;

    let folder = cluster.folder.path();
    let kubeconfig = folder.join("kubeconfig");
    let screen = &mut Screen::with_kubeconfig(&["--context", "reader"], folder, Some(&kubeconfig));
    press(screen, "", "Incidents");
    press(screen, ":secrets -n default\r", "login Opaque 3");
    block_in_place(|| screen.break_glass("the login fails"));
    press(screen, "V", "▶ empty");
    press(screen, "r", "empty · 0 bytes");
    press(screen, ESC, "▶ empty");
    press(screen, "jr", "Zx81kqPw-first");
    press(screen, ESC, "▶ password");

    let login = format!("{SECRETS}/login");
    let change = json!({"stringData": {"password": "Yw55second"}});
    cluster
        .request("PATCH", &login, MERGE, &change)
        .await
        .unwrap();
    press(
        screen,
        "r",
        "the Secret has changed since its keys were shown",
    );
    reopen(screen);
    grant(&cluster, &["list", "watch"]).await;
    press(
        screen,
        "jr",
        "Nothing was revealed: forbidden: cannot get secrets",
    );
    grant(&cluster, &["get", "list", "watch"]).await;
    reopen(screen);
    cluster
        .request("DELETE", &login, "application/json", &json!({}))
        .await
        .unwrap();
    press(screen, "jr", "the Secret does not exist");

    let written = String::from_utf8_lossy(&screen.raw);
    assert!(!written.contains("Yw55second") && !written.contains("Qm27vvTe"));
    let journal = std::fs::read_to_string(folder.join("redbutton/journal.jsonl")).unwrap();
    assert_eq!(journal.matches("\"done: key ").count(), 2, "{journal}");
    assert_eq!(
        journal.matches("nothing was revealed").count(),
        3,
        "{journal}"
    );
    assert!(!journal.contains("Zx81kqPw"), "{journal}");
}
