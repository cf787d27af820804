//! Wire types of pod statuses.

use super::*;

messages! {
    struct PodStatus {
        #[prost(string, tag = "1")]
        "phase" => phase: String,
        #[prost(message, repeated, tag = "2")]
        "conditions" => conditions: Vec<Condition>,
        #[prost(string, tag = "3")]
        "message" => message: String,
        #[prost(string, tag = "4")]
        "reason" => reason: String,
        #[prost(string, tag = "6")]
        "podIP" => pod_ip: String,
        #[prost(message, repeated, tag = "8")]
        "containerStatuses" => container_statuses: Vec<ContainerStatus>,
        #[prost(message, repeated, tag = "10")]
        "initContainerStatuses" => init_container_statuses: Vec<ContainerStatus>,
        #[prost(string, tag = "9")]
        "qosClass" => qos_class: String,
    }

    struct ContainerStatus {
        #[prost(string, tag = "1")]
        "name" => name: String,
        #[prost(message, optional, tag = "2")]
        "state" => state: Option<ContainerState>,
        #[prost(message, optional, tag = "3")]
        "lastState" => last_state: Option<ContainerState>,
        #[prost(bool, tag = "4")]
        "ready" => ready: bool,
        #[prost(int32, tag = "5")]
        "restartCount" => restart_count: i32,
        #[prost(string, tag = "7")]
        "imageID" => image_id: String,
        #[prost(bool, optional, tag = "9")]
        "started" => started: Option<bool>,
    }

    struct ContainerState {
        #[prost(message, optional, tag = "1")]
        "waiting" => waiting: Option<ContainerStateWaiting>,
        #[prost(message, optional, tag = "2")]
        "running" => running: Option<ContainerStateRunning>,
        #[prost(message, optional, tag = "3")]
        "terminated" => terminated: Option<ContainerStateTerminated>,
    }

    struct ContainerStateWaiting {
        #[prost(string, tag = "1")]
        "reason" => reason: String,
        #[prost(string, tag = "2")]
        "message" => message: String,
    }

    struct ContainerStateRunning {
        #[prost(message, optional, tag = "1")]
        "startedAt" => started_at: Option<Time>,
    }

    struct ContainerStateTerminated {
        #[prost(int32, tag = "1")]
        "exitCode" => exit_code: i32,
        #[prost(int32, tag = "2")]
        "signal" => signal: i32,
        #[prost(string, tag = "3")]
        "reason" => reason: String,
        #[prost(string, tag = "4")]
        "message" => message: String,
        #[prost(message, optional, tag = "5")]
        "startedAt" => started_at: Option<Time>,
        #[prost(message, optional, tag = "6")]
        "finishedAt" => finished_at: Option<Time>,
    }
}
