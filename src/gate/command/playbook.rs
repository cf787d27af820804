//! The command that runs a guest's playbook, and how it is described for the gate.

use super::{Classification, TypedCommand, Verdict, judge_shell};
use crate::{
    domain::{FileLine, PlaybookRun, join_truncated},
    gate::{Change, ImpactLevel, ImpactLine, Summary},
    text::shell_words,
};

pub(crate) const ANSIBLE_PLAYBOOK: &str = "ansible-playbook";
/// Maximum number of places or plays in one line.
const MAX_NAMED: usize = 2;

/// A playbook for one host, as a check or for real.
#[derive(Clone)]
pub(crate) struct PlaybookCommand {
    pub run: PlaybookRun,
    pub is_check: bool,
}

impl PlaybookCommand {
    /// Returns the judgement on it. A check counts as a change too: tasks and lookups can run in it.
    pub(crate) fn classification(&self) -> Classification {
        let run = &self.run;
        let host = &self.run.entry.host;
        let mut words = vec![ANSIBLE_PLAYBOOK.to_owned()];
        words.extend(self.is_check.then(|| "--check".to_owned()));
        words.extend(["--diff".to_owned(), format!("--limit={host}")]);
        words.extend(
            run.inventories
                .iter()
                .map(|inventory| format!("--inventory={inventory}")),
        );
        let variable = run.host_variable.iter();
        words.extend(variable.map(|name| format!("--extra-vars={name}={host}")));
        words.push(run.playbook.clone());
        let why = match (self.is_check, run.unchecked_tasks.as_slice()) {
            (false, _) => format!(
                "it changes {host} for real; its check skipped the tasks that have no check mode"
            ),
            (true, []) => {
                "it only shows the changes, but a task with `check_mode: false` would run for real"
                    .to_owned()
            }
            (true, tasks) => format!(
                "tasks with `check_mode: false` run for real, even in a check: {}",
                places(tasks)
            ),
        };
        judge_shell(shell_words(&words), Verdict::Ask, &why)
    }

    /// Adds what is known of the playbook to the change of its command line.
    pub(crate) fn describe(&self, change: Change<TypedCommand>) -> Change<TypedCommand> {
        let run = &self.run;
        let verb = if self.is_check { "Check" } else { "Run" };
        let mut summary = Summary {
            name: "guest.playbook",
            title: format!("{verb} the playbook {} on {}", run.playbook, run.guest),
            directory: Some(run.directory.clone()),
            is_check: self.is_check,
            ..change.summary().clone()
        };
        summary.impact.extend(self.impact());
        Change::new(summary, change.into_work())
    }

    fn impact(&self) -> Vec<ImpactLine> {
        let run = &self.run;
        let entry = &self.run.entry;
        let mut lines = Vec::new();
        if !run.delegated_tasks.is_empty() {
            let text = format!(
                "delegated tasks act on other hosts, despite the limit: {}",
                places(&run.delegated_tasks)
            );
            lines.push(ImpactLine::new(ImpactLevel::Caution, text));
        }
        if !run.skipped.is_empty() {
            let text = format!(
                "the limit skips its plays for {}",
                join_truncated(&run.skipped, MAX_NAMED)
            );
            lines.push(ImpactLine::new(ImpactLevel::Caution, text));
        }
        let text = format!(
            "limited to {} of {} (same {}); it runs in {}",
            entry.host,
            entry.at,
            entry.matched_by,
            run.directory.display()
        );
        lines.push(
            ImpactLine::new(ImpactLevel::Plain, text)
                .with_brief(format!("it is limited to the host {}", entry.host)),
        );
        lines
    }
}

fn places(lines: &[FileLine]) -> String {
    let places: Vec<String> = lines.iter().map(FileLine::to_string).collect();
    join_truncated(&places, MAX_NAMED)
}
