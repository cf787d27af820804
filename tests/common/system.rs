//! Processes, pipes and the search path, without the programs that a minimal system lacks.

use std::{
    env, ffi::OsString, fs, iter, os::unix::fs::PermissionsExt, path::Path, process::Command,
};

use nix::{sys::stat::Mode, unistd::mkfifo};
use rustix::process::{Pid, Signal, kill_process};

/// The folders of `sh`, `cat` and the other POSIX utilities, which the tests' scripts use.
pub const POSIX_PATH: &str = "/usr/bin:/bin";

/// Returns the `PATH` for a program that a test starts.
pub fn search_path() -> OsString {
    let own = env::var_os("PATH").unwrap_or_default();
    env::join_paths(env::split_paths(&own).chain(env::split_paths(POSIX_PATH))).unwrap()
}

/// Like [`search_path`], with a folder of the test's own tools first.
pub fn search_path_from(tools: &Path) -> OsString {
    let rest = search_path();
    env::join_paths(iter::once(tools.to_owned()).chain(env::split_paths(&rest))).unwrap()
}

/// Like [`search_path_from`], without the developer's own `pi` and `llm`, which `init` would offer.
pub fn search_path_without_models(tools: &Path) -> OsString {
    let has_model = |folder: &Path| ["pi", "llm"].iter().any(|name| folder.join(name).exists());
    let all = search_path_from(tools);
    let kept = env::split_paths(&all).filter(|folder| folder == tools || !has_model(folder));
    env::join_paths(kept).unwrap()
}

/// Returns the kernel's letter for the state of a process, or `None` if it is gone.
fn state(pid: &str) -> Option<char> {
    if cfg!(target_os = "linux") {
        state_from_proc(pid)
    } else {
        state_from_ps(pid)
    }
}

/// macOS has no `/proc`.
fn state_from_ps(pid: &str) -> Option<char> {
    let output = Command::new("/bin/ps")
        .args(["-o", "state=", "-p", pid.trim()])
        .output();
    String::from_utf8_lossy(&output.unwrap().stdout)
        .trim()
        .chars()
        .next()
}

/// A minimal Linux has no `ps`.
fn state_from_proc(pid: &str) -> Option<char> {
    let stat = fs::read_to_string(format!("/proc/{}/stat", pid.trim())).ok()?;
    stat.rsplit_once(") ")?.1.chars().next()
}

pub fn is_running(pid: &str) -> bool {
    !matches!(state(pid), None | Some('Z' | 'X'))
}

pub fn is_stopped(pid: &str) -> bool {
    state(pid) == Some('T')
}

pub fn send_signal(pid: u32, signal: Signal) {
    kill_process(Pid::from_raw(pid.try_into().unwrap()).unwrap(), signal).unwrap();
}

pub fn create_fifo(path: &Path) {
    mkfifo(path, Mode::S_IRUSR | Mode::S_IWUSR).unwrap();
}

/// Writes a shell script that can be run at once. A child writes it: if this process had the file open
/// while another test starts a program, running it could fail with "Text file busy".
pub fn write_script(path: &Path, body: &str) {
    let written = Command::new("/bin/sh")
        .args(["-c", r#"printf '#!/bin/sh\n%s\n' "$1" >"$0""#])
        .arg(path)
        .arg(body)
        .status();
    assert!(written.unwrap().success(), "{}", path.display());
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}
