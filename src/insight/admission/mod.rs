//! Judges a pod template as the API server does when a controller creates a pod from it.
//!
//! Where a server can be asked, its answer counts. These rules explain that answer, and stand in for
//! it with a dump or a read-only login.

pub(crate) mod limit_range;
pub(crate) mod pod_security;
mod privilege;
pub(crate) mod quota;
pub(crate) mod scc;
pub(crate) mod template;

pub(crate) mod validation;

pub(crate) use privilege::{Privilege, PrivilegeField};

/// The effect of a change on one check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    /// With what the check showed.
    Passed(String),
    /// The check could not run, or fails without the change too.
    Open(String),
    /// The change makes the check fail.
    Refused(String),
}

impl Admission {
    /// Compares the violations before and after a change.
    fn of_violations(before: &[String], after: &[String], passed: String) -> Self {
        match (
            after.iter().find(|new| !before.contains(new)),
            after.first(),
        ) {
            (Some(new), _) => Self::Refused(new.clone()),
            (None, Some(old)) => Self::failed_before(old),
            (None, None) => Self::Passed(passed),
        }
    }

    pub(crate) fn failed_before(reason: &str) -> Self {
        Self::Open(format!("it fails with and without the change: {reason}"))
    }
}
