//! Runs a cleared command in the console's current context, records it in the journal and streams
//! its output.

use std::process::Stdio;

use tokio::io::{AsyncRead, AsyncReadExt};

use super::{keeping::ShownChoice, lines::Lines};
use crate::{
    mask::OutputMasker,
    redbutton::command::ClearedCommand,
    runtime::{
        cleared::begin::begin,
        context::Ctx,
        subprocess::{self, Process, error_line},
    },
    tui::{Event, EventSender, LogFailure},
};

/// The journal's result if the command's pane is closed before it ends.
const CANCELLED: &str = "cancelled; changes made so far are not undone";

/// Runs a command. Its output is sent as log parts with the given `id`.
pub(super) async fn run(
    id: u64,
    cleared: ClearedCommand,
    who: &str,
    ctx: &Ctx,
    keeping: &ShownChoice,
    ui: &EventSender,
) {
    let begun = begin(&cleared, who, ctx).await;
    keeping.refresh(ui).await;
    let pending = match begun {
        Ok(pending) => pending.or_if_dropped(CANCELLED),
        Err(err) => {
            let message = format!("{err}; nothing was run");
            ui.send(Event::LogEnd(id, Some(LogFailure::new(message))))
                .await
                .ok();
            return;
        }
    };
    if let Some(notice) = pending.notice() {
        ui.send(Event::Notice(notice.into())).await.ok();
    }
    let CommandResult {
        result,
        error,
        succeeded,
    } = stream(id, &cleared, ctx, ui).await;
    let recorded_result = match &*error {
        "" => result.clone(),
        error => format!("{result}: {error}"),
    };
    let outcome = subprocess::outcome(succeeded, &recorded_result);
    let mut end = format!("\n[{result}]\n");
    if let Err(err) = pending.finish_with(&recorded_result, &outcome) {
        end.push_str(&format!("[{err}]\n"));
        ui.send(Event::Notice(err.to_string())).await.ok();
    }
    ui.send(Event::LogPart(id, end)).await.ok();
    ui.send(Event::LogEnd(id, None)).await.ok();
    if cleared.is_recorded() {
        ui.send(Event::Outcome(id, Ok(outcome))).await.ok();
    }
    super::login::follow(&cleared, succeeded, ctx, ui).await;
}

/// The result of a command.
struct CommandResult {
    /// The exit status, or the reason why there is none.
    result: String,
    /// The line of its output that says why it failed; may be empty.
    error: String,
    succeeded: bool,
}

/// Runs the command to completion, streaming its output.
async fn stream(id: u64, cleared: &ClearedCommand, ctx: &Ctx, ui: &EventSender) -> CommandResult {
    let without_error = |result: String| CommandResult {
        result,
        error: String::new(),
        succeeded: false,
    };
    let mut command = match subprocess::cleared_command(cleared, ctx) {
        Ok(command) => command,
        Err(err) => return without_error(format!("cannot be started: {err}")),
    };
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0)
        .kill_on_drop(true);
    let mut process = match Process::spawn(&mut command) {
        Ok(process) => process,
        Err(err) => return without_error(subprocess::spawn_error(cleared.line(), &err)),
    };
    let child = &mut process.child;
    let mut group = ProcessGroup(child.id());
    let (out, err) = (child.stdout.take(), child.stderr.take());
    let out = forward_output(id, out, OutputMasker::stdout(cleared.line()), ui);
    let err = forward_output(id, err, OutputMasker::stderr(cleared.line()), ui);
    let (_, stderr) = futures::future::join(out, err).await;
    let status = process.wait().await;
    group.0 = None;
    match status {
        Ok(status) if status.success() => CommandResult {
            succeeded: true,
            ..without_error(status.to_string())
        },
        Ok(status) => CommandResult {
            error: error_line(&stderr),
            ..without_error(status.to_string())
        },
        Err(err) => without_error(format!("its exit status is unknown: {err}")),
    }
}

/// The process group of a command. Dropping it terminates the processes, as when the pane is closed
/// before they finish.
struct ProcessGroup(Option<u32>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        let Some(group) = self.0 else { return };
        tracing::info!(pid = group, "command cancelled");
        // the shell's built-in kill supports process groups on every platform
        let result = std::process::Command::new("sh")
            .args(["-c", &format!("kill -TERM -- -{group}")])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status();
        if let Err(err) = result {
            tracing::warn!(%err, group, "a cancelled command may still be running");
        }
    }
}

/// Forwards output line by line, with secrets masked, and returns the first part of it. Both the
/// channel and the pane's buffer are bounded.
async fn forward_output(
    id: u64,
    from: Option<impl AsyncRead + Unpin>,
    masker: OutputMasker,
    ui: &EventSender,
) -> String {
    const MAX_HEAD: usize = 16 * 1024;
    let mut head = String::new();
    let Some(mut from) = from else {
        return head;
    };
    let mut buffer = vec![0; 8 * 1024];
    let mut lines = Lines::of_command(masker);
    loop {
        let count = from.read(&mut buffer).await.unwrap_or_default();
        lines.push(&buffer[..count]);
        if count == 0 {
            lines.finish();
        }
        let text = std::mem::take(&mut lines.ready);
        if head.len() < MAX_HEAD {
            head.push_str(&text);
        }
        let is_closed = !text.is_empty() && ui.send(Event::LogPart(id, text)).await.is_err();
        if is_closed || count == 0 {
            return head;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tui::queues;

    #[tokio::test]
    async fn output_is_masked_even_if_a_secret_spans_two_reads() {
        let output = b"ok\npassword=Zx81".chain(&b"kqPw\nno line break"[..]);
        let (mut link, ui, _jobs) = queues();
        let head = forward_output(1, Some(output), OutputMasker::default(), &ui).await;
        let mut shown = String::new();
        while let Some(Event::LogPart(1, part)) = link.try_recv() {
            shown.push_str(&part);
        }
        assert_eq!(shown, "ok\npassword=***\nno line break\n");
        assert_eq!(head, shown);
    }
}
