//! The causes that belong to each topic of an alert.

use crate::insight::diagnosis::causes;

/// Causes that leave their objects running.
pub(super) const STILL_RUNNING: &[&str] = &[
    causes::APP_OUT_OF_SYNC,
    causes::GUEST_AGENT_MISSING,
    causes::GUEST_DISK_FULL,
    causes::GUEST_LOCKED,
    causes::GUEST_MEMORY_FULL,
    causes::NODE_CROWDED,
    causes::NOT_MIGRATABLE_HOSTDEVICE,
    causes::NOT_MIGRATABLE_HOSTDISK,
    causes::NOT_MIGRATABLE_INTERFACE,
    causes::NOT_MIGRATABLE_OTHER,
    causes::NOT_MIGRATABLE_RWO,
    causes::PVE_BACKUP_FAILED,
    causes::PVE_STORAGE_FILLING_UP,
    causes::PVE_STORAGE_FULL,
    causes::RECURRING_ERROR,
    causes::RECURRING_WARNING,
    causes::SELFHEAL_DRIFT,
    causes::SYNC_CHANGES_NOTHING,
    causes::VOLUME_FILLING_UP,
    causes::WRITTEN_IN_TURNS,
];

/// Causes that can explain an alert about a host that is down.
pub(super) const HOST_DOWN: &[&str] = &[
    causes::APP_NOT_READY,
    causes::CERTIFICATE_ISSUER_NOT_READY,
    causes::CNI_NOT_READY,
    causes::CONTAINER_RUNTIME_UNAVAILABLE,
    causes::CSI_KUBELET_DIR_WRONG,
    causes::EVICTED_DISK_PRESSURE,
    causes::FLUX_DEPENDENCY_NOT_READY,
    causes::KUBELET_SERVING_CERT_MISSING,
    causes::LONGHORN_VOLUME_NOT_READY,
    causes::MEMORY_LIMIT_BELOW_RUNTIME,
    causes::METRICS_SERVER_KUBELET_TLS,
    causes::METRICS_SERVER_KUBELET_UNREACHABLE,
    causes::NODE_DISK_PRESSURE,
    causes::NODE_MEMORY_PRESSURE,
    causes::NODE_NOT_READY,
    causes::NODE_PID_PRESSURE,
    causes::PVE_NODE_OFFLINE,
    causes::PVE_SILENT,
    causes::PVE_STORAGE_OFFLINE,
    causes::RUNTIME_HANDLER_MISSING,
    causes::SNAPSHOT_NOT_READY,
    causes::TEKTON_INTERCEPTORS_NOT_READY,
];

/// Causes that can explain an alert about a lack of space.
pub(super) const SPACE: &[&str] = &[
    causes::BACKEND_OUT_OF_SPACE,
    causes::CEPH_FULL,
    causes::CONTAINER_DISK_NO_DIRECTORY,
    causes::DISK_FULL,
    causes::EPHEMERAL_LIMIT_EXCEEDED,
    causes::EVICTED_DISK_PRESSURE,
    causes::EXT4_RESIZE_REFUSED,
    causes::GUEST_DISK_FULL,
    causes::GUEST_MEMORY_FULL,
    causes::INSUFFICIENT_EPHEMERAL_STORAGE,
    causes::NODE_DISK_PRESSURE,
    causes::POSTGRES_LOCK_TABLE_FULL,
    causes::PVE_DISK_FAILING,
    causes::PVE_STORAGE_FILLING_UP,
    causes::PVE_STORAGE_FULL,
    causes::PVE_THIN_POOL_FULL,
    causes::RESIZE_FAILED,
    causes::RESIZE_PENDING,
    causes::RESIZER_NOT_RUNNING,
    causes::VM_DISK_IN_USE,
    causes::VM_DISK_UNALIGNED,
    causes::VOLUME_FILLING_UP,
];

/// Causes that can explain an alert about memory.
pub(super) const MEMORY: &[&str] = &[
    causes::GUEST_MEMORY_FULL,
    causes::INSUFFICIENT_MEMORY,
    causes::MEMORY_LIMIT_BELOW_RUNTIME,
    causes::NODE_CROWDED,
    causes::NODE_MEMORY_PRESSURE,
    causes::OOM_KILLED,
    causes::REDIS_MAXMEMORY,
    causes::SECCOMP_MEMORY_EXHAUSTED,
    causes::SHARED_MEMORY_TOO_SMALL,
];

/// Causes that can explain an alert about CPU.
pub(super) const CPU: &[&str] = &[causes::CPU_THROTTLED, causes::NODE_CROWDED];

/// Causes that can explain an alert about a certificate.
pub(super) const CERTIFICATE: &[&str] = &[
    causes::ACME_CAA_FORBIDDEN,
    causes::ACME_CAA_LOOKUP_FAILED,
    causes::ACME_DNS01_FAILED,
    causes::ACME_HTTP01_WRONG_RESPONSE,
    causes::ACME_NAME_REJECTED,
    causes::ACME_NAME_UNDER_WILDCARD,
    causes::ACME_NO_SOLVER,
    causes::ACME_PROFILE_UNKNOWN,
    causes::ACME_RATE_LIMITED,
    causes::CA_ISSUER_NOT_A_CA,
    causes::CERT_MANAGER_GATEWAY_CRDS,
    causes::CERTIFICATE_EXPIRED,
    causes::CERTIFICATE_ISSUER_NOT_READY,
    causes::CERTIFICATE_KEY_KEPT,
    causes::CERTIFICATE_NOT_RENEWED,
    causes::CSI_BACKEND_TLS,
    causes::DB_TLS_MISMATCH,
    causes::GATEWAY_CERTIFICATE_INVALID,
    causes::IMAGE_REGISTRY_TLS,
    causes::KUBELET_SERVING_CERT_MISSING,
    causes::METRICS_SERVER_KUBELET_TLS,
    causes::MODE_TOO_OPEN,
    causes::ROUTE_TLS_INVALID,
    causes::TLS_NAME_MISMATCH,
    causes::TLS_TO_PLAIN_PORT,
    causes::TLS_UNTRUSTED_CA,
];

/// Causes that can explain an alert about a backup.
pub(super) const BACKUP: &[&str] = &[
    causes::BACKUP_LOCATION_UNAVAILABLE,
    causes::BACKUP_REPOSITORY_LOCKED,
    causes::PVE_BACKUP_FAILED,
    causes::VELERO_CHECKSUM_UNSUPPORTED,
    causes::VELERO_CONFIG_KEY_UNKNOWN,
    causes::VELERO_HOST_PODS_PATH,
    causes::VELERO_LOCATION_INVALID,
    causes::VELERO_NODE_AGENT_MISSING,
    causes::VELERO_PLUGIN_MISSING,
    causes::VELERO_REPOSITORY_MISSING,
    causes::VELERO_RESTARTED,
    causes::VELERO_RESTORE_ERRORS,
    causes::VELERO_RESTORE_NOT_STARTED,
    causes::VELERO_RESTORE_POD_GONE,
    causes::VELERO_RESTORE_QUEUED,
    causes::VELERO_RESTORE_STUCK,
    causes::VELERO_RESTORE_WAIT,
];

/// Causes that can explain an alert about the migration of a VM.
pub(super) const MIGRATION: &[&str] = &[
    causes::DB_MIGRATION_STUCK,
    causes::MIGRATION_TARGET_UNSCHEDULABLE,
    causes::NOT_MIGRATABLE_HOSTDEVICE,
    causes::NOT_MIGRATABLE_HOSTDISK,
    causes::NOT_MIGRATABLE_INTERFACE,
    causes::NOT_MIGRATABLE_OTHER,
    causes::NOT_MIGRATABLE_RWO,
    causes::VM_MIGRATION_FAILED,
    causes::VM_MIGRATION_NOT_CONVERGING,
];

/// Causes that can explain an alert about the sync of an Application.
pub(super) const SYNC: &[&str] = &[
    causes::APP_OUT_OF_SYNC,
    causes::CRD_ANNOTATION_TOO_LONG,
    causes::EXTERNAL_SECRET_SYNC_FAILED,
    causes::MISSING_CRD,
    causes::OLM_CRD_REJECTS_EXISTING,
    causes::POSTSTART_HOOK_FAILED,
    causes::PRUNED_BY_SYNC,
    causes::SYNC_CHANGES_NOTHING,
    causes::SYNC_FAILED,
    causes::SYNC_HOOK_FAILED,
    causes::WEBHOOK_UNAVAILABLE,
];
