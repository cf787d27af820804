//! The output of `doctor` and `init`: each line has a mark, a finding and, for a problem, a
//! suggested fix.

use crate::{
    inventory::Inventory,
    output::{exit::Exit, print::say},
    text::clean,
};

/// Width in columns at which a list of names wraps.
const WIDTH: usize = 96;

/// All that can be said about a time-out: it shows neither what is wrong nor that anything is.
pub(super) const TIMED_OUT: &str = "it timed out; --request-timeout allows more time";

/// Returns the advice for a failure, unless its reason is a time-out.
pub(super) fn unless_timed_out<'a>(
    inventory: &Inventory,
    reason: &str,
    advice: &'a str,
) -> &'a str {
    if inventory.is_timeout(reason) {
        TIMED_OUT
    } else {
        advice
    }
}

/// Prints findings as they are added and tracks the worst one.
pub(super) struct Checklist {
    worst: Exit,
}

impl Checklist {
    /// Creates an empty checklist.
    pub(super) const fn new() -> Self {
        Self {
            worst: Exit::Healthy,
        }
    }

    /// Returns the exit code of the worst finding.
    pub(super) const fn worst(&self) -> Exit {
        self.worst
    }

    /// Prints a check that passed.
    pub(super) fn pass(&self, finding: &str) {
        say!("● {}", clean(finding));
    }

    /// Prints an informational note.
    pub(super) fn note(&self, finding: &str) {
        say!("- {}", clean(finding));
    }

    /// Prints a finding with its next step, without changing the exit code.
    pub(super) fn advise(&mut self, mark: &str, finding: &str, advice: &str) {
        self.add(mark, Exit::Healthy, finding, &[], advice);
    }

    /// Prints a warning with a suggested fix.
    pub(super) fn warn(&mut self, finding: &str, advice: &str) {
        self.add("▲", Exit::Warnings, finding, &[], advice);
    }

    /// Prints a warning that applies to all of `names`.
    pub(super) fn warn_about(&mut self, finding: &str, names: &[String], advice: &str) {
        self.add("▲", Exit::Warnings, finding, names, advice);
    }

    /// Prints a failure with a suggested fix.
    pub(super) fn fail(&mut self, exit: Exit, finding: &str, advice: &str) {
        self.add("✖", exit, finding, &[], advice);
    }

    /// Prints names under the previous line.
    pub(super) fn names(&self, names: &[String]) {
        for line in wrapped(names) {
            say!("    {}", clean(&line));
        }
    }

    fn add(&mut self, mark: &str, exit: Exit, finding: &str, names: &[String], advice: &str) {
        say!("{mark} {}", clean(finding));
        self.names(names);
        for line in advice.lines() {
            say!("    → {}", clean(line));
        }
        self.worst = self.worst.max(exit);
    }
}

fn wrapped(names: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for name in names {
        match lines.last_mut() {
            Some(line) if line.len() + name.len() + 2 <= WIDTH => {
                line.push_str(", ");
                line.push_str(name);
            }
            _ => lines.push(name.clone()),
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapping_keeps_every_name() {
        let names: Vec<String> = (0..40)
            .map(|index| format!("resource-{index:02}"))
            .collect();
        let lines = wrapped(&names);
        assert!(lines.len() > 1 && lines.iter().all(|line| line.len() <= WIDTH));
        assert_eq!(lines.join(", "), names.join(", "));
    }
}
