//! The watcher of one kind, its state between watches, and the ways in which a watch ends.

use std::time::Duration;

use tokio::sync::{mpsc, watch};

use super::{retry_log::RetryLog, stall::StallEvent};
use crate::{
    domain::{Denial, Freshness, Kind, Text, Time},
    inventory::{Change, Update},
    sources::kube::{
        client::{
            health::Health,
            http::{Getter, ReadError},
        },
        translate::SharedTranslator,
    },
};

/// Watches one kind and sends its changes to the inventory.
pub(in crate::sources::kube) struct Watcher {
    pub getter: Getter,
    pub kind: Kind,
    /// Path of the list.
    pub path: String,
    /// Namespace, or `None` for all namespaces.
    pub namespace: Option<Text>,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Receiver<Health>,
    /// Builds the freshness to report while the watch is live.
    pub live: fn(Time, &PartialAccess) -> Freshness,
    /// The second argument of `live`.
    pub partial: PartialAccess,
    /// Interns the parts that objects have in common.
    pub translator: SharedTranslator,
}

/// Describes a kind that is readable in some namespaces only.
#[derive(Clone, Debug, Default)]
pub(in crate::sources::kube) struct PartialAccess {
    /// The readable namespaces.
    pub namespaces: Vec<Text>,
    /// The permission that is denied in the other namespaces.
    pub denial: Denial,
}

/// The reason why a watch ended.
pub(super) enum WatchEnd {
    /// The receiver of the updates was dropped.
    Shutdown,
    /// The request or the stream failed.
    Failed(ReadError),
    /// The watch ended normally, or can resume from the same resource version.
    Resume,
    /// The watch failed to start or ended immediately. Reopening it without a delay would loop
    /// forever.
    EndedEarly(ReadError),
    /// The server cannot stream lists.
    NoStream,
    /// The kind can be listed but not watched.
    NoWatch,
}

pub(super) struct WatchState {
    pub version: String,
    pub changes: Vec<Change>,
    pub since_sweep: usize,
    pub streams: bool,
    pub listed: bool,
    pub live_at: Option<Time>,
    /// Whether no failure was detected since `live_at`.
    pub is_live: bool,
    /// Time to wait for an expensive request after the server recovers. Doubles after each timeout.
    pub stall_timeout: Duration,
    /// Number of consecutive watches that ended early although the server was reachable.
    pub early_ends: u32,
    pub log: RetryLog,
}

/// Returns the end of the watch that a stall event causes, or `None` if the watch continues.
pub(super) fn end_for_stall(stall: StallEvent) -> Option<WatchEnd> {
    match stall {
        StallEvent::Lost(err) => Some(WatchEnd::Failed(err)),
        StallEvent::Unanswered => {
            let reason = "the server responds to other requests, but not to this one";
            Some(WatchEnd::Failed(ReadError::Transport(reason.into())))
        }
        StallEvent::Recovered => Some(WatchEnd::Resume),
        StallEvent::Shutdown => Some(WatchEnd::Shutdown),
        StallEvent::Silent(_) => None,
    }
}
