//! The result of looking something up, which tells "it does not exist" from "it was not read".

use serde::{Deserialize, Serialize};

use super::Text;

/// The result of a lookup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lookup<T> {
    Found(T),
    /// The place where it would be was read, and it is not there.
    Absent,
    /// Nothing is known about it, for this reason.
    NotRead(Text),
}

impl<T> Default for Lookup<T> {
    fn default() -> Self {
        Self::NotRead(arcstr::literal!("not read"))
    }
}

impl<T> Lookup<T> {
    /// Returns what was found. `None` is no evidence that it does not exist.
    pub(crate) fn found(self) -> Option<T> {
        match self {
            Self::Found(found) => Some(found),
            Self::Absent | Self::NotRead(_) => None,
        }
    }

    /// Whether it is known not to exist.
    pub(crate) const fn is_absent(&self) -> bool {
        matches!(self, Self::Absent)
    }

    pub(crate) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Lookup<U> {
        self.and_then(|found| Lookup::Found(convert(found)))
    }

    /// Looks further in what was found.
    pub(crate) fn and_then<U>(self, next: impl FnOnce(T) -> Lookup<U>) -> Lookup<U> {
        match self {
            Self::Found(found) => next(found),
            Self::Absent => Lookup::Absent,
            Self::NotRead(reason) => Lookup::NotRead(reason),
        }
    }

    pub(crate) fn as_ref(&self) -> Lookup<&T> {
        match self {
            Self::Found(found) => Lookup::Found(found),
            Self::Absent => Lookup::Absent,
            Self::NotRead(reason) => Lookup::NotRead(reason.clone()),
        }
    }
}
