//! The program against a real kubelet that runs real programs. `.ci/node/run` starts that node and
//! runs a command in its namespaces; anywhere else, these tests report that they were skipped.

mod console;
mod day;
mod faults;
mod guard;
mod inside;
mod maintenance;
mod repairs;
mod restarts;
mod velero;
mod volumes;

use std::{
    ffi::OsString,
    path::{Path, PathBuf},
    process::{Command, Output},
    sync::{PoisonError, RwLock},
    time::{Duration, Instant},
};

use serde_json::Value;
use tempfile::TempDir;

use crate::common::{
    pty::{Screen, TIMEOUT, binary, program},
    skip::skip,
};

/// The pause between two looks at a condition, each of which starts a process.
const POLL: Duration = Duration::from_secs(1);

/// There is one node. A test that drains or reboots it holds this lock for writing.
static NODE: RwLock<()> = RwLock::new(());

/// Runs a test beside the others, if there is a node.
fn with_node(test: impl FnOnce(&Node)) {
    let _shared = NODE.read().unwrap_or_else(PoisonError::into_inner);
    if let Some(node) = Node::find() {
        test(&node);
    }
}

/// Runs a test while no other one runs, if there is a node.
fn with_whole_node(test: impl FnOnce(&Node)) {
    let _exclusive = NODE.write().unwrap_or_else(PoisonError::into_inner);
    if let Some(node) = Node::find() {
        test(&node);
    }
}

/// Polls until `attempt` succeeds. Panics with its last error after the timeout.
fn eventually<T>(mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match attempt() {
            Ok(value) => return value,
            Err(err) => assert!(Instant::now() < deadline, "gave up waiting: {err}"),
        }
        std::thread::sleep(POLL);
    }
}

fn text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr[..]].concat()).into_owned()
}

pub struct Node {
    kubeconfig: PathBuf,
    /// The home of the program and of kubectl.
    home: TempDir,
}

impl Node {
    fn find() -> Option<Self> {
        let Some(kubeconfig) = std::env::var_os("REDBUTTON_NODE_KUBECONFIG") else {
            skip("there is no real node; .ci/node/run starts one");
            return None;
        };
        Some(Self {
            kubeconfig: kubeconfig.into(),
            home: tempfile::tempdir().unwrap(),
        })
    }

    fn run(&self, program: impl Into<OsString>, arguments: &[&str]) -> Output {
        let mut command = Command::new(program.into());
        command.args(arguments).env("KUBECONFIG", &self.kubeconfig);
        for name in ["HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"] {
            command.env(name, self.home.path());
        }
        command.output().unwrap()
    }

    fn kubectl(&self, arguments: &[&str]) -> String {
        let output = self.run("kubectl", arguments);
        assert!(output.status.success(), "{arguments:?}: {}", text(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Applies `tests/fixtures/node/MANIFEST.yaml` in a new namespace.
    fn deploy(&self, manifest: &str) -> Namespace<'_> {
        let name = format!("{manifest}-{:04x}", fastrand::u16(..));
        self.kubectl(&["create", "namespace", &name]);
        let namespace = Namespace { node: self, name };
        namespace.apply(manifest);
        namespace
    }

    fn console(&self, arguments: &[&str]) -> Screen {
        let arguments = [&["overview"], arguments].concat();
        let command = program(&arguments, self.home.path(), Some(&self.kubeconfig));
        let mut screen = Screen::spawn(command);
        screen.wait("node1");
        screen
    }

    /// Returns the journal's records of one kind.
    fn journal(&self, kind: &str) -> Vec<Value> {
        let file = self.home.path().join("redbutton/journal.jsonl");
        let journal = std::fs::read_to_string(file).unwrap_or_default();
        let records = journal.lines().map(serde_json::from_str::<Value>);
        let records = records.map(Result::unwrap);
        records.filter(|record| record["kind"] == kind).collect()
    }
}

/// A namespace that is deleted when it is dropped.
struct Namespace<'a> {
    node: &'a Node,
    name: String,
}

impl Namespace<'_> {
    fn kubectl(&self, arguments: &[&str]) -> String {
        self.node
            .kubectl(&[&["-n", &self.name], arguments].concat())
    }

    fn apply(&self, manifest: &str) {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/node");
        let file = folder.join(format!("{manifest}.yaml"));
        self.kubectl(&["apply", "-f", file.to_str().unwrap()]);
    }

    fn redbutton(&self, arguments: &[&str]) -> Output {
        let arguments = [&["-n", &self.name], arguments].concat();
        self.node.run(binary(), &arguments)
    }

    /// Waits until all its Deployments are available.
    fn ready(self) -> Self {
        let timeout = format!("--timeout={}s", TIMEOUT.as_secs());
        self.kubectl(&[
            "wait",
            "deploy",
            "--all",
            "--for=condition=Available",
            &timeout,
        ]);
        self
    }

    /// Returns the JSON of `diagnose`.
    fn diagnose(&self, arguments: &[&str]) -> Value {
        let output = self.redbutton(&[&["diagnose", "-o", "json"], arguments].concat());
        let parsed = serde_json::from_slice(&output.stdout);
        parsed.unwrap_or_else(|err| panic!("{err}: {}", text(&output)))
    }

    /// Opens the console on one row of a table.
    fn console(&self, table: &str, row: &str) -> Screen {
        let mut screen = self.node.console(&["-n", &self.name]);
        screen.row(table, row);
        screen
    }
}

impl Drop for Namespace<'_> {
    fn drop(&mut self) {
        let arguments = ["delete", "namespace", &self.name, "--wait=false"];
        self.node.run("kubectl", &arguments);
    }
}
