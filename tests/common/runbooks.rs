//! The bundled runbooks, shared by the rule tests.

use std::sync::LazyLock;

use redbutton::internal::insight::diagnosis::{Runbooks, bundled_runbooks};

/// All bundled runbooks. Their expressions are compiled once for all tests.
pub fn runbooks() -> &'static Runbooks {
    static RUNBOOKS: LazyLock<Runbooks> =
        LazyLock::new(|| Runbooks::new(bundled_runbooks().unwrap()));
    &RUNBOOKS
}
