//! Authentication methods, each tested against a TLS server that requires it.

use std::sync::{Arc, Mutex};

use axum::{
    Json, Router,
    routing::{get, post},
};
use serde_json::json;

use super::{KubeconfigFixture, output_text, tls_proxy};

impl KubeconfigFixture {
    /// Puts the lab behind a proxy that requires the given token or a client certificate signed by
    /// `clients`. Returns the port.
    pub async fn start_proxy(
        &self,
        authority: &tls_proxy::Authority,
        clients: Option<&tls_proxy::Authority>,
        required_token: Option<String>,
    ) -> u16 {
        let trusted = self.path("lab.pem");
        let (address, pem) = self.server_and_ca();
        std::fs::write(&trusted, &pem).unwrap();
        let proxy = tls_proxy::auth_proxy(address, &pem, self.token.clone(), required_token);
        tls_proxy::serve(authority, clients, proxy).await
    }

    /// Writes a kubeconfig with one context for the server on `port`.
    pub fn for_port(
        &self,
        port: u16,
        authority: &tls_proxy::Authority,
        user: &str,
    ) -> std::path::PathBuf {
        std::fs::write(self.path("ca.pem"), authority.pem()).unwrap();
        let path = self.path("kubeconfig");
        let text = format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\nclusters:\n- name: front\n  cluster: {{server: \"https://127.0.0.1:{port}\", certificate-authority: ca.pem}}\nusers:\n- name: me\n  user: {{{user}}}\ncontexts:\n- name: c\n  context: {{cluster: front, user: me}}\n"
        );
        std::fs::write(&path, text).unwrap();
        path
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_certificate_is_presented() {
    let fixture = KubeconfigFixture::shared();
    let servers = tls_proxy::Authority::new("servers");
    let clients = tls_proxy::Authority::new("clients");
    let port = fixture.start_proxy(&servers, Some(&clients), None).await;
    let (certificate, key) = clients.sign("lab-admin");
    std::fs::write(fixture.path("me.pem"), certificate.pem()).unwrap();
    std::fs::write(fixture.path("me.key"), key.serialize_pem()).unwrap();
    let user = "client-certificate: me.pem, client-key: me.key";
    fixture
        .assert_accepted(&fixture.for_port(port, &servers, user))
        .await;
    // A certificate from another CA is rejected, and so is a missing one.
    let (certificate, key) = servers.sign("lab-admin");
    std::fs::write(fixture.path("me.pem"), certificate.pem()).unwrap();
    std::fs::write(fixture.path("me.key"), key.serialize_pem()).unwrap();
    fixture
        .assert_rejected(&fixture.for_port(port, &servers, user), &["UnknownCA"])
        .await;
    fixture
        .assert_rejected(
            &fixture.for_port(port, &servers, ""),
            &["CertificateRequired"],
        )
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_oidc_token_is_refreshed() {
    let fixture = KubeconfigFixture::shared();
    let authority = tls_proxy::Authority::new("servers");
    let fresh = tls_proxy::token(3600);
    let port = fixture
        .start_proxy(&authority, None, Some(fresh.clone()))
        .await;
    let form_fields = Arc::new(Mutex::new(Vec::<(String, String)>::new()));
    let recorder = form_fields.clone();
    let issued = fresh.clone();
    let provider = Router::new().route(
        "/token",
        post(async move |form: String| {
            let fields = url::form_urlencoded::parse(form.as_bytes()).into_owned();
            recorder.lock().unwrap().extend(fields);
            Json(json!({"id_token": issued, "refresh_token": "next", "token_type": "Bearer"}))
        }),
    );
    // The port is known only once the server has started.
    let token_port = tls_proxy::serve(&authority, None, provider).await;
    let endpoint = format!("https://127.0.0.1:{token_port}/token");
    let metadata = Router::new().route(
        "/.well-known/openid-configuration",
        get(async move || Json(json!({"token_endpoint": endpoint}))),
    );
    let issuer = tls_proxy::serve(&authority, None, metadata).await;
    let user = |token: &str| {
        format!(
            "auth-provider: {{name: oidc, config: {{client-id: console, client-secret: s, id-token: {token}, idp-issuer-url: \"https://127.0.0.1:{issuer}\", refresh-token: first}}}}"
        )
    };
    let kubeconfig = fixture.for_port(port, &authority, &user(&tls_proxy::token(-60)));
    let output = fixture
        .command(&kubeconfig.display().to_string())
        .env("SSL_CERT_FILE", fixture.path("ca.pem"))
        .output()
        .await
        .unwrap();
    assert!(
        output_text(&output).contains("as lab-admin"),
        "{}",
        output_text(&output)
    );
    let form_fields = std::mem::take(&mut *form_fields.lock().unwrap());
    let has = |name: &str, value: &str| form_fields.contains(&(name.to_owned(), value.to_owned()));
    assert!(
        has("grant_type", "refresh_token") && has("refresh_token", "first"),
        "{form_fields:?}"
    );
    // A valid token is sent as is, without contacting the provider.
    fixture
        .assert_accepted(&fixture.for_port(port, &authority, &user(&fresh)))
        .await;
}

/// Whether this host lets a process create its own mount namespace.
fn can_unshare_mounts() -> bool {
    std::process::Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount", "true"])
        .status()
        .is_ok_and(|status| status.success())
}

#[tokio::test(flavor = "multi_thread")]
async fn service_account_is_used_inside_a_pod() {
    if !can_unshare_mounts() {
        crate::common::skip::skip("unshare cannot create a mount namespace here");
        return;
    }
    let fixture = KubeconfigFixture::shared();
    let authority = tls_proxy::Authority::new("servers");
    let port = fixture
        .start_proxy(&authority, None, Some("of-the-pod".into()))
        .await;
    std::fs::write(fixture.path("ca.crt"), authority.pem()).unwrap();
    std::fs::write(fixture.path("token"), "of-the-pod").unwrap();
    std::fs::write(fixture.path("namespace"), "media").unwrap();
    let script = fixture.script(
        "pod",
        "set -e\nmount -t tmpfs none /run\nplace=/run/secrets/kubernetes.io/serviceaccount\nmkdir -p $place\ncp \"$1\"/ca.crt \"$1\"/token \"$1\"/namespace $place\nexec \"$2\" doctor",
    );
    let output = tokio::process::Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount"])
        .arg(script)
        .arg(fixture.path("."))
        .arg(env!("CARGO_BIN_EXE_redbutton"))
        .env_remove("KUBECONFIG")
        .env("HOME", fixture.path("home"))
        .env("XDG_STATE_HOME", fixture.path("state"))
        .env("XDG_CONFIG_HOME", fixture.path("config"))
        .env("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        .env("KUBERNETES_SERVICE_PORT", port.to_string())
        .output()
        .await
        .unwrap();
    let text = output_text(&output);
    assert!(text.contains("context in-cluster as lab-admin"), "{text}");
}
