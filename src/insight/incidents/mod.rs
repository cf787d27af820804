//! Symptoms collapsed into their roots.

mod coverage;
mod survey;
mod types;

pub(crate) use coverage::coverage;
pub use survey::{Survey, incident_of, survey, survey_with};
pub(crate) use types::is_known_cause;
pub use types::{Consequence, Incident, Severity};
