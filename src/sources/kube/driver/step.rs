//! The steps that the driver takes, and the ways in which one ends.

use std::time::Duration;

use tokio::{sync::watch, time::timeout};

use super::endpoint::ListSource;
use crate::sources::kube::{
    client::{
        health::{self, Health},
        http::ReadError,
    },
    wire::WireError,
};

/// A way to read a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::sources::kube) enum ReadRequest {
    /// A paged list.
    List(ListSource),
    /// A watch that begins with all objects.
    StreamingList,
    /// A watch of about five minutes, from the last resource version.
    Watch,
    /// A watch of one second, which returns the changes without holding a connection.
    ShortWatch,
}

/// A pause, and the request that follows it.
pub(super) struct ReadStep {
    pub pause: Pause,
    pub request: ReadRequest,
}

/// How a subscriber wants its objects to be kept up to date while nothing fails.
#[derive(Clone, Copy)]
pub(in crate::sources::kube) enum Refresh {
    Watch,
    /// A short watch after this time.
    ShortWatch(Duration),
    /// A list after this time.
    List(Duration),
}

/// A delay, and how the server's health changes it.
#[derive(Clone, Copy)]
pub(super) enum Pause {
    None,
    /// Ends early when the server recovers.
    UntilRecovery(Duration),

    /// Ends early when an outage begins. During an outage, it lasts until the server is back.
    Poll(Duration),
}

impl Pause {
    /// Waits. Returns `false` if the program is found to be exiting.
    pub(super) async fn wait(self, health: &mut watch::Receiver<Health>) -> bool {
        match self {
            Self::None => {}
            Self::UntilRecovery(delay) => {
                return timeout(delay, recovery(health)).await.unwrap_or(true);
            }

            Self::Poll(interval) => health::pause(health, interval).await,
        }
        true
    }
}

/// Waits for a change to `Up`. Returns `false` if the health check has ended.
async fn recovery(health: &mut watch::Receiver<Health>) -> bool {
    while health.changed().await.is_ok() {
        if *health.borrow_and_update() == Health::Up {
            return true;
        }
    }
    false
}

/// A request that has ended.
pub(super) struct Attempt {
    pub request: ReadRequest,
    /// `Ok` if the list is complete, or if the server has closed the watch.
    pub result: Result<(), Interruption>,
    /// The time for which the watch was open, if the server accepted one.
    pub open_for: Option<Duration>,
    /// Whether the last list, paged or streaming, was completed.
    pub is_listed: bool,
    /// Whether there is a resource version to watch from.
    pub can_resume: bool,
    /// Whether the server is unavailable now.
    pub is_outage: bool,
}

/// The reason why a request did not reach its end.
pub(in crate::sources::kube) enum Interruption {
    /// The request or its response failed.
    Failed(ReadError),
    /// The connection may be dead: the server or the watch was silent for long.
    InDoubt,
    /// The subscriber has no room for the objects.
    TooLarge,
    /// The subscriber takes no more objects, or the program is exiting.
    Cancelled,
}

impl From<ReadError> for Interruption {
    fn from(err: ReadError) -> Self {
        Self::Failed(err)
    }
}

impl From<WireError> for Interruption {
    fn from(err: WireError) -> Self {
        Self::Failed(err.into())
    }
}
