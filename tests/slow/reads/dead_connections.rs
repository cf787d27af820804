//! Every source recovers when its open connections go silent. `cargo bench -- silence` measures how soon.

use std::fs;

use regex::{Captures, Regex};
use rustix::process::{Pid, Signal, kill_process};
use tokio::runtime::Runtime;

use super::{
    HealthyLab,
    proxy::{Proxied, Source},
    waiting::open,
};
use crate::{
    common::pty::Screen,
    support::{relay::Relay, wait},
};

/// A watch of a built-in and of another kind, a followed log, and a request of each other source.
const REQUESTS: [&str; 7] = [
    "/v1/pods?watch",
    "/v1/serviceaccounts?watch",
    "follow=true",
    "/stream/applications",
    "/cluster/resources",
    "/v1/alerts",
    "/v2/alerts",
];

fn add_relays(runtime: &Runtime, proxied: &Proxied) -> Vec<Relay> {
    let address = Regex::new(r"http://127\.0\.0\.1:(\d+)").unwrap();
    let mut relays = Vec::new();
    for file in [".kube/config", "config.toml"].map(|name| proxied.home().join(name)) {
        let text = fs::read_to_string(&file).unwrap();
        let text = address.replace_all(&text, |found: &Captures<'_>| {
            relays.push(runtime.block_on(Relay::to(found[1].parse().unwrap())));
            format!("http://127.0.0.1:{}", relays.last().unwrap().port)
        });
        fs::write(file, &*text).unwrap();
    }
    relays
}

/// Returns the program's log after it has recovered from `interrupt`.
fn recover_from(interrupt: impl FnOnce(&Screen, &[Relay])) -> String {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, None, &Source::ALL);
    let relays = add_relays(&runtime, &proxied);
    let mut screen = open(&proxied, &[]);
    screen.wait("No incidents");
    screen.send(":logs deploy/homer\r");
    screen.wait("1 pod · ");
    for part in REQUESTS {
        wait::until(part, || proxied.count(part) > 0);
    }
    let before = REQUESTS.map(|part| (part, proxied.count(part)));
    interrupt(&screen, &relays);
    lab.control("POST", "fault/node-selector");
    for (part, count) in before {
        wait::until(part, || proxied.count(part) > count);
    }
    screen.send(":incidents\r");
    screen.wait("tdarr");
    fs::read_to_string(proxied.home().join("redbutton/redbutton.log")).unwrap()
}

#[test]
fn each_source_opens_new_connections_when_the_old_ones_go_silent() {
    let log = recover_from(|_, relays| relays.iter().for_each(Relay::silence));
    assert!(log.contains("stale"), "{log}");
}

#[test]
#[ignore = "waits through a suspend and a time-out; `.ci/run soak` runs it"]
fn each_source_opens_new_connections_after_a_suspend() {
    let log = recover_from(|screen, relays| {
        let id = Pid::from_raw(screen.child.process_id().unwrap().cast_signed()).unwrap();
        kill_process(id, Signal::STOP).unwrap();
        relays.iter().for_each(Relay::silence);
        // The length of the suspend.
        std::thread::sleep(std::time::Duration::from_secs(15));
        kill_process(id, Signal::CONT).unwrap();
    });
    assert!(log.contains("after a suspend"), "{log}");
}
