//! The objects and fates of one sync.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Fate;
use crate::domain::ObjectRef;

/// The next sync of one Application.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppSync {
    /// Its manifest.
    pub app: Value,
    /// The last manifests that built, and the live objects that those lack.
    pub before: BTreeMap<ObjectRef, Value>,
    pub after: BTreeMap<ObjectRef, Value>,
    /// The fate of each object that runs or has a manifest.
    pub fates: BTreeMap<ObjectRef, Fate>,
    /// The objects that Argo CD lists, and has not synced.
    pub unsynced: BTreeSet<ObjectRef>,
    /// The objects that exist although the Application does not have them yet. Of a Secret, only the name.
    pub adopted: BTreeMap<ObjectRef, Value>,
    /// The objects that the cluster is known to lack.
    pub absent: BTreeSet<ObjectRef>,
    /// Whether it happens without anyone syncing.
    pub is_automatic: bool,
    /// Whether it then deletes what Git no longer has.
    pub prunes: bool,
    /// Whether it is for the cluster that was read.
    pub is_here: bool,
    /// Whether it is known to apply exactly these objects.
    pub is_exact: bool,
    /// Whether the objects are live ones, and not manifests.
    pub is_live: bool,
}
