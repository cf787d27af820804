//! Starts Debian's Prometheus and Alertmanager on loopback.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use serde_json::Value;

use crate::real::cluster::{Server, free_port, unavailable, until};

/// The programs, as found on `PATH`.
pub struct Programs {
    prometheus: PathBuf,
    alertmanager: PathBuf,
    promtool: PathBuf,
}

/// A server that is ready.
pub struct Running {
    _server: Server,
    /// The host and port.
    pub address: String,
    /// The address with its scheme and path prefix.
    pub url: String,
}

fn find(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path)
        .map(|folder| folder.join(name))
        .find(|file| file.is_file());
    if found.is_none() {
        unavailable(&format!("{name} is not on PATH"));
    }
    found
}

impl Programs {
    /// Finds the programs, or reports the test as skipped.
    pub fn find() -> Option<Self> {
        Some(Self {
            prometheus: find("prometheus")?,
            alertmanager: find("prometheus-alertmanager")?,
            promtool: find("promtool")?,
        })
    }

    /// Stores samples in the OpenMetrics format for the Prometheus that is started in `folder`.
    pub fn backfill(&self, folder: &Path, samples: &str) {
        let file = folder.join("samples.txt");
        fs::write(&file, samples).unwrap();
        let output = Command::new(&self.promtool)
            .args([
                "tsdb",
                "create-blocks-from",
                "--max-block-duration=240h",
                "openmetrics",
            ])
            .args([file, folder.join("prometheus")])
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    /// Starts Prometheus below a path prefix.
    pub async fn prometheus(&self, folder: &Path, config: &Value) -> Running {
        let mut command = Command::new(&self.prometheus);
        command
            .arg("--storage.tsdb.path")
            .arg(folder.join("prometheus"));
        command.arg("--storage.tsdb.retention.time=100d");
        command.arg("--rules.alert.resend-delay=1s");
        start(command, folder, "prometheus", config).await
    }

    /// Starts Alertmanager below a path prefix, without its cluster listener.
    pub async fn alertmanager(&self, folder: &Path, config: &Value) -> Running {
        let mut command = Command::new(&self.alertmanager);
        // .ci/debian-servers makes the path of its templates relative to this directory
        command.current_dir(self.alertmanager.parent().unwrap());
        command
            .arg("--storage.path")
            .arg(folder.join("alertmanager"));
        command.arg("--cluster.listen-address=");
        start(command, folder, "alertmanager", config).await
    }
}

async fn start(mut command: Command, folder: &Path, name: &str, config: &Value) -> Running {
    let address = format!("127.0.0.1:{}", free_port());
    let url = format!("http://{address}/{name}");
    let file = folder.join(format!("{name}.yaml"));
    fs::write(&file, config.to_string()).unwrap();
    command.arg("--config.file").arg(file);
    command.args(["--web.listen-address", &address, "--web.external-url", &url]);
    let mut server = Server::spawn(&mut command, folder.join(format!("{name}.log")));
    until(name, async || {
        server.assert_running();
        let response = http().get(format!("{url}/-/ready")).send().await;
        let response = response.and_then(reqwest::Response::error_for_status);
        response.map_err(|err| err.to_string())
    })
    .await;
    Running {
        _server: server,
        address,
        url,
    }
}

/// Returns a client for plain HTTP.
pub fn http() -> reqwest::Client {
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let tls = rustls::ClientConfig::builder_with_provider(provider.into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(rustls::RootCertStore::empty())
        .with_no_client_auth();
    let builder = reqwest::Client::builder().tls_backend_preconfigured(tls);
    builder.no_proxy().build().unwrap()
}
