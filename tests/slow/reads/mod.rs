//! What the program says while a source is slow, stalled, refusing or absent, or changes between two
//! requests.

mod conflicts;
mod dead_connections;
mod idle;
mod matrix;
mod proxmox_alone;
mod proxmox_load;
mod proxy;
mod retries;
mod stale_group;
mod waiting;

use std::{
    ffi::OsString,
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use crate::common::pty::binary;

/// A lab without any incident, so that every answer would be an all-clear.
struct HealthyLab {
    child: Child,
    folder: tempfile::TempDir,
}

impl HealthyLab {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new(binary());
        command.args(["lab", "serve", "--fault", "none", "--dir"]);
        command.arg(folder.path()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.as_mut().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().starts_with("contexts")));
        Self { child, folder }
    }

    /// Sends a request to the lab's control endpoints, and returns the response.
    fn control(&self, method: &str, path: &str) -> String {
        self.request(method, &format!("/lab/{path}"), String::new())
    }

    /// Sends a request to the API server as its administrator. A patch is a merge patch.
    fn request(&self, method: &str, path: &str, body: String) -> String {
        let content_type = match method {
            "PATCH" => "application/merge-patch+json",
            _ => "application/json",
        };
        let kubeconfig = kube::config::Kubeconfig::from_yaml(&self.file("kubeconfig")).unwrap();
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", content_type)
            .body(body.into_bytes())
            .unwrap();
        tokio::runtime::Runtime::new().unwrap().block_on(async {
            let config = kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default())
                .await
                .unwrap();
            kube::Client::try_from(config)
                .unwrap()
                .request_text(request)
                .await
                .unwrap()
        })
    }

    fn file(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap()
    }
}

impl Drop for HealthyLab {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

/// Returns the whole environment of a user whose `config.toml` and tools are in `home`.
fn environment(home: &Path) -> [(&'static str, OsString); 3] {
    [
        ("HOME", home.into()),
        ("PATH", home.into()),
        ("REDBUTTON_CONFIG", home.join("config.toml").into()),
    ]
}

/// Runs the program in `home`, and returns its exit code and all its output.
fn run(home: &Path, line: &str) -> (i32, String) {
    let mut command = Command::new(binary());
    command.args(line.split_whitespace()).current_dir(home);
    let output = command.env_clear().envs(environment(home)).output();
    let output = output.unwrap();
    let text = [output.stdout, output.stderr].concat();
    (
        output.status.code().unwrap(),
        String::from_utf8(text).unwrap(),
    )
}

/// Starts the MCP server in `home`.
fn mcp(home: &Path, options: &[&str]) -> crate::support::mcp::Client {
    let variables = environment(home);
    let variables = variables.each_ref().map(|(name, value)| (*name, &**value));
    crate::support::mcp::Client::with_env(options, &variables)
}
