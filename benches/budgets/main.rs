//! Measures the program against its performance budgets: `cargo bench`.
//!
//! A lab with ten thousand pods is served on loopback. The in-process benchmarks run first, then
//! the program itself runs in a pseudo-terminal. `cargo bench -- inside`, `failing`, `outside`,
//! `outages`, `keys`, `many` or `churn` runs one part. `real`, `silence`, `hook` and `fix` measure against the cluster in `KUBECONFIG`, which must be
//! on loopback. If `REDBUTTON_STORM` is set, it is a shell command that updates pods there for a minute.
//! Nothing here passes or fails, because hardware differs. The table shows each result
//! next to its budget. For the relative budgets, `REDBUTTON_BASELINE` names a file with the table of
//! the release before.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

mod churn;
mod cluster;
mod console;
mod failing;
mod fix;
mod hook;
mod inside;
mod outages;
mod outside;
mod process;
mod real;
#[path = "../../tests/slow/support/relay.rs"]
mod relay;
mod results;
mod silence;
#[path = "../../tests/slow/support/watch.rs"]
mod watch;

use results::ResultTable;

/// The allocator of the program, for the benchmarks that run in this process.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Number of pods in the benchmark lab.
const PODS: usize = 10_000;
/// Number of nodes in the benchmark lab.
const NODES: usize = 100;

fn main() {
    let parts: Vec<String> = std::env::args()
        .skip(1)
        .filter(|arg| !arg.starts_with('-'))
        .collect();
    let wants = |part: &str| parts.is_empty() || parts.iter().any(|arg| arg == part);
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let mut table = ResultTable::default();
    if wants("inside") {
        inside::measure(&mut table);
    }
    if wants("failing") {
        failing::measure(&mut table);
    }
    if parts
        .iter()
        .any(|arg| ["real", "silence", "hook", "fix"].contains(&&**arg))
    {
        if wants("real") {
            real::measure(&mut table);
        }
        if wants("hook") {
            hook::measure(&mut table);
        }
        if wants("fix") {
            fix::measure(&mut table);
        }
        if wants("silence") {
            silence::measure(&mut table);
        }
        return print!("\nthe cluster of KUBECONFIG, {cores} cores\n\n{table}");
    }
    if wants("outside") {
        outside::measure(&mut table);
    }
    if wants("outages") {
        outages::measure(&mut table);
    }

    if wants("churn") {
        churn::measure(&mut table);
    }
    if wants("keys") {
        outside::keys(&mut table);
    }
    if wants("many") {
        outside::many(&mut table);
    }
    println!("\n{PODS} pods with their owners on {NODES} nodes, {cores} cores\n");
    print!("{table}");
}
