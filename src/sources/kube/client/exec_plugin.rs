//! Runs credential plugins (`exec` in a kubeconfig) without giving them access to the terminal.

use std::{process::Stdio, time::Duration};

use base64::{Engine, engine::general_purpose::STANDARD};
use jiff::Timestamp;
use kube::config::{AuthInfo, Cluster, ExecAuthCluster, ExecConfig};
use serde::Deserialize;
use serde_json::json;
use tokio::process::Command;

/// Plugin timeout. A plugin may open a browser and wait for the user to log in.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Maximum number of characters of a plugin's stderr to show.
const MAX_STDERR_CHARS: usize = 300;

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
) -> Result<Option<Timestamp>, String> {
    if user.token.is_some() {
        return Ok(None);
    }
    let Some(exec) = user.exec.take() else {
        return Ok(None);
    };
    let name = exec.command.clone().unwrap_or_default();
    let status = run(&exec, cluster)
        .await
        .map_err(|err| format!("credential plugin {name}: {err}"))?;
    user.token = status.token.map(Into::into);
    if let (Some(certificate), Some(key)) = (status.client_certificate_data, status.client_key_data)
    {
        user.client_certificate_data = Some(STANDARD.encode(certificate));
        user.client_key_data = Some(STANDARD.encode(key).into());
    }
    Ok(status.expiration_timestamp)
}

async fn run(exec: &ExecConfig, cluster: &Cluster) -> Result<Status, String> {
    let mut command = command(exec, cluster)?;
    let hint = exec.install_hint.as_deref().unwrap_or_default();
    let result = tokio::time::timeout(TIMEOUT, command.output()).await;
    let output = result
        .map_err(|_| format!("timed out after {} s", TIMEOUT.as_secs()))?
        .map_err(|err| format!("cannot be started: {err}. {hint}"))?;
    // Stdout may contain a token, so only stderr is included in errors.
    let stderr = String::from_utf8_lossy(&output.stderr);
    let stderr: String = stderr.split_whitespace().collect::<Vec<_>>().join(" ");
    let stderr: String = stderr.chars().take(MAX_STDERR_CHARS).collect();
    if !output.status.success() {
        return Err(format!("{}: {stderr}", output.status));
    }
    let credential: Credential = crate::yaml::from_str(&String::from_utf8_lossy(&output.stdout))
        .map_err(|_| format!("its output is not an ExecCredential. {stderr}"))?;
    credential
        .status
        .filter(|status| status.token.is_some() || status.client_certificate_data.is_some())
        .ok_or_else(|| format!("it returned neither a token nor a certificate. {stderr}"))
}

fn command(exec: &ExecConfig, cluster: &Cluster) -> Result<Command, String> {
    let program = exec.command.as_deref().ok_or("no command is configured")?;
    let mut spec = json!({"interactive": false});
    if exec.provide_cluster_info {
        let cluster_info = ExecAuthCluster::try_from(cluster).map_err(|err| err.to_string())?;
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
