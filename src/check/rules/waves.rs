//! Finds a new PVC that Argo CD waits for, although only a pod of a later wave can bind it.

use super::{Changed, CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{
        Kind, Object,
        declared::manifest::sync_order,
        edit::{FieldPath, Repair},
        label,
    },
    insight::diagnosis::{causes, preview::needs},
    inventory::Inventory,
};

/// `future` is the cluster after the change.
pub(crate) fn unbound_pvc(
    change: Changed<'_>,
    syncs: &Syncs,
    future: &Inventory,
) -> Option<ObjectResult> {
    let object = change.object();
    let sync = change.sync;
    if object.kind != Kind::Claim.as_str()
        || !sync.is_here
        || sync.is_live
        || sync.argocd.settings.custom_health.contains(&*object.kind)
    {
        return None;
    }
    let Object::Claim(pvc) = future.object(&object)? else {
        return None;
    };
    let is_new = change.is_new() || sync.is_read;
    if pvc.phase == "Bound" || !pvc.volume.is_empty() || !is_new {
        return None;
    }
    let mounts_it = |other: &Changed<'_>| {
        let user = future.object(&other.object());
        user.is_some_and(|user| needs(&user).iter().any(|(_, needed)| *needed == object))
    };
    let users = syncs
        .applied()
        .filter(|other| other.index == change.index)
        .filter(mounts_it);
    let first = users.min_by_key(|user| sync_order(user.after))?;
    let (own_phase, own_wave) = sync_order(change.after);
    let (phase, wave) = sync_order(first.after);
    if (phase, wave) <= (own_phase, own_wave) {
        return None;
    }
    let class = match &pvc.class {
        Some(name) if name.is_empty() => return None,
        Some(name) => future.classes.find("", name),
        None => future.default_class(),
    };
    let user = label(&first.object());
    let Some(class) = class else {
        let reason = format!(
            "it comes before {user}, and whether its StorageClass waits for a pod is not known"
        );
        return Some(change.not_checked(CheckKind::Reference, reason));
    };
    (class.binding == "WaitForFirstConsumer").then(|| {
        let reason = format!(
            "StorageClass {} binds it only once a pod uses it, but {user} comes in a later phase or wave, so the sync waits for ever",
            class.meta.name()
        );
        let result = change.refused(CheckKind::Reference, reason).at(FieldPath::of(&["metadata", "annotations"]));
        result.causing(causes::NEEDED_IN_LATER_WAVE, (phase == own_phase).then(|| Repair::wave(wave)))
    })
}
