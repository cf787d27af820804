//! Checks whose title states their result.

use crate::insight::diagnosis::{Check, CheckResult, Diagnosis, engine::context::Context};

/// Maximum length of a detail that the evidence has too.
const MAX_REPEATED: usize = 200;
/// Words of a check that say no more than that something is wrong.
const FILLER: [&str; 7] = ["a", "has", "in", "is", "problem", "reports", "the"];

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

impl Diagnosis {
    /// Drops the failed checks that only repeat the state or the first cause. One always stays, so that
    /// the checks of a fault never read as good news.
    pub(crate) fn drop_repeated_checks(&mut self) {
        if !self.fault {
            return;
        }
        let Some(cause) = self.causes.first() else {
            return;
        };
        let subject = self.subject.short();
        let sources = cause.evidence.iter().map(|item| &item.reference);
        let said = [&cause.title, &subject].into_iter().chain(sources);
        let said: Vec<&str> = said.flat_map(|text| words(text)).chain(FILLER).collect();
        let is_said = |text: &str| {
            words(text).all(|word| said.iter().any(|known| known.eq_ignore_ascii_case(word)))
        };
        let is_quoted = |text: &str| cause.evidence.iter().any(|item| item.quote.contains(text));
        let has_failed = |check: &Check| check.result == CheckResult::Fail;
        let repeats = |check: &Check| {
            let Check { title, detail, .. } = check;
            has_failed(check)
                && (title.starts_with(&format!("{subject} ")) && *detail == self.state
                    || is_said(title) && (is_said(detail) || is_quoted(detail)))
        };
        if self
            .checks
            .iter()
            .any(|check| has_failed(check) && !repeats(check))
        {
            self.checks.retain(|check| !repeats(check));
        }
        for check in &mut self.checks {
            if has_failed(check) && check.detail.len() > MAX_REPEATED && is_quoted(&check.detail) {
                check.detail = "as quoted in the evidence".into();
            }
        }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|c: char| !c.is_alphanumeric() && c != '-');
    parts.filter(|word| !word.is_empty())
}
