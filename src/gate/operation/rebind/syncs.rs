//! Finds the syncs of Argo CD that would delete a rebound PVC again. `hold` stops them.

use std::sync::Arc;

use super::{Obstacle, destination::Destination};
use crate::{
    domain::{
        App, AppResource, Kind, Meta, ObjectRef, SyncStatus, Text,
        fate::{Desired, ObjectOptions, Step, SyncFlags, SyncPolicy, cascades, fate},
    },
    gate::{
        ImpactLevel, ImpactLine,
        operation::auto_sync::{generator, parents},
    },
    inventory::Inventory,
};

/// No real chain of owners is longer. The limit ends a cycle.
const MAX_DEPTH: usize = 5;

/// The Applications that manage a PVC, or an object that would take it along.
#[derive(Clone, Debug, Default)]
pub(super) struct Syncs {
    subjects: Vec<Subject>,
    pub apps: Vec<ManagingApp>,
    /// Whether Argo CD is about to delete the present PVC for good, so that a new one must not be tracked.
    pub gives_up_pvc: bool,
}

#[derive(Clone, Debug)]
pub(super) struct ManagingApp {
    pub app: Arc<App>,
    pub threat: Option<Threat>,
    /// The Applications above it that sync by themselves, the nearest first.
    pub parents: Vec<Arc<App>>,
}

/// The way in which a sync would undo a rebind, the most certain first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Threat {
    /// The live object has sync options by which a sync deletes it.
    Recreates(ObjectRef),
    /// The object is no longer in Git.
    Prunes(ObjectRef),
    /// A sync is at work on the PVC, or has tried to delete it. Only Git has the options for that.
    MayRecreate(ObjectRef),
    /// Someone has started a sync, whose flags are not in the inventory.
    ManualSync,
}

/// The PVC, one of its owners, or its namespace.
#[derive(Clone, Debug)]
struct Subject {
    object: ObjectRef,
    /// `None` for a PVC that is gone.
    live: Option<Meta>,
    /// Whether the rebind creates it, and so decides whether it is tracked.
    is_created: bool,
}

/// Whether an Application has an operation that writes: filed, running, or waiting to retry.
pub(super) fn is_syncing(app: &App) -> bool {
    let is_dry_run = app.operation.as_ref().is_some_and(|sync| sync.dry_run);
    app.operation_filed && !is_dry_run
}

impl Subject {
    fn options(&self) -> ObjectOptions {
        let of = |meta| ObjectOptions::from_meta(&self.object.kind, meta);
        self.live.as_ref().map(of).unwrap_or_default()
    }

    fn listed_in<'a>(&self, app: &'a App) -> Option<&'a AppResource> {
        let mut resources = app.resources.iter();
        resources.find(|resource| resource.reference() == self.object)
    }

    fn goes_with(&self, app: &App) -> bool {
        let cascades = cascades(app.meta.finalizers.iter().map(|finalizer| &**finalizer));
        let policy = SyncPolicy::for_app(app, Step::Deletion { cascades });
        app.meta.deleting.is_some()
            && self.listed_in(app).is_some()
            && fate(&policy, Some(&self.options()), Desired::Removed).may_delete_when_confirmed()
    }

    fn threat(&self, app: &App) -> Option<Threat> {
        let resource = self.listed_in(app)?;
        let object = self.object.clone();
        let options = self.options();
        let flags = SyncFlags {
            prune: is_syncing(app) || app.auto_sync.is_some_and(|auto| auto.prune),
            ..SyncFlags::default()
        };
        let policy = SyncPolicy::for_app(app, Step::Sync(flags));
        let deletes = |desired| fate(&policy, Some(&options), desired).may_delete();
        if resource.prune {
            let is_pruned = !self.is_created && deletes(Desired::Removed);
            return is_pruned.then_some(Threat::Prunes(object));
        }
        let differs = resource.sync != SyncStatus::Synced;
        if deletes(if differs {
            Desired::Changed(&options)
        } else {
            Desired::Same(&options)
        }) {
            return Some(Threat::Recreates(object));
        }
        if object.kind != Kind::Claim.as_str() {
            return None;
        }
        let is_terminating = self
            .live
            .as_ref()
            .is_some_and(|meta| meta.deleting.is_some());
        if differs && (is_syncing(app) || is_terminating || self.failed_to_delete(app)) {
            return Some(Threat::MayRecreate(object));
        }
        let is_manual = app.operation.as_ref().is_none_or(|sync| !sync.automated);
        (is_syncing(app) && is_manual).then_some(Threat::ManualSync)
    }

    /// Whether the last sync failed at its deletion, as when the guard refuses that.
    fn failed_to_delete(&self, app: &App) -> bool {
        let mut results = app.operation.iter().flat_map(|sync| &sync.results);
        results.any(|result| {
            ObjectRef::new(&result.kind, &result.namespace, &result.name) == self.object
                && result.status == "SyncFailed"
                && result.message.contains("delet")
        })
    }
}

/// The PVC comes first.
fn subjects(inventory: &Inventory, to: &Destination) -> Vec<Subject> {
    let present = to.present.as_ref().map(|pvc| &pvc.meta);
    let mut all = vec![Subject {
        object: Kind::Claim.at(&to.pvc),
        live: present.cloned(),
        is_created: present.is_none() || to.replaces_pvc(),
    }];
    let owner_of = |meta: &Meta| {
        if meta.deleting.is_some() {
            return None;
        }
        let owner = meta.owners.first()?;
        Some(inventory.owner_reference(owner, meta.namespace()))
    };
    let first = if to.has_data_volume {
        Some(Kind::DataVolume.at(&to.pvc))
    } else {
        present.and_then(owner_of)
    };
    let owners = std::iter::successors(first, |child| owner_of(inventory.object(child)?.meta()));
    let namespace = ObjectRef::new(Kind::Namespace.as_str(), "", &to.pvc.namespace);
    for object in owners.take(MAX_DEPTH).chain([namespace]) {
        let live = inventory.object(&object).map(|live| live.meta().clone());
        if live.as_ref().is_some_and(|meta| meta.deleting.is_none()) {
            all.push(Subject {
                object,
                live,
                is_created: false,
            });
        }
    }
    all
}

impl Syncs {
    pub(super) fn plan(inventory: &Inventory, to: &Destination) -> Result<Self, Obstacle> {
        let mut syncs = Self {
            subjects: subjects(inventory, to),
            ..Self::default()
        };
        let pvc = &syncs.subjects[0];
        let tracking = pvc.live.as_ref().and_then(Meta::tracking_app);
        for app in inventory.apps.iter() {
            // the same names may be in use in another cluster
            let is_here = app.deploys_beside_itself() || tracking == Some(app.meta.name().as_str());
            if !is_here
                || syncs
                    .subjects
                    .iter()
                    .all(|subject| subject.listed_in(app).is_none())
            {
                continue;
            }
            let managing = ManagingApp {
                app: app.clone(),
                threat: syncs.threat(app),
                parents: parents(inventory, app),
            };
            managing.check_can_be_paused()?;
            syncs.gives_up_pvc |=
                pvc.goes_with(app) || pvc.listed_in(app).is_some_and(|resource| resource.prune);
            syncs.apps.push(managing);
        }
        Ok(syncs)
    }

    pub(super) fn threat(&self, app: &App) -> Option<Threat> {
        self.subjects
            .iter()
            .filter_map(|subject| subject.threat(app))
            .min()
    }

    pub(super) fn impact(&self) -> Vec<ImpactLine> {
        let mut texts = Vec::new();
        for managing in &self.apps {
            texts.extend(managing.impact());
            let mut staying = self.subjects.iter().filter(|subject| !subject.is_created);
            if let Some(subject) = staying.find(|subject| subject.goes_with(&managing.app)) {
                texts.push(format!(
                    "Argo CD app {} is being deleted, and takes {} with it: the volume stays kept, so rebind it again after that",
                    managing.app.meta.name(),
                    subject.object.short()
                ));
            }
        }
        let line = |text| ImpactLine::new(ImpactLevel::Caution, text);
        texts.into_iter().map(line).collect()
    }
}

impl ManagingApp {
    /// Whether the rebind switches its auto-sync off.
    pub(super) fn is_paused(&self) -> bool {
        self.app.auto_sync.is_some() && !matches!(self.threat, None | Some(Threat::ManualSync))
    }

    /// Whether the rebind has a sync to stop or to prevent.
    pub(super) fn is_held(&self) -> bool {
        self.is_paused() || self.threat.is_some() && is_syncing(&self.app)
    }

    /// The ApplicationSet that may end its pause.
    pub(super) fn generator(&self) -> Option<&Text> {
        let mut chain = std::iter::once(&self.app).chain(&self.parents);
        if self.is_paused() {
            chain.find_map(|app| generator(app))
        } else {
            None
        }
    }

    fn check_can_be_paused(&self) -> Result<(), Obstacle> {
        let (Some(Threat::Recreates(object)), Some(set)) = (&self.threat, generator(&self.app))
        else {
            return Ok(());
        };
        if !self.is_paused() {
            return Ok(());
        }
        Err(format!(
            "each sync of Argo CD app {} deletes {}, and ApplicationSet {set} would switch its auto-sync on again. \
             1. Run `redbutton volumes keep`. 2. Remove Force and Replace from its sync options in Git, and push. \
             3. If the live object still has them, remove them there too. 4. Run this again.",
            self.app.meta.name(),
            object.short()
        )
        .into())
    }

    fn impact(&self) -> Vec<String> {
        let name = self.app.meta.name();
        let reason = match &self.threat {
            None => return Vec::new(),
            Some(Threat::ManualSync) => {
                return vec![format!(
                    "it terminates the running sync of Argo CD app {name} if that uses force"
                )];
            }
            Some(Threat::Recreates(object)) => {
                format!("would delete {} again, by its sync options", object.short())
            }
            Some(Threat::MayRecreate(object)) => {
                format!(
                    "may delete {} again, if Git has Force for it",
                    object.short()
                )
            }
            Some(Threat::Prunes(object)) => format!("would prune {}", object.short()),
        };
        let action = match (self.is_paused(), is_syncing(&self.app)) {
            (true, true) => ": it terminates the running sync, and switches auto-sync off",
            (true, false) => ": it switches auto-sync off, and terminates any sync that has begun",
            (false, true) => ": it terminates the running sync",
            (false, false) => "",
        };
        let mut texts = vec![format!("a sync of Argo CD app {name} {reason}{action}")];
        if self.is_paused() {
            texts.extend(self.parents.iter().map(|parent| {
format!(
"it also switches auto-sync off for Argo CD app {}, if that would switch it on again",
parent.meta.name()
)
}));
        }
        texts.extend(self.generator().map(|set| {
            format!("ApplicationSet {set} may switch auto-sync on again, so correct Git next")
        }));
        texts
    }
}
