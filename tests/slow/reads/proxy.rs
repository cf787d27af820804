//! Plain-HTTP proxies on loopback, one before each server of a lab, that delay or replace replies.

use std::{
    fs,
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    body::{Body, to_bytes},
    extract::Request,
    response::Response,
};
use regex::Regex;
use serde_json::json;
use tokio::{net::TcpListener, runtime::Runtime, task::JoinSet};

use super::HealthyLab;

const DELAY: Duration = Duration::from_secs(3);

/// A server of the lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    Kubernetes,
    Argo,
    Proxmox,
    Prometheus,
    Alertmanager,
}

impl Source {
    /// The cluster, then the others in the order of the lab's configuration.
    pub(super) const ALL: [Self; 5] = [
        Self::Kubernetes,
        Self::Argo,
        Self::Proxmox,
        Self::Prometheus,
        Self::Alertmanager,
    ];

    /// Its name in the program's output.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Kubernetes => "Kubernetes",
            Self::Argo => "Argo CD gitops",
            Self::Proxmox => "Proxmox VE wow-prox1",
            Self::Prometheus => "Prometheus",
            Self::Alertmanager => "Alertmanager",
        }
    }

    /// Part of the path of the list that stalls.
    const fn list(self) -> &'static str {
        match self {
            Self::Kubernetes => "/persistentvolumeclaims",
            Self::Argo => "/v1/applications",
            Self::Proxmox => "/cluster/resources",
            Self::Prometheus => "/query_range",
            Self::Alertmanager => "/v2/alerts",
        }
    }
}

/// What a proxy does to the replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// Delays each by 3 s.
    Delay,
    /// Never answers the requests for one list.
    Stall,
    /// Answers every request with this status.
    Status(u16),
}

/// What the proxies of one home directory share.
#[derive(Default)]
struct Traffic {
    /// The path and the query of each request so far.
    targets: Vec<String>,
    /// The path that is answered with 503.
    failing: String,
    hook: Option<Hook>,
}

/// The time at which a [`Hook`] is called.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Moment {
    BeforeRequest,
    AfterResponse,
}

/// Gets each request as `METHOD PATH?QUERY`, and holds it up until it returns.
type Hook = Arc<dyn Fn(Moment, &str) + Send + Sync>;

type Requests = Arc<Mutex<Traffic>>;

/// A home directory whose kubeconfig and configuration lead through proxies.
pub(super) struct Proxied {
    home: tempfile::TempDir,
    requests: Requests,
    _proxies: JoinSet<()>,
}

impl Proxied {
    /// Puts `fault` before `sources`. The other servers are reached directly.
    pub(super) fn new(
        runtime: &Runtime,
        lab: &HealthyLab,
        fault: impl Into<Option<Fault>>,
        sources: &[Source],
    ) -> Self {
        let fault = fault.into();
        let requests = Requests::default();
        let mut kubeconfig = lab.file("kubeconfig");
        let mut config = lab.file("config.toml");
        let both = kubeconfig.clone() + &config;
        let pattern = Regex::new(r#""(https://127\.0\.0\.1:\d+)""#).unwrap();
        let addresses: Vec<_> = pattern.captures_iter(&both).collect();
        assert_eq!(addresses.len(), Source::ALL.len(), "{config}");
        let mut proxies = JoinSet::new();
        for (source, address) in Source::ALL.into_iter().zip(addresses) {
            if !sources.contains(&source) {
                continue;
            }
            let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
            let own = format!("\"http://{}\"", listener.local_addr().unwrap());
            kubeconfig = kubeconfig.replace(&address[0], &own);
            config = config.replace(&address[0], &own);
            let proxy = Arc::new(Proxy::new(&address[1], source, fault, requests.clone()));
            let handle = move |request: Request| proxy.clone().handle(request);
            let serving = axum::serve(listener, Router::new().fallback(handle));
            proxies.spawn_on(async { serving.await.unwrap() }, runtime.handle());
        }
        let home = tempfile::tempdir().unwrap();
        fs::create_dir(home.path().join(".kube")).unwrap();
        fs::write(home.path().join(".kube/config"), kubeconfig).unwrap();
        fs::write(home.path().join("config.toml"), config).unwrap();
        Self {
            home,
            requests,
            _proxies: proxies,
        }
    }

    /// Returns the path of each request so far.
    pub(super) fn requests(&self) -> Vec<String> {
        let path = |target: &String| target.split('?').next().unwrap().to_owned();
        self.requests
            .lock()
            .unwrap()
            .targets
            .iter()
            .map(path)
            .collect()
    }

    /// Counts the requests whose path and query contain `part`.
    pub(super) fn count(&self, part: &str) -> usize {
        self.requests
            .lock()
            .unwrap()
            .targets
            .iter()
            .filter(|target| target.contains(part))
            .count()
    }

    pub(super) fn fail(&self, path: &str) {
        self.requests.lock().unwrap().failing = path.into();
    }

    pub(super) fn intercept(&self, hook: impl Fn(Moment, &str) + Send + Sync + 'static) {
        self.requests.lock().unwrap().hook = Some(Arc::new(hook));
    }

    pub(super) fn home(&self) -> &Path {
        self.home.path()
    }
}

struct Proxy {
    client: reqwest::Client,
    upstream: String,
    source: Source,
    fault: Option<Fault>,
    requests: Requests,
}

impl Proxy {
    fn new(upstream: &str, source: Source, fault: Option<Fault>, requests: Requests) -> Self {
        let provider = rustls::crypto::aws_lc_rs::default_provider();
        provider.install_default().ok();
        // the lab's certificates are self-signed
        let mut client = reqwest::Client::builder().danger_accept_invalid_certs(true);
        // Proxmox VE closes an idle connection, perhaps just as it is used again
        if source == Source::Proxmox {
            client = client.pool_max_idle_per_host(0);
        }
        Self {
            client: client.no_proxy().no_gzip().build().unwrap(),
            upstream: upstream.into(),
            source,
            fault,
            requests,
        }
    }

    async fn call_hook(&self, moment: Moment, line: String) {
        let hook = self.requests.lock().unwrap().hook.clone();
        if let Some(hook) = hook {
            tokio::task::spawn_blocking(move || hook(moment, &line))
                .await
                .unwrap();
        }
    }

    async fn handle(self: Arc<Self>, request: Request) -> Response {
        let is_failing = {
            let mut traffic = self.requests.lock().unwrap();
            traffic.targets.push(request.uri().to_string());
            traffic.failing == request.uri().path()
        };
        match is_failing.then_some(Fault::Status(503)).or(self.fault) {
            Some(Fault::Delay) => tokio::time::sleep(DELAY).await,
            Some(Fault::Stall) if request.uri().path().contains(self.source.list()) => {
                std::future::pending::<()>().await;
            }
            Some(Fault::Stall) | None => {}
            Some(Fault::Status(code)) => {
                let message = http::StatusCode::from_u16(code).unwrap().canonical_reason();
                let status = json!({"kind": "Status", "code": code, "message": message});
                let response = Response::builder().status(code);
                let response = response.header("content-type", "application/json");
                return response.body(Body::from(status.to_string())).unwrap();
            }
        }
        let line = format!("{} {}", request.method(), request.uri());
        self.call_hook(Moment::BeforeRequest, line.clone()).await;
        let (mut head, body) = request.into_parts();
        head.headers.remove("host");
        let url = format!("{}{}", self.upstream, head.uri);
        let request = self.client.request(head.method, url).headers(head.headers);
        let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
        let Ok(reply) = request.body(body).send().await else {
            return Response::builder().status(502).body(Body::empty()).unwrap();
        };
        self.call_hook(Moment::AfterResponse, line).await;
        let mut response = Response::builder().status(reply.status());
        for name in ["content-type", "content-encoding"] {
            if let Some(value) = reply.headers().get(name) {
                response = response.header(name, value);
            }
        }
        response
            .body(Body::from_stream(reply.bytes_stream()))
            .unwrap()
    }
}
