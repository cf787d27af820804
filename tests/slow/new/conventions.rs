//! Tests that new objects get what their neighbours share, and nothing that is a neighbour's own.

use serde_json::{Value, json};

use super::{Home, WIKI, deployment};

/// Returns a checkout in which `mail` and `chat` each have the manifests that `files` gives.
fn with_two(files: impl Fn(&str) -> String) -> Home {
    Home::with_files(&[
        ("apps/mail/all.yaml", &files("mail")),
        ("apps/chat/rest.yaml", &files("chat")),
    ])
}

fn ingress(name: &str, annotations: &str, tls: &str) -> String {
    format!(
        "apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{name: {name}, namespace: {name}, annotations: {{{annotations}}}}}
spec: {{rules: [{{host: {name}.attic.example}}], tls: [{tls}]}}
"
    )
}

#[test]
fn shared_values_and_patterns_are_taken_but_no_secret_and_nothing_of_a_neighbour() {
    let home = with_two(|name| {
        let annotations = format!(
            "cert-manager.io/cluster-issuer: acme, proxy.example/entry: secure, dash.example/link: 'https://{name}.attic.example/',
            dash.example/order: '{}', dash.example/api-token: hunter2hunter2, dash.example/after: mail, proxy.example/users: {name}-users",
            name.as_bytes()[0]
        );
        let users =
            format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}-users}}}}\n");
        let labels =
            format!("labels: {{team: attic, app: {name}, app.kubernetes.io/version: '1'}}");
        let pod = "spec: {hostNetwork: true, nodeSelector: {disk: fast}, containers";
        let tls = format!("{{secretName: {name}-cert}}");
        [
            ingress(name, &annotations, &tls),
            deployment(name, &labels).replace("spec: {containers", pod),
            users,
        ]
        .join("---\n")
    });
    let text = home.said(&format!("new app wiki {WIKI}"));
    let new = home.object("apps/wiki/base/ingress.yaml");
    assert_eq!(
        new["metadata"]["annotations"],
        json!({
            "cert-manager.io/cluster-issuer": "acme",
            "proxy.example/entry": "secure",
            "dash.example/link": "https://wiki.attic.example/",
        })
    );
    assert_eq!(new["spec"]["tls"][0]["secretName"], "wiki-cert");
    let left =
        "dash.example/order, dash.example/api-token, dash.example/after, proxy.example/users.";
    assert!(text.contains(left) && !text.contains("hunter2"), "{text}");
    let new = home.object("apps/wiki/base/deployment.yaml");
    assert_eq!(
        new["metadata"]["labels"],
        json!({"app.kubernetes.io/name": "wiki", "team": "attic", "app": "wiki"})
    );
    let pod = &new["spec"]["template"]["spec"];
    assert_eq!(pod["nodeSelector"], json!({"disk": "fast"}));
    assert!(pod["hostNetwork"].is_null());
}

#[test]
fn one_neighbour_shows_how_to_connect_but_not_how_to_run() {
    let annotations = "proxy.example/entry: secure, dash.example/icon: webmail.png, dash.example/about: Letters and cards";
    let home = Home::with_files(&[
        ("apps/mail/a.yaml", &ingress("mail", annotations, "")),
        (
            "apps/mail/b.yaml",
            &deployment("mail", "labels: {team: attic}"),
        ),
    ]);
    home.run(&format!("new app wiki {WIKI}"));
    let new = home.object("apps/wiki/base/ingress.yaml");
    assert_eq!(
        new["metadata"]["annotations"],
        json!({"proxy.example/entry": "secure"})
    );
    assert!(new["spec"]["tls"].is_null());
    let new = home.object("apps/wiki/base/deployment.yaml");
    assert!(new["metadata"]["labels"]["team"].is_null());
}

#[test]
fn a_shared_certificate_is_used_but_never_given_to_an_issuer() {
    let home = with_two(|name| ingress(name, "", "{secretName: star}"));
    for (arguments, name, secret) in [("--issuer acme", "shop", "shop-tls"), ("", "wiki", "star")] {
        let printed = home.run(&format!("new app {name} {arguments} --print {WIKI}"));
        assert!(
            printed.contains(&format!("secretName: {secret}\n")),
            "{printed}"
        );
    }
}

#[test]
fn an_http_route_on_the_neighbours_gateway_replaces_the_ingress() {
    let home = with_two(|name| {
        format!(
            "apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{name: {name}, annotations: {{dns.example/target: edge}}}}
spec:
  parentRefs: [{{name: inner, namespace: edge, sectionName: https}}]
  hostnames: [{name}.attic.example]
  rules: [{{backendRefs: [{{name: {name}, port: 80}}], timeouts: {{request: 30s}}}}]
"
        )
    });
    let error = home.refused(&format!("new app wiki --host mail.attic.example {WIKI}"), 1);
    assert!(error.contains("the host mail.attic.example"), "{error}");
    home.run(&format!("new app wiki --port 3000 {WIKI}"));
    assert!(!home.has("apps/wiki/base/ingress.yaml"));
    let route = home.object("apps/wiki/base/httproute.yaml");
    assert_eq!(
        route["metadata"]["annotations"],
        json!({"dns.example/target": "edge"})
    );
    let spec = &route["spec"];
    assert_eq!(
        spec["parentRefs"],
        json!([{"name": "inner", "namespace": "edge", "sectionName": "https"}])
    );
    assert_eq!(spec["hostnames"], json!(["wiki.attic.example"]));
    assert_eq!(
        spec["rules"][0]["backendRefs"],
        json!([{"name": "wiki", "port": 3000}])
    );
    assert_eq!(spec["rules"][0]["timeouts"], json!({"request": "30s"}));

    home.run(&format!("new app shop --issuer acme {WIKI}"));
    assert!(home.has("apps/shop/base/ingress.yaml"));
}

#[test]
fn an_item_in_the_store_is_named_as_the_neighbours_name_theirs() {
    let reference = |home: Home| -> Value {
        home.run(&format!("new app wiki --secret DB_PASS {WIKI}"));
        home.object("apps/wiki/base/externalsecret.yaml")["spec"]["data"][0]["remoteRef"].take()
    };
    for (data, expected) in [
        (
            "data: [{secretKey: relay, remoteRef: {key: NAME, property: relay}}]",
            json!({"key": "wiki", "property": "DB_PASS"}),
        ),
        (
            "data: [{secretKey: API_KEY, remoteRef: {key: /home/NAME/api-key}}]",
            json!({"key": "/home/wiki/db-pass"}),
        ),
        (
            "data: [{secretKey: relay, remoteRef: {key: NAME-relay, property: password}}]",
            json!({"key": "wiki-DB_PASS", "property": "password"}),
        ),
        (
            "dataFrom: [{extract: {key: kv/NAME}}]",
            json!({"key": "kv/wiki", "property": "DB_PASS"}),
        ),
        (
            "data: [{secretKey: relay, remoteRef: {key: provider-login}}]",
            json!({"key": "WIKI_DB_PASS"}),
        ),
    ] {
        let home = with_two(|name| {
            format!(
                "apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {{name: {name}}}
spec:
  secretStoreRef: {{kind: ClusterSecretStore, name: box}}
  {}
",
                data.replace("NAME", name)
            )
        });
        assert_eq!(reference(home), expected, "{data}");
    }
    let store = "
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata: {name: box}
spec: {provider: {webhook: {result: {jsonPath: '$.{{ .remoteRef.property }}'}}}}";
    assert_eq!(
        reference(Home::with_files(&[("box.yaml", store)])),
        json!({"key": "wiki", "property": "DB_PASS"})
    );
}
