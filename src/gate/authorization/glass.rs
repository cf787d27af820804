//! The glass: closed at the start, and opened with a reason for one context and a limited time.

use std::time::Instant;

use crate::domain::Time;

/// The break-the-glass state, which must be open before a change can be confirmed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Glass {
    locked: Option<ReadOnly>,
    broken: Option<OpenWindow>,
    /// The wall clock and the monotonic clock, when they were last read together.
    clocks: Option<(Time, Instant)>,
}

/// The reason why the program is read-only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadOnly {
    /// The program shows a dump.
    #[error("this is a dump")]
    Dump,
    /// `--read-only` was given.
    #[error("the program was started with --read-only")]
    Option,
    /// The configuration sets `read-only`.
    #[error("the configuration has read-only = true")]
    Config,
    /// The configuration sets `read-only` for this context.
    #[error("the configuration has read-only = true for this context")]
    Context,
}

/// The period for which the glass is open.
#[derive(Clone, Debug, PartialEq, Eq)]
struct OpenWindow {
    context: String,
    reason: String,
    until: Time,
}

/// The reason why the glass cannot be broken or extended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GlassError {
    /// The program is read-only, so the glass can never be broken.
    #[error("read-only: {0}")]
    Welded(ReadOnly),
    /// The glass is not open for this context.
    #[error("the glass is closed: break it first")]
    Closed,
    /// No reason was given.
    #[error("enter a reason: it is recorded in the journal")]
    NoReason,
}

impl Glass {
    /// Creates a glass that can never be broken.
    pub const fn locked(reason: ReadOnly) -> Self {
        Self {
            locked: Some(reason),
            broken: None,
            clocks: None,
        }
    }

    /// Whether the glass can never be broken.
    pub const fn is_welded(&self) -> bool {
        self.locked.is_some()
    }

    /// Returns the error for a glass that can never be broken, or `None` if it can be.
    pub fn seal(&self) -> Option<GlassError> {
        self.locked.map(GlassError::Welded)
    }

    /// Breaks the glass for one context until the given time.
    ///
    /// # Errors
    /// [`GlassError::Welded`] if the program is read-only, or [`GlassError::NoReason`] if `reason`
    /// is blank.
    pub fn smash(&mut self, context: &str, reason: &str, until: Time) -> Result<(), GlassError> {
        if let Some(err) = self.seal() {
            return Err(err);
        }
        let reason = reason.trim();
        if reason.is_empty() {
            return Err(GlassError::NoReason);
        }
        tracing::info!(context, %until, "glass broken");
        self.broken = Some(OpenWindow {
            context: context.into(),
            reason: reason.into(),
            until,
        });
        Ok(())
    }

    /// Extends the open window, keeping its reason.
    ///
    /// # Errors
    /// [`GlassError::Closed`] if the glass is no longer open for this context.
    pub fn extend(&mut self, context: &str, until: Time, now: Time) -> Result<(), GlassError> {
        let open = self.open_for(context, now).is_some();
        match &mut self.broken {
            Some(broken) if open => {
                broken.until = broken.until.max(until);
                tracing::info!(context, until = %broken.until, "glass extended");
                Ok(())
            }
            _ => Err(GlassError::Closed),
        }
    }

    /// Gives the open glass another reason, for the changes from now on.
    pub(crate) fn restate(&mut self, reason: &str) -> Result<(), GlassError> {
        let window = self.broken.as_mut().ok_or(GlassError::Closed)?;
        match reason.trim() {
            "" => return Err(GlassError::NoReason),
            reason => window.reason = reason.into(),
        }
        Ok(())
    }

    /// Counts the time that has passed by the clock that has advanced more, and closes the glass for good
    /// once that is up. The wall clock can be set back, and the monotonic one stops while the machine sleeps.
    pub(crate) fn follow_clocks(&mut self, now: Time, monotonic: Instant) {
        let last = self.clocks.replace((now, monotonic));
        let Some(window) = &mut self.broken else {
            return;
        };
        if let Some((then, since)) = last
            && let Ok(expected) = then.checked_add(monotonic.duration_since(since))
            && now < expected
        {
            let lag = expected.duration_since(now);
            window.until = window.until.checked_sub(lag).unwrap_or(now);
        }
        if window.until <= now {
            self.close();
        }
    }

    /// Closes the glass immediately.
    pub fn close(&mut self) {
        if let Some(window) = self.broken.take() {
            tracing::info!(context = window.context, "glass closed");
        }
    }

    /// Returns the seconds for which the glass stays open for a context, or `None` if it is closed.
    pub fn open_for(&self, context: &str, now: Time) -> Option<i64> {
        let broken = self
            .broken
            .as_ref()
            .filter(|broken| broken.context == context)?;
        let left = broken.until.duration_since(now).as_secs();
        (left > 0).then_some(left)
    }

    /// Returns the reason for which the glass is open for a context. Empty if it is closed.
    pub fn reason_for(&self, context: &str, now: Time) -> &str {
        match self.open_for(context, now) {
            Some(_) => self.reason(),
            None => "",
        }
    }

    /// Returns the reason given when the glass was last broken.
    pub fn reason(&self) -> &str {
        self.broken.as_ref().map_or("", |broken| &broken.reason)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Time {
        Time::from_second(second).unwrap()
    }

    #[test]
    fn it_closes_by_either_clock_and_stays_closed() {
        let start = Instant::now();
        let left_after = |readings: &[(i64, u64)]| {
            let mut glass = Glass::default();
            glass.follow_clocks(at(10_000), start);
            glass.smash("lab", "why", at(10_900)).unwrap();
            let mut left = None;
            for (wall, monotonic) in readings {
                glass.follow_clocks(
                    at(*wall),
                    start + std::time::Duration::from_secs(*monotonic),
                );
                left = glass.open_for("lab", at(*wall));
            }
            left
        };
        assert_eq!(left_after(&[(10_060, 60)]), Some(840));
        // The clock is set back.
        assert_eq!(left_after(&[(2_860, 60)]), Some(840));
        assert_eq!(left_after(&[(2_860, 60), (3_700, 900)]), None);
        // The machine sleeps.
        assert_eq!(left_after(&[(10_600, 1)]), Some(300));
        // The clock is set forward, and corrected.
        assert_eq!(left_after(&[(2_600_000, 60), (10_061, 61)]), None);
    }

    #[test]
    fn open_only_for_its_context_and_its_time() {
        let mut glass = Glass::default();
        assert_eq!(glass.open_for("lab", at(0)), None);
        assert_eq!(glass.smash("lab", "  ", at(60)), Err(GlassError::NoReason));
        glass.smash("lab", "pvc stuck", at(60)).unwrap();
        assert_eq!(glass.open_for("lab", at(1)), Some(59));
        assert_eq!(glass.open_for("other", at(1)), None);
        assert_eq!(glass.open_for("lab", at(60)), None);
        assert_eq!(
            glass.extend("lab", at(200), at(60)),
            Err(GlassError::Closed)
        );
        glass.smash("lab", "again", at(90)).unwrap();
        assert!(glass.extend("other", at(120), at(61)).is_err());
        glass.extend("lab", at(120), at(61)).unwrap();
        assert_eq!(glass.open_for("lab", at(61)), Some(59));
        glass.close();
        assert_eq!(glass.open_for("lab", at(61)), None);
        assert_eq!(
            Glass::locked(ReadOnly::Dump).smash("lab", "x", at(9)),
            Err(GlassError::Welded(ReadOnly::Dump))
        );
    }
}
