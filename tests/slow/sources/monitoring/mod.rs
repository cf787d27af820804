//! Prometheus and Alertmanager as mocks, beside a healthy lab, through the program.

mod console;
mod dumps;
mod failures;
mod logins;

use std::{path::Path, process::Output, sync::Arc};

use redbutton::internal::lab::Running;
use serde_json::Value;

use crate::support::shared_lab;

/// A healthy lab, and a home directory with its kubeconfig.
struct Home {
    _lab: Arc<Running>,
    folder: tempfile::TempDir,
}

impl Home {
    fn new() -> Self {
        let lab = shared_lab::without_faults();
        let folder = tempfile::tempdir().unwrap();
        lab.write_files(folder.path()).unwrap();
        std::fs::create_dir(folder.path().join("redbutton")).unwrap();
        Self { _lab: lab, folder }
    }

    fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Writes a configuration with the bodies of the two sections.
    fn configure(&self, prometheus: &str, alertmanager: &str) {
        let text = format!("[prometheus]\n{prometheus}\n[alertmanager]\n{alertmanager}\n");
        std::fs::write(self.path().join("redbutton/config.toml"), text).unwrap();
    }

    async fn run(&self, arguments: &[&str]) -> Output {
        let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"));
        for name in ["HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"] {
            command.env(name, self.path());
        }
        command.env("KUBECONFIG", self.path().join("kubeconfig"));
        command
            .env("SECRET", "madeup")
            .env_remove("REDBUTTON_CONFIG");
        command.args(arguments).output().await.unwrap()
    }

    /// Returns the JSON report and the exit code.
    async fn report(&self, options: &[&str]) -> (Value, i32) {
        let output = self
            .run(&[options, &["report", "-o", "json"]].concat())
            .await;
        let report = serde_json::from_slice(&output.stdout);
        let report = report.unwrap_or_else(|err| panic!("{err}: {output:?}"));
        (report, output.status.code().unwrap())
    }
}

const OFF: &str = "enabled = false";

fn url(address: &str) -> String {
    format!("url = '{address}'\n")
}
