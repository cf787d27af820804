//! A Velero Backup, prepared for checking many PVCs against it.

use super::{
    filters::Filters,
    volume_policy::{PolicyError, VolumePolicies},
};
use crate::domain::Custom;

/// A Backup with its spec parsed.
pub(super) struct Backup<'a> {
    pub object: &'a Custom,
    /// Its name as it appears in the labels of records.
    pub label: String,
    pub filters: Filters,
    pub(super) policies: Result<VolumePolicies, PolicyError>,
}
