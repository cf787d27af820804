//! Decides whether an incident can explain an alert about one of its objects.

use super::{topic_causes, words::Words};
use crate::{
    domain::{Alert, ObjectRef},
    insight::incidents::{Incident, is_known_cause},
};

/// Kinds that can have several unrelated problems. An object of another kind, such as a Job or a
/// Certificate, has one purpose, and any alert about it is a symptom of its incident.
const MANY_SIDED_KINDS: [&str; 19] = [
    "Pod",
    "Deployment",
    "ReplicaSet",
    "StatefulSet",
    "DaemonSet",
    "Service",
    "Ingress",
    "Route",
    "Node",
    "PersistentVolumeClaim",
    "VirtualMachine",
    "VirtualMachineInstance",
    "Application",
    "LVMCluster",
    "LVMVolumeGroupNodeStatus",
    "lxc",
    "qemu",
    "storage",
    "pve-node",
];

/// The kind of problem that an alert reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Topic {
    /// The object does not respond or is not ready.
    Down,
    /// The object crashes, waits or lacks replicas.
    Failing,
    Space,
    Memory,
    Cpu,
    Certificate,
    Backup,
    Migration,
    Sync,
}

impl Topic {
    /// Returns the topic that an alert's name shows, or else its summary.
    pub(super) fn of(alert: &Alert, object: &ObjectRef) -> Option<Self> {
        // KubeNodePressure has `DiskPressure` or `MemoryPressure` in this label
        let condition = alert.label("condition").unwrap_or_default();
        let name = Words::of(&format!("{} {condition}", alert.name()));
        Self::named(&name, &object.kind)
            .or_else(|| Self::named(&Words::of(alert.summary()?), &object.kind))
    }

    /// Words such as "failed" come last, because a backup or a certificate fails too.
    fn named(words: &Words, kind: &str) -> Option<Self> {
        let is_vm = kind.starts_with("VirtualMachine");
        let is_storage = matches!(kind, "PersistentVolumeClaim" | "storage")
            || kind.starts_with("LVM")
            || words.any("disk storage volume pvc filesystem");
        let is_filling = words.any("full filling space inode* files")
            || is_storage && words.any("usage used utili* low pressure capacity threshold");
        let topics = [
            (Self::Down, words.any("down unreachable offline")),
            (Self::Failing, words.any("crash* replicas rollout restart*")),
            (Self::Migration, is_vm && words.any("evict* migra*")),
            (
                Self::Sync,
                kind == "Application" && words.any("sync* drift*"),
            ),
            (Self::Certificate, words.any("cert certificate* tls ssl")),
            (Self::Backup, words.any("backup*")),
            (Self::Memory, words.any("memory mem oom*")),
            (Self::Cpu, words.any("cpu throttl*")),
            (Self::Space, is_filling),
            (Self::Down, words.any("ready readiness unavailable stopped")),
            (
                Self::Failing,
                words.any(
                    "fail* error* 5xx degraded unhealthy healthy health stuck waiting pending \
                     mismatch scheduled unschedulable evicted missing running pull rolled",
                ),
            ),
        ];
        topics
            .into_iter()
            .find_map(|(topic, applies)| applies.then_some(topic))
    }
}

/// Whether an alert about `object`, which belongs to the incident, is plausibly its symptom.
pub(super) fn is_symptom(topic: Option<Topic>, object: &ObjectRef, incident: &Incident) -> bool {
    if !MANY_SIDED_KINDS.contains(&&*object.kind) {
        return true;
    }
    let Some(topic) = topic else {
        return false;
    };
    // without a cause, the title ends with the state, as in `91 % full`
    let state = || incident.title.replace(&*incident.root.key.name, "");
    let cause = &*incident.cause;
    let is_about = |causes: &[&str], state_words: &str| {
        if is_known_cause(cause) {
            causes.contains(&cause)
        } else {
            Words::of(&state()).any(state_words)
        }
    };
    let is_host = matches!(&*object.kind, "Node" | "pve-node");
    match topic {
        Topic::Down if is_host && incident.is_maintenance() => incident.root == *object,
        Topic::Down if is_host => is_about(
            topic_causes::HOST_DOWN,
            "ready offline silent kubelet runtime pressure",
        ),
        Topic::Failing if is_host => false,
        Topic::Down | Topic::Failing => !topic_causes::STILL_RUNNING.contains(&cause),
        Topic::Space => is_about(
            topic_causes::SPACE,
            "full filling space disk ephemeral resize*",
        ),
        Topic::Memory => is_about(topic_causes::MEMORY, "oom memory maxmemory crowded"),
        Topic::Cpu => is_about(topic_causes::CPU, "throttl* crowded"),
        Topic::Certificate => is_about(
            topic_causes::CERTIFICATE,
            "cert certificate tls acme issuer",
        ),
        Topic::Backup => is_about(topic_causes::BACKUP, "backup velero"),
        Topic::Migration => is_about(topic_causes::MIGRATION, "migratable migration drain"),
        // a crashing pod makes an application Degraded, but not OutOfSync
        Topic::Sync => {
            incident.root == *object || is_about(topic_causes::SYNC, "sync hook webhook crd")
        }
    }
}
