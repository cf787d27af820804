//! Errors of the requests to Proxmox VE and of the checks before them.

use crate::sources::proxmox::{PveResponseError, TicketError, is_dropped};

/// The lock file of the host's task list, which is taken after a task has started.
const TASK_LIST: &str = "/.active.lock";

/// The failure of one request.
#[derive(Debug, thiserror::Error)]
pub(super) enum RequestError {
    #[error("the login failed: {0}")]
    Login(#[source] Box<Self>),
    #[error(transparent)]
    Ticket(#[from] TicketError),
    #[error("cannot connect")]
    Connect(#[source] reqwest::Error),
    #[error("the request timed out")]
    TimedOut(#[source] reqwest::Error),
    #[error("the connection was lost")]
    ConnectionLost(#[source] reqwest::Error),
    #[error("the response was truncated")]
    Incomplete(#[source] PveResponseError),
    /// The daemon behind the proxy did not respond, but may have started the task.
    #[error("{0} {1}")]
    Backend(u16, String),
    /// The task has started, but could not be added to the task list.
    #[error("{0}")]
    TaskNotListed(String),
    #[error("{1} ({0}){advice}", advice = login_advice(*.0))]
    Rejected(u16, String),
}

const fn login_advice(status: u16) -> &'static str {
    match status {
        401 => ": log in again",
        _ => "",
    }
}

impl RequestError {
    /// Whether the server may have acted on the request.
    pub(super) const fn may_have_applied(&self) -> bool {
        match self {
            Self::Login(_) | Self::Ticket(_) | Self::Connect(_) | Self::Rejected(..) => false,
            Self::TimedOut(_)
            | Self::ConnectionLost(_)
            | Self::Incomplete(_)
            | Self::Backend(..)
            | Self::TaskNotListed(_) => true,
        }
    }

    pub(super) fn is_dropped(&self) -> bool {
        match self {
            Self::Login(err) => err.is_dropped(),
            Self::Backend(status, message) => is_dropped(*status, message),
            other => matches!(other, Self::ConnectionLost(_) | Self::Incomplete(_)),
        }
    }

    /// The error status of the response, if there was one.
    pub(super) const fn status(&self) -> Option<u16> {
        match self {
            Self::Backend(code, _) | Self::Rejected(code, _) => Some(*code),
            Self::TaskNotListed(_) => Some(500),
            _ => None,
        }
    }
}

impl From<reqwest::Error> for RequestError {
    fn from(err: reqwest::Error) -> Self {
        if err.is_connect() {
            Self::Connect(err)
        } else if err.is_timeout() {
            Self::TimedOut(err)
        } else {
            Self::ConnectionLost(err)
        }
    }
}

impl From<PveResponseError> for RequestError {
    fn from(err: PveResponseError) -> Self {
        match err {
            PveResponseError::Broken(_) | PveResponseError::InvalidJson(_) => Self::Incomplete(err),
            PveResponseError::Status(code @ 595..=599, message) => Self::Backend(code, message),
            PveResponseError::Status(500, message) if message.contains(TASK_LIST) => {
                Self::TaskNotListed(message)
            }
            PveResponseError::Status(code, message) => Self::Rejected(code, message),
        }
    }
}

/// The reason why a check before a request failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum CheckError {
    #[error("Proxmox VE guests do not support this action")]
    Unsupported,
    #[error("the snapshot no longer exists")]
    SnapshotMissing,
    #[error(
        "{0} has a volume without snapshots, such as a raw image on a directory or share, plain LVM or a bind mount: back it up instead"
    )]
    NoSnapshots(String),
    #[error("{0}")]
    RollbackBlocked(String),
    #[error("the snapshot is unfinished ({0})")]
    SnapshotUnfinished(String),
    #[error("its snapshots could not be read: {0}")]
    SnapshotsUnreadable(#[source] RequestError),
    #[error("it could not be read: {0}")]
    Unreadable(#[source] RequestError),
}
