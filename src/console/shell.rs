//! Runs a cleared command in the console's current context, records it in the journal and streams
//! its output.

use std::process::Stdio;

use tokio::{
    io::{AsyncRead, AsyncReadExt},
    process::{Child, Command},
};

use super::{keeping::ShownChoice, lines::Lines};
use crate::{
    changes::cleared::begin::begin,
    context::{
        Ctx,
        subprocess::{self, Process, error_line},
    },
    gate::command::ClearedCommand,
    mask::OutputMasker,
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
    let guard = child.id().and_then(GroupGuard::spawn);
    let out = child.stdout.take();
    let err = child.stderr.take();
    let out = forward_output(id, out, OutputMasker::stdout(cleared.line()), ui);
    let err = forward_output(id, err, OutputMasker::stderr(cleared.line()), ui);
    let (_, stderr) = futures::future::join(out, err).await;
    let status = process.wait().await;
    if let Some(guard) = guard {
        guard.dismiss().await;
    }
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

/// A process that terminates the process group of a command when its input is closed. That happens
/// when it is dropped with the pane, and however the console ends: a busy one may exit before it drops its tasks.
struct GroupGuard(Child);

impl GroupGuard {
    fn spawn(group: u32) -> Option<Self> {
        let guard = Command::new("/bin/sh")
            .args([
                "-c",
                &format!("trap '' HUP; read -r _; kill -s TERM -- -{group}"),
            ])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn();
        guard
            .inspect_err(|err| tracing::warn!(%err, group, "a command may outlive its pane"))
            .ok()
            .map(Self)
    }

    /// Leaves the group alone.
    async fn dismiss(mut self) {
        self.0.kill().await.ok();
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
