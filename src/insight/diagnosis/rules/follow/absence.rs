//! The causes that say that something is absent, and the kinds that they are about.

use crate::insight::diagnosis::causes;

/// Causes that say that something is absent, however their error is worded.
pub(super) const CAUSES: &[&str] = &[
    causes::ANSIBLE_MODULE_NOT_FOUND,
    causes::APP_PATH_MISSING,
    causes::ARGOCD_SERVER_KEY_MISSING,
    causes::ARGOCD_SSH_KEY_MISSING,
    causes::BACKEND_PORT_MISSING,
    causes::BACKEND_SERVICE_MISSING,
    causes::CA_BUNDLE_MISSING,
    causes::CAPABILITY_MISSING,
    causes::CLONE_SOURCE_MISSING,
    causes::COMMAND_NOT_FOUND,
    causes::COMPANION_MISSING,
    causes::DB_EXTENSION_MISSING,
    causes::DB_PRIVILEGE_MISSING,
    causes::DB_SCHEMA_MISSING,
    causes::DOTNET_ICU_MISSING,
    causes::FUSERMOUNT_MISSING,
    causes::GATEWAY_MISSING,
    causes::GUEST_AGENT_MISSING,
    causes::GUNICORN_SOCKET_PREFIX_MISSING,
    causes::HOSTPATH_MISSING,
    causes::HPA_MISSING_REQUEST,
    causes::HPA_TARGET_MISSING,
    causes::IMAGE_NOT_FOUND,
    causes::INGRESS_CLASS_MISSING,
    causes::ISCSI_INITIATOR_MISSING,
    causes::KERNEL_MODULE_MISSING,
    causes::KUBELET_SERVING_CERT_MISSING,
    causes::LOKI_DELETE_STORE_MISSING,
    causes::MISSING_CONFIG_KEY,
    causes::MISSING_CONFIGMAP,
    causes::MISSING_CRD,
    causes::MISSING_ENV,
    causes::MISSING_OBJECT_EXISTS_NOW,
    causes::MISSING_SECRET,
    causes::MKFS_MISSING,
    causes::MODULE_MISSING,
    causes::NAD_MISSING,
    causes::NAMESPACE_MISSING,
    causes::NFS_CLIENT_MISSING,
    causes::OADP_PREFIX_MISSING,
    causes::OADP_REGION_MISSING,
    causes::OLM_PACKAGE_NOT_FOUND,
    causes::PIHOLE_CAPABILITIES_MISSING,
    causes::POSTGRES_DIRECTORIES_MISSING,
    causes::POSTGRES_SOCKET_DIRECTORY_MISSING,
    causes::PRIORITYCLASS_MISSING,
    causes::PROJECT_MISSING,
    causes::PROVISIONER_SECRET_MISSING,
    causes::PVC_MISSING,
    causes::RIVEN_RCLONE_PATH_MISSING,
    causes::RUNTIME_HANDLER_MISSING,
    causes::RUNTIMECLASS_MISSING,
    causes::SCHEDULER_NOT_FOUND,
    causes::SCRAPE_CONTENT_TYPE_MISSING,
    causes::SECCOMP_PROFILE_MISSING,
    causes::SERVICE_MISSING,
    causes::SERVICE_NOT_FOUND,
    causes::SERVICEACCOUNT_MISSING,
    causes::SMB_CLIENT_MISSING,
    causes::SNAPSHOT_CLASS_MISSING,
    causes::SNAPSHOT_SOURCE_MISSING,
    causes::STORAGECLASS_MISSING,
    causes::TARGET_REVISION_NOT_FOUND,
    causes::TEKTON_TASK_MISSING,
    causes::TUN_DEVICE_MISSING,
    causes::VELERO_NODE_AGENT_MISSING,
    causes::VELERO_PLUGIN_MISSING,
    causes::VELERO_REPOSITORY_MISSING,
    causes::VM_INSTANCETYPE_MISSING,
];

/// Returns the kinds that a cause is about, which its error need not name.
pub(super) fn kinds(cause: &str) -> &'static [&'static str] {
    match cause {
        causes::MISSING_CONFIGMAP => &["ConfigMap"],
        causes::MISSING_SECRET
        | causes::PROVISIONER_SECRET_MISSING
        | causes::SECRET_STORE_AUTH
        | causes::CLUSTER_SECRET_STORE_NAMESPACE
        | causes::EXTERNAL_SECRET_SYNC_FAILED => &["Secret"],
        causes::INGRESS_AWAITS_SECRET => &["Ingress", "Secret"],
        causes::SERVICE_MISSING | causes::SERVICE_NOT_FOUND | causes::BACKEND_SERVICE_MISSING => {
            &["Service"]
        }
        causes::APISERVICE_WITHOUT_SERVICE
        | causes::APISERVICE_ORPHANED
        | causes::APISERVICE_UNREACHABLE => &["APIService", "Service"],
        causes::SERVICEACCOUNT_MISSING => &["ServiceAccount"],
        causes::CERTIFICATE_ISSUER_NOT_READY => &["Certificate", "Issuer"],
        causes::GATEWAY_CERTIFICATE_INVALID => &["Certificate", "Gateway"],
        causes::GATEWAY_MISSING => &["Gateway"],
        causes::CA_BUNDLE_MISSING => &["Bundle"],
        causes::NAMESPACE_MISSING => &["Namespace"],
        causes::PRIORITYCLASS_MISSING => &["PriorityClass"],
        causes::RUNTIMECLASS_MISSING => &["RuntimeClass"],
        causes::STORAGECLASS_MISSING => &["StorageClass"],
        causes::TEKTON_TASK_MISSING => &["Task"],
        _ => &[],
    }
}
