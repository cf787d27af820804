//! The areas of a pod spec that a failure points to.

use super::difference::Area;
use crate::insight::diagnosis::{causes, engine::findings::Finding};

/// What ties a failure to an area.
struct AreaSigns {
    area: Area,
    runbooks: &'static [&'static str],
    /// Parts of an error message, in lowercase.
    words: &'static [&'static str],
}

const SIGNS: [AreaSigns; 5] = [
    AreaSigns {
        area: Area::Security,
        runbooks: &[
            causes::CAPABILITY_MISSING,
            causes::CAPABILITY_UNKNOWN,
            causes::CSI_ZFS_PERMISSION,
            causes::DB_READ_ONLY_REPLICA,
            causes::ENTRYPOINT_CANNOT_SWITCH_USER,
            causes::FUSE_DEVICE_PERMISSION,
            causes::NEEDS_ROOT,
            causes::PERMISSION_DENIED_HOME,
            causes::PERMISSION_DENIED_IMAGE_PATH,
            causes::PERMISSION_DENIED_VOLUME,
            causes::PIHOLE_CAPABILITIES_MISSING,
            causes::PORT_BIND_PERMISSION,
            causes::RCLONE_CONFIG_READ_ONLY,
            causes::READ_ONLY_CONFIGURATION,
            causes::READ_ONLY_MOUNT,
            causes::READ_ONLY_ROOT,
            causes::READONLY_FILESYSTEM,
            causes::RUN_AS_NONROOT_VIOLATION,
            causes::S6_NEEDS_ROOT,
        ],
        words: &[
            "permission",
            "not permitted",
            "eacces",
            "eperm",
            "read-only",
            "readonly",
            "capabilit",
            "as root",
            "nonroot",
            "cannot find name",
            "getpwuid",
            "unknown userid",
        ],
    },
    AreaSigns {
        area: Area::Resources,
        runbooks: &[
            causes::CHILD_OOM_KILLED,
            causes::CPU_THROTTLED,
            causes::EPHEMERAL_LIMIT_EXCEEDED,
            causes::ETCD_QUOTA_EXCEEDED,
            causes::HEAP_EXHAUSTED,
            causes::INSUFFICIENT_CPU,
            causes::INSUFFICIENT_EPHEMERAL_STORAGE,
            causes::INSUFFICIENT_MEMORY,
            causes::KEYRING_QUOTA_EXHAUSTED,
            causes::NAMESPACE_QUOTA_EXCEEDED,
            causes::OOM_KILLED,
            causes::OUT_OF_MEMORY_REPORTED,
            causes::QUOTA_BLOCKS_OBJECT,
            causes::QUOTA_FORBIDDEN,
            causes::QUOTA_NEEDS_RESOURCES,
            causes::SANDBOX_OOM_KILLED,
            causes::TURNED_AWAY_INSUFFICIENT_CPU,
            causes::TURNED_AWAY_INSUFFICIENT_EPHEMERAL_STORAGE,
            causes::TURNED_AWAY_INSUFFICIENT_MEMORY,
        ],
        words: &[
            "oom-",
            "out of memory",
            "exit code 137",
            "throttled",
            "ephemeral-",
            "quota",
        ],
    },
    AreaSigns {
        area: Area::Storage,
        runbooks: &[
            causes::PVC_MISSING,
            causes::PVC_MISSING_VOLUME_KEPT,
            causes::UNBOUND_PVC,
        ],
        words: &[],
    },
    AreaSigns {
        area: Area::Placement,
        runbooks: &[
            causes::NODE_SELECTOR_MISMATCH,
            causes::TURNED_AWAY_NODE_SELECTOR_MISMATCH,
        ],
        words: &["node-selector"],
    },
    AreaSigns {
        area: Area::Image,
        runbooks: &[
            causes::BITNAMI_IMAGE_REPLACED,
            causes::BUILD_IMAGE_SHORT_NAME,
            causes::EXEC_FORMAT_ERROR,
            causes::IMAGE_ARCH_MISMATCH,
            causes::IMAGE_NEVER_PULL,
            causes::IMAGE_NOT_FOUND,
            causes::IMAGE_PRUNER_FAILED,
            causes::IMAGE_PULL_AUTH,
            causes::IMAGE_PULL_FAILED,
            causes::IMAGE_PULL_RATE_LIMITED,
            causes::IMAGE_REGISTRY_NO_STORAGE,
            causes::IMAGE_REGISTRY_NOT_ALLOWED,
            causes::IMAGE_REGISTRY_SEVERAL_STORAGES,
            causes::IMAGE_REGISTRY_TLS,
            causes::IMAGE_REGISTRY_UNREACHABLE,
            causes::IMAGE_SIGNATURE_REJECTED,
            causes::IMAGE_STORE_DAMAGED,
            causes::INSIDE_IMAGE_OWNER,
            causes::INVALID_IMAGE_NAME,
            causes::PERMISSION_DENIED_IMAGE_PATH,
            causes::RBD_IMAGE_FEATURES_UNSUPPORTED,
        ],
        words: &["image-"],
    },
];

/// Returns the areas of the pod spec that a failure points to.
pub(crate) fn areas(finding: &Finding) -> Vec<Area> {
    let quotes = finding.evidence.iter().map(|evidence| &*evidence.quote);
    let text = Vec::from_iter(quotes).join(" ").to_lowercase();
    let signaled = SIGNS.iter().filter(|signs| {
        signs.runbooks.contains(&&*finding.runbook)
            || signs.words.iter().any(|word| text.contains(word))
    });
    signaled.map(|signs| signs.area).collect()
}
