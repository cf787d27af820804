//! The guests of the lab's Proxmox VE host, and their API representations.

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::{
    condition::Condition,
    quirk::Quirks,
    release::Release,
    setup::{LOCAL_NODE, OFFLINE_NODE},
    volume::Volume,
    vzdump::MadeBackup,
};

/// A guest.
#[derive(Debug)]
pub(super) struct Guest {
    pub id: u32,
    /// The name of the guest's host.
    pub node: &'static str,
    /// `lxc` or `qemu`.
    pub kind: &'static str,
    pub name: &'static str,
    pub cores: u32,
    /// Memory in MiB.
    pub memory: u64,
    pub address: &'static str,
    /// Start time in Unix seconds, or `None` while stopped.
    pub since: Option<i64>,
    /// QEMU's run state if the VM has a process but is not running.
    pub frozen: Option<&'static str>,
    pub lock: Option<&'static str>,
    pub onboot: bool,
    /// The guest's state in the HA manager, if it is an HA resource.
    pub ha: Option<&'static str>,
    pub snapshots: Vec<Snapshot>,
    pub backups: Vec<MadeBackup>,
    pub volumes: Vec<Volume>,
    pub quirks: Quirks,
    pub condition: Condition,
}

/// A snapshot.
#[derive(Debug)]
pub(super) struct Snapshot {
    pub name: String,
    pub at: i64,
    /// Whether the snapshot includes the VM's memory.
    pub vmstate: bool,
}

impl Guest {
    /// Returns a label such as `CT 210` or `VM 215`.
    pub(super) fn title(&self) -> String {
        let prefix = if self.kind == "lxc" { "CT" } else { "VM" };
        format!("{prefix} {}", self.id)
    }

    /// Returns the error of a task that meets the lock in the guest's configuration.
    pub(super) fn lock_error(&self) -> Option<String> {
        let prefix = if self.kind == "lxc" { "CT" } else { "VM" };
        self.lock.map(|lock| format!("{prefix} is locked ({lock})"))
    }

    pub(super) fn snapshot(&self, name: &str) -> Option<&Snapshot> {
        self.snapshots.iter().find(|snapshot| snapshot.name == name)
    }

    /// Returns whether the guest's memory is saved to disk.
    pub(super) fn is_hibernated(&self) -> bool {
        self.lock == Some("suspended")
    }

    /// Returns whether requests to start or stop the guest go to the HA manager.
    pub(super) fn is_ha_managed(&self) -> bool {
        self.ha.is_some_and(|state| state != "ignored")
    }

    fn status(&self) -> &'static str {
        if self.since.is_some() {
            "running"
        } else {
            "stopped"
        }
    }

    /// Returns the guest's row in `/cluster/resources` while its host reports nothing.
    pub(super) fn unknown_row(&self) -> Value {
        let mut row = json!({"id": format!("{}/{}", self.kind, self.id), "type": self.kind, "vmid": self.id, "node": self.node, "status": "unknown", "tags": "infra"});
        if let Some(state) = self.ha {
            row["hastate"] = json!(state);
        }
        row
    }

    /// Returns the guest's row in `/cluster/resources`.
    pub(super) fn row(&self, release: Release, now: i64) -> Value {
        let mut row = self.unknown_row();
        if self.node == OFFLINE_NODE {
            return row;
        }
        for (name, value) in [
            ("name", json!(self.name)),
            ("status", json!(self.frozen.unwrap_or(self.status()))),
            ("template", json!(0)),
            ("maxcpu", json!(self.cores)),
            ("maxmem", json!(self.memory << 20)),
            ("maxdisk", json!(self.disk_size())),
        ] {
            row[name] = value;
        }
        for idle in [
            "uptime",
            "cpu",
            "mem",
            "disk",
            "netin",
            "netout",
            "diskread",
            "diskwrite",
        ] {
            row[idle] = json!(0);
        }
        if release.is_nine() {
            row["memhost"] = json!(0);
        }
        if let Some(since) = self.since {
            row["uptime"] = json!(now - since);
            row["cpu"] = json!(0.01 + f64::from(self.id % 7) / 100.0);
            row["mem"] = json!((self.memory << 20) * 3 / 5);
            if self.kind == "lxc" {
                row["disk"] = json!(1_909_372_928_u64);
            } else if release.is_nine() {
                row["memhost"] = json!((self.memory << 20) * 4 / 5);
            }
            if self.condition.has_full_memory {
                row["mem"] = json!((self.memory - 2) << 20);
            }
            if self.condition.has_full_disk {
                row["disk"] = json!(self.disk_size());
            }
        }
        if let Some(lock) = self.lock {
            row["lock"] = json!(lock);
        }
        row
    }

    /// Returns the disk size in bytes.
    fn disk_size(&self) -> u64 {
        if self.kind == "lxc" {
            20 << 30
        } else {
            50 << 30
        }
    }

    /// Returns the guest's row in `/nodes/N/lxc` or `/nodes/N/qemu`.
    pub(super) fn list_row(&self, release: Release, now: i64) -> Value {
        let mut row = self.current(release, now);
        if let Some(fields) = row.as_object_mut() {
            fields.remove("ha");
        }
        if self.kind == "lxc" && !release.is_nine() {
            // The ID is a string only in this list, and only for containers.
            row["vmid"] = json!(self.id.to_string());
        }
        row
    }

    /// Returns the response for `status/current`.
    pub(super) fn current(&self, release: Release, now: i64) -> Value {
        let mut row = self.row(release, now);
        let Some(fields) = row.as_object_mut() else {
            return row;
        };
        for omitted in ["id", "node", "template", "maxcpu", "hastate"] {
            fields.remove(omitted);
        }
        if self.kind == "qemu" {
            fields.remove("type");
            // Here `status` only indicates whether a process exists.
            fields.insert("qmpstatus".into(), fields["status"].clone());
            fields.insert("status".into(), json!(self.status()));
            fields.insert("agent".into(), json!(1));
            fields.insert("clipboard".into(), Value::Null);
        } else {
            fields.remove("memhost");
            fields.insert("maxswap".into(), json!(512_u64 << 20));
            fields.insert("swap".into(), json!(0));
        }
        if self.since.is_some() {
            fields.insert("pid".into(), json!(4000 + self.id));
            if release.is_nine() {
                // These are strings for containers and numbers for VMs.
                let none = if self.kind == "lxc" {
                    json!("0.00")
                } else {
                    json!(0)
                };
                for what in ["cpu", "io", "memory"] {
                    fields.insert(format!("pressure{what}some"), none.clone());
                    fields.insert(format!("pressure{what}full"), none.clone());
                }
            }
        }
        fields.insert("cpus".into(), json!(self.cores));
        let ha = if self.is_ha_managed() {
            json!({"managed": 1, "state": self.ha})
        } else {
            json!({"managed": 0})
        };
        fields.insert("ha".into(), ha);
        row
    }

    /// Returns the guest's disk entry. Most disks are on shared storage, and two fill the host's
    /// local pool.
    fn disk(&self, extension: &str, size: u32) -> String {
        let id = self.id;
        let volume = match (id, self.kind) {
            _ if self.quirks.is_on_directory => format!("local:{id}/vm-{id}-disk-0.raw"),
            (219 | 221, "lxc") => format!("local-zfs:subvol-{id}-disk-0"),
            (219 | 221, _) => format!("local-zfs:vm-{id}-disk-0"),
            _ => format!("truenas-nfs:{id}/vm-{id}-disk-0.{extension}"),
        };
        format!("{volume},size={size}G")
    }

    pub(super) fn mac(&self) -> String {
        let [.., high, low] = self.id.to_be_bytes();
        format!("BC:24:11:2E:{high:02X}:{low:02X}")
    }

    /// Returns the guest's configuration, including `digest`.
    pub(super) fn config(&self) -> Value {
        let mut config = if self.kind == "lxc" {
            json!({"arch": "amd64", "ostype": "ubuntu", "hostname": self.name, "cores": self.cores, "memory": self.memory, "swap": 512, "rootfs": self.disk("raw", 20), "net0": format!("name=eth0,bridge=vmbr0,gw=172.16.100.1,hwaddr={},ip={}/24,type=veth", self.mac(), self.address), "unprivileged": 1, "features": "nesting=1"})
        } else {
            json!({"name": self.name, "sockets": 1, "cores": self.cores, "memory": self.memory.to_string(), "scsi0": self.disk("qcow2", 50), "net0": format!("virtio={},bridge=vmbr0", self.mac()), "agent": "enabled=1", "boot": "order=scsi0;net0", "ostype": "l26"})
        };
        for volume in &self.volumes {
            config[volume.key.as_str()] = json!(volume.entry(i64::MAX));
        }
        if self.onboot {
            config["onboot"] = json!(1);
        }
        config["tags"] = json!("infra");
        if let Some(lock) = self.lock {
            config["lock"] = json!(lock);
        }
        // The config file includes the snapshots. Use 20 bytes, like the SHA-1 of a real host.
        let snapshots: Vec<_> = self
            .snapshots
            .iter()
            .map(|snapshot| &snapshot.name)
            .collect();
        let digest = Sha256::digest(json!([config, snapshots]).to_string());
        config["digest"] = json!(hex::encode(&digest[..20]));
        config
    }

    /// Returns the response for `interfaces`, which is null while the guest is stopped.
    pub(super) fn interfaces(&self, release: Release) -> Value {
        if self.since.is_none() {
            return Value::Null;
        }
        let interface = |name: &str, hardware: &str, address: &str, prefix: u32| {
            let mut row =
                json!({"name": name, "hwaddr": hardware, "inet": format!("{address}/{prefix}")});
            if release.is_nine() {
                row["hardware-address"] = json!(hardware);
                row["ip-addresses"] = json!([{"ip-address-type": "inet", "ip-address": address, "prefix": prefix.to_string()}]);
            }
            row
        };
        json!([
            interface("lo", "00:00:00:00:00:00", "127.0.0.1", 8),
            interface("eth0", "bc:24:11:2e:c5:7e", self.address, 24),
        ])
    }

    /// Returns the interfaces that a VM's guest agent reports.
    pub(super) fn agent_interfaces(&self) -> Value {
        json!({"result": [
            {"name": "lo", "hardware-address": "00:00:00:00:00:00", "ip-addresses": [{"ip-address": "127.0.0.1", "ip-address-type": "ipv4", "prefix": 8}]},
            {"name": "eth0", "hardware-address": "bc:24:11:2e:c5:7f", "ip-addresses": [{"ip-address": self.address, "ip-address-type": "ipv4", "prefix": 24}]},
        ]})
    }

    /// Returns the guest's snapshots in any order, followed by the `current` row.
    pub(super) fn snapshot_rows(&self) -> Value {
        let row_of = |snapshot: &Snapshot| {
            let mut row =
                json!({"name": snapshot.name, "snaptime": snapshot.at, "description": ""});
            if self.kind == "qemu" {
                row["vmstate"] = json!(i32::from(snapshot.vmstate));
            }
            row
        };
        let mut rows: Vec<Value> = self.snapshots.iter().map(row_of).collect();
        rows.push(json!({"name": "current", "digest": self.config()["digest"], "running": i32::from(self.since.is_some()), "description": "You are here!"}));
        for (row, parent) in rows.iter_mut().skip(1).zip(&self.snapshots) {
            row["parent"] = json!(parent.name);
        }
        fastrand::shuffle(&mut rows[..self.snapshots.len()]);
        json!(rows)
    }
}

/// Returns the guests at startup. On a neglected host, one is stopped although it should run, and
/// one is locked by a backup. In a cluster, the offline second host has two more.
pub(super) fn all(now: i64, cluster: bool, is_neglected: bool) -> Vec<Guest> {
    const DAY: i64 = 86_400;
    let guest = |id, kind, name, cores, memory, address, days: i64| Guest {
        id,
        node: if id < 300 { LOCAL_NODE } else { OFFLINE_NODE },
        kind,
        name,
        cores,
        memory,
        address,
        since: (days > 0).then_some(now - days * DAY),
        frozen: None,
        lock: (id == 216 && is_neglected).then_some("backup"),
        // All guests except the temporary test VM start on boot.
        onboot: id != 220,
        ha: None,
        backups: Vec::new(),
        volumes: Vec::new(),
        quirks: Quirks::default(),
        condition: Condition::default(),
        snapshots: vec![Snapshot {
            name: "pre-upgrade".into(),
            at: now - DAY,
            vmstate: false,
        }],
    };
    let mut all = vec![
        guest(210, "lxc", "traefik", 2, 2048, "172.16.100.10", 10),
        guest(211, "lxc", "technitium-dns", 2, 2048, "172.16.100.210", 31),
        guest(212, "lxc", "vaultwarden", 1, 1024, "172.16.100.12", 10),
        guest(
            213,
            "lxc",
            "netbox",
            4,
            8192,
            "172.16.100.13",
            if is_neglected { 0 } else { 10 },
        ),
        guest(214, "lxc", "ci-runner", 8, 16384, "172.16.110.14", 10),
        guest(215, "qemu", "nautobot", 4, 8192, "172.16.100.15", 6),
        guest(216, "qemu", "jump-host", 2, 4096, "172.16.110.16", 40),
        guest(217, "lxc", "step-ca", 1, 512, "172.16.100.17", 41),
        guest(218, "lxc", "apt-cache", 2, 1024, "172.16.110.18", 41),
        guest(219, "lxc", "uptime-kuma", 1, 1024, "172.16.110.19", 12),
        guest(220, "qemu", "rhel9-test", 4, 8192, "172.16.110.20", 0),
        guest(221, "qemu", "gitlab", 8, 16384, "172.16.110.21", 17),
    ];
    if cluster {
        all.push(guest(310, "lxc", "dns-second", 1, 512, "172.16.110.30", 31));
        all.push(guest(311, "qemu", "pbs", 4, 8192, "172.16.110.31", 31));
    }
    all
}
