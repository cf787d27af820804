//! Checks whose title states their result.

use crate::insight::diagnosis::engine::context::Context;

impl Context<'_> {
    /// Records a check that passed.
    pub(crate) fn pass(&mut self, title: impl Into<String>, detail: impl Into<String>) {
        self.check(title, true, detail);
    }

    /// Records a check that failed. The title states the problem, not the expectation.
    pub(crate) fn fail(&mut self, title: impl Into<String>, detail: impl Into<String>) {
        self.check(title, false, detail);
    }

    /// Records a check that failed, in place of an earlier result that had less to go on.
    pub(crate) fn overrule(&mut self, title: String, detail: &str) {
        self.checks.retain(|check| check.title != title);
        self.fail(title, detail);
    }

    /// Records a check under the title that matches its result.
    pub(crate) fn expect(
        &mut self,
        passed: bool,
        passed_title: impl Into<String>,
        failed_title: impl Into<String>,
        detail: impl Into<String>,
    ) {
        if passed {
            self.pass(passed_title, detail);
        } else {
            self.fail(failed_title, detail);
        }
    }
}
