//! Reads the facts that the conditions of a runbook name.

use serde_json::Value;

use crate::{
    domain::{
        Backend, Container, ContainerState, Key, LogKey, Object, Pod, Quantity, Volume,
        VolumeSource,
    },
    insight::diagnosis::{
        Facts,
        engine::{context::Context, findings::Finding, signal::Signal},
        logs::{compact, error_text::ErrorText},
        runbook::confirm::is_fact,
        spec::{mounts, ports},
    },
    inventory::Inventory,
};

/// The facts about a pod that `describe` does not print.
const UNPRINTED: [&str; 5] = [
    "host_network",
    "read_only_root",
    "privileged",
    "capabilities",
    "fs_group",
];
/// Number of log lines on each side of a message that the fact `nearby` has.
const NEARBY_LINES: usize = 3;

/// A message and the objects that it is about.
pub(super) struct FactSource<'a> {
    cx: &'a Context<'a>,
    /// The first one that has a fact gives its value.
    objects: Vec<Object>,
    message: &'a str,
    log: Option<&'a LogKey>,
    /// The placeholders, which may name the container, the file and the PVC.
    names: &'a Facts,
    is_driver_log: bool,
}

impl<'a> FactSource<'a> {
    pub(super) fn of_signal(cx: &'a Context<'a>, signal: &'a Signal) -> Self {
        Self {
            cx,
            objects: Vec::from_iter(cx.inventory().object(&signal.object)),
            message: &signal.text,
            log: signal.log.as_ref(),
            names: &signal.facts,
            is_driver_log: signal.topic == "log:driver",
        }
    }

    /// Takes the facts from the object to fix, and then from that of the first evidence.
    pub(super) fn of_finding(cx: &'a Context<'a>, finding: &'a Finding) -> Self {
        let first = finding.evidence.first();
        let objects = std::iter::once(&finding.object).chain(first.map(|item| &item.object));
        Self {
            cx,
            objects: objects
                .filter_map(|object| cx.inventory().object(object))
                .collect(),
            message: first.map_or("", |item| &item.quote),
            log: first.and_then(|item| item.log.as_ref()),
            names: &finding.facts,
            is_driver_log: false,
        }
    }

    /// Returns the facts of each volume that the message may be about. There is at least one entry.
    pub(super) fn volumes(&self) -> Vec<Facts> {
        let mut all = self.objects.iter().map(|object| volumes_of(self, object));
        all.find(|volumes| !volumes.is_empty())
            .unwrap_or_else(|| vec![Facts::new()])
    }

    /// Returns the value of a fact, if it is known.
    pub(super) fn value(&self, volume: &Facts, fact: &str) -> Option<String> {
        if fact == "nearby" {
            return Some(self.nearby().unwrap_or_else(|| self.message.into()));
        }
        let of_objects = || {
            self.objects
                .iter()
                .find_map(|object| self.value_at(object, fact))
        };
        volume.get(fact).cloned().or_else(of_objects)
    }

    /// Returns the value of a fact or a placeholder. A placeholder without a value is empty.
    pub(super) fn value_or(
        &self,
        volume: &Facts,
        name: &str,
        placeholder: &dyn Fn(&str) -> Option<String>,
    ) -> Option<String> {
        if is_fact(name) {
            return self.value(volume, name).or_else(|| placeholder(name));
        }
        let value = placeholder(name).or_else(|| volume.get(name).cloned());
        Some(value.unwrap_or_default())
    }

    fn nearby(&self) -> Option<String> {
        let lines: Vec<&str> = compact::tail(self.cx.input.logs.at(self.log?)?.ok()?).collect();
        let own = self.message.lines().next()?.trim();
        let at = lines.iter().rposition(|line| line.contains(own))?;
        let end = lines.len().min(at + NEARBY_LINES + 1);
        Some(lines[at.saturating_sub(NEARBY_LINES)..end].join("\n"))
    }

    fn value_at(&self, object: &Object, fact: &str) -> Option<String> {
        let inventory = self.cx.inventory();
        if UNPRINTED.contains(&fact) && inventory.is_described(&object.reference()) {
            return None;
        }
        match (object, fact) {
            (_, "kind") => Some(object.kind().to_owned()),
            (_, "replicas" | "strategy" | "deletes_pvcs") => workload_fact(inventory, object, fact),
            (Object::Pod(pod), "path_on" | "path_read_only") => self.path_fact(pod, fact),
            (Object::Pod(pod), _) => pod_fact(pod, self.container_of(pod), fact),
            (Object::Service(service), "spec.type") => Some(service.kind.to_string()),
            (Object::Claim(claim), "phase") => Some(claim.phase.to_string()),
            (Object::Custom(custom), "phase") => custom.text("status.phase").map(str::to_owned),
            (Object::Custom(custom), path) => custom.at(path).map(|value| match value {
                Value::String(text) => text.clone(),
                other => other.to_string(),
            }),
            _ => None,
        }
    }

    /// Describes the mount behind the path in the message.
    fn path_fact(&self, pod: &Pod, fact: &str) -> Option<String> {
        let container = self.container_of(pod)?;
        let error = ErrorText::new(self.message, "");
        let paths = match self.names.get("file") {
            Some(file) if file.starts_with('/') => vec![file.as_str()],
            _ => error.operands(),
        };
        let Some(mounted) = paths
            .iter()
            .find_map(|path| mounts::at(pod, container, path))
        else {
            return (fact == "path_on" && !paths.is_empty()).then(|| "image".into());
        };
        if fact == "path_read_only" {
            return Some(mounted.is_read_only().to_string());
        }
        let source = match mounted.source {
            VolumeSource::Claim { .. } | VolumeSource::Ephemeral { .. } => "pvc",
            VolumeSource::EmptyDir { .. } => "emptyDir",
            VolumeSource::HostPath(..) => "hostPath",
            _ if mounted.is_configuration() => "configuration",
            _ => "other",
        };
        Some(source.into())
    }

    /// Returns the container that the message refers to, or else the first one that is not ready.
    fn container_of<'p>(&self, pod: &'p Pod) -> Option<&'p Container> {
        let of_log = self.log.map(|key| &*key.container);
        let named = self.names.get("container").map(String::as_str).or(of_log);
        let unready = || {
            pod.all_statuses()
                .find(|status| !status.ready)
                .map(|status| &*status.name)
        };
        match named.or_else(unready) {
            Some(name) => pod.spec.container(name),
            None => pod.spec.containers.first().map(|container| &**container),
        }
    }
}

/// Whether a signal is about one volume, which is on NFS.
pub(crate) fn is_about_nfs(cx: &Context<'_>, signal: &Signal) -> bool {
    let volumes = FactSource::of_signal(cx, signal).volumes();
    matches!(&volumes[..], [volume] if volume.get("volume_type").is_some_and(|kind| kind == "nfs"))
}

fn workload_fact(inventory: &Inventory, object: &Object, fact: &str) -> Option<String> {
    let Object::Workload(workload) =
        inventory.object(&inventory.workload_of(&object.reference()))?
    else {
        return None;
    };
    match fact {
        "replicas" => Some(workload.desired.to_string()),
        "strategy" => Some(workload.strategy.to_string()),
        "deletes_pvcs" => Some(workload.deletes_pvcs.to_string()),
        _ => None,
    }
}

fn pod_fact(pod: &Pod, container: Option<&Container>, fact: &str) -> Option<String> {
    let status = container.and_then(|container| pod.status_of(&container.name));
    Some(match fact {
        "phase" => pod.phase.to_string(),
        "node" => pod.node.as_ref()?.to_string(),
        "host_network" => pod.spec.host_network.to_string(),
        "container" => container?.name.to_string(),
        "image" => container?.image.to_string(),
        "ready" => status?.ready.to_string(),
        "waiting" => match &status?.state {
            ContainerState::Waiting { reason, .. } => reason.to_string(),
            _ => String::new(),
        },
        "ended" => status?
            .last_termination()
            .map_or_else(String::new, |end| end.reason.to_string()),
        "read_only_root" => (container?.security.read_only_root == Some(true)).to_string(),
        "privileged" => (container?.security.privileged == Some(true)).to_string(),
        "capabilities" => container?.security.cap_add.join(" "),
        "fs_group" => pod
            .spec
            .security
            .fs_group
            .map_or_else(String::new, |id| id.to_string()),
        "owner" => pod
            .meta
            .controller()
            .map_or_else(String::new, |owner| owner.kind.to_string()),
        "memory_limit" => container?
            .limits
            .get("memory")
            .map_or_else(String::new, Quantity::in_manifest),
        "non_root" => {
            let container_context = &container?.security;
            let pod_context = &pod.spec.security;
            let by_user = container_context
                .run_as_user
                .or(pod_context.run_as_user)
                .map(|user| user != 0);
            let required = container_context
                .run_as_non_root
                .or(pod_context.run_as_non_root);
            by_user
                .or(required.filter(|required| *required))?
                .to_string()
        }
        "low_port" => match ports::declared_or_probed(container?).min()? {
            port @ ..1024 => port.to_string(),
            _ => String::new(),
        },
        _ => return None,
    })
}

/// Returns the facts of the volume that a message names, or else of each persistent volume of an
/// object.
fn volumes_of(source: &FactSource<'_>, object: &Object) -> Vec<Facts> {
    let inventory = source.cx.inventory();
    let pod = match object {
        Object::Claim(claim) => return vec![claim_facts(inventory, &claim.meta.key)],
        Object::Pod(pod) => pod,
        _ => return Vec::new(),
    };
    let typed = |volume_type: &str| Facts::from([("volume_type".into(), volume_type.into())]);
    let mut volumes: Vec<(&str, Facts)> = Vec::new();
    let mut claims = pod.claims();
    for volume in &pod.spec.volumes {
        let facts = match &volume.source {
            VolumeSource::Claim { .. } | VolumeSource::Ephemeral { .. } => {
                claims.next().map(|key| claim_facts(inventory, &key))
            }
            VolumeSource::Nfs(..) => Some(typed("nfs")),
            VolumeSource::HostPath(..) => Some(typed("local")),
            VolumeSource::Csi(driver, _) => {
                Some(volume_type_from_name(driver).map_or_else(Facts::new, typed))
            }
            _ => None,
        };
        volumes.extend(facts.map(|facts| (volume.name.as_str(), facts)));
    }
    let is_named = |(name, facts): &(&str, Facts)| {
        let mut names = facts
            .get("pv")
            .map(String::as_str)
            .into_iter()
            .chain([*name]);
        let claim = source.names.get("claim");
        claim.is_some() && claim == facts.get("claim")
            || names.any(|name| source.message.contains(&format!("volume \"{name}\"")))
    };
    if volumes.iter().any(is_named) {
        volumes.retain(is_named);
    }
    // A driver's log, and an event that names an unknown volume, refer to some other volume.
    let is_own = !source.is_driver_log && !source.message.contains("volume \"");
    match (volumes.is_empty(), is_own) {
        (true, true) => vec![typed("none")],
        _ if source.is_driver_log => Vec::new(),
        _ => volumes.into_iter().map(|(_, facts)| facts).collect(),
    }
}

fn claim_facts(inventory: &Inventory, key: &Key) -> Facts {
    let mut facts = Facts::from([("claim".into(), key.name.to_string())]);
    let Some(claim) = inventory.claims.get(key) else {
        return facts;
    };
    let mut add = |name: &str, value: &str| {
        if !value.is_empty() {
            facts.insert(name.into(), value.into());
        }
    };
    let users = inventory
        .pods_of_claim(key)
        .filter(|pod| !pod.is_finished());
    add("volume_users", &users.count().to_string());
    add("volume_mode", &claim.volume_mode);
    add("pv", &claim.volume);
    add("class", claim.class_name().map_or("", |name| name));
    if let Some(class) = claim
        .class_name()
        .and_then(|name| inventory.classes.find("", name))
    {
        add("driver", &class.provisioner);
        add(
            "volume_type",
            volume_type_from_name(&class.provisioner).unwrap_or_default(),
        );
    }
    if let Some(volume) = inventory.volumes.find("", &claim.volume) {
        add("volume_type", volume_type(volume).unwrap_or_default());
        if let Backend::Csi { driver, .. } = &volume.backend {
            add("driver", driver);
            add("mount_secret", &volume.has_mount_secret.to_string());
        }
    }
    facts
}

fn volume_type(volume: &Volume) -> Option<&'static str> {
    match &volume.backend {
        Backend::Nfs(..) => Some("nfs"),
        Backend::Local(_) | Backend::HostPath(_) => Some("local"),
        Backend::Csi {
            driver,
            attributes,
            fs,
            ..
        } => {
            // Longhorn serves ReadWriteMany volumes over NFS, whatever their own file system is.
            if driver.contains("longhorn")
                && volume.modes.iter().any(|mode| mode == "ReadWriteMany")
            {
                return Some("nfs");
            }
            let attached_by = attributes.get("node_attach_driver");
            let names = attached_by.into_iter().chain([driver, fs]);
            names
                .into_iter()
                .find_map(|text| volume_type_from_name(text))
        }
        Backend::Other => None,
    }
}

/// Infers the volume type from the name of a driver or file system.
fn volume_type_from_name(text: &str) -> Option<&'static str> {
    const TYPES: [(&str, &[&str]); 5] = [
        ("nfs", &["nfs", "efs."]),
        ("smb", &["smb", "cifs"]),
        ("cephfs", &["cephfs"]),
        ("fuse", &["fuse", "rclone", "juicefs", "seaweedfs", "s3"]),
        (
            "block",
            &[
                "ext3", "ext4", "xfs", "btrfs", "iscsi", "nvme", "rbd", "topolvm", "linstor",
                "ebs.",
            ],
        ),
    ];
    let found = TYPES
        .iter()
        .find(|(_, keywords)| keywords.iter().any(|keyword| text.contains(keyword)));
    found.map(|(name, _)| *name)
}
