//! The StorageClasses whose new volumes are deleted with their PVCs. Without the guard, only a class
//! with Retain keeps a volume that comes and goes while redbutton does not run.

use super::RETAIN;
use crate::{
    domain::{Kind, ObjectRef, StorageClass, fate::ObjectOptions},
    inventory::Inventory,
    text::{glob_matches, shell_word},
};

/// The provisioner of a class whose PVs are made by hand, each with its own policy.
pub(crate) const NO_PROVISIONER: &str = "kubernetes.io/no-provisioner";

/// Up to 4.21, the operator waits for every LogicalVolume before it tears down an LVMCluster. Since then,
/// it looks only for the PVCs and PVs of its own classes.
pub(crate) const LVMS_COPY_CAVEAT: &str = "From LVM Storage 4.22, PVCs of the copy do not hold back a deletion of the LVMCluster, as those of its own class do";

/// The sync options with which Argo CD deletes an object and creates it again.
const FORCING: [&str; 2] = ["Force", "Replace"];

pub(crate) fn deletes_volumes(class: &StorageClass) -> bool {
    class.reclaim != RETAIN && class.provisioner != NO_PROVISIONER
}

/// Returns the classes that delete volumes, except those that the configuration excludes.
pub(crate) fn deleting_classes(inventory: &Inventory) -> impl Iterator<Item = &StorageClass> {
    let excluded = &inventory.keeping().exclusions.classes;
    let classes = inventory.classes.iter().map(|class| &**class);
    classes
        .filter(|class| deletes_volumes(class))
        .filter(|class| {
            !excluded
                .iter()
                .any(|pattern| glob_matches(pattern, class.meta.name()))
        })
}

/// Names the operator, or its resource, that creates a class. A resource in a namespace cannot be the
/// owner of a class, so most operators leave another mark.
pub(crate) fn operator_of(class: &StorageClass) -> Option<String> {
    let meta = &class.meta;
    let name = class.meta.name();
    if let Some(owner) = meta.owners.first() {
        return Some(format!("{} {}", owner.kind, owner.name));
    }
    if let Some(cluster) = meta.labels.get("owned-by.topolvm.io/name") {
        return Some(format!("LVMCluster {cluster}"));
    }
    let operator = match meta.labels.get("app.kubernetes.io/managed-by") {
        Some(manager) if manager.ends_with("operator") => manager,
        _ if meta.tracking_app().is_some() => return None,
        _ if class.provisioner == "topolvm.io" && name.starts_with("lvms-") => "LVM Storage",
        _ if name.starts_with("ocs-storagecluster-") => "OpenShift Data Foundation",
        _ if meta.annotations.has("longhorn.io/last-applied-configmap") => "Longhorn",
        _ => return None,
    };
    Some(operator.to_owned())
}

/// Says how the new volumes of a class come to be kept.
pub(crate) fn remedy(inventory: &Inventory, class: &StorageClass) -> String {
    let subject = format!("sc/{}", class.meta.name());
    match operator_of(class) {
        _ if is_of_lvms(class) && !has_patch(inventory, class) => format!(
            "LVM Storage cannot change that, so add a copy of the class with Retain to Git. New PVCs must name the copy. {LVMS_COPY_CAVEAT}"
        ),
        _ if is_of_lvms(class) => format!(
            "LVM Storage cannot change that, so `redbutton fix {}` adds a copy of the class with Retain to Git. New PVCs must name the copy. {LVMS_COPY_CAVEAT}",
            shell_word(&subject)
        ),
        Some(operator) => format!(
            "an operator owns it ({operator}): set Retain in the operator's settings, or add a copy of the class with Retain to Git"
        ),
        None if !has_patch(inventory, class) => format!(
            "`redbutton fix {}` sets Retain, if your checkout has the class. If not, create it again with `reclaimPolicy: Retain`",
            shell_word(&subject)
        ),
        None => {
            format!(
                "`redbutton fix {}` sets Retain in Git",
                shell_word(&subject)
            )
        }
    }
}

/// The name of the copy with Retain that stands in for a class which cannot be changed.
pub(crate) fn copy_name(class: &str) -> String {
    format!("{class}-retain")
}

pub(crate) fn has_retaining_copy(inventory: &Inventory, class: &StorageClass) -> bool {
    let copy = inventory.classes.find("", &copy_name(class.meta.name()));
    copy.is_some_and(|copy| !deletes_volumes(copy))
}

/// Whether a class deletes its volumes, and has no copy that keeps them.
pub(crate) fn lacks_retain(inventory: &Inventory, class: &StorageClass) -> bool {
    deletes_volumes(class) && !has_retaining_copy(inventory, class)
}

/// Whether a class with Retain still has the sync options that gave it that policy, so that every sync
/// deletes it and creates it again.
pub(crate) fn is_left_forced(class: &StorageClass) -> bool {
    let options = ObjectOptions::from_meta(Kind::StorageClass.as_str(), &class.meta);
    class.reclaim == RETAIN
        && FORCING
            .into_iter()
            .all(|name| options.option(name) == Some("true"))
}

/// Returns sync options without those that have Argo CD recreate an object, or `None` if they have none.
pub(crate) fn without_forcing(options: &str) -> Option<String> {
    let is_forcing = |option: &&str| {
        option
            .strip_suffix("=true")
            .is_some_and(|name| FORCING.contains(&name))
    };
    let (forcing, rest): (Vec<&str>, Vec<&str>) =
        options.split(',').map(str::trim).partition(is_forcing);
    (!forcing.is_empty()).then(|| rest.join(","))
}

/// Whether `fix` has a patch for a class itself, or for a copy of it.
pub(crate) fn needs_fix(inventory: &Inventory, class: &StorageClass) -> bool {
    lacks_retain(inventory, class) || is_left_forced(class)
}

/// Returns the LVMCluster or a class that is in Git. The copy of a class goes beside it.
pub(crate) fn neighbour_in_git(inventory: &Inventory) -> Option<ObjectRef> {
    let is_in_git = |object: &ObjectRef| {
        inventory
            .object(object)
            .is_some_and(|live| !inventory.apps_managing(live.kind(), live.meta()).is_empty())
    };
    [Kind::LvmCluster, Kind::StorageClass]
        .into_iter()
        .flat_map(|kind| inventory.objects_of_kind(kind.as_str()))
        .find(is_in_git)
}

/// Whether Git can give a class Retain, or can get a copy of it.
pub(crate) fn has_patch(inventory: &Inventory, class: &StorageClass) -> bool {
    let apps = inventory.apps_managing(Kind::StorageClass.as_str(), &class.meta);
    match operator_of(class) {
        Some(_) => is_of_lvms(class) && neighbour_in_git(inventory).is_some(),
        None => !apps.is_empty(),
    }
}

/// Describes each class that deletes volumes, with its remedy.
pub(crate) fn describe_classes(inventory: &Inventory) -> impl Iterator<Item = String> {
    deleting_classes(inventory).map(move |class| {
        let name = class.meta.name();
        let remedy = remedy(inventory, class);
        format!("StorageClass {name} gives new volumes the policy Delete; {remedy}")
    })
}

/// Whether LVM Storage creates a class. Its policy cannot change while its device class exists.
pub(crate) fn is_of_lvms(class: &StorageClass) -> bool {
    class.provisioner == "topolvm.io"
        && (class.meta.labels.has("owned-by.topolvm.io/name")
            || class.meta.name().starts_with("lvms-") && operator_of(class).is_some())
}
