//! A command on its way through the gate, and where it will run.

use crate::{
    domain::{Key, ObjectRef, Text},
    gate::command::{
        Classification, PlaybookCommand, TerminalUse, forced_terminal_use, guard_shell,
        terminal_use,
    },
    insight::diagnosis::inside::Inspection,
};

/// A classified command.
pub(crate) struct Launch {
    pub classification: Classification,
    /// `None` if its output goes to a pane.
    pub terminal: Option<TerminalUse>,
    /// What it leaves behind in the cluster.
    pub leftover: Option<String>,
    /// The pod and the container, if it starts the shell of a container's image.
    pub container: Option<(Key, Text)>,
    /// The checks that it runs, with the subject of their diagnosis.
    pub inspection: Option<(ObjectRef, Inspection)>,
    pub playbook: Option<Box<PlaybookCommand>>,
}

impl Launch {
    /// Creates the launch of a command of the user's. It gets the terminal if it needs one, or if that
    /// is forced.
    pub(crate) fn new(classification: Classification, force_terminal: bool) -> Self {
        let terminal = if force_terminal {
            Some(forced_terminal_use(&classification))
        } else {
            terminal_use(&classification.line)
        };
        Self {
            classification: guard_shell(classification, terminal),
            terminal,
            leftover: None,
            container: None,
            inspection: None,
            playbook: None,
        }
    }

    /// Returns the name of the program.
    pub(super) fn program(&self) -> &str {
        let mut words = self.classification.line.split_whitespace();
        // the value of a variable may be a secret
        words.find(|word| !word.contains('=')).unwrap_or_default()
    }
}
