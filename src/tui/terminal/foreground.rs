//! Takes the terminal back from a process group that a child left in the foreground, as a
//! job-control shell does when it is killed.
//!
//! A background process may do that only while it ignores SIGTTOU, which needs unsafe code. So `sh`
//! ignores the signal, and starts this program again, in the same process group, to do it.

use std::{
    fs::File,
    io,
    process::{ExitCode, Stdio},
};

use rustix::{
    process::{Pid, Signal, getpgid, getpgrp, getppid, kill_process_group},
    termios::{tcgetpgrp, tcsetpgrp},
};
use tokio::process::Command;

/// The argument with which the program only takes the foreground.
const ARGUMENT: &str = "--take-foreground";

/// Returns the foreground process group, unless it is the console's own.
pub(super) fn other_owner(tty: &File) -> Option<Pid> {
    tcgetpgrp(tty).ok().filter(|group| *group != getpgrp())
}

/// Makes the console's process group the foreground group. A job that is left in the foreground gets
/// SIGHUP, as when its shell exits.
pub(super) async fn reclaim(tty: &File) -> io::Result<()> {
    // the shell that started the console keeps the terminal if it has it
    let parent = getppid().and_then(|parent| getpgid(Some(parent)).ok());
    let Some(owner) = other_owner(tty).filter(|owner| Some(*owner) != parent) else {
        return Ok(());
    };
    kill_process_group(owner, Signal::HUP).ok();
    let status = Command::new("sh")
        .args(["-c", r#"trap '' TTOU; exec "$0" "$1""#])
        .arg(std::env::current_exe()?)
        .arg(ARGUMENT)
        .stdin(tty.try_clone()?)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .await?;
    tracing::info!(%status, "a child left another process group in the foreground");
    Ok(())
}

/// Takes the foreground and returns the exit code, if the program was started only for that.
pub(crate) fn take_foreground_if_asked() -> Option<ExitCode> {
    let is_asked = std::env::args_os().skip(1).eq([ARGUMENT]);
    is_asked.then(|| match tcsetpgrp(io::stdin(), getpgrp()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    })
}
