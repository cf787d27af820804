//! Pod specs. Equal specs are stored once.

use std::sync::Arc;

use crate::domain::{CompactIter, Labels, List, Quantity, ResourceList, Text};

/// A pod spec, shared by all pods of one template. It omits the node name and the token volume that
/// the API server adds under a random name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PodSpec {
    /// Main containers.
    pub containers: List<Arc<Container>>,
    /// Init containers in order, including native sidecars.
    pub init_containers: List<Arc<Container>>,
    /// Volumes.
    pub volumes: List<PodVolume>,
    /// Labels a node must have.
    pub node_selector: Labels,
    /// Required and preferred node affinity, pod affinity and anti-affinity.
    pub affinity: Affinity,
    /// Tolerations.
    pub tolerations: List<Toleration>,
    /// Spread constraints.
    pub spread: List<Spread>,
    /// Service account; empty means `default`.
    pub service_account: Text,
    /// Scheduler; empty means the default one.
    pub scheduler: Text,
    /// Priority class; may be empty.
    pub priority_class: Text,
    /// Priority.
    pub priority: i32,
    /// `Always`, `OnFailure` or `Never`.
    pub restart_policy: Text,
    /// Whether it uses the node's network namespace.
    pub host_network: bool,
    /// Whether it uses the node's PID namespace.
    pub host_pid: bool,
    /// Whether it uses the node's IPC namespace.
    pub host_ipc: bool,
    /// Security context of the pod.
    pub security: Security,
    /// Pull secrets by name.
    pub pull_secrets: List<Text>,
    /// Scheduling gates.
    pub gates: List<Text>,
    /// Overhead of the runtime class.
    pub overhead: ResourceList,
    /// Runtime class; may be empty.
    pub runtime_class: Text,
    /// Termination grace period in seconds.
    pub grace_seconds: Option<i64>,
    /// Pod-level requests, which replace those of the containers.
    pub requests: ResourceList,
    /// Pod-level limits.
    pub limits: ResourceList,
    /// `preemptionPolicy: Never`: it does not evict pods of lower priority.
    pub never_preempts: bool,
    /// Whether it uses dynamic resource allocation.
    pub has_resource_claims: bool,
    /// The `supplementalGroups` of its security context.
    pub supplemental_groups: List<i64>,
    /// The `nodeName` of a workload's template. A pod has its node in `Pod::node`.
    pub template_node: Option<Text>,
    /// DNS policy.
    pub dns_policy: DnsPolicy,
    /// `dnsConfig.nameservers`.
    pub nameservers: List<Text>,
    /// The host names of `hostAliases`.
    pub host_aliases: List<Text>,
    /// `enableServiceLinks: false`.
    pub disables_service_links: bool,
}

impl PodSpec {
    /// Its ServiceAccount, which is `default` unless it names one.
    pub(crate) fn service_account_name(&self) -> &str {
        match &*self.service_account {
            "" => "default",
            name => name,
        }
    }

    /// Init containers first, then main containers.
    pub fn all_containers(&self) -> impl Iterator<Item = &Container> {
        let containers = self.init_containers.iter().chain(&self.containers);
        CompactIter(containers.map(|container| &**container))
    }

    /// Returns the container with the given name.
    pub fn container(&self, name: &str) -> Option<&Container> {
        self.all_containers()
            .find(|container| *container.name == *name)
    }

    /// Returns the names of the PVCs that the pod mounts, excluding generic ephemeral volumes.
    pub fn claims(&self) -> impl Iterator<Item = &Text> {
        self.volumes
            .iter()
            .filter_map(|volume| match &volume.source {
                VolumeSource::Claim { name, .. } => Some(name),
                _ => None,
            })
    }

    /// Returns the effective request for `resource`, as the scheduler computes it.
    ///
    /// This is the larger of two amounts, plus overhead: the sum of main containers and sidecars,
    /// and the largest init container together with the sidecars started before it. A pod-level
    /// request replaces the containers' requests.
    pub fn request(&self, resource: &str) -> Quantity {
        let container_total = || {
            let sum = self.effective(|container| {
                let request = container.requests.get(resource);
                request.or_else(|| container.limits.get(resource))
            });
            // The API server defaults the request to the pod-level limit if nothing is requested.
            let limit = || self.limits.get(resource);
            sum.is_zero().then(limit).flatten().unwrap_or(sum)
        };
        let pod_level = self.requests.get(resource);
        pod_level.unwrap_or_else(container_total) + self.overhead.of(resource)
    }

    /// Returns the effective limit, summed like [`Self::request`]; `None` unless the pod or every
    /// main container and sidecar has a limit.
    pub fn limit(&self, resource: &str) -> Option<Quantity> {
        let limit = |container: &Container| container.limits.get(resource);
        let container_total = || {
            let sidecars = self.init_containers.iter().filter(|init| init.is_sidecar());
            let mut lasting = sidecars.chain(self.containers.iter());
            let all_limited = lasting.all(|container| limit(container).is_some());
            all_limited.then(|| self.effective(limit))
        };
        let pod_level = self.limits.get(resource);
        Some(pod_level.or_else(container_total)? + self.overhead.of(resource))
    }

    /// Returns the sum of the limits that are set, as `kubectl describe node` counts them: a
    /// container without a limit adds nothing, and overhead is added only to a limit.
    pub(crate) fn sum_of_limits(&self, resource: &str) -> Quantity {
        let sum = self
            .limits
            .get(resource)
            .unwrap_or_else(|| self.effective(|container| container.limits.get(resource)));
        if sum.is_zero() {
            sum
        } else {
            sum + self.overhead.of(resource)
        }
    }

    fn effective(&self, amount: impl Fn(&Container) -> Option<Quantity>) -> Quantity {
        let amount_of = |container: &Container| amount(container).unwrap_or_default();
        let mut sidecars = Quantity::ZERO;
        let mut largest_init = Quantity::ZERO;
        for init in &self.init_containers {
            if init.is_sidecar() {
                sidecars += amount_of(init);
                largest_init = largest_init.max(sidecars);
            } else {
                largest_init = largest_init.max(sidecars + amount_of(init));
            }
        }
        let main: Quantity = self
            .containers
            .iter()
            .map(|container| amount_of(container))
            .sum();
        (main + sidecars).max(largest_init)
    }
}

/// A pod's `dnsPolicy`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum DnsPolicy {
    /// The cluster's DNS, unless the pod uses the node's network.
    #[default]
    ClusterFirst,
    /// The cluster's DNS.
    ClusterFirstWithHostNet,
    /// The node's name servers. Despite its name, this is not the default.
    Default,
    /// Only the name servers of `dnsConfig`.
    None,
    /// A value that this version does not know.
    Unknown,
}

impl DnsPolicy {
    pub(crate) fn parse(text: &str) -> Self {
        match text {
            "" | "ClusterFirst" => Self::ClusterFirst,
            "ClusterFirstWithHostNet" => Self::ClusterFirstWithHostNet,
            "Default" => Self::Default,
            "None" => Self::None,
            _ => Self::Unknown,
        }
    }
}

/// One container of a template.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Container {
    /// Name.
    pub name: Text,
    /// Image reference as written.
    pub image: Text,
    /// `Always`, `IfNotPresent` or `Never`; may be empty in hand-written files.
    pub pull_policy: Text,
    /// Entry point; empty means the image's.
    pub command: List<Text>,
    /// Arguments; empty means the image's.
    pub args: List<Text>,
    /// Environment.
    pub env: List<EnvVar>,
    /// Secrets and ConfigMaps imported with `envFrom`.
    pub env_from: List<EnvFrom>,
    /// Requests.
    pub requests: ResourceList,
    /// Limits.
    pub limits: ResourceList,
    /// Ports.
    pub ports: List<Port>,
    /// Mounts.
    pub mounts: List<Mount>,
    /// Mounted block devices: volume name and device path.
    pub devices: List<(Text, Text)>,
    /// Liveness probe.
    pub liveness: Option<HealthProbe>,
    /// Readiness probe.
    pub readiness: Option<HealthProbe>,
    /// Startup probe.
    pub startup: Option<HealthProbe>,
    /// Security context of the container; overrides the pod's.
    pub security: Security,
    /// `Always` on an init container makes it a sidecar; otherwise empty.
    pub restart_policy: Text,
    /// The command of the postStart hook; empty if there is none, and `httpGet` for an HTTP hook.
    pub post_start: List<Text>,
    /// Working directory; may be empty.
    pub working_dir: Text,
    /// The command of the preStop hook. It is empty for a hook that runs none.
    pub pre_stop: Option<List<Text>>,
}

impl Container {
    /// Whether this init container keeps running alongside the main containers.
    pub fn is_sidecar(&self) -> bool {
        &*self.restart_policy == "Always"
    }
}

/// One environment variable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct EnvVar {
    /// Name.
    pub name: Text,
    /// The source of its value.
    pub value: EnvValue,
}

/// The source of an environment variable's value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum EnvValue {
    /// The variable is empty.
    #[default]
    Empty,
    /// A literal in the spec. It may be a secret, so it is never displayed unmasked.
    Literal(Text),
    /// A key of a Secret: name, key, and whether it is optional.
    Secret(Text, Text, bool),
    /// A key of a ConfigMap: name, key, and whether it is optional.
    ConfigMap(Text, Text, bool),
    /// A field of the pod or a resource of a container.
    Field(Text),
}

/// An `envFrom` source.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum EnvFrom {
    /// A Secret: name, and whether it is optional.
    Secret(Text, bool),
    /// A ConfigMap: name, and whether it is optional.
    ConfigMap(Text, bool),
}

/// One container port.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Port {
    /// Name; may be empty.
    pub name: Text,
    /// Port in the container.
    pub container: i32,
    /// Host port; 0 if there is none.
    pub host: i32,
    /// `TCP`, `UDP` or `SCTP`.
    pub protocol: Text,
}

/// One mount of a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Mount {
    /// Volume name.
    pub volume: Text,
    /// Path in the container.
    pub path: Text,
    /// Path in the volume; may be empty.
    pub sub_path: Text,
    /// Read-only.
    pub read_only: bool,
    /// `Bidirectional`, `HostToContainer` or empty.
    pub propagation: Text,
}

/// A probe of a container.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HealthProbe {
    /// The probe handler.
    pub action: ProbeAction,
    /// Initial delay in seconds.
    pub delay: i32,
    /// Period in seconds.
    pub period: i32,
    /// Timeout in seconds.
    pub timeout: i32,
    /// Failure threshold: the number of consecutive failures after which the probe has failed.
    pub failures: i32,
}

impl HealthProbe {
    /// Returns the seconds after a container's start for which it may fail.
    pub(crate) fn allowance(&self) -> i64 {
        i64::from(self.delay) + i64::from(self.period) * i64::from(self.failures)
    }
}

/// The handler of a probe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum ProbeAction {
    /// An HTTP GET: path, port (number or name), scheme.
    Http(Text, Text, Text),
    /// A TCP connection: port (number or name).
    Tcp(Text),
    /// A command in the container.
    Exec(List<Text>),
    /// A gRPC health call: port.
    Grpc(i32),
    /// Not known.
    #[default]
    Unknown,
}

/// Security context of a pod or a container; `None` means that a field is not set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Security {
    /// User.
    pub run_as_user: Option<i64>,
    /// Group.
    pub run_as_group: Option<i64>,
    /// Refuse to run as user 0.
    pub run_as_non_root: Option<bool>,
    /// Group of mounted volumes (pods only).
    pub fs_group: Option<i64>,
    /// `fsGroupChangePolicy: OnRootMismatch` (pods only).
    pub skips_matching_root: bool,
    /// Privileged mode (containers only).
    pub privileged: Option<bool>,
    /// `allowPrivilegeEscalation` (containers only).
    pub escalation: Option<bool>,
    /// Read-only root file system (containers only).
    pub read_only_root: Option<bool>,
    /// Capabilities added.
    pub cap_add: List<Text>,
    /// Capabilities dropped.
    pub cap_drop: List<Text>,
    /// Seccomp profile type; may be empty.
    pub seccomp: Text,
}

/// A volume of a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PodVolume {
    /// Name in the pod.
    pub name: Text,
    /// The volume source.
    pub source: VolumeSource,
}

/// The source of a pod's volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum VolumeSource {
    /// A PVC.
    Claim {
        /// Its name.
        name: Text,
        /// Mounted read-only.
        read_only: bool,
    },
    /// A generic ephemeral volume: a PVC created for this pod, named `POD-VOLUME`.
    Ephemeral {
        /// StorageClass; `None` means the default one.
        class: Option<Text>,
        /// Requested size.
        size: Quantity,
    },
    /// A Secret.
    Secret(RefVolume),
    /// A ConfigMap.
    ConfigMap(RefVolume),
    /// Several Secrets and ConfigMaps in one directory.
    Projected(Vec<ProjectedSource>),
    /// A directory that lives as long as the pod.
    EmptyDir {
        /// Size limit; zero if there is none.
        limit: Quantity,
        /// `Memory` or empty.
        medium: Text,
    },
    /// A directory of the node: path and type.
    HostPath(Text, Text),
    /// An NFS export: server and path.
    Nfs(Text, Text),
    /// An inline CSI volume: driver and, if any, the Secret it needs.
    Csi(Text, Option<Text>),
    /// Any other source.
    #[default]
    Other,
}

/// A Secret or ConfigMap as a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RefVolume {
    /// Name of the object.
    pub name: Text,
    /// Whether the object is optional.
    pub optional: bool,
    /// Selected keys and their paths; empty means all.
    pub items: List<(Text, Text)>,
}

/// One source of a projected volume.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ProjectedSource {
    /// A Secret.
    Secret(RefVolume),
    /// A ConfigMap.
    ConfigMap(RefVolume),
}

/// A toleration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Toleration {
    /// Taint key; empty means every key.
    pub key: Text,
    /// `Exists` or `Equal` (the default).
    pub operator: Text,
    /// Value for `Equal`.
    pub value: Text,
    /// Effect; empty means every effect.
    pub effect: Text,
    /// Number of seconds for which a NoExecute taint is tolerated.
    pub seconds: Option<i64>,
}

/// Node affinity, pod affinity and pod anti-affinity.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Affinity {
    /// The node must match one of these terms; empty means no requirement.
    pub node_required: List<NodeTerm>,
    /// Preferred node affinity: weight and term.
    pub node_preferred: List<(i32, NodeTerm)>,
    /// Required pod affinity.
    pub pod_required: List<PodTerm>,
    /// Required pod anti-affinity.
    pub anti_required: List<PodTerm>,
    /// Preferred pod anti-affinity: weight and term.
    pub anti_preferred: List<(i32, PodTerm)>,
}

/// A node selector term. All its requirements must be met.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeTerm {
    /// Requirements on labels.
    pub labels: List<Requirement>,
    /// Requirements on fields (`metadata.name`).
    pub fields: List<Requirement>,
}

/// A pod affinity term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PodTerm {
    /// Pod selector.
    pub selector: Selector,
    /// The node label that defines the topology domain.
    pub topology_key: Text,
    /// Namespaces of those pods; empty means the pod's own.
    pub namespaces: List<Text>,
    /// The requirements of `namespaceSelector`. An empty list selects all namespaces.
    pub namespace_selector: Option<List<Requirement>>,
    /// The labels whose values a selected pod must share with this one.
    pub match_label_keys: List<Text>,
    /// The labels whose values a selected pod must not share with this one.
    pub mismatch_label_keys: List<Text>,
}

/// A spread constraint.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Spread {
    /// Largest difference allowed.
    pub max_skew: i32,
    /// Node label to spread over.
    pub topology_key: Text,
    /// `DoNotSchedule` or `ScheduleAnyway`.
    pub when: Text,
    /// Selects the pods that are counted.
    pub selector: Selector,
    /// The labels whose values a counted pod must share with this one.
    pub match_label_keys: List<Text>,
    /// `minDomains`.
    pub min_domains: Option<usize>,
    /// `nodeAffinityPolicy: Ignore`: the skew includes nodes that the pod's selector and affinity exclude.
    pub ignores_node_affinity: bool,
    /// `nodeTaintsPolicy: Honor`: the skew leaves out nodes with taints that the pod does not tolerate.
    pub honors_taints: bool,
}

/// One requirement of a selector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Requirement {
    /// Label or field.
    pub key: Text,
    /// `In`, `NotIn`, `Exists`, `DoesNotExist`, `Gt` or `Lt`.
    pub operator: Text,
    /// Values.
    pub values: List<Text>,
}

/// As in `zone In a|b`.
impl std::fmt::Display for Requirement {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = format!("{} {} {}", self.key, self.operator, self.values.join("|"));
        f.write_str(text.trim_end())
    }
}

impl Requirement {
    /// Whether a label value (or its absence) meets it.
    pub fn accepts(&self, value: Option<&str>) -> bool {
        let listed = |value: &str| self.values.iter().any(|candidate| **candidate == *value);
        let bound = || {
            self.values
                .first()
                .and_then(|operand| operand.parse::<i64>().ok())
        };
        match &*self.operator {
            "In" => value.is_some_and(listed),
            "NotIn" => !value.is_some_and(listed),
            "Exists" => value.is_some(),
            "DoesNotExist" => value.is_none(),
            "Gt" => value
                .and_then(|v| v.parse::<i64>().ok())
                .zip(bound())
                .is_some_and(|(v, b)| v > b),
            "Lt" => value
                .and_then(|v| v.parse::<i64>().ok())
                .zip(bound())
                .is_some_and(|(v, b)| v < b),
            _ => false,
        }
    }
}

/// A label selector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Selector {
    /// `matchLabels`.
    pub labels: Labels,
    /// `matchExpressions`.
    pub expressions: List<Requirement>,
    /// Whether the selector is set. An absent selector matches nothing; an empty one matches
    /// everything.
    pub present: bool,
}

impl Selector {
    /// Whether it selects these labels.
    pub fn matches(&self, labels: &Labels) -> bool {
        self.present
            && labels.contains(&self.labels)
            && self.expressions.iter().all(|requirement| {
                requirement.accepts(labels.get(&requirement.key).map(|value| &**value))
            })
    }
}
