//! Predicts what else is deleted with a set of objects.
//!
//! It follows owner references as the garbage collector does, the contents of namespaces and CRDs, and
//! the resources of Argo CD Applications that have the cascade finalizer.

use std::{
    cell::RefCell,
    collections::{HashMap, HashSet},
    sync::Arc,
};

use crate::{
    domain::{
        ApiKind, App, Claim, Custom, Key, Kind, Meta, Object, ObjectRef, Owner, Text, Workload,
        WorkloadKind,
        fate::{Desired, Fate, ObjectOptions, Step, SyncPolicy, cascades, fate},
        group_of,
    },
    insight::{
        installation::{self, Mark, home_of, marked_pvcs, version_for},
        volumes::backup::vm_snapshot_owner,
    },
    inventory::Inventory,
};

/// A name that stands for every object of a kind that could not be listed.
pub(in crate::gate) const EVERY_NAME: &str = "*";
pub(crate) const CRD: &str = "CustomResourceDefinition";

/// Why an object is deleted.
#[derive(Clone, Debug)]
pub(in crate::gate::planner) struct Cause {
    /// The explicitly deleted object that it depends on.
    pub root: ObjectRef,
    /// An owner that was not read. The object is deleted only if that one depends on the root.
    pub unread_owner: Option<ObjectRef>,
}

/// The state of one owner after the deletion.
enum OwnerState {
    Deleted(Cause),
    Stays,
    /// It does not exist any more.
    Dangling,
    Unread(ObjectRef),
}

/// The deletion of some objects, with their dependents.
pub(in crate::gate::planner) struct Deletion<'a> {
    inventory: &'a Inventory,
    roots: HashSet<ObjectRef>,
    /// The roots of kinds outside [`Kind`], such as CRDs and operators' resources.
    other_roots: Vec<ObjectRef>,
    causes: RefCell<HashMap<ObjectRef, Option<Cause>>>,
}

impl<'a> Deletion<'a> {
    pub(crate) fn of(inventory: &'a Inventory, roots: &[ObjectRef]) -> Self {
        let others = roots
            .iter()
            .filter(|root| Kind::parse(&root.kind).is_none());
        Self {
            inventory,
            roots: roots.iter().cloned().collect(),
            other_roots: others.cloned().collect(),
            causes: RefCell::default(),
        }
    }

    /// The PVCs that are deleted.
    pub(crate) fn pvcs(&self) -> impl Iterator<Item = (&'a Claim, Cause)> {
        let pvcs = self
            .inventory
            .claims
            .iter()
            .filter(|_| !self.roots.is_empty());
        pvcs.filter_map(|pvc| Some((&**pvc, self.cause(&Kind::Claim.at(&pvc.meta.key))?)))
    }

    /// The Applications that are deleted with their resources in another cluster.
    pub(super) fn remote_apps(&self) -> impl Iterator<Item = (&'a App, Cause)> {
        let remote = self
            .inventory
            .apps
            .iter()
            .filter(|app| !app.deploys_beside_itself());
        remote.filter_map(|app| Some((&**app, self.app_cause(app)?)))
    }

    /// The workloads and VMs that are certainly deleted with a root.
    pub(super) fn workloads(&self, root: &ObjectRef) -> Vec<ObjectRef> {
        let kinds = [
            Kind::Deployment,
            Kind::StatefulSet,
            Kind::DaemonSet,
            Kind::CronJob,
            Kind::Vm,
        ];
        let all = kinds
            .into_iter()
            .flat_map(|kind| self.inventory.objects_of_kind(kind.as_str()));
        let in_scope = all.filter(|object| {
            object != root
                && (root.key.namespace.is_empty() || root.key.namespace == object.key.namespace)
        });
        in_scope
            .filter(|object| {
                self.cause(object)
                    .is_some_and(|cause| cause.root == *root && cause.unread_owner.is_none())
            })
            .collect()
    }

    /// Whether a VolumeSnapshot is deleted.
    pub(super) fn includes_snapshot(&self, key: &Key) -> bool {
        self.includes(&Kind::VolumeSnapshot.at(key))
    }

    /// Whether a namespace is deleted.
    pub(super) fn includes_namespace(&self, name: &str) -> bool {
        self.includes(&ObjectRef::new(Kind::Namespace.as_str(), "", name))
    }

    /// Whether an object is deleted.
    pub(super) fn includes(&self, object: &ObjectRef) -> bool {
        self.cause(object).is_some()
    }

    /// Like [`Self::includes`], but not through an owner that was not read or a name that stands for any.
    pub(super) fn certainly_includes(&self, object: &ObjectRef) -> bool {
        self.cause(object)
            .is_some_and(|cause| cause.unread_owner.is_none() && cause.root.key.name != EVERY_NAME)
    }

    /// Whether the CRD of an object is deleted.
    pub(super) fn includes_crd_of(&self, object: &Custom) -> bool {
        self.by_crd(&object.kind, group_of(&object.api_version))
            .is_some_and(|cause| cause.root.key.name != EVERY_NAME)
    }

    /// The objects that are deleted explicitly.
    pub(super) fn roots(&self) -> impl Iterator<Item = &ObjectRef> {
        self.roots.iter()
    }

    /// Whether it can reach a snapshot or a Backup. Pods own neither.
    pub(super) fn may_include_backups(&self) -> bool {
        let mut roots = self.roots.iter();
        roots.any(|root| &*root.kind != Kind::Pod.as_str())
    }

    fn cause(&self, object: &ObjectRef) -> Option<Cause> {
        if let Some(cached) = self.causes.borrow().get(object) {
            return cached.clone();
        }
        // ends a cycle, such as an Application that manages itself
        self.causes.borrow_mut().insert(object.clone(), None);
        let cause = self.find_cause(object);
        self.causes
            .borrow_mut()
            .insert(object.clone(), cause.clone());
        cause
    }

    fn find_cause(&self, object: &ObjectRef) -> Option<Cause> {
        let namespace = &object.key.namespace;
        let by_namespace = || {
            let container = ObjectRef::new(Kind::Namespace.as_str(), "", namespace);
            (!namespace.is_empty()).then(|| self.cause(&container))?
        };
        let by_crd = || {
            let resource = Kind::parse(&object.kind)?.resource();
            (!resource.builtin).then(|| self.by_crd(resource.kind, resource.group))?
        };
        let by_container = self.as_root(object).or_else(by_namespace).or_else(by_crd);
        by_container.or_else(|| {
            let found = self.inventory.object(object);
            let meta = found.as_ref().map(Object::meta);
            let by_owners = match meta.filter(|meta| !meta.owners.is_empty()) {
                Some(meta) => self.by_owners(meta),
                None => self
                    .implied_owner(object)
                    .and_then(|owner| self.cause(&owner)),
            };
            by_owners.or_else(|| self.by_app(&object.kind, meta?))
        })
    }

    fn as_root(&self, object: &ObjectRef) -> Option<Cause> {
        let every = |namespace: &str| ObjectRef::new(&object.kind, namespace, EVERY_NAME);
        let forms = [object.clone(), every(&object.key.namespace), every("")];
        let root = forms.into_iter().find(|form| self.roots.contains(form))?;
        Some(Cause {
            root,
            unread_owner: None,
        })
    }

    /// The garbage collector deletes an object once none of its owners is left.
    fn by_owners(&self, meta: &Meta) -> Option<Cause> {
        let mut cause = None;
        let mut unread = None;
        for owner in meta.owners.iter() {
            match self.owner_state(owner, meta.namespace()) {
                OwnerState::Stays => return None,
                OwnerState::Deleted(owner_cause) => cause = cause.or(Some(owner_cause)),
                OwnerState::Unread(owner) => unread = Some(owner),
                OwnerState::Dangling => {}
            }
        }
        cause.or_else(|| {
            let unread_owner = Some(unread?);
            let may_own = |root: &&ObjectRef| {
                (root.key.namespace.is_empty() || root.key.namespace == *meta.namespace())
                    && &*root.kind != CRD
                    && self.inventory.is_operator_kind(&root.kind)
            };
            let root = self.other_roots.iter().find(may_own)?.clone();
            Some(Cause { root, unread_owner })
        })
    }

    fn owner_state(&self, owner: &Owner, namespace: &str) -> OwnerState {
        // a reference does not say whether the owner is namespaced
        let group = group_of(&owner.api_version);
        let kind = self.inventory.kind_in_group(&owner.kind, group);
        let candidates = [namespace, ""].map(|scope| ObjectRef::new(&kind, scope, &owner.name));
        let found = candidates
            .iter()
            .find_map(|candidate| self.inventory.object(candidate));
        let by_crd = || self.by_crd(&kind, group);
        match found {
            Some(found) if is_other_uid(&found.meta().uid, &owner.uid) => OwnerState::Dangling,
            Some(found) => self
                .cause(&found.reference())
                .or_else(by_crd)
                .map_or(OwnerState::Stays, OwnerState::Deleted),
            None => match candidates
                .iter()
                .find_map(|candidate| self.cause(candidate))
                .or_else(by_crd)
            {
                Some(cause) => OwnerState::Deleted(cause),
                None if self.inventory.is_listed(&kind) => OwnerState::Dangling,
                None => OwnerState::Unread(candidates[0].clone()),
            },
        }
    }

    /// Deleting a CRD deletes all objects of its kind.
    fn by_crd(&self, kind: &str, group: &str) -> Option<Cause> {
        let mut crds = self
            .other_roots
            .iter()
            .filter(|root| &*root.kind == CRD)
            .peekable();
        crds.peek()?;
        let known = self.inventory.api_kind(kind);
        let name = known
            .filter(|known| known.group == group)
            .unwrap_or_else(|| ApiKind::guessed(kind, group))
            .plural_group();
        let root = crds
            .find(|crd| [&*name, EVERY_NAME].contains(&&*crd.key.name))?
            .clone();
        Some(Cause {
            root,
            unread_owner: None,
        })
    }

    /// The owner that a controller is about to set, or that the inventory cannot show.
    fn implied_owner(&self, object: &ObjectRef) -> Option<ObjectRef> {
        let Key { namespace, name } = &object.key;
        let vm_of_template = || {
            let mut vms = self.inventory.vms.in_namespace(namespace);
            vms.find(|vm| vm.data_volumes.contains(name))
                .map(|vm| Kind::Vm.at(&vm.meta.key))
        };
        if let Some(owner) = vm_snapshot_owner(self.inventory, object) {
            return Some(owner);
        }
        match Kind::parse(&object.kind)? {
            Kind::DataVolume => vm_of_template(),
            Kind::Claim => {
                let sets = self.inventory.workloads(WorkloadKind::StatefulSet);
                let mut sets = sets.in_namespace(namespace).filter(|set| set.deletes_pvcs);
                let set = sets.find(|set| {
                    set.number_of_claim(name)
                        .is_some_and(|ordinal| set.ordinals(set.desired).contains(&ordinal))
                });
                set.map(|set| set.reference()).or_else(vm_of_template)
            }
            _ => None,
        }
    }

    fn by_app(&self, kind: &str, meta: &Meta) -> Option<Cause> {
        let live = ObjectOptions::from_meta(kind, meta);
        let mut apps = self.inventory.apps_managing(kind, meta);
        if kind == Kind::Claim.as_str() {
            apps.extend(self.apps_adopting(meta));
        }
        apps.into_iter()
            .filter(|app| app.deploys_beside_itself())
            .filter(|app| {
                // An approval is a change of its own, whose dialog names what it deletes.
                let fate = fate_in_cascade(self.inventory, app, &live);
                let may_be_approved = app.meta.deleting.is_some()
                    || app
                        .meta
                        .annotations
                        .has("argocd.argoproj.io/deletion-approved");
                fate.may_delete() || may_be_approved && fate.may_delete_when_confirmed()
            })
            .find_map(|app| self.app_cause(app))
    }

    /// Returns the Applications that take a PVC for their own once they have deleted its StatefulSet.
    fn apps_adopting(&self, pvc: &Meta) -> Vec<&'a Arc<App>> {
        let inventory = self.inventory;
        let sets = inventory.stateful_sets.in_namespace(pvc.namespace());
        let mut apps = Vec::new();
        for set in sets.filter(|set| set.number_of_claim(pvc.name()).is_some()) {
            let managing = inventory.apps_managing(Kind::StatefulSet.as_str(), &set.meta);
            apps.extend(managing.into_iter().filter(|app| {
                self.includes(&set.reference())
                    && orphaned_pvcs(inventory, app, set).contains(&Kind::Claim.at(&pvc.key))
            }));
        }
        apps
    }

    fn app_cause(&self, app: &App) -> Option<Cause> {
        deletes_resources(&app.meta).then(|| self.cause(&Kind::App.at(&app.meta.key)))?
    }
}

/// The object whose dependents are deleted with a target. An OpenShift Project is a view of its Namespace.
pub(in crate::gate::planner) fn root_of(inventory: &Inventory, target: &Object) -> ObjectRef {
    let is_project = inventory
        .api_kind(target.kind())
        .is_some_and(|kind| kind.plural_group() == "projects.project.openshift.io");
    if is_project {
        Kind::Namespace.at(&target.meta().key)
    } else {
        target.reference()
    }
}

/// Whether deleting an Application deletes what it manages.
pub(in crate::gate) fn deletes_resources(app: &Meta) -> bool {
    cascades(app.finalizers.iter().map(|finalizer| &**finalizer))
}

/// Returns what the cascading deletion of an Application does to one of its objects.
pub(super) fn fate_in_cascade(inventory: &Inventory, app: &App, live: &ObjectOptions) -> Fate {
    let policy = SyncPolicy::for_app(app, Step::Deletion { cascades: true })
        .on_argocd(version_for(inventory, app));
    fate(&policy, Some(live), Desired::Removed)
}

/// Returns the PVCs of a StatefulSet that its Application deletes after it, or may, because it tracks by label.
pub(super) fn orphaned_pvcs(inventory: &Inventory, app: &App, set: &Workload) -> Vec<ObjectRef> {
    let argocd = installation::of(inventory, home_of(app));
    let name = (app.namespace_there(), app.meta.name().as_str());
    let Some(mark) = Mark::of(&argocd, name, Some(&set.meta)) else {
        return Vec::new();
    };
    let pvcs = marked_pvcs(inventory, set, &mark).into_iter();
    pvcs.map(|pvc| Kind::Claim.at(&pvc.meta.key)).collect()
}

fn is_other_uid(a: &Text, b: &Text) -> bool {
    !a.is_empty() && !b.is_empty() && a != b
}
