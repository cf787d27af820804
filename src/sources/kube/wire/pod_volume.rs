//! Wire types of pod volumes, affinity and tolerations.

use prost::Message;
use serde::Deserialize;

use super::*;

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct Volume {
    #[serde(deserialize_with = "null")]
    #[prost(string, tag = "1")]
    pub name: String,
    #[serde(flatten)]
    #[prost(message, optional, tag = "2")]
    pub volume_source: Option<VolumeSource>,
}

messages! {
    struct VolumeSource {
        #[prost(message, optional, tag = "1")]
        "hostPath" => host_path: Option<HostPathVolumeSource>,
        #[prost(message, optional, tag = "2")]
        "emptyDir" => empty_dir: Option<EmptyDirVolumeSource>,
        #[prost(message, optional, tag = "6")]
        "secret" => secret: Option<SecretVolumeSource>,
        #[prost(message, optional, tag = "7")]
        "nfs" => nfs: Option<NFSVolumeSource>,
        #[prost(message, optional, tag = "10")]
        "persistentVolumeClaim" =>
            persistent_volume_claim: Option<PersistentVolumeClaimVolumeSource>,
        #[prost(message, optional, tag = "19")]
        "configMap" => config_map: Option<ConfigMapVolumeSource>,
        #[prost(message, optional, tag = "26")]
        "projected" => projected: Option<ProjectedVolumeSource>,
        #[prost(message, optional, tag = "28")]
        "csi" => csi: Option<CSIVolumeSource>,
        #[prost(message, optional, tag = "29")]
        "ephemeral" => ephemeral: Option<EphemeralVolumeSource>,
    }

    struct HostPathVolumeSource {
        #[prost(string, tag = "1")]
        "path" => path: String,
        #[prost(string, tag = "2")]
        "type" => kind: String,
    }

    struct EmptyDirVolumeSource {
        #[prost(string, tag = "1")]
        "medium" => medium: String,
        #[prost(message, optional, tag = "2")]
        "sizeLimit" => size_limit: Option<Quantity>,
    }

    struct SecretVolumeSource {
        #[prost(string, tag = "1")]
        "secretName" => secret_name: String,
        #[prost(message, repeated, tag = "2")]
        "items" => items: Vec<KeyToPath>,
        #[prost(bool, tag = "4")]
        "optional" => optional: bool,
    }

    struct KeyToPath {
        #[prost(string, tag = "1")]
        "key" => key: String,
        #[prost(string, tag = "2")]
        "path" => path: String,
    }

    struct NFSVolumeSource {
        #[prost(string, tag = "1")]
        "server" => server: String,
        #[prost(string, tag = "2")]
        "path" => path: String,
    }

    struct PersistentVolumeClaimVolumeSource {
        #[prost(string, tag = "1")]
        "claimName" => claim_name: String,
        #[prost(bool, tag = "2")]
        "readOnly" => read_only: bool,
    }

    struct ProjectedVolumeSource {
        #[prost(message, repeated, tag = "1")]
        "sources" => sources: Vec<VolumeProjection>,
    }

    struct VolumeProjection {
        #[prost(message, optional, tag = "1")]
        "secret" => secret: Option<SecretProjection>,
        #[prost(message, optional, tag = "3")]
        "configMap" => config_map: Option<ConfigMapProjection>,
        #[prost(message, optional, tag = "4")]
        "serviceAccountToken" => service_account_token: Option<ServiceAccountTokenProjection>,
    }

    struct ServiceAccountTokenProjection {
        #[prost(string, tag = "3")]
        "path" => path: String,
    }

    struct CSIVolumeSource {
        #[prost(string, tag = "1")]
        "driver" => driver: String,
        #[prost(message, optional, tag = "5")]
        "nodePublishSecretRef" => node_publish_secret_ref: Option<LocalObjectReference>,
    }

    struct EphemeralVolumeSource {
        #[prost(message, optional, tag = "1")]
        "volumeClaimTemplate" => volume_claim_template: Option<PersistentVolumeClaimTemplate>,
    }

    struct PersistentVolumeClaimTemplate {
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<PersistentVolumeClaimSpec>,
    }

    struct Affinity {
        #[prost(message, optional, tag = "1")]
        "nodeAffinity" => node_affinity: Option<NodeAffinity>,
        #[prost(message, optional, tag = "2")]
        "podAffinity" => pod_affinity: Option<PodAffinity>,
        #[prost(message, optional, tag = "3")]
        "podAntiAffinity" => pod_anti_affinity: Option<PodAntiAffinity>,
    }

    struct NodeAffinity {
        #[prost(message, optional, tag = "1")]
        "requiredDuringSchedulingIgnoredDuringExecution" =>
            required_during_scheduling_ignored_during_execution: Option<NodeSelector>,
        #[prost(message, repeated, tag = "2")]
        "preferredDuringSchedulingIgnoredDuringExecution" =>
            preferred_during_scheduling_ignored_during_execution: Vec<PreferredSchedulingTerm>,
    }

    struct NodeSelector {
        #[prost(message, repeated, tag = "1")]
        "nodeSelectorTerms" => node_selector_terms: Vec<NodeSelectorTerm>,
    }

    struct NodeSelectorTerm {
        #[prost(message, repeated, tag = "1")]
        "matchExpressions" => match_expressions: Vec<NodeSelectorRequirement>,
        #[prost(message, repeated, tag = "2")]
        "matchFields" => match_fields: Vec<NodeSelectorRequirement>,
    }

    struct NodeSelectorRequirement {
        #[prost(string, tag = "1")]
        "key" => key: String,
        #[prost(string, tag = "2")]
        "operator" => operator: String,
        #[prost(string, repeated, tag = "3")]
        "values" => values: Vec<String>,
    }

    struct PreferredSchedulingTerm {
        #[prost(int32, tag = "1")]
        "weight" => weight: i32,
        #[prost(message, optional, tag = "2")]
        "preference" => preference: Option<NodeSelectorTerm>,
    }

    struct PodAffinity {
        #[prost(message, repeated, tag = "1")]
        "requiredDuringSchedulingIgnoredDuringExecution" =>
            required_during_scheduling_ignored_during_execution: Vec<PodAffinityTerm>,
    }

    struct PodAntiAffinity {
        #[prost(message, repeated, tag = "1")]
        "requiredDuringSchedulingIgnoredDuringExecution" =>
            required_during_scheduling_ignored_during_execution: Vec<PodAffinityTerm>,
        #[prost(message, repeated, tag = "2")]
        "preferredDuringSchedulingIgnoredDuringExecution" =>
            preferred_during_scheduling_ignored_during_execution: Vec<WeightedPodAffinityTerm>,
    }

    struct PodAffinityTerm {
        #[prost(message, optional, tag = "1")]
        "labelSelector" => label_selector: Option<LabelSelector>,
        #[prost(string, repeated, tag = "2")]
        "namespaces" => namespaces: Vec<String>,
        #[prost(string, tag = "3")]
        "topologyKey" => topology_key: String,
        #[prost(message, optional, tag = "4")]
        "namespaceSelector" => namespace_selector: Option<LabelSelector>,
        #[prost(string, repeated, tag = "5")]
        "matchLabelKeys" => match_label_keys: Vec<String>,
        #[prost(string, repeated, tag = "6")]
        "mismatchLabelKeys" => mismatch_label_keys: Vec<String>,
    }

    struct WeightedPodAffinityTerm {
        #[prost(int32, tag = "1")]
        "weight" => weight: i32,
        #[prost(message, optional, tag = "2")]
        "podAffinityTerm" => pod_affinity_term: Option<PodAffinityTerm>,
    }

    struct Toleration {
        #[prost(string, tag = "1")]
        "key" => key: String,
        #[prost(string, tag = "2")]
        "operator" => operator: String,
        #[prost(string, tag = "3")]
        "value" => value: String,
        #[prost(string, tag = "4")]
        "effect" => effect: String,
        #[prost(int64, optional, tag = "5")]
        "tolerationSeconds" => toleration_seconds: Option<i64>,
    }

    struct TopologySpreadConstraint {
        #[prost(int32, tag = "1")]
        "maxSkew" => max_skew: i32,
        #[prost(string, tag = "2")]
        "topologyKey" => topology_key: String,
        #[prost(string, tag = "3")]
        "whenUnsatisfiable" => when_unsatisfiable: String,
        #[prost(message, optional, tag = "4")]
        "labelSelector" => label_selector: Option<LabelSelector>,
        #[prost(int32, optional, tag = "5")]
        "minDomains" => min_domains: Option<i32>,
        #[prost(string, tag = "6")]
        "nodeAffinityPolicy" => node_affinity_policy: String,
        #[prost(string, tag = "7")]
        "nodeTaintsPolicy" => node_taints_policy: String,
        #[prost(string, repeated, tag = "8")]
        "matchLabelKeys" => match_label_keys: Vec<String>,
    }
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct ConfigMapVolumeSource {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(message, repeated, tag = "2")]
    pub items: Vec<KeyToPath>,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "4")]
    pub optional: bool,
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct SecretProjection {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(message, repeated, tag = "2")]
    pub items: Vec<KeyToPath>,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "4")]
    pub optional: bool,
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct ConfigMapProjection {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(message, repeated, tag = "2")]
    pub items: Vec<KeyToPath>,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "4")]
    pub optional: bool,
}
