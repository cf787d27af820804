//! The work of a console that nobody uses, on a cluster in which nothing happens.

use tokio::runtime::Runtime;

use super::{
    HealthyLab,
    proxy::{Proxied, Source},
    waiting::open,
};
use crate::{common::pty::Screen, support::wait};

/// The health check asks for the version every two seconds, and serves as the clock.
const PROBES_A_MINUTE: usize = 30;

/// Returns how often the UI's thread has gone to sleep.
fn wake_ups(screen: &Screen) -> usize {
    let id = screen.child.process_id().unwrap();
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).unwrap();
    let count = status
        .lines()
        .find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"));
    count.unwrap().trim().parse().unwrap()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "reads the wake-ups from /proc")]
fn an_idle_minute_takes_few_requests_frames_and_wake_ups() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, None, &[Source::Kubernetes]);
    let mut screen = open(&proxied, &[]);
    screen.wait("No incidents");
    let probes = || {
        proxied
            .requests()
            .iter()
            .filter(|path| *path == "/version")
            .count()
    };
    let mut counts_after = |more: usize| {
        let end = probes() + more;
        wait::until("the health checks", || probes() >= end);
        screen.latest();
        let frames = memchr::memmem::find_iter(&screen.raw, b"\x1b[?2026h").count();
        // The logs have their own rate, and their own test.
        let mut requests = proxied.requests();
        requests.retain(|path| !path.ends_with("/log"));
        [requests.len(), frames, wake_ups(&screen)]
    };
    let before = counts_after(PROBES_A_MINUTE / 2);
    let after = counts_after(PROBES_A_MINUTE);
    let [requests, frames, wake_ups] = [0, 1, 2].map(|nth| after[nth] - before[nth]);
    assert!(
        requests <= 80 && frames <= 40 && wake_ups <= 600,
        "{requests} requests, {frames} frames, {wake_ups} wake-ups"
    );
}
