//! The state of interactive work.

use super::{launch::Launch, playbook::Playbooks, target::Containers};
use crate::{
    domain::{Key, ObjectRef, Text},
    gate::command::judge_line,
    journal::Registry,
};

/// What the user asked for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Shell,
    Debug,
}

#[derive(Default)]
pub(crate) struct Interactive {
    /// The command that is passing the gate, or its alternatives until one's tool is found.
    pub launches: Vec<Launch>,
    /// The command that has the terminal.
    pub running: Option<Launch>,
    pub(super) playbooks: Playbooks,
    /// The request that waits for the container picker.
    pub(super) choosing: Option<(Purpose, Containers)>,
    /// The guest whose command the console is building.
    pub(super) awaited_guest: Option<ObjectRef>,
    /// The pod and the container whose shell failed at once, so that its image may have none.
    pub(super) without_shell: Option<(Key, Text)>,
}

impl Interactive {
    /// Makes `line` the command that is passing the gate. An unknown line counts as typed.
    pub(crate) fn select(&mut self, line: &str, registry: &Registry) -> &Launch {
        self.launches
            .retain(|launch| launch.classification.line == line);
        if self.launches.is_empty() {
            let typed = Launch::new(judge_line(line, registry), false);
            self.launches.push(typed);
        }
        &self.launches[0]
    }
}
