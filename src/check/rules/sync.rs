//! The objects that a change gives to Argo CD.

use super::result::{CheckKind, ObjectResult, Severity};
use crate::{
    domain::{
        ObjectRef,
        declared::manifest::{
            destination_cluster, destination_namespace, group, is_regenerated_as, kind, namespace,
            object_of, sync_option,
        },
        edit::FieldPath,
        fate::{AppSync, Fate, LeftBecause},
        json::{name, printed},
    },
    insight::admission::Admission,
};
use serde_json::Value;
use std::collections::BTreeSet;

/// An object that a sync creates, changes or removes.
#[derive(Clone, Copy)]
pub(crate) struct Changed<'a> {
    pub index: usize,
    pub sync: &'a AppSync,
    /// Null if it is new.
    pub before: &'a Value,
    /// Null if it is removed.
    pub after: &'a Value,
}

impl<'a> Changed<'a> {
    /// Whether it leaves Git only because its generator gives it another name.
    pub(crate) fn is_regenerated(self) -> bool {
        let object = self.object();
        let mut remaining = self.sync.after.keys();
        self.after.is_null() && remaining.any(|other| is_regenerated_as(&object, other))
    }

    pub(crate) fn manifest(self) -> &'a Value {
        if self.after.is_null() {
            self.before
        } else {
            self.after
        }
    }

    pub(crate) fn object(self) -> ObjectRef {
        object_of(self.manifest())
    }

    /// Whether the sync creates it. An earlier commit may have had it, and never synced.
    pub(crate) fn is_new(self) -> bool {
        self.before.is_null() || self.sync.absent.contains(&self.object())
    }

    /// Whether the cluster is known not to have its earlier manifest.
    pub(crate) fn is_behind(self) -> bool {
        self.is_new() || self.sync.unsynced.contains(&self.object())
    }

    pub(crate) fn has_option(self, option: &str) -> bool {
        sync_option(&self.sync.app, self.manifest(), option) == "true"
    }

    /// Returns its fate. An edit of a live object is no sync, and is only applied.
    pub(crate) fn fate(self) -> Fate {
        self.sync
            .fates
            .get(&self.object())
            .copied()
            .unwrap_or(Fate::Applied)
    }

    /// Whether Argo CD deletes it if it cannot be updated, or does so in some versions.
    pub(crate) fn is_recreated(self) -> bool {
        matches!(self.fate(), Fate::Recreated(_) | Fate::Cascaded)
            || self.sync.doubts.contains_key(&self.object())
    }

    pub(crate) fn result(self, check: CheckKind, outcome: Admission) -> ObjectResult {
        let field = match &outcome {
            Admission::Refused(reason) => self.field_named_in(reason),
            _ => FieldPath::default(),
        };
        ObjectResult {
            sync: self.index,
            object: self.object(),
            check,
            outcome,
            severity: Severity::critical_if(self.sync.is_exact),
            is_gap: false,
            place: (self.object(), field),
            cause: None,
            repair: None,
            remains: false,
        }
    }

    pub(crate) fn refused(self, check: CheckKind, reason: impl Into<String>) -> ObjectResult {
        self.result(check, Admission::Refused(reason.into()))
    }

    pub(crate) fn not_checked(self, check: CheckKind, reason: impl Into<String>) -> ObjectResult {
        ObjectResult {
            is_gap: true,
            ..self.result(check, Admission::Open(reason.into()))
        }
    }

    /// Returns the field that a message fits best, and of those a changed one. It only chooses the line to show.
    pub(crate) fn field_named_in(self, message: &str) -> FieldPath {
        let words: Vec<&str> = message
            .split(|c: char| !c.is_alphanumeric() && !"-_".contains(c))
            .collect();
        let score = |(path, value): &(FieldPath, &Value)| {
            let keys = path.key_names();
            let text = printed(value);
            let is_named = |key: &&str| key.len() > 4 && words.contains(key);
            let has_value = text.len() > 1
                && keys.len() > 1
                && text != name(self.after)
                && text != namespace(self.after)
                && (words.contains(&&*text)
                    || text.contains([':', '.']) && message.contains(&text));
            let is_changed = !self.before.is_null() && path.get(self.before) != Some(value);
            keys.iter().copied().filter(is_named).count()
                + usize::from(keys.last().is_some_and(is_named))
                + 2 * usize::from(has_value)
                + 3 * usize::from(is_changed)
        };
        let best = FieldPath::leaves(self.after)
            .into_iter()
            .rev()
            .max_by_key(score);
        best.filter(|best| score(best) > 0)
            .map(|(path, _)| path)
            .unwrap_or_default()
    }
}

/// The syncs that one change causes.
#[derive(Default)]
pub(crate) struct Syncs {
    pub all: Vec<AppSync>,
    /// Without a cluster: the objects of the other Applications, each with its Application's name.
    pub others: Vec<(String, Value)>,
    /// Without a cluster: the namespaces into which something is deployed that no manifest here shows.
    pub opaque_namespaces: BTreeSet<String>,
    /// Whether the change also deploys something that was not rendered.
    pub is_partial: bool,
}

impl Syncs {
    /// Returns every object that is applied, changed or not.
    pub(crate) fn applied(&self) -> impl Iterator<Item = Changed<'_>> {
        self.all.iter().enumerate().flat_map(|(index, sync)| {
            sync.after.iter().map(move |(object, after)| Changed {
                index,
                sync,
                before: sync.before.get(object).unwrap_or_default(),
                after,
            })
        })
    }

    pub(crate) fn changed(&self) -> impl Iterator<Item = Changed<'_>> {
        self.applied()
            .filter(|applied| applied.before != applied.after)
    }

    /// Returns the manifests that the cluster has, or is taken to have.
    pub(crate) fn running(&self) -> impl Iterator<Item = &Value> {
        let here = self.all.iter().filter(|sync| sync.is_here);
        let own = here.flat_map(|sync| {
            let all = sync.before.iter();
            all.filter(|(object, _)| !sync.absent.contains(object))
                .map(|(_, manifest)| manifest)
        });
        own.chain(self.others.iter().map(|(_, manifest)| manifest))
    }

    /// Returns every object that runs or has a manifest.
    pub(crate) fn objects(&self) -> impl Iterator<Item = Changed<'_>> {
        self.all.iter().enumerate().flat_map(|(index, sync)| {
            let objects = sync.fates.keys().map(move |object| Changed {
                index,
                sync,
                before: sync.before.get(object).unwrap_or_default(),
                after: sync.after.get(object).unwrap_or_default(),
            });
            objects.filter(|object| !object.manifest().is_null())
        })
    }

    /// Returns the objects that leave Git altogether, and that a sync with pruning deletes.
    pub(crate) fn removed(&self) -> impl Iterator<Item = Changed<'_>> {
        self.objects().filter(|object| {
            let fate = object.fate();
            object.after.is_null()
                && (fate.is_deletion() || fate == Fate::Left(LeftBecause::NoPruning))
                && self.other_application(*object).is_none()
        })
    }

    /// Returns another Application that has a manifest for an object.
    pub(crate) fn other_application(&self, changed: Changed<'_>) -> Option<&str> {
        let object = changed.object();
        let cluster = destination_cluster(&changed.sync.app);
        let mut syncs = self.all.iter().filter(|other| {
            other.is_here == changed.sync.is_here && destination_cluster(&other.app) == cluster
        });
        let rendering = syncs.find(|other| other.after.contains_key(&object));
        let declaring = || {
            self.others
                .iter()
                .find(|(_, other)| object_of(other) == object)
        };
        rendering
            .map(|other| name(&other.app))
            .or_else(|| declaring().map(|(app, _)| app.as_str()))
    }

    /// Whether another Application deletes an object, as the old one does when an Application is renamed.
    pub(crate) fn is_deleted_by_other(&self, changed: Changed<'_>) -> bool {
        let object = changed.object();
        self.all.iter().enumerate().any(|(index, other)| {
            index != changed.index
                && other.is_here
                && other.is_automatic
                && other
                    .fates
                    .get(&object)
                    .is_some_and(|fate| fate.is_deletion())
        })
    }

    /// Returns the changed objects of some kinds that apply in a namespace of the cluster.
    pub(crate) fn changed_in<'s>(
        &'s self,
        within: &'s str,
        kinds: &'s [&str],
    ) -> impl Iterator<Item = Changed<'s>> {
        self.applied().filter(move |applied| {
            let own = if kind(applied.after) == "Namespace" {
                name(applied.after)
            } else {
                namespace(applied.after)
            };
            applied.sync.is_here
                && kinds.contains(&kind(applied.after))
                && ["", within].contains(&own)
                && applied.before != applied.after
        })
    }

    /// Returns the CRD of an object's kind, if a sync applies it.
    pub(crate) fn definition_of(&self, manifest: &Value) -> Option<Changed<'_>> {
        self.applied().find(|applied| {
            kind(applied.after) == "CustomResourceDefinition"
                && applied.after["spec"]["group"] == group(manifest)
                && applied.after["spec"]["names"]["kind"] == kind(manifest)
        })
    }

    /// Whether an Application has `CreateNamespace` for a namespace.
    pub(crate) fn creates_namespace(&self, wanted: &str) -> bool {
        let mut apps = self.all.iter().map(|sync| &sync.app).chain(
            self.applied()
                .map(|applied| applied.after)
                .filter(|manifest| kind(manifest) == "Application"),
        );
        apps.any(|app| {
            destination_namespace(app) == wanted
                && sync_option(app, &Value::Null, "CreateNamespace") == "true"
        })
    }

    pub(crate) fn find(&self, object: &ObjectRef) -> Option<Changed<'_>> {
        self.all
            .iter()
            .enumerate()
            .filter(|(_, sync)| sync.is_here)
            .find_map(|(index, sync)| {
                Some(Changed {
                    index,
                    sync,
                    after: sync.after.get(object)?,
                    before: sync.before.get(object).unwrap_or_default(),
                })
            })
    }
}
