//! The user's choice to keep the volumes of a cluster, and the manifests of those that were kept. Both
//! are stored on this machine, not in the cluster.

use std::{collections::BTreeSet, path::PathBuf, sync::Arc};

use serde_json::Value;

use super::Inventory;
use crate::domain::{Kind, Time, Volume};

/// Whether the gate keeps the newly bound volumes of a cluster, and which it leaves alone.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Keeping {
    /// The file that stores the choice. A dump has none.
    pub file: Option<PathBuf>,
    pub choice: KeepChoice,
    pub exclusions: Exclusions,
    /// Whether the guard held when this machine last read its policies.
    pub guard_held: bool,
    /// The kept PVs whose manifests are in the journal.
    pub saved: Vec<SavedVolume>,
    /// The UIDs of the PVCs and PVs whose data the user has agreed to delete.
    pub given_up: BTreeSet<String>,
    /// Why the journal could not be read.
    pub journal_error: Option<String>,
}

/// The newest manifest of a kept PV.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SavedVolume {
    pub name: String,
    pub uid: String,
    pub saved: Time,
    /// Its `apiVersion`, `kind`, name, labels, annotations and `spec`.
    pub manifest: Value,
    /// The fields that were left out, because they look like secrets.
    pub masked: Vec<String>,
    /// The PV as it would be if it were Released. `None` if the manifest is not that of a PV.
    pub volume: Option<Arc<Volume>>,
}

/// The stored choice.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum KeepChoice {
    #[default]
    Off,
    On,
    /// It is on, but the last attempt to keep the volumes failed for this reason.
    Failing(String),
}

/// The volumes that the configuration excludes. `*` matches any text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Exclusions {
    /// Patterns for `NAMESPACE/NAME` of a PVC.
    pub pvcs: Vec<String>,
    /// Patterns for the name of a StorageClass.
    pub classes: Vec<String>,
}

impl Inventory {
    pub(crate) fn keeping(&self) -> &Keeping {
        &self.keeping
    }

    pub(crate) fn set_keeping(&mut self, keeping: Keeping) {
        if *self.keeping != keeping {
            self.keeping = Arc::new(keeping);
            self.version += 1;
            self.facts += 1;
        }
    }

    /// Whether a plan can count on the gate to keep the bound volumes before it is sent.
    pub(crate) fn keeps_volumes(&self) -> bool {
        self.keeping.choice == KeepChoice::On && self.freshness(Kind::Volume).is_complete()
    }

    /// Whether keeping is not in effect, and can be offered.
    pub(crate) fn can_start_keeping(&self) -> bool {
        self.keeping.file.is_some()
            && self.keeping.choice != KeepChoice::On
            && self.freshness(Kind::Volume).is_complete()
    }
}
