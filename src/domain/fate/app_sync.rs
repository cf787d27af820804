//! The objects and fates of one sync.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde_json::Value;

use super::Fate;
use crate::domain::{ObjectRef, edit::FieldPath, installation::Installation};

/// The fields that a change sets in one object, and in which Argo CD ignores differences.
#[derive(Clone, Debug, Default)]
pub(crate) struct IgnoredChange {
    pub fields: Vec<FieldPath>,
    /// Those of which that is not known.
    pub doubtful: Vec<FieldPath>,
    /// Whether nothing else changes in the object, so that it stays Synced.
    pub is_whole: bool,
}

/// The next sync of one Application.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppSync {
    /// Its manifest.
    pub app: Value,
    /// The Argo CD that syncs it.
    pub argocd: Arc<Installation>,
    /// The last manifests that built, and the live objects that those lack.
    pub before: BTreeMap<ObjectRef, Value>,
    pub after: BTreeMap<ObjectRef, Value>,
    /// The fate of each object that runs or has a manifest.
    pub fates: BTreeMap<ObjectRef, Fate>,
    /// Why the fate of an object is not known, where that is not the rendering.
    pub doubts: BTreeMap<ObjectRef, &'static str>,
    /// The objects in `before` that have its tracking mark, and never had a manifest.
    pub undeclared: BTreeSet<ObjectRef>,
    /// The new and changed manifests of the kinds that Argo CD excludes. They are not in `after`.
    pub excluded: BTreeMap<ObjectRef, Value>,
    /// With `RespectIgnoreDifferences`, these fields have their old values in `after`.
    pub ignored: BTreeMap<ObjectRef, IgnoredChange>,
    /// The objects that Argo CD lists, and has not synced.
    pub unsynced: BTreeSet<ObjectRef>,
    /// The objects that exist although the Application does not have them yet. Of a Secret, only the name.
    pub adopted: BTreeMap<ObjectRef, Value>,
    /// The objects that the cluster is known to lack.
    pub absent: BTreeSet<ObjectRef>,
    /// Whether it happens without anyone syncing.
    pub is_automatic: bool,
    /// Whether Argo CD may see no difference, so that only a later sync applies the manifests.
    pub is_idle: bool,
    /// Whether Helm renders any of the manifests.
    pub has_chart: bool,
    /// Whether it then deletes what Git no longer has.
    pub prunes: bool,
    /// Whether it is for the cluster that was read.
    pub is_here: bool,
    /// Whether its Application is, or is going to be, in a cluster that was read.
    pub is_read: bool,
    /// Whether it is known to apply exactly these objects.
    pub is_exact: bool,
    /// Whether the objects are live ones, and not manifests.
    pub is_live: bool,
}
