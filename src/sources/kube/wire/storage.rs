//! Wire types of StorageClasses and CSI objects.

use std::collections::BTreeMap;

use super::*;

messages! {
    struct StorageClass {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(string, tag = "2")]
        "provisioner" => provisioner: String,
        #[prost(btree_map = "string, string", tag = "3")]
        "parameters" => parameters: BTreeMap<String, String>,
        #[prost(string, tag = "4")]
        "reclaimPolicy" => reclaim_policy: String,
        #[prost(string, repeated, tag = "5")]
        "mountOptions" => mount_options: Vec<String>,
        #[prost(bool, tag = "6")]
        "allowVolumeExpansion" => allow_volume_expansion: bool,
        #[prost(string, tag = "7")]
        "volumeBindingMode" => volume_binding_mode: String,
    }

    struct CSIDriver {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<CSIDriverSpec>,
    }

    struct CSIDriverSpec {
        #[prost(bool, optional, tag = "1")]
        "attachRequired" => attach_required: Option<bool>,
        #[prost(bool, tag = "4")]
        "storageCapacity" => storage_capacity: bool,
        #[prost(string, tag = "5")]
        "fsGroupPolicy" => fs_group_policy: String,
    }

    struct CSINode {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<CSINodeSpec>,
    }

    struct CSINodeSpec {
        #[prost(message, repeated, tag = "1")]
        "drivers" => drivers: Vec<CSINodeDriver>,
    }

    struct CSINodeDriver {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(message, optional, tag = "4")]
        "allocatable" => allocatable: Option<VolumeNodeResources>,
    }

    struct VolumeNodeResources {
        #[prost(int32, optional, tag = "1")]
        "count" => count: Option<i32>,
    }

    struct CSIStorageCapacity {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "nodeTopology" => node_topology: Option<LabelSelector>,
        #[prost(string, tag = "3")]
        "storageClassName" => storage_class_name: String,
        #[prost(message, optional, tag = "4")]
        "capacity" => capacity: Option<Quantity>,
        #[prost(message, optional, tag = "5")]
        "maximumVolumeSize" => maximum_volume_size: Option<Quantity>,
    }

    struct VolumeAttachment {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<VolumeAttachmentSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<VolumeAttachmentStatus>,
    }

    struct VolumeAttachmentSpec {
        #[prost(string, tag = "1")]
        "attacher" => attacher: String,
        #[prost(message, optional, tag = "2")]
        "source" => source: Option<VolumeAttachmentSource>,
        #[prost(string, tag = "3")]
        "nodeName" => node_name: String,
    }

    struct VolumeAttachmentSource {
        #[prost(string, tag = "1")]
        "persistentVolumeName" => persistent_volume_name: String,
    }

    struct VolumeAttachmentStatus {
        #[prost(bool, tag = "1")]
        "attached" => attached: bool,
        #[prost(message, optional, tag = "3")]
        "attachError" => attach_error: Option<VolumeError>,
        #[prost(message, optional, tag = "4")]
        "detachError" => detach_error: Option<VolumeError>,
    }

    struct VolumeError {
        #[prost(string, tag = "2")]
        "message" => message: String,
    }
}
