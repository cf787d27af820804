//! The PVCs that a Helm release can delete. Its chart is not read, so they are found from the marks that
//! Helm leaves on the objects of a release.

use super::{
    ownership::{CRD, Deletion},
    reach::APP_SET,
};
use crate::{
    domain::{Claim, Kind, Meta, Object, ObjectRef, group_of},
    inventory::Inventory,
};

const RELEASE_NAME: &str = "meta.helm.sh/release-name";
const RELEASE_NAMESPACE: &str = "meta.helm.sh/release-namespace";
/// Helm does not mark a hook with its release.
const HOOK: &str = "helm.sh/hook";
/// Labels in which charts name their release.
const INSTANCE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "release"];
/// Kinds that controllers create, and of which there are many.
const GENERATED: [Kind; 5] = [
    Kind::EndpointSlice,
    Kind::Event,
    Kind::Pod,
    Kind::ReplicaSet,
    Kind::Revision,
];
const MAX_OWNER_DEPTH: usize = 8;

/// What Helm does to a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum ReleaseChange {
    /// An upgrade or a rollback.
    Upgrade,
    /// One that may also take over or replace objects outside the release.
    Adopt,
    Uninstall,
}

/// The objects of the releases that a command names.
pub(in crate::gate) struct Release<'a> {
    inventory: &'a Inventory,
    pub(super) namespace: &'a str,
    names: &'a [String],
    objects: Vec<Object>,
}

impl<'a> Release<'a> {
    /// The namespace defaults to that of the context.
    pub(crate) fn find(
        inventory: &'a Inventory,
        namespace: Option<&'a str>,
        names: &'a [String],
    ) -> Self {
        let of_context = Some(&*inventory.identity.namespace).filter(|name| !name.is_empty());
        let mut release = Self {
            inventory,
            namespace: namespace.or(of_context).unwrap_or("default"),
            names,
            objects: Vec::new(),
        };
        let kinds = Kind::ALL.iter().filter(|kind| !GENERATED.contains(kind));
        let known = kinds.flat_map(|kind| inventory.objects_of_kind(kind.as_str()));
        let others = inventory
            .custom_objects()
            .filter(|object| Kind::parse(&object.kind).is_none());
        let all = known
            .filter_map(|object| inventory.object(&object))
            .chain(others.cloned().map(Object::Custom));
        release.objects = all.filter(|object| release.marks(object.meta())).collect();
        release
    }

    fn marks(&self, meta: &Meta) -> bool {
        let namespace = meta.annotations.get(RELEASE_NAMESPACE);
        meta.annotations
            .get(RELEASE_NAME)
            .is_some_and(|name| self.is_named(name))
            && namespace.is_none_or(|namespace| **namespace == *self.namespace)
    }

    fn is_named(&self, name: &str) -> bool {
        self.names.iter().any(|own| own == name)
    }

    pub(crate) fn defines_apps(&self) -> bool {
        self.objects.iter().any(is_app)
    }

    /// The objects that a change can delete. What an upgrade does to Applications is not predicted.
    pub(super) fn deleted_by(&self, change: ReleaseChange) -> Vec<ObjectRef> {
        let objects = self.objects.iter();
        let deleted =
            objects.filter(|object| change == ReleaseChange::Uninstall || !is_app(object));
        deleted.map(Object::reference).collect()
    }

    /// Whether a change can delete a PVC. `deletion` is that of [`Self::deleted_by`].
    pub(super) fn reaches(
        &self,
        change: ReleaseChange,
        deletion: &Deletion<'_>,
        pvc: &Claim,
    ) -> bool {
        let meta = &pvc.meta;
        if deletion.includes(&Kind::Claim.at(&meta.key)) {
            return true;
        }
        let owners = Owners::of(self.inventory, meta, 0);
        // CRDs are not watched, so any of them may belong to the release
        if change == ReleaseChange::Uninstall && owners.has_custom && !self.inventory.is_listed(CRD)
        {
            return true;
        }
        let mut sets = self.objects.iter().filter_map(|object| match object {
            Object::Workload(set) if set.meta.namespace() == meta.namespace() => Some(set),
            _ => None,
        });
        let is_of_set = sets.any(|set| set.number_of_claim(meta.name()).is_some());
        // a new chart may scale a StatefulSet down, with any retention policy
        if is_of_set && change != ReleaseChange::Uninstall {
            return true;
        }
        if **meta.namespace() != *self.namespace || meta.annotations.get(RELEASE_NAME).is_some() {
            return false;
        }
        let is_labelled = |label: &&str| {
            meta.labels
                .get(label)
                .is_some_and(|name| self.is_named(name))
        };
        let has_ordinal = meta
            .name()
            .rsplit('-')
            .next()
            .is_some_and(|end| end.parse::<u32>().is_ok());
        change == ReleaseChange::Adopt
            || meta.annotations.get(HOOK).is_some()
            || (!is_of_set && INSTANCE_LABELS.iter().any(is_labelled))
            || owners.has_unread
            || (has_ordinal && !self.inventory.is_listed(Kind::StatefulSet.as_str()))
            || self.has_operator_resource()
    }

    /// An operator may delete PVCs that its resource does not own.
    fn has_operator_resource(&self) -> bool {
        let mut objects = self.objects.iter();
        objects.any(|object| !is_app(object) && self.inventory.is_operator_kind(object.kind()))
    }
}

fn is_app(object: &Object) -> bool {
    matches!(object.kind(), "Application" | APP_SET)
}

/// What is among the owners of an object, at any depth.
#[derive(Default)]
struct Owners {
    has_custom: bool,
    has_unread: bool,
}

impl Owners {
    fn of(inventory: &Inventory, meta: &Meta, depth: usize) -> Self {
        let mut all = Self::default();
        if depth >= MAX_OWNER_DEPTH {
            return all;
        }
        for owner in meta.owners.iter() {
            let kind = inventory.kind_in_group(&owner.kind, group_of(&owner.api_version));
            all.has_custom |= Kind::parse(&kind).is_none_or(|kind| !kind.resource().builtin);
            let mut places = [&**meta.namespace(), ""].into_iter();
            match places
                .find_map(|place| inventory.object(&ObjectRef::new(&kind, place, &owner.name)))
            {
                Some(found) => {
                    let above = Self::of(inventory, found.meta(), depth + 1);
                    all.has_custom |= above.has_custom;
                    all.has_unread |= above.has_unread;
                }
                None => all.has_unread |= !inventory.is_listed(&kind),
            }
        }
        all
    }
}
