//! A request for a guest, with the privileges that it needs and the state that it leads to.

use reqwest::Method;

use crate::gate::Target;

/// A set of privileges, any one of which is enough. The first is reported if all are missing.
pub(in crate::gate) type AnyOf = &'static [&'static str];

/// The snapshot that an action acts on, as the host lists it now.
#[derive(Default)]
pub(in crate::gate) struct LiveSnapshot {
    pub name: String,
    /// Whether the snapshot includes the VM's memory, so that a rollback starts the VM by itself.
    pub has_memory: bool,
}

/// A request to the API, and what is awaited once its task has ended.
pub(in crate::gate) struct PveCall {
    pub method: Method,
    /// The path below the guest's own path.
    pub path: String,
    pub form: Vec<(&'static str, String)>,
    /// The privileges needed on the guest's path. Every entry must be satisfied.
    pub privileges: Vec<AnyOf>,
    /// If a second task starts the guest: what has been done by then.
    pub before_start: Option<String>,
    /// The guest's status once it is done, if the request sets it.
    pub end_status: Option<&'static str>,
    /// Whether a disk error had paused the guest, and may do so again.
    pub may_relapse: bool,
    pub result: GuestResult,
}

/// What the outcome of a request reports.
pub(in crate::gate) enum GuestResult {
    /// The guest's state.
    State,
    /// This effect, worded to follow the guest's name, and then its state.
    Effect(String),
    /// That the snapshot with this name exists.
    SnapshotTaken(String),
    /// That the snapshot with this name is gone.
    SnapshotDeleted(String),
}

impl PveCall {
    pub(in crate::gate) fn post(path: String, privilege: AnyOf) -> Self {
        Self {
            method: Method::POST,
            path,
            form: Vec::new(),
            privileges: vec![privilege],
            before_start: None,
            end_status: None,
            may_relapse: false,
            result: GuestResult::State,
        }
    }
}

/// The node of a guest, from its API path.
pub(super) fn node_of(target: &Target) -> &str {
    target.uid.split('/').nth(2).unwrap_or_default()
}
