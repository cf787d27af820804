//! Decodes KubeVirt and CDI objects.

use serde::Deserialize;

use super::Json;
use crate::{
    domain::{
        AbortStatus, DataVolume, Disk, DiskSource, Interface, Labels, Migration, MigrationState,
        Quantity, StartFailure, Text, Vm, VmSpec, Vmi,
    },
    sources::kube::{translate::Translator, wire},
};

fn amount(value: Json<'_>) -> Quantity {
    match value.0 {
        serde_json::Value::String(text) => text.parse().unwrap_or_default(),
        serde_json::Value::Number(number) => number.to_string().parse().unwrap_or_default(),
        _ => Quantity::ZERO,
    }
}

/// An explicit request replaces the guest's memory, and huge pages are a resource of their own.
fn pod_memory(domain: Json<'_>) -> Option<Quantity> {
    if domain.has("memory.hugepages") {
        return Some(Quantity::ZERO);
    }
    let request = amount(domain.at("resources.requests.memory"));
    (!request.is_zero()).then_some(request)
}

fn host_devices(devices: Json<'_>) -> impl Iterator<Item = Json<'_>> {
    devices.list("hostDevices").chain(devices.list("gpus"))
}

fn count(object: Json<'_>, path: &str) -> u32 {
    u32::try_from(object.int(path)).unwrap_or_default()
}

/// Returns the amount at the first of these paths that has one.
fn first_amount(object: Json<'_>, paths: &[&str]) -> Quantity {
    let mut amounts = paths.iter().map(|path| amount(object.at(path)));
    amounts.find(|found| !found.is_zero()).unwrap_or_default()
}

/// Without a topology, KubeVirt gives a VM one socket for each CPU of its limit, or else its request.
fn topology(domain: Json<'_>) -> (u32, u32, u32) {
    let part = |path| count(domain, path);
    match (part("cpu.cores"), part("cpu.sockets"), part("cpu.threads")) {
        (0, 0, 0) => {
            let cpus = first_amount(domain, &["resources.limits.cpu", "resources.requests.cpu"]);
            (0, u32::try_from(cpus.value()).unwrap_or_default(), 0)
        }
        declared => declared,
    }
}

fn abort_status(text: &str) -> Option<AbortStatus> {
    match text {
        "Aborting" => Some(AbortStatus::Aborting),
        "Succeeded" => Some(AbortStatus::Succeeded),
        "Failed" => Some(AbortStatus::Failed),
        _ => None,
    }
}

impl Translator {
    fn text_if_set(&mut self, text: &str) -> Option<Text> {
        (!text.is_empty()).then(|| self.text(text))
    }

    /// Decodes a VirtualMachine.
    pub(crate) fn vm(&mut self, object: Json<'_>) -> Vm {
        let spec = object.at("spec");
        let status = object.at("status");
        let strategy = match (spec.text("runStrategy"), spec.at("running").0.as_bool()) {
            ("", Some(true)) => "Always",
            ("", Some(false)) => "Halted",
            (strategy, _) => strategy,
        };
        let revision = match status.text("instancetypeRef.controllerRevisionRef.name") {
            "" => spec.text("instancetype.revisionName"),
            name => name,
        };
        let template = spec.at("template.spec");
        let affinity = wire::Affinity::deserialize(template.at("affinity").0);
        Vm {
            meta: self.json_meta(object),
            run_strategy: self.text(strategy),
            status: self.text(status.text("printableStatus")),
            ready: status.flag("ready"),
            spec: self.vm_spec(template, spec.at("template.metadata.labels")),
            conditions: self.json_conditions(object, "status.conditions"),
            data_volumes: spec
                .list("dataVolumeTemplates")
                .map(|template| self.text(template.text("metadata.name")))
                .collect(),
            instance_type: (
                self.text(spec.text("instancetype.name")),
                self.text(spec.text("preference.name")),
            ),
            pending: status
                .list("stateChangeRequests")
                .map(|request| self.text(request.text("action")))
                .collect(),
            pod_memory: pod_memory(spec.at("template.spec.domain")),
            affinity: self.affinity(&affinity.unwrap_or_default()),
            tolerations: template
                .list("tolerations")
                .filter_map(|toleration| wire::Toleration::deserialize(toleration.0).ok())
                .map(|toleration| self.toleration(&toleration))
                .collect(),
            device_resources: host_devices(template.at("domain.devices"))
                .filter_map(|device| self.text_if_set(device.text("deviceName")))
                .collect(),
            instancetype_kind: self.text(spec.text("instancetype.kind")),
            instancetype_revision: self.text_if_set(revision),
            start_failure: status.has("startFailure").then(|| StartFailure {
                count: count(status, "startFailure.consecutiveFailCount"),
                retry_after: status.time("startFailure.retryAfterTimestamp").into(),
            }),
            has_guest_memory: spec.has("template.spec.domain.memory.guest"),
        }
    }

    fn string_map(&mut self, map: Json<'_>) -> Labels {
        Labels::new(
            map.fields()
                .map(|(name, value)| {
                    (
                        self.text(name),
                        self.text(value.0.as_str().unwrap_or_default()),
                    )
                })
                .collect(),
        )
    }

    fn vm_spec(&mut self, spec: Json<'_>, labels: Json<'_>) -> VmSpec {
        let domain = spec.at("domain");
        let devices = domain.at("devices");
        let memory = [
            "memory.guest",
            "resources.requests.memory",
            "resources.limits.memory",
        ];
        let networks: Vec<Json<'_>> = spec.list("networks").collect();
        VmSpec {
            topology: topology(domain),
            memory: first_amount(domain, &memory),
            cpu_model: self.text(domain.text("cpu.model")),
            machine_type: self.text(domain.text("machine.type")),
            has_no_grace_period: *spec.at("terminationGracePeriodSeconds").0 == 0,
            has_no_acpi: *domain.at("features.acpi.enabled").0 == false,
            disks: spec
                .list("volumes")
                .map(|volume| self.disk(volume))
                .collect(),
            interfaces: devices
                .list("interfaces")
                .map(|interface| self.interface(interface, &networks))
                .collect(),
            host_devices: host_devices(devices)
                .map(|device| self.text(device.text("name")))
                .collect(),
            node_selector: self.string_map(spec.at("nodeSelector")),
            eviction: self.text(spec.text("evictionStrategy")),
            labels: self.string_map(labels),
        }
    }

    fn disk(&mut self, volume: Json<'_>) -> Disk {
        let source = if volume.has("persistentVolumeClaim") {
            DiskSource::Claim(self.text(volume.text("persistentVolumeClaim.claimName")))
        } else if volume.has("dataVolume") {
            DiskSource::DataVolume(self.text(volume.text("dataVolume.name")))
        } else if volume.has("containerDisk") {
            DiskSource::Container(self.text(volume.text("containerDisk.image")))
        } else if volume.has("hostDisk") {
            DiskSource::Host(self.text(volume.text("hostDisk.path")))
        } else if volume.has("cloudInitNoCloud") || volume.has("cloudInitConfigDrive") {
            let name = [
                volume.text("cloudInitNoCloud.secretRef.name"),
                volume.text("cloudInitConfigDrive.secretRef.name"),
            ]
            .concat();
            DiskSource::CloudInit((!name.is_empty()).then(|| self.text(&name)))
        } else {
            let kind = volume.fields().find(|(name, _)| *name != "name");
            kind.map_or(DiskSource::Unknown, |(name, _)| {
                DiskSource::Kind(self.text(name))
            })
        };
        Disk {
            name: self.text(volume.text("name")),
            source,
        }
    }

    fn interface(&mut self, interface: Json<'_>, networks: &[Json<'_>]) -> Interface {
        const BINDINGS: [&str; 6] = ["masquerade", "bridge", "sriov", "slirp", "macvtap", "passt"];
        let binding = BINDINGS
            .into_iter()
            .find(|binding| interface.has(binding))
            .unwrap_or_else(|| interface.text("binding.name"));
        let network = networks
            .iter()
            .find(|network| network.text("name") == interface.text("name"));
        let network = match network {
            Some(network) if network.has("multus") => network.text("multus.networkName"),
            _ => "pod",
        };
        Interface {
            name: self.text(interface.text("name")),
            binding: self.text(binding),
            network: self.text(network),
        }
    }

    /// Decodes a VirtualMachineInstance.
    pub(crate) fn vmi(&mut self, object: Json<'_>) -> Vmi {
        let status = object.at("status");
        let topology = status.at("currentCPUTopology");
        let vcpus = count(topology, "cores").max(1)
            * count(topology, "sockets").max(1)
            * count(topology, "threads").max(1);
        let memory = amount(status.at("memory.guestCurrent"));
        let guest = [
            status.text("guestOSInfo.prettyName"),
            status.text("guestOSInfo.name"),
            status.text("guestOSInfo.id"),
        ];
        let spec = self.vm_spec(object.at("spec"), object.at("metadata.labels"));
        Vmi {
            meta: self.json_meta(object),
            phase: self.text(status.text("phase")),
            node: self.text(status.text("nodeName")),
            requested_memory: pod_memory(object.at("spec.domain")).unwrap_or(spec.memory),
            spec,
            probe_forbids_pause: object.has("spec.livenessProbe")
                && !object.has("spec.livenessProbe.guestAgentPing"),
            evacuation_node: self.text_if_set(status.text("evacuationNodeName")),
            conditions: self.json_conditions(object, "status.conditions"),
            addresses: self.addresses(status),
            guest_os: self.text(
                guest
                    .into_iter()
                    .find(|name| !name.is_empty())
                    .unwrap_or_default(),
            ),
            vcpus: topology.0.is_object().then_some(vcpus),
            memory: (!memory.is_zero()).then_some(memory),
            claims: self.claims_of_vmi(status),
            migration: status
                .has("migrationState")
                .then(|| self.migration_state(status.at("migrationState"))),
            running_since: status
                .list("phaseTransitionTimestamps")
                .filter(|transition| transition.text("phase") == "Running")
                .find_map(|transition| transition.time("phaseTransitionTimestamp")),
            pods: status
                .at("activePods")
                .fields()
                .map(|(uid, _)| self.text(uid))
                .collect(),
        }
    }

    fn addresses(&mut self, status: Json<'_>) -> Vec<Text> {
        let mut found: Vec<Text> = Vec::new();
        for interface in status.list("interfaces") {
            for ip in
                std::iter::once(interface.text("ipAddress")).chain(interface.texts("ipAddresses"))
            {
                if !ip.is_empty() && !found.iter().any(|existing| **existing == *ip) {
                    found.push(self.text(ip));
                }
            }
        }
        found
    }

    fn claims_of_vmi(&mut self, status: Json<'_>) -> Vec<(Text, Vec<Text>)> {
        status
            .list("volumeStatus")
            .filter(|volume| volume.has("persistentVolumeClaimInfo"))
            .map(|volume| {
                let info = volume.at("persistentVolumeClaimInfo");
                let name = if info.text("claimName").is_empty() {
                    volume.text("name")
                } else {
                    info.text("claimName")
                };
                (
                    self.text(name),
                    info.texts("accessModes")
                        .map(|mode| self.text(mode))
                        .collect(),
                )
            })
            .collect()
    }

    fn migration_state(&mut self, state: Json<'_>) -> MigrationState {
        MigrationState {
            source: self.text(state.text("sourceNode")),
            target: self.text(state.text("targetNode")),
            started: state.time("startTimestamp"),
            finished: state.time("endTimestamp"),
            completed: state.flag("completed"),
            failed: state.flag("failed"),
            failure: self.text(state.text("failureReason")),
            mode: self.text(state.text("mode")),
            uid: self.text_if_set(state.text("migrationUid")),
            is_abort_requested: state.flag("abortRequested"),
            abort_status: abort_status(state.text("abortStatus")),
        }
    }

    /// Decodes a VirtualMachineInstanceMigration.
    pub(crate) fn migration(&mut self, object: Json<'_>) -> Migration {
        Migration {
            meta: self.json_meta(object),
            vmi: self.text(object.text("spec.vmiName")),
            phase: self.text(object.text("status.phase")),
            conditions: self.json_conditions(object, "status.conditions"),
            state: object
                .has("status.migrationState")
                .then(|| self.migration_state(object.at("status.migrationState"))),
        }
    }

    /// Decodes a DataVolume.
    pub(crate) fn data_volume(&mut self, object: Json<'_>) -> DataVolume {
        let spec = object.at("spec");
        let storage = if spec.has("storage") {
            spec.at("storage")
        } else {
            spec.at("pvc")
        };
        let source = spec
            .at("source")
            .fields()
            .next()
            .map_or(String::new(), |(kind, from)| {
                let location = [from.text("url"), from.text("name")]
                    .into_iter()
                    .find(|text| !text.is_empty())
                    .unwrap_or_default();
                format!("{kind} {location}").trim_end().to_owned()
            });
        let meta = self.json_meta(object);
        let claim = object.text("status.claimName");
        DataVolume {
            claim: if claim.is_empty() {
                meta.key.name.clone()
            } else {
                self.text(claim)
            },
            phase: self.text(object.text("status.phase")),
            progress: self.text(object.text("status.progress")),
            source: self.text(&source),
            class: storage
                .has("storageClassName")
                .then(|| self.text(storage.text("storageClassName"))),
            size: amount(storage.at("resources.requests.storage")),
            restarts: object.int("status.restartCount"),
            conditions: self.json_conditions(object, "status.conditions"),
            meta,
        }
    }
}
