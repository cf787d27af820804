//! Requests and replies of interactive commands.

use std::{process::ExitStatus, time::Duration};

use crate::{
    domain::{Guest, ObjectRef, PlaybookRun},
    gate::command::{ClearedCommand, TerminalUse},
    insight::diagnosis::inside::{InsideResults, Inspection},
    inventory::Inventory,
};

pub(crate) enum InteractiveRequest {
    /// Report the first of these lines whose tool is installed, as
    /// [`Event::ToolFound`](crate::tui::Event::ToolFound).
    FindTool {
        lines: Vec<String>,
        /// The notice if there is none.
        missing: String,
    },
    /// Build the command for a shell in a guest.
    GuestCommand {
        guest: Box<Guest>,
        /// Whether its installation has no other host.
        is_only_host: bool,
    },
    /// Find the playbooks of a guest.
    FindPlaybooks {
        id: u64,
        guest: Box<Guest>,
        /// All guests, because a host of an inventory stands for the one that it is most like.
        guests: Vec<Guest>,
    },
    Run(Box<TerminalRun>),
    Inspect(Box<InspectionRun>),
}

/// Checks to run inside a container.
pub(crate) struct InspectionRun {
    pub cleared: ClearedCommand,
    pub who: String,
    /// The subject of the diagnosis that they are for.
    pub subject: ObjectRef,
    pub inspection: Inspection,
    pub inventory: Inventory,
}

pub(crate) enum InspectionOutcome {
    Checked(InsideResults),
    NoShell,
    /// The reason why there is no result.
    Failed(String),
}

/// A command to run in the terminal.
pub(crate) struct TerminalRun {
    /// The ID under which its outcome is delivered.
    pub id: u64,
    pub cleared: ClearedCommand,
    pub who: String,
    pub terminal: TerminalUse,
}

pub(crate) enum InteractiveReply {
    /// The reason why nothing was run.
    NotRun(String),
    Ended {
        status: ExitStatus,
        took: Duration,
    },
    /// The arguments for a shell in this guest, or the reason why there are none.
    GuestCommand(ObjectRef, Result<Vec<String>, String>),
    /// The playbooks for the request with this ID, or the reason why there are none.
    Playbooks(u64, Result<Vec<PlaybookRun>, String>),
    /// A command has chosen this context, or changed its login.
    Reconnect(String),
    /// The result of an [`InspectionRun`] for this subject.
    Inspected(ObjectRef, Box<Inspection>, InspectionOutcome),
}
