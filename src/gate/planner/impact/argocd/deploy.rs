//! The resources that Argo CD deletes while it deploys a revision: by pruning, by recreating, and
//! by scaling down.

use std::{ops::Range, sync::Arc};

use super::deletion::{self, live_options};
use crate::{
    domain::{
        App, AppResource, AppVia, Kind, Object, ObjectRef, SyncStatus, Workload,
        declared::manifest::is_regenerated_as,
        fate::{Desired, Fate, ObjectOptions, Recreation, Step, SyncFlags, SyncPolicy, fate},
    },
    gate::{
        ImpactLevel, OperationPlan, Tier,
        model::{
            app_preview::{FORCE, HazardKind, Manifests, Preview, PushedChange, REPLACE},
            prediction::Prediction,
        },
        planner::{
            argocd::names,
            impact::{
                cascade,
                context::ImpactContext,
                operators,
                stopping::{self, Template},
                write_scope,
            },
        },
    },
    insight::{installation::version_for, volumes::terminating::mounted_by},
};

/// A sync, a rollback, or the first automatic sync.
pub(super) struct Deploy<'a> {
    pub app: &'a App,
    pub preview: &'a Preview,
    /// The resources that the deployment covers.
    pub resources: Vec<&'a AppResource>,
    pub flags: SyncFlags,
    pub runs_hooks: bool,
    /// Whether the Application's status compares the cluster with exactly the manifests that are
    /// deployed.
    pub is_compared: bool,
}

pub(super) fn differs(resource: &AppResource) -> bool {
    resource.sync == SyncStatus::OutOfSync
}

fn has_failed_comparison(app: &App) -> bool {
    app.sync == SyncStatus::Unknown && app.error().is_some()
}

pub(super) fn has_sync_option(app: &App, option: &str) -> bool {
    app.sync_options
        .iter()
        .any(|set_option| **set_option == *option)
}

/// Whether a manifest of this kind cannot have the object recreated.
fn is_never_replaced(resource: &AppResource) -> bool {
    ObjectOptions::with_sync_options(&resource.kind, "").has_contents()
}

impl<'a> Deploy<'a> {
    /// All resources, with the application's own options.
    pub(super) fn new(app: &'a App, preview: &'a Preview) -> Self {
        Self {
            app,
            preview,
            resources: app.resources.iter().collect(),
            flags: SyncFlags::default(),
            runs_hooks: false,
            is_compared: !preview.typed.other_manifests && !has_failed_comparison(app),
        }
    }

    pub(super) fn applies_only_differing(&self) -> bool {
        has_sync_option(self.app, "ApplyOutOfSyncOnly=true")
    }

    pub(super) fn without_hooks(&self) -> impl Iterator<Item = &'a AppResource> {
        let resources = self.resources.iter().copied();
        resources.filter(|resource| !resource.hook)
    }

    /// The resources that may have a manifest.
    pub(super) fn applied(&self) -> impl Iterator<Item = &'a AppResource> {
        self.without_hooks()
            .filter(|resource| !resource.prune || !self.is_compared)
    }

    /// Returns the fate of a resource. For a push, the check has found it.
    fn fate(
        &self,
        cx: &ImpactContext<'_>,
        resource: &AppResource,
        flags: SyncFlags,
        desired: Desired<'_>,
    ) -> Fate {
        if let Some(found) = self.preview.fates.get(&resource.reference()) {
            return *found;
        }
        let policy = SyncPolicy::for_app(self.app, Step::Sync(flags))
            .on_argocd(version_for(cx.inventory, self.app));
        fate(
            &policy,
            Some(&live_options(cx, self.app, resource)),
            desired,
        )
    }

    /// The resources that a prune deletes if Git does not have them.
    fn prunable(&self, cx: &ImpactContext<'_>) -> impl Iterator<Item = &'a AppResource> {
        let flags = SyncFlags {
            prune: true,
            ..self.flags
        };
        self.without_hooks().filter(move |resource| {
            self.fate(cx, resource, flags, Desired::Removed)
                .may_delete_when_confirmed()
        })
    }

    /// The resources that are no longer in Git and that a prune deletes. To replace a generated
    /// ConfigMap or Secret is an edit.
    pub(super) fn to_prune(&self, cx: &ImpactContext<'_>) -> impl Iterator<Item = &'a AppResource> {
        let is_regenerated = |old: &AppResource| {
            let mut in_git = self.without_hooks().filter(|new| !new.prune);
            in_git.any(|new| is_regenerated_as(&old.reference(), &new.reference()))
        };
        self.prunable(cx)
            .filter(move |resource| resource.prune && !is_regenerated(resource))
    }

    fn may_change(&self, resource: &AppResource) -> bool {
        !self.is_compared || differs(resource)
    }

    fn effects(&self, resource: &AppResource) -> impl Iterator<Item = HazardKind> {
        let hazards = match &self.preview.manifests {
            Manifests::Hazards(hazards) => hazards.as_slice(),
            Manifests::Plain | Manifests::Unknown(_) => &[],
        };
        let matching = hazards.iter().filter(|hazard| hazard.applies_to(resource));
        matching.map(|hazard| hazard.effect)
    }

    /// Returns the fate of a resource that Git has.
    pub(super) fn fate_when_applied(&self, cx: &ImpactContext<'_>, resource: &AppResource) -> Fate {
        let options = self.effects(resource).filter_map(|effect| match effect {
            HazardKind::Force => Some(FORCE),
            HazardKind::Replace => Some(REPLACE),
            HazardKind::KeepsOrdinals { .. } => None,
        });
        let mut options = Vec::from_iter(options);
        // A manifest that was not read probably has the options of its object.
        if self.unknown_manifests().is_some() {
            let live = live_options(cx, self.app, resource);
            let all = [("Force", FORCE), ("Replace", REPLACE)].into_iter();
            let set = all.filter(|(name, _)| live.option(name) == Some("true"));
            options.extend(set.map(|(_, option)| option));
        }
        let manifest = ObjectOptions::with_sync_options(&resource.kind, &options.join(","));
        let desired = if self.may_change(resource) {
            Desired::Changed(&manifest)
        } else {
            Desired::Same(&manifest)
        };
        self.fate(cx, resource, self.flags, desired)
    }

    /// Returns the reason why the manifests are not known, if they are not.
    fn unknown_manifests(&self) -> Option<&str> {
        match &self.preview.manifests {
            _ if self.preview.typed.other_manifests => {
                Some("the command can deploy other manifests than Argo CD compared")
            }
            Manifests::Unknown(reason) => Some(reason),
            _ if self.app.via == AppVia::Kubernetes => {
                Some("the manifests cannot be read without Argo CD's API")
            }
            _ if has_failed_comparison(self.app) => Some("Argo CD cannot compare it with Git"),
            Manifests::Plain | Manifests::Hazards(_) => None,
        }
    }

    /// What a push does to an object.
    fn pushed(&self, object: &ObjectRef) -> impl Iterator<Item = PushedChange> {
        let all = self.preview.pushed.iter().flatten();
        all.filter(move |(changed, _)| changed == object)
            .map(|(_, change)| *change)
    }

    /// Adds the resources that are pruned, and the workloads that are left without their PVCs.
    pub(super) fn add_pruned(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
        let pruned: Vec<ObjectRef> = self.to_prune(cx).map(AppResource::reference).collect();
        for object in &pruned {
            plan.predict(object.clone(), Prediction::Pruned);
            if object.kind != Kind::Claim.as_str() || !self.app.deploys_beside_itself() {
                continue;
            }
            for user in mounted_by(cx.inventory, &object.key) {
                if pruned.contains(&user)
                    || self
                        .pushed(&user)
                        .any(|change| change == PushedChange::Unmounts)
                {
                    continue;
                }
                let name = &user.key.name;
                let pvc = &object.key.name;
                let text = if user.kind == Kind::Vm.as_str()
                    && cx.inventory.vmis.get(&user.key).is_some()
                {
                    format!("PVC {pvc} is a disk of the running VM {name}")
                } else {
                    format!("{} {name} still mounts PVC {pvc}", user.kind)
                };
                plan.add_impact(ImpactLevel::Caution, text);
            }
        }
    }

    /// Adds what applying a resource does to its pods, or to it if it is a PVC.
    fn add_applied(
        &self,
        plan: &mut OperationPlan,
        cx: &ImpactContext<'_>,
        resource: &AppResource,
    ) {
        let Some(object) = deletion::live(cx, self.app, resource) else {
            return;
        };
        if matches!(&object, Object::Claim(pvc) if pvc.meta.deleting.is_some()) {
            let text = format!(
                "PVC {} is Terminating: restoring its manifest does not cancel the deletion",
                resource.name
            );
            plan.add_impact(ImpactLevel::Caution, text);
        }
        let reference = object.reference();
        let is_unknown = self.preview.pushed.is_none() && self.may_change(resource);
        for change in self
            .pushed(&reference)
            .chain(is_unknown.then_some(PushedChange::MayStopPods))
        {
            match (&object, change) {
                (Object::Claim(_), PushedChange::Expansion) => {
                    plan.predict(reference.clone(), Prediction::Grows)
                }
                (Object::Workload(workload), PushedChange::Rollout) => {
                    stopping::of_rollout(plan, cx, workload, Template::Changed);
                }
                (Object::Workload(workload), PushedChange::Replicas(left))
                    if left < workload.desired =>
                {
                    stopping::of_scale_down(plan, cx, workload, left)
                }
                (_, PushedChange::MayStopPods) => stopping::of_unknown_change(plan, cx, &reference),
                _ => {}
            }
        }
    }

    /// Adds the data that is deleted, or may be, and applies the backup rule to it.
    pub(super) fn add_deletions(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
        let app = self.app;
        if self.flags.prune && self.is_compared {
            deletion::of_resources(plan, cx, app, self.to_prune(cx));
            // The check of a push has given each of those PVCs its own fate.
            if self.preview.pushed.is_none() {
                deletion::of_orphans(plan, cx, app, self.to_prune(cx));
            }
        } else if self.flags.prune {
            plan.raise_tier(Tier::Destroy);
            let text = "which resources are pruned: no comparison with these manifests exists";
            plan.add_impact(ImpactLevel::Unknown, text);
            deletion::of_possible(plan, deletion::MAY_BE_PRUNED, |plan| {
                deletion::of_resources(plan, cx, app, self.prunable(cx));
            });
        }
        let mut recreated = Vec::new();
        let mut forced = Vec::new();
        let mut others = Vec::new();
        for resource in self.applied() {
            self.add_applied(plan, cx, resource);
            match self.fate_when_applied(cx, resource) {
                Fate::Recreated(Recreation::Replaced | Recreation::Hook) => {
                    recreated.push(resource)
                }
                Fate::Recreated(Recreation::IfPatchFails) | Fate::Unknown => forced.push(resource),
                Fate::Applied if self.may_change(resource) && !is_never_replaced(resource) => {
                    others.push(resource)
                }
                Fate::Applied
                | Fate::Left(_)
                | Fate::Pruned
                | Fate::Cascaded
                | Fate::AwaitingConfirmation(_) => {}
            }
            if self.may_change(resource) {
                self.add_scale_down(plan, cx, resource);
                let object = resource.reference();
                let stops_no_pod = self
                    .pushed(&object)
                    .any(|change| change == PushedChange::PlainKeys);
                if app.deploys_beside_itself() && !stops_no_pod {
                    plan.scopes
                        .extend(write_scope::of_resource(cx.inventory, &object));
                }
            }
        }
        if !recreated.is_empty() {
            let names = names(recreated.iter().copied());
            let text =
                format!("these are deleted and recreated, because of Force with Replace: {names}");
            plan.add_impact(ImpactLevel::Loss, text);
            deletion::of_resources(plan, cx, app, recreated.into_iter());
        }
        let reason = "with force, a resource is deleted and recreated if its patch fails";
        deletion::of_possible(plan, reason, |plan| {
            deletion::of_resources(plan, cx, app, forced.iter().copied());
            if app.deploys_beside_itself() {
                for resource in &forced {
                    operators::of_named(plan, cx, &resource.reference());
                }
            }
        });
        if let Some(reason) = self.unknown_manifests() {
            let reason = format!("{reason}, and one may recreate or scale down its resource");
            deletion::of_possible(plan, &reason, |plan| {
                deletion::of_resources(plan, cx, app, others.iter().copied());
                for resource in &others {
                    if let Some(set) = self
                        .stateful_set(cx, resource)
                        .filter(|set| set.drops_claims)
                    {
                        cascade::of_deleted(plan, cx, &pvcs_outside(cx, &set, &(0..0)));
                    }
                }
            });
        }
        if self.runs_hooks {
            let hooks = self
                .resources
                .iter()
                .copied()
                .filter(|resource| resource.hook);
            deletion::of_possible(plan, "hooks are deleted before they run again", |plan| {
                deletion::of_resources(plan, cx, app, hooks);
            });
        }
    }

    fn stateful_set(
        &self,
        cx: &ImpactContext<'_>,
        resource: &AppResource,
    ) -> Option<Arc<Workload>> {
        match deletion::live(cx, self.app, resource)? {
            Object::Workload(set) => Some(set),
            _ => None,
        }
    }

    /// Adds the PVCs that a StatefulSet deletes when its manifest has fewer replicas.
    fn add_scale_down(
        &self,
        plan: &mut OperationPlan,
        cx: &ImpactContext<'_>,
        resource: &AppResource,
    ) {
        for effect in self.effects(resource) {
            let HazardKind::KeepsOrdinals { start, end } = effect else {
                continue;
            };
            let is_read = |kind: Kind| cx.inventory.is_listed(kind.as_str());
            if !(self.app.deploys_beside_itself()
                && is_read(Kind::Claim)
                && is_read(Kind::StatefulSet))
            {
                return deletion::of_uninspectable(plan, resource);
            }
            let set = self.stateful_set(cx, resource);
            let pvcs = set.map_or_else(Vec::new, |set| pvcs_outside(cx, &set, &(start..end)));
            if !pvcs.is_empty() {
                let name = &resource.name;
                let replicas = end - start;
                let text =
                    format!("StatefulSet {name} is scaled to {replicas} with whenScaled: Delete");
                plan.add_impact(ImpactLevel::Loss, text);
                cascade::of_deleted(plan, cx, &pvcs);
            }
        }
    }
}

/// The PVCs of a StatefulSet whose ordinals are not among those that it keeps.
fn pvcs_outside(cx: &ImpactContext<'_>, set: &Workload, kept: &Range<i32>) -> Vec<ObjectRef> {
    let pvcs = cx.inventory.claims.in_namespace(set.meta.namespace());
    pvcs.filter(|pvc| {
        let ordinal = set.number_of_claim(&pvc.meta.key.name);
        ordinal.is_some_and(|ordinal| !kept.contains(&ordinal))
    })
    .map(|pvc| Kind::Claim.at(&pvc.meta.key))
    .collect()
}
