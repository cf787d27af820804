//! Runs the fixed checks inside a container, for the console and for `diagnose --inside`.

use std::{io, process::Stdio, time::Duration};

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};

use super::begin::{BeginError, begin};
use crate::{
    context::{
        Ctx,
        subprocess::{self, Process},
    },
    domain::masked,
    gate::command::ClearedCommand,
    insight::diagnosis::inside::{Report, SCRIPT},
};

/// The time after which the checks are ended. Those that have finished still count.
const TIMEOUT: Duration = Duration::from_secs(75);
/// The most bytes that are read of each output stream.
const MAX_OUTPUT: u64 = 256 << 10;
/// The journal's result if the program ends or switches the context before the checks do.
const CANCELLED: &str = "cancelled";

/// The reason why the checks have no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InsideError {
    #[error("{0}; nothing was run")]
    Begin(#[from] BeginError),
    #[error("the checks cannot be run: {0}")]
    Process(#[from] io::Error),
    #[error("the image has no shell")]
    NoShell,
    #[error("the checks did not start: {0}")]
    Failed(String),
}

/// Runs the command of an inspection, with a journal record before and after.
pub(crate) async fn run(
    cleared: ClearedCommand,
    who: &str,
    ctx: &Ctx,
) -> Result<Report, InsideError> {
    let pending = begin(&cleared, who, ctx).await?.or_if_dropped(CANCELLED);
    let output = execute(&cleared, ctx).await;
    let result = match &output {
        Ok(output) => output.result.clone(),
        Err(err) => subprocess::spawn_error(cleared.line(), err),
    };
    if let Err(err) = pending.finish(&result) {
        tracing::error!(%err, "the journal cannot be written");
    }
    let output = output?;
    Report::parse(&String::from_utf8_lossy(&output.stdout)).ok_or_else(|| output.failure())
}

struct Output {
    stdout: Vec<u8>,
    stderr: Vec<u8>,
    /// The exit status, or the reason why there is none.
    result: String,
}

impl Output {
    /// Explains why the script did not start. Container runtimes differ in their exit codes, and
    /// in the stream that they report on.
    fn failure(&self) -> InsideError {
        let text = [&self.stdout[..], &self.stderr[..]].join(&b'\n');
        let text = String::from_utf8_lossy(&text);
        let lacks_shell = |line: &str| {
            (line.contains("\"sh\"") || line.contains("`sh`"))
                && (line.contains("not found") || line.contains("no such file"))
        };
        if text.lines().any(lacks_shell) {
            return InsideError::NoShell;
        }
        InsideError::Failed(match subprocess::error_line(&text) {
            line if line.is_empty() => self.result.clone(),
            line => masked(&line),
        })
    }
}

async fn execute(cleared: &ClearedCommand, ctx: &Ctx) -> io::Result<Output> {
    let mut command = subprocess::cleared_command(cleared, ctx)?;
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true);
    let mut process = Process::spawn(&mut command)?;
    let child = &mut process.child;
    let input = child.stdin.take();
    let out = child.stdout.take();
    let err = child.stderr.take();
    let mut stdout = Vec::new();
    let mut stderr = Vec::new();
    let send = async {
        if let Some(mut input) = input {
            // A tool that fails reads nothing, and its output says why.
            input.write_all(SCRIPT.as_bytes()).await.ok();
        }
    };
    let finished = async {
        futures::future::join3(send, read(out, &mut stdout), read(err, &mut stderr)).await;
        process.wait().await
    };
    let result = match tokio::time::timeout(TIMEOUT, finished).await {
        Ok(status) => status?.to_string(),
        Err(_) => format!("timed out after {} s", TIMEOUT.as_secs()),
    };
    Ok(Output {
        stdout,
        stderr,
        result,
    })
}

/// Reads a stream until it ends, fails or is too long.
async fn read(from: Option<impl AsyncRead + Unpin>, to: &mut Vec<u8>) {
    if let Some(from) = from {
        from.take(MAX_OUTPUT).read_to_end(to).await.ok();
    }
}
