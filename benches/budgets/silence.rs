//! How soon a new fault shows after the open connections to a real API server have gone silent.

use std::{
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use tokio::runtime::Runtime;

use crate::{
    console::{Console, SETTLED},
    real,
    relay::Relay,
    results::ResultTable,
};

fn kubectl(line: &str) -> Command {
    let mut command = Command::new("kubectl");
    command.args(line.split(' ')).stdout(Stdio::null());
    command
}

pub fn measure(table: &mut ResultTable) {
    let runtime = Runtime::new().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let relayed = folder.path().join("kubeconfig");
    let relay = runtime.block_on(Relay::for_kubeconfig(real::kubeconfig().as_ref(), &relayed));
    let mut console = Console::open(folder.path());
    console.watch(SETTLED);
    console.press(":incidents\r/unheard\r");
    let mut watch = kubectl("get ingress -w")
        .env("KUBECONFIG", &relayed)
        .spawn()
        .unwrap();
    console.watch(Duration::from_secs(5));

    relay.silence();
    let began = Instant::now();
    let given_up = std::thread::spawn(move || watch.wait().map(|_| began.elapsed()));
    assert!(
        kubectl("create ingress unheard-of --rule=bench.test/*=none:80")
            .status()
            .unwrap()
            .success()
    );
    console.wait_until(|screen| screen.contains("unheard-of"));
    table.time(
        "silent connections: until a new fault shows",
        began.elapsed(),
        Some(40_000),
    );
    table.time(
        "the same, until `kubectl get -w` gives up",
        given_up.join().unwrap().unwrap(),
        None,
    );
    assert!(
        kubectl("delete ingress unheard-of")
            .status()
            .unwrap()
            .success()
    );
}
