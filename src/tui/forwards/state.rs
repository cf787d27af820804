//! State of the port-forwards and of their dialogs.

use crate::{domain::Time, gate::command::PortForward, tui::widgets::Caret};

/// A port-forward that runs or has failed.
pub(crate) struct Forward {
    pub(super) id: u64,
    /// The context of the console when it was started.
    pub(super) context: String,
    pub(super) command: PortForward,
    pub(super) started: Time,
    pub(super) state: State,
    /// The local addresses that the tool has announced.
    pub(super) addresses: Vec<String>,
    /// The tool's last error.
    pub(super) error: Option<String>,
}

impl Forward {
    /// The context that the tool connects to.
    pub(super) fn effective_context(&self) -> &str {
        self.command.context.as_ref().unwrap_or(&self.context)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Starting,
    Active,
    Failed,
}

/// The dialog that asks for the port to forward.
pub(crate) struct PortDialog {
    /// The forward, still without ports.
    pub(super) command: PortForward,
    pub(super) offered: Vec<OfferedPort>,
    pub(super) cursor: usize,
    /// Typed ports, which win over the offered ones.
    pub(super) typed: String,
    pub(super) caret: Caret,
}

/// A port of the selected object.
pub(super) struct OfferedPort {
    pub number: i32,
    pub description: String,
}
