//! The bundled runbooks, shared by the rule tests.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use redbutton::insight::diagnosis::{Runbooks, bundled_runbooks};

/// All bundled runbooks.
pub fn runbooks() -> Runbooks {
    Runbooks::new(bundled_runbooks().unwrap())
}
