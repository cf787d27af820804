//! Recognizes the volumes that last only as long as one use of them.

use super::note::UseNote;
use crate::{
    domain::{Claim, Key, Owner, Volume, VolumeSource, WorkloadKind, group_of},
    inventory::Inventory,
};

const IMPORT_CRON: &str = "cdi.kubevirt.io/dataImportCron";
const BOOT_IMAGE: &str = "a boot image that CDI rotates";
const BOOT_IMAGE_NAMESPACES: [&str; 2] =
    ["openshift-virtualization-os-images", "kubevirt-os-images"];
/// The number of digits of an image's digest with which the name of its PVC ends.
const DIGEST_LENGTH: usize = 12;
const TEKTON_HASH_LENGTH: usize = 10;

/// Describes the use of a PVC that its owner creates for one run, and deletes afterwards.
pub(crate) fn temporary_use(pvc: &Claim) -> Option<String> {
    let name: &str = pvc.meta.name();
    // CDI copies labels to the clones of an image, so the name must be that of an import too
    if pvc.meta.labels.has(IMPORT_CRON) && without_hash(name, DIGEST_LENGTH).is_some() {
        return Some(BOOT_IMAGE.into());
    }
    let describe = |owner: &Owner| {
        // the kind of a custom resource may end in its group
        let kind = owner.kind.split('.').next().unwrap_or_default();
        let (by, group) = (&*owner.name, group_of(&owner.api_version));
        let purpose = match (group, kind) {
            // a StatefulSet gives a PVC to its pod right before it scales down
            ("", "Pod") if name.ends_with(&format!("-{by}")) => return None,
            ("", "Pod") if name.starts_with(&format!("{by}-")) => "an ephemeral volume",
            ("", "Pod") if name.ends_with("-scratch") => "the scratch space",
            ("", "PersistentVolumeClaim") if name == format!("prime-{}", owner.uid) => {
                "the staging volume"
            }
            ("velero.io", "DataUpload" | "DataDownload") => "the staging volume",
            ("tekton.dev", "PipelineRun" | "TaskRun") => "a workspace",
            _ => return None,
        };
        let kind = match kind {
            "Pod" => "pod",
            "PersistentVolumeClaim" => "PVC",
            other => other,
        };
        Some(format!("{purpose} of {kind} {by}"))
    };
    let mut owners = pvc.meta.owners.iter();
    owners
        .next()
        .filter(|_| owners.next().is_none())
        .and_then(describe)
}

/// Describes the use that a released volume had, if that was temporary. Without a note, all that is left
/// of its PVC is the name, which must be one that a controller generates.
pub(crate) fn former_temporary_use(inventory: &Inventory, pv: &Volume) -> Option<String> {
    if let Some(note) = UseNote::of_last_pvc(pv) {
        return note.temporary;
    }
    let (pvc, _) = pv.claim.as_ref()?;
    let name = &*pvc.name;
    let is_transfer = |kind| {
        inventory
            .custom(kind)
            .is_some_and(|all| all.get(pvc).is_some())
    };
    let of_cdi = name.trim_end_matches("-scratch");
    let uid = of_cdi
        .strip_prefix("prime-")
        .or(of_cdi.strip_prefix("tmp-pvc-"));
    let purpose = if is_boot_image(inventory, pvc) {
        BOOT_IMAGE
    } else if uid.is_some_and(is_uid) {
        "a staging volume of CDI"
    } else if is_transfer("DataUpload") || is_transfer("DataDownload") {
        "a staging volume of Velero"
    } else if without_hash(name, TEKTON_HASH_LENGTH) == Some("pvc") {
        "a workspace of Tekton"
    } else if is_ephemeral(inventory, pvc) {
        "an ephemeral volume of a pod"
    } else {
        return None;
    };
    Some(format!("{purpose}, judging by its name"))
}

fn is_hex(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_uid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.split('-').all(is_hex)
}

/// Returns the start of a name that ends in a hash of this length.
fn without_hash(name: &str, length: usize) -> Option<&str> {
    let (stem, hash) = name.rsplit_once('-')?;
    (hash.len() == length && is_hex(hash)).then_some(stem)
}

fn is_boot_image(inventory: &Inventory, pvc: &Key) -> bool {
    let image = without_hash(&pvc.name, DIGEST_LENGTH);
    let is_newer_version = |other: &Claim| {
        other.meta.labels.has(IMPORT_CRON)
            && without_hash(other.meta.name(), DIGEST_LENGTH) == image
    };
    let mut others = inventory.claims.in_namespace(&pvc.namespace);
    image.is_some()
        && (BOOT_IMAGE_NAMESPACES.contains(&&*pvc.namespace)
            || others.any(|it| is_newer_version(it)))
}

/// Whether the name is `POD-VOLUME`, for an ephemeral volume in the template of a workload.
fn is_ephemeral(inventory: &Inventory, pvc: &Key) -> bool {
    let kinds = [
        WorkloadKind::ReplicaSet,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ];
    let workloads = kinds.into_iter();
    let mut workloads =
        workloads.flat_map(|kind| inventory.workloads(kind).in_namespace(&pvc.namespace));
    workloads.any(|workload| {
        let rest = pvc.name.strip_prefix(&format!("{}-", workload.meta.name()));
        let Some((suffix, name)) = rest.and_then(|rest| rest.split_once('-')) else {
            return false;
        };
        let is_generated = match workload.kind {
            WorkloadKind::StatefulSet => suffix.parse::<u32>().is_ok(),
            // Kubernetes leaves the vowels out of random suffixes
            _ => suffix.len() == 5 && !suffix.contains(['a', 'e', 'i', 'o', 'u']),
        };
        let mut volumes = workload.template.volumes.iter();
        is_generated
            && volumes
                .any(|it| it.name == name && matches!(it.source, VolumeSource::Ephemeral { .. }))
    })
}
