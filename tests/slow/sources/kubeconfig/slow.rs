//! Slow servers are waited for, and a time-out is reported as no more than that.

use std::time::Duration;

use axum::{
    body::{Body, Bytes},
    extract::Request,
    middleware::{Next, from_fn},
    response::{IntoResponse, Response},
};
use futures::future::{self, BoxFuture, FutureExt};
use redbutton::internal::{
    domain::{Freshness, Kind},
    inventory::SourceId,
    sources::kube::KubeSettings,
};
use regex::Regex;

use super::{KubeconfigFixture, console::Console, output_text, tls_proxy};
use crate::support::{
    mock_server::{self, MockServer},
    watch::watch_cluster,
};

/// The response of a proxy, or `None` to pass the request on.
pub(super) type Reply = BoxFuture<'static, Option<Response>>;

impl KubeconfigFixture {
    /// Puts the lab behind a proxy that logs in as `role`, and returns a kubeconfig for it.
    /// `intercept` gets the path and the query of each request.
    pub(super) async fn behind(
        &self,
        role: &str,
        intercept: impl Fn(&str) -> Reply + Clone + Send + Sync + 'static,
    ) -> String {
        let authority = tls_proxy::Authority::new("servers");
        let (address, pem) = self.server_and_ca();
        let token = self.token.replacen("admin", role, 1);
        let proxy = tls_proxy::auth_proxy(address, &pem, token, None);
        let proxy = proxy.layer(from_fn(move |request: Request, next: Next| {
            let reply = intercept(request.uri().path_and_query().unwrap().as_str());
            async move {
                match reply.await {
                    Some(response) => response,
                    None => next.run(request).await,
                }
            }
        }));
        let port = tls_proxy::serve(&authority, None, proxy).await;
        let kubeconfig = self.for_port(port, &authority, "token: any");
        kubeconfig.display().to_string()
    }
}

/// Runs `doctor` with every source at one server, in a context that `oc project` made from the one
/// that the configuration names. Returns the exit code and the output.
pub(super) async fn doctor_at(
    server: &MockServer,
    setting: &str,
    options: &[&str],
) -> (i32, String) {
    let home = tempfile::tempdir().unwrap();
    let url = server.url();
    let kubeconfig = format!(
        "current-context: media/api:6443/me
clusters: [{{name: c, cluster: {{server: '{url}'}}}}]
users: [{{name: me, user: {{token: madeup}}}}]
contexts:
- {{name: home, context: {{cluster: c, user: me}}}}
- {{name: 'media/api:6443/me', context: {{cluster: c, user: me, namespace: media}}}}
"
    );
    let login = format!("url = '{url}'\ntoken = {{ env = 'SECRET' }}");
    let config = format!(
        "{setting}
[[argocd]]\nname = 'cd'\n{login}
[[proxmox]]\nname = 'pve'\ntoken-id = 'me@pve!console'\n{login}
[prometheus]\ncontexts = ['home']\n{login}
[alertmanager]\ncontexts = ['home']\n{login}
"
    );
    std::fs::write(home.path().join("kubeconfig"), kubeconfig).unwrap();
    std::fs::write(home.path().join("config.toml"), config).unwrap();
    let output = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args([
            "--kubeconfig",
            "kubeconfig",
            "--config",
            "config.toml",
            "doctor",
        ])
        .args(options)
        .current_dir(home.path())
        .env_clear()
        .env("HOME", home.path())
        .env("SECRET", "madeup")
        .output();
    let output = output.await.unwrap();
    (output.status.code().unwrap(), output_text(&output))
}

/// Returns the advice under the failure of each source.
pub(super) fn advice_for_each_source(text: &str) -> [&str; 5] {
    let sources = [
        "Kubernetes",
        "Argo CD cd",
        "Proxmox VE pve",
        "Prometheus",
        "Alertmanager",
    ];
    sources.map(|source| {
        let failure = text.split_once(&format!("✖ {source}"));
        let (_, rest) = failure.unwrap_or_else(|| panic!("{source}: {text}"));
        rest.lines().nth(1).unwrap().trim()
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn a_time_out_of_any_source_names_the_flag_and_nothing_else() {
    let server = MockServer::start(|_| mock_server::Response::Hang).await;
    let (by_setting, by_flag) = tokio::join!(
        doctor_at(&server, "request-timeout = 2", &[]),
        doctor_at(
            &server,
            "request-timeout = '0'",
            &["--request-timeout", "1.5s"]
        ),
    );
    for ((exit, text), limit) in [(by_setting, "2"), (by_flag, "1.5")] {
        assert_eq!(exit, 3, "{text}");
        for advice in advice_for_each_source(&text) {
            assert_eq!(advice, "→ it timed out; --request-timeout allows more time");
        }
        let reason = format!("no response within {limit} s");
        assert!(
            text.contains(&reason) && !text.contains("check th"),
            "{text}"
        );
    }
    let (exit, text) = doctor_at(&server, "", &["--request-timeout", "soon"]).await;
    assert!(exit == 64 && text.contains("such as 90s"), "{text}");
    let (exit, text) = doctor_at(&server, "request-timeout = -1", &[]).await;
    assert!(exit == 78 && text.contains("config.toml:1:19"), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_with_three_seconds_of_delay_is_slow_and_not_down() {
    let fixture = KubeconfigFixture::start().await;
    let delay = |_: &str| {
        tokio::time::sleep(Duration::from_secs(3))
            .map(|()| None)
            .boxed()
    };
    let kubeconfig = fixture.behind("admin", delay).await;
    let text = output_text(&fixture.doctor(&kubeconfig).await);
    assert!(
        text.contains("as lab-admin") && !text.contains("not read"),
        "{text}"
    );
    let latency = Regex::new(r"latency: Kubernetes (\d+) ms").unwrap();
    let millis = &latency.captures(&text).expect(&text)[1];
    assert!(millis.parse::<u32>().unwrap() >= 3000, "{text}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "waits for the default time-out; `.ci/run soak` runs it"]
async fn a_stalled_list_is_reported_and_read_again_and_a_later_silence_is_an_outage() {
    let fixture = KubeconfigFixture::start().await;
    // One stream never starts, and another one stops after its headers.
    let stall = |target: &str| {
        if target.starts_with("/api/v1/services?watch") && target.contains("InitialEvents") {
            return future::pending().boxed();
        }
        let stops = target.starts_with("/api/v1/pods?watch") && target.contains("InitialEvents");
        let endless = futures::stream::pending::<std::io::Result<Bytes>>();
        future::ready(stops.then(|| Body::from_stream(endless).into_response())).boxed()
    };
    let settings = KubeSettings {
        kubeconfig: Some(fixture.behind("admin", stall).await.into()),
        ..KubeSettings::default()
    };
    let mut console = Console::spawn(SourceId::Kube, |tx| {
        let source = watch_cluster(settings, tx);
        async move {
            let _source = source;
            future::pending().await
        }
    });
    let is_reported = |console: &Console| {
        let pods = console.inventory.freshness(Kind::Pod);
        matches!(pods, Freshness::Unreachable { why, .. } if why == "no response within 60 s")
    };
    console.wait_until("the time-out", is_reported).await;
    let is_listed = |console: &Console| {
        let is_live = |kind| matches!(console.inventory.freshness(kind), Freshness::Live(_));
        is_live(Kind::Pod) && is_live(Kind::Service)
    };
    console.wait_until("the paged lists", is_listed).await;
    fixture.running.fail("hang", 600);
    let is_lost = |console: &Console| console.status_text().starts_with("stale: no response");
    console.wait_until("the outage", is_lost).await;
    fixture.running.fail("hang", 0);
    let is_back = |console: &Console| console.status_text() == "live";
    console.wait_until("the recovery", is_back).await;
}
