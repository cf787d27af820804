//! The StorageClasses whose new volumes are deleted with their PVCs. Only a class with Retain keeps a
//! volume that comes and goes while redbutton makes no change.

use super::RETAIN;
use crate::{
    domain::StorageClass, insight::policy::wildcard::glob_matches, inventory::Inventory,
    text::shell_word,
};

/// The provisioner of a class whose PVs are made by hand, each with its own policy.
pub(crate) const NO_PROVISIONER: &str = "kubernetes.io/no-provisioner";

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
                .any(|it| glob_matches(it, class.meta.name()))
        })
}

/// Names the operator, or its resource, that creates a class. A resource in a namespace cannot be the
/// owner of a class, so most operators leave another mark.
pub(crate) fn operator_of(class: &StorageClass) -> Option<String> {
    let (meta, name) = (&class.meta, class.meta.name());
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
pub(crate) fn remedy(class: &StorageClass) -> String {
    let subject = format!("sc/{}", class.meta.name());
    match operator_of(class) {
        _ if is_of_lvms(class) => format!(
            "LVM Storage cannot change that, so `redbutton fix {}` adds a copy of the class with Retain to Git. New PVCs must name the copy",
            shell_word(&subject)
        ),
        Some(operator) => format!(
            "an operator owns it ({operator}): set Retain in the operator's settings, or add a copy of the class with Retain to Git"
        ),
        None => {
            format!(
                "`redbutton fix {}` sets Retain in Git",
                shell_word(&subject)
            )
        }
    }
}

/// Describes each class that deletes volumes, with its remedy.
pub(crate) fn describe_classes(inventory: &Inventory) -> impl Iterator<Item = String> {
    deleting_classes(inventory).map(|class| {
        let (name, remedy) = (class.meta.name(), remedy(class));
        format!("StorageClass {name} gives new volumes the policy Delete; {remedy}")
    })
}

/// Whether LVM Storage creates a class. Its policy cannot change while its device class exists.
pub(crate) fn is_of_lvms(class: &StorageClass) -> bool {
    class.provisioner == "topolvm.io"
        && (class.meta.labels.has("owned-by.topolvm.io/name")
            || class.meta.name().starts_with("lvms-") && operator_of(class).is_some())
}
