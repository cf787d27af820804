//! Reads the output of `oc`, `kubectl` and `virtctl port-forward`.

use std::{io, process::ExitStatus};

use futures::Stream;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};

use crate::{domain::redacted, mask::mask_text, text::fit, tui::ForwardEvent};

/// A longer line is read in parts.
const MAX_LINE_BYTES: u64 = 16 * 1024;
/// Maximum width of an error.
const MAX_ERROR_WIDTH: usize = 500;
/// The words before a local address: those of `oc` and `kubectl`, then those of `virtctl`.
const LISTENING: [&str; 3] = ["Forwarding from ", "forwarding tcp ", "forwarding udp "];

/// A line of output.
pub(super) enum Output {
    Stdout(String),
    Stderr(String),
}

/// Returns the lines of a pipe.
pub(super) fn lines(pipe: Option<impl AsyncRead + Unpin>) -> impl Stream<Item = String> {
    futures::stream::unfold(pipe.map(BufReader::new), |reader| async move {
        let mut reader = reader?;
        let mut line = Vec::new();
        let mut limited = (&mut reader).take(MAX_LINE_BYTES);
        let count = limited.read_until(b'\n', &mut line).await.ok()?;
        (count > 0).then(|| (String::from_utf8_lossy(&line).into_owned(), Some(reader)))
    })
}

/// The last two errors that a tool has printed.
#[derive(Default)]
pub(super) struct Transcript {
    last: Option<String>,
    previous: Option<String>,
}

impl Transcript {
    /// Reads a line, and returns what is new in it.
    pub(super) fn add(&mut self, output: &Output) -> Option<ForwardEvent> {
        let (Output::Stdout(line) | Output::Stderr(line)) = output;
        let (message, is_error) = log_entry(line.trim());
        let mut prefixes = LISTENING.iter();
        if let Some(rest) = prefixes.find_map(|prefix| message.strip_prefix(prefix)) {
            let address = rest.split(' ').next().unwrap_or_default();
            return Some(ForwardEvent::Listening(fit(address, MAX_ERROR_WIDTH)));
        }
        if !is_error || matches!(output, Output::Stdout(_)) {
            return None;
        }
        let error = fit(&redacted(mask_text(&message)), MAX_ERROR_WIDTH);
        if self.last.as_ref() == Some(&error) {
            return None;
        }
        self.previous = self.last.replace(error.clone());
        Some(ForwardEvent::Error(error))
    }

    /// Returns why the tool has exited.
    pub(super) fn failure(self, status: &io::Result<ExitStatus>) -> String {
        let ended = match status {
            Ok(status) => format!("the tool ended ({status})"),
            Err(err) => format!("the exit status of the tool is unknown: {err}"),
        };
        let has_failed = |status: &ExitStatus| status.code().is_some_and(|code| code != 0);
        match (self.last, self.previous) {
            (None, _) => ended,
            (Some(last), _) if !status.as_ref().is_ok_and(has_failed) => {
                format!("{ended}; its last error: {last}")
            }
            // kubectl says this after the error that caused it
            (Some(last), Some(cause)) if last.contains("lost connection to pod") => {
                format!("{last}, after: {cause}")
            }
            (Some(last), _) => last,
        }
    }
}

/// Returns the message of a JSON, klog or plain line, and whether it may be an error.
fn log_entry(line: &str) -> (String, bool) {
    if let Ok(entry) = serde_json::from_str::<serde_json::Value>(line)
        && let Some(message) = entry["msg"].as_str()
    {
        return (message.into(), entry["level"] != "info");
    }
    if let Some((header, message)) = line.split_once("] ")
        && let [severity @ (b'I' | b'W' | b'E' | b'F'), b'0'..=b'9', ..] = header.as_bytes()
    {
        return (message.into(), matches!(severity, b'E' | b'F'));
    }
    let is_advice = ["See '", "Warning:"]
        .iter()
        .any(|start| line.starts_with(start));
    (line.into(), !line.is_empty() && !is_advice)
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;

    use super::*;

    fn failure(stderr: &str, wait_status: i32) -> String {
        let mut transcript = Transcript::default();
        for line in stderr.lines() {
            transcript.add(&Output::Stderr(line.into()));
        }
        transcript.failure(&Ok(ExitStatus::from_raw(wait_status)))
    }

    #[test]
    fn each_tool_announces_its_address() {
        for line in [
            "Forwarding from 127.0.0.1:8080 -> 80\n",
            r#"{"level":"info","msg":"forwarding tcp 127.0.0.1:8080 to 80"}"#,
            "I0102 03:04:05.000006 7 portforwarder.go:8] forwarding tcp 127.0.0.1:8080 to 80",
        ] {
            let event = Transcript::default().add(&Output::Stderr(line.into()));
            let expected = ForwardEvent::Listening("127.0.0.1:8080".into());
            assert_eq!(event, Some(expected), "{line}");
        }
        let line = Output::Stdout("Handling connection for 8080".into());
        assert_eq!(Transcript::default().add(&line), None);
    }

    #[test]
    fn the_failure_is_the_last_error_with_its_cause() {
        let lost = "E0102 03:04:05.000006 7 portforward.go:8] connection refused\n\
                    error: lost connection to pod";
        assert_eq!(
            failure(lost, 1 << 8),
            "error: lost connection to pod, after: connection refused"
        );
        let usage = "error: unknown flag: --x\nSee 'oc port-forward --help' for usage.";
        assert_eq!(failure(usage, 1 << 8), "error: unknown flag: --x");
        assert_eq!(failure("", 0), "the tool ended (exit status: 0)");
        assert!(failure("old", 9).contains("SIGKILL"));
    }

    #[test]
    fn errors_have_no_secrets_and_no_escape_sequences() {
        let text = failure(
            "error: \x1b[2J https://me:hunter2@api token=hunter3",
            1 << 8,
        );
        assert!(!text.contains("hunter") && !text.contains('\x1b'), "{text}");
    }
}
