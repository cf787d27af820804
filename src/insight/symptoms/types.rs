//! The `Symptom` type.

use crate::{
    domain::{ObjectRef, Time},
    insight::Level,
};

/// An object in an abnormal state.
#[derive(Clone, Debug, PartialEq)]
pub struct Symptom {
    /// The severity.
    pub level: Level,
    /// The affected object.
    pub object: ObjectRef,
    /// The state in a word or two.
    pub what: String,
    /// The reason that the cluster reports; may be empty.
    pub why: String,
    /// When the state began, if known.
    pub since: Option<Time>,
}

pub(super) fn symptom(level: Level, object: ObjectRef, state: impl Into<String>) -> Symptom {
    Symptom {
        level,
        object,
        what: state.into(),
        why: String::new(),
        since: None,
    }
}
