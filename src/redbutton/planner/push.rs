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
        App, AppResource, AppVia, Freshness, Health, Key, Kind, Object, ObjectRef, Profile,
        Quantity, SyncStatus, Text, Time,
        json::{items, text},
    },
    gitops::ManifestDiff,
    inventory::Inventory,
    redbutton::{
        DataAtRisk, ImpactLevel, OperationPlan, SyncOptions, Target, Tier,
        exec::argocd::manifests::Rendered,
        model::app_preview::{FORCE, Preview, PushedChange},
        operation::{AppOperation, Operation},
    },
};

/// Collects the syncs of one push into one plan. Its targets are the Applications that delete something.
/// Its action prunes if one of them may delete resources that cannot be listed.
pub(in crate::redbutton) struct PushPlanner<'a> {
    inventory: &'a Inventory,
    profile: &'a Profile,
    now: Time,
    plan: OperationPlan,
    /// The Applications whose own spec the push may change.
    redefined: BTreeSet<Key>,
}

impl<'a> PushPlanner<'a> {
    pub(in crate::redbutton) fn new(
        inventory: &'a Inventory,
        profile: &'a Profile,
        now: Time,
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
        }
    }

    /// Adds an Application that follows the branch and has no auto-sync.
    pub(in crate::redbutton) fn add_manual(&mut self, app: &App) {
        let name = app.meta.name();
        let text = format!("Argo CD app {name} deploys this at its next manual sync");
        self.plan.add_impact(ImpactLevel::Plain, text);
    }

    /// Adds an Application that follows the branch with auto-sync.
    pub(in crate::redbutton) fn add_automatic(&mut self, app: &App, diff: &ManifestDiff) {
        let prune = app.auto_sync.is_some_and(|auto| auto.prune);
        let (before, after) = match diff {
            ManifestDiff::Untouched => return,
            ManifestDiff::Unknown(reason) => return self.add_unknown(app.clone(), prune, reason),
            ManifestDiff::Rendered { before, after } => (before, after),
        };
        let mut deployed = app.resources.iter().filter(|it| !it.hook && !it.prune);
        if let Some(missing) = deployed.find(|it| manifest_of(app, it, before).is_none()) {
            let (kind, name) = (&missing.kind, &missing.name);
            let reason = format!("Argo CD renders {kind} {name}, but the checkout does not");
            return self.add_unknown(app.clone(), prune, &reason);
        }
        // auto-sync leaves a Synced application alone
        if app.sync == SyncStatus::Synced && before == after {
            return;
        }
        let forced = app.sync_options.iter().any(|option| **option == *FORCE);
        let preview = Preview {
            manifests: Rendered::from_objects(after).hazards(forced),
            pushed: Some(pushed_changes(self.inventory, app, before, after)),
            ..Preview::default()
        };
        let compared = App {
            resources: compared_with(app, before, after),
            ..app.clone()
        };
        let mut changed = compared.resources.clone();
        changed.retain(|resource| resource.sync == SyncStatus::OutOfSync && !resource.prune);
        self.add_sync(compared, prune, preview);
        for resource in &changed {
            self.add_children(resource, manifest_of(app, resource, after));
        }
    }

    /// Adds an ApplicationSet that may drop or redefine its Applications.
    pub(in crate::redbutton) fn add_app_set(&mut self, set: ObjectRef, reason: &str) {
        let name = set.key.name.to_string();
        let text = format!("whether ApplicationSet {name} drops an Application: {reason}");
        let extents = [(Extent::AppSets, vec![name])];
        let reach = plan_reach(Vec::new(), &extents, self.inventory, self.profile, self.now);
        self.plan.add_impact(ImpactLevel::Unknown, text);
        self.may_prune_unlisted();
        if reach.deletes_data() {
            self.plan.raise_tier(Tier::Destroy);
            self.add_target(set, reach.unsaved);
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
            if app.deploys_beside_itself() && self.inventory.keeps_volumes() {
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
            self.add_children(resource, None);
        }
    }

    /// Adds the Applications that a changed Application or ApplicationSet defines. `manifest` is its
    /// new manifest, if that is known.
    fn add_children(&mut self, resource: &AppResource, manifest: Option<&Value>) {
        let is_child = |app: &&Arc<App>| {
            let mut owners = app.meta.owners.iter();
            app.namespace_there() == &*resource.namespace
                && match &*resource.kind {
                    "Application" => app.meta.key.name == resource.name,
                    "ApplicationSet" => owners.any(|owner| owner.name == resource.name),
                    _ => false,
                }
        };
        let policy = manifest.filter(|_| &*resource.kind == "Application");
        let policy = policy.map(|manifest| &manifest["spec"]["syncPolicy"]);
        let automated = policy.map(|policy| &policy["automated"]);
        if automated.is_some_and(|auto| !auto.is_object() || auto["enabled"] == false) {
            return;
        }
        let prune = automated.is_none_or(|auto| auto["prune"] == true);
        let inventory = self.inventory;
        for child in inventory.apps.iter().filter(is_child) {
            if self.redefined.insert(child.meta.key.clone()) {
                self.add_unknown(App::clone(child), prune, "the push may change its spec");
            }
        }
    }

    fn add_sync(&mut self, mut app: App, prune: bool, preview: Preview) {
        let (name, reference) = (app.meta.key.name.clone(), app.reference());
        // the preview has the manifests, which otherwise only the API provides
        app.via = AppVia::Api;
        let operation = Operation::App(AppOperation::Sync(SyncOptions {
            prune,
            ..SyncOptions::APPLY
        }));
        let apps = [Object::App(Arc::new(app))];
        let (inventory, profile) = (self.inventory, self.profile);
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
    fn add_unchecked(&mut self, object: ObjectRef, reason: &str) {
        let text = format!("data may be deleted, and its backups are not checked: {reason}");
        self.plan.add_impact(ImpactLevel::Loss, text);
        self.plan.raise_tier(Tier::Catastrophe);
        self.add_target(object, DataAtRisk::Lost);
    }

    fn add_target(&mut self, object: ObjectRef, unsaved: DataAtRisk) {
        self.plan.require_override(unsaved);
        let targets = &mut self.plan.targets;
        if targets.iter().all(|target| target.object != object) {
            targets.push(Target::new(object, "", ""));
        }
    }

    /// Returns the plan. `object` is the one that is fixed, and `app` is its Application.
    pub(in crate::redbutton) fn finish(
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
        self.plan.sort();
        self.plan
    }
}

impl OperationPlan {
    /// Whether the syncs of a push are known to delete nothing.
    pub(in crate::redbutton) fn deletes_nothing(&self) -> bool {
        self.tier < Tier::Destroy
            && self.operation == Operation::App(AppOperation::Sync(SyncOptions::APPLY))
    }
}

/// Returns the resource that a manifest of the Application defines.
fn resource_of(app: &App, manifest: &Value) -> AppResource {
    let (meta, version) = (&manifest["metadata"], text(&manifest["apiVersion"]));
    let kind = text(&manifest["kind"]);
    let namespace = match text(&meta["namespace"]) {
        _ if Kind::parse(kind).is_some_and(|kind| !kind.resource().namespaced) => "",
        "" => &*app.namespace,
        namespace => namespace,
    };
    let hooks = ["argocd.argoproj.io/hook", "helm.sh/hook"];
    AppResource {
        group: version
            .split_once('/')
            .map_or("", |(group, _)| group)
            .into(),
        kind: kind.into(),
        namespace: namespace.into(),
        name: text(&meta["name"]).into(),
        sync: SyncStatus::OutOfSync,
        hook: hooks.iter().any(|key| meta["annotations"][key].is_string()),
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

/// Returns the resources that Argo CD will list once it has compared the cluster with `after`.
fn compared_with(app: &App, before: &[Value], after: &[Value]) -> Vec<AppResource> {
    let mut resources = Vec::new();
    for listed in &app.resources {
        let manifest = manifest_of(app, listed, after);
        // what was never created is not pruned
        if manifest.is_none() && listed.health == Some(Health::Missing) {
            continue;
        }
        let mut resource = listed.clone();
        resource.prune = manifest.is_none() && !listed.hook;
        if let Some(manifest) = manifest {
            resource.hook = resource_of(app, manifest).hook;
        }
        if manifest != manifest_of(app, listed, before) {
            resource.sync = SyncStatus::OutOfSync;
        }
        resources.push(resource);
    }
    // a new manifest may take over an object that exists
    let defined = after.iter().map(|manifest| resource_of(app, manifest));
    resources.extend(defined.filter(|new| !app.resources.iter().any(|old| is_same(old, new))));
    resources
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
        let old = manifest_of(app, &resource, before).map_or(&Value::Null, |old| &old["spec"]);
        let new = &manifest["spec"];
        let differs = |field: &str| old[field] != new[field];
        let mut add = |change| all.push((live.reference(), change));
        let mut listed = app.resources.iter().filter(|it| is_same(it, &resource));
        let mut may_stop = !listed.any(|it| it.sync == SyncStatus::Synced);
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
                        .any(|it| it["persistentVolumeClaim"]["claimName"] == **pvc)
                };
                if !workload.template.claims().all(is_mounted) {
                    add(PushedChange::Unmounts);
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
