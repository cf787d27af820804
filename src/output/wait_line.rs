//! The line on a terminal that says what a subcommand is waiting for.

use std::{
    convert::Infallible,
    io::{self, IsTerminal, Write},
    time::Duration,
};

use tokio::time::{Instant, sleep_until};

use crate::text::fit;

/// Time after which progress is shown.
pub(crate) const QUIET: Duration = Duration::from_secs(1);
/// Moves to the start of the line and erases it.
pub(crate) const ERASE_LINE: &str = "\r\x1b[K";
/// A line that wraps cannot be erased.
const WIDTH: usize = 79;

/// A line on standard error. It is erased when this is dropped.
pub(crate) struct WaitLine {
    /// When it appears; `None` if it never does.
    due: Option<Instant>,
    shown: String,
}

impl WaitLine {
    /// Creates a line that appears after [`QUIET`], if it is wanted and standard error is a terminal.
    pub(crate) fn new(is_wanted: bool) -> Self {
        Self {
            due: (is_wanted && io::stderr().is_terminal()).then(|| Instant::now() + QUIET),
            shown: String::new(),
        }
    }

    /// Runs `work`, which must print nothing, and says meanwhile that it waits for `what`.
    pub(crate) async fn during<T>(mut self, what: &str, work: impl Future<Output = T>) -> T {
        tokio::select! {
            biased;
            result = work => result,
            never = self.show(what) => match never {},
        }
    }

    /// Draws the line once it is due, and never returns.
    pub(crate) async fn show(&mut self, what: &str) -> Infallible {
        if let Some(due) = self.due {
            if Instant::now() < due {
                sleep_until(due).await;
            }
            // a secret's command may be prompting on the same terminal
            if self.shown != what {
                let line = fit(&format!("Waiting for {what}"), WIDTH);
                write!(io::stderr(), "{ERASE_LINE}{line}").ok();
                what.clone_into(&mut self.shown);
            }
        }
        std::future::pending().await
    }
}

impl Drop for WaitLine {
    fn drop(&mut self) {
        if !self.shown.is_empty() {
            write!(io::stderr(), "{ERASE_LINE}").ok();
        }
    }
}
