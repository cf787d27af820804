//! Wire types of PVCs and PVs.

use std::collections::BTreeMap;

use prost::Message;
use serde::Deserialize;

use super::*;

messages! {
    struct PersistentVolumeClaim {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<PersistentVolumeClaimSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<PersistentVolumeClaimStatus>,
    }

    struct PersistentVolumeClaimSpec {
        #[prost(string, repeated, tag = "1")]
        "accessModes" => access_modes: Vec<String>,
        #[prost(message, optional, tag = "2")]
        "resources" => resources: Option<VolumeResourceRequirements>,
        #[prost(string, tag = "3")]
        "volumeName" => volume_name: String,
        #[prost(message, optional, tag = "4")]
        "selector" => selector: Option<LabelSelector>,
        #[prost(string, optional, tag = "5")]
        "storageClassName" => storage_class_name: Option<String>,
        #[prost(string, tag = "6")]
        "volumeMode" => volume_mode: String,
        #[prost(message, optional, tag = "7")]
        "dataSource" => data_source: Option<TypedLocalObjectReference>,
        #[prost(message, optional, tag = "8")]
        "dataSourceRef" => data_source_ref: Option<TypedLocalObjectReference>,
    }

    struct VolumeResourceRequirements {
        #[prost(btree_map = "string, message", tag = "2")]
        "requests" => requests: BTreeMap<String, Quantity>,
    }

    /// Also reads a `TypedObjectReference`, which has these fields too.
    struct TypedLocalObjectReference {
        #[prost(string, tag = "2")]
        "kind" => kind: String,
        #[prost(string, tag = "3")]
        "name" => name: String,
    }

    struct PersistentVolumeClaimStatus {
        #[prost(string, tag = "1")]
        "phase" => phase: String,
        #[prost(string, repeated, tag = "2")]
        "accessModes" => access_modes: Vec<String>,
        #[prost(btree_map = "string, message", tag = "3")]
        "capacity" => capacity: BTreeMap<String, Quantity>,
        #[prost(message, repeated, tag = "4")]
        "conditions" => conditions: Vec<Condition>,
        #[prost(btree_map = "string, string", tag = "7")]
        "allocatedResourceStatuses" => allocated_resource_statuses: BTreeMap<String, String>,
    }

    struct PersistentVolume {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<PersistentVolumeSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<PersistentVolumeStatus>,
    }

    struct PersistentVolumeSource {
        #[prost(message, optional, tag = "3")]
        "hostPath" => host_path: Option<HostPathVolumeSource>,
        #[prost(message, optional, tag = "5")]
        "nfs" => nfs: Option<NFSVolumeSource>,
        #[prost(message, optional, tag = "22")]
        "csi" => csi: Option<CSIPersistentVolumeSource>,
        #[prost(message, optional, tag = "20")]
        "local" => local: Option<LocalVolumeSource>,
    }

    struct CSIPersistentVolumeSource {
        #[prost(string, tag = "1")]
        "driver" => driver: String,
        #[prost(string, tag = "2")]
        "volumeHandle" => volume_handle: String,
        #[prost(string, tag = "4")]
        "fsType" => fs_type: String,
        #[prost(btree_map = "string, string", tag = "5")]
        "volumeAttributes" => volume_attributes: BTreeMap<String, String>,
        #[prost(message, optional, tag = "7")]
        "nodeStageSecretRef" => node_stage_secret_ref: Option<LocalObjectReference>,
        #[prost(message, optional, tag = "8")]
        "nodePublishSecretRef" => node_publish_secret_ref: Option<LocalObjectReference>,
    }

    struct LocalVolumeSource {
        #[prost(string, tag = "1")]
        "path" => path: String,
    }

    struct ObjectReference {
        #[prost(string, tag = "1")]
        "kind" => kind: String,
        #[prost(string, tag = "2")]
        "namespace" => namespace: String,
        #[prost(string, tag = "3")]
        "name" => name: String,
        #[prost(string, tag = "4")]
        "uid" => uid: String,
        #[prost(string, tag = "5")]
        "apiVersion" => api_version: String,
        #[prost(string, tag = "6")]
        "resourceVersion" => resource_version: String,
        #[prost(string, tag = "7")]
        "fieldPath" => field_path: String,
    }

    struct VolumeNodeAffinity {
        #[prost(message, optional, tag = "1")]
        "required" => required: Option<NodeSelector>,
    }

    struct PersistentVolumeStatus {
        #[prost(string, tag = "1")]
        "phase" => phase: String,
        #[prost(string, tag = "2")]
        "message" => message: String,
        #[prost(message, optional, tag = "4")]
        "lastPhaseTransitionTime" => last_phase_transition_time: Option<Time>,
    }
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct PersistentVolumeSpec {
    #[serde(deserialize_with = "null")]
    #[prost(btree_map = "string, message", tag = "1")]
    pub capacity: BTreeMap<String, Quantity>,
    #[serde(flatten)]
    #[prost(message, optional, tag = "2")]
    pub persistent_volume_source: Option<PersistentVolumeSource>,
    #[serde(rename = "accessModes", deserialize_with = "null")]
    #[prost(string, repeated, tag = "3")]
    pub access_modes: Vec<String>,
    #[serde(rename = "claimRef")]
    #[prost(message, optional, tag = "4")]
    pub claim_ref: Option<ObjectReference>,
    #[serde(rename = "persistentVolumeReclaimPolicy", deserialize_with = "null")]
    #[prost(string, tag = "5")]
    pub persistent_volume_reclaim_policy: String,
    #[serde(rename = "storageClassName", deserialize_with = "null")]
    #[prost(string, tag = "6")]
    pub storage_class_name: String,
    #[serde(rename = "mountOptions", deserialize_with = "null")]
    #[prost(string, repeated, tag = "7")]
    pub mount_options: Vec<String>,
    #[serde(rename = "volumeMode", deserialize_with = "null")]
    #[prost(string, tag = "8")]
    pub volume_mode: String,
    #[serde(rename = "nodeAffinity")]
    #[prost(message, optional, tag = "9")]
    pub node_affinity: Option<VolumeNodeAffinity>,
}
