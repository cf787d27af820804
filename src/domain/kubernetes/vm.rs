//! KubeVirt VMs, VMIs, migrations and DataVolumes.

use crate::domain::{
    Affinity, Condition, Conditions, HasMeta, Labels, List, Meta, Moment, Quantity, Text, Time,
    Toleration, short_modes,
};

/// A VirtualMachine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Vm {
    /// Object metadata.
    pub meta: Meta,
    /// `Always`, `Halted`, `RerunOnFailure`, `Manual` or `Once`.
    pub run_strategy: Text,
    /// Printable status, such as `Running` or `ErrorUnschedulable`.
    pub status: Text,
    /// Ready.
    pub ready: bool,
    /// Template.
    pub spec: VmSpec,
    /// Conditions.
    pub conditions: List<Condition>,
    /// Names of its DataVolume templates.
    pub data_volumes: Vec<Text>,
    /// Instance type and preference; may be empty.
    pub instance_type: (Text, Text),
    /// Pending state change requests, such as a start or a stop.
    pub pending: Vec<Text>,
    /// `spec.instancetype.kind`; may be empty.
    pub instancetype_kind: Text,
    /// The ControllerRevision that holds its copy of the instancetype.
    pub instancetype_revision: Option<Text>,
    /// The memory that its pod requests for the guest, where that is not the guest's memory.
    pub pod_memory: Option<Quantity>,
    /// The affinity in its template.
    pub affinity: Affinity,
    /// The tolerations in its template.
    pub tolerations: List<Toleration>,
    /// The resource that its pod requests for each host device and GPU.
    pub device_resources: Vec<Text>,
    /// Whether the template sets `domain.memory.guest`.
    pub has_guest_memory: bool,
    /// `status.startFailure`. KubeVirt keeps it after the VM is halted.
    pub start_failure: Option<StartFailure>,
}

impl HasMeta for Vm {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Vm {
    /// Whether the VM is running, intentionally stopped or paused, or in transition, and KubeVirt
    /// reports no failure to create or start its VMI.
    pub fn is_in_order(&self) -> bool {
        let conditions = self.conditions.as_slice();
        let is_normal = match &*self.status {
            // During a restart, the request to start is pending.
            "Stopped" => &*self.run_strategy != "Always" || !self.pending.is_empty(),
            "Paused" => !has_io_error(conditions),
            "Stopping" | "Terminating" | "Provisioning" | "WaitingForReceiver" => true,
            "" | "Running" | "Starting" | "Migrating" => !conditions.fails("Synchronized"),
            _ => false,
        };
        is_normal && !conditions.holds("Failure")
    }

    /// Returns when the VM got into its state, if that is one that often passes by itself: between
    /// two VMIs, before a volume is bound, or until virt-handler tries again.
    pub(crate) fn waiting_since(&self) -> Option<Time> {
        let conditions = self.conditions.as_slice();
        let may_pass = match &*self.status {
            "Stopped" | "Starting" | "Running" | "Migrating" | "WaitingForVolumeBinding" => true,
            "ErrorUnschedulable" => conditions
                .condition("PodScheduled")
                .is_some_and(|scheduled| scheduled.message.contains("unbound immediate")),
            _ => false,
        };
        let changes = conditions
            .iter()
            .filter(|condition| matches!(&*condition.kind, "Ready" | "Synchronized"))
            .map(|condition| condition.since);
        let since = changes.fold(self.meta.created, Ord::max).time();
        if may_pass && !conditions.holds("Failure") {
            since
        } else {
            None
        }
    }

    /// Whether its VMI has failed and no other has taken its place. KubeVirt prints `Stopped`.
    pub(crate) fn has_crashed(&self, vmi: Option<&Vmi>) -> bool {
        let has_failed = |vmi: &Vmi| vmi.phase == "Failed" && vmi.meta.deleting.is_none();
        self.status == "Stopped" && self.run_strategy != "Halted" && vmi.is_some_and(has_failed)
    }

    /// Returns the conditions that indicate a problem and have a message.
    pub fn complaints(&self) -> impl Iterator<Item = &Condition> {
        problem_conditions(&self.conditions)
    }

    /// Returns the `RestartRequired` condition while it holds: the VMI still has the old spec.
    pub(crate) fn restart_required(&self) -> Option<&Condition> {
        let conditions = self.conditions.as_slice();
        if conditions.holds("RestartRequired") {
            conditions.condition("RestartRequired")
        } else {
            None
        }
    }
}

/// The VMIs of a VM that ended in a row before they ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StartFailure {
    /// `consecutiveFailCount`.
    pub count: u32,
    /// `retryAfterTimestamp`.
    pub retry_after: Moment,
}

/// Returns the conditions that indicate a problem and have a message. Not being migratable does not
/// count, because the VM still runs.
fn problem_conditions(conditions: &[Condition]) -> impl Iterator<Item = &Condition> {
    conditions
        .iter()
        .filter(|condition| condition.is_bad() && !condition.message.is_empty())
        .filter(|condition| !matches!(&*condition.kind, "LiveMigratable" | "StorageLiveMigratable"))
}

/// Whether QEMU has paused the guest, because a disk could not be read or written.
fn has_io_error(conditions: &[Condition]) -> bool {
    let paused = conditions.condition("Paused");
    paused.is_some_and(|paused| paused.reason == "PausedIOError")
}

/// The sign that a guest has stopped working. KubeVirt still reports it as running and ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hang {
    /// Its serial log ends with a kernel panic.
    Panic,
    /// Its agent is connected, and does not answer.
    SilentAgent,
}

/// The hardware and placement of a VM.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VmSpec {
    /// Cores per socket, sockets, and threads per core; zero if not set. Without any of them, the
    /// sockets follow from the CPU limit or request.
    pub topology: (u32, u32, u32),
    /// Guest memory.
    pub memory: Quantity,
    /// CPU model; may be empty.
    pub cpu_model: Text,
    /// QEMU's machine type; may be empty.
    pub machine_type: Text,
    /// Whether `terminationGracePeriodSeconds` is 0.
    pub has_no_grace_period: bool,
    /// Whether the feature ACPI is switched off.
    pub has_no_acpi: bool,
    /// Disks and their sources.
    pub disks: Vec<Disk>,
    /// Interfaces: name and binding (`masquerade`, `bridge`, …), and its network (`pod` or a NAD).
    pub interfaces: Vec<Interface>,
    /// Host devices and GPUs by name.
    pub host_devices: Vec<Text>,
    /// Node selector.
    pub node_selector: Labels,
    /// `LiveMigrate`, `None`, …; may be empty.
    pub eviction: Text,
    /// Extra labels (`vm.kubevirt.io/os` …) of the template.
    pub labels: Labels,
}

impl VmSpec {
    /// Returns the names of the PVCs behind its disks.
    pub(crate) fn claims(&self) -> impl Iterator<Item = &Text> {
        self.disks.iter().filter_map(|disk| disk.source.claim())
    }

    /// Virtual CPUs, at least 1.
    pub fn vcpus(&self) -> u32 {
        let (cores, sockets, threads) = self.topology;
        cores.max(1) * sockets.max(1) * threads.max(1)
    }
}

/// The vCPUs and the memory that a guest sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VmSize {
    /// Number of vCPUs.
    pub vcpus: u32,
    /// Guest memory.
    pub memory: Quantity,
}

impl VmSize {
    /// Reads the size from an instancetype object.
    pub(crate) fn of_instancetype(object: &serde_json::Value) -> Option<Self> {
        let spec = &object["spec"];
        let memory = &spec["memory"]["guest"];
        Some(Self {
            vcpus: u32::try_from(spec["cpu"]["guest"].as_u64()?).ok()?,
            memory: match memory.as_i64() {
                Some(bytes) => Quantity::whole(bytes),
                None => memory.as_str()?.parse().ok()?,
            },
        })
    }
}

/// A disk of a VM.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disk {
    /// Name within the VM.
    pub name: Text,
    /// The volume source.
    pub source: DiskSource,
}

/// The volume source of a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum DiskSource {
    /// A PVC.
    Claim(Text),
    /// A DataVolume. Its PVC has the same name.
    DataVolume(Text),
    /// A container disk image. Writes are not persisted.
    Container(Text),
    /// A file on the node.
    Host(Text),
    /// Cloud-init, with its Secret if it references one.
    CloudInit(Option<Text>),
    /// Anything else, by its field name.
    Kind(Text),
    /// Not specified.
    #[default]
    Unknown,
}

impl DiskSource {
    /// Returns the name of the backing PVC.
    pub const fn claim(&self) -> Option<&Text> {
        match self {
            Self::Claim(name) | Self::DataVolume(name) => Some(name),
            _ => None,
        }
    }
}

/// A network interface of a VM.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    /// Name.
    pub name: Text,
    /// `masquerade`, `bridge`, `sriov`, …
    pub binding: Text,
    /// `pod`, or the NetworkAttachmentDefinition.
    pub network: Text,
}

/// A VirtualMachineInstance.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Vmi {
    /// Object metadata.
    pub meta: Meta,
    /// Phase (`Running`, `Scheduling`, …).
    pub phase: Text,
    /// Node; may be empty.
    pub node: Text,
    /// Hardware and placement.
    pub spec: VmSpec,
    /// Conditions.
    pub conditions: List<Condition>,
    /// Addresses.
    pub addresses: Vec<Text>,
    /// Guest operating system as reported by the guest agent; may be empty.
    pub guest_os: Text,
    /// Current number of vCPUs, if reported.
    pub vcpus: Option<u32>,
    /// Current guest memory, if reported.
    pub memory: Option<Quantity>,
    /// Name and access modes of the PVCs of its disks, as the VMI reports them.
    pub claims: Vec<(Text, Vec<Text>)>,
    /// Running or last migration.
    pub migration: Option<MigrationState>,
    /// When it reached `Running`.
    pub running_since: Option<Time>,
    /// UIDs of its launcher pods.
    pub pods: Vec<Text>,
    /// The memory that its pod requests for the guest, without the launcher's overhead.
    pub requested_memory: Quantity,
    /// Whether it has a liveness probe that a paused guest would fail.
    pub probe_forbids_pause: bool,
    /// The node that an eviction has asked it to leave.
    pub evacuation_node: Option<Text>,
}

impl HasMeta for Vmi {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Vmi {
    /// Whether its phase is final, so that no guest runs.
    pub(crate) fn has_ended(&self) -> bool {
        matches!(&*self.phase, "Succeeded" | "Failed")
    }

    /// The state of its running or last migration, if that migration has this UID.
    pub(crate) fn migration_with_uid(&self, uid: &str) -> Option<&MigrationState> {
        self.migration
            .as_ref()
            .filter(|state| state.uid.as_deref() == Some(uid))
    }

    /// Whether its guest is paused.
    pub(crate) fn is_paused(&self) -> bool {
        self.conditions.as_slice().holds("Paused")
    }

    /// Whether its guest is paused because of a disk error.
    pub(crate) fn has_io_error(&self) -> bool {
        self.is_paused() && has_io_error(&self.conditions)
    }

    /// Whether its guest agent is connected. That stays so while the guest is paused, or hangs.
    pub(crate) fn has_agent(&self) -> bool {
        self.conditions.as_slice().holds("AgentConnected")
    }

    /// Returns the current size, including hot-plugged CPUs and memory.
    pub(crate) fn size(&self) -> Option<VmSize> {
        let memory = self.memory.unwrap_or(self.spec.memory);
        let vcpus = self.vcpus.unwrap_or_else(|| self.spec.vcpus());
        (!memory.is_zero()).then_some(VmSize { vcpus, memory })
    }

    /// Returns the conditions that indicate a problem and have a message.
    pub fn complaints(&self) -> impl Iterator<Item = &Condition> {
        problem_conditions(&self.conditions)
    }

    /// Returns every reason why the VMI cannot be live-migrated; empty if it can be. The
    /// `LiveMigratable` condition reports only the first reason, so the others are derived from the
    /// spec.
    pub fn immobile(&self) -> Vec<String> {
        let conditions = self.conditions.as_slice();
        if !conditions.fails("LiveMigratable") {
            return Vec::new();
        }
        let reported =
            conditions
                .condition("LiveMigratable")
                .map_or_else(String::new, |condition| {
                    if condition.message.is_empty() {
                        condition.reason.to_string()
                    } else {
                        condition.message.to_string()
                    }
                });
        let claims = self
            .claims
            .iter()
            .filter(|(_, modes)| !modes.iter().any(|mode| &**mode == "ReadWriteMany"))
            .map(|(name, modes)| {
                (
                    name,
                    format!("PVC {name} is {}, not RWX", short_modes(modes)),
                )
            });
        let disks = self
            .spec
            .disks
            .iter()
            .filter_map(|disk| match &disk.source {
                DiskSource::Host(path) => Some((
                    &disk.name,
                    format!("disk {} is the host file {path}", disk.name),
                )),
                _ => None,
            });
        let devices = self
            .spec
            .host_devices
            .iter()
            .map(|name| (name, format!("it uses the host device {name}")));
        let interfaces = self
            .spec
            .interfaces
            .iter()
            .filter(|interface| &*interface.binding == "bridge" && &*interface.network == "pod")
            .map(|interface| {
                let reason = format!(
                    "interface {} uses bridge binding on the pod network",
                    interface.name
                );
                (&interface.name, reason)
            });
        let more: Vec<String> = claims
            .chain(disks)
            .chain(devices)
            .chain(interfaces)
            .filter(|(name, _)| !reported.contains(&***name))
            .map(|(_, reason)| reason)
            .collect();
        std::iter::once(reported).chain(more).collect()
    }
}

/// Progress of a migration as the instance reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MigrationState {
    /// Source node.
    pub source: Text,
    /// Target node.
    pub target: Text,
    /// Start time.
    pub started: Option<Time>,
    /// End time.
    pub finished: Option<Time>,
    /// Whether it completed.
    pub completed: bool,
    /// Whether it failed.
    pub failed: bool,
    /// Failure reason; may be empty.
    pub failure: Text,
    /// `PreCopy`, `PostCopy`, …; may be empty.
    pub mode: Text,
    /// The UID of the migration that this describes.
    pub uid: Option<Text>,
    /// Whether someone asked to abort it.
    pub is_abort_requested: bool,
    /// How far an abort has come.
    pub abort_status: Option<AbortStatus>,
}

/// A VirtualMachineInstanceMigration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Migration {
    /// Object metadata.
    pub meta: Meta,
    /// Name of the VMI.
    pub vmi: Text,
    /// Phase.
    pub phase: Text,
    /// Conditions.
    pub conditions: List<Condition>,
    /// State, where reported.
    pub state: Option<MigrationState>,
}

impl HasMeta for Migration {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Migration {
    /// Whether its phase is final.
    pub(crate) fn has_ended(&self) -> bool {
        matches!(&*self.phase, "Succeeded" | "Failed")
    }

    /// Whether someone asked to cancel it, which is done by deleting it. An abort status alone
    /// does not show that, because KubeVirt also aborts a migration that takes too long.
    pub(crate) fn is_cancelled(&self) -> bool {
        let conditions = self.conditions.as_slice();
        conditions.holds("migrationAbortRequested")
            || self
                .state
                .as_ref()
                .is_some_and(|state| state.is_abort_requested)
    }

    /// Returns its state. Older versions of KubeVirt keep it only in the VMI, until the next
    /// migration.
    pub(crate) fn state_with<'a>(&'a self, vmi: Option<&'a Vmi>) -> Option<&'a MigrationState> {
        let reported = vmi.and_then(|vmi| vmi.migration_with_uid(&self.meta.uid));
        reported.or(self.state.as_ref())
    }

    /// `failureReason`, from its own state or else from that of its VMI.
    pub(crate) fn failure_reason<'a>(&'a self, vmi: Option<&'a Vmi>) -> Option<&'a str> {
        let states = self.state.iter().chain(self.state_with(vmi));
        states
            .map(|state| &*state.failure)
            .find(|reason| !reason.is_empty())
    }
}

/// `migrationState.abortStatus`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AbortStatus {
    /// The abort is under way.
    Aborting,
    /// The migration was aborted.
    Succeeded,
    /// The migration could not be aborted.
    Failed,
}

/// A CDI DataVolume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DataVolume {
    /// Object metadata.
    pub meta: Meta,
    /// Phase (`ImportInProgress`, `Succeeded`, …).
    pub phase: Text,
    /// Progress as printed (`45.30%`); may be `N/A` or empty.
    pub progress: Text,
    /// Import source, such as `registry docker://quay.io/…`.
    pub source: Text,
    /// StorageClass; `None` means the default one.
    pub class: Option<Text>,
    /// Requested size.
    pub size: Quantity,
    /// The PVC that it populates; its own name if the status names none.
    pub claim: Text,
    /// Restarts of the importer.
    pub restarts: i64,
    /// Conditions (`Bound`, `Running`, `Ready`).
    pub conditions: List<Condition>,
}

impl HasMeta for DataVolume {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{ConditionData, ConditionStatus};

    #[test]
    fn each_migration_blocker_is_reported_once() {
        let data = ConditionData {
            kind: "LiveMigratable".into(),
            status: ConditionStatus::False,
            reason: "DisksNotLiveMigratable".into(),
            message: "cannot migrate VMI: PVC root is not shared".into(),
        };
        let condition = Condition {
            said: data.into(),
            ..Condition::default()
        };
        let mut vmi = Vmi {
            conditions: vec![condition].into(),
            claims: vec![
                ("root".into(), vec!["ReadWriteOnce".into()]),
                ("data".into(), vec!["ReadWriteOnce".into()]),
                ("films".into(), vec!["ReadWriteMany".into()]),
            ],
            ..Vmi::default()
        };
        vmi.spec.host_devices = vec!["gpu".into()];
        assert_eq!(
            vmi.immobile(),
            [
                "cannot migrate VMI: PVC root is not shared",
                "PVC data is RWO, not RWX",
                "it uses the host device gpu"
            ]
        );
        vmi.conditions = Vec::new().into();
        assert!(vmi.immobile().is_empty());
    }
}
