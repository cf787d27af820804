//! Reads the [`Extras`](crate::domain::Extras) of objects.

use crate::domain::{
    ConfigMapExtras, ConfigObject, DnsPolicy, EndpointSlice, EndpointSliceExtras, ExtraFields,
    Ingress, IngressExtras, Job, JobExtras, Meta, Migration, MigrationAbort, MigrationExtras,
    NetworkPolicy, NetworkPolicyExtras, Node, NodeExtras, Peer, Pod, PodExtras, PolicyPort,
    Quantity, Revision, RevisionExtras, Service, ServiceExtras, StartFailure, Text, Time, Vm,
    VmExtras, VmSize, Vmi, VmiExtras, Volume, VolumeExtras, Workload, WorkloadExtras, WorkloadKind,
};

impl Meta {
    fn extra<T: ExtraFields>(&self) -> Option<&T> {
        self.annotations.extra()
    }
}

impl EndpointSlice {
    /// Whether it has the Service's port of this name. A named `targetPort` that no pod declares is left out.
    pub(crate) fn has_port(&self, name: &str) -> bool {
        let extra = self.meta.extra::<EndpointSliceExtras>();
        extra.is_some_and(|extra| extra.port_names.iter().any(|port| *port == name))
    }
}

impl Pod {
    /// `spec.dnsPolicy`.
    pub(crate) fn dns_policy(&self) -> DnsPolicy {
        let extra = self.meta.extra::<PodExtras>();
        extra.map(|extra| extra.dns_policy).unwrap_or_default()
    }

    /// `spec.dnsConfig.nameservers`.
    pub(crate) fn nameservers(&self) -> &[Text] {
        let extra = self.meta.extra::<PodExtras>();
        extra.map_or(&[], |extra| &extra.nameservers)
    }

    /// The host names of `spec.hostAliases`.
    pub(crate) fn host_aliases(&self) -> &[Text] {
        let extra = self.meta.extra::<PodExtras>();
        extra.map_or(&[], |extra| &extra.host_aliases)
    }

    /// `spec.enableServiceLinks`.
    pub(crate) fn has_service_links(&self) -> bool {
        let extra = self.meta.extra::<PodExtras>();
        extra.is_none_or(|extra| !extra.no_service_links)
    }
}

impl Service {
    /// Whether `spec.externalTrafficPolicy` is `Local`.
    pub(crate) fn has_local_traffic_policy(&self) -> bool {
        let extra = self.meta.extra::<ServiceExtras>();
        extra.is_some_and(|extra| extra.has_local_traffic_policy)
    }

    /// `spec.loadBalancerIP`.
    pub(crate) fn requested_address(&self) -> Option<&str> {
        let extra = self.meta.extra::<ServiceExtras>()?;
        extra.requested_address.as_deref()
    }
}

impl Ingress {
    /// Whether the rule at this position has `pathType: Exact`.
    pub(crate) fn is_exact(&self, rule: usize) -> bool {
        let extra = self.meta.extra::<IngressExtras>();
        extra.is_some_and(|extra| extra.exact_rules.contains(&rule))
    }

    /// Whether the last of its rules is `spec.defaultBackend`.
    pub(crate) fn has_default_backend(&self) -> bool {
        let extra = self.meta.extra::<IngressExtras>();
        extra.is_some_and(|extra| extra.has_default_backend)
    }
}

impl Node {
    /// `status.nodeInfo.bootID`; may be empty.
    pub(crate) fn boot_id(&self) -> &str {
        let extra = self.meta.extra::<NodeExtras>();
        extra.map_or("", |extra| &extra.boot_id)
    }
}

impl Volume {
    /// Whether it has `csi.nodeStageSecretRef` or `csi.nodePublishSecretRef`.
    pub(crate) fn has_mount_secret(&self) -> bool {
        let extra = self.meta.extra::<VolumeExtras>();
        extra.is_some_and(|extra| extra.has_mount_secret)
    }
}

impl ConfigObject {
    /// The Velero resource policy that it holds, as JSON. Known only from dumps.
    pub(crate) fn resource_policy(&self) -> Option<&str> {
        let extra = self.meta.extra::<ConfigMapExtras>()?;
        extra.resource_policy.as_deref()
    }
}

impl Job {
    /// `spec.activeDeadlineSeconds`.
    pub(crate) fn active_deadline_seconds(&self) -> Option<i64> {
        self.meta.extra::<JobExtras>()?.active_deadline_seconds
    }
}

impl Vm {
    /// The memory that its pod requests for the guest, where that is not the guest's memory.
    pub(crate) fn pod_memory(&self) -> Option<Quantity> {
        self.meta.extra::<VmExtras>()?.pod_memory
    }

    /// `spec.instancetype.kind`; empty if it is not set.
    pub(crate) fn instancetype_kind(&self) -> &str {
        let extra = self.meta.extra::<VmExtras>();
        extra.map_or("", |extra| &extra.instancetype_kind)
    }

    /// The name of the ControllerRevision that holds its copy of the instancetype.
    pub(crate) fn instancetype_revision(&self) -> Option<&str> {
        let extra = self.meta.extra::<VmExtras>()?;
        extra.instancetype_revision.as_deref()
    }

    /// `status.startFailure`. KubeVirt keeps it after the VM is halted.
    pub(crate) fn start_failure(&self) -> Option<StartFailure> {
        self.meta.extra::<VmExtras>()?.start_failure
    }

    /// Whether the template sets `domain.memory.guest`.
    pub(crate) fn has_guest_memory(&self) -> bool {
        let extra = self.meta.extra::<VmExtras>();
        extra.is_some_and(|extra| extra.has_guest_memory)
    }
}

impl Vmi {
    /// Whether it has a liveness probe that a paused guest would fail.
    pub(crate) fn probe_forbids_pause(&self) -> bool {
        let extra = self.meta.extra::<VmiExtras>();
        extra.is_some_and(|extra| extra.probe_forbids_pause)
    }

    /// The memory that its pod requests for the guest, without the launcher's overhead.
    pub(crate) fn requested_memory(&self) -> Quantity {
        let extra = self.meta.extra::<VmiExtras>();
        let request = extra.and_then(|extra| extra.pod_memory);
        request.unwrap_or(self.spec.memory)
    }

    /// `status.evacuationNodeName`: the node that an eviction has asked it to leave.
    pub(crate) fn evacuation_node(&self) -> Option<&str> {
        self.meta.extra::<VmiExtras>()?.evacuation_node.as_deref()
    }

    /// The UID of the migration that `migration` describes.
    pub(crate) fn migration_uid(&self) -> Option<&str> {
        self.meta.extra::<VmiExtras>()?.migration_uid.as_deref()
    }

    /// How far an abort of its running or last migration has come.
    pub(crate) fn migration_abort(&self) -> Option<MigrationAbort> {
        self.meta.extra::<VmiExtras>()?.abort
    }
}

impl Migration {
    /// How far an abort has come, as its own `migrationState` reports it.
    pub(crate) fn abort(&self) -> Option<MigrationAbort> {
        self.meta.extra::<MigrationExtras>()?.abort
    }
}

impl Revision {
    /// The size of the instancetype that it holds.
    pub(crate) fn instancetype_size(&self) -> Option<VmSize> {
        let extra = self.meta.extra::<RevisionExtras>()?;
        extra.instancetype_size.as_deref().copied()
    }
}

/// The field manager that last wrote a field, as `managedFields` has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FieldWriter<'a> {
    /// `spec.replicas` or `spec.template`.
    pub field: &'static str,
    /// Name of the field manager.
    pub manager: &'a str,
    /// Time of the write. Writes to the scale subresource have none.
    pub at: Option<Time>,
}

impl Workload {
    /// Whether deleting this StatefulSet deletes its PVCs.
    pub(crate) fn deletes_pvcs(&self) -> bool {
        let extra = self.meta.extra::<WorkloadExtras>();
        extra.is_some_and(|extra| extra.deletes_pvcs)
    }

    /// The number of pods that a rollout stops before any new one is ready.
    pub(crate) fn stopped_first(&self) -> i32 {
        match self.kind {
            _ if self.strategy == "Recreate" => self.desired,
            WorkloadKind::Deployment => self
                .meta
                .extra::<WorkloadExtras>()
                .map_or(0, |extra| extra.max_unavailable),
            _ => 1,
        }
    }

    /// The ordinals of a StatefulSet's pods at a number of replicas.
    pub(crate) fn ordinals(&self, replicas: i32) -> std::ops::Range<i32> {
        let extra = self.meta.extra::<WorkloadExtras>();
        let start = extra.map_or(0, |extra| extra.first_ordinal);
        start..start.saturating_add(replicas)
    }

    /// Returns the last writers of `spec.replicas` and `spec.template`. Not recorded for
    /// ReplicaSets.
    pub(crate) fn writers(&self) -> impl Iterator<Item = FieldWriter<'_>> {
        let extra = self.meta.extra::<WorkloadExtras>();
        let writes = extra.into_iter().flat_map(|extra| {
            [
                ("spec.replicas", &extra.replicas_write),
                ("spec.template", &extra.template_write),
            ]
        });
        writes.filter_map(|(field, write)| {
            let write = write.as_ref()?;
            Some(FieldWriter {
                field,
                manager: &write.manager,
                at: write.at.time(),
            })
        })
    }
}

/// One entry of a NetworkPolicy's `ingress` or `egress`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PolicyRule<'a> {
    /// Whether it is an ingress rule rather than an egress rule.
    pub inbound: bool,
    /// Allowed peers; empty means all.
    pub peers: &'a [Peer],
    /// Allowed ports; empty means all.
    pub ports: &'a [PolicyPort],
}

impl NetworkPolicy {
    /// Its ingress rules, then its egress rules.
    pub(crate) fn rules(&self) -> Vec<PolicyRule<'_>> {
        let mut rest = self.peers.as_slice();
        let extra = self.meta.extra::<NetworkPolicyExtras>();
        let stored = extra.into_iter().flat_map(|extra| &extra.rules);
        let rules = stored.filter_map(|rule| {
            let peers;
            (peers, rest) = rest.split_at_checked(rule.peer_count)?;
            Some(PolicyRule {
                inbound: rule.inbound,
                peers,
                ports: &rule.ports,
            })
        });
        rules.collect()
    }
}
