//! The details of kinds without a description, and the neighbours of an object, in a dump.

use redbutton::internal::{sources::dump, tui::App};
use serde_json::{Value, json};

use crate::common::{
    dump::now,
    lines::flat,
    render::drawn,
    screen::{app_on, press, theme},
};

fn object(api: &str, kind: &str, name: &str, mut fields: Value) -> Value {
    (fields["apiVersion"], fields["kind"]) = (json!(api), json!(kind));
    fields["metadata"] = json!({"namespace": "shop", "name": name, "uid": name});
    fields
}

fn app() -> App {
    let in_a_week = now() + jiff::SignedDuration::from_hours(7 * 24);
    let parts: Vec<Value> = (0..200).map(|nth| json!({"size": nth})).collect();
    let ready = json!({"type": "Ready", "status": "False", "reason": "OutOfParts"});
    let widget = json!({
        "spec": {"serviceName": "till", "password": "hunter2", "values": {"any": "hunter2"},
            "url": "https://me:hunter2@db.example", "mode": {"fast": true}, "parts": parts},
        "status": {"renewal": in_a_week.to_string(), "conditions": [ready]},
    });
    let backend = |name: &str| json!({"path": "/", "backend": {"service": {"name": name, "port": {"number": 80}}}});
    let ingress = json!({"spec": {"tls": [{"secretName": "unread"}],
        "rules": [{"http": {"paths": [backend("till"), backend("gone")]}}]}});
    let rules =
        json!({"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}]});
    let limits = json!({"spec": {"limits": [{"type": "Container", "max": {"cpu": "2"}}]}});
    let items = [
        object("a.example/v1", "Widget", "first", widget),
        object(
            "v1",
            "Service",
            "till",
            json!({"spec": {"type": "ClusterIP"}}),
        ),
        object("networking.k8s.io/v1", "Ingress", "front", ingress),
        object("rbac.authorization.k8s.io/v1", "Role", "reads", rules),
        object("v1", "LimitRange", "small", limits),
        object(
            "v1",
            "ConfigMap",
            "settings",
            json!({"data": {"colour": "teal", "DB_PASSWORD": "hunter2"}}),
        ),
        object(
            "oauth.openshift.io/v1",
            "OAuthClient",
            "console",
            json!({"anything": "hunter2"}),
        ),
    ];
    let folder = tempfile::tempdir().unwrap();
    let services = json!({"apiVersion": "v1", "kind": "ServiceList", "items": []});
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("services.json"), services.to_string()).unwrap();
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    app_on(dump::read(folder.path()).unwrap(), theme("dark"))
}

#[test]
fn details_show_masked_fields_conditions_and_neighbours() {
    let mut app = app();
    let tables: [(&str, &[&str]); 7] = [
        (
            "widgets",
            &[
                "Ready False OutOfParts",
                "uses → svc/shop/till",
                "password (not shown)",
                "mode fast: true",
                "#2 size: 1",
                "The rest is in the YAML.",
                "(in 7d)",
            ],
        ),
        (
            "roles",
            &[r#"apiGroups: [""], resources: [pods], verbs: [get, list]"#],
        ),
        ("limitranges", &["type: Container, max: {cpu: 2}"]),
        ("configmaps", &["colour teal", "DB_PASSWORD (not shown)"]),
        ("oauthclients", &["content (not shown)"]),
        (
            "services",
            &["used by → ing/shop/front", "used by → widget/shop/first"],
        ),
        // only what was listed can be missing
        (
            "ingresses",
            &[
                "svc/shop/till │",
                "svc/shop/gone ▲ not found",
                "secret/shop/unread │",
            ],
        ),
    ];
    for (table, expected) in tables {
        press(&mut app, &format!("0:{table}<enter><enter>"));
        let shown = drawn(&mut app, 120, 180);
        assert!(!shown.contains("hunter2"), "{shown}");
        for part in expected {
            assert!(flat(&shown).contains(part), "{part}\n{shown}");
        }
    }
    press(&mut app, "<tab><tab><enter>");
    let shown = flat(&drawn(&mut app, 120, 40));
    for part in [
        "╭ Service shop/gone",
        "Not found.",
        "used by → ing/shop/front",
    ] {
        assert!(shown.contains(part), "{part}\n{shown}");
    }
}
