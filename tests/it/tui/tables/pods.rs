//! The table of an object's pods.

use redbutton::internal::sources::dump::read;
use serde_json::{Value, json};

use super::{screen::app_on, *};

fn pod(namespace: &str, name: &str, owner: &str, node: &str) -> Value {
    let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": owner, "uid": owner, "controller": true});
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"namespace": namespace, "name": name, "labels": {"app": "web"}, "ownerReferences": [owner]},
        "spec": {"nodeName": node, "containers": [{"name": "app"}]},
    })
}

/// Returns a console on three pods with the same labels.
fn shop() -> App {
    let metadata = json!({"namespace": "shop", "name": "web"});
    let labels = json!({"app": "web"});
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {"selector": {"matchLabels": labels}}},
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"selector": labels}},
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}},
        pod("shop", "stable-pod", "web-1", "n1"),
        pod("shop", "canary-pod", "canary-1", "n10"),
        pod("blog", "foreign-pod", "web-2", "n1"),
    ]});
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    app_on(read(folder.path()).unwrap(), theme("dark"))
}

#[test]
fn one_key_lists_exactly_its_pods_and_esc_returns() {
    for (view, expected) in [
        ("deploy", ["pods · 1 · of deploy/shop/web ─", "stable-pod"]),
        ("svc", ["pods · 2 · of svc/shop/web ─", "canary-pod"]),
        ("nodes", ["pods · 2 · of node/n1 ─", "foreign-pod"]),
    ] {
        let mut app = shop();
        press(&mut app, &format!(":ns shop<enter>:{view}<enter>"));
        let before = shown(&mut app);
        assert!(before.contains("p pods"), "{before}");
        press(&mut app, "p");
        assert_shows(&mut app, &expected);
        press(&mut app, "<esc>");
        assert_eq!(shown(&mut app), before);
    }
}

#[test]
fn a_new_pod_joins_the_table() {
    let mut app = shop();
    press(&mut app, ":svc<enter>p");
    let mut pod = Pod::default();
    pod.meta.key = Key::new("shop", "new-pod");
    pod.meta.labels = redbutton::internal::domain::Labels::new(vec![("app".into(), "web".into())]);
    let changes = vec![ObjectChange::Put(Object::Pod(pod.into()))];
    update(&mut app, Event::Update(Box::new(Update::Changes(changes))));
    assert_shows(&mut app, &["pods · 3 · of", "new-pod"]);
}
