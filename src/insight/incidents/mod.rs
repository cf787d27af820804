//! Groups symptoms into incidents by root cause.

mod cache;
mod candidates;
mod coverage;
mod expected;
mod grouping;
pub(crate) mod life;
mod pacing;
mod provider;
mod reconcile;
mod replicas;
mod result;
mod scan;
#[cfg(test)]
mod tests;
mod types;

pub(crate) use cache::Cache;
pub(crate) use coverage::coverage;
pub(crate) use pacing::{CpuShare, Slice};
pub use result::Scan;
pub use scan::{incident_of, survey, survey_with};
#[cfg(test)]
pub(crate) use tests::reconcile;
pub use types::{Consequence, Incident, Severity};
pub(crate) use types::{is_bare_cordon, is_known_cause, says_why};
