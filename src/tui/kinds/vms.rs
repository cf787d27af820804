//! KubeVirt VMs, with their instances, disks and migrations.

use super::columns::{age, labels, name, namespace, object_ref};
use crate::{
    domain::{
        CompactSort, Condition, ConditionStatus, Conditions, DataVolume, DiskSource, Key,
        Migration, MigrationState, ObjectRef, Quantity, Vm, VmSize, VmSpec, Vmi, counted,
    },
    insight::{capacity::Level, diagnosis::causes, incidents::Incident, vm_fate::is_pinned},
    inventory::Inventory,
    text::{self, bytes},
    tui::{
        detail::{builder::Lines, line::DetailLine},
        table::{
            data::TableData,
            spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
        },
    },
};

fn running<'a>(source: &TableData<'a>, vm: &Vm) -> Option<&'a Vmi> {
    let vmi = source.inventory.vmis.get(&vm.meta.key).map(|vmi| &**vmi);
    vmi.filter(|vmi| !vmi.has_ended())
}

/// The status of a VM as the lists show it.
pub(crate) struct VmStatus<'a> {
    pub word: &'a str,
    pub level: Level,
    /// The level of its row. A running VM that is not migratable is a warning.
    pub row_level: Level,
}

impl<'a> VmStatus<'a> {
    /// KubeVirt prints `Stopped` for a guest that has crashed, and `Running` for one that hangs.
    pub(crate) fn of(inventory: &Inventory, incidents: &[Incident], vm: &'a Vm) -> Self {
        let vmi = inventory.vmis.get(&vm.meta.key).map(|vmi| &**vmi);
        let (word, level) = match hang_of(incidents, vm) {
            _ if vm.has_crashed(vmi) => ("Crashed", Level::Critical),
            Some(word) if vm.status == "Running" => (word, Level::Critical),
            _ => (&*vm.status, status_level(vm)),
        };
        let is_immobile = vmi.is_some_and(|vmi| vmi.conditions.as_slice().fails("LiveMigratable"));
        let row_level = match level {
            Level::Ok if is_immobile && vm.status == "Running" => Level::Warning,
            level => level,
        };
        Self {
            word,
            level,
            row_level,
        }
    }
}

/// Returns the word for a guest that an incident finds hanging.
fn hang_of(incidents: &[Incident], vm: &Vm) -> Option<&'static str> {
    let mut own = incidents
        .iter()
        .filter(|incident| incident.root.key == vm.meta.key);
    own.find_map(|incident| match &*incident.cause {
        causes::GUEST_PANICKED => Some("Panicked"),
        causes::GUEST_HUNG => Some("Hung"),
        _ => None,
    })
}

/// Returns the level for the status and the conditions that KubeVirt reports.
fn status_level(vm: &Vm) -> Level {
    match &*vm.status {
        _ if vm.conditions.as_slice().holds("Failure") => Level::Critical,
        "Stopped" => Level::Off,
        "" | "Running" | "Starting" | "Stopping" | "Migrating" | "Provisioning"
        | "WaitingForReceiver" => {
            if vm.is_in_order() && vm.restart_required().is_none() {
                Level::Ok
            } else {
                Level::Warning
            }
        }
        "Paused" if vm.is_in_order() => Level::Warning,
        "WaitingForVolumeBinding" | "Terminating" => Level::Warning,
        _ => Level::Critical,
    }
}

/// Returns `yes` or `no` for a condition of the VMI, or `-` if the condition is absent.
fn condition_label(
    vmi: Option<&Vmi>,
    kind: &str,
    yes: &'static str,
    no: &'static str,
) -> &'static str {
    let condition = vmi.and_then(|vmi| vmi.conditions.as_slice().condition(kind));
    match condition.map(|condition| condition.status) {
        Some(ConditionStatus::True) => yes,
        Some(_) => no,
        None => "-",
    }
}

pub(super) static VMS: TableSpec<Vm> = TableSpec {
    fields: &[
        namespace().rank(2).reported(),
        name().reported(),
        ColumnSpec::<Vm>::new("STATUS", |source, vm| {
            let status = VmStatus::of(source.inventory, source.incidents, vm);
            let restart = vm.restart_required().map_or("", |_| ", restart required");
            Cell::text(format!("{}{restart}", status.word)).level(status.level)
        })
        .between(8, 36)
        .essential(32)
        .detail("status")
        .reported(),
        ColumnSpec::<Vm>::new("NODE", |source, vm| {
            Cell::text(running(source, vm).map_or("-", |vmi| &vmi.node))
        })
        .middle()
        .between(8, 40)
        .essential(16)
        .reported(),
        ColumnSpec::<Vm>::number("CPU", |source, vm| {
            let size = source.inventory.vm_size(vm);
            size.map_or_else(Cell::no_number, |size| Cell::count(i64::from(size.vcpus)))
        })
        .reported(),
        ColumnSpec::<Vm>::number("MEM", |source, vm| {
            let size = source.inventory.vm_size(vm);
            size.map_or_else(Cell::no_number, |size| {
                Cell::number(
                    bytes(size.memory.value().unsigned_abs()),
                    size.memory.as_f64(),
                )
            })
        })
        .reported(),
        ColumnSpec::<Vm>::new("MIGRATABLE", |source, vm| {
            let vmi = running(source, vm);
            let is_pinned = vmi.is_some_and(|vmi| is_pinned(source.inventory, vmi));
            let word = condition_label(
                vmi,
                "LiveMigratable",
                if is_pinned { "pinned" } else { "yes" },
                "no",
            );
            Cell::text(word).level(if is_pinned || word == "no" {
                Level::Warning
            } else {
                Level::Ok
            })
        })
        .between(8, 8)
        .rank(1)
        .reported(),
        ColumnSpec::<Vm>::new("AGENT", |source, vm| {
            // it stays connected while its guest hangs
            let connected = hang_of(source.incidents, vm).map_or("●", |_| "✖");
            Cell::text(condition_label(
                running(source, vm),
                "AgentConnected",
                connected,
                "✖",
            ))
        })
        .between(5, 5)
        .rank(2),
        ColumnSpec::<Vm>::new("ADDRESS", |source, vm| {
            let addresses = running(source, vm).map(|vmi| &vmi.addresses);
            Cell::text(
                addresses
                    .and_then(|all| all.first())
                    .map_or("-", |address| address),
            )
        })
        .between(15, 40)
        .rank(3),
        age().rank(4),
        ColumnSpec::<Vm>::new("OS", |source, vm| {
            Cell::text(running(source, vm).map_or("", |vmi| &vmi.guest_os))
        })
        .between(12, 44)
        .rank(5),
        ColumnSpec::<Vm>::new("STRATEGY", |_, vm| Cell::text(&*vm.run_strategy))
            .between(8, 16)
            .rank(6),
        ColumnSpec::<Vm>::new("MIGRATION BLOCKER", |source, vm| {
            let vmi = running(source, vm);
            let condition = vmi.and_then(|vmi| {
                let all = vmi.conditions.as_slice();
                all.condition("LiveMigratable")
                    .filter(|condition| condition.status != ConditionStatus::True)
            });
            Cell::text(condition.map_or("", |condition| &condition.message))
        })
        .between(24, 160)
        .rank(6)
        .reported(),
        labels(),
    ],
    each: |source, _, row| source.inventory.vms.iter().for_each(row),
    level: |source, vm| VmStatus::of(source.inventory, source.incidents, vm).row_level,
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors::of_object(|vm| object_ref("VirtualMachine", vm)),
};

/// Maximum number of past migrations to list.
const MAX_MIGRATIONS: usize = 5;

impl Lines<'_> {
    /// Adds the details of a `VirtualMachineInstance`.
    pub(crate) fn vmi(&mut self, vmi: &Vmi) {
        let namespace = vmi.meta.namespace().clone();
        self.head("Status");
        self.field("phase", &*vmi.phase);
        self.size(vmi.size(), &vmi.spec, Some(vmi));
        self.running(vmi);
        self.disks(&namespace, &vmi.spec);
        self.migrations(vmi);
        self.conditions(&vmi.conditions);
    }

    /// Adds the details of a `VirtualMachine`, running or not.
    pub(crate) fn vm(&mut self, vm: &Vm) {
        let namespace = vm.meta.namespace().clone();
        let vmi = self.inventory.vmis.get(&vm.meta.key).cloned();
        self.head("Status");
        self.columns(&VMS, vm);
        if let Some(condition) = vm.restart_required() {
            self.note(&*condition.message, Level::Warning);
        }
        if let Some(failure) = vm.start_failure {
            let count = counted(failure.count, "start");
            self.field_at("failed", format!("{count} in a row"), Level::Warning);
        }
        self.field("strategy", strategy(&vm.run_strategy));
        self.field_at("requested", vm.pending.join(", "), Level::Warning);
        let (kind, preference) = &vm.instance_type;
        self.field("type", format!("{kind} {preference}").trim());
        self.size(self.inventory.vm_size(vm), &vm.spec, vmi.as_deref());
        if let Some(vmi) = &vmi {
            self.running(vmi);
        }
        self.disks(&namespace, &vm.spec);
        let mut conditions: Vec<Condition> = Vec::new();
        if let Some(vmi) = &vmi {
            self.migrations(vmi);
            conditions.extend(vmi.conditions.iter().cloned());
        }
        // The VM has copies of its VMI's conditions, and some of its own.
        for own in &vm.conditions {
            if conditions.as_slice().condition(&own.kind).is_none() {
                conditions.push(own.clone());
            }
        }
        self.conditions(&conditions);
    }

    /// Adds the details of a `VirtualMachineInstanceMigration`.
    pub(crate) fn migration(&mut self, migration: &Migration) {
        let inventory = self.inventory;
        let namespace = migration.meta.namespace();
        let vmi = inventory.vmis.find(namespace, &migration.vmi);
        let vmi = vmi.map(|vmi| &**vmi);
        self.head("Status");
        let (outcome, level) = outcome(migration, vmi);
        self.field_at("phase", outcome, level);
        if let Some(state) = migration.state_with(vmi) {
            self.link("source", "Node", "", &state.source);
            self.link("target", "Node", "", &state.target);
        }
        self.conditions(&migration.conditions);
    }

    pub(super) fn data_volume(&mut self, volume: &DataVolume) {
        self.head("Status");
        self.field(
            "phase",
            format!("{} {}", volume.phase, volume.progress).trim(),
        );
        self.field("source", &*volume.source);
        self.link(
            "PVC",
            "PersistentVolumeClaim",
            volume.meta.namespace(),
            &volume.claim,
        );
        self.conditions(&volume.conditions);
    }

    /// Adds the CPUs and memory that the guest sees, and the memory request of the launcher pod.
    fn size(&mut self, size: Option<VmSize>, spec: &VmSpec, vmi: Option<&Vmi>) {
        let Some(VmSize { vcpus, memory }) = size else {
            return self.field("size", "unknown");
        };
        let (cores, sockets, threads) = vmi.map_or(spec, |vmi| &vmi.spec).topology;
        let topology = match (cores.max(1), sockets.max(1), threads.max(1)) {
            (_, 1, 1) => String::new(),
            (cores, sockets, threads) => {
                format!(" ({sockets} sockets × {cores} cores × {threads} threads)")
            }
        };
        self.field("cpu", format!("{vcpus} vCPU{topology}"));
        let size = |quantity: Quantity| bytes(quantity.value().unsigned_abs());
        let request = vmi
            .and_then(|vmi| self.inventory.launchers(vmi).next())
            .map(|pod| pod.request("memory"))
            .filter(|request| !request.is_zero());
        let pod_request = request.map_or_else(String::new, |request| {
            format!(", its pod requests {}", size(request))
        });
        self.field(
            "memory",
            format!("{} in the guest{pod_request}", size(memory)),
        );
    }

    fn running(&mut self, vmi: &Vmi) {
        self.link("node", "Node", "", &vmi.node);
        if let Some(since) = vmi.running_since {
            self.field("uptime", text::age(Some(since), self.now));
        }
        let agent = vmi.conditions.as_slice().condition("AgentConnected");
        match agent.map(|condition| condition.status) {
            Some(ConditionStatus::True) => self.field("agent", "connected"),
            _ => self.field_at(
                "agent",
                "not connected: guest OS and addresses are unknown",
                Level::Warning,
            ),
        }
        self.field("guest", &*vmi.guest_os);
        self.field("addresses", vmi.addresses.join("  "));
        for interface in &vmi.spec.interfaces {
            self.field(
                &format!("nic {}", interface.name),
                format!("{} on {}", interface.binding, interface.network),
            );
        }
        self.field("devices", vmi.spec.host_devices.join("  "));
        let launchers = self.inventory.launchers(vmi);
        let launchers: Vec<Key> = launchers.map(|pod| pod.meta.key.clone()).collect();
        for key in launchers {
            self.link("launcher", "Pod", &key.namespace, &key.name);
        }
    }

    /// Adds the disks: the PVC of each with its StorageClass and access modes, and the `DataVolume`
    /// that populates it.
    fn disks(&mut self, namespace: &str, spec: &VmSpec) {
        self.head(format!("Disks · {}", spec.disks.len()));
        for disk in &spec.disks {
            let Some(name) = disk.source.claim() else {
                self.field(&disk.name, describe_disk(&disk.source));
                continue;
            };
            self.link(&disk.name, "PersistentVolumeClaim", namespace, name);
            let key = Key::new(namespace, name);
            if let Some(claim) = self.inventory.claims.get(&key) {
                let class = claim
                    .class_name()
                    .map_or("(default StorageClass)", |name| name);
                let summary = format!(
                    "{} {class} {}",
                    bytes(claim.capacity.max(claim.requested).value().unsigned_abs()),
                    claim.short_modes()
                );
                self.note(summary, Level::Ok);
            }
            if let Some(volume) = self.inventory.data_volumes.get(&key)
                && &*volume.phase != "Succeeded"
            {
                let state = format!("{} {}", volume.phase, volume.progress);
                let object = ObjectRef::new("DataVolume", namespace, name);
                self.out.push(DetailLine::Link(
                    "filled by".into(),
                    object,
                    state,
                    Level::Warning,
                ));
            }
        }
    }

    /// Adds whether the VM is migratable, and its current and past migrations.
    fn migrations(&mut self, vmi: &Vmi) {
        self.head("Migration");
        let reasons = vmi.immobile();
        let migratable = vmi.conditions.as_slice().holds("LiveMigratable");
        match (migratable, reasons.is_empty()) {
            (true, _) => self.field("migratable", "yes"),
            (false, true) => self.field("migratable", "unknown"),
            (false, false) => self.field_at("migratable", "no", Level::Warning),
        }
        for reason in reasons {
            self.note(reason, Level::Warning);
        }
        if let Some(node) = &vmi.evacuation_node {
            self.field_at("evicted", format!("has to leave {node}"), Level::Warning);
        }
        if let Some(state) = &vmi.migration {
            let (summary, level) = if state.is_abort_requested && state.failed {
                ("cancelled".to_owned(), Level::Off)
            } else {
                self.describe_migration(state)
            };
            self.field_at("latest", summary, level);
        }
        let namespace = vmi.meta.namespace();
        let mut migrations: Vec<&std::sync::Arc<Migration>> = self
            .inventory
            .migrations
            .in_namespace(namespace)
            .filter(|migration| migration.vmi == *vmi.meta.name())
            .collect();
        migrations
            .compact_sort_by_key(|migration| std::cmp::Reverse(migration.meta.created.time()));
        for migration in migrations.into_iter().take(MAX_MIGRATIONS) {
            let (outcome, level) = outcome(migration, Some(vmi));
            self.out.push(DetailLine::Link(
                format!(
                    "{:>4} ago",
                    text::age(migration.meta.created.time(), self.now)
                ),
                ObjectRef::new(
                    "VirtualMachineInstanceMigration",
                    namespace,
                    migration.meta.name(),
                ),
                outcome,
                level,
            ));
        }
    }

    fn describe_migration(&self, state: &MigrationState) -> (String, Level) {
        let route = format!("{} → {}", state.source, state.target);
        let ago = |at| text::age(at, self.now);
        match (state.completed, state.failed) {
            (_, true) => (
                format!(
                    "{route} failed {} ago {}",
                    ago(state.finished),
                    state.failure
                ),
                Level::Critical,
            ),
            (true, _) => (format!("{route}, {} ago", ago(state.finished)), Level::Ok),
            _ => (
                format!("{route}, for {} {}", ago(state.started), state.mode),
                Level::Warning,
            ),
        }
    }
}

/// Returns the phase of a migration, with the reason if it has failed.
fn outcome(migration: &Migration, vmi: Option<&Vmi>) -> (String, Level) {
    match (&*migration.phase, migration.failure_reason(vmi)) {
        ("Succeeded", _) => ("Succeeded".into(), Level::Ok),
        _ if migration.is_cancelled() => ("cancelled".into(), Level::Off),
        ("Failed", Some(reason)) => (format!("Failed: {reason}"), Level::Critical),
        ("Failed", None) => ("Failed".into(), Level::Critical),
        (phase, _) => (phase.into(), Level::Warning),
    }
}

/// Returns the name of a run strategy followed by its meaning.
fn strategy(name: &str) -> String {
    let meaning = match name {
        "Always" => "restarted whenever it stops",
        "RerunOnFailure" => "restarted when it fails",
        "Manual" => "started and stopped manually",
        "Halted" => "kept stopped",
        "Once" => "runs once",
        _ => return name.to_owned(),
    };
    format!("{name}: {meaning}")
}

/// Describes the source of a disk that is not backed by a PVC.
fn describe_disk(source: &DiskSource) -> String {
    match source {
        DiskSource::Claim(name) | DiskSource::DataVolume(name) => format!("PVC {name}"),
        DiskSource::Container(image) => format!("image {image}; not persistent"),
        DiskSource::Host(path) => format!("file {path} on the node"),
        DiskSource::CloudInit(Some(secret)) => format!("cloud-init from secret {secret}"),
        DiskSource::CloudInit(None) => "cloud-init".into(),
        DiskSource::Kind(kind) => kind.to_string(),
        DiskSource::Unknown => "not specified".into(),
    }
}
