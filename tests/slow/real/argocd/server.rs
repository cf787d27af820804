//! A real Argo CD (Redis, repo server, API server and controller) on a real control plane.

use std::{
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
};

use base64::{Engine, engine::general_purpose::STANDARD};
use redbutton::internal::sources::argocd::{self, ArgoSettings, Credentials, Session};
use secrecy::ExposeSecret;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{missed_requests::wake_controller, setup::Setup};
use crate::real::cluster::{Cluster, Server, assets, free_port, unavailable, until};

pub const NAMESPACE: &str = "argocd";
pub const APPS: &str = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications";
/// The annotation that requests a refresh.
pub const REFRESH: &str = "argocd.argoproj.io/refresh";
const CORE: &str = "/api/v1/namespaces/argocd";
const PROGRAMS: [&str; 4] = [
    "kube-controller-manager",
    "argocd",
    "redis-server",
    "kustomize",
];

pub struct ArgoCd {
    // Declared before `cluster`, which owns their directory, so that they are dropped first.
    servers: Vec<Server>,
    pub cluster: Cluster,
    pub assets: PathBuf,
    pub setup: Setup,
    program: PathBuf,
    pub port: u16,
    repo_port: u16,
    _waker: JoinSet<()>,
}

/// Whether `lo` is the only network interface. The controller's metrics port listens on all of them.
fn is_loopback_only() -> bool {
    let table = std::fs::read_to_string("/proc/net/dev").unwrap_or_default();
    let names = table.lines().filter_map(|line| line.split_once(':'));
    names.map(|(name, _)| name.trim()).eq(["lo"])
}

impl ArgoCd {
    /// Starts everything, or reports the test as skipped.
    pub async fn start() -> Option<Self> {
        Self::start_as(Setup::default()).await
    }

    pub async fn start_as(setup: Setup) -> Option<Self> {
        let assets = assets(&PROGRAMS)?;
        let program = setup.program(&assets)?;
        if !is_loopback_only() {
            unavailable("Argo CD is started only in a network namespace: use .ci/loopback");
            return None;
        }
        let cluster = Cluster::start(&assets).await;
        let cluster = cluster.with_controller_manager().await;
        Some(Self::on(cluster, assets, program, setup).await)
    }

    /// Starts it for the real node, whose network namespace has no route out.
    pub async fn start_for(assets: PathBuf, kubeconfig: &Path) -> Self {
        let cluster = Cluster::existing(&assets, kubeconfig).await;
        let program = assets.join("argocd");
        Self::on(cluster, assets, program, Setup::default()).await
    }

    async fn on(cluster: Cluster, assets: PathBuf, program: PathBuf, setup: Setup) -> Self {
        install(&cluster, setup).await;
        let controller_login = setup.controller_login(&cluster).await;
        let mut argo = Self {
            servers: Vec::new(),
            _waker: wake_controller(cluster.client()),
            cluster,
            assets,
            setup,
            program,
            port: free_port(),
            repo_port: free_port(),
        };
        argo.servers = spawn(&argo, &controller_login);
        argo.wait_until_ready().await;
        argo
    }

    /// Adds the controller for ApplicationSets.
    pub async fn with_application_sets(mut self) -> Self {
        let crd =
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/applicationsets.argoproj.io";
        let status = json!([{"op": "add", "path": "/spec/versions/0/subresources", "value": {"status": {}}}]);
        self.cluster
            .request("PATCH", crd, "application/json-patch+json", &status)
            .await
            .unwrap();
        let folder = self.cluster.folder.path();
        let mut command = Command::new(&self.program);
        command
            .arg(format!("--namespace={NAMESPACE}"))
            .arg(format!("--argocd-repo-server=127.0.0.1:{}", self.repo_port))
            .args(
                ["metrics", "probe", "webhook"]
                    .map(|name| format!("--{name}-addr=127.0.0.1:{}", free_port())),
            )
            .env("ARGOCD_BINARY_NAME", "argocd-applicationset-controller")
            .env("ARGOCD_FAKE_IN_CLUSTER", "true")
            .env("ARGOCD_GPG_ENABLED", "false")
            .env("KUBECONFIG", folder.join("kubeconfig"))
            .env("HOME", folder);
        self.servers.push(Server::spawn(
            &mut command,
            folder.join("applicationset.log"),
        ));
        self
    }

    async fn wait_until_ready(&mut self) {
        let mut servers = std::mem::take(&mut self.servers);
        until("Argo CD", async || {
            servers.iter_mut().for_each(Server::assert_running);
            let certificate = self.secret("argocd-secret", "tls.crt").await?;
            std::fs::write(self.ca_file(), certificate).unwrap();
            let password = self.secret("argocd-initial-admin-secret", "password");
            let credentials = Credentials::Password {
                username: "admin".into(),
                password: password.await?.into(),
            };
            let token = token(&self.settings_with(credentials)).await?;
            std::fs::write(self.token_file(), token.expose_secret()).unwrap();
            // The program refuses a token that others can read.
            std::fs::set_permissions(self.token_file(), PermissionsExt::from_mode(0o600)).unwrap();
            Ok(())
        })
        .await;
        self.servers = servers;
    }

    async fn secret(&self, name: &str, key: &str) -> Result<String, String> {
        let secret = self.get(&format!("{CORE}/secrets/{name}")).await;
        let value = secret
            .as_ref()
            .and_then(|found| found["data"][key].as_str());
        let value = value.ok_or_else(|| format!("no {key} in {name}"))?;
        Ok(String::from_utf8(STANDARD.decode(value).unwrap()).unwrap())
    }

    pub fn ca_file(&self) -> PathBuf {
        self.cluster.folder.path().join("argocd.crt")
    }

    pub fn token_file(&self) -> PathBuf {
        self.cluster.folder.path().join("argocd.token")
    }

    /// Returns the table of the configuration that gives the program the administrator's account.
    pub fn account(&self) -> String {
        let (url, token, ca) = (self.settings().url, self.token_file(), self.ca_file());
        format!(
            "[[argocd]]\nname = \"real\"\nurl = \"{url}\"\ntoken = {{ file = {token:?} }}\nca-file = {ca:?}\n"
        )
    }

    /// Returns the administrator's settings.
    pub fn settings(&self) -> ArgoSettings {
        let token = std::fs::read_to_string(self.token_file()).unwrap();
        self.settings_with(Credentials::Token(token.into()))
    }

    /// Returns settings for the account `dev`, which may sync but not override.
    pub async fn user_without_override(&self) -> ArgoSettings {
        // A local account needs a bcrypt password hash, so reuse the administrator's.
        let hash = self
            .secret("argocd-secret", "admin.password")
            .await
            .unwrap();
        let patch = json!({"stringData": {"accounts.dev.password": hash}});
        self.patch(&format!("{CORE}/secrets/argocd-secret"), patch)
            .await;
        let password = self.secret("argocd-initial-admin-secret", "password").await;
        let settings = self.settings_with(Credentials::Password {
            username: "dev".into(),
            password: password.unwrap().into(),
        });
        until("the login", async || token(&settings).await).await;
        settings
    }

    fn settings_with(&self, credentials: Credentials) -> ArgoSettings {
        ArgoSettings {
            name: "real".into(),
            // The certificate lists no IP address.
            url: format!("https://localhost:{}", self.port),
            credentials,
            session: Session::default(),
            timeout: Default::default(),
            ca_file: Some(self.ca_file()),
            fingerprint: None,
            relist: ArgoSettings::RELIST,
        }
    }

    /// Creates an Application, and waits until the controller has compared it with the cluster.
    ///
    /// The controller first reads the cluster for its first Application, and gives the API server 32
    /// seconds to build the OpenAPI document. After a failure, only another comparison makes it try again.
    pub async fn create_application(&self, application: Value) {
        let created = self.cluster.create(APPS, application).await;
        let path = format!("{APPS}/{}", created["metadata"]["name"].as_str().unwrap());
        until("the first comparison", async || {
            let app = self.get(&path).await.unwrap();
            let status = &app["status"];
            let sync = &status["sync"]["status"];
            if sync == "Unknown" && app["metadata"]["annotations"][REFRESH].is_null() {
                let refresh = json!({"metadata": {"annotations": {REFRESH: "normal"}}});
                self.patch(&path, refresh).await;
            }
            let is_compared = sync == "Synced" || sync == "OutOfSync";
            is_compared.then_some(()).ok_or_else(|| status.to_string())
        })
        .await;
    }

    /// Returns an object from the cluster, or `None` if it does not exist.
    pub async fn get(&self, path: &str) -> Option<Value> {
        let json = "application/json";
        match self.cluster.request("GET", path, json, &Value::Null).await {
            Ok(object) => Some(object),
            Err(err) if err.contains("not found") => None,
            Err(err) => panic!("{path}: {err}"),
        }
    }

    pub async fn patch(&self, path: &str, patch: Value) {
        let merge = "application/merge-patch+json";
        let patched = self.cluster.request("PATCH", path, merge, &patch).await;
        patched.unwrap_or_else(|err| panic!("{path}: {err}"));
    }
}

/// Creates what Argo CD needs in the cluster.
async fn install(cluster: &Cluster, setup: Setup) {
    for kind in ["Application", "AppProject", "ApplicationSet"] {
        cluster.define("argoproj.io", "v1alpha1", kind).await;
    }
    let namespace = json!({"metadata": {"name": NAMESPACE}});
    cluster.create("/api/v1/namespaces", namespace).await;
    let labels = json!({"app.kubernetes.io/part-of": "argocd"});
    let policy = "p, dev, applications, get, */*, allow\np, dev, applications, sync, */*, allow";
    for (plural, name, data) in [
        ("configmaps", "argocd-cm", setup.settings()),
        (
            "configmaps",
            "argocd-rbac-cm",
            json!({"policy.csv": policy}),
        ),
        ("secrets", "argocd-secret", json!({})),
    ] {
        let object = json!({"metadata": {"name": name, "labels": labels}, "data": data});
        cluster.create(&format!("{CORE}/{plural}"), object).await;
    }
    let spec = json!({
        "sourceRepos": ["*"],
        "destinations": [{"server": "*", "namespace": "*"}],
        "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
    });
    let project = json!({
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "AppProject",
        "metadata": {"name": "default"},
        "spec": spec,
    });
    let projects = APPS.replace("/applications", "/appprojects");
    cluster.create(&projects, project).await;
}

fn spawn(argo: &ArgoCd, controller_login: &Path) -> Vec<Server> {
    let (assets, folder) = (&argo.assets, argo.cluster.folder.path());
    let (port, repo) = (argo.port, argo.repo_port);
    let redis = free_port();
    let path = std::env::var("PATH").unwrap_or_default();
    let component = |name: &str, arguments: String| {
        let login = match name {
            "argocd-application-controller" => controller_login.into(),
            _ => folder.join("kubeconfig"),
        };
        let mut command = Command::new(&argo.program);
        command
            .args(arguments.split(' '))
            .arg(format!("--redis=127.0.0.1:{redis}"))
            .arg(format!("--metrics-port={}", free_port()))
            .env("ARGOCD_BINARY_NAME", name)
            .env("ARGOCD_FAKE_IN_CLUSTER", "true")
            // Logins are retried until the account exists.
            .env("ARGOCD_SESSION_FAILURE_MAX_FAIL_COUNT", "100000")
            .env("ARGOCD_GPG_ENABLED", "false")
            .env("KUBECONFIG", login)
            .env("HOME", folder)
            .env("TMPDIR", folder)
            .env("PATH", format!("{path}:{}", assets.display()));
        Server::spawn(&mut command, folder.join(format!("{name}.log")))
    };
    let listen = "--address=127.0.0.1 --metrics-address=127.0.0.1";
    let client = format!("--namespace={NAMESPACE} --repo-server=127.0.0.1:{repo}");
    // Nothing listens on this address. It replaces defaults that name other hosts.
    let unused = "127.0.0.1:1";
    // No periodic comparison during a test: only a refresh makes Argo CD see a commit.
    let resync = "--app-resync=3600 --app-resync-jitter=0";
    vec![
        Server::spawn(
            Command::new(assets.join("redis-server"))
                .args(["--bind", "127.0.0.1", "--save", ""])
                .args(["--port", &redis.to_string()]),
            folder.join("redis.log"),
        ),
        component("argocd-repo-server", format!("{listen} --port={repo}")),
        component(
            "argocd-server",
            format!("{client} {listen} --port={port} --dex-server=http://{unused}"),
        ),
        component(
            "argocd-application-controller",
            format!("{client} {resync} --commit-server={unused}"),
        ),
    ]
}

async fn token(settings: &ArgoSettings) -> Result<secrecy::SecretString, String> {
    let token = argocd::session_token(settings).await;
    token.map_err(|err| err.to_string())
}
