//! Runs credential plugins (`exec` in a kubeconfig) without giving them access to the terminal.

use std::{
    process::{ExitStatus, Stdio},
    time::Duration,
};

use base64::{Engine, engine::general_purpose::STANDARD};
use jiff::Timestamp;
use kube::config::{AuthInfo, Cluster, ExecAuthCluster, ExecConfig, KubeconfigError};
use serde::Deserialize;
use serde_json::json;
use tokio::process::Command;

/// Plugin timeout. A plugin may open a browser and wait for the user to log in.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Maximum number of characters of a plugin's stderr to show.
const MAX_STDERR_CHARS: usize = 300;
const INVALID_OUTPUT: &str = "its output is not an ExecCredential";
const NO_CREDENTIALS: &str = "it returned neither a token nor a certificate";

/// The reason why a plugin provided no credentials.
#[derive(Debug, thiserror::Error)]
pub(super) enum PluginError {
    #[error("no command is configured")]
    NoCommand,
    #[error(transparent)]
    ClusterInfo(Box<KubeconfigError>),
    #[error("cannot be started: {source}. {hint}")]
    Spawn {
        source: std::io::Error,
        hint: String,
    },
    #[error("timed out after {} s", TIMEOUT.as_secs())]
    TimedOut,
    #[error("{status}: {stderr}")]
    Failed { status: ExitStatus, stderr: String },
    /// The parser's error is dropped, because it may quote a token.
    #[error("{INVALID_OUTPUT}. {stderr}")]
    InvalidOutput { stderr: String },
    #[error("{NO_CREDENTIALS}. {stderr}")]
    NoCredentials { stderr: String },
}

impl PluginError {
    /// Describes the error without the plugin's stderr, which may contain a login code.
    pub(super) fn without_output(&self) -> String {
        match self {
            Self::Failed { status, .. } => status.to_string(),
            Self::InvalidOutput { .. } => INVALID_OUTPUT.into(),
            Self::NoCredentials { .. } => NO_CREDENTIALS.into(),
            Self::NoCommand | Self::ClusterInfo(_) | Self::Spawn { .. } | Self::TimedOut => {
                self.to_string()
            }
        }
    }
}

#[derive(Deserialize)]
struct Credential {
    status: Option<Status>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<Timestamp>,
}

/// Runs the user's plugin and replaces it with the credentials that it returns. Returns their
/// expiry time.
pub(super) async fn resolve(
    user: &mut AuthInfo,
    cluster: &Cluster,
) -> Result<Option<Timestamp>, PluginError> {
    if user.token.is_some() {
        return Ok(None);
    }
    let Some(exec) = user.exec.take() else {
        return Ok(None);
    };
    let status = run(&exec, cluster).await?;
    user.token = status.token.map(Into::into);
    if let (Some(certificate), Some(key)) = (status.client_certificate_data, status.client_key_data)
    {
        user.client_certificate_data = Some(STANDARD.encode(certificate));
        user.client_key_data = Some(STANDARD.encode(key).into());
    }
    Ok(status.expiration_timestamp)
}

async fn run(exec: &ExecConfig, cluster: &Cluster) -> Result<Status, PluginError> {
    let mut command = command(exec, cluster)?;
    let hint = exec.install_hint.as_deref().unwrap_or_default();
    let result = tokio::time::timeout(TIMEOUT, command.output()).await;
    let output = result
        .map_err(|_| PluginError::TimedOut)?
        .map_err(|source| PluginError::Spawn {
            source,
            hint: hint.to_owned(),
        })?;
    // Stdout may contain a token, so only stderr is included in errors.
    let stderr = String::from_utf8_lossy(&output.stderr);
    let stderr: String = stderr.split_whitespace().collect::<Vec<_>>().join(" ");
    let stderr: String = stderr.chars().take(MAX_STDERR_CHARS).collect();
    if !output.status.success() {
        return Err(PluginError::Failed {
            status: output.status,
            stderr,
        });
    }
    let stdout = String::from_utf8_lossy(&output.stdout);
    let Ok(credential) = crate::yaml::from_str::<Credential>(&stdout) else {
        return Err(PluginError::InvalidOutput { stderr });
    };
    credential
        .status
        .filter(|status| status.token.is_some() || status.client_certificate_data.is_some())
        .ok_or(PluginError::NoCredentials { stderr })
}

fn command(exec: &ExecConfig, cluster: &Cluster) -> Result<Command, PluginError> {
    let program = exec.command.as_deref().ok_or(PluginError::NoCommand)?;
    let mut spec = json!({"interactive": false});
    if exec.provide_cluster_info {
        let cluster_info = ExecAuthCluster::try_from(cluster)
            .map_err(|err| PluginError::ClusterInfo(err.into()))?;
        spec["cluster"] = json!(cluster_info);
    }
    let exec_info = json!({"apiVersion": exec.api_version, "kind": "ExecCredential", "spec": spec});
    let mut command = Command::new(program);
    command
        .args(exec.args.iter().flatten())
        .env("KUBERNETES_EXEC_INFO", exec_info.to_string())
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true);
    for pair in exec.env.iter().flatten() {
        if let (Some(name), Some(value)) = (pair.get("name"), pair.get("value")) {
            command.env(name, value);
        }
    }
    // In its own process group, the plugin cannot read key presses meant for the UI.
    #[cfg(unix)]
    command.process_group(0);
    Ok(command)
}
