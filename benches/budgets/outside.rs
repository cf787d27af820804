//! End-to-end benchmarks: the program runs in a pseudo-terminal against a lab in a separate
//! process.

use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use crate::{
    NODES, PODS,
    console::{Console, IDLE, SETTLED, start},
    process::{mebibytes, program},
    results::ResultTable,
};

/// Pods and nodes of the largest cluster that must remain usable.
const MANY: (usize, usize) = (150_000, 5_000);

/// Measures the start, and keys without updates.
pub fn measure(table: &mut ResultTable) {
    let size = std::fs::metadata(program()).unwrap().len();
    table.number("binary", mebibytes(size), "MiB", Some(45.0));
    let folder = tempfile::tempdir().unwrap();
    let lab = Lab::start(folder.path(), (PODS, NODES), 0);
    let (first, full) = start(folder.path(), PODS);
    table.time("start to first frame", first, None);
    table.time("start to the full pod table", full, None);
    let mut console = Console::open(folder.path());
    console.watch(SETTLED);
    console.open_pods(PODS);
    table.time("key to terminal output, p99", console.keys(), None);
    table.number(
        "CPU, idle, pod table",
        console.load(IDLE),
        "% of a core",
        None,
    );
    drop((console, lab));
}

/// Measures key latency while 1,000 pods change per second.
pub fn keys(table: &mut ResultTable) {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let lab = Lab::start(folder, (PODS, NODES), 1000);
    let mut console = Console::open(folder);
    console.watch(SETTLED);
    console.open_pods(PODS);
    let name = "key to terminal output at 1,000 updates/s, p99";
    table.relative_time(name, console.keys(), 1.1);
    let name = "the same while a filter is typed, p99";
    table.relative_time(name, console.typing(), 1.1);
    drop((console, lab));
}

/// Measures the largest cluster.
pub fn many(table: &mut ResultTable) {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let lab = Lab::start(folder, MANY, 0);
    // Turn metrics off: the lab blocks all other requests while it computes the usage of every pod.
    let config = folder.join("redbutton");
    std::fs::create_dir_all(&config).unwrap();
    let without = "[kube]\nno-metrics = true\nno-kubelet-stats = true\n";
    std::fs::write(config.join("config.toml"), without).unwrap();
    let mut console = Console::open(folder);
    console.open_pods(MANY.0);
    table.time("150,000 pods: full table", console.began.elapsed(), None);
    console.watch(SETTLED * 4);
    let memory = console.memory("VmRSS");
    table.number("150,000 pods: resident memory", memory, "MiB", Some(430.0));
    table.time("150,000 pods: key, p99", console.keys(), None);
    let name = "150,000 pods: key while a filter is typed, p99";
    table.time(name, console.typing(), None);
    drop((console, lab));
}

struct Lab(Child);

impl Lab {
    fn start(folder: &Path, (pods, nodes): (usize, usize), churn: usize) -> Self {
        // A busy lab fills two cores, and a real server does not run on the user's machine.
        let mut child = Command::new("nice")
            .args(["-n", "19", env!("CARGO_BIN_EXE_redbutton")])
            .args(["lab", "serve", "--scale"])
            .arg(format!("nodes={nodes},pods={pods},churn={churn}"))
            .arg("--dir")
            .arg(folder)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let out = BufReader::new(child.stdout.take().unwrap());
        // This is the last line that the lab prints at startup.
        let ready = out
            .lines()
            .any(|line| line.unwrap().starts_with("contexts"));
        assert!(ready);
        Self(child)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}
