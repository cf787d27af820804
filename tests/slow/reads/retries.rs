//! An endpoint that fails causes no storm of requests, to itself or to another.

use std::{collections::BTreeMap, time::Instant};

use regex::Regex;
use tokio::runtime::Runtime;

use super::{
    HealthyLab,
    proxy::{Proxied, Source},
    waiting::open,
};
use crate::support::{soak, wait};

/// No path gets more requests than this, plus one for each second.
const BURST: u64 = 20;

/// Waits until `path` has failed, and then for some health checks, which come every two seconds.
fn assert_bounded(proxied: &Proxied, path: &str, checks: usize) {
    let start = Instant::now();
    let before = proxied.requests().len();
    let counts = || {
        let mut counts = BTreeMap::<String, u64>::new();
        for path in proxied.requests().split_off(before) {
            *counts.entry(path).or_default() += 1;
        }
        counts
    };
    let count = |path: &str| {
        proxied
            .requests()
            .iter()
            .filter(|sent| *sent == path)
            .count()
    };
    wait::until(path, || count(path) > 0);
    let end = count("/version") + checks;
    wait::until("the health checks", || count("/version") >= end);
    for (other, count) in counts() {
        assert!(
            count <= BURST + start.elapsed().as_secs(),
            "{count} requests for {other} while {path} fails"
        );
    }
}

#[test]
fn a_health_check_that_begins_to_fail_causes_few_requests() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, None, &Source::ALL);
    let mut screen = open(&proxied, &[]);
    screen.wait("No incidents");
    proxied.fail("/version");
    assert_bounded(&proxied, "/version", 5);
}

#[test]
fn each_failing_endpoint_causes_few_requests() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxies = || Proxied::new(&runtime, &lab, None, &Source::ALL);
    let healthy = proxies();
    open(&healthy, &[]).wait("No incidents");
    let names = Regex::new(r"/(namespaces|pods|nodes|qemu|lxc|storage|tasks)/[^/]+").unwrap();
    let by_endpoint: BTreeMap<String, String> = healthy
        .requests()
        .into_iter()
        .rev()
        .map(|path| (names.replace_all(&path, "/$1/*").into(), path))
        .collect();
    let paths: Vec<String> = by_endpoint.into_values().collect();
    assert!(paths.len() > 60, "{paths:?}");
    let paths = soak::sample(&mut fastrand::Rng::with_seed(1), paths, 6);
    println!("{} endpoints", paths.len());
    std::thread::scope(|threads| {
        for share in paths.chunks(paths.len().div_ceil(6)) {
            threads.spawn(move || {
                for path in share {
                    let proxied = proxies();
                    proxied.fail(path);
                    let _console = open(&proxied, &[]);
                    assert_bounded(&proxied, path, 2);
                }
            });
        }
    });
}
