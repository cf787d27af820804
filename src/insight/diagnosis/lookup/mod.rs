//! Helpers that find facts about an object for the rules. Some match what they find against the
//! runbooks, but none diagnoses another object.

pub(crate) mod attachments;
pub(crate) mod attempts;
pub(crate) mod conditions;
pub(crate) mod controller_logs;
pub(crate) mod csi_drivers;
pub(crate) mod guest_logs;
pub(crate) mod hostnames;
pub(crate) mod intended;
pub(crate) mod listeners;
pub(crate) mod log_tail;
pub(crate) mod mounts;
pub(crate) mod operator_records;
pub(crate) mod pod_stage;
pub(crate) mod probe_failures;
pub(crate) mod repeated_errors;
pub(crate) mod settings;
pub(crate) mod shares;
pub(crate) mod signing_requests;
pub(crate) mod stopping;
pub(crate) mod success;
pub(crate) mod summary;
pub(crate) mod words;
pub(crate) mod workloads;

pub(crate) use crate::text::similar;
