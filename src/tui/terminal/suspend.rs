//! Stops the console as a job of the user's shell. In raw mode, the terminal does not do that for
//! Ctrl-Z.

use std::{fs::File, io, time::Duration};

use nix::sys::signal::{SigSet, Signal::SIGTSTP};
use rustix::process::{Signal, kill_current_process_group};
use tokio::signal::unix::{SignalKind, signal};

use super::foreground;

/// Time within which the process stops. It never does if no shell could resume it.
const STOP_TIMEOUT: Duration = Duration::from_millis(500);
/// Interval at which a console in the background checks for `fg`, which need not send a signal.
const FOREGROUND_CHECK: Duration = Duration::from_millis(100);

/// Keeps Ctrl-Z from stopping the programs that this thread starts. The thread itself still stops with
/// the console. Every thread that starts programs in the background needs this.
///
/// A thread that starts a program cannot stop until its child has called `exec`. If the child stopped
/// before that, the console would never finish stopping, and the shell would never take the terminal.
pub(crate) fn block_suspend_signal() {
    if let Err(err) = SigSet::from(SIGTSTP).thread_block() {
        tracing::warn!(%err, "cannot block SIGTSTP");
    }
}

/// Stops the console's job, and returns once it has the terminal again.
pub(super) async fn until_foreground() -> io::Result<()> {
    let tty = File::open("/dev/tty")?;
    let mut resumed = signal(SignalKind::from_raw(Signal::CONT.as_raw()))?;
    kill_current_process_group(Signal::TSTP)?;
    tokio::time::timeout(STOP_TIMEOUT, resumed.recv())
        .await
        .ok();
    while foreground::other_owner(&tty).is_some() {
        tokio::time::sleep(FOREGROUND_CHECK).await;
    }
    Ok(())
}
