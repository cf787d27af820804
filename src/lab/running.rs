//! The handle of a running lab: its addresses, its credentials, and controls for tests.

use base64::Engine;
use std::{
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use super::{
    argocd::{self, Account as ArgoAccount, Wear as ArgoWear},
    kube::role,
    monitoring, objects, outage, pve,
    repository::{Remote, RepositoryError},
    scenario::{faults, night},
    state::Lab,
};

/// Keeps `ssh` from connecting: the addresses of the lab's guests may be real ones on the user's network.
const SSH_SECTION: &str = r#"
[ssh]
options = ["-F", "/dev/null", "-o", "ProxyCommand=sh -c 'echo The lab has no SSH server. >&2; exit'"]
"#;

/// A running lab. It stops when this value is dropped.
#[derive(Debug)]
pub struct Running {
    pub(super) lab: Arc<Lab>,
    pub(super) address: SocketAddr,
    pub(super) authority: String,
    /// Address and fingerprint of the Proxmox VE host.
    pub(super) pve: (SocketAddr, String),
    /// Address and fingerprint of Argo CD's API server.
    pub(super) argo: (SocketAddr, String),
    /// Address and fingerprint of Prometheus.
    pub(super) prometheus: (SocketAddr, String),
    /// Address and fingerprint of Alertmanager.
    pub(super) alertmanager: (SocketAddr, String),
    /// The Git repository, if one was requested.
    pub(super) remote: Option<Result<Remote, RepositoryError>>,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.lab.stop.send_replace(true);
    }
}

impl Running {
    /// Returns the address of the Kubernetes API server.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the Git repository or the reason why it could not be created, if one was requested.
    pub(crate) fn repository(&self) -> Option<Result<&Remote, &RepositoryError>> {
        self.remote.as_ref().map(Result::as_ref)
    }

    /// Gives the lab a night behind it, and writes the history of incidents from before that night.
    pub(crate) fn add_night(&self, history: &Path) -> io::Result<()> {
        night::add(&self.lab.world, history)
    }

    /// Returns a kubeconfig with a context for each role.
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
                format!(", namespace: {}", role::OWN_NAMESPACE)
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
        let mut config = format!(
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
        config += SSH_SECTION;
        let token = folder.join("monitoring-token");
        write_private(&token, &monitoring::token(&self.lab))?;
        for (section, (address, fingerprint)) in [
            ("prometheus", &self.prometheus),
            ("alertmanager", &self.alertmanager),
        ] {
            config += &format!(
                "\n[{section}]\n\
                 url = \"https://{address}\"\n\
                 token = {{ file = {token:?} }}\n\
                 fingerprint = \"{fingerprint}\"\n"
            );
        }
        if let Some(Ok(Remote { url, checkout, .. })) = self.repository() {
            config += &format!("\n[[repository]]\nurl = {url:?}\ncheckout = {checkout:?}\n");
        }
        write_private(&folder.join("config.toml"), &config)
    }

    /// Returns the URL of the Proxmox VE host, its certificate fingerprint, and the ID and secret
    /// of a token.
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
    pub fn inject_pve_fault(&self, path: &str) -> bool {
        pve::lock(&self.lab).inject(&path.split('/').collect::<Vec<_>>())
    }

    /// Returns the user name and password for Proxmox VE.
    pub fn pve_login(&self) -> (&'static str, &str) {
        (pve::USER, &self.lab.secret)
    }

    /// Returns the URL of Argo CD's API server, its certificate fingerprint, and a token with
    /// either full or read-only access.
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
    pub fn argocd_token(&self, account: ArgoAccount, wear: ArgoWear) -> String {
        argocd::token(&self.lab.secret, account, wear)
    }

    /// Replaces the current log of a container.
    pub fn set_log(&self, namespace: &str, pod: &str, container: &str, text: &str) {
        self.lab
            .world
            .set_log(namespace, pod, container, false, text);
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
        self.lab.begin_outage(None, kind, lasts);
    }

    /// Turns a fault on or off. Returns whether the fault exists.
    pub fn set_fault(&self, name: &str, on: bool) -> bool {
        faults::set(&self.lab.world, name, on, jiff::Timestamp::now())
    }
}

/// Returns a file that [`Running::write_files`] would overwrite, if no lab has written to `folder`.
pub(crate) fn foreign_file(folder: &Path) -> Option<PathBuf> {
    let has = |name: &str, mark: &str| {
        std::fs::read_to_string(folder.join(name)).is_ok_and(|text| text.contains(mark))
    };
    if has("kubeconfig", "badtoken")
        || has("config.toml", "wow-prox1\"\nurl = \"https://127.0.0.1:")
    {
        return None;
    }
    let written = [
        "kubeconfig",
        "config.toml",
        "pve-token",
        "argocd-token",
        "monitoring-token",
    ];
    let mut paths = written.into_iter().map(|name| folder.join(name));
    paths.find(|path| path.metadata().is_ok_and(|file| file.len() > 0))
}

fn write_private(path: &Path, text: &str) -> io::Result<()> {
    use io::Write;
    let mut options = std::fs::OpenOptions::new();
    options.create(true).write(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)?.write_all(text.as_bytes())
}
