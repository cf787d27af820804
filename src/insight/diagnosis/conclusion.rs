//! A diagnosis with the values that the fixes for its causes need.

use std::{
    fmt,
    ops::{Deref, DerefMut},
    sync::Arc,
};

use super::{Cause, Diagnosis, Runbooks, review::Grounds};
use crate::{domain::Time, insight::commits::GitTrace};

/// A masked [`Diagnosis`] with the unmasked grounds of its causes, which other programs do not get.
#[derive(Clone, PartialEq)]
pub struct Conclusion {
    pub(super) diagnosis: Diagnosis,
    pub(super) grounds: Vec<Grounds>,
    /// Whether it may lack all but the titles and the own evidence of its causes.
    pub is_brief: bool,
    /// What Git shows about its first cause, once that has been read.
    pub(crate) trace: Option<Arc<GitTrace>>,
}

impl Conclusion {
    pub(crate) fn grounds_of(&self, cause: &Cause) -> Option<&Grounds> {
        self.grounds.iter().find(|grounds| grounds.is_of(cause))
    }

    /// Takes the grounds of the causes that were copied from another conclusion.
    pub(crate) fn adopt_grounds(&mut self, other: &Self) {
        let causes = self.causes.iter();
        let copied = causes.filter(|cause| self.grounds_of(cause).is_none());
        let grounds = copied.filter_map(|cause| other.grounds_of(cause));
        let grounds: Vec<Grounds> = grounds.cloned().collect();
        self.grounds.extend(grounds);
    }

    pub(crate) fn add_trace(&mut self, trace: Arc<GitTrace>, runbooks: &Runbooks, now: Time) {
        trace.add_to(&mut self.diagnosis, runbooks, now);
        self.trace = Some(trace);
    }

    pub(crate) fn into_diagnosis(self) -> Diagnosis {
        self.diagnosis
    }
}

impl From<Diagnosis> for Conclusion {
    fn from(diagnosis: Diagnosis) -> Self {
        let grounds = Vec::new();
        Self {
            diagnosis,
            grounds,
            is_brief: false,
            trace: None,
        }
    }
}

impl Deref for Conclusion {
    type Target = Diagnosis;

    fn deref(&self) -> &Diagnosis {
        &self.diagnosis
    }
}

impl DerefMut for Conclusion {
    fn deref_mut(&mut self) -> &mut Diagnosis {
        &mut self.diagnosis
    }
}

/// Leaves out the grounds, which are not masked.
impl fmt::Debug for Conclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.diagnosis.fmt(f)
    }
}
