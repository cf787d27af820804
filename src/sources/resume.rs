//! Notices that the computer slept, the program was stopped, or the clock was set.

use std::time::Duration;

use crate::domain::Time;

const TICK: Duration = Duration::from_secs(3);
/// A busy machine delays a tick by less than this.
const TOLERANCE: Duration = Duration::from_secs(10);

/// The reason why a source is stale after [`resumed`].
pub(super) const RESUMED: &str = "reconnecting after a suspend or a change of the clock";

/// Waits for a gap in time, after which any connection may be dead.
pub(super) async fn resumed() {
    // Timers do not count the time that a computer sleeps. The wall clock does.
    let mut before = Time::now();
    loop {
        tokio::time::sleep(TICK).await;
        let now = Time::now();
        if is_gap(std::mem::replace(&mut before, now), now) {
            return;
        }
    }
}

fn is_gap(before: Time, now: Time) -> bool {
    now.duration_since(before).unsigned_abs() > TICK + TOLERANCE
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jump_in_either_direction_is_a_gap_and_a_late_tick_is_not() {
        let gaps = [-3600, 3, 8, 30]
            .map(|second| is_gap(Time::UNIX_EPOCH, Time::from_second(second).unwrap()));
        assert_eq!(gaps, [true, false, false, true]);
    }
}
