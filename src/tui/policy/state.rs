//! The input and the result of a policy run.

use std::sync::Arc;

use super::groups::FindingGroup;
use crate::{domain::Time, insight::policy::Finding};

/// The result of the policy checks. It is kept while the findings table is open.
pub(crate) struct PolicyResult {
    pub findings: Vec<Arc<Finding>>,
    pub groups: Vec<Arc<FindingGroup>>,
    /// One line for each thing that could not be checked.
    pub(super) gaps: Vec<String>,
    pub(super) input: PolicyInput,
}

/// Identifies the input of a policy run.
#[derive(Clone, PartialEq)]
pub(crate) struct PolicyInput {
    pub(super) facts: u64,
    pub(super) namespace: Option<String>,
    pub(super) at: Time,
    /// Whether a kind was still being listed, as after a switch of the context or the namespace.
    pub(super) is_loading: bool,
}
