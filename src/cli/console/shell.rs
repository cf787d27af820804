//! Runs a cleared command in the console's current context, records it in the journal and streams
//! its output.

use std::{io, process::Stdio};

use tokio::{
    io::{AsyncRead, AsyncReadExt},
    sync::mpsc,
};

use super::writer::Writer;
use crate::{
    cli::{Ctx, subprocess},
    domain::Time,
    journal::{EntryKind, Record, UnderWay},
    redbutton::{Outcome, command::Cleared},
    tui::Msg,
};

/// Runs a command. Its output is sent as log parts with the given `id`.
pub(super) async fn run(id: u64, cleared: Cleared, who: &str, ctx: &Ctx, tx: &mpsc::Sender<Msg>) {
    if let Some(plan) = cleared.plan()
        && let Err(err) = Writer::recheck(ctx, plan).await
    {
        let message = format!("{err}; nothing was run");
        tx.send(Msg::LogEnd(id, Some(message))).await.ok();
        return;
    }
    let journal = crate::cli::commands::journal::of(ctx);
    let at = Time::now();
    let key = format!("run-{}", at.as_nanosecond());
    let intent = cleared.intent(who, &key, at);
    let begun = cleared
        .is_recorded()
        .then(|| journal.begin(&intent))
        .transpose();
    let under_way = match begun {
        Ok(under_way) => under_way,
        Err(why) => return refused(id, &why, tx).await,
    };
    let mut pending = under_way.map(|under_way| Pending {
        under_way: Some(under_way),
        key,
        command: cleared.line().into(),
    });
    let End {
        result,
        error,
        succeeded,
    } = stream(id, &cleared, ctx, tx).await;
    let kept = match &*error {
        "" => result.clone(),
        error => format!("{result}: {error}"),
    };
    if let Some(pending) = &mut pending
        && let Err(why) = pending.settle(&kept)
    {
        let text = format!("the journal cannot be written: {why}");
        tx.send(Msg::Notice(text)).await.ok();
    }
    let end = format!("\n[{result}]\n");
    tx.send(Msg::LogPart(id, end)).await.ok();
    tx.send(Msg::LogEnd(id, None)).await.ok();
    if cleared.is_recorded() {
        let outcome = if succeeded {
            Outcome::Done("the command succeeded".into())
        } else {
            Outcome::Failed(kept)
        };
        tx.send(Msg::Outcome(id, Ok(outcome))).await.ok();
    }
}

/// The result of a command.
struct End {
    /// The exit status, or the reason why there is none.
    result: String,
    /// The line of its output that says why it failed; may be empty.
    error: String,
    succeeded: bool,
}

/// An outcome that has yet to be written. If dropped, it records that the command was cancelled.
struct Pending {
    under_way: Option<UnderWay>,
    key: String,
    command: String,
}

impl Pending {
    fn settle(&mut self, result: &str) -> io::Result<()> {
        let Some(under_way) = self.under_way.take() else {
            return Ok(());
        };
        under_way.end(&Record {
            command: self.command.clone(),
            result: result.into(),
            ..Record::new(EntryKind::Outcome, &self.key, &Time::now().to_string())
        })
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        if let Err(why) = self.settle("cancelled; changes made so far are not undone") {
            tracing::error!(%why, "the journal cannot be written");
        }
    }
}

async fn refused(id: u64, why: &io::Error, tx: &mpsc::Sender<Msg>) {
    let words = format!("the journal cannot be written: {why}; nothing was run");
    tx.send(Msg::LogEnd(id, Some(words))).await.ok();
}

/// Runs the command to completion, streaming its output.
async fn stream(id: u64, cleared: &Cleared, ctx: &Ctx, tx: &mpsc::Sender<Msg>) -> End {
    let unsaid = |result: String| End {
        result,
        error: String::new(),
        succeeded: false,
    };
    let command = subprocess::sees(ctx, Some(cleared.context())).and_then(|sees| {
        subprocess::command(cleared.line(), cleared.needs_shell(), ctx, sees.as_ref())
    });
    let mut command = match command {
        Ok(command) => command,
        Err(why) => return unsaid(format!("cannot be started: {why}")),
    };
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0)
        .kill_on_drop(true);
    let mut child = match command.spawn() {
        Ok(child) => child,
        Err(why) => return unsaid(subprocess::unstarted(cleared.line(), &why)),
    };
    let mut group = Group(child.id());
    let (out, err) = (child.stdout.take(), child.stderr.take());
    let (_, said) = futures::future::join(pass_on(id, out, tx), pass_on(id, err, tx)).await;
    let ended = child.wait().await;
    group.0 = None;
    match ended {
        Ok(status) if status.success() => End {
            succeeded: true,
            ..unsaid(status.to_string())
        },
        Ok(status) => End {
            error: complaint(&said),
            ..unsaid(status.to_string())
        },
        Err(why) => unsaid(format!("its exit status is unknown: {why}")),
    }
}

/// Returns the line that says why a command failed: the first that starts with "error", otherwise
/// the first.
fn complaint(said: &str) -> String {
    const LONGEST: usize = 300;
    let lines = || said.lines().map(str::trim).filter(|line| !line.is_empty());
    let is_error = |line: &&str| line.to_lowercase().starts_with("error");
    let line = lines().find(is_error).or_else(|| lines().next());
    line.unwrap_or_default().chars().take(LONGEST).collect()
}

/// The process group of a command. Dropping it terminates the processes, as when the pane is closed
/// before they finish.
struct Group(Option<u32>);

impl Drop for Group {
    fn drop(&mut self) {
        let Some(group) = self.0 else { return };
        // the shell's built-in kill supports process groups on every platform
        let ended = std::process::Command::new("sh")
            .args(["-c", &format!("kill -TERM -- -{group}")])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status();
        if let Err(why) = ended {
            tracing::warn!(%why, group, "a cancelled command may still be running");
        }
    }
}

/// Forwards output as it arrives and returns the first part of it. Both the channel and the pane's
/// buffer are bounded.
async fn pass_on(id: u64, from: Option<impl AsyncRead + Unpin>, tx: &mpsc::Sender<Msg>) -> String {
    const BEGINNING: usize = 16 * 1024;
    let mut beginning = String::new();
    let Some(mut from) = from else {
        return beginning;
    };
    let mut buffer = vec![0; 8 * 1024];
    let mut left = Vec::new();
    while let Ok(count @ 1..) = from.read(&mut buffer).await {
        left.extend_from_slice(&buffer[..count]);
        // a UTF-8 character may be split between two reads
        let whole = match std::str::from_utf8(&left) {
            Err(why) if why.error_len().is_none() => why.valid_up_to(),
            _ => left.len(),
        };
        let text = String::from_utf8_lossy(&left[..whole]).into_owned();
        left.drain(..whole);
        if beginning.len() < BEGINNING {
            beginning.push_str(&text);
        }
        if tx.send(Msg::LogPart(id, text)).await.is_err() {
            break;
        }
    }
    beginning
}

#[cfg(test)]
mod tests {
    use super::complaint;

    #[test]
    fn a_failure_is_kept_with_the_line_that_says_why() {
        let said = "Warning: old\n\nerror: unable to drain node n1\nmore\n";
        assert_eq!(complaint(said), "error: unable to drain node n1");
        assert_eq!(complaint("\nno such host\n"), "no such host");
        assert_eq!(complaint(""), "");
    }
}
