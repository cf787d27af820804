//! Application details that only the Argo CD API provides. They are read on demand.

use crate::domain::{Health, ObjectRef, Text, Time};

/// Resource tree, diff and sync windows of an application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppDetails {
    /// The resource tree, with parents before their children.
    pub tree: Vec<TreeNode>,
    /// Differences between the cluster and Git.
    pub differences: Vec<Difference>,
    /// Sync windows; `None` if reading them is not permitted.
    pub windows: Option<SyncWindows>,
    /// Events, newest first; `None` if reading them is not permitted.
    pub events: Option<Vec<AppEvent>>,
    /// The parts that could not be read, each with the reason.
    pub gaps: Vec<Text>,
}

/// An event of an application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppEvent {
    /// Machine-readable reason.
    pub reason: Text,
    /// Human-readable message.
    pub message: Text,
    /// Whether the event is a warning.
    pub warning: bool,
    /// When it was last seen.
    pub at: Option<Time>,
    /// Number of occurrences.
    pub count: i64,
}

/// An object in the tree of an application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TreeNode {
    /// Depth below the application; 0 for resources defined in Git.
    pub depth: usize,
    /// The object.
    pub object: ObjectRef,
    /// Health; `None` for kinds that have none, such as ConfigMap.
    pub health: Option<Health>,
    /// Health message or another notable detail; may be empty.
    pub note: Text,
    /// Whether the object is in the application's namespace but belongs to no application.
    pub orphaned: bool,
}

/// The way an object differs from Git.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DifferenceKind {
    /// Some fields differ.
    Changed,
    /// In Git, but not in the cluster.
    Missing,
    /// In the cluster, but no longer in Git.
    Extra,
}

/// One object that differs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The object.
    pub object: ObjectRef,
    /// The kind of difference.
    pub kind: DifferenceKind,
    /// The diff of its manifests, with a few lines of context around each change.
    pub lines: Vec<DiffLine>,
}

/// A line of a manifest diff.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiffLine {
    /// The same in both.
    Same(Text),
    /// In the cluster only.
    Live(Text),
    /// In Git only.
    Wanted(Text),
    /// Unchanged lines that are omitted.
    Gap,
}

/// Sync windows of an application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncWindows {
    /// Whether a manual sync is allowed now.
    pub can_sync: bool,
    /// All windows that apply to the application.
    pub windows: Vec<SyncWindow>,
}

/// A sync window.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncWindow {
    /// `allow` or `deny`.
    pub kind: Text,
    /// Start of the window, as a cron schedule.
    pub schedule: Text,
    /// Duration of the window.
    pub duration: Text,
    /// Whether manual syncs are allowed.
    pub manual: bool,
    /// Whether the window is active now.
    pub active: bool,
}
