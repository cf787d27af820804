//! Runs credential plugins (`exec` in a kubeconfig): in the background, on the standard streams of
//! a subcommand, or in the terminal that the console lends.

use std::{
    io::{self, IsTerminal, Write},
    process::{ExitStatus, Stdio},
    time::Duration,
};

use base64::{Engine, engine::general_purpose::STANDARD};
use jiff::Timestamp;
use kube::config::{
    AuthInfo, Cluster, ExecAuthCluster, ExecConfig, ExecInteractiveMode, KubeconfigError,
};
use rustix::process::{Pid, Signal, kill_process_group};
use serde::Deserialize;
use serde_json::json;
use tokio::{
    io::{AsyncRead, AsyncReadExt},
    net::unix::pipe,
    process::Command,
    sync::{Notify, mpsc, oneshot},
    time::sleep,
};

/// Timeout of a plugin that has no terminal. It may open a browser and wait for the user to log in.
const TIMEOUT: Duration = Duration::from_secs(120);
/// A plugin that still runs this long after it printed something is taken to wait for the user.
const PROMPT_DELAY: Duration = Duration::from_secs(2);
/// So is a silent one after this time: it may have opened a browser, or `/dev/tty`.
const SILENCE_DELAY: Duration = Duration::from_secs(15);
/// Maximum number of characters of a plugin's stderr to show.
const MAX_STDERR_CHARS: usize = 300;

/// The reason why a plugin provided no credentials.
#[derive(Debug, thiserror::Error)]
pub(super) enum PluginFailure {
    #[error("no command is configured")]
    NoCommand,
    #[error(transparent)]
    ClusterInfo(Box<KubeconfigError>),
    #[error("cannot be started: {source}. {hint}")]
    Spawn { source: io::Error, hint: String },
    #[error("it needs a terminal (interactiveMode is Always), and none is available")]
    NoTerminal,
    #[error("it waits for a login, and the terminal is in use")]
    Waiting,
    #[error("timed out after {} s", TIMEOUT.as_secs())]
    TimedOut,
    #[error("{0}")]
    Failed(ExitStatus),
    /// The parser's error is dropped, because it may quote a token.
    #[error("its output is not an ExecCredential")]
    InvalidOutput,
    #[error("it returned neither a token nor a certificate")]
    NoCredentials,
}

/// A failed run of a plugin.
#[derive(Debug, thiserror::Error)]
#[error("{failure}{}", after_colon(.stderr))]
pub(super) struct PluginError {
    pub failure: PluginFailure,
    /// What the plugin printed, unless the user saw it. It may contain a login code.
    stderr: String,
}

impl From<PluginFailure> for PluginError {
    fn from(failure: PluginFailure) -> Self {
        let stderr = String::new();
        Self { failure, stderr }
    }
}

/// A request to run a plugin in the console's terminal.
pub(crate) struct TerminalRequest {
    /// The plugin. Its standard output is already redirected.
    pub command: Command,
    /// The plugin's name.
    pub name: String,
    pub done: oneshot::Sender<io::Result<ExitStatus>>,
}

#[derive(Deserialize)]
struct ExecCredential {
    status: Option<Credential>,
}

/// The credentials that a plugin returned.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Credential {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    pub expiration_timestamp: Option<Timestamp>,
}

impl Credential {
    fn parse(status: ExitStatus, stdout: &[u8]) -> Result<Self, PluginFailure> {
        if !status.success() {
            return Err(PluginFailure::Failed(status));
        }
        crate::yaml::from_str::<ExecCredential>(&String::from_utf8_lossy(stdout))
            .map_err(|_| PluginFailure::InvalidOutput)?
            .status
            .filter(|found| found.token.is_some() || found.client_certificate_data.is_some())
            .ok_or(PluginFailure::NoCredentials)
    }

    /// Makes these the credentials of `user`.
    pub(super) fn apply(self, user: &mut AuthInfo) {
        user.token = self.token.map(Into::into);
        if let Some(certificate) = self.client_certificate_data
            && let Some(key) = self.client_key_data
        {
            user.client_certificate_data = Some(STANDARD.encode(certificate));
            user.client_key_data = Some(STANDARD.encode(key).into());
        }
    }
}

/// A credential plugin, and the cluster that it logs in to.
pub(super) struct Plugin<'a> {
    pub exec: &'a ExecConfig,
    pub cluster: &'a Cluster,
}

impl Plugin<'_> {
    pub(super) fn name(&self) -> &str {
        self.exec.command.as_deref().unwrap_or_default()
    }

    /// Whether the plugin may read from the terminal.
    pub(super) const fn may_prompt(&self) -> bool {
        !matches!(self.exec.interactive_mode, Some(ExecInteractiveMode::Never))
    }

    /// Whether the plugin works only with a terminal.
    pub(super) const fn must_prompt(&self) -> bool {
        matches!(
            self.exec.interactive_mode,
            Some(ExecInteractiveMode::Always)
        )
    }

    /// Runs the plugin without access to the terminal. With `stop_if_waiting`, it is ended as soon
    /// as it seems to wait for the user.
    pub(super) async fn run_in_background(
        &self,
        stop_if_waiting: bool,
    ) -> Result<Credential, PluginError> {
        let mut command = self.command(false)?;
        // In its own process group, the plugin cannot read key presses meant for the UI.
        command
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0);
        let mut child = command.spawn().map_err(|err| self.spawn_error(err))?;
        let group = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
        let stdout_pipe = child.stdout.take();
        let stderr_pipe = child.stderr.take();
        let mut stdout = Vec::new();
        let mut stderr = Vec::new();
        let printed = Notify::new();
        let exit = async {
            let (status, (), ()) = tokio::join!(
                child.wait(),
                read_all(stdout_pipe, &mut stdout, || ()),
                read_all(stderr_pipe, &mut stderr, || printed.notify_one()),
            );
            status
        };
        let waits_for_user = async {
            tokio::select! {
                () = printed.notified() => sleep(PROMPT_DELAY).await,
                () = sleep(SILENCE_DELAY) => {}
            }
        };
        let status = tokio::select! {
            status = exit => status.map_err(|err| self.spawn_error(err)),
            () = waits_for_user, if stop_if_waiting => Err(PluginFailure::Waiting),
            () = sleep(TIMEOUT) => Err(PluginFailure::TimedOut),
        };
        if let Err(_) = &status
            && let Some(group) = group
        {
            // Its children may hold the port that the next run listens on.
            kill_process_group(group, Signal::KILL).ok();
        }
        let credential = status.and_then(|status| Credential::parse(status, &stdout));
        // Stdout may contain a token, so only stderr is included in errors.
        credential.map_err(|failure| PluginError {
            failure,
            stderr: one_line(&stderr),
        })
    }

    /// Runs the plugin with this process's standard error, and with its standard input if that is a
    /// terminal and `is_input_free`.
    pub(super) async fn run_attached(
        &self,
        is_input_free: bool,
    ) -> Result<Credential, PluginFailure> {
        let interactive = is_input_free && self.may_prompt() && io::stdin().is_terminal();
        if self.must_prompt() && !interactive {
            return Err(PluginFailure::NoTerminal);
        }
        let mut command = self.command(interactive)?;
        let child = command.stdout(Stdio::piped()).spawn();
        let child = child.map_err(|err| self.spawn_error(err))?;
        let give_up = async {
            // A notice would break into the line of a prompt.
            if !interactive {
                sleep(PROMPT_DELAY).await;
                let name = self.name();
                writeln!(
                    io::stderr(),
                    "redbutton: waiting for the credential plugin {name}"
                )
                .ok();
            }
            if interactive || io::stderr().is_terminal() {
                // The user can press Ctrl-C.
                std::future::pending::<()>().await;
            }
            sleep(TIMEOUT - PROMPT_DELAY).await;
        };
        let output = tokio::select! {
            output = child.wait_with_output() => output.map_err(|err| self.spawn_error(err))?,
            () = give_up => return Err(PluginFailure::TimedOut),
        };
        Credential::parse(output.status, &output.stdout)
    }

    /// Runs the plugin in the console's terminal. Fails with [`PluginFailure::Waiting`] if the
    /// console cannot lend it now.
    pub(super) async fn run_in_console(
        &self,
        console: &mpsc::Sender<TerminalRequest>,
    ) -> Result<Credential, PluginFailure> {
        let (writer, reader) = pipe::pipe().map_err(|err| self.spawn_error(err))?;
        let writer = writer
            .into_blocking_fd()
            .map_err(|err| self.spawn_error(err))?;
        let mut command = self.command(self.may_prompt())?;
        command.stdout(writer);
        let (done, result) = oneshot::channel();
        let name = self.name().to_owned();
        // If the console has ended, the request is dropped and `result` fails.
        console
            .send(TerminalRequest {
                command,
                name,
                done,
            })
            .await
            .ok();
        let mut stdout = Vec::new();
        let (status, ()) = tokio::join!(result, read_all(Some(reader), &mut stdout, || ()));
        match status {
            Ok(Ok(status)) => Credential::parse(status, &stdout),
            Ok(Err(err)) if err.kind() != io::ErrorKind::ResourceBusy => Err(self.spawn_error(err)),
            Ok(Err(_)) | Err(_) => Err(PluginFailure::Waiting),
        }
    }

    fn spawn_error(&self, source: io::Error) -> PluginFailure {
        let hint = self.exec.install_hint.clone().unwrap_or_default();
        PluginFailure::Spawn { source, hint }
    }

    fn command(&self, interactive: bool) -> Result<Command, PluginFailure> {
        let exec = self.exec;
        let program = exec.command.as_deref().ok_or(PluginFailure::NoCommand)?;
        let mut spec = json!({"interactive": interactive});
        if exec.provide_cluster_info {
            let cluster_info = ExecAuthCluster::try_from(self.cluster)
                .map_err(|err| PluginFailure::ClusterInfo(err.into()))?;
            spec["cluster"] = json!(cluster_info);
        }
        let exec_info =
            json!({"apiVersion": exec.api_version, "kind": "ExecCredential", "spec": spec});
        let mut command = Command::new(program);
        command
            .args(exec.args.iter().flatten())
            .env("KUBERNETES_EXEC_INFO", exec_info.to_string())
            .kill_on_drop(true);
        if !interactive {
            command.stdin(Stdio::null());
        }
        for pair in exec.env.iter().flatten() {
            if let Some(name) = pair.get("name")
                && let Some(value) = pair.get("value")
            {
                command.env(name, value);
            }
        }
        Ok(command)
    }
}

/// Reads a pipe to its end, and calls `on_data` after each read.
async fn read_all(pipe: Option<impl AsyncRead + Unpin>, buffer: &mut Vec<u8>, on_data: impl Fn()) {
    let Some(mut pipe) = pipe else {
        return;
    };
    while let Ok(1..) = pipe.read_buf(buffer).await {
        on_data();
    }
}

fn after_colon(text: &str) -> String {
    match text {
        "" => String::new(),
        text => format!(": {text}"),
    }
}

fn one_line(stderr: &[u8]) -> String {
    let text = String::from_utf8_lossy(stderr);
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    text.chars().take(MAX_STDERR_CHARS).collect()
}
