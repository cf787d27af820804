//! Wire types of Ingresses, NetworkPolicies, EndpointSlices, PDBs and `events.k8s.io` events.

use prost::Message;
use serde::Deserialize;

use super::*;

messages! {
    struct NetworkPolicy {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<NetworkPolicySpec>,
    }

    struct NetworkPolicySpec {
        #[prost(message, optional, tag = "1")]
        "podSelector" => pod_selector: Option<LabelSelector>,
        #[prost(message, repeated, tag = "2")]
        "ingress" => ingress: Vec<NetworkPolicyIngressRule>,
        #[prost(message, repeated, tag = "3")]
        "egress" => egress: Vec<NetworkPolicyEgressRule>,
        #[prost(string, repeated, tag = "4")]
        "policyTypes" => policy_types: Vec<String>,
    }

    struct NetworkPolicyIngressRule {
        #[prost(message, repeated, tag = "1")]
        "ports" => ports: Vec<NetworkPolicyPort>,
        #[prost(message, repeated, tag = "2")]
        "from" => from: Vec<NetworkPolicyPeer>,
    }

    struct NetworkPolicyEgressRule {
        #[prost(message, repeated, tag = "1")]
        "ports" => ports: Vec<NetworkPolicyPort>,
        #[prost(message, repeated, tag = "2")]
        "to" => to: Vec<NetworkPolicyPeer>,
    }

    struct NetworkPolicyPort {
        #[prost(string, tag = "1")]
        "protocol" => protocol: String,
        #[prost(message, optional, tag = "2")]
        "port" => port: Option<IntOrString>,
        #[prost(int32, optional, tag = "3")]
        "endPort" => end_port: Option<i32>,
    }

    struct NetworkPolicyPeer {
        #[prost(message, optional, tag = "1")]
        "podSelector" => pod_selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "2")]
        "namespaceSelector" => namespace_selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "3")]
        "ipBlock" => ip_block: Option<IPBlock>,
    }

    struct IPBlock {
        #[prost(string, tag = "1")]
        "cidr" => cidr: String,
        #[prost(string, repeated, tag = "2")]
        "except" => except: Vec<String>,
    }

    struct Ingress {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<IngressSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<IngressStatus>,
    }

    struct IngressSpec {
        #[prost(message, optional, tag = "1")]
        "defaultBackend" => default_backend: Option<IngressBackend>,
        #[prost(string, tag = "4")]
        "ingressClassName" => ingress_class_name: String,
        #[prost(message, repeated, tag = "2")]
        "tls" => tls: Vec<IngressTLS>,
        #[prost(message, repeated, tag = "3")]
        "rules" => rules: Vec<IngressRule>,
    }

    struct IngressTLS {
        #[prost(string, repeated, tag = "1")]
        "hosts" => hosts: Vec<String>,
        #[prost(string, tag = "2")]
        "secretName" => secret_name: String,
    }

    struct IngressRuleValue {
        #[prost(message, optional, tag = "1")]
        "http" => http: Option<HTTPIngressRuleValue>,
    }

    struct HTTPIngressRuleValue {
        #[prost(message, repeated, tag = "1")]
        "paths" => paths: Vec<HTTPIngressPath>,
    }

    struct HTTPIngressPath {
        #[prost(string, tag = "1")]
        "path" => path: String,
        #[prost(string, tag = "3")]
        "pathType" => path_type: String,
        #[prost(message, optional, tag = "2")]
        "backend" => backend: Option<IngressBackend>,
    }

    struct IngressBackend {
        #[prost(message, optional, tag = "4")]
        "service" => service: Option<IngressServiceBackend>,
    }

    struct IngressServiceBackend {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(message, optional, tag = "2")]
        "port" => port: Option<ServiceBackendPort>,
    }

    struct ServiceBackendPort {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(int32, tag = "2")]
        "number" => number: i32,
    }

    struct IngressStatus {
        #[prost(message, optional, tag = "1")]
        "loadBalancer" => load_balancer: Option<IngressLoadBalancerStatus>,
    }

    struct IngressLoadBalancerStatus {
        #[prost(message, repeated, tag = "1")]
        "ingress" => ingress: Vec<IngressLoadBalancerIngress>,
    }

    struct IngressLoadBalancerIngress {
        #[prost(string, tag = "1")]
        "ip" => ip: String,
        #[prost(string, tag = "2")]
        "hostname" => hostname: String,
    }

    struct EndpointSlice {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, repeated, tag = "2")]
        "endpoints" => endpoints: Vec<Endpoint>,
        #[prost(message, repeated, tag = "3")]
        "ports" => ports: Vec<EndpointPort>,
    }

    struct EndpointPort {
        #[prost(string, optional, tag = "1")]
        "name" => name: Option<String>,
    }

    struct Endpoint {
        #[prost(string, repeated, tag = "1")]
        "addresses" => addresses: Vec<String>,
        #[prost(message, optional, tag = "2")]
        "conditions" => conditions: Option<EndpointConditions>,
        #[prost(message, optional, tag = "4")]
        "targetRef" => target_ref: Option<ObjectReference>,
    }

    struct EndpointConditions {
        #[prost(bool, optional, tag = "1")]
        "ready" => ready: Option<bool>,
    }

    struct PodDisruptionBudget {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<PodDisruptionBudgetSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<PodDisruptionBudgetStatus>,
    }

    struct PodDisruptionBudgetSpec {
        #[prost(message, optional, tag = "2")]
        "selector" => selector: Option<LabelSelector>,
    }

    struct PodDisruptionBudgetStatus {
        #[prost(int32, tag = "3")]
        "disruptionsAllowed" => disruptions_allowed: i32,
        #[prost(int32, tag = "4")]
        "currentHealthy" => current_healthy: i32,
        #[prost(int32, tag = "5")]
        "desiredHealthy" => desired_healthy: i32,
        #[prost(int32, tag = "6")]
        "expectedPods" => expected_pods: i32,
    }

    struct NewEvent {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "eventTime" => event_time: Option<Time>,
        #[prost(message, optional, tag = "3")]
        "series" => series: Option<NewEventSeries>,
        #[prost(string, tag = "4")]
        "reportingController" => reporting_controller: String,
        #[prost(string, tag = "5")]
        "reportingInstance" => reporting_instance: String,
        #[prost(string, tag = "7")]
        "reason" => reason: String,
        #[prost(message, optional, tag = "8")]
        "regarding" => regarding: Option<ObjectReference>,
        #[prost(string, tag = "10")]
        "note" => note: String,
        #[prost(string, tag = "11")]
        "type" => kind: String,
        #[prost(message, optional, tag = "12")]
        "deprecatedSource" => deprecated_source: Option<EventSource>,
        #[prost(message, optional, tag = "13")]
        "deprecatedFirstTimestamp" => deprecated_first_timestamp: Option<Time>,
        #[prost(message, optional, tag = "14")]
        "deprecatedLastTimestamp" => deprecated_last_timestamp: Option<Time>,
        #[prost(int32, tag = "15")]
        "deprecatedCount" => deprecated_count: i32,
    }

    struct NewEventSeries {
        #[prost(int32, tag = "1")]
        "count" => count: i32,
        #[prost(message, optional, tag = "2")]
        "lastObservedTime" => last_observed_time: Option<Time>,
    }
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct IngressRule {
    #[serde(deserialize_with = "null")]
    #[prost(string, tag = "1")]
    pub host: String,
    #[serde(flatten)]
    #[prost(message, optional, tag = "2")]
    pub ingress_rule_value: Option<IngressRuleValue>,
}
