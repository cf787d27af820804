//! OIDC with a provider that has its own CA and accepts each refresh token once.

use std::{
    os::unix::fs::PermissionsExt,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::{
    Json, Router,
    http::StatusCode,
    routing::{get, post},
};
use base64::Engine;
use serde_json::{Value, json};

use super::{KubeconfigFixture, output_text, tls_proxy};

struct Setup {
    fixture: KubeconfigFixture,
    kubeconfig: PathBuf,
    /// The ID token that the provider issues and the cluster accepts.
    issued: String,
    expired: String,
    /// The number of requests for new tokens. Only the refresh token `r0`, then `r1`, … is valid.
    refreshes: Arc<AtomicUsize>,
}

impl Setup {
    /// `trust` turns the provider's CA certificate into a setting of the auth provider.
    async fn start(trust: fn(&str) -> String) -> Self {
        let fixture = KubeconfigFixture::shared();
        let cluster = tls_proxy::Authority::new("cluster");
        let authority = tls_proxy::Authority::new("provider");
        let issued = tls_proxy::token(3600);
        let expired = tls_proxy::token(-60);
        let port = fixture
            .start_proxy(&cluster, None, Some(issued.clone()))
            .await;
        let refreshes = Arc::new(AtomicUsize::new(0));
        let count = refreshes.clone();
        let id_token = issued.clone();
        let exchange = async move |form: String| {
            let used = count.fetch_add(1, Ordering::SeqCst);
            if !form.contains(&format!("refresh_token=r{used}")) {
                return (
                    StatusCode::BAD_REQUEST,
                    Json(json!({"error": "invalid_grant"})),
                );
            }
            let next = format!("r{}", used + 1);
            (
                StatusCode::OK,
                Json(json!({"id_token": id_token, "refresh_token": next})),
            )
        };
        let tokens = Router::new().route("/token", post(exchange));
        let token_port = tls_proxy::serve(&authority, None, tokens).await;
        let endpoint = format!("https://127.0.0.1:{token_port}/token");
        let metadata = Router::new().route(
            "/.well-known/openid-configuration",
            get(async move || Json(json!({"token_endpoint": endpoint}))),
        );
        let issuer = tls_proxy::serve(&authority, None, metadata).await;
        std::fs::write(fixture.path("provider.pem"), authority.pem()).unwrap();
        let user = format!(
            "auth-provider: {{name: oidc, config: {{client-id: console, id-token: {expired}, idp-issuer-url: \"https://127.0.0.1:{issuer}\", refresh-token: r0, {}}}}}",
            trust(&authority.pem())
        );
        let kubeconfig = fixture.for_port(port, &cluster, &user);
        Self {
            fixture,
            kubeconfig,
            issued,
            expired,
            refreshes,
        }
    }

    fn text(&self) -> String {
        std::fs::read_to_string(&self.kubeconfig).unwrap()
    }

    fn refreshes(&self) -> usize {
        self.refreshes.load(Ordering::SeqCst)
    }
}

fn by_file(_: &str) -> String {
    "idp-certificate-authority: provider.pem".into()
}

fn by_data(pem: &str) -> String {
    let data = base64::engine::general_purpose::STANDARD.encode(pem);
    format!("idp-certificate-authority-data: \"{data}\"")
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_tokens_change_in_the_file_that_defines_the_user() {
    let setup = Setup::start(by_file).await;
    let before = format!("# my clusters\n{}", setup.text());
    std::fs::write(&setup.kubeconfig, &before).unwrap();
    std::fs::set_permissions(&setup.kubeconfig, PermissionsExt::from_mode(0o640)).unwrap();
    let first = setup.fixture.path("first");
    let link = setup.fixture.path("link");
    std::fs::write(&first, "current-context: c\n").unwrap();
    std::os::unix::fs::symlink(&setup.kubeconfig, &link).unwrap();
    let files = format!("{}:{}", first.display(), link.display());
    let text = output_text(&setup.fixture.doctor(&files).await);
    assert!(text.contains("as lab-admin"), "{text}");

    let expected = before
        .replace(&setup.expired, &setup.issued)
        .replace("refresh-token: r0", "refresh-token: r1");
    assert_eq!(setup.text(), expected);
    let mode = std::fs::metadata(&setup.kubeconfig)
        .unwrap()
        .permissions()
        .mode();
    assert_eq!(mode & 0o777, 0o640);
    assert!(link.is_symlink() && !setup.fixture.path("link.lock").exists());

    // The saved refresh token works when the ID token has expired again.
    std::fs::write(
        &setup.kubeconfig,
        expected.replace(&setup.issued, &setup.expired),
    )
    .unwrap();
    setup.fixture.assert_accepted(&setup.kubeconfig).await;
    assert_eq!(setup.refreshes(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_runs_refresh_once_and_json_stays_json() {
    let setup = Setup::start(by_data).await;
    let parsed = kube::config::Kubeconfig::read_from(&setup.kubeconfig).unwrap();
    std::fs::write(&setup.kubeconfig, json!(parsed).to_string()).unwrap();
    let run = || setup.fixture.assert_accepted(&setup.kubeconfig);
    tokio::join!(run(), run(), run());
    assert_eq!(setup.refreshes(), 1);
    let saved: Value = serde_json::from_str(&setup.text()).unwrap();
    assert_eq!(
        saved["users"][0]["user"]["auth-provider"]["config"]["refresh-token"],
        "r1"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_refresh_token_is_not_used_if_its_successor_cannot_be_saved() {
    let setup = Setup::start(by_file).await;
    std::fs::write(setup.fixture.path("kubeconfig.lock"), "").unwrap();
    let expected = ["cannot be saved", "kubeconfig.lock"];
    setup
        .fixture
        .assert_rejected(&setup.kubeconfig, &expected)
        .await;
    assert_eq!(setup.refreshes(), 0);
    assert!(setup.fixture.path("kubeconfig.lock").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_refresh_token_is_not_sent_to_an_untrusted_provider() {
    let setup = Setup::start(|_| "idp-certificate-authority: ca.pem".into()).await;
    let expected = ["is not trusted", "check idp-certificate-authority"];
    setup
        .fixture
        .assert_rejected(&setup.kubeconfig, &expected)
        .await;
    assert_eq!(setup.refreshes(), 0);
}
