//! Sets the user of a container, and the group of its volumes.

use super::{Case, Remedy, files::Mounted};
use crate::{fix::edits::target::set, insight::volumes::fs_group::applies_to_pvc};

/// The UID that most images for a user other than root have.
const USUAL_UID: i64 = 1000;

/// Returns an ID that the failing container sets, or else its pod.
pub(super) fn declared(case: &Case<'_>, field: &str) -> Option<i64> {
    let of_pod = case.target.pod_field(&["securityContext", field]);
    let own = case.container()?.spec["securityContext"][field].as_i64();
    own.or_else(|| case.target.at(&of_pod).as_i64())
}

/// Gives a container that must not be root a UID, because its image has none.
pub(super) fn non_root(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let edit = set(
        container.field(&["securityContext", "runAsUser"]),
        USUAL_UID,
    );
    let summary = format!(
        "Run {} as UID {USUAL_UID}",
        case.target.label(container.name)
    );
    let note = "The UID is only a usual one. If the image has a user of its own, take that user's UID. A program that needs root will fail.";
    // That user owns the image's files, and only the image knows its number.
    let has_named_user = case
        .cause
        .evidence
        .iter()
        .any(|evidence| evidence.quote.contains("non-numeric user"));
    let remedy = Remedy::new(summary, vec![edit])
        .noting(note)
        .open_if(has_named_user);
    Some(vec![Remedy {
        is_guess: true,
        ..remedy
    }])
}

/// Has the kubelet give a PVC's files to the container's group.
pub(super) fn fs_group(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let field = |name| case.target.pod_field(&["securityContext", name]);
    let mounted = Mounted::of(case)?;
    let name = mounted.volume["persistentVolumeClaim"]["claimName"].as_str()?;
    let pvc = case
        .inventory
        .claims
        .find(&case.target.object.key.namespace, name)?;
    let pv = case.inventory.volumes.find("", &pvc.volume)?;
    // By default, the kubelet changes no owner on a shared volume.
    let is_shared =
        pv.backend.nfs().is_some() || pvc.modes.iter().any(|mode| mode.ends_with("Many"));
    let is_ignored = applies_to_pvc(case.inventory, pvc).map_or(is_shared, |applies| !applies);
    // A group does not make the container the owner.
    let needs_owner = case.cause.evidence.iter().any(|evidence| {
        ["chown", "chmod", "ownership", "permissions of"]
            .iter()
            .any(|word| evidence.quote.contains(word))
    });
    if is_ignored || needs_owner || !case.target.at(&field("fsGroup")).is_null() {
        return None;
    }
    let group = declared(case, "runAsGroup")
        .or_else(|| declared(case, "runAsUser"))
        .or_else(|| case.fact("uid")?.parse().ok())?;
    let edits = vec![
        set(field("fsGroup"), group),
        set(field("fsGroupChangePolicy"), "OnRootMismatch"),
    ];
    let summary = format!(
        "Give the volumes of {} to group {group}",
        case.target.name()
    );
    let note = "At the next start, the kubelet changes the group and the mode of every file on the pod's volumes.";
    Some(vec![Remedy::new(summary, edits).noting(note)])
}
