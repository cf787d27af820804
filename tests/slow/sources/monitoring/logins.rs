//! Which credentials reach which server.

use super::{Home, OFF, url};
use crate::support::{
    mock_server::{MockServer, Response},
    monitoring::{one_alert, source},
};

const TOKEN: &str = "token = { env = 'SECRET' }";
const CLUSTER_TOKEN: &str = "cluster-token = true\ncontexts = ['admin']\n";

/// Returns the `Authorization` header that all requests so far have in common.
fn authorization(server: &MockServer) -> Option<String> {
    let header = |request: &String| {
        let mut lines = request.lines();
        lines.find_map(|line| Some(line.strip_prefix("authorization: ")?.to_owned()))
    };
    let mut all: Vec<_> = server.take_requests().iter().map(header).collect();
    all.dedup();
    assert_eq!(all.len(), 1, "{all:?}");
    all.remove(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_url_gets_only_its_own_credentials_below_its_prefix() {
    let home = Home::new();
    let server = MockServer::start(|request| match request.starts_with("GET /am/api/v2/") {
        true => one_alert(request),
        false => Response::Status(404, String::new()),
    });
    let server = server.await;
    for (login, expected) in [
        ("", None),
        (TOKEN, Some("Bearer madeup")),
        (
            "username = 'me'\npassword = { env = 'SECRET' }",
            Some("Basic bWU6bWFkZXVw"),
        ),
    ] {
        home.configure(OFF, &(url(&format!("{}/am/", server.url())) + login));
        assert_eq!(source(&home.report(&[]).await.0, "alertmanager"), "live: ");
        assert_eq!(authorization(&server).as_deref(), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cluster_token_is_sent_on_request_and_only_to_a_trusted_server() {
    let home = Home::new();
    let server = MockServer::start_tls(one_alert).await;
    let section = url(&server.url()) + CLUSTER_TOKEN;
    home.configure(&section, OFF);
    let found = source(&home.report(&[]).await.0, "prometheus");
    assert!(
        found.starts_with("refused: the certificate is not trusted"),
        "{found}"
    );
    assert_eq!(server.take_requests(), [""; 0]);

    let fingerprint = found.split("fingerprint is ").nth(1).unwrap();
    let fingerprint = fingerprint.split(';').next().unwrap();
    let ca_file = home.path().join("mock.crt");
    std::fs::write(&ca_file, &server.certificate).unwrap();
    let kubeconfig = std::fs::read_to_string(home.path().join("kubeconfig")).unwrap();
    for trust in [
        format!("fingerprint = '{fingerprint}'"),
        format!("ca-file = '{}'", ca_file.display()),
    ] {
        home.configure(&format!("{section}{trust}"), OFF);
        assert_eq!(source(&home.report(&[]).await.0, "prometheus"), "live: ");
        let sent = authorization(&server).unwrap();
        assert!(kubeconfig.contains(sent.strip_prefix("Bearer ").unwrap()));
    }
    home.report(&["--context", "viewer"]).await;
    assert_eq!(server.take_requests(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redirect_is_not_followed() {
    let home = Home::new();
    let target = MockServer::start(one_alert).await;
    let location = format!("{}/api/v2/alerts", target.url());
    let server = MockServer::start(move |_| Response::Redirect(location.clone())).await;
    home.configure(OFF, &(url(&server.url()) + TOKEN));
    let found = source(&home.report(&[]).await.0, "alertmanager");
    assert!(found.starts_with("refused: redirects (307)"), "{found}");
    assert_eq!(target.take_requests(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_secret_is_reported_and_nothing_is_sent() {
    let home = Home::new();
    let server = MockServer::start(one_alert).await;
    home.configure(
        OFF,
        &(url(&server.url()) + "token = { file = '~/missing' }"),
    );
    let found = source(&home.report(&[]).await.0, "alertmanager");
    assert!(
        found.ends_with("correct [alertmanager] in the configuration"),
        "{found}"
    );
    assert_eq!(server.take_requests(), [""; 0]);
    let checked = String::from_utf8(home.run(&["config", "check"]).await.stdout).unwrap();
    assert!(
        checked.contains("config.toml:5:9: field `token`"),
        "{checked}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_context_with_a_client_certificate_is_told_that_it_has_no_token() {
    let home = Home::new();
    let server = MockServer::start_tls(one_alert).await;
    let made = rcgen::generate_simple_self_signed(["admin".to_owned()]).unwrap();
    let write = |name: &str, text: &str| std::fs::write(home.path().join(name), text).unwrap();
    write("admin.crt", &made.cert.pem());
    write("admin.key", &made.signing_key.serialize_pem());
    let kubeconfig = "current-context: admin
clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1', certificate-authority: admin.crt}}]
users: [{name: u, user: {client-certificate: admin.crt, client-key: admin.key}}]
contexts: [{name: admin, context: {cluster: c, user: u}}]
";
    write("kubeconfig", kubeconfig);
    home.configure(&(url(&server.url()) + CLUSTER_TOKEN), OFF);
    let found = source(&home.report(&[]).await.0, "prometheus");
    let expected = "refused: the context has no token (it uses: client certificate)";
    assert!(found.starts_with(expected), "{found}");
}
