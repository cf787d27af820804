//! Wire types of events, namespaces, quotas and Services.

use std::collections::BTreeMap;

use super::*;

messages! {
    struct Event {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "involvedObject" => involved_object: Option<ObjectReference>,
        #[prost(string, tag = "3")]
        "reason" => reason: String,
        #[prost(string, tag = "4")]
        "message" => message: String,
        #[prost(message, optional, tag = "5")]
        "source" => source: Option<EventSource>,
        #[prost(message, optional, tag = "6")]
        "firstTimestamp" => first_timestamp: Option<Time>,
        #[prost(message, optional, tag = "7")]
        "lastTimestamp" => last_timestamp: Option<Time>,
        #[prost(int32, tag = "8")]
        "count" => count: i32,
        #[prost(string, tag = "9")]
        "type" => kind: String,
        #[prost(message, optional, tag = "10")]
        "eventTime" => event_time: Option<Time>,
        #[prost(message, optional, tag = "11")]
        "series" => series: Option<EventSeries>,
        #[prost(string, tag = "14")]
        "reportingComponent" => reporting_component: String,
        #[prost(string, tag = "15")]
        "reportingInstance" => reporting_instance: String,
    }

    struct EventSource {
        #[prost(string, tag = "1")]
        "component" => component: String,
    }

    struct EventSeries {
        #[prost(int32, tag = "1")]
        "count" => count: i32,
        #[prost(message, optional, tag = "2")]
        "lastObservedTime" => last_observed_time: Option<Time>,
    }

    struct Namespace {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<NamespaceStatus>,
    }

    struct NamespaceStatus {
        #[prost(string, tag = "1")]
        "phase" => phase: String,
        #[prost(message, repeated, tag = "2")]
        "conditions" => conditions: Vec<Condition>,
    }

    struct ResourceQuota {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<ResourceQuotaSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<ResourceQuotaStatus>,
    }

    struct ResourceQuotaSpec {
        #[prost(btree_map = "string, message", tag = "1")]
        "hard" => hard: BTreeMap<String, Quantity>,
    }

    struct ResourceQuotaStatus {
        #[prost(btree_map = "string, message", tag = "1")]
        "hard" => hard: BTreeMap<String, Quantity>,
        #[prost(btree_map = "string, message", tag = "2")]
        "used" => used: BTreeMap<String, Quantity>,
    }

    struct LimitRange {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<LimitRangeSpec>,
    }

    struct LimitRangeSpec {
        #[prost(message, repeated, tag = "1")]
        "limits" => limits: Vec<LimitRangeItem>,
    }

    struct LimitRangeItem {
        #[prost(string, tag = "1")]
        "type" => kind: String,
        #[prost(btree_map = "string, message", tag = "2")]
        "max" => max: BTreeMap<String, Quantity>,
        #[prost(btree_map = "string, message", tag = "3")]
        "min" => min: BTreeMap<String, Quantity>,
        #[prost(btree_map = "string, message", tag = "4")]
        "default" => default: BTreeMap<String, Quantity>,
        #[prost(btree_map = "string, message", tag = "5")]
        "defaultRequest" => default_request: BTreeMap<String, Quantity>,
    }

    struct PodTemplateSpec {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<PodSpec>,
    }

    struct Service {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<ServiceSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<ServiceStatus>,
    }

    struct ServiceSpec {
        #[prost(message, repeated, tag = "1")]
        "ports" => ports: Vec<ServicePort>,
        #[prost(btree_map = "string, string", tag = "2")]
        "selector" => selector: BTreeMap<String, String>,
        #[prost(string, tag = "3")]
        "clusterIP" => cluster_ip: String,
        #[prost(string, tag = "4")]
        "type" => kind: String,
        #[prost(string, tag = "10")]
        "externalName" => external_name: String,
        #[prost(string, tag = "8")]
        "loadBalancerIP" => load_balancer_ip: String,
        #[prost(string, tag = "11")]
        "externalTrafficPolicy" => external_traffic_policy: String,
    }

    struct ServicePort {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(string, tag = "2")]
        "protocol" => protocol: String,
        #[prost(int32, tag = "3")]
        "port" => port: i32,
        #[prost(message, optional, tag = "4")]
        "targetPort" => target_port: Option<IntOrString>,
        #[prost(int32, tag = "5")]
        "nodePort" => node_port: i32,
    }

    struct ServiceStatus {
        #[prost(message, optional, tag = "1")]
        "loadBalancer" => load_balancer: Option<LoadBalancerStatus>,
    }

    struct LoadBalancerStatus {
        #[prost(message, repeated, tag = "1")]
        "ingress" => ingress: Vec<LoadBalancerIngress>,
    }

    struct LoadBalancerIngress {
        #[prost(string, tag = "1")]
        "ip" => ip: String,
        #[prost(string, tag = "2")]
        "hostname" => hostname: String,
    }
}
