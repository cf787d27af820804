//! An entry of the timeline.

use crate::domain::{ObjectRef, Time};
use serde::Serialize;

/// The kind of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ChangeKind {
    /// A pod template changed.
    Rollout,
    /// Argo CD synced a revision.
    Sync,
    /// A warning event.
    Event,
    /// A condition became unhealthy.
    Condition,
    /// A container terminated.
    Restart,
    /// A Proxmox VE task.
    Task,
    /// An action taken from this console.
    #[serde(rename = "deed")]
    Action,
}

impl ChangeKind {
    /// Returns the label shown in the timeline.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Rollout => "rollout",
            Self::Sync => "sync",
            Self::Event => "event",
            Self::Condition => "condition",
            Self::Restart => "restart",
            Self::Task => "task",
            Self::Action => "action",
        }
    }

    /// Whether this is a symptom of a problem, rather than a change that someone made.
    pub const fn is_symptom(self) -> bool {
        matches!(self, Self::Event | Self::Condition | Self::Restart)
    }
}

/// One change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedChange {
    /// The time of the change.
    pub at: Time,
    /// The kind of the change.
    pub kind: ChangeKind,
    /// The object that changed.
    pub object: ObjectRef,
    /// A description. It may contain text from the cluster: sanitize it before display.
    pub what: String,
}
