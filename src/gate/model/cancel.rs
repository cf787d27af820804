//! Cancellation of a running change.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// A flag that stops a change: no further request is sent, and its end is not awaited. Nothing is undone.
#[derive(Clone, Debug, Default)]
pub struct Stop(Arc<AtomicBool>);

impl Stop {
    /// Sets the flag. A request in flight is not aborted.
    pub fn ask(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// Whether the flag is set.
    pub(in crate::gate) fn is_requested(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
