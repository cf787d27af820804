//! The console on a terminal, while the servers fail and the context changes.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use super::{Home, OFF, url};
use crate::{
    common::pty::Screen,
    support::{
        mock_server::{MockServer, Response},
        monitoring::one_alert,
    },
};

fn is_firing(screen: &str) -> bool {
    screen
        .lines()
        .any(|line| line.contains("DiskFailing") && !line.contains("not checked"))
}

fn open(home: &Home) -> Screen {
    let options = ["--request-timeout", "20"];
    Screen::with_kubeconfig(&options, home.path(), Some(&home.path().join("kubeconfig")))
}

#[tokio::test(flavor = "multi_thread")]
async fn alerts_leave_and_return_with_their_context() {
    let home = Home::new();
    let server = MockServer::start(one_alert).await;
    home.configure(OFF, &(url(&server.url()) + "contexts = ['admin']"));
    let mut screen = open(&home);
    screen.wait("DiskFailing");
    screen.send(":ctx viewer\r");
    screen.wait_until("the other context, scanned", |text| {
        // the footer is drawn last, so without this notice nothing of the previous frame is left
        let is_switched =
            text.contains("redbutton viewer") && !text.contains("switching to context");
        is_switched && text.contains("Ingress forgejo")
    });
    // Both contexts share the cluster's history, in which the alert's incident is still open.
    screen.wait_until("no firing alert", |text| !is_firing(text));
    screen.send(":ctx admin\r");
    screen.wait_until("the firing alert", is_firing);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_fails_is_shown_as_stale_until_it_recovers() {
    let home = Home::new();
    let is_down = Arc::new(AtomicBool::new(false));
    let fails = is_down.clone();
    let server = MockServer::start(move |request| match fails.load(Ordering::SeqCst) {
        true => Response::Status(503, String::new()),
        false => one_alert(request),
    });
    let server = server.await;
    let hanging = MockServer::start(|_| Response::Hang).await;
    home.configure(&url(&hanging.url()), &url(&server.url()));
    let mut screen = open(&home);
    for expected in [
        "alerts ●",
        "DiskFailing",
        "prom ✖",
        "Prometheus unreachable: timed out",
    ] {
        screen.wait(expected);
    }
    is_down.store(true, Ordering::SeqCst);
    for expected in ["alerts ?", "Alertmanager (data from", "DiskFailing"] {
        screen.wait(expected);
    }
    is_down.store(false, Ordering::SeqCst);
    screen.wait("alerts ●");
}
