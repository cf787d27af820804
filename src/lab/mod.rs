//! The simulated lab: a real HTTP server on loopback that serves the Kubernetes API for a small
//! simulated cluster with several faults. The rest of the product has no special handling for it.

mod argocd;
mod control;
mod kube;
mod objects;
mod outage;
mod pve;
mod scenario;
mod sim;
mod tls;
mod world;

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Router, extract::State};
use base64::Engine;
use tokio::sync::watch;

pub use argocd::{Account as ArgoAccount, Wear as ArgoWear};
use kube::api;
pub use pve::{Account as PveAccount, Release as PveRelease, Setup as PveSetup};
pub use scenario::faults::FAULTS;
pub use scenario::scale::Scale;
use scenario::{faults, scale};
use sim::controllers;
use world::World;

/// Default delay in seconds before self-heal acts.
const HEAL_AFTER: i64 = 180;

/// Options for starting a lab.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The port to listen on. 0 selects a free port.
    pub port: u16,
    /// Simulates a large cluster instead of the seed lab.
    pub scale: Option<Scale>,
    /// Faults that are active at startup. `None` means all faults of the standard scenario.
    pub faults: Option<Vec<String>>,
    /// The seed for all random choices.
    pub seed: u64,
    /// Seconds until Argo CD's self-heal acts. `None` means three minutes.
    pub heal_after: Option<u32>,
    /// Version and size of the simulated Proxmox VE.
    pub pve: PveSetup,
}

/// The state that the lab's servers share.
#[derive(Debug)]
pub struct Lab {
    world: World,
    /// The suffix of every token. Tokens have the form `ROLE-SECRET`.
    secret: String,
    outage: Mutex<outage::Outage>,
    /// The simulated Proxmox VE host.
    pve: Mutex<pve::Host>,
    /// The outage of the Argo CD server.
    argo_outage: Mutex<outage::Outage>,
    /// The outage of Proxmox VE.
    pve_outage: Mutex<outage::Outage>,
    stop: watch::Sender<bool>,
}

impl Lab {
    /// Resolves when the lab stops.
    async fn stopped(&self) {
        let mut stop = self.stop.subscribe();
        // The sender lives as long as the lab.
        drop(stop.wait_for(|stop| *stop).await);
    }

    /// Returns whether an outage requires open watches to close.
    fn should_close_watches(&self) -> bool {
        outage::closes_watches(self)
    }
}

/// A running lab. It stops when this value is dropped.
#[derive(Debug)]
pub struct Running {
    lab: Arc<Lab>,
    address: SocketAddr,
    authority: String,
    /// Address and fingerprint of the Proxmox VE host.
    pve: (SocketAddr, String),
    /// Address and fingerprint of Argo CD's API server.
    argo: (SocketAddr, String),
}

impl Drop for Running {
    fn drop(&mut self) {
        self.lab.stop.send_replace(true);
    }
}

/// Starts a lab on loopback.
///
/// # Errors
/// Fails if the port cannot be bound or a fault name is unknown.
pub async fn start(options: &Options) -> io::Result<Running> {
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, options.port)).await?;
    let address = listener.local_addr()?;
    let lab = Arc::new(Lab {
        world: World::default(),
        secret: format!("{:016x}", fastrand::u64(..)),
        outage: Mutex::default(),
        pve: Mutex::new(pve::Host::new(options.pve)),
        argo_outage: Mutex::default(),
        pve_outage: Mutex::default(),
        stop: watch::Sender::new(false),
    });
    lab.world
        .git
        .heal_after(options.heal_after.map_or(HEAL_AFTER, i64::from));
    build(&lab.world, options)?;
    let identity = tls::identity(&["h2", "http/1.1"])?;
    let authority = identity.authority.clone();
    let service = Router::new().fallback(handle_kube).with_state(lab.clone());
    let server = tls::Server {
        listener,
        identity,
        idle: None,
        outage: |lab| &lab.outage,
    };
    tokio::spawn(tls::serve(lab.clone(), server, service));
    let service = Router::new().fallback(handle_pve).with_state(lab.clone());
    let pve = start_extra_server(&lab, service, Some(pve::IDLE), |lab| &lab.pve_outage).await?;
    let service = Router::new()
        .fallback(handle_argocd)
        .with_state(lab.clone());
    let argo = start_extra_server(&lab, service, None, |lab| &lab.argo_outage).await?;
    let simulated = lab.clone();
    let scale = options.scale;
    tokio::spawn(async move {
        if let Some(scale) = scale {
            return scale::keep_busy(&simulated, &scale).await;
        }
        let mut ticker = tokio::time::interval(Duration::from_millis(500));
        loop {
            tokio::select! {
                _ = ticker.tick() => controllers::tick(&simulated.world, jiff::Timestamp::now()),
                () = simulated.stopped() => return,
            }
        }
    });
    Ok(Running {
        lab,
        address,
        authority,
        pve,
        argo,
    })
}

/// Starts an additional server. It speaks HTTP/1.1 regardless of what the client offers.
async fn start_extra_server(
    lab: &Arc<Lab>,
    service: Router,
    idle: Option<Duration>,
    outage: fn(&Lab) -> &Mutex<outage::Outage>,
) -> io::Result<(SocketAddr, String)> {
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    let identity = tls::identity(&["http/1.1"])?;
    let fingerprint = identity.fingerprint.clone();
    let server = tls::Server {
        listener,
        identity,
        idle,
        outage,
    };
    tokio::spawn(tls::serve(lab.clone(), server, service));
    Ok((address, fingerprint))
}

fn build(world: &World, options: &Options) -> io::Result<()> {
    match &options.scale {
        Some(scale) => scale::build(world, scale, options.seed),
        None => {
            let wanted: Vec<String> = match &options.faults {
                Some(wanted) => wanted.clone(),
                None => FAULTS.iter().map(|fault| fault.name.to_owned()).collect(),
            };
            if let Some(unknown) = wanted
                .iter()
                .find(|name| !FAULTS.iter().any(|fault| fault.name == *name))
            {
                let known: Vec<&str> = FAULTS.iter().map(|fault| fault.name).collect();
                return Err(io::Error::other(format!(
                    "no fault `{unknown}`: expected one of {}",
                    known.join(", ")
                )));
            }
            scenario::build(world, &wanted);
        }
    }
    Ok(())
}

async fn handle_pve(
    State(lab): State<Arc<Lab>>,
    method: axum::http::Method,
    uri: axum::http::Uri,
    headers: axum::http::HeaderMap,
    body: axum::body::Bytes,
) -> axum::response::Response {
    let response = pve::handle(&lab, (method, uri), headers, body).await;
    close_if_cert_replaced(&lab.pve_outage, response)
}

async fn handle_argocd(
    State(lab): State<Arc<Lab>>,
    method: axum::http::Method,
    uri: axum::http::Uri,
    headers: axum::http::HeaderMap,
    body: axum::body::Bytes,
) -> axum::response::Response {
    let response = argocd::handle(lab.clone(), method, uri, headers, body).await;
    close_if_cert_replaced(&lab.argo_outage, response)
}

/// Closes the connection while the certificate is replaced, because that simulates a server
/// restart.
fn close_if_cert_replaced(
    outage: &Mutex<outage::Outage>,
    mut response: axum::response::Response,
) -> axum::response::Response {
    if outage::is_cert_replaced(outage) {
        let close = axum::http::HeaderValue::from_static("close");
        response
            .headers_mut()
            .insert(axum::http::header::CONNECTION, close);
    }
    response
}

async fn handle_kube(
    State(lab): State<Arc<Lab>>,
    method: axum::http::Method,
    uri: axum::http::Uri,
    headers: axum::http::HeaderMap,
    body: axum::body::Bytes,
) -> axum::response::Response {
    api::handle(lab, method, uri, headers, body).await
}

impl Running {
    /// Returns the address of the Kubernetes API server.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns a kubeconfig with a context for each role.
    #[must_use]
    pub fn kubeconfig(&self) -> String {
        let mut users = String::new();
        let mut contexts = String::new();
        for (name, role) in [
            ("admin", "admin"),
            ("viewer", "viewer"),
            ("nsviewer", "nsviewer"),
            ("norights", "norights"),
            ("badtoken", "nobody"),
        ] {
            let namespace = if name == "nsviewer" {
                format!(", namespace: {}", api::OWN_NAMESPACE)
            } else {
                String::new()
            };
            users.push_str(&format!(
                "- {{name: lab-{name}, user: {{token: {role}-{}}}}}\n",
                self.lab.secret
            ));
            contexts.push_str(&format!(
                "- {{name: {name}, context: {{cluster: lab, user: lab-{name}{namespace}}}}}\n"
            ));
        }
        let authority = base64::engine::general_purpose::STANDARD.encode(&self.authority);
        format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: admin\nclusters:\n- {{name: lab, cluster: {{server: \"https://{}\", certificate-authority-data: {authority}}}}}\nusers:\n{users}contexts:\n{contexts}",
            self.address
        )
    }

    /// Writes `kubeconfig` and `config.toml` into a folder. The files are readable only by their
    /// owner.
    ///
    /// # Errors
    /// Fails if a file cannot be written.
    pub fn write_files(&self, folder: &Path) -> io::Result<()> {
        // The configuration contains file paths and may be read from any working directory.
        let folder = &std::path::absolute(folder)?;
        std::fs::create_dir_all(folder)?;
        write_private(&folder.join("kubeconfig"), &self.kubeconfig())?;
        write_private(&folder.join("pve-token"), &self.lab.secret)?;
        let token = folder.join("pve-token");
        let argo_token = folder.join("argocd-token");
        write_private(
            &argo_token,
            &argocd::token(&self.lab.secret, argocd::Account::Console, ArgoWear::Good),
        )?;
        let (argo_address, argo_fingerprint) = &self.argo;
        let (address, fingerprint) = &self.pve;
        // Actions in the lab are only practice, so they get their own journal and logs.
        let [journal, approved, progress] =
            ["journal", "approved.txt", "PROGRESS.md"].map(|name| folder.join(name));
        let config = format!(
            "profile = \"seed-lab\"\n\
             \n\
             [journal]\n\
             dir = {journal:?}\n\
             approved = {approved:?}\n\
             progress = {progress:?}\n\
             \n\
             [[argocd]]\n\
             name = \"gitops\"\n\
             url = \"https://{argo_address}\"\n\
             token = {{ file = {argo_token:?} }}\n\
             fingerprint = \"{argo_fingerprint}\"\n\
             \n\
             [[proxmox]]\n\
             name = \"wow-prox1\"\n\
             url = \"https://{address}\"\n\
             token-id = \"{}\"\n\
             token = {{ file = {token:?} }}\n\
             fingerprint = \"{fingerprint}\"\n",
            pve::Account::Console.token_id()
        );
        write_private(&folder.join("config.toml"), &config)
    }

    /// Returns the URL of the Proxmox VE host, its certificate fingerprint, and the ID and secret
    /// of a token.
    #[must_use]
    pub fn pve(&self, account: pve::Account) -> (String, &str, &'static str, &str) {
        let (address, fingerprint) = &self.pve;
        (
            format!("https://{address}"),
            fingerprint,
            account.token_id(),
            &self.lab.secret,
        )
    }

    /// Starts a Proxmox VE outage for the given time. A zero duration ends the outage.
    pub fn break_pve(&self, kind: &str, lasts: Duration) {
        outage::begin_at(&self.lab.pve_outage, kind, lasts);
    }

    /// Starts an Argo CD outage for the given time. A zero duration ends the outage.
    pub fn break_argocd(&self, kind: &str, lasts: Duration) {
        outage::begin_at(&self.lab.argo_outage, kind, lasts);
    }

    /// Invalidates all tickets that Proxmox VE has issued.
    pub fn void_pve_tickets(&self) {
        let mut host = self
            .lab
            .pve
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        host.void_tickets();
    }

    /// Injects a fault into Proxmox VE, as `POST /lab/proxmox/PATH` does: `guest/215/io-error`,
    /// `revoke/VM.PowerMgmt`. Returns whether there is such a fault.
    #[must_use]
    pub fn inject_pve_fault(&self, path: &str) -> bool {
        pve::lock(&self.lab).inject(&path.split('/').collect::<Vec<_>>())
    }

    /// Returns the user name and password for Proxmox VE.
    #[must_use]
    pub fn pve_login(&self) -> (&'static str, &str) {
        (pve::USER, &self.lab.secret)
    }

    /// Returns the URL of Argo CD's API server, its certificate fingerprint, and a token with
    /// either full or read-only access.
    #[must_use]
    pub fn argocd(&self, reads_only: bool) -> (String, &str, String) {
        let account = if reads_only {
            ArgoAccount::Viewer
        } else {
            ArgoAccount::Console
        };
        let (address, fingerprint) = &self.argo;
        (
            format!("https://{address}"),
            fingerprint,
            self.argocd_token(account, ArgoWear::Good),
        )
    }

    /// Returns a token for any account, valid or not.
    #[must_use]
    pub fn argocd_token(&self, account: ArgoAccount, wear: ArgoWear) -> String {
        argocd::token(&self.lab.secret, account, wear)
    }

    /// Imports Argo CD objects from another cluster, replacing any that exist. The controller does
    /// not change them.
    pub fn bring_in(&self, objects: &[serde_json::Value]) {
        let world = &self.lab.world;
        for object in objects {
            objects::put(world, object.clone(), jiff::Timestamp::now());
            let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default();
            let kind = object["kind"].as_str().unwrap_or_default();
            world.edit(kind, text("namespace"), text("name"), |stored| {
                let version = stored["metadata"]["resourceVersion"].take();
                *stored = object.clone();
                stored["metadata"]["resourceVersion"] = version;
            });
        }
    }

    /// Denies all syncs in a project. Manual syncs are still allowed if `manual` is set.
    pub fn deny_syncs(&self, project: &str, manual: bool) {
        self.lab.world.git.deny(project, manual);
    }

    /// Makes the application's next sync wait for a hook that never finishes.
    pub fn hold_sync(&self, app: &str) {
        self.lab.world.git.set_hook_stuck(app, true);
    }

    /// Returns the user name and password for Argo CD.
    #[must_use]
    pub fn argocd_login(&self) -> (&str, &str) {
        (argocd::USER, &self.lab.secret)
    }

    /// Stops the lab without waiting for it to shut down.
    pub fn stop(self) {
        drop(self);
    }

    /// Starts an API server outage of the given kind for some seconds.
    pub fn fail(&self, kind: &str, seconds: u32) {
        let lasts = std::time::Duration::from_secs(seconds.into());
        outage::begin(&self.lab, None, kind, lasts);
    }

    /// Turns a fault on or off. Returns whether the fault exists.
    #[must_use]
    pub fn set_fault(&self, name: &str, on: bool) -> bool {
        faults::set(&self.lab.world, name, on, jiff::Timestamp::now())
    }
}

fn write_private(path: &Path, text: &str) -> io::Result<()> {
    use io::Write;
    let mut options = std::fs::OpenOptions::new();
    options.create(true).write(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)?.write_all(text.as_bytes())
}
