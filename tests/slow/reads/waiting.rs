//! What a terminal shows while a source has not answered.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use tokio::runtime::Runtime;

use super::{
    HealthyLab,
    proxy::{Fault, Proxied, Source},
};
use crate::{
    common::pty::{DELETE, Screen},
    support::wait,
};

pub(super) fn open(proxied: &Proxied, arguments: &[&str]) -> Screen {
    let config = proxied.home().join("config.toml");
    let options = ["--config", config.to_str().unwrap()];
    Screen::open(&[&options[..], arguments].concat(), proxied.home())
}

#[test]
fn a_subcommand_says_what_it_waits_for_and_erases_that() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, Fault::Delay, &[Source::Argo]);
    let mut screen = open(&proxied, &["volumes"]);
    screen.wait_for_bytes(b"Waiting for Argo CD gitops");
    assert_eq!(screen.end().0, 0);
    let text = screen.text();
    assert!(
        text.starts_with("PVC ") && !text.contains("Waiting"),
        "{text}"
    );
}

#[test]
fn the_console_gives_no_all_clear_while_a_source_fails() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, Fault::Status(503), &[Source::Proxmox]);
    let mut screen = open(&proxied, &[]);
    screen.wait("? Not checked in full: Proxmox VE wow-prox1");
    screen.wait("? not checked");
    screen.send("q");
    let (_, raw) = screen.end();
    assert!(!raw.contains("No incidents"), "{raw}");
}

#[test]
fn keys_wait_for_their_row_and_do_not_answer_its_dialog() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, None, &[Source::Kubernetes]);
    let may_answer = Arc::new(AtomicBool::new(false));
    proxied.intercept({
        let may_answer = may_answer.clone();
        move |_, line| {
            wait::until("the keys", || {
                !line.contains("/pods") || may_answer.load(Ordering::SeqCst)
            })
        }
    });
    let mut screen = open(&proxied, &[]);
    screen.wait("Incidents");
    screen.send(&format!(":pods\r/sonarr-\r{DELETE}y"));
    screen.wait("what you typed is waiting for pods");
    may_answer.store(true, Ordering::SeqCst);
    screen.wait_in_dialog("Delete pod media/sonarr-");
    screen.close("Reason? ▏");
    screen.wait("cancelled: nothing was changed");
}
