//! Wire types of pods and their containers.

use std::collections::BTreeMap;

use prost::Message;
use serde::Deserialize;

use super::*;

messages! {
    struct Pod {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<PodSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<PodStatus>,
    }

    struct PodSpec {
        #[prost(message, repeated, tag = "1")]
        "volumes" => volumes: Vec<Volume>,
        #[prost(message, repeated, tag = "2")]
        "containers" => containers: Vec<Container>,
        #[prost(message, repeated, tag = "20")]
        "initContainers" => init_containers: Vec<Container>,
        #[prost(string, tag = "3")]
        "restartPolicy" => restart_policy: String,
        #[prost(int64, optional, tag = "4")]
        "terminationGracePeriodSeconds" => termination_grace_period_seconds: Option<i64>,
        #[prost(btree_map = "string, string", tag = "7")]
        "nodeSelector" => node_selector: BTreeMap<String, String>,
        #[prost(string, tag = "8")]
        "serviceAccountName" => service_account_name: String,
        #[prost(string, tag = "10")]
        "nodeName" => node_name: String,
        #[prost(bool, tag = "11")]
        "hostNetwork" => host_network: bool,
        #[prost(bool, tag = "12")]
        "hostPID" => host_pid: bool,
        #[prost(bool, tag = "13")]
        "hostIPC" => host_ipc: bool,
        #[prost(message, optional, tag = "14")]
        "securityContext" => security_context: Option<PodSecurityContext>,
        #[prost(message, repeated, tag = "15")]
        "imagePullSecrets" => image_pull_secrets: Vec<LocalObjectReference>,
        #[prost(message, optional, tag = "18")]
        "affinity" => affinity: Option<Affinity>,
        #[prost(string, tag = "19")]
        "schedulerName" => scheduler_name: String,
        #[prost(message, repeated, tag = "22")]
        "tolerations" => tolerations: Vec<Toleration>,
        #[prost(string, tag = "24")]
        "priorityClassName" => priority_class_name: String,
        #[prost(int32, optional, tag = "25")]
        "priority" => priority: Option<i32>,
        #[prost(btree_map = "string, message", tag = "32")]
        "overhead" => overhead: BTreeMap<String, Quantity>,
        #[prost(message, repeated, tag = "33")]
        "topologySpreadConstraints" => topology_spread_constraints: Vec<TopologySpreadConstraint>,
        #[prost(message, repeated, tag = "38")]
        "schedulingGates" => scheduling_gates: Vec<PodSchedulingGate>,
        #[prost(string, tag = "29")]
        "runtimeClassName" => runtime_class_name: String,
        #[prost(string, tag = "6")]
        "dnsPolicy" => dns_policy: String,
        #[prost(message, repeated, tag = "23")]
        "hostAliases" => host_aliases: Vec<HostAlias>,
        #[prost(message, optional, tag = "26")]
        "dnsConfig" => dns_config: Option<PodDNSConfig>,
        #[prost(bool, optional, tag = "30")]
        "enableServiceLinks" => enable_service_links: Option<bool>,
        #[prost(string, tag = "31")]
        "preemptionPolicy" => preemption_policy: String,
        /// Only their names are read.
        #[prost(message, repeated, tag = "39")]
        "resourceClaims" => resource_claims: Vec<LocalObjectReference>,
        #[prost(message, optional, tag = "40")]
        "resources" => resources: Option<ResourceRequirements>,
    }

    struct PodSchedulingGate {
        #[prost(string, tag = "1")]
        "name" => name: String,
    }

    struct LocalObjectReference {
        #[prost(string, tag = "1")]
        "name" => name: String,
    }

    struct Container {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(string, tag = "2")]
        "image" => image: String,
        #[prost(string, repeated, tag = "3")]
        "command" => command: Vec<String>,
        #[prost(string, repeated, tag = "4")]
        "args" => args: Vec<String>,
        #[prost(message, repeated, tag = "7")]
        "env" => env: Vec<EnvVar>,
        #[prost(message, repeated, tag = "19")]
        "envFrom" => env_from: Vec<EnvFromSource>,
        #[prost(message, optional, tag = "8")]
        "resources" => resources: Option<ResourceRequirements>,
        #[prost(message, repeated, tag = "6")]
        "ports" => ports: Vec<ContainerPort>,
        #[prost(message, repeated, tag = "9")]
        "volumeMounts" => volume_mounts: Vec<VolumeMount>,
        #[prost(message, repeated, tag = "21")]
        "volumeDevices" => volume_devices: Vec<VolumeDevice>,
        #[prost(message, optional, tag = "10")]
        "livenessProbe" => liveness_probe: Option<Probe>,
        #[prost(message, optional, tag = "11")]
        "readinessProbe" => readiness_probe: Option<Probe>,
        #[prost(message, optional, tag = "22")]
        "startupProbe" => startup_probe: Option<Probe>,
        #[prost(message, optional, tag = "12")]
        "lifecycle" => lifecycle: Option<Lifecycle>,
        #[prost(message, optional, tag = "15")]
        "securityContext" => security_context: Option<SecurityContext>,
        #[prost(string, tag = "14")]
        "imagePullPolicy" => image_pull_policy: String,
        #[prost(string, tag = "24")]
        "restartPolicy" => restart_policy: String,
        #[prost(string, tag = "5")]
        "workingDir" => working_dir: String,
    }

    struct EnvVar {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(string, tag = "2")]
        "value" => value: String,
        #[prost(message, optional, tag = "3")]
        "valueFrom" => value_from: Option<EnvVarSource>,
    }

    struct EnvVarSource {
        #[prost(message, optional, tag = "1")]
        "fieldRef" => field_ref: Option<ObjectFieldSelector>,
        #[prost(message, optional, tag = "2")]
        "resourceFieldRef" => resource_field_ref: Option<ResourceFieldSelector>,
        #[prost(message, optional, tag = "3")]
        "configMapKeyRef" => config_map_key_ref: Option<ConfigMapKeySelector>,
        #[prost(message, optional, tag = "4")]
        "secretKeyRef" => secret_key_ref: Option<SecretKeySelector>,
    }

    struct ObjectFieldSelector {
        #[prost(string, tag = "2")]
        "fieldPath" => field_path: String,
    }

    struct ResourceFieldSelector {
        #[prost(string, tag = "1")]
        "containerName" => container_name: String,
        #[prost(string, tag = "2")]
        "resource" => resource: String,
    }

    struct EnvFromSource {
        #[prost(message, optional, tag = "2")]
        "configMapRef" => config_map_ref: Option<ConfigMapEnvSource>,
        #[prost(message, optional, tag = "3")]
        "secretRef" => secret_ref: Option<SecretEnvSource>,
    }

    struct ResourceRequirements {
        #[prost(btree_map = "string, message", tag = "1")]
        "limits" => limits: BTreeMap<String, Quantity>,
        #[prost(btree_map = "string, message", tag = "2")]
        "requests" => requests: BTreeMap<String, Quantity>,
    }

    struct ContainerPort {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(int32, tag = "2")]
        "hostPort" => host_port: i32,
        #[prost(int32, tag = "3")]
        "containerPort" => container_port: i32,
        #[prost(string, tag = "4")]
        "protocol" => protocol: String,
    }

    struct VolumeMount {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(bool, tag = "2")]
        "readOnly" => read_only: bool,
        #[prost(string, tag = "3")]
        "mountPath" => mount_path: String,
        #[prost(string, tag = "4")]
        "subPath" => sub_path: String,
        #[prost(string, tag = "5")]
        "mountPropagation" => mount_propagation: String,
    }

    struct VolumeDevice {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(string, tag = "2")]
        "devicePath" => device_path: String,
    }

    struct ProbeHandler {
        #[prost(message, optional, tag = "1")]
        "exec" => exec: Option<ExecAction>,
        #[prost(message, optional, tag = "2")]
        "httpGet" => http_get: Option<HTTPGetAction>,
        #[prost(message, optional, tag = "3")]
        "tcpSocket" => tcp_socket: Option<TCPSocketAction>,
        #[prost(message, optional, tag = "4")]
        "grpc" => grpc: Option<GRPCAction>,
    }

    struct ExecAction {
        #[prost(string, repeated, tag = "1")]
        "command" => command: Vec<String>,
    }

    struct HTTPGetAction {
        #[prost(string, tag = "1")]
        "path" => path: String,
        #[prost(message, optional, tag = "2")]
        "port" => port: Option<IntOrString>,
        #[prost(string, tag = "4")]
        "scheme" => scheme: String,
    }

    struct TCPSocketAction {
        #[prost(message, optional, tag = "1")]
        "port" => port: Option<IntOrString>,
    }

    struct GRPCAction {
        #[prost(int32, tag = "1")]
        "port" => port: i32,
    }

    struct Lifecycle {
        #[prost(message, optional, tag = "1")]
        "postStart" => post_start: Option<LifecycleHandler>,
        #[prost(message, optional, tag = "2")]
        "preStop" => pre_stop: Option<LifecycleHandler>,
    }

    struct LifecycleHandler {
        #[prost(message, optional, tag = "1")]
        "exec" => exec: Option<ExecAction>,
        #[prost(message, optional, tag = "2")]
        "httpGet" => http_get: Option<HTTPGetAction>,
    }

    struct SecurityContext {
        #[prost(bool, optional, tag = "2")]
        "privileged" => privileged: Option<bool>,
        #[prost(int64, optional, tag = "4")]
        "runAsUser" => run_as_user: Option<i64>,
        #[prost(int64, optional, tag = "8")]
        "runAsGroup" => run_as_group: Option<i64>,
        #[prost(bool, optional, tag = "5")]
        "runAsNonRoot" => run_as_non_root: Option<bool>,
        #[prost(bool, optional, tag = "7")]
        "allowPrivilegeEscalation" => allow_privilege_escalation: Option<bool>,
        #[prost(bool, optional, tag = "6")]
        "readOnlyRootFilesystem" => read_only_root_filesystem: Option<bool>,
        #[prost(message, optional, tag = "1")]
        "capabilities" => capabilities: Option<Capabilities>,
        #[prost(message, optional, tag = "11")]
        "seccompProfile" => seccomp_profile: Option<SeccompProfile>,
    }

    struct Capabilities {
        #[prost(string, repeated, tag = "1")]
        "add" => add: Vec<String>,
        #[prost(string, repeated, tag = "2")]
        "drop" => drop: Vec<String>,
    }

    struct SeccompProfile {
        #[prost(string, tag = "1")]
        "type" => kind: String,
    }

    struct PodSecurityContext {
        #[prost(int64, optional, tag = "2")]
        "runAsUser" => run_as_user: Option<i64>,
        #[prost(int64, optional, tag = "6")]
        "runAsGroup" => run_as_group: Option<i64>,
        #[prost(bool, optional, tag = "3")]
        "runAsNonRoot" => run_as_non_root: Option<bool>,
        #[prost(int64, optional, tag = "5")]
        "fsGroup" => fs_group: Option<i64>,
        #[prost(string, tag = "9")]
        "fsGroupChangePolicy" => fs_group_change_policy: String,
        #[prost(int64, repeated, packed = "false", tag = "4")]
        "supplementalGroups" => supplemental_groups: Vec<i64>,
        #[prost(message, optional, tag = "10")]
        "seccompProfile" => seccomp_profile: Option<SeccompProfile>,
    }
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct ConfigMapKeySelector {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(string, tag = "2")]
    pub key: String,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "3")]
    pub optional: bool,
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct SecretKeySelector {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(string, tag = "2")]
    pub key: String,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "3")]
    pub optional: bool,
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct ConfigMapEnvSource {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "2")]
    pub optional: bool,
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct SecretEnvSource {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub local_object_reference: Option<LocalObjectReference>,
    #[serde(deserialize_with = "null")]
    #[prost(bool, tag = "2")]
    pub optional: bool,
}

#[derive(Clone, Message, Deserialize)]
#[prost(skip_debug)]
#[serde(default)]
pub(crate) struct Probe {
    #[serde(flatten)]
    #[prost(message, optional, tag = "1")]
    pub handler: Option<ProbeHandler>,
    #[serde(rename = "initialDelaySeconds", deserialize_with = "null")]
    #[prost(int32, tag = "2")]
    pub initial_delay_seconds: i32,
    #[serde(rename = "timeoutSeconds", deserialize_with = "null")]
    #[prost(int32, tag = "3")]
    pub timeout_seconds: i32,
    #[serde(rename = "periodSeconds", deserialize_with = "null")]
    #[prost(int32, tag = "4")]
    pub period_seconds: i32,
    #[serde(rename = "failureThreshold", deserialize_with = "null")]
    #[prost(int32, tag = "6")]
    pub failure_threshold: i32,
}
