//! Results of the diagnosis scans, and the state that schedules them.

use std::{sync::Arc, time::Duration};

use crate::{
    domain::{ObjectRef, Text, Time},
    insight::incidents::{Incident, SharedScan},
    inventory::FiringAlerts,
};

/// Results of the scans, and the state that decides when the next one is due.
#[derive(Default)]
pub(crate) struct ScanState {
    /// Result of the last scan; `None` before the first one.
    pub found: Option<SharedScan>,
    /// Recently resolved incidents, newest first.
    pub closed: Vec<ResolvedIncident>,
    /// Incidents that recent scans no longer found, but that are not yet resolved.
    pub(super) absent: Vec<AbsentIncident>,
    /// Input of the last or the running scan.
    pub(super) last: Option<ScanInput>,
    /// The alerts of that scan.
    pub(super) alerts: Option<Arc<FiringAlerts>>,
    pub(super) running: bool,
    /// When the first pods arrived and the first scan started to wait for the other kinds.
    pub(super) loading: Option<Time>,
    /// The time from the last scan to the next, if something has changed.
    pub(super) pause: Duration,
    /// The objects whose causes that scan was asked to word.
    pub(super) shown: Vec<ObjectRef>,
}

/// Version of the inventory that a scan used.
#[derive(Clone, Copy)]
pub(super) struct ScanInput {
    pub(super) version: u64,
    pub(super) facts: u64,
    /// A hash of the symptoms in the totals at that time.
    pub(super) symptoms: u64,
    pub(super) at: Time,
}

/// A resolved incident.
pub(crate) struct ResolvedIncident {
    pub id: Text,
    pub title: String,
    pub at: Time,
}

/// An incident that scans no longer find, and the time it disappeared.
pub(super) struct AbsentIncident {
    pub(super) incident: Incident,
    pub(super) since: Time,
}
