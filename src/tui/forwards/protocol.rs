//! The requests and replies about port-forwards.

use crate::gate::command::PortForward;

/// A request about the forward with an ID.
pub(crate) enum ForwardRequest {
    /// Start it in this context.
    Start(u64, String, Box<PortForward>),
    Stop(u64),
}

impl ForwardRequest {
    /// Returns the ID and the event that end the request without running it.
    pub(crate) fn refuse(self, reason: &str) -> (u64, ForwardEvent) {
        match self {
            Self::Start(id, ..) => (id, ForwardEvent::Failed(reason.into())),
            Self::Stop(id) => (id, ForwardEvent::NotStopped(reason.into())),
        }
    }
}

/// A change of a forward.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ForwardEvent {
    /// The tool listens on this address.
    Listening(String),
    /// The tool printed an error, and may keep running.
    Error(String),
    /// The tool has exited or could not be started, with the reason.
    Failed(String),
    /// The tool was stopped as requested.
    Stopped,
    /// The request to stop was refused, with the reason.
    NotStopped(String),
}
