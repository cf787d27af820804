//! Wire types of nodes.

use std::collections::BTreeMap;

use super::*;

messages! {
    struct Node {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<NodeSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<NodeStatus>,
    }

    struct NodeSpec {
        #[prost(message, repeated, tag = "5")]
        "taints" => taints: Vec<Taint>,
        #[prost(bool, tag = "4")]
        "unschedulable" => unschedulable: bool,
    }

    struct Taint {
        #[prost(string, tag = "1")]
        "key" => key: String,
        #[prost(string, tag = "2")]
        "value" => value: String,
        #[prost(string, tag = "3")]
        "effect" => effect: String,
        #[prost(message, optional, tag = "4")]
        "timeAdded" => time_added: Option<Time>,
    }

    struct NodeStatus {
        #[prost(btree_map = "string, message", tag = "2")]
        "allocatable" => allocatable: BTreeMap<String, Quantity>,
        #[prost(message, repeated, tag = "4")]
        "conditions" => conditions: Vec<Condition>,
        #[prost(message, repeated, tag = "5")]
        "addresses" => addresses: Vec<NodeAddress>,
        #[prost(message, optional, tag = "7")]
        "nodeInfo" => node_info: Option<NodeSystemInfo>,
    }

    struct NodeAddress {
        #[prost(string, tag = "1")]
        "type" => kind: String,
        #[prost(string, tag = "2")]
        "address" => address: String,
    }

    struct NodeSystemInfo {
        #[prost(string, tag = "3")]
        "bootID" => boot_id: String,
        #[prost(string, tag = "4")]
        "kernelVersion" => kernel_version: String,
        #[prost(string, tag = "5")]
        "osImage" => os_image: String,
        #[prost(string, tag = "6")]
        "containerRuntimeVersion" => container_runtime_version: String,
        #[prost(string, tag = "7")]
        "kubeletVersion" => kubelet_version: String,
        #[prost(string, tag = "10")]
        "architecture" => architecture: String,
    }
}
