//! The result of a backup check.

use crate::domain::{ObjectRef, Text, Time};
use serde::Serialize;

/// The certainty that a PVC's data is in a backup, worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum BackupStatus {
    /// No backup has the data.
    None,
    /// Something that the status depends on could not be read or reached.
    Unknown,
    /// Velero's rules select the data, but the evidence could not be read; or a copy exists, but cannot
    /// be relied on.
    Likely,
    /// A finished, unexpired copy of this exact PVC is in an available location.
    Proven,
}

impl BackupStatus {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Unknown => "unknown",
            Self::Likely => "likely",
            Self::Proven => "proven",
        }
    }
}

/// The backup status of one PVC, with its evidence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Coverage {
    pub status: BackupStatus,
    /// The evidence, as a sentence.
    pub reason: String,
    /// The time and name of the Backup or snapshot that the status refers to.
    pub source: Option<(Time, Text)>,
    /// That Backup or snapshot.
    pub copy: Option<ObjectRef>,
}

impl Coverage {
    pub(crate) fn new(status: BackupStatus, reason: impl Into<String>) -> Self {
        Self {
            status,
            reason: reason.into(),
            source: None,
            copy: None,
        }
    }
}

/// A status with its reason, which is worded to follow a Backup's name.
pub(super) type Finding = (BackupStatus, String);
