//! The hosts of the lab's Proxmox VE.

use serde_json::{Value, json};

use super::{
    request::PveRequest,
    setup::{LOCAL_NODE, OFFLINE_NODE},
};

/// A host.
#[derive(Clone, Copy, Debug)]
pub(super) struct Node {
    pub name: &'static str,
    pub address: &'static str,
    pub online: bool,
}

/// All hosts. A standalone setup uses only the first.
pub(super) const ALL: [Node; 2] = [
    Node {
        name: LOCAL_NODE,
        address: "172.16.110.101",
        online: true,
    },
    Node {
        name: OFFLINE_NODE,
        address: "172.16.110.102",
        online: false,
    },
];

impl Node {
    /// Returns the host's row. Load is included only if the host is online and the client may see
    /// it.
    pub(super) fn row(&self, request: &PveRequest<'_>) -> Value {
        let mut row = json!({"id": format!("node/{}", self.name), "node": self.name, "type": "node", "status": if self.online { "online" } else { "offline" }, "level": ""});
        if self.online && request.faults.is_pvestatd_dead() {
            return json!({"id": row["id"], "node": self.name, "type": "node", "status": "unknown"});
        }
        if self.online && request.may(&format!("/nodes/{}", self.name), "Sys.Audit") {
            for (name, value) in [
                ("cpu", json!(0.0421)),
                ("maxcpu", json!(64)),
                ("mem", json!(81_604_378_624_u64)),
                ("maxmem", json!(270_392_012_800_u64)),
                ("disk", json!(9_164_816_384_u64)),
                ("maxdisk", json!(100_861_726_720_u64)),
                ("uptime", json!(1_893_442)),
            ] {
                row[name] = value;
            }
        }
        row
    }

    /// Returns the rows of the host and of its default SDN zone in `/cluster/resources`.
    pub(super) fn resource_rows(&self, request: &PveRequest<'_>) -> (Value, Option<Value>) {
        let mut row = self.row(request);
        let name = self.name;
        if self.online {
            row["cgroup-mode"] = json!(2);
        }
        let zone = if request.release.is_nine() {
            json!({"id": format!("network/{name}/zone/localnetwork"), "type": "network", "network-type": "zone", "network": "localnetwork", "node": name, "status": "ok"})
        } else {
            json!({"id": format!("sdn/{name}/localnetwork"), "type": "sdn", "sdn": "localnetwork", "node": name, "status": "ok"})
        };
        let is_visible = self.online && request.may("/sdn/zones/localnetwork", "SDN.Audit");
        (row, is_visible.then_some(zone))
    }

    /// Returns the host's row in `/cluster/status`.
    pub(super) fn member(&self, number: usize) -> Value {
        json!({"type": "node", "id": format!("node/{}", self.name), "name": self.name, "nodeid": number, "ip": self.address, "online": i32::from(self.online), "local": i32::from(self.name == LOCAL_NODE), "level": ""})
    }
}

/// Returns `/nodes/N/status`.
pub(super) fn status(request: &PveRequest<'_>) -> Value {
    let mut out = json!({
        "uptime": 1_893_442, "idle": 0, "cpu": 0.0421, "wait": 0.0013, "loadavg": ["2.31", "2.05", "1.98"],
        "memory": {"total": 270_392_012_800_u64, "used": 81_604_378_624_u64, "free": 120_394_829_824_u64},
        "swap": {"total": 8_589_930_496_u64, "used": 0, "free": 8_589_930_496_u64},
        "rootfs": {"total": 100_861_726_720_u64, "used": 9_164_816_384_u64, "free": 91_696_910_336_u64, "avail": 86_539_800_576_u64},
        "cpuinfo": {"model": "Intel(R) Xeon(R) CPU E5-2683 v4 @ 2.10GHz", "sockets": 2, "cores": 32, "cpus": 64, "mhz": "2100.000", "user_hz": 100, "hvm": "1", "flags": "fpu vme vmx"},
        "ksm": {"shared": 0}, "boot-info": {"mode": "legacy-bios"},
    });
    let kernel = if request.release.is_nine() {
        out["memory"]["available"] = json!(188_787_634_176_u64);
        out["cpuinfo"]["vendor"] = json!("GenuineIntel");
        out["cpuinfo"]["family"] = json!("6");
        "6.17.2-1-pve"
    } else {
        "6.5.11-8-pve"
    };
    let version = request.version();
    let [number, commit] =
        ["version", "repoid"].map(|field| version[field].as_str().unwrap_or_default());
    out["pveversion"] = json!(format!("pve-manager/{number}/{commit}"));
    out["kversion"] = json!(format!("Linux {kernel} #1 SMP"));
    out["current-kernel"] =
        json!({"sysname": "Linux", "release": kernel, "version": "#1 SMP", "machine": "x86_64"});
    out
}
