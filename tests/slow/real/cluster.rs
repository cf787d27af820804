//! A real control plane on loopback, for as long as a test runs: etcd and kube-apiserver, and on
//! request kube-controller-manager and kube-scheduler.

use std::{
    collections::BTreeSet,
    net::TcpListener,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::Mutex,
    time::{Duration, Instant},
};

use kube::config::{KubeConfigOptions, Kubeconfig};
use redbutton::internal::sources::kube::KubeSettings;
use serde_json::{Value, json};

use crate::common::skip::skip;

const TIMEOUT: Duration = Duration::from_secs(180);
const JSON: &str = "application/json";

/// User names, from which the tokens are derived. The server does not know the last user's token.
pub const USERS: [&str; 5] = ["admin", "reader", "nsuser", "nobody", "bad"];

/// A server process, killed when dropped.
pub struct Server {
    process: Child,
    log: PathBuf,
}

impl Server {
    /// Starts a command with its output in the file `log`.
    pub fn spawn(command: &mut Command, log: PathBuf) -> Self {
        let file = std::fs::File::create(&log).unwrap();
        let process = command
            .stdin(Stdio::null())
            .stdout(file.try_clone().unwrap())
            .stderr(file)
            .spawn()
            .unwrap_or_else(|err| panic!("{}: {err}", command.get_program().display()));
        Self { process, log }
    }

    /// Fails the test with the server's log if the process has ended.
    pub fn assert_running(&mut self) {
        if let Some(status) = self.process.try_wait().unwrap() {
            let log = std::fs::read_to_string(&self.log).unwrap_or_default();
            panic!("{}: ended with {status}\n{log}", self.log.display());
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.process.kill().ok();
        self.process.wait().ok();
    }
}

pub struct Cluster {
    // Declared before `folder`, so that the servers stop before their files are removed.
    servers: Vec<Server>,
    pub folder: tempfile::TempDir,
    assets: PathBuf,
    client: kube::Client,
}

/// The folder that `KUBEBUILDER_ASSETS` names, if it has etcd, kube-apiserver and `programs`.
/// Otherwise see [`unavailable`].
pub fn assets(programs: &[&str]) -> Option<PathBuf> {
    let folder = std::env::var_os("KUBEBUILDER_ASSETS").map(PathBuf::from);
    let needed = ["etcd", "kube-apiserver"].iter().chain(programs).copied();
    let missing: Vec<_> = needed
        .filter(|name| !folder.as_ref().is_some_and(|dir| dir.join(name).is_file()))
        .collect();
    if missing.is_empty() {
        return folder;
    }
    let missing = missing.join(", ");
    unavailable(&format!(
        "KUBEBUILDER_ASSETS names no folder with {missing}"
    ));
    None
}

/// Reports the test as skipped, or fails it if `REDBUTTON_REQUIRE_SERVERS=1`.
pub fn unavailable(reason: &str) {
    let required = std::env::var_os("REDBUTTON_REQUIRE_SERVERS").is_some_and(|value| value == "1");
    assert!(!required, "REDBUTTON_REQUIRE_SERVERS is set, but {reason}");
    skip(reason);
}

/// Returns a port that no other test gets. The system may offer one again until its server has started.
pub fn free_port() -> u16 {
    static TAKEN: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        if TAKEN.lock().unwrap().insert(port) {
            return port;
        }
    }
}

fn spawn(assets: &Path, program: &str, arguments: &[String], folder: &Path) -> Server {
    let log = folder.join(format!("{program}.log"));
    Server::spawn(Command::new(assets.join(program)).args(arguments), log)
}

fn kubeconfig(folder: &Path, port: u16) -> String {
    let ca = folder.join("certs/apiserver.crt");
    let mut text = format!(
        "apiVersion: v1\nkind: Config\ncurrent-context: admin\nclusters:\n- name: real\n  cluster:\n    server: https://127.0.0.1:{port}\n    certificate-authority: {}\nusers:\n",
        ca.display()
    );
    for user in USERS {
        text += &format!("- name: {user}\n  user:\n    token: {user}-token\n");
    }
    text += "contexts:\n";
    for user in USERS {
        let namespace = if user == "nsuser" { "media" } else { "default" };
        text += &format!(
            "- name: {user}\n  context:\n    cluster: real\n    user: {user}\n    namespace: {namespace}\n"
        );
    }
    text
}

impl Cluster {
    pub async fn start(assets: &Path) -> Self {
        Self::start_with(assets, &[]).await
    }

    /// Gives the API server further arguments.
    pub async fn start_with(assets: &Path, extra_args: &[String]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let dir = folder.path().to_owned();
        let path_of = |name: &str| dir.join(name).display().to_string();
        let client_port = free_port();
        let peer_port = free_port();
        let port = free_port();
        let etcd = format!("http://127.0.0.1:{client_port}");
        let peer = format!("http://127.0.0.1:{peer_port}");
        let key = rcgen::KeyPair::generate().unwrap();
        std::fs::write(dir.join("sa.key"), key.serialize_pem()).unwrap();
        std::fs::write(dir.join("sa.pub"), key.public_key_pem()).unwrap();
        let mut authority = rcgen::CertificateParams::default();
        authority.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        std::fs::write(
            dir.join("clients.crt"),
            authority.self_signed(&key).unwrap().pem(),
        )
        .unwrap();
        let tokens: String = USERS[..4]
            .iter()
            .map(|user| {
                let group = if *user == "admin" {
                    "\"system:masters\""
                } else {
                    "\"lab\""
                };
                format!("{user}-token,{user},{user},{group}\n")
            })
            .collect();
        std::fs::write(dir.join("tokens.csv"), tokens).unwrap();
        let mut servers = vec![spawn(
            assets,
            "etcd",
            &[
                format!("--data-dir={}", path_of("etcd")),
                format!("--listen-client-urls={etcd}"),
                format!("--advertise-client-urls={etcd}"),
                format!("--listen-peer-urls={peer}"),
                format!("--initial-advertise-peer-urls={peer}"),
                format!("--initial-cluster=default={peer}"),
                "--unsafe-no-fsync=true".into(),
            ],
            &dir,
        )];
        let arguments = [
            format!("--etcd-servers={etcd}"),
            "--bind-address=127.0.0.1".into(),
            // Otherwise the server looks for a default route, which the host may not have.
            "--advertise-address=127.0.0.1".into(),
            "--endpoint-reconciler-type=none".into(),
            format!("--secure-port={port}"),
            format!("--cert-dir={}", path_of("certs")),
            "--authorization-mode=RBAC".into(),
            format!("--client-ca-file={}", path_of("clients.crt")),
            format!("--token-auth-file={}", path_of("tokens.csv")),
            format!("--service-account-key-file={}", path_of("sa.pub")),
            format!("--service-account-signing-key-file={}", path_of("sa.key")),
            "--service-account-issuer=https://127.0.0.1".into(),
            "--service-cluster-ip-range=10.0.0.0/24".into(),
            "--allow-privileged=true".into(),
            "--disable-admission-plugins=ServiceAccount".into(),
        ];
        let arguments = [&arguments, extra_args].concat();
        servers.push(spawn(assets, "kube-apiserver", &arguments, &dir));
        std::fs::write(dir.join("kubeconfig"), kubeconfig(&dir, port)).unwrap();
        let client = ready(&dir, &mut servers).await;
        Self {
            servers,
            folder,
            assets: assets.to_owned(),
            client,
        }
    }

    /// Connects to a cluster that is already running.
    pub async fn existing(assets: &Path, kubeconfig: &Path) -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::copy(kubeconfig, folder.path().join("kubeconfig")).unwrap();
        let client = ready(folder.path(), &mut []).await;
        Self {
            servers: Vec::new(),
            folder,
            assets: assets.to_owned(),
            client,
        }
    }

    /// Adds kube-scheduler with its default profile. It deletes the victims of a preemption before it
    /// nominates a node, so that a test that sees the nomination sees its effects too.
    pub async fn with_scheduler(self) -> Self {
        let arguments = ["--feature-gates=SchedulerAsyncPreemption=false".into()];
        self.with_component("kube-scheduler", &arguments).await
    }

    /// Adds kube-controller-manager. No kubelet reports here, so the controllers that would mark nodes
    /// NotReady and evict their pods are off. Nodes keep the `not-ready` taint that they are created with.
    pub async fn with_controller_manager(self) -> Self {
        let key = self.folder.path().join("sa.key");
        let arguments = [
            "--controllers=*,-node-lifecycle-controller,-taint-eviction-controller".into(),
            format!("--service-account-private-key-file={}", key.display()),
        ];
        self.with_component("kube-controller-manager", &arguments)
            .await
    }

    /// Starts a component that opens no port, and waits until it holds its leader lease.
    async fn with_component(mut self, program: &str, extra_args: &[String]) -> Self {
        let folder = self.folder.path();
        let mut arguments = vec![
            format!("--kubeconfig={}", folder.join("kubeconfig").display()),
            "--secure-port=0".into(),
            "--kube-api-qps=300".into(),
            "--kube-api-burst=600".into(),
            // Keep the lease even on a busy host.
            "--leader-elect-lease-duration=600s".into(),
            "--leader-elect-renew-deadline=500s".into(),
        ];
        arguments.extend_from_slice(extra_args);
        let mut server = spawn(&self.assets, program, &arguments, folder);
        let lease = format!("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{program}");
        until(program, async || {
            server.assert_running();
            self.request("GET", &lease, JSON, &Value::Null).await
        })
        .await;
        self.servers.push(server);
        self
    }

    /// Returns the connection settings for a user.
    pub fn settings(&self, user: &str) -> KubeSettings {
        KubeSettings {
            kubeconfig: Some(self.folder.path().join("kubeconfig")),
            context: Some(user.into()),
            ..KubeSettings::default()
        }
    }

    /// Returns the admin's client.
    pub fn client(&self) -> kube::Client {
        self.client.clone()
    }

    /// Sends a request as admin. Returns the response, or the error's code and message.
    pub async fn request(
        &self,
        method: &str,
        path: &str,
        content: &str,
        body: &Value,
    ) -> Result<Value, String> {
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", content)
            .body(if body.is_null() {
                Vec::new()
            } else {
                serde_json::to_vec(body).unwrap()
            })
            .unwrap();
        self.client
            .request::<Value>(request)
            .await
            .map_err(|err| err.to_string())
    }

    /// Creates an object.
    pub async fn create(&self, path: &str, body: Value) -> Value {
        self.request("POST", path, JSON, &body)
            .await
            .unwrap_or_else(|err| panic!("{path}: {err}"))
    }

    /// Waits until a user may list pods in `namespace`, or cluster-wide if it is empty. A new
    /// binding takes effect only once the authorizer has observed it.
    pub async fn wait_for_list_permission(&self, user: &str, namespace: &str) {
        let review = json!({"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": {"user": user, "resourceAttributes": {"verb": "list", "resource": "pods", "namespace": namespace}}});
        let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        until(user, async || {
            let response = self.request("POST", path, JSON, &review).await?;
            let allowed = response["status"]["allowed"] == true;
            allowed.then_some(()).ok_or_else(|| response.to_string())
        })
        .await;
    }

    /// Creates a CRD and waits until the server serves it.
    pub async fn define(&self, group: &str, version: &str, kind: &str) {
        let singular = kind.to_lowercase();
        let plural = format!("{singular}s");
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        self.create(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
            json!({"metadata": {"name": format!("{plural}.{group}")}, "spec": {"group": group, "scope": "Namespaced", "names": {"plural": plural, "singular": singular, "kind": kind, "listKind": format!("{kind}List")}, "versions": [{"name": version, "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}]}}),
        )
        .await;
        let groups = format!("/apis/{group}/{version}");
        let list = format!("{groups}/{plural}");
        until(kind, async || {
            self.request("GET", &list, JSON, &Value::Null).await?;
            let found = self.request("GET", &groups, JSON, &Value::Null).await?;
            let named = found["resources"].as_array().is_some_and(|all| {
                all.iter()
                    .any(|resource| resource["name"] == plural.as_str())
            });
            named.then_some(()).ok_or_else(|| found.to_string())
        })
        .await;
    }
}

/// Polls until `poll` succeeds. Panics with its last error after the timeout.
pub async fn until<T>(description: &str, mut poll: impl AsyncFnMut() -> Result<T, String>) -> T {
    let deadline = Instant::now() + TIMEOUT;
    let mut interval = tokio::time::interval(Duration::from_millis(50));
    loop {
        interval.tick().await;
        match poll().await {
            Ok(value) => return value,
            Err(err) => assert!(Instant::now() < deadline, "{description}: {err}"),
        }
    }
}

async fn client(folder: &Path) -> Result<kube::Client, Box<dyn std::error::Error>> {
    let file = Kubeconfig::read_from(folder.join("kubeconfig"))?;
    let config = kube::Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await?;
    Ok(kube::Client::try_from(config)?)
}

/// Returns a client once the server is ready. Fails at once if a server process exits first.
async fn ready(folder: &Path, servers: &mut [Server]) -> kube::Client {
    until("not ready", async || {
        servers.iter_mut().for_each(Server::assert_running);
        // The server writes its certificate at startup.
        let client = client(folder).await.map_err(|err| err.to_string())?;
        let request = http::Request::get("/readyz").body(Vec::new()).unwrap();
        let response = client.request_text(request).await;
        response.map_err(|err| err.to_string())?;
        Ok(client)
    })
    .await
}
