//! The data that tables are built from.

use std::{collections::BTreeMap, sync::Arc};

use jiff::tz::TimeZone;

use crate::{
    domain::{ObjectRef, Profile, Text, Time},
    insight::{
        alerts::LinkedAlert,
        capacity::{LossOutcome, NamespaceUse, NodeCapacity},
        incidents::{Incident, life::IncidentLog},
        policy::Finding,
        symptoms::Symptom,
        timeline::TimedChange,
    },
    inventory::Inventory,
    journal::ListedRecord,
    tui::{
        incidents::history::entry::HistoryEntry, kinds::containers::PodContainer,
        policy::groups::FindingGroup, resources::state::Resource,
    },
};

/// The data that tables are built from.
#[derive(Clone, Copy)]
pub(crate) struct TableData<'a> {
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    pub nodes: &'a [NodeCapacity],
    /// Why `nodes` lacks the requests of some pods.
    pub uncounted_pods: Option<&'static str>,
    /// The effect of losing each node, in node order. Nodes that were not simulated have no entry.
    pub losses: Option<&'a BTreeMap<Text, LossOutcome>>,
    /// The sums of each namespace that runs pods, once they were computed for their table.
    pub namespaces: Option<&'a BTreeMap<Text, NamespaceUse>>,
    /// The rows of the table of containers, while it is being filled.
    pub containers: &'a [Arc<PodContainer>],
    /// The object whose pods are listed, while their table is being filled.
    pub pods_of: Option<&'a ObjectRef>,
    pub incidents: &'a [Incident],
    pub alerts: &'a [Arc<LinkedAlert>],
    /// The kind of the table that is being filled, if it has no table of its own.
    pub resource: Option<&'a Resource>,
    pub symptoms: &'a [Symptom],
    /// The changes of the open timeline, oldest first.
    pub changes: &'a [Arc<TimedChange>],
    /// The rows of the history, while it is shown, and the log that they come from.
    pub history: &'a [Arc<HistoryEntry>],
    pub incident_log: Option<&'a IncidentLog>,
    /// The selected namespace, if any.
    pub namespace: Option<&'a str>,
    /// The policy findings, if their table is open.
    pub findings: &'a [Arc<Finding>],
    /// The same, by rule.
    pub finding_groups: &'a [Arc<FindingGroup>],
    /// The rows of the journal's table, while it is being filled.
    pub records: &'a [Arc<ListedRecord>],
    pub now: Time,
    pub zone: &'a TimeZone,
}

impl<'a> TableData<'a> {
    /// Returns data that has only an inventory.
    pub(crate) fn of(inventory: &'a Inventory, profile: &'a Profile, now: Time) -> Self {
        static UTC: TimeZone = TimeZone::UTC;
        Self {
            inventory,
            profile,
            nodes: &[],
            uncounted_pods: None,
            losses: None,
            namespaces: None,
            containers: &[],
            pods_of: None,
            incidents: &[],
            alerts: &[],
            resource: None,
            symptoms: &[],
            changes: &[],
            history: &[],
            incident_log: None,
            namespace: None,
            findings: &[],
            finding_groups: &[],
            records: &[],
            now,
            zone: &UTC,
        }
    }
}
