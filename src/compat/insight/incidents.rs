//! The released API of `insight::incidents` that the program does not use.

use crate::{
    domain::{LogKey, ObjectRef},
    insight::incidents::{Consequence, Incident, Scan, incident_of, wanted_logs},
};

/// Former name of [`Scan`].
#[deprecated(note = "renamed to `Scan`")]
pub type Survey = Scan;

impl Consequence {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}

impl Scan {
    /// Returns the logs worth fetching: one for each container of a failing workload, worst
    /// incident first.
    #[must_use]
    pub fn wanted(&self) -> Vec<LogKey> {
        wanted_logs(&self.incidents, &self.diagnoses, |found| found)
    }

    /// Returns the incident whose root is `object`, or else one that affects it.
    #[must_use]
    pub fn incident_of(&self, object: &ObjectRef) -> Option<&Incident> {
        incident_of(&self.incidents, object)
    }
}
