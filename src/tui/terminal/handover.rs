//! Lends the terminal to a child process, such as an editor, and takes it back.

use std::{
    fs::File,
    io::{self, Write},
    process::ExitStatus,
    time::Duration,
};

use rustix::{
    process::{Pid, Signal, kill_process},
    termios::{OptionalActions, Termios, tcgetattr, tcsetattr},
};
use tokio::{
    process::{Child, Command},
    sync::oneshot,
};

use super::modes;

/// Time that a child has to save its work when the console is terminated.
const GRACE: Duration = Duration::from_secs(2);
/// Resets what a crashed child may have left: text attributes, the scrolling region, focus reports
/// and the application modes of the cursor keys and the keypad.
const RESET: &str = "\x1b[0m\x1b7\x1b[r\x1b8\x1b[?1004l\x1b[?1l\x1b>";

/// A process to run with the terminal as its standard input and output.
pub(crate) struct Handover {
    pub command: Command,
    /// Receives the result once the console has the terminal again.
    pub done: oneshot::Sender<io::Result<ExitStatus>>,
}

/// The terminal while it is lent.
pub(super) struct Loan {
    tty: File,
    /// The settings that the child found. It may exit without restoring them.
    settings: Termios,
}

impl Loan {
    /// Returns the terminal to the modes that the console found it in.
    pub(super) fn begin() -> io::Result<Self> {
        let tty = File::open("/dev/tty")?;
        modes::restore();
        let settings = tcgetattr(&tty)?;
        Ok(Self { tty, settings })
    }

    /// Undoes what the child changed, and discards the input that it did not read.
    pub(super) fn end(self) -> io::Result<()> {
        tcsetattr(&self.tty, OptionalActions::Flush, &self.settings)?;
        write!(io::stdout(), "{RESET}")?;
        modes::restore();
        Ok(())
    }
}

/// Asks a child to exit, and kills it if it does not.
pub(super) async fn terminate(child: &mut Child) {
    let pid = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
    if let Some(pid) = pid {
        kill_process(pid, Signal::TERM).ok();
    }
    if tokio::time::timeout(GRACE, child.wait()).await.is_err() {
        child.kill().await.ok();
    }
}
