//! Links firing alerts to the objects that they are about and to the incidents that they are a
//! symptom of. An alert is evidence that something is wrong, never its cause.

mod clusters;
mod fields;
mod incidents;
mod join;
mod linked;
mod object;
mod pod_name;
#[cfg(test)]
pub(crate) mod tests;
mod topic;
mod topic_causes;
mod words;

pub(crate) use clusters::Clusters;
pub(crate) use fields::AlertSeverity;
pub(crate) use incidents::{AlertIncidents, is_alert};
pub(crate) use linked::{Alerts, LinkedAlert, gap, read_gap};
