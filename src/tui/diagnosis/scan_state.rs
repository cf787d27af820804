//! Results of the diagnosis scans, and the state that schedules them.

use std::{sync::Arc, time::Duration};

use crate::{
    domain::{ObjectRef, Time},
    insight::incidents::Scan,
    inventory::FiringAlerts,
};

/// Results of the scans, and the state that decides when the next one is due.
#[derive(Default)]
pub(crate) struct ScanState {
    /// Result of the last scan; `None` before the first one.
    pub found: Option<Scan>,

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

impl ScanState {
    /// Makes the next scan due.
    pub(crate) const fn expire(&mut self) {
        self.last = None;
    }
}
