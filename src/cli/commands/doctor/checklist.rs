//! The output of `doctor`: each line has a mark, a finding and, for a problem, a suggested fix.

use crate::{cli::Exit, tui::clean};

/// Width in columns at which a list of names wraps.
const WIDTH: usize = 96;

/// Prints findings as they are added and tracks the worst one.
pub(super) struct Sheet {
    worst: Exit,
}

impl Sheet {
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
    pub(super) fn good(&self, what: &str) {
        say!("● {}", clean(what));
    }

    /// Prints an informational note.
    pub(super) fn note(&self, what: &str) {
        say!("- {}", clean(what));
    }

    /// Prints a warning with a suggested fix.
    pub(super) fn poor(&mut self, what: &str, advice: &str) {
        self.add("▲", Exit::Warnings, what, &[], advice);
    }

    /// Prints a warning that applies to all of `names`.
    pub(super) fn poor_of(&mut self, what: &str, names: &[String], advice: &str) {
        self.add("▲", Exit::Warnings, what, names, advice);
    }

    /// Prints a failure with a suggested fix.
    pub(super) fn bad(&mut self, exit: Exit, what: &str, advice: &str) {
        self.add("✖", exit, what, &[], advice);
    }

    /// Prints names under the previous line.
    pub(super) fn names(&self, names: &[String]) {
        for line in wrapped(names) {
            say!("    {}", clean(&line));
        }
    }

    fn add(&mut self, mark: &str, exit: Exit, what: &str, names: &[String], advice: &str) {
        say!("{mark} {}", clean(what));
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
    fn names_go_on_in_the_next_line_and_none_is_lost() {
        let names: Vec<String> = (0..40).map(|at| format!("resource-{at:02}")).collect();
        let lines = wrapped(&names);
        assert!(lines.len() > 1 && lines.iter().all(|line| line.len() <= WIDTH));
        assert_eq!(lines.join(", "), names.join(", "));
    }
}
