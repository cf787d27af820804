//! The data within reach of a command whose effect cannot be computed. The backup rule applies to
//! all of it.

use std::{cell::OnceCell, collections::BTreeSet};

use super::{
    argocd,
    cascade::{self, are_pvcs_read},
    context::ImpactContext,
    files::FileAccess,
    format::names,
    kept, operators,
    ownership::Deletion,
    release::{Release, ReleaseChange},
    secrets,
    stopping::{self, Template},
    write_scope,
};
use crate::{
    domain::{
        App, AppSource, AppVia, Claim, Custom, Freshness, Key, Kind, Meta, Object, ObjectRef,
        Profile, Time, WorkloadKind, counted,
    },
    gate::{
        DataAtRisk, ImpactLevel, OperationPlan,
        model::{
            data_effect::Exposure,
            plan::{Certainty, WriteScope},
        },
        operation::Operation,
    },
    insight::{
        graph::Graph,
        volumes::{
            backup::{self, BackupStatus, Backups},
            guard,
            keeping::{former_backup, former_temporary_use, is_kept, temporary_use},
            operators::Destruction,
        },
    },
    inventory::Inventory,
};

pub(in crate::gate) const APP_SET: &str = "ApplicationSet";

/// The objects that a command can change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) enum Extent {
    /// Objects that may be deleted. A namespace stands for any object in it.
    Deleted(Vec<ObjectRef>),
    /// The objects of a Helm release. The namespace defaults to that of the context.
    Release {
        namespace: Option<String>,
        change: ReleaseChange,
    },
    /// The resources of Argo CD Applications. Unless the command starts a sync, only auto-sync deploys
    /// what it changes.
    Apps { may_start_sync: bool },
    /// The container images of Applications.
    AppImages,
    /// The resources of the Applications that ApplicationSets generate.
    AppSets,
    /// Those of ApplicationSets that are deleted.
    DeletedAppSets,
    /// The resources of the Applications that any push to Git may change.
    Push,
    /// The replicas of StatefulSets, and possibly their PVC retention policy. An empty namespace is any.
    StatefulSets {
        namespace: String,
        may_set_policy: bool,
    },
    /// The pods of a workload, which a rollout replaces.
    Rollout(ObjectRef),
    /// The pods of an object, which a change of its spec may stop.
    Pods(ObjectRef),
    /// The files of a container or a node.
    Files(FileAccess),
    /// An object and whatever depends on it.
    Dependents(ObjectRef),
    /// Any field of any object.
    Anything,
    /// Whole objects that are not known, and so may be PVs.
    Manifests,
    /// The reclaim policy of PVs.
    ReclaimPolicy,
    /// The PVC for which PVs are reserved.
    ClaimRef,
    /// Velero Backups.
    Backups,
    /// What a storage operator destroys after a change to its object.
    Destroyed(Destruction),
}

impl Extent {
    pub(in crate::gate) const fn is_deletion(&self) -> bool {
        matches!(self, Self::Deleted(_) | Self::Backups)
    }

    /// Whether its PVCs are named in the dialog, and decide nothing.
    pub(in crate::gate) const fn only_names_pvcs(&self) -> bool {
        matches!(self, Self::Files(files) if files.destroyed.is_empty())
    }

    /// Whether it reaches no data except through a PVC that is already Terminating.
    pub(in crate::gate) const fn only_stops_pods(&self) -> bool {
        matches!(self, Self::Pods(_))
    }
}

/// Returns a plan without targets that joins the plans of a line's commands and has the data within some
/// extents. Each comes with the command's positional arguments, among which are the names of its objects.
pub(in crate::gate) fn plan_reach(
    parts: Vec<OperationPlan>,
    extents: &[(Extent, Vec<String>)],
    scopes: &[WriteScope],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> OperationPlan {
    let mut out = OperationPlan::new(Operation::DELETE, String::new());
    out.certainty = Certainty::WithinReach;
    let cx = &ImpactContext {
        inventory,
        graph: &Graph::new(inventory),
        profile,
        targets: &BTreeSet::new(),
        backups: &Backups::new(inventory, profile.backup_max_age_days, now),
        deletion: &Deletion::of(inventory, &[]),
        dependent_pvcs: &[],
        replacements: &OnceCell::new(),
    };
    let has_several = parts.len() + extents.len() > 1;
    let mut deleted = Vec::new();
    for part in parts {
        if part.operation.deletes_target() && part.operation != Operation::DELETE_ALONE {
            deleted.extend(part.targets.iter().map(|target| target.object.clone()));
        }
        include_part(&mut out, part);
    }
    for (extent, arguments) in extents {
        of_extent(&mut out, cx, extent, arguments);
        match extent {
            Extent::Deleted(objects) => deleted.extend_from_slice(objects),
            Extent::Backups => deleted.extend(named_backups(inventory, arguments)),
            _ => {}
        }
    }
    if has_several && !deleted.is_empty() {
        of_joint_deletion(&mut out, cx, &deleted);
    }
    stopping::of_terminating(&mut out, cx);
    out.scopes.extend(scopes.iter().cloned());
    write_scope::add_pvcs(&mut out, cx);
    let may_take_retain = extents
        .iter()
        .any(|(extent, _)| *extent == Extent::Manifests);
    kept::name_spared(&mut out, may_take_retain);
    out.sort();
    out
}

/// Returns the exposure of the PVC that is protected least.
pub(in crate::gate) fn worst_exposure(inventory: &Inventory) -> Exposure {
    let pvcs = inventory.claims.iter();
    let lasting = pvcs.filter(|pvc| !pvc.volume.is_empty() && temporary_use(pvc).is_none());
    let exposures = lasting.map(|pvc| match inventory.volumes.find("", &pvc.volume) {
        Some(pv) => kept::exposure_of(inventory, pv, Certainty::WithinReach),
        None => Exposure::Exposed,
    });
    exposures.max().unwrap_or(Exposure::Kept)
}

fn include_part(plan: &mut OperationPlan, mut part: OperationPlan) {
    if let [target] = part.targets.as_slice() {
        let prefix = format!("{}: ", target.object.short());
        for line in &mut part.impact {
            line.prepend(&prefix);
        }
    }
    plan.require_override(part.unsaved);
    plan.include(part);
}

/// One command of a line may delete the backup, or the last other owner, that another relies on.
fn of_joint_deletion(plan: &mut OperationPlan, cx: &ImpactContext<'_>, objects: &[ObjectRef]) {
    let reason = "the commands of the line delete more together than each by itself";
    let deletion = Deletion::of(cx.inventory, objects);
    let mut joint = plan.clone();
    argocd::of_possible(&mut joint, reason, |plan| {
        cascade::of_deleted(plan, cx, objects)
    });
    let is_lost = |key: &Key| deletion.includes_snapshot(key);
    let saved = plan.deleted_pvcs();
    let saved = saved.filter(|deleted| {
        deleted.data == DataAtRisk::Lost && deleted.backup.status == BackupStatus::Proven
    });
    for pvc in saved.filter_map(|deleted| cx.inventory.claims.get(&deleted.pvc)) {
        let backup = cx.backups.check_after(pvc, &is_lost);
        if backup.status != BackupStatus::Proven {
            joint.require_override(DataAtRisk::Lost);
            let text = format!("PVC {}: no backup is left: {}", pvc.meta.key, backup.reason);
            joint.add_impact(ImpactLevel::Loss, text);
        }
    }
    let count = |plan: &OperationPlan| plan.deleted_pvcs().chain(plan.spared_pvcs()).count();
    if count(&joint) > count(plan) || joint.unsaved > plan.unsaved {
        *plan = joint;
    }
}

fn of_extent(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    extent: &Extent,
    arguments: &[String],
) {
    match extent {
        Extent::Deleted(objects) => {
            let reason = "which objects it deletes cannot be computed";
            argocd::of_possible(plan, reason, |plan| {
                for object in objects {
                    operators::of_named(plan, cx, object);
                }
                cascade::of_deleted(plan, cx, objects);
                secrets::of_objects(plan, cx, objects);
            });
        }
        Extent::Destroyed(destruction) => operators::add(plan, cx, destruction),
        Extent::Release { namespace, change } => {
            let release = Release::find(cx.inventory, namespace.as_deref(), arguments);
            of_release(plan, cx, &release, *change);
        }
        Extent::Rollout(workload) => {
            if let Some(Object::Workload(workload)) = cx.inventory.object(workload) {
                let certainty = std::mem::replace(&mut plan.certainty, Certainty::Known);
                stopping::of_rollout(plan, cx, &workload, Template::Changed);
                plan.certainty = certainty;
            }
        }
        Extent::Pods(owner) => stopping::of_unknown_change(plan, cx, owner),
        Extent::Files(files) => files.add_impact(plan, cx),
        Extent::AppImages => of_images(plan, cx, arguments),
        Extent::DeletedAppSets => {
            let mut sets = cx.inventory.apps.iter().filter_map(|app| app_set_of(app));
            if !sets.any(|set| is_named(&set.key.name, arguments)) {
                cascade::of_unread(
                    plan,
                    "it names no ApplicationSet whose applications were read",
                );
            }
            of_app_sets(plan, cx, arguments);
        }
        Extent::Apps { may_start_sync } => of_apps(plan, cx, *may_start_sync, arguments),
        Extent::AppSets => of_app_sets(plan, cx, arguments),
        Extent::Push => of_push(plan, cx),
        Extent::StatefulSets {
            namespace,
            may_set_policy,
        } => of_stateful_sets(plan, cx, namespace, *may_set_policy, arguments),
        Extent::Dependents(object) => of_dependents(plan, cx, object),
        Extent::Anything => of_anything(plan, cx, &[]),
        Extent::Manifests => {
            let retained = kept::spare_retained(plan, cx);
            of_anything(plan, cx, &retained);
            of_released_volumes(plan, cx);
        }
        Extent::ReclaimPolicy => {
            of_reclaim_policy(plan, cx, arguments);
            let pvs = named_or_all(cx.inventory.volumes.iter(), |pv| &pv.meta, arguments);
            kept::of_retain_removed(plan, cx, &pvs);
        }
        Extent::ClaimRef if !cx.inventory.is_listed(Kind::Volume.as_str()) => {
            cascade::of_unread(plan, "PVs were not read")
        }
        Extent::ClaimRef => {
            let pvs = named_or_all(cx.inventory.volumes.iter(), |pv| &pv.meta, arguments);
            kept::of_claim_ref_removed(plan, &pvs);
        }
        Extent::Backups => of_backups(plan, cx, arguments),
    }
}

fn is_named(name: &str, arguments: &[String]) -> bool {
    let mut arguments = arguments.iter();
    arguments.any(|argument| argument.rsplit('/').next() == Some(name))
}

/// The objects that the arguments name. If they name none, a file or a selector may name any.
fn named_or_all<'a, T>(
    objects: impl Iterator<Item = &'a T>,
    meta: impl Fn(&T) -> &Meta,
    arguments: &[String],
) -> Vec<&'a T> {
    let (named, others): (Vec<&T>, Vec<&T>) =
        objects.partition(|object| is_named(meta(object).name(), arguments));
    if named.is_empty() { others } else { named }
}

/// Adds the bound PVCs that `is_reached` selects, and their backups.
fn of_pvcs(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    namespace: Option<&str>,
    is_reached: impl Fn(&Claim) -> bool,
) {
    if !are_pvcs_read(cx.inventory, namespace.unwrap_or_default()) {
        let reason = "PVCs were not read, or their list is out of date";
        kept::of_unlisted(plan, cx.inventory, reason);
    }
    let pvcs = cx.inventory.claims.iter().map(|pvc| &**pvc);
    let pvcs: Vec<&Claim> = pvcs
        .filter(|pvc| !pvc.volume.is_empty() && is_reached(pvc) && !kept::of_spared(plan, cx, pvc))
        .collect();
    if pvcs.is_empty() {
        return;
    }
    let keys: Vec<String> = pvcs.iter().map(|pvc| pvc.meta.key.to_string()).collect();
    let text = format!(
        "its effect cannot be computed, and it can delete {}: {}",
        counted(keys.len(), "PVC"),
        names(&keys)
    );
    plan.add_impact(ImpactLevel::Loss, text);
    for pvc in pvcs {
        kept::of_reached(plan, cx, pvc);
    }
}

fn of_release(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    release: &Release<'_>,
    change: ReleaseChange,
) {
    let objects = release.deleted_by(change);
    for object in &release.deleted_by(ReleaseChange::Uninstall) {
        stopping::of_unknown_change(plan, cx, object);
    }
    let deletion = Deletion::of(cx.inventory, &objects);
    let cx = &ImpactContext {
        deletion: &deletion,
        ..*cx
    };
    of_pvcs(plan, cx, Some(release.namespace), |pvc| {
        release.reaches(change, &deletion, pvc)
    });
    if change == ReleaseChange::Uninstall {
        // its PVs, its snapshots, and its Applications in other clusters
        let reason = "the objects of the release are deleted";
        argocd::of_possible(plan, reason, |plan| cascade::of_deleted(plan, cx, &objects));
        secrets::of_objects(plan, cx, &objects);
    }
}

/// A new image deletes nothing, but the automatic sync that deploys it may.
fn of_images(plan: &mut OperationPlan, cx: &ImpactContext<'_>, arguments: &[String]) {
    let apps = cx.inventory.apps.iter();
    let mut named = apps
        .filter(|app| is_named(app.meta.name(), arguments))
        .peekable();
    let local = cx
        .inventory
        .apps
        .iter()
        .filter(|app| is_named(app.meta.name(), arguments))
        .filter(|app| app.auto_sync.is_some() && app.deploys_beside_itself());
    for resource in local.flat_map(|app| &app.resources) {
        stopping::of_unknown_change(plan, cx, &resource.reference());
    }
    if named.peek().is_none() || named.any(|app| argocd::sync_may_delete(cx, app)) {
        of_apps(plan, cx, false, arguments);
    }
}

fn of_apps(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    may_start_sync: bool,
    arguments: &[String],
) {
    let apps = cx.inventory.apps.iter();
    let apps: Vec<_> = apps
        .filter(|app| is_named(app.meta.name(), arguments))
        .collect();
    if apps.is_empty() {
        cascade::of_unread(plan, "it names no Argo CD application that was read");
    }
    let synced = apps.into_iter().map(|app| &**app);
    let synced = synced.filter(|app| may_start_sync || app.auto_sync.is_some());
    of_app_trees(plan, cx, synced.collect());
}

/// The ApplicationSet that generates an Application.
pub(crate) fn app_set_of(app: &App) -> Option<ObjectRef> {
    let mut owners = app.meta.owners.iter();
    let owner = owners.find(|owner| &*owner.kind == APP_SET)?;
    Some(ObjectRef::new(APP_SET, app.namespace_there(), &owner.name))
}

/// Adds the data of Applications, and of those that they define at any depth.
fn of_app_trees<'a>(plan: &mut OperationPlan, cx: &ImpactContext<'a>, mut apps: Vec<&'a App>) {
    let mut seen = BTreeSet::new();
    let mut reached = Vec::new();
    while let Some(app) = apps.pop() {
        if !seen.insert(&app.meta.key) {
            continue;
        }
        reached.push(app);
        let defining = app.resources.iter();
        for resource in
            defining.filter(|resource| matches!(&*resource.kind, "Application" | APP_SET))
        {
            let all = cx.inventory.apps.iter().map(|child| &**child);
            apps.extend(all.filter(|child| match &*resource.kind {
                APP_SET => app_set_of(child).is_some_and(|set| set.key.name == resource.name),
                _ => child.meta.key.name == resource.name,
            }));
        }
    }
    argocd::of_unknown_change(plan, cx, &reached);
}

/// Adds the data of the Applications that `is_reached` selects among all.
fn of_any_app(plan: &mut OperationPlan, cx: &ImpactContext<'_>, is_reached: impl Fn(&App) -> bool) {
    let apps = &cx.inventory.apps;
    let freshness = cx.inventory.freshness(Kind::App);
    let is_listed = freshness.is_complete() || matches!(freshness, Freshness::NotInstalled);
    if !is_listed && apps.iter().all(|app| app.via != AppVia::Api) {
        cascade::of_unread(plan, "not all Argo CD Applications were read");
    }
    let apps = apps.iter().map(|app| &**app);
    of_app_trees(plan, cx, apps.filter(|app| is_reached(app)).collect());
}

/// An Application that its ApplicationSet drops is deleted with its resources.
fn of_app_sets(plan: &mut OperationPlan, cx: &ImpactContext<'_>, names: &[String]) {
    of_any_app(plan, cx, |app| {
        app_set_of(app).is_some_and(|set| names.is_empty() || is_named(&set.key.name, names))
    });
}

/// The branch is not known, so only a chart from a registry or a pinned commit is out of reach.
fn of_push(plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
    let may_move = |source: &AppSource| {
        let revision = &source.revision;
        let is_commit =
            revision.len() >= 40 && revision.bytes().all(|byte| byte.is_ascii_hexdigit());
        source.chart.is_empty() && !is_commit
    };
    of_any_app(plan, cx, |app| {
        app_set_of(app).is_some() || (app.auto_sync.is_some() && app.sources.iter().any(may_move))
    });
    if plan.deletes_data() {
        let text = "which branch it pushes to: any Application that follows Git may deploy it";
        plan.add_impact(ImpactLevel::Unknown, text);
    }
}

fn of_dependents(plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &ObjectRef) {
    let reason = format!(
        "a change of {} can have it, or what it owns, deleted",
        object.short()
    );
    argocd::of_possible(plan, &reason, |plan| {
        cascade::of_deleted(plan, cx, std::slice::from_ref(object));
    });
}

/// `added` are the PVCs that the plan has already.
fn of_anything(plan: &mut OperationPlan, cx: &ImpactContext<'_>, added: &[&Key]) {
    of_pvcs(plan, cx, None, |pvc| !added.contains(&&pvc.meta.key));
    if kept::is_protecting(cx.inventory) {
        kept::rely_on_keeping(plan, cx.inventory);
    } else {
        of_reclaim_policy(plan, cx, &[]);
    }
    of_any_app(plan, cx, |app| !app.deploys_beside_itself());
    if plan.deletes_data() {
        let text = "which objects it changes: its manifests cannot be read here";
        plan.add_impact(ImpactLevel::Unknown, text);
    }
}

/// A manifest can take Retain from a PV whose PVC is gone, which deletes its data at once.
fn of_released_volumes(plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
    let inventory = cx.inventory;
    if !kept::is_protecting(inventory) {
        return;
    }
    if !inventory.is_listed(Kind::Volume.as_str()) {
        return cascade::of_unread(plan, "PVs were not read");
    }
    let released = inventory.volumes.iter().filter(|pv| {
        pv.phase == "Released"
            && is_kept(pv)
            && former_temporary_use(pv).is_none()
            && !guard::keeps_retain_of(inventory, pv)
    });
    for pv in released {
        let Some((pvc, _)) = &pv.claim else { continue };
        let backup = former_backup(inventory, pv, cx.profile, cx.backups.now);
        if backup.status != BackupStatus::Proven {
            plan.require_override(DataAtRisk::Lost);
            let text = format!(
                "its manifests may take Retain from PV {}, which deletes the data that PVC {pvc} had. That has no proven backup. Apply them from a file to have them checked",
                pv.meta.name()
            );
            plan.add_impact(ImpactLevel::Loss, text);
        }
    }
}

fn of_stateful_sets(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    namespace: &str,
    may_set_policy: bool,
    arguments: &[String],
) {
    if !cx.inventory.is_listed(Kind::StatefulSet.as_str()) {
        return kept::of_unlisted(plan, cx.inventory, "StatefulSets were not read");
    }
    let sets = cx.inventory.workloads(WorkloadKind::StatefulSet).iter();
    let sets: Vec<_> = sets
        .filter(|set| namespace.is_empty() || **set.meta.namespace() == *namespace)
        .filter(|set| arguments.is_empty() || is_named(set.meta.name(), arguments))
        .filter(|set| may_set_policy || set.drops_claims)
        .collect();
    if !sets.is_empty() {
        of_pvcs(plan, cx, None, |pvc| {
            sets.iter().any(|set| {
                set.meta.namespace() == pvc.meta.namespace()
                    && set.number_of_claim(pvc.meta.name()).is_some()
            })
        });
    }
}

/// A PV whose PVC is gone is reclaimed as soon as its policy allows that.
fn of_reclaim_policy(plan: &mut OperationPlan, cx: &ImpactContext<'_>, arguments: &[String]) {
    if !cx.inventory.is_listed(Kind::Volume.as_str()) {
        return cascade::of_unread(plan, "PVs were not read");
    }
    for pv in named_or_all(cx.inventory.volumes.iter(), |pv| &pv.meta, arguments) {
        let name = pv.meta.name();
        let phase = &*pv.phase;
        let Some((pvc, _)) = &pv.claim else { continue };
        if matches!(phase, "Bound" | "Available") {
            if is_named(name, arguments) {
                let text =
                    format!("PV {name} is {phase}: its data stays as long as PVC {pvc} does");
                plan.add_impact(ImpactLevel::Plain, text);
            }
            continue;
        }
        plan.require_override(DataAtRisk::Lost);
        let size = pv.capacity.bytes();
        let text = format!(
            "PV {name} is {phase}: with reclaim policy Delete, its data ({size}) is deleted immediately"
        );
        plan.add_impact(ImpactLevel::Loss, text);
        let text =
            format!("no backup: its PVC {pvc} no longer exists, and backups are looked up by PVC");
        plan.add_impact(ImpactLevel::Loss, text);
    }
}

fn of_backups(plan: &mut OperationPlan, cx: &ImpactContext<'_>, arguments: &[String]) {
    if !cx.inventory.is_listed(Kind::Backup.as_str()) {
        return cascade::of_unread(plan, "Velero backups were not read");
    }
    cascade::of_deleted(plan, cx, &named_backups(cx.inventory, arguments));
}

fn named_backups(inventory: &Inventory, arguments: &[String]) -> Vec<ObjectRef> {
    let backups = named_or_all(backup::all(inventory), |found| &found.meta, arguments);
    backups.into_iter().map(Custom::reference).collect()
}
