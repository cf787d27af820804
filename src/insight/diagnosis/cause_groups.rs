//! Groups of causes that rules and fixes treat alike.

use super::causes;

/// The network plugin fails.
pub(crate) const CNI: &[&str] = &[
    causes::CNI_BINARY_MISSING,
    causes::CNI_CREDENTIALS_EXPIRED,
    causes::CNI_DHCP_DAEMON_MISSING,
    causes::CNI_MASTER_INTERFACE_MISSING,
    causes::CNI_NOT_READY,
    causes::SANDBOX_CNI_FAILED,
];

/// A component has no working pod, for a reason that its pods may show.
pub(crate) const DOWN: &[&str] = &[
    causes::APISERVICE_UNREACHABLE,
    causes::ARGOCD_REPO_SERVER_DOWN,
    causes::CEPH_MDS_UNAVAILABLE,
    causes::CEPH_OSD_DOWN,
    causes::CLUSTER_DNS_DOWN,
    causes::CSI_NODE_PLUGIN_NOT_RUNNING,
    causes::PROVISIONER_NOT_RUNNING,
    causes::RESIZER_NOT_RUNNING,
    causes::VIRT_HANDLER_NOT_RUNNING,
    causes::WEBHOOK_UNAVAILABLE,
];

/// No node has enough of a resource.
pub(crate) const INSUFFICIENT_RESOURCE: &[&str] = &[
    causes::INSUFFICIENT_CPU,
    causes::INSUFFICIENT_EPHEMERAL_STORAGE,
    causes::INSUFFICIENT_EXTENDED_RESOURCE,
    causes::INSUFFICIENT_MEMORY,
];

/// The guest of a VM does no work, although KubeVirt reports it as running or stopped.
pub(crate) const GUEST_IS_DOWN: &[&str] = &[
    causes::GUEST_BOOT_FAILED,
    causes::GUEST_FAILS_PROBE,
    causes::GUEST_HUNG,
    causes::GUEST_KEEPS_CRASHING,
    causes::GUEST_PANICKED,
    causes::GUEST_POWERS_OFF,
    causes::VM_CRASHED,
];

/// A volume group of LVMS fails.
pub(crate) const LVM: &[&str] = &[
    causes::LVM_NO_AVAILABLE_DEVICE,
    causes::LVM_SECTOR_SIZES_MIXED,
    causes::LVM_THIN_POOL_FULL,
    causes::LVM_THIN_POOL_LEFTOVER,
];

/// A VM cannot be live migrated.
pub(crate) const NOT_MIGRATABLE: &[&str] = &[
    causes::NOT_MIGRATABLE_HOSTDEVICE,
    causes::NOT_MIGRATABLE_HOSTDISK,
    causes::NOT_MIGRATABLE_INTERFACE,
    causes::NOT_MIGRATABLE_OTHER,
    causes::NOT_MIGRATABLE_RWO,
];

/// The provisioner of a StorageClass fails.
pub(crate) const PROVISIONER: &[&str] = &[
    causes::PROVISIONER_API_VERSION_MISMATCH,
    causes::PROVISIONER_AUTH,
    causes::PROVISIONER_ERROR_DATASET,
    causes::PROVISIONER_NAME_MISMATCH,
    causes::PROVISIONER_NOT_RUNNING,
    causes::PROVISIONER_SECRET_MISSING,
    causes::PROVISIONER_UNREACHABLE_BACKEND,
];

/// A host, a storage or a task of Proxmox VE fails.
pub(crate) const PROXMOX: &[&str] = &[
    causes::PVE_BACKUP_FAILED,
    causes::PVE_DISK_FAILING,
    causes::PVE_NODE_OFFLINE,
    causes::PVE_SILENT,
    causes::PVE_STORAGE_FILLING_UP,
    causes::PVE_STORAGE_FULL,
    causes::PVE_STORAGE_OFFLINE,
    causes::PVE_TASK_FAILED,
    causes::PVE_THIN_POOL_FULL,
    causes::PVE_ZFS_POOL_UNHEALTHY,
];
