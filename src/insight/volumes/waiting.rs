//! Deletions that wait for the guard.
//!
//! Argo CD quotes a refusal in the Application, and the namespace controller in the namespace. Each may name
//! only the first PVC. The garbage collector records nothing, so its wait shows only in a PVC that has
//! outlived its owners.

use std::{
    collections::{BTreeMap, BTreeSet},
    iter::successors,
};

use super::{
    guard::{self, BINDING, OF_PVCS, POLICY, refusal::Refusal},
    keeping::{BoundVolumes, LeftAlone, bound_pvc, is_kept, why_left_alone},
    terminating::terminating_namespace,
};
use crate::{
    domain::{
        App, AppResource, Claim, Condition, Key, Kind, Lookup, Meta, Namespace, Object, ObjectRef,
        Operation, Owner, Phase, SyncResult, SyncStatus, Text, Time, Volume,
        fate::{Desired, ObjectOptions, Step, SyncFlags, SyncPolicy, cascades, fate},
    },
    inventory::{DetailKey, Inventory},
};

/// Seconds for which the owner of a new PVC may be missing from a kind that is only polled.
const POLLING_GRACE: i64 = 120;
/// Seconds that the garbage collector may take to come to the PVCs of a deleted Application's resources.
const CASCADE_GRACE: i64 = 120;
/// No chain of owners is longer: a PVC, its DataVolume, a VM and its pool.
const MAX_OWNERS: usize = 4;

/// What tries to delete a PVC.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deleter<'a> {
    Sync(&'a App, &'a Operation),
    /// An Application that is deleted with its resources.
    Cascade(&'a App),
    Namespace(&'a Namespace),
    /// The garbage collector, in this namespace.
    Collector(&'a Text),
}

impl Deleter<'_> {
    /// The Application or the namespace.
    fn place(self) -> ObjectRef {
        match self {
            Self::Sync(app, _) | Self::Cascade(app) => app.reference(),
            Self::Namespace(namespace) => namespace.reference(),
            Self::Collector(namespace) => Kind::Namespace.at(&Key::new("", namespace)),
        }
    }
}

/// A deletion that the guard has stopped.
#[derive(Debug)]
pub(crate) struct Wait<'a> {
    pub deleter: Deleter<'a>,
    /// The PVCs whose volumes must be kept before it goes on.
    pub to_keep: Vec<&'a Claim>,
    /// The exempt PVCs that block the deletion of their namespace until keeping has marked their PVs.
    pub to_mark: Vec<&'a Claim>,
    /// The PVCs that it may delete at its next attempt.
    pub kept: Vec<&'a Claim>,
}

impl<'a> Wait<'a> {
    /// All waits for a volume that is not kept.
    pub(crate) fn all(inventory: &'a Inventory, now: Time) -> Vec<Self> {
        if is_installed(inventory) == Some(false) {
            return Vec::new();
        }
        let pvcs = inventory.claims.iter();
        let exposed = pvcs.filter(|pvc| is_exposed(inventory, pvc));
        let deleters = exposed.filter_map(|pvc| deleter_of(inventory, pvc, now));
        let deleters: BTreeMap<_, _> = deleters.map(|deleter| (deleter.place(), deleter)).collect();
        let waits = deleters.into_values();
        waits
            .filter_map(|deleter| Self::of(inventory, deleter, now))
            .collect()
    }

    /// The wait for a PVC, whether or not its volume is kept by now.
    pub(crate) fn of_pvc(inventory: &'a Inventory, pvc: &'a Claim, now: Time) -> Option<Self> {
        guarded_volume(inventory, pvc)?;
        Self::of(inventory, deleter_of(inventory, pvc, now)?, now)
    }

    pub(crate) fn of_app(inventory: &'a Inventory, app: &'a App, now: Time) -> Option<Self> {
        let deleter = deleter_in(app)?;
        let is_read = refusals(deleter)
            .iter()
            .all(|refusal| is_read(inventory, refusal));
        if !is_read {
            return None;
        }
        Self::of(inventory, deleter, now)
    }

    /// The wait of a Terminating namespace. If an Application deletes it, it is the wait of that.
    pub(crate) fn of_namespace(
        inventory: &'a Inventory,
        namespace: &'a Namespace,
        now: Time,
    ) -> Option<Self> {
        namespace.meta.deleting.time()?;
        let mut pvcs = inventory.claims.in_namespace(namespace.meta.name());
        let pvc = pvcs.find(|pvc| guarded_volume(inventory, pvc).is_some())?;
        Self::of_pvc(inventory, pvc, now)
    }

    /// The wait of an object that is deleted in the foreground, after its dependents.
    pub(crate) fn of_owner(inventory: &'a Inventory, owner: &Meta, now: Time) -> Option<Self> {
        if !awaits_dependents(owner) {
            return None;
        }
        let is_dependent = |pvc: &Claim| {
            owners(inventory, &pvc.meta).any(|(_, ancestor)| ancestor.meta().uid == owner.uid)
        };
        let pvcs = inventory.claims.in_namespace(owner.namespace());
        pvcs.filter(|pvc| is_dependent(pvc))
            .find_map(|pvc| Self::of_pvc(inventory, pvc, now))
    }

    /// The wait that has this [`root`](Self::root).
    pub(crate) fn at(inventory: &'a Inventory, root: &ObjectRef, now: Time) -> Option<Self> {
        let key = &root.key;
        match Kind::parse(&root.kind)? {
            Kind::App => Self::of_app(inventory, inventory.apps.get(key)?, now),
            Kind::Namespace => Self::of_namespace(inventory, inventory.namespaces.get(key)?, now),
            Kind::Claim => Self::of_pvc(inventory, inventory.claims.get(key)?, now),
            _ => None,
        }
    }

    /// The object that stands for the wait. An owner may be gone, so a PVC takes its place.
    pub(crate) fn root(&self) -> ObjectRef {
        match (self.deleter, self.to_keep.first().or(self.kept.first())) {
            (Deleter::Collector(_), Some(pvc)) => pvc.reference(),
            _ => self.deleter.place(),
        }
    }

    /// Whether the guard would refuse another attempt.
    pub(crate) const fn needs_keeping(&self) -> bool {
        !self.to_keep.is_empty() || !self.to_mark.is_empty()
    }

    fn of(inventory: &'a Inventory, deleter: Deleter<'a>, now: Time) -> Option<Self> {
        let refusals = refusals(deleter);
        let mut to_keep = Vec::new();
        let mut kept = Vec::new();
        let place = deleter.place();
        for namespace in namespaces(deleter) {
            for pvc in inventory.claims.in_namespace(namespace) {
                let Some(pv) = guarded_volume(inventory, pvc) else {
                    continue;
                };
                if deleter_of(inventory, pvc, now).is_some_and(|deleter| deleter.place() == place) {
                    if is_kept(pv) { &mut kept } else { &mut to_keep }.push(&**pvc);
                }
            }
        }
        let is_quoted = !refusals.is_empty();
        // A PVC that has outlived its owners shows by itself that the policy works.
        let is_collector = matches!(deleter, Deleter::Collector(_));
        let is_slow = |at: Time| now.duration_since(at).as_secs() >= CASCADE_GRACE;
        let awaits_collector = !kept.is_empty()
            && matches!(deleter, Deleter::Cascade(app) if app.meta.deleting.time().is_some_and(is_slow));
        let is_waiting = is_quoted || !to_keep.is_empty() || is_collector || awaits_collector;
        let is_in_force = || match is_installed(inventory) {
            Some(false) => false,
            Some(true) if is_collector => true,
            _ => is_quoted || guard::holds(inventory),
        };
        (is_waiting && is_in_force()).then(|| Self {
            deleter,
            to_keep,
            to_mark: unmarked(inventory, &refusals),
            kept,
        })
    }
}

/// Whether the guard has stopped the last sync of an Application, and nothing else has.
pub(crate) fn is_only_refused(sync: &Operation) -> bool {
    let is_failed =
        |result: &&SyncResult| result.status == "SyncFailed" || result.hook_phase == "Failed";
    let mut failed = sync.results.iter().filter(is_failed).peekable();
    failed.peek().is_some() && failed.all(|result| refusal_in(&result.message).is_some())
}

/// Returns the sync that an Application still has to finish. One that failed on what Git has since taken back
/// is over.
pub(crate) fn unfinished_sync(app: &App) -> Option<&Operation> {
    let sync = app.operation.as_ref().filter(|sync| !sync.dry_run)?;
    let still_differs = |result: &SyncResult| {
        let mut resources = app.resources.iter();
        result.status == "SyncFailed"
            && resources.any(|resource| {
                resource.sync == SyncStatus::OutOfSync && is_about(result, resource)
            })
    };
    let is_unfinished = match sync.phase {
        Phase::Succeeded => false,
        Phase::Running | Phase::Terminating => true,
        Phase::Failed | Phase::Error => {
            app.sync != SyncStatus::Synced
                && (sync.revision == app.revision || sync.results.iter().any(still_differs))
        }
    };
    is_unfinished.then_some(sync)
}

/// A result gives a cluster-scoped resource the namespace of its Application.
fn is_about(result: &SyncResult, resource: &AppResource) -> bool {
    (&result.kind, &result.name) == (&resource.kind, &resource.name)
        && (resource.namespace.is_empty() || resource.namespace == result.namespace)
}

/// Returns the refusal of a deletion that a text quotes.
pub(crate) fn refusal_in(text: &str) -> Option<Refusal> {
    Refusal::find(text).filter(Refusal::ends_with_keeping)
}

/// Returns the condition in which an Application or a namespace quotes the refusal of its deletion.
pub(crate) fn refused_condition(deleter: Deleter<'_>) -> Option<&Condition> {
    let (conditions, kind) = match deleter {
        Deleter::Cascade(app) => (app.conditions.as_slice(), "DeletionError"),
        Deleter::Namespace(namespace) => (
            namespace.conditions.as_slice(),
            "NamespaceDeletionContentFailure",
        ),
        Deleter::Sync(..) | Deleter::Collector(_) => return None,
    };
    let mut conditions = conditions.iter();
    conditions.find(|condition| condition.kind == kind && refusal_in(&condition.message).is_some())
}

fn refusals(deleter: Deleter<'_>) -> Vec<Refusal> {
    match deleter {
        Deleter::Sync(_, sync) => {
            let results = sync.results.iter();
            results
                .filter_map(|result| refusal_in(&result.message))
                .collect()
        }
        _ => Vec::from_iter(
            refused_condition(deleter).and_then(|condition| refusal_in(&condition.message)),
        ),
    }
}

/// Whether the policy on PVCs and its binding exist, if that was read.
fn is_installed(inventory: &Inventory) -> Option<bool> {
    let exists = |kind: &str| {
        let object = inventory.custom(kind).and_then(|all| all.find("", OF_PVCS));
        inventory.is_listed(kind).then_some(object.is_some())
    };
    Some(exists(POLICY)? && exists(BINDING)?)
}

/// Whether the volumes that a refusal is about were read.
fn is_read(inventory: &Inventory, refusal: &Refusal) -> bool {
    let has_volume =
        |pvc: &Claim| pvc.volume.is_empty() || inventory.volumes.find("", &pvc.volume).is_some();
    match refusal {
        Refusal::Pvc(key) => match inventory.look_up(Kind::Claim, &inventory.claims, key) {
            Lookup::Found(pvc) => has_volume(pvc),
            other => other.is_absent(),
        },
        Refusal::Namespace(name) => {
            let mut pvcs = inventory.claims.in_namespace(name);
            inventory.why_not_read(Kind::Claim, name).is_none() && pvcs.all(|pvc| has_volume(pvc))
        }
        Refusal::Retain { .. } => true,
    }
}

/// Returns the PV of a PVC that is not exempt, and has not passed the guard yet.
fn guarded_volume<'a>(inventory: &'a Inventory, pvc: &Claim) -> Option<&'a Volume> {
    let pv = inventory.volumes.find("", &pvc.volume)?;
    bound_pvc(inventory, pv).filter(|claim| claim.meta.key == pvc.meta.key)?;
    let reason = why_left_alone(pv, pvc, &inventory.keeping().exclusions);
    (pvc.meta.deleting.is_none() && matches!(reason, None | Some(LeftAlone::InGit(_))))
        .then_some(&**pv)
}

/// Whether the guard refuses to delete a PVC.
pub(crate) fn is_exposed(inventory: &Inventory, pvc: &Claim) -> bool {
    guarded_volume(inventory, pvc).is_some_and(|pv| !is_kept(pv))
}

fn unmarked<'a>(inventory: &'a Inventory, refusals: &[Refusal]) -> Vec<&'a Claim> {
    let is_of_namespace = |refusal: &Refusal| matches!(refusal, Refusal::Namespace(_));
    if !refusals.iter().any(is_of_namespace) {
        return Vec::new();
    }
    let bound = BoundVolumes::of(inventory);
    let pvcs = bound.to_mark().filter_map(|pv| bound_pvc(inventory, pv));
    pvcs.filter(|pvc| refusals.contains(&Refusal::Namespace(pvc.meta.namespace().to_string())))
        .collect()
}

/// The namespaces in which a deleter may reach a PVC.
fn namespaces(deleter: Deleter<'_>) -> BTreeSet<&Text> {
    match deleter {
        Deleter::Sync(app, _) | Deleter::Cascade(app) => {
            let resources = app.resources.iter();
            resources
                .map(|resource| {
                    if resource.kind == Kind::Namespace.as_str() {
                        &resource.name
                    } else {
                        &resource.namespace
                    }
                })
                .collect()
        }
        Deleter::Namespace(namespace) => BTreeSet::from([namespace.meta.name()]),
        Deleter::Collector(namespace) => BTreeSet::from([namespace]),
    }
}

fn deleter_in(app: &App) -> Option<Deleter<'_>> {
    match app.meta.deleting.is_some() {
        _ if !app.deploys_beside_itself() => None,
        true => Some(Deleter::Cascade(app)),
        false => unfinished_sync(app).map(|sync| Deleter::Sync(app, sync)),
    }
}

/// Returns what waits to delete a PVC. An Application stands for the owner or the namespace that it deletes, and
/// waits for the PVCs that it has not come to as well.
fn deleter_of<'a>(inventory: &'a Inventory, pvc: &'a Claim, now: Time) -> Option<Deleter<'a>> {
    let name = pvc.meta.namespace();
    let direct = terminating_namespace(inventory, pvc)
        .map(Deleter::Namespace)
        .or_else(|| is_orphan(inventory, pvc, now).then_some(Deleter::Collector(name)));
    let by_app = |kind: &str, meta: &Meta| {
        let apps = inventory.apps_managing(kind, meta).into_iter();
        apps.filter_map(|app| deleter_in(app)).find(|deleter| {
            let refusals = refusals(*deleter);
            refusals.contains(&Refusal::Pvc(pvc.meta.key.clone()))
                || (direct.is_some() || !refusals.is_empty()) && removes(*deleter, kind, meta)
        })
    };
    let namespace = || inventory.namespaces.find("", name);
    by_app(Kind::Claim.as_str(), &pvc.meta)
        .or_else(|| {
            let mut owners = owners(inventory, &pvc.meta);
            owners.find_map(|(kind, owner)| by_app(&kind, owner.meta()))
        })
        .or_else(|| by_app(Kind::Namespace.as_str(), &namespace()?.meta))
        .or(direct)
}

/// Whether an Application prunes one of its resources, or takes it along.
fn removes(deleter: Deleter<'_>, kind: &str, meta: &Meta) -> bool {
    let (app, step) = match deleter {
        Deleter::Cascade(app) => {
            let cascades = cascades(app.meta.finalizers.iter().map(|finalizer| &**finalizer));
            (app, Step::Deletion { cascades })
        }
        Deleter::Sync(app, sync) => {
            let object = ObjectRef::at(kind, &meta.key);
            let mut resources = app.resources.iter();
            let prune = resources.any(|resource| resource.prune && resource.reference() == object)
                && prunes(app, sync);
            let flags = SyncFlags {
                prune,
                ..SyncFlags::default()
            };
            (app, Step::Sync(flags))
        }
        Deleter::Namespace(_) | Deleter::Collector(_) => return false,
    };
    let policy = SyncPolicy::for_app(app, step);
    let live = ObjectOptions::from_meta(kind, meta);
    fate(&policy, Some(&live), Desired::Removed).may_delete_when_confirmed()
}

/// Whether a sync has tried to prune, or will.
pub(crate) fn prunes(app: &App, sync: &Operation) -> bool {
    let is_tried = |resource: &AppResource| {
        let mut results = sync
            .results
            .iter()
            .filter(|result| result.status != "PruneSkipped");
        results.any(|result| is_about(result, resource))
    };
    let mut resources = app.resources.iter();
    sync.automated && app.auto_sync.is_some_and(|policy| policy.prune)
        || resources.any(|resource| resource.prune && is_tried(resource))
}

/// The owner of an object, the owner of that, and so on, each with its kind.
fn owners<'a>(
    inventory: &'a Inventory,
    meta: &Meta,
) -> impl Iterator<Item = (Text, Object)> + use<'a> {
    let owner_of = move |meta: &Meta| {
        let owner = meta.controller().or(meta.owners.iter().next())?;
        let reference = inventory.owner_reference(owner, meta.namespace());
        let object = inventory.any_object(&reference)?;
        is_itself(owner, object.meta()).then_some((reference.kind, object))
    };
    successors(owner_of(meta), move |(_, owner)| owner_of(owner.meta())).take(MAX_OWNERS)
}

fn list_with(owner: &ObjectRef) -> DetailKey {
    DetailKey::List {
        kind: owner.kind.clone(),
        namespace: owner.key.namespace.clone(),
    }
}

/// The lists that show whether the owners of some PVCs exist, where their kinds are not watched. Secrets are
/// left out, which are read only if the user allows it.
pub(crate) fn owners_to_read<'a>(
    inventory: &Inventory,
    pvcs: impl Iterator<Item = &'a Claim>,
) -> BTreeSet<DetailKey> {
    if is_installed(inventory) == Some(false) {
        return BTreeSet::new();
    }
    let owners = pvcs
        .filter(|pvc| is_exposed(inventory, pvc))
        .flat_map(|pvc| {
            let owners = pvc.meta.owners.iter();
            owners.map(|owner| inventory.owner_reference(owner, pvc.meta.namespace()))
        });
    let is_unwatched = |owner: &ObjectRef| match Kind::parse(&owner.kind) {
        Some(kind) => kind == Kind::ConfigMap,
        None => inventory.api_kind(&owner.kind).is_some() && !inventory.is_listed(&owner.kind),
    };
    owners
        .filter(is_unwatched)
        .map(|owner| list_with(&owner))
        .collect()
}

/// An object that was created again under the same name owns nothing of the former one.
fn is_itself(owner: &Owner, meta: &Meta) -> bool {
    owner.uid.is_empty() || meta.uid.is_empty() || owner.uid == meta.uid
}

fn awaits_dependents(meta: &Meta) -> bool {
    meta.deleting.is_some()
        && meta
            .finalizers
            .iter()
            .any(|finalizer| finalizer == "foregroundDeletion")
}

/// Whether every owner of a PVC is known to be gone, or to wait for its dependents.
fn is_orphan(inventory: &Inventory, pvc: &Claim, now: Time) -> bool {
    let created = pvc.meta.created.time();
    let is_new = created.is_some_and(|at| now.duration_since(at).as_secs() < POLLING_GRACE);
    let is_gone = |owner: &Owner| {
        let reference = inventory.owner_reference(owner, pvc.meta.namespace());
        let is_list_read = matches!(
            inventory.details().get(&list_with(&reference)),
            Some(Lookup::Found(_))
        );
        let is_current = is_list_read || Kind::parse(&reference.kind).is_some() || !is_new;
        match inventory.any_object(&reference) {
            Some(found) if is_itself(owner, found.meta()) => awaits_dependents(found.meta()),
            Some(_) => is_current,
            None => is_list_read || is_current && inventory.exists(&reference).is_absent(),
        }
    };
    let mut owners = pvc.meta.owners.iter().peekable();
    owners.peek().is_some() && owners.all(is_gone)
}
