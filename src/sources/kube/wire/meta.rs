//! Wire types of metadata, selectors and error statuses.

use std::collections::BTreeMap;

use super::*;

messages! {
    struct ObjectMeta {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(string, tag = "3")]
        "namespace" => namespace: String,
        #[prost(string, tag = "5")]
        "uid" => uid: String,
        #[prost(string, tag = "6")]
        "resourceVersion" => resource_version: String,
        #[prost(int64, tag = "7")]
        "generation" => generation: i64,
        #[prost(message, optional, tag = "8")]
        "creationTimestamp" => creation_timestamp: Option<Time>,
        #[prost(message, optional, tag = "9")]
        "deletionTimestamp" => deletion_timestamp: Option<Time>,
        #[prost(btree_map = "string, string", tag = "11")]
        "labels" => labels: BTreeMap<String, String>,
        #[prost(btree_map = "string, string", tag = "12")]
        "annotations" => annotations: BTreeMap<String, String>,
        #[prost(message, repeated, tag = "13")]
        "ownerReferences" => owner_references: Vec<OwnerReference>,
        #[prost(string, repeated, tag = "14")]
        "finalizers" => finalizers: Vec<String>,
    }

    struct OwnerReference {
        #[prost(string, tag = "1")]
        "kind" => kind: String,
        #[prost(string, tag = "3")]
        "name" => name: String,
        #[prost(string, tag = "4")]
        "uid" => uid: String,
        #[prost(string, tag = "5")]
        "apiVersion" => api_version: String,
        #[prost(bool, optional, tag = "6")]
        "controller" => controller: Option<bool>,
    }

    struct ListMeta {
        #[prost(string, tag = "2")]
        "resourceVersion" => resource_version: String,
        #[prost(string, tag = "3")]
        "continue" => next: String,
        #[prost(int64, optional, tag = "4")]
        "remainingItemCount" => remaining_item_count: Option<i64>,
    }

    struct LabelSelector {
        #[prost(btree_map = "string, string", tag = "1")]
        "matchLabels" => match_labels: BTreeMap<String, String>,
        #[prost(message, repeated, tag = "2")]
        "matchExpressions" => match_expressions: Vec<LabelSelectorRequirement>,
    }

    struct LabelSelectorRequirement {
        #[prost(string, tag = "1")]
        "key" => key: String,
        #[prost(string, tag = "2")]
        "operator" => operator: String,
        #[prost(string, repeated, tag = "3")]
        "values" => values: Vec<String>,
    }

    /// A condition of a node, Job, pod, namespace or PVC.
    struct Condition {
        #[prost(string, tag = "1")]
        "type" => kind: String,
        #[prost(string, tag = "2")]
        "status" => status: String,
        /// Set for nodes only. In protobuf, the other kinds use this field number for their last probe
        /// time or not at all. That is also a timestamp, so one struct decodes them all.
        #[prost(message, optional, tag = "3")]
        "lastHeartbeatTime" => last_heartbeat_time: Option<Time>,
        #[prost(message, optional, tag = "4")]
        "lastTransitionTime" => last_transition_time: Option<Time>,
        #[prost(string, tag = "5")]
        "reason" => reason: String,
        #[prost(string, tag = "6")]
        "message" => message: String,
    }

    struct Status {
        #[prost(string, tag = "2")]
        "status" => status: String,
        #[prost(string, tag = "3")]
        "message" => message: String,
        #[prost(string, tag = "4")]
        "reason" => reason: String,
        #[prost(int32, tag = "6")]
        "code" => code: i32,
    }
}
