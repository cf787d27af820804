//! The bundled runbooks, shared by the rule tests.

use redbutton::insight::diagnosis::{Runbooks, bundled_runbooks};

/// All bundled runbooks.
pub fn runbooks() -> Runbooks {
    Runbooks::new(bundled_runbooks().unwrap())
}
