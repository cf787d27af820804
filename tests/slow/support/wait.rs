//! Waits for a condition that sends no notification.

use std::time::{Duration, Instant};

use crate::common::pty::TIMEOUT;

/// The pause between two checks, which leaves the CPU to what is awaited.
pub const POLL: Duration = Duration::from_millis(50);

/// Polls until `condition` holds.
pub fn until(description: &str, mut condition: impl FnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(
            Instant::now() < deadline,
            "gave up waiting for {description}"
        );
        std::thread::sleep(POLL);
    }
}
