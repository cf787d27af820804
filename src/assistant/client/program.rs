//! A model behind a command that reads standard input.

use std::{io, path::PathBuf, process::Stdio};

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt, copy, sink},
    process::{Child, Command},
};

use super::{MAX_MESSAGE, MAX_REPLY_KB, Message, ModelError};
use crate::{
    mask::Masked,
    text::{clean, fit},
};

const MAX_BYTES: usize = MAX_REPLY_KB * 1000;

/// A program and its arguments. No shell is involved.
pub(crate) struct Program {
    pub path: PathBuf,
    pub arguments: Vec<String>,
}

impl Program {
    /// Runs the program once with the whole conversation. Dropping the future ends the program and
    /// the processes that it started.
    pub(crate) async fn reply(&self, messages: &[Message]) -> Result<String, ModelError> {
        let program = self.path.display().to_string();
        let failed = |source| ModelError::Run {
            program: program.clone(),
            source,
        };
        let mut command = Command::new(&self.path);
        command.args(&self.arguments).process_group(0);
        command.stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut group = ProcessGroup(command.spawn().map_err(failed)?);
        let child = &mut group.0;
        let stdin = child.stdin.take();
        let stdout = child.stdout.take();
        let stderr = child.stderr.take();
        let write = async {
            if let Some(mut stdin) = stdin {
                // A program that stops reading is judged by its exit status and its output.
                stdin.write_all(transcript(messages).as_bytes()).await.ok();
            }
            Ok(())
        };
        let read = async {
            let (reply, _) = read_start(stdout).await.map_err(failed)?;
            if reply.len() > MAX_BYTES {
                Err(ModelError::TooLarge)
            } else {
                Ok(reply)
            }
        };
        let read_errors = async {
            let (errors, rest) = read_start(stderr).await.map_err(failed)?;
            if let Some(mut rest) = rest {
                copy(&mut rest, &mut sink()).await.map_err(failed)?;
            }
            Ok(errors)
        };
        let ((), reply, errors) = tokio::try_join!(write, read, read_errors)?;
        let status = child.wait().await.map_err(failed)?;
        if status.success() {
            return Ok(reply);
        }
        let mut lines = errors.lines().rev().chain(reply.lines().rev());
        let line = lines.find(|line| !line.trim().is_empty());
        let message = Masked::message(line.unwrap_or("it printed nothing"));
        Err(ModelError::Failed {
            program,
            status,
            message: fit(&clean(&message), MAX_MESSAGE),
        })
    }
}

/// A child that leads a process group, which is killed if the child is dropped before it has ended.
struct ProcessGroup(Child);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        let id = self.0.id().and_then(|id| i32::try_from(id).ok());
        if let Some(group) = id.and_then(Pid::from_raw) {
            kill_process_group(group, Signal::KILL).ok();
        }
    }
}

/// Reads a pipe to its end, or to one byte more than the limit. Returns the text and the pipe.
async fn read_start<R: AsyncRead + Unpin>(mut pipe: Option<R>) -> io::Result<(String, Option<R>)> {
    let mut bytes = Vec::new();
    if let Some(pipe) = &mut pipe {
        let mut start = pipe.take(MAX_BYTES as u64 + 1);
        start.read_to_end(&mut bytes).await?;
    }
    Ok((String::from_utf8_lossy(&bytes).into_owned(), pipe))
}

/// Returns a conversation as one text. A first message is sent as it is.
fn transcript(messages: &[Message]) -> String {
    let part = |message: &Message| match message {
        Message::User(text) => text.clone(),
        Message::Assistant(text) => format!("\nYou answered:\n\n{}\n\n", text.trim()),
    };
    messages.iter().map(part).collect()
}
