//! The wish that a change goes no further.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// Asked for by who confirmed a change: nothing more of it is done, and its end is not waited for. What
/// was done stays done.
#[derive(Clone, Debug, Default)]
pub struct Stop(Arc<AtomicBool>);

impl Stop {
    /// Asks for it. A request that is on its way is not cut off.
    pub fn ask(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// Whether it was asked for.
    pub(in crate::redbutton) fn is_asked(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
