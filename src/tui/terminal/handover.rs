//! Lends the terminal to a child process, such as an editor or a shell, and takes it back.

use std::{
    fs::File,
    io::{self, IsTerminal},
    os::unix::process::ExitStatusExt,
    process::ExitStatus,
    time::Duration,
};

use futures::FutureExt;
use rustix::{
    io::ioctl_fionbio,
    process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid},
    termios::{OptionalActions, Termios, tcgetattr, tcsetattr},
};
use tokio::{
    process::{Child, Command},
    signal::unix::{self, SignalKind},
    sync::oneshot,
};

use super::{foreground, modes, signals::Signals};

/// Time that a child has to save its work when the console is terminated.
const GRACE: Duration = Duration::from_secs(2);
/// Interval at which a child is checked for having stopped.
const STOP_CHECK: Duration = Duration::from_millis(500);

/// A process to run with the terminal as its standard input and output.
pub(crate) struct Handover {
    pub command: Command,
    /// A line to print before the process starts.
    pub heading: Option<String>,
    pub pause: Pause,
    /// Receives the result as soon as the process has ended. It is dropped if the console ends
    /// first.
    pub done: oneshot::Sender<io::Result<ExitStatus>>,
}

/// When the console waits for a key before it covers the output of the process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pause {
    Never,
    OnFailure,
    Always,
}

/// The terminal while it is lent.
///
/// The child shares the console's process group, so Ctrl-Z suspends both as one job of the user's
/// shell.
pub(super) struct Loan {
    tty: File,
    /// The settings that the child found. It may exit without restoring them.
    settings: Termios,
    /// Receives SIGCONT, which shows that the user's shell had the terminal meanwhile.
    resumed: unix::Signal,
}

impl Loan {
    /// Saves the state of the terminal.
    pub(super) fn begin() -> io::Result<Self> {
        let tty = File::open("/dev/tty")?;
        Ok(Self {
            settings: tcgetattr(&tty)?,
            resumed: unix::signal(SignalKind::from_raw(Signal::CONT.as_raw()))?,
            tty,
        })
    }

    /// Restores the saved state, and discards the input that the child did not read.
    pub(super) fn end(mut self) -> io::Result<()> {
        // after `bg`, the terminal belongs to the user's shell until `fg`
        if self.resumed.recv().now_or_never().is_none() {
            foreground::reclaim(&self.tty)?;
        }
        // the child shares these descriptors, and may have left them non-blocking
        ioctl_fionbio(io::stdin(), false).ok();
        ioctl_fionbio(io::stdout(), false).ok();
        Ok(tcsetattr(
            &self.tty,
            OptionalActions::Flush,
            &self.settings,
        )?)
    }
}

/// Runs an interactive process for a subcommand. Ctrl-C reaches only the process, and the terminal is
/// restored if it crashes.
///
/// # Errors
/// If the process cannot be started.
pub(crate) async fn run_attached(command: &mut Command) -> io::Result<ExitStatus> {
    let mut signals = Signals::new()?;
    // a script or a background job has no terminal to restore
    let loan = Loan::begin().ok();
    let loan = loan.filter(|loan| foreground::other_owner(&loan.tty).is_none());
    let mut child = spawn(command)?;
    let status = tokio::select! {
        status = wait(&mut child) => status,
        _ = signals.wait_beside_child() => terminate(&mut child).await,
    }?;
    if let Some(loan) = loan
        && loan.end().is_ok()
        && status.signal().is_some()
        && io::stdout().is_terminal()
    {
        modes::reset();
    }
    Ok(status)
}

/// Starts a child. Its arguments are not logged, because they may contain secrets.
pub(super) fn spawn(command: &mut Command) -> io::Result<Child> {
    let child = command.spawn()?;
    tracing::info!(pid = child.id(), "the terminal is lent");
    Ok(child)
}

/// Waits for a child to exit. One that stops on its own is resumed: the user's shell does not know
/// it, so nothing else could.
pub(super) async fn wait(child: &mut Child) -> io::Result<ExitStatus> {
    loop {
        if let Ok(status) = tokio::time::timeout(STOP_CHECK, child.wait()).await {
            return status;
        }
        let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG;
        if let Some(pid) = pid(child)
            && matches!(waitid(WaitId::Pid(pid), options), Ok(Some(_)))
        {
            kill_process(pid, Signal::CONT).ok();
        }
    }
}

/// Asks a child to exit, and kills it if it does not.
pub(super) async fn terminate(child: &mut Child) -> io::Result<ExitStatus> {
    if let Some(pid) = pid(child) {
        kill_process(pid, Signal::TERM).ok();
    }
    if tokio::time::timeout(GRACE, child.wait()).await.is_err() {
        child.start_kill()?;
    }
    child.wait().await
}

fn pid(child: &Child) -> Option<Pid> {
    Pid::from_raw(child.id()?.try_into().ok()?)
}
