//! The program that is measured, and what `/proc` says about it.

use std::{
    ffi::OsString,
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

/// Returns the program to measure: this build, or the one that `REDBUTTON_BINARY` names.
pub fn program() -> OsString {
    std::env::var_os("REDBUTTON_BINARY").unwrap_or_else(|| env!("CARGO_BIN_EXE_redbutton").into())
}

/// Returns a memory field of `/proc/PID/status` in MiB.
pub fn memory(process: u32, name: &str) -> Option<f64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    let line = status.lines().find(|line| line.starts_with(name))?;
    let kibibytes: u64 = line.split_whitespace().nth(1).unwrap().parse().unwrap();
    Some(mebibytes(kibibytes * 1024))
}

#[allow(clippy::cast_precision_loss)] // two digits are enough
pub fn mebibytes(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}

/// Returns the CPU time of a process, including threads that have exited.
pub fn cpu_time(process: u32) -> Duration {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap();
    // The process name before the last parenthesis can contain any character.
    let fields = stat.rsplit(')').next().unwrap().split_whitespace();
    let ticks = fields
        .skip(11)
        .take(2)
        .map(|ticks| ticks.parse::<u64>().unwrap());
    Duration::from_millis(10 * ticks.sum::<u64>())
}

/// What a subcommand took.
pub struct Cost {
    pub time: Duration,
    pub cpu_time: Duration,
    /// In MiB.
    pub peak_memory: f64,
}

/// Runs a subcommand in a folder that has a `kubeconfig`.
pub fn run(folder: &Path, arguments: &[&str]) -> Cost {
    let began = Instant::now();
    let mut child = Command::new(program())
        .args(arguments)
        .current_dir(folder)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("HOME", folder)
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let mut peak_memory = 0.0;
    // A process that has exited has no memory fields.
    while let Some(so_far) = memory(child.id(), "VmHWM") {
        peak_memory = so_far;
        std::thread::sleep(Duration::from_millis(10));
    }
    let cost = Cost {
        time: began.elapsed(),
        cpu_time: cpu_time(child.id()),
        peak_memory,
    };
    assert!(matches!(child.wait().unwrap().code(), Some(0..=2)));
    cost
}
