//! The backup rule for resources that Argo CD deletes.

use crate::{
    domain::{App, AppResource, AppVia, Kind, Object, ObjectRef, SyncStatus, fate::ObjectOptions},
    gate::{
        DataAtRisk, ImpactLevel, OperationPlan, Tier,
        model::plan::Certainty,
        planner::{
            argocd::names,
            impact::{
                cascade,
                context::ImpactContext,
                kept,
                ownership::{CRD, deletes_resources, fate_in_cascade, orphaned_pvcs},
                write_scope,
            },
        },
    },
};

pub(super) const MAY_BE_PRUNED: &str = "any resource may be pruned";

/// Adds the resources that the cascading deletion of an application deletes.
pub(super) fn of_app(plan: &mut OperationPlan, cx: &ImpactContext<'_>, app: &App) {
    let deleted: Vec<&AppResource> = deleted_with(cx, app).collect();
    of_listed(plan, cx, app, &deleted);
}

pub(super) fn of_listed(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    deleted: &[&AppResource],
) {
    let names = names(deleted.iter().copied());
    let text = match deleted.len() {
        0 => "Argo CD lists no resource that it would delete".to_owned(),
        1 => format!("Argo CD deletes {names}"),
        count => format!("Argo CD deletes {count} resources: {names}"),
    };
    plan.add_impact(ImpactLevel::Loss, text);
    of_resources(plan, cx, app, deleted.iter().copied());
    of_orphans(plan, cx, app, deleted.iter().copied());
    of_unlisted(plan, cx, app);
}

/// Adds the PVCs that Argo CD takes for its own once it has deleted their StatefulSets.
pub(super) fn of_orphans<'a>(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    deleted: impl Iterator<Item = &'a AppResource>,
) {
    let mut pvcs = Vec::new();
    for resource in deleted.filter(|resource| resource.kind == Kind::StatefulSet.as_str()) {
        if let Some(Object::Workload(set)) = live(cx, app, resource) {
            pvcs.extend(orphaned_pvcs(cx.inventory, app, &set));
        }
    }
    if !pvcs.is_empty() {
        let reason =
            "with tracking by label, Argo CD also deletes the PVCs that a StatefulSet leaves";
        of_possible(plan, reason, |plan| cascade::of_deleted(plan, cx, &pvcs));
    }
}

/// An application that cannot be compared may list nothing, while Argo CD still deletes what it tracks.
pub(super) fn of_unlisted(plan: &mut OperationPlan, cx: &ImpactContext<'_>, app: &App) {
    if app.resources.is_empty() && app.sync == SyncStatus::Unknown && !app.history.is_empty() {
        let name = &app.meta.key.name;
        if app.deploys_beside_itself() && kept::protects_unlisted(cx.inventory) {
            let reason = format!("application {name} has no resource list");
            return kept::of_unlisted(plan, cx.inventory, &reason);
        }
        plan.require_override(DataAtRisk::Lost);
        let text = format!(
            "application {name} has no resource list: the data that is deleted with it is not known"
        );
        plan.add_impact(ImpactLevel::Loss, text);
    }
}

/// The resources that a cascading deletion does not leave behind.
fn deleted_with<'a>(cx: &ImpactContext<'_>, app: &'a App) -> impl Iterator<Item = &'a AppResource> {
    let resources = app.resources.iter();
    resources.filter(move |resource| {
        fate_in_cascade(cx.inventory, app, &live_options(cx, app, resource))
            .may_delete_when_confirmed()
    })
}

/// Adds the data that is deleted with resources of an application.
pub(super) fn of_resources<'a>(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    app: &App,
    resources: impl Iterator<Item = &'a AppResource>,
) {
    let mut objects: Vec<ObjectRef> = Vec::new();
    for resource in resources {
        let object = live(cx, app, resource);
        of_contents(plan, cx, resource, object.as_ref());
        // the API may belong to an Argo CD in another cluster than the kubeconfig's
        let exists = resource.prune || resource.sync == SyncStatus::Synced;
        let is_followed = Kind::parse(&resource.kind).is_some();
        let is_missing = app.via == AppVia::Api && exists && is_followed && object.is_none();
        if (is_missing || !app.deploys_beside_itself()) && may_hold_data(resource) {
            of_uninspectable(plan, resource);
        }
        let kind = cx.inventory.kind_in_group(&resource.kind, &resource.group);
        let reference = ObjectRef::new(&kind, &resource.namespace, &resource.name);
        // CDI names the PVC of a DataVolume after it, and may not have set the owner yet
        if Kind::parse(&resource.kind) == Some(Kind::DataVolume) {
            objects.push(Kind::Claim.at(&reference.key));
        }
        objects.push(reference);
    }
    if app.deploys_beside_itself() {
        cascade::of_deleted(plan, cx, &objects);
        for object in &objects {
            plan.scopes
                .extend(write_scope::of_resource(cx.inventory, object));
        }
    }
}

/// Names what is deleted with a Namespace, a CRD or a child application.
fn of_contents(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    resource: &AppResource,
    object: Option<&Object>,
) {
    let kind = &resource.kind;
    let name = &resource.name;
    if matches!(&**kind, "Namespace" | CRD) {
        plan.raise_tier(Tier::Catastrophe);
        let text = format!("{kind} {name}: all of its objects are deleted too");
        plan.add_impact(ImpactLevel::Loss, text);
    } else if let Some(Object::App(child)) = object
        && deletes_resources(&child.meta)
    {
        let names = names(deleted_with(cx, child));
        let text = format!("application {name} is deleted with its resources: {names}");
        plan.add_impact(ImpactLevel::Loss, text);
        of_unlisted(plan, cx, child);
    }
}

/// Adds deletions that are possible but not certain, and their `reason`, if they would reach any data.
pub(in crate::gate::planner::impact) fn of_possible(
    plan: &mut OperationPlan,
    reason: &str,
    add_deletions: impl FnOnce(&mut OperationPlan),
) {
    let tier = plan.tier;
    let existing_lines = plan.impact.len();
    let pvcs = plan.deleted_pvcs().count();
    let certainty = plan.certainty;
    plan.certainty = certainty.max(Certainty::Possible);
    add_deletions(plan);
    plan.certainty = certainty;
    let reaches_pvcs = plan.deleted_pvcs().count() > pvcs;
    let mut added = plan.impact.split_off(existing_lines);
    plan.tier = tier;
    if !reaches_pvcs && added.iter().all(|line| line.level != ImpactLevel::Loss) {
        return;
    }
    added.retain(|line| !plan.impact.contains(line));
    for line in added
        .iter_mut()
        .filter(|line| line.level == ImpactLevel::Loss)
    {
        line.prepend("at risk: ");
    }
    plan.impact.append(&mut added);
    let risk =
        crate::gate::ImpactLine::new(ImpactLevel::Caution, format!("data is at risk: {reason}"));
    if !plan.impact.contains(&risk) {
        plan.impact.push(risk);
    }
    plan.raise_tier(Tier::Destroy);
}

/// Whether deleting a resource can delete a volume. Any custom resource may own a PVC.
fn may_hold_data(resource: &AppResource) -> bool {
    let group = &*resource.group;
    let is_built_in =
        !group.contains('.') || group.ends_with(".k8s.io") || group == "route.openshift.io";
    !is_built_in
        || matches!(
            &*resource.kind,
            "PersistentVolumeClaim"
                | "PersistentVolume"
                | "Namespace"
                | "StatefulSet"
                | "VirtualMachine"
                | "DataVolume"
                | CRD
        )
}

/// Data that cannot be inspected has no proven backup.
pub(super) fn of_uninspectable(plan: &mut OperationPlan, resource: &AppResource) {
    plan.require_override(DataAtRisk::Lost);
    let kind = &resource.kind;
    let name = &resource.name;
    let text = format!("{kind} {name}: its data and backups cannot be checked from here");
    plan.add_impact(ImpactLevel::Loss, text);
}

/// A resource's object, if it is in this cluster.
pub(super) fn live(cx: &ImpactContext<'_>, app: &App, resource: &AppResource) -> Option<Object> {
    if !app.deploys_beside_itself() {
        return None;
    }
    cx.inventory.object(&resource.reference())
}

/// The options of a resource's object. One that was not read has none.
pub(super) fn live_options(
    cx: &ImpactContext<'_>,
    app: &App,
    resource: &AppResource,
) -> ObjectOptions {
    match live(cx, app, resource) {
        Some(object) => ObjectOptions::from_meta(&resource.kind, object.meta()),
        None => ObjectOptions::with_sync_options(&resource.kind, ""),
    }
}
