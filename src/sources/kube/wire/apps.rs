//! Wire types of workload controllers.

use super::*;

messages! {
    struct Deployment {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ManagedMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<DeploymentSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<DeploymentStatus>,
    }

    struct DeploymentSpec {
        #[prost(int32, optional, tag = "1")]
        "replicas" => replicas: Option<i32>,
        #[prost(message, optional, tag = "2")]
        "selector" => selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "3")]
        "template" => template: Option<PodTemplateSpec>,
        #[prost(message, optional, tag = "4")]
        "strategy" => strategy: Option<DeploymentStrategy>,
        #[prost(bool, tag = "7")]
        "paused" => paused: bool,
    }

    struct DeploymentStrategy {
        #[prost(string, tag = "1")]
        "type" => kind: String,
        #[prost(message, optional, tag = "2")]
        "rollingUpdate" => rolling_update: Option<RollingUpdateDeployment>,
    }

    struct RollingUpdateDeployment {
        #[prost(message, optional, tag = "1")]
        "maxUnavailable" => max_unavailable: Option<IntOrString>,
        #[prost(message, optional, tag = "2")]
        "maxSurge" => max_surge: Option<IntOrString>,
    }

    struct DeploymentStatus {
        #[prost(int64, tag = "1")]
        "observedGeneration" => observed_generation: i64,
        #[prost(int32, tag = "2")]
        "replicas" => replicas: i32,
        #[prost(int32, tag = "3")]
        "updatedReplicas" => updated_replicas: i32,
        #[prost(int32, tag = "7")]
        "readyReplicas" => ready_replicas: i32,
        #[prost(int32, tag = "4")]
        "availableReplicas" => available_replicas: i32,
        #[prost(message, repeated, tag = "6")]
        "conditions" => conditions: Vec<DeploymentCondition>,
    }

    struct DeploymentCondition {
        #[prost(string, tag = "1")]
        "type" => kind: String,
        #[prost(string, tag = "2")]
        "status" => status: String,
        #[prost(string, tag = "4")]
        "reason" => reason: String,
        #[prost(string, tag = "5")]
        "message" => message: String,
        #[prost(message, optional, tag = "7")]
        "lastTransitionTime" => last_transition_time: Option<Time>,
    }

    struct ReplicaSet {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<ReplicaSetSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<ReplicaSetStatus>,
    }

    struct ReplicaSetSpec {
        #[prost(int32, optional, tag = "1")]
        "replicas" => replicas: Option<i32>,
        #[prost(message, optional, tag = "2")]
        "selector" => selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "3")]
        "template" => template: Option<PodTemplateSpec>,
    }

    struct ReplicaSetStatus {
        #[prost(int32, tag = "1")]
        "replicas" => replicas: i32,
        #[prost(int32, tag = "4")]
        "readyReplicas" => ready_replicas: i32,
        #[prost(int32, tag = "5")]
        "availableReplicas" => available_replicas: i32,
        #[prost(int64, tag = "3")]
        "observedGeneration" => observed_generation: i64,
        #[prost(message, repeated, tag = "6")]
        "conditions" => conditions: Vec<SetCondition>,
    }

    /// A condition of a ReplicaSet, StatefulSet or DaemonSet. Its protobuf field numbers differ from
    /// those of other conditions.
    struct SetCondition {
        #[prost(string, tag = "1")]
        "type" => kind: String,
        #[prost(string, tag = "2")]
        "status" => status: String,
        #[prost(message, optional, tag = "3")]
        "lastTransitionTime" => last_transition_time: Option<Time>,
        #[prost(string, tag = "4")]
        "reason" => reason: String,
        #[prost(string, tag = "5")]
        "message" => message: String,
    }

    struct StatefulSet {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ManagedMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<StatefulSetSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<StatefulSetStatus>,
    }

    struct StatefulSetSpec {
        #[prost(int32, optional, tag = "1")]
        "replicas" => replicas: Option<i32>,
        #[prost(message, optional, tag = "2")]
        "selector" => selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "3")]
        "template" => template: Option<PodTemplateSpec>,
        #[prost(message, repeated, tag = "4")]
        "volumeClaimTemplates" => volume_claim_templates: Vec<PersistentVolumeClaim>,
        #[prost(string, tag = "5")]
        "serviceName" => service_name: String,
        #[prost(message, optional, tag = "7")]
        "updateStrategy" => update_strategy: Option<StatefulSetUpdateStrategy>,
        #[prost(message, optional, tag = "10")]
        "persistentVolumeClaimRetentionPolicy" => claim_retention: Option<ClaimRetention>,
        #[prost(message, optional, tag = "11")]
        "ordinals" => ordinals: Option<Ordinals>,
    }

    struct Ordinals {
        #[prost(int32, tag = "1")]
        "start" => start: i32,
    }

    struct ClaimRetention {
        #[prost(string, tag = "1")]
        "whenDeleted" => when_deleted: String,
        #[prost(string, tag = "2")]
        "whenScaled" => when_scaled: String,
    }

    struct StatefulSetUpdateStrategy {
        #[prost(string, tag = "1")]
        "type" => kind: String,
    }

    struct StatefulSetStatus {
        #[prost(int64, tag = "1")]
        "observedGeneration" => observed_generation: i64,
        #[prost(int32, tag = "2")]
        "replicas" => replicas: i32,
        #[prost(int32, tag = "3")]
        "readyReplicas" => ready_replicas: i32,
        #[prost(int32, tag = "4")]
        "currentReplicas" => current_replicas: i32,
        #[prost(int32, tag = "5")]
        "updatedReplicas" => updated_replicas: i32,
        #[prost(int32, tag = "11")]
        "availableReplicas" => available_replicas: i32,
        #[prost(string, tag = "7")]
        "updateRevision" => update_revision: String,
        #[prost(message, repeated, tag = "10")]
        "conditions" => conditions: Vec<SetCondition>,
    }

    struct DaemonSet {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ManagedMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<DaemonSetSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<DaemonSetStatus>,
    }

    struct DaemonSetSpec {
        #[prost(message, optional, tag = "1")]
        "selector" => selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "2")]
        "template" => template: Option<PodTemplateSpec>,
        #[prost(message, optional, tag = "3")]
        "updateStrategy" => update_strategy: Option<DaemonSetUpdateStrategy>,
    }

    struct DaemonSetUpdateStrategy {
        #[prost(string, tag = "1")]
        "type" => kind: String,
    }

    struct DaemonSetStatus {
        #[prost(int32, tag = "1")]
        "currentNumberScheduled" => current_number_scheduled: i32,
        #[prost(int32, tag = "3")]
        "desiredNumberScheduled" => desired_number_scheduled: i32,
        #[prost(int32, tag = "4")]
        "numberReady" => number_ready: i32,
        #[prost(int64, tag = "5")]
        "observedGeneration" => observed_generation: i64,
        #[prost(int32, tag = "6")]
        "updatedNumberScheduled" => updated_number_scheduled: i32,
        #[prost(int32, tag = "7")]
        "numberAvailable" => number_available: i32,
        #[prost(message, repeated, tag = "10")]
        "conditions" => conditions: Vec<SetCondition>,
    }

    struct ControllerRevision {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "data" => data: Option<RawExtension>,
        #[prost(int64, tag = "3")]
        "revision" => revision: i64,
    }

    struct Job {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<JobSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<JobStatus>,
    }

    struct JobSpec {
        #[prost(int32, optional, tag = "1")]
        "parallelism" => parallelism: Option<i32>,
        #[prost(int32, optional, tag = "2")]
        "completions" => completions: Option<i32>,
        #[prost(int64, optional, tag = "3")]
        "activeDeadlineSeconds" => active_deadline_seconds: Option<i64>,
        #[prost(message, optional, tag = "4")]
        "selector" => selector: Option<LabelSelector>,
        #[prost(message, optional, tag = "6")]
        "template" => template: Option<PodTemplateSpec>,
        #[prost(bool, tag = "10")]
        "suspend" => suspend: bool,
    }

    struct JobStatus {
        #[prost(message, repeated, tag = "1")]
        "conditions" => conditions: Vec<Condition>,
        #[prost(message, optional, tag = "2")]
        "startTime" => start_time: Option<Time>,
        #[prost(message, optional, tag = "3")]
        "completionTime" => completion_time: Option<Time>,
        #[prost(int32, tag = "4")]
        "active" => active: i32,
        #[prost(int32, tag = "5")]
        "succeeded" => succeeded: i32,
        #[prost(int32, tag = "6")]
        "failed" => failed: i32,
    }

    struct CronJob {
        #[prost(message, optional, tag = "1")]
        "metadata" => metadata: Option<ObjectMeta>,
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<CronJobSpec>,
        #[prost(message, optional, tag = "3")]
        "status" => status: Option<CronJobStatus>,
    }

    struct CronJobSpec {
        #[prost(string, tag = "1")]
        "schedule" => schedule: String,
        #[prost(bool, tag = "4")]
        "suspend" => suspend: bool,
        #[prost(message, optional, tag = "5")]
        "jobTemplate" => job_template: Option<JobTemplateSpec>,
    }

    struct JobTemplateSpec {
        #[prost(message, optional, tag = "2")]
        "spec" => spec: Option<JobSpec>,
    }

    struct CronJobStatus {
        #[prost(message, repeated, tag = "1")]
        "active" => active: Vec<ObjectReference>,
        #[prost(message, optional, tag = "4")]
        "lastScheduleTime" => last_schedule_time: Option<Time>,
        #[prost(message, optional, tag = "5")]
        "lastSuccessfulTime" => last_successful_time: Option<Time>,
    }
}
