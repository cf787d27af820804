//! Walking from the details of one object to its neighbours.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::json;

use super::{ESC, session::Session};
use crate::common::{lines::flat, pty::Screen};

const VALUE: &str = "Zq48wmRt-value";

fn shows(screen: &mut Screen, expected: &[&str]) {
    screen.wait_until(&expected.join(", "), |text| {
        let text = flat(text);
        expected.iter().all(|part| text.contains(part))
    });
}

/// Returns the name that the footer says was copied.
fn copied(text: &str) -> Option<&str> {
    text.split_once("copied ")?.1.split_whitespace().next()
}

/// Opens the link to an object. Copying tells which link the cursor is on.
fn follow(screen: &mut Screen, kind: &str, name: &str) {
    let key = format!("homer/{name}");
    screen.wait(&format!("→ {kind}/{key}"));
    let mut last = None;
    while last.as_ref() != Some(&key) {
        screen.send("\tY");
        screen.wait_until("the next link", |text| {
            copied(text).is_some_and(|name| Some(name) != last.as_deref())
        });
        last = copied(&screen.text()).map(str::to_owned);
    }
    screen.send("\r");
}

fn back_to(screen: &mut Screen, title: &str) {
    screen.send(ESC);
    screen.wait(&format!("╭ {title} "));
}

/// Creates an Ingress with all that it needs, in front of a pod of the lab. Returns the pod's name.
fn publish(session: &Session) -> String {
    let pod = &session.list("/api/v1/namespaces/homer/pods")[0]["metadata"];
    let backend = json!({"service": {"name": "door-http", "port": {"number": 80}}});
    let paths = json!([{"path": "/app", "pathType": "Prefix", "backend": backend}]);
    for (api, plural, kind, name, mut object) in [
        (
            "v1",
            "services",
            "Service",
            "door-http",
            json!({"spec": {"selector": pod["labels"], "ports": [{"port": 80, "targetPort": 8080, "protocol": "TCP"}]}}),
        ),
        (
            "v1",
            "secrets",
            "Secret",
            "door-tls",
            json!({"type": "Opaque", "data": {"bundle": STANDARD.encode(VALUE)}}),
        ),
        (
            "cert-manager.io/v1",
            "certificates",
            "Certificate",
            "door-cert",
            json!({"spec": {"secretName": "door-tls", "dnsNames": ["door.example", "www.door.example"]}}),
        ),
        (
            "networking.k8s.io/v1",
            "ingresses",
            "Ingress",
            "door",
            json!({"spec": {
                "rules": [{"host": "door.example", "http": {"paths": paths}}],
                "tls": [{"hosts": ["door.example"], "secretName": "door-tls"}],
            }}),
        ),
    ] {
        (object["apiVersion"], object["kind"]) = (json!(api), json!(kind));
        object["metadata"] = json!({"name": name, "annotations": {"example.com/api-token": VALUE}});
        let root = if api == "v1" { "api" } else { "apis" };
        session.create(&format!("/{root}/{api}/namespaces/homer/{plural}"), object);
    }
    pod["name"].as_str().unwrap().to_owned()
}

#[test]
fn an_ingress_leads_to_its_service_pods_secret_and_certificate_and_back() {
    let mut session = Session::open("");
    let pod = publish(&session);
    let screen = &mut session.screen;
    screen.row("ingresses", "door");
    screen.send("\r");
    screen.wait_absent("ingresses · 1");
    shows(
        screen,
        &[
            "door.example/app to door-http:80",
            "api-token (not shown)",
            "cert/homer/door-cert",
        ],
    );

    follow(screen, "svc", "door-http");
    shows(
        screen,
        &[
            "╭ Service homer/door-http",
            "80/TCP to 8080",
            "used by → ing/homer/door",
        ],
    );
    follow(screen, "pod", &pod);
    shows(
        screen,
        &["╭ Pod homer/", "selected by → svc/homer/door-http"],
    );
    back_to(screen, "Service homer/door-http");
    back_to(screen, "Ingress homer/door");

    follow(screen, "secret", "door-tls");
    shows(
        screen,
        &[
            "╭ Secret homer/door-tls",
            "type Opaque",
            "bundle (not shown)",
        ],
    );
    follow(screen, "cert", "door-cert");
    shows(
        screen,
        &[
            "╭ Certificate homer/door-cert",
            "dnsNames door.example, www.door.example",
        ],
    );
    back_to(screen, "Secret homer/door-tls");
    back_to(screen, "Ingress homer/door");

    let written = String::from_utf8_lossy(&screen.raw);
    assert!(!written.contains(VALUE) && !written.contains(&STANDARD.encode(VALUE)));
}
