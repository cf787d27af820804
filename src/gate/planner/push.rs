//! Plans the automatic syncs that a push causes, with the impact and the backup rule of a manual sync.

use std::{collections::BTreeSet, sync::Arc};

use serde_json::Value;

use super::{
    build, caused,
    impact::{
        kept,
        reach::{Extent, plan_reach},
    },
};
use crate::{
    domain::{
        App, AppResource, AppVia, BeforeAfter, Freshness, Key, Kind, Meta, Object, ObjectRef,
        Profile, Quantity, SyncStatus, Text, Time,
        declared::manifest::{destination_cluster, namespace, object_of},
        distinct,
        fate::{AppSync, Confirmation, Fate, LeftBecause, ObjectOptions, Role},
        json::{items, text},
        kind_name, label,
    },
    gate::{
        DataAtRisk, ImpactLevel, OperationPlan, SyncOptions, Target, Tier,
        exec::argocd::manifests::Rendered,
        model::{
            app_preview::{Preview, PushedChange},
            data_effect::{DataEffect, DeletedBy, DeletedPvc, Exposure},
            plan::Typing,
        },
        operation::{AppOperation, Operation},
    },
    gitops::comparison::{AppDiff, Built},
    insight::volumes::{
        backup::{BackupStatus, Coverage},
        keeping::RETAIN,
        operators::{Transition, destructions, has_destructive_spec, live_fields},
    },
    inventory::Inventory,
};

/// Collects the syncs of one push into one plan. Its targets are the Applications that delete something.
/// Its action prunes if one of them may delete resources that cannot be listed.
pub(in crate::gate) struct PushPlanner<'a> {
    inventory: &'a Inventory,
    profile: &'a Profile,
    now: Time,
    plan: OperationPlan,
    /// The Applications whose own spec the push may change.
    redefined: BTreeSet<Key>,
    unknowns: Unknowns,
}

/// How an Application counts whose manifests could not be rendered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::gate) enum Unknowns {
    /// For a push through the gate, which calls nothing harmless that it has not computed.
    MayDelete,
    /// For the hook, which asks only if unsaved data is at risk. A question at every push would teach the
    /// user to skip it.
    AreLeftOut,
}

impl<'a> PushPlanner<'a> {
    pub(in crate::gate) fn new(
        inventory: &'a Inventory,
        profile: &'a Profile,
        now: Time,
        unknowns: Unknowns,
    ) -> Self {
        let context = inventory.identity.context.to_string();
        Self {
            inventory,
            profile,
            now,
            plan: OperationPlan::new(
                Operation::App(AppOperation::Sync(SyncOptions::APPLY)),
                context,
            ),
            redefined: BTreeSet::new(),
            unknowns,
        }
    }

    /// Adds what a push means for an Application or an ApplicationSet. `fixed` is the Application of a fix.
    pub(in crate::gate) fn add(
        &mut self,
        diff: &AppDiff,
        sync: &AppSync,
        fixed: Option<&ObjectRef>,
    ) {
        let Some(BeforeAfter { before, after }) = builds_to_sync(diff) else {
            return;
        };
        let doubt = match self.unknowns {
            Unknowns::MayDelete => why_unknown(diff, sync),
            Unknowns::AreLeftOut => None,
        };
        if diff.is_set() {
            return match doubt {
                Some(reason) => self.add_app_set(object_of(&diff.new), &reason),
                None => self.add_generated(diff, sync),
            };
        }
        let app = self.application(diff);
        if !diff.is_automatic() {
            if fixed == Some(&app.reference()) {
                let text = format!(
                    "Argo CD app {} deploys this at its next manual sync",
                    diff.name()
                );
                self.plan.add_impact(ImpactLevel::Plain, text);
            }
            return;
        }
        match (doubt, after) {
            (Some(_), _) if diff.old.is_null() && sync.after.is_empty() => {}
            (Some(reason), _) => self.add_unknown(with_doubtful(app, sync), sync.prunes, &reason),
            (None, Ok(after)) => {
                let before = before.as_ref().map_or(&[][..], |build| &build.objects);
                self.add_rendered(&app, sync, before, &after.objects);
            }
            (None, Err(_)) => {}
        }
    }

    /// Adds only the objects whose fate is not known.
    pub(in crate::gate) fn add_at_risk(&mut self, diff: &AppDiff, sync: &AppSync) {
        let is_unknown = |object: &ObjectRef| sync.fates.get(object) == Some(&Fate::Unknown);
        let Some(reason) = builds_to_sync(diff).and(why_unknown(diff, sync)) else {
            return;
        };
        if !diff.is_automatic() || !sync.fates.keys().any(is_unknown) {
            return;
        }
        if diff.is_set() {
            return self.add_app_set(object_of(&diff.new), &reason);
        }
        let mut app = with_doubtful(self.application(diff), sync);
        app.resources
            .retain(|resource| is_unknown(&object_of_resource(resource)));
        self.add_unknown(app, sync.prunes, &reason);
    }

    /// Returns the live Application. A new one may take over objects that exist.
    fn application(&self, diff: &AppDiff) -> App {
        let mut apps = self.inventory.apps.iter();
        let live = apps.find(|app| {
            app.meta.name() == diff.name()
                && app.namespace_there() == namespace(&diff.old)
                && text(&diff.old["metadata"]["uid"]) == &*app.meta.uid
        });
        live.map_or_else(
            || App {
                meta: Meta {
                    key: object_of(&diff.new).key,
                    ..Meta::default()
                },
                server: destination_cluster(&diff.new).into(),
                sync: SyncStatus::OutOfSync,
                ..App::default()
            },
            |live| App::clone(live),
        )
    }

    /// Adds an Application or an ApplicationSet whose own manifest was not read.
    pub(in crate::gate) fn add_unread(&mut self, object: &ObjectRef) {
        match self.inventory.object(object) {
            Some(Object::App(app)) => {
                if let Some(auto) = app.auto_sync {
                    self.add_unknown(
                        App::clone(&app),
                        auto.prune,
                        "the Application could not be read",
                    );
                }
            }
            _ => self.add_app_set(object.clone(), "its generators could not be read"),
        }
    }

    /// An ApplicationSet deletes the Applications that it no longer generates, with or without auto-sync.
    fn add_generated(&mut self, set: &AppDiff, sync: &AppSync) {
        let dropped = sync.fates.iter().filter(|(_, fate)| fate.is_deletion());
        let (resources, fates): (Vec<_>, _) = dropped
            .map(|(app, fate)| {
                let resource = AppResource {
                    group: "argoproj.io".into(),
                    kind: "Application".into(),
                    namespace: app.key.namespace.clone(),
                    name: app.key.name.clone(),
                    sync: SyncStatus::OutOfSync,
                    prune: true,
                    ..AppResource::default()
                };
                (resource, (app.clone(), *fate))
            })
            .unzip();
        if resources.is_empty() {
            return;
        }
        let parent = App {
            meta: Meta {
                key: object_of(&set.new).key,
                ..Meta::default()
            },
            sync: SyncStatus::OutOfSync,
            resources,
            ..App::default()
        };
        self.add_sync(
            parent,
            true,
            Preview {
                pushed: Some(Vec::new()),
                fates,
                ..Preview::default()
            },
        );
    }

    /// Adds the objects whose fate is known. Without the manifests of `before`, each may differ from the cluster.
    fn add_rendered(&mut self, app: &App, sync: &AppSync, before: &[Value], after: &[Value]) {
        // auto-sync leaves a Synced application alone
        if app.sync == SyncStatus::Synced
            && before == after
            && !sync.fates.values().any(|fate| fate.is_deletion())
        {
            return;
        }
        if sync
            .fates
            .values()
            .any(|fate| *fate == Fate::AwaitingConfirmation(Confirmation::ManualSync))
        {
            return;
        }
        let mut preview = Preview {
            manifests: Rendered::from_objects(after).hazards(false),
            pushed: Some(pushed_changes(self.inventory, app, before, after)),
            ..Preview::default()
        };
        let mut resources = Vec::new();
        for (object, fate) in &sync.fates {
            let Some(resource) = compared_resource(app, sync, object, *fate) else {
                continue;
            };
            // For such an object, the dialog says what a sync with pruning would do.
            if *fate != Fate::Left(LeftBecause::NoPruning) {
                preview.fates.insert(resource.reference(), *fate);
            }
            resources.push(resource);
        }
        let compared = App {
            resources,
            sync: SyncStatus::OutOfSync,
            ..app.clone()
        };
        self.add_sync(compared, sync.prunes, preview);
        let extents = destructive_fields(self.inventory, app, before, after);
        if !extents.is_empty() {
            self.add_reach(app.reference(), &extents);
        }
    }

    /// Adds an ApplicationSet that may drop or redefine its Applications.
    fn add_app_set(&mut self, set: ObjectRef, reason: &str) {
        let name = set.key.name.to_string();
        let text = format!("whether ApplicationSet {name} drops an Application: {reason}");
        let extents = [(Extent::AppSets, vec![name])];
        self.plan.add_impact(ImpactLevel::Unknown, text);
        self.may_prune_unlisted();
        self.add_reach(set, &extents);
    }

    /// Adds the data within some extents, which the sync of an Application or an ApplicationSet reaches.
    fn add_reach(&mut self, owner: ObjectRef, extents: &[(Extent, Vec<String>)]) {
        let reach = plan_reach(
            Vec::new(),
            extents,
            &[],
            self.inventory,
            self.profile,
            self.now,
        );
        if reach.deletes_data() {
            self.plan.raise_tier(Tier::Destroy);
            self.add_target(owner, reach.unsaved);
        }
        self.plan.include(reach);
    }

    fn may_prune_unlisted(&mut self) {
        self.plan.operation = Operation::App(AppOperation::Sync(SyncOptions {
            prune: true,
            ..SyncOptions::APPLY
        }));
    }

    /// Adds a sync of unknown manifests, which may delete any resource of the Application.
    fn add_unknown(&mut self, app: App, prune: bool, reason: &str) {
        let text = format!("what app {} deploys: {reason}", app.meta.name());
        self.plan.add_impact(ImpactLevel::Unknown, text);
        if app.resources.is_empty() && !app.history.is_empty() && app.sync == SyncStatus::Unknown {
            let reason = "Argo CD lists none of its resources";
            if app.deploys_beside_itself() && kept::protects_unlisted(self.inventory) {
                kept::of_unlisted(&mut self.plan, self.inventory, reason);
                self.plan.raise_tier(Tier::Destroy);
                self.add_target(app.reference(), DataAtRisk::Nothing);
            } else {
                self.add_unchecked(app.reference(), reason);
            }
        }
        if prune {
            self.may_prune_unlisted();
        }
        let resources = app.resources.clone();
        let mut preview = Preview::default();
        preview.typed.other_manifests = true;
        self.add_sync(app, prune, preview);
        for resource in &resources {
            self.add_children(resource);
        }
    }

    /// Adds the Applications that a resource of unknown manifests defines.
    fn add_children(&mut self, resource: &AppResource) {
        let is_child = |app: &&Arc<App>| {
            let mut owners = app.meta.owners.iter();
            app.namespace_there() == &*resource.namespace
                && match &*resource.kind {
                    "Application" => app.meta.key.name == resource.name,
                    "ApplicationSet" => owners.any(|owner| owner.name == resource.name),
                    _ => false,
                }
        };

        let inventory = self.inventory;
        for child in inventory.apps.iter().filter(is_child) {
            if self.redefined.insert(child.meta.key.clone()) {
                self.add_unknown(App::clone(child), true, "the push may change its spec");
            }
        }
    }

    fn add_sync(&mut self, mut app: App, prune: bool, preview: Preview) {
        let name = app.meta.key.name.clone();
        let reference = app.reference();
        // the preview has the manifests, which otherwise only the API provides
        app.via = AppVia::Api;
        let operation = Operation::App(AppOperation::Sync(SyncOptions {
            prune,
            ..SyncOptions::APPLY
        }));
        let apps = [Object::App(Arc::new(app))];
        let inventory = self.inventory;
        let profile = self.profile;
        let planned = build(
            inventory,
            profile,
            operation,
            &apps,
            &[preview],
            &[],
            self.now,
        );
        let prunes_nothing = planned.as_ref().is_ok_and(|sync| sync.prunes_nothing);
        let pruning = match (prune, prunes_nothing) {
            (false, _) => ", without pruning",
            (true, true) => "; nothing is pruned",
            (true, false) => ", and prunes",
        };
        let text = format!("Argo CD app {name} syncs this automatically{pruning}");
        self.plan.add_impact(ImpactLevel::Caution, text);
        let mut sync = match planned {
            Ok(sync) => sync,
            Err(refusal) => return self.add_unchecked(reference, &refusal.to_string()),
        };

        // the tier of a manual sync with prune does not depend on what is pruned
        if sync.deletes_data() || sync.has_loss() {
            self.plan.raise_tier(sync.tier.max(Tier::Destroy));
            self.add_target(reference.clone(), sync.unsaved);
        }
        for line in &mut sync.impact {
            line.prepend(&format!("{name}: "));
        }
        self.plan.may_recreate |= sync.may_recreate;
        self.plan.joint_undo = sync.joint_undo.or(self.plan.joint_undo);
        self.plan.include(sync);
        // the pods that hold one PVC may belong to several Applications
        let shared = caused::of_stopped(inventory, profile, &self.plan, self.now);
        if shared.deleted_pvcs().count() > self.plan.deleted_pvcs().count() {
            let unsaved = shared.unsaved;
            self.plan = shared;
            self.add_target(reference, unsaved);
        }
    }

    /// Adds data that may be deleted, and that cannot be listed.
    pub(in crate::gate) fn add_unchecked(&mut self, object: ObjectRef, reason: &str) {
        let text = format!("data may be deleted, and its backups are not checked: {reason}");
        self.plan.add_impact(ImpactLevel::Loss, text);
        self.plan.raise_tier(Tier::Catastrophe);
        self.add_target(object, DataAtRisk::Lost);
    }

    /// Adds an object with PVCs that were not read, and that the guard has been protecting.
    pub(in crate::gate) fn add_guarded(&mut self, object: ObjectRef) {
        let text = format!(
            "Argo CD deletes {object}, and the cluster was not read. If the guard still holds, it refuses that while the PV lacks Retain, so the data stays"
        );
        self.plan.add_impact(ImpactLevel::Caution, text);
        self.plan.raise_tier(Tier::Destroy);
        self.plan.add_volume(DeletedPvc {
            pvc: object.key.clone(),
            uid: Text::default(),
            data: DataAtRisk::Stays,
            exposure: Exposure::Guarded,
            backup: Coverage::new(BackupStatus::Unknown, "the cluster was not read"),
            with_namespace: false,
            by: DeletedBy::Change,
        });
        self.add_target(object, DataAtRisk::Nothing);
    }

    fn add_target(&mut self, object: ObjectRef, unsaved: DataAtRisk) {
        self.plan.require_override(unsaved);
        let targets = &mut self.plan.targets;
        if targets.iter().all(|target| target.object != object) {
            targets.push(Target::new(object, "", ""));
        }
    }

    /// Returns the plan. `object` is the one that is fixed, and `app` is its Application.
    pub(in crate::gate) fn finish(
        mut self,
        object: &ObjectRef,
        app: Option<&ObjectRef>,
    ) -> OperationPlan {
        let apps = &self.inventory.apps;
        let freshness = self.inventory.freshness(Kind::App);
        let is_listed = freshness.is_complete() || matches!(freshness, Freshness::NotInstalled);
        let has_api = apps.iter().any(|app| app.via == AppVia::Api);
        if !(is_listed || has_api) || app.is_some_and(|app| apps.get(&app.key).is_none()) {
            let reason = "not all Argo CD Applications were read, and one may sync this branch";
            self.add_unchecked(app.unwrap_or(object).clone(), reason);
        } else if !is_listed {
            let text = "whether Applications that Argo CD's API does not list follow this branch";
            self.plan.add_impact(ImpactLevel::Unknown, text);
        }
        self.into_plan()
    }

    pub(in crate::gate) fn into_plan(mut self) -> OperationPlan {
        if self.unknowns == Unknowns::AreLeftOut {
            self.plan.typing = Typing::Data;
        }
        self.plan.sort();
        self.plan
    }
}

impl OperationPlan {
    /// What the check of a push has found certain to fail.
    pub(crate) fn failures(&self) -> &[String] {
        &self.premises.push.failures
    }

    pub(in crate::gate) fn fails_check(&self) -> bool {
        !self.failures().is_empty()
    }

    /// Whether it deletes data, or may, that is neither kept nor backed up.
    pub(crate) fn deletes_unsaved_data(&self) -> bool {
        self.unsaved == DataAtRisk::Lost
    }

    /// Returns the PVCs that it deletes, or may, whose data is neither kept nor backed up.
    pub(crate) fn unsaved_pvcs(&self) -> Vec<Key> {
        let data = DataEffect::of(self);
        let unsaved = data
            .pvcs()
            .filter(|deleted| deleted.is_unsaved() && !deleted.by.ignores_keeping());
        unsaved.map(|deleted| deleted.pvc.clone()).collect()
    }

    /// Describes the data that it deletes: the object, whether it is lost for good, and a sentence.
    pub(crate) fn describe_losses(&self, inventory: &Inventory) -> Vec<(ObjectRef, bool, String)> {
        let data = DataEffect::of(self);
        let describe = |deleted: &DeletedPvc| {
            let size = inventory
                .claims
                .get(&deleted.pvc)
                .map(|pvc| format!(" ({})", pvc.requested.in_manifest()))
                .unwrap_or_default();
            let pvc = format!("PVC {}{size}", deleted.pvc);
            let backup = &deleted.backup.reason;
            let text = match deleted.by {
                _ if deleted.exposure == Exposure::Kept => {
                    format!("Argo CD would delete {pvc}. Its volume is kept")
                }
                _ if deleted.exposure == Exposure::Guarded => format!(
                    "Argo CD would delete {pvc}. Its PV lacks Retain, so the guard refuses that, and the sync waits until you run `redbutton volumes keep {}`",
                    deleted.pvc
                ),
                DeletedBy::Change if deleted.data == DataAtRisk::Nothing => {
                    format!("Argo CD would delete {pvc}: {backup}")
                }
                DeletedBy::Change => {
                    format!("Argo CD would delete {pvc} with its data. Backup: {backup}")
                }
                DeletedBy::EarlierDeletion { .. } => format!(
                    "{pvc} is being deleted, and loses its data if the sync stops its last pod. Backup: {backup}"
                ),
                DeletedBy::Operator | DeletedBy::FileRemoval => {
                    format!("{pvc} would lose its data, kept or not. Backup: {backup}")
                }
                DeletedBy::ReclaimPolicy => {
                    format!("the volume of {pvc} would no longer be kept. Backup: {backup}")
                }
            };
            (Kind::Claim.at(&deleted.pvc), deleted.is_unsaved(), text)
        };
        let is_lost = self.unsaved == DataAtRisk::Lost;
        let destructions = distinct(self.destructions.iter().cloned());
        let secrets = data.secrets.iter().map(|lost| {
            let text = format!("{}. Backup: {}", lost.effect, lost.backup.reason);
            (Kind::Secret.at(&lost.secret), lost.is_unsaved(), text)
        });
        let mut losses: Vec<_> = destructions
            .map(|(object, effect)| (object, is_lost, effect))
            .chain(data.pvcs().map(describe))
            .chain(secrets)
            .collect();
        if let Some(target) = self.targets.first()
            && is_lost
            && losses.iter().all(|(_, is_unsaved, _)| !is_unsaved)
        {
            let lines: Vec<&str> = self
                .impact
                .iter()
                .filter(|line| line.level == ImpactLevel::Loss)
                .map(|line| &*line.text)
                .collect();
            losses.push((target.object.clone(), true, lines.join("; ")));
        }
        losses
    }

    /// Makes the syncs of a push that has passed its check an ordinary push, unless they delete data.
    /// `git push` would not ask either, and what Git has deleted comes back with a revert.
    pub(in crate::gate) fn ask_no_more_than_the_hook(&mut self) {
        if self.deletes_data() || !self.destructions.is_empty() {
            return;
        }
        self.tier = self.tier.min(Tier::Disrupt);
        self.operation = Operation::App(AppOperation::Sync(SyncOptions::APPLY));
        self.targets.clear();
        for line in &mut self.impact {
            if line.level == ImpactLevel::Loss {
                line.level = ImpactLevel::Caution;
            }
        }
    }

    /// Whether the syncs of a push are known to delete nothing that Git cannot bring back.
    pub(in crate::gate) fn deletes_nothing(&self) -> bool {
        self.tier < Tier::Destroy
            && self.operation == Operation::App(AppOperation::Sync(SyncOptions::APPLY))
    }
}

/// Adds the objects that an Application may delete without listing them, such as the PVCs of a StatefulSet.
fn with_doubtful(mut app: App, sync: &AppSync) -> App {
    for (object, manifest) in &sync.before {
        let is_it = |listed: &AppResource| object_of_resource(listed) == *object;
        if sync.doubts.contains_key(object) && !app.resources.iter().any(is_it) {
            app.resources.push(resource_of(&app, manifest));
        }
    }
    app
}

/// Returns the resource that a manifest of the Application defines.
fn resource_of(app: &App, manifest: &Value) -> AppResource {
    let meta = &manifest["metadata"];
    let version = text(&manifest["apiVersion"]);
    let kind = text(&manifest["kind"]);
    let namespace = match text(&meta["namespace"]) {
        _ if Kind::parse(kind).is_some_and(|kind| !kind.resource().namespaced) => "",
        "" => &*app.namespace,
        namespace => namespace,
    };
    AppResource {
        group: version
            .split_once('/')
            .map_or("", |(group, _)| group)
            .into(),
        kind: kind.into(),
        namespace: namespace.into(),
        name: text(&meta["name"]).into(),
        sync: SyncStatus::OutOfSync,
        hook: matches!(
            ObjectOptions::from_manifest(manifest).role,
            Role::Hook { .. }
        ),
        ..AppResource::default()
    }
}

/// Whether `defined`, which comes from a manifest, is a resource that Argo CD lists.
fn is_same(listed: &AppResource, defined: &AppResource) -> bool {
    (&listed.group, &listed.kind, &listed.name) == (&defined.group, &defined.kind, &defined.name)
        && (listed.namespace.is_empty() || listed.namespace == defined.namespace)
}

/// Returns the manifest of a resource. As in Argo CD, the last one wins.
fn manifest_of<'m>(app: &App, resource: &AppResource, manifests: &'m [Value]) -> Option<&'m Value> {
    manifests.iter().rfind(|manifest| {
        manifest["metadata"]["name"] == *resource.name
            && is_same(resource, &resource_of(app, manifest))
    })
}

/// Returns the builds of an Application that syncs. The sync of its parent prunes one that is removed.
fn builds_to_sync(diff: &AppDiff) -> Option<&BeforeAfter<Built>> {
    let syncs = !diff.new.is_null() && !diff.is_deleted && !diff.cannot_sync();
    if syncs { diff.builds.as_ref() } else { None }
}

/// Returns why not all that an Application deploys is known.
fn why_unknown(diff: &AppDiff, sync: &AppSync) -> Option<String> {
    let of_object = || {
        let (object, _) = sync
            .fates
            .iter()
            .find(|(_, fate)| **fate == Fate::Unknown)?;
        let is_declared = diff.had_rendered(object) || sync.doubts.contains_key(object);
        Some(if diff.has_unknown_change || is_declared {
            format!("the fate of {} is not known", label(object))
        } else {
            format!(
                "Argo CD renders {} {}, but the checkout does not",
                object.kind, object.key.name
            )
        })
    };
    match &diff.builds.as_ref()?.after {
        Ok(build) => build.approximation.clone().or_else(of_object),
        Err(err) => Some(err.to_string()),
    }
}

fn object_of_resource(resource: &AppResource) -> ObjectRef {
    ObjectRef::new(
        &kind_name(&resource.kind, &resource.group),
        &resource.namespace,
        &resource.name,
    )
}

/// Returns an object as Argo CD will list it, unless the sync is known to leave it alone or its fate is not known.
fn compared_resource(
    app: &App,
    sync: &AppSync,
    object: &ObjectRef,
    fate: Fate,
) -> Option<AppResource> {
    let prune = match fate {
        Fate::Pruned | Fate::Cascaded | Fate::Left(LeftBecause::NoPruning) => true,
        Fate::Applied | Fate::Recreated(_) | Fate::Left(LeftBecause::Unchanged) => false,
        Fate::Left(_) | Fate::AwaitingConfirmation(_) | Fate::Unknown => return None,
    };
    let before = sync.before.get(object);
    let after = sync.after.get(object);
    let mut defined = resource_of(app, after.or(before)?);
    defined.namespace = object.key.namespace.clone();
    let listed = app
        .resources
        .iter()
        .find(|listed| is_same(listed, &defined));
    let mut resource = listed.unwrap_or(&defined).clone();
    resource.prune = prune;
    resource.hook = defined.hook && !prune && !sync.absent.contains(object);
    if prune || after.is_some() && before != after {
        resource.sync = SyncStatus::OutOfSync;
    }
    Some(resource)
}

/// Returns what the fields of the new manifests destroy: they take Retain from a PV, or have an operator
/// remove or wipe its storage.
fn destructive_fields(
    inventory: &Inventory,
    app: &App,
    before: &[Value],
    after: &[Value],
) -> Vec<(Extent, Vec<String>)> {
    if !app.deploys_beside_itself() {
        return Vec::new();
    }
    let mut extents = Vec::new();
    for manifest in after {
        let resource = resource_of(app, manifest);
        let object = &resource.reference();
        let policy = manifest["spec"]["persistentVolumeReclaimPolicy"].as_str();
        let is_kept =
            matches!(inventory.object(object), Some(Object::Volume(pv)) if pv.reclaim == RETAIN);
        if is_kept && policy.is_some_and(|policy| policy != RETAIN) {
            extents.push((Extent::ReclaimPolicy, vec![resource.name.to_string()]));
        }
        if !has_destructive_spec(&object.kind) {
            continue;
        }
        let earlier = manifest_of(app, &resource, before).cloned();
        let live = inventory
            .object(object)
            .map(|_| live_fields(inventory, object));
        let destroyed = destructions(Transition {
            object,
            before: &live.or(earlier).unwrap_or_default(),
            after: manifest,
        });
        extents.extend(
            destroyed
                .into_iter()
                .map(|found| (Extent::Destroyed(found), Vec::new())),
        );
    }
    extents
}

/// Returns a manifest without its own labels and annotations that have no prefix.
fn without_plain_keys(manifest: &Value) -> Value {
    let mut rest = manifest.clone();
    for field in ["labels", "annotations"] {
        let mut keys = manifest["metadata"][field]
            .as_object()
            .cloned()
            .unwrap_or_default();
        keys.retain(|key, _| key.contains('/'));
        if let Some(metadata) = rest.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.insert(field.into(), keys.into());
        }
    }
    rest
}

/// Returns what the new manifests do to the pods and the PVCs of an Application.
fn pushed_changes(
    inventory: &Inventory,
    app: &App,
    before: &[Value],
    after: &[Value],
) -> Vec<(ObjectRef, PushedChange)> {
    let mut all = Vec::new();
    for manifest in after {
        let resource = resource_of(app, manifest);
        let Some(live) = inventory.object(&resource.reference()) else {
            continue;
        };
        let earlier = manifest_of(app, &resource, before).unwrap_or(&Value::Null);
        let old = &earlier["spec"];
        let new = &manifest["spec"];
        let differs = |field: &str| old[field] != new[field];
        let mut add = |change| all.push((live.reference(), change));
        let mut listed = app
            .resources
            .iter()
            .filter(|listed| is_same(listed, &resource));
        let mut may_stop = !listed.any(|listed| listed.sync == SyncStatus::Synced);
        match &live {
            Object::Claim(pvc) => {
                let size = text(&new["resources"]["requests"]["storage"]).parse::<Quantity>();
                if size.is_ok_and(|size| size > pvc.requested) {
                    add(PushedChange::Expansion);
                }
            }
            Object::Workload(workload) => {
                if differs("template") {
                    add(PushedChange::Rollout);
                }
                match new["replicas"].as_i64().map(i32::try_from) {
                    Some(Ok(replicas)) if differs("replicas") => {
                        add(PushedChange::Replicas(replicas))
                    }
                    _ => may_stop |= differs("replicas"),
                }
                // these can set a waiting rollout going
                may_stop |= ["strategy", "updateStrategy", "paused", "ordinals"]
                    .into_iter()
                    .any(differs);
                let volumes = items(&new["template"]["spec"]["volumes"]);
                let is_mounted = |pvc: &Text| {
                    volumes
                        .iter()
                        .any(|volume| volume["persistentVolumeClaim"]["claimName"] == **pvc)
                };
                if !workload.template.claims().all(is_mounted) {
                    add(PushedChange::Unmounts);
                }
                if !may_stop && without_plain_keys(earlier) == without_plain_keys(manifest) {
                    add(PushedChange::PlainKeys);
                }
            }
            _ => may_stop |= old != new,
        }
        if may_stop {
            add(PushedChange::MayStopPods);
        }
    }
    all
}
