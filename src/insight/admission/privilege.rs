//! The fields of a pod that SCCs and Pod Security levels restrict.

use std::fmt;

use serde_json::Value;

use super::{
    scc::REQUIRED_SCC,
    template::{CONTAINER_LISTS, containers},
};
use crate::domain::{
    edit::{FieldPath, PathStep},
    json::{items, text, texts},
};

/// The sysctls that Kubernetes lets every pod set.
pub(super) const SAFE_SYSCTLS: [&str; 12] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];

/// Something that a pod asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Privilege {
    User(i64),
    /// `runAsNonRoot: false` without a `runAsUser`.
    MayBeRoot,
    FsGroup(i64),
    SupplementalGroup(i64),
    /// The type of a profile, and its file if that is `Localhost`.
    Seccomp(String, String),
    /// A key of `seLinuxOptions`, and its value.
    SeLinux(String, String),
    Sysctl(String),
    Capability(String),
    Privileged,
    Escalation,
    WritableRoot,
    /// `Network`, `PID` or `IPC`.
    HostNamespace(&'static str),
    /// The node's user namespace, which a pod has by default.
    HostUsers,
    HostPort(i64),
    /// A type of volume.
    Volume(String),
    RequiredScc(String),
}

impl Privilege {
    /// Whether admission chooses a value if the field is left out, so that many programs still work.
    pub(crate) const fn has_default(&self) -> bool {
        matches!(
            self,
            Self::User(_)
                | Self::MayBeRoot
                | Self::FsGroup(_)
                | Self::SupplementalGroup(_)
                | Self::Seccomp(..)
                | Self::SeLinux(..)
                | Self::Escalation
                | Self::RequiredScc(_)
        )
    }
}

impl fmt::Display for Privilege {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(id) => write!(out, "runAsUser {id}"),
            Self::MayBeRoot => write!(out, "runAsNonRoot false"),
            Self::FsGroup(id) => write!(out, "fsGroup {id}"),
            Self::SupplementalGroup(id) => write!(out, "supplementalGroups {id}"),
            Self::Seccomp(profile, _) => write!(out, "seccompProfile {profile}"),
            Self::SeLinux(key, value) => write!(out, "seLinuxOptions.{key} {value}"),
            Self::Sysctl(name) => write!(out, "sysctl {name}"),
            Self::Capability(name) => write!(out, "capability {name}"),
            Self::Privileged => write!(out, "privileged true"),
            Self::Escalation => write!(out, "allowPrivilegeEscalation true"),
            Self::WritableRoot => write!(out, "readOnlyRootFilesystem false"),
            Self::HostNamespace(name) => write!(out, "host{name}"),
            Self::HostUsers => write!(out, "hostUsers"),
            Self::HostPort(port) => write!(out, "hostPort {port}"),
            Self::Volume(source) => write!(out, "{source} volumes"),
            Self::RequiredScc(name) => write!(out, "annotation {REQUIRED_SCC}={name}"),
        }
    }
}

/// A privilege, and the field of a pod template that asks for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PrivilegeField {
    pub privilege: Privilege,
    pub path: FieldPath,
}

impl PrivilegeField {
    /// Returns those of a pod or a pod template.
    pub(crate) fn all(pod: &Value) -> Vec<Self> {
        let mut fields = Fields::default();
        fields.add_pod(pod);
        for list in CONTAINER_LISTS {
            for container in items(&pod["spec"][list]) {
                let path = FieldPath::of(&["spec", list]).item("name", container["name"].clone());
                fields.add_container(&path, container);
            }
        }
        fields.add_users(pod);
        fields.0
    }
}

pub(super) fn privileges(pod: &Value) -> Vec<Privilege> {
    let mut all = Vec::new();
    for field in PrivilegeField::all(pod) {
        if !all.contains(&field.privilege) {
            all.push(field.privilege);
        }
    }
    all
}

/// Returns a field of a container's security context, or else of its pod's.
pub(super) fn effective<'a>(pod: &'a Value, container: &'a Value, key: &str) -> &'a Value {
    match &container["securityContext"][key] {
        Value::Null => &pod["spec"]["securityContext"][key],
        own => own,
    }
}

/// Whether the image decides the user of any container.
pub(super) fn leaves_user_open(pod: &Value) -> bool {
    containers(pod).any(|container| effective(pod, container, "runAsUser").is_null())
}

/// Whether the kubelet refuses a container whose image runs as root.
pub(super) fn requires_image_user(pod: &Value) -> bool {
    containers(pod).any(|container| {
        effective(pod, container, "runAsUser").is_null()
            && *effective(pod, container, "runAsNonRoot") == true
    })
}

#[derive(Default)]
struct Fields(Vec<PrivilegeField>);

impl Fields {
    fn add(&mut self, parent: &FieldPath, keys: &[&str], privilege: Privilege) {
        let path = parent.clone().keys(keys);
        self.0.push(PrivilegeField { privilege, path });
    }

    fn add_pod(&mut self, pod: &Value) {
        if let Some(name) = pod["metadata"]["annotations"][REQUIRED_SCC].as_str() {
            let annotations = FieldPath::of(&["metadata", "annotations"]);
            self.add(
                &annotations,
                &[REQUIRED_SCC],
                Privilege::RequiredScc(name.into()),
            );
        }
        let spec = &pod["spec"];
        let path = FieldPath::of(&["spec"]);
        for name in ["Network", "PID", "IPC"] {
            let key = format!("host{name}");
            if spec[&key] == true {
                self.add(&path, &[&key], Privilege::HostNamespace(name));
            }
        }
        if spec["hostUsers"] != false {
            self.add(&path, &["hostUsers"], Privilege::HostUsers);
        }
        for (source, _) in items(&spec["volumes"])
            .iter()
            .filter_map(Value::as_object)
            .flatten()
            .filter(|(_, value)| value.is_object())
        {
            self.add(&path, &["volumes"], Privilege::Volume(source.clone()));
        }
        let context = &spec["securityContext"];
        let path = path.keys(&["securityContext"]);
        if let Some(id) = context["fsGroup"].as_i64() {
            self.add(&path, &["fsGroup"], Privilege::FsGroup(id));
        }
        for id in items(&context["supplementalGroups"])
            .iter()
            .filter_map(Value::as_i64)
        {
            self.add(
                &path,
                &["supplementalGroups"],
                Privilege::SupplementalGroup(id),
            );
        }
        for name in items(&context["sysctls"])
            .iter()
            .map(|sysctl| text(&sysctl["name"]))
        {
            let item = path.clone().keys(&["sysctls"]).item("name", name);
            self.add(&item, &[], Privilege::Sysctl(name.into()));
        }
        self.add_profiles(&path, context);
    }

    fn add_container(&mut self, path: &FieldPath, container: &Value) {
        for (index, port) in items(&container["ports"]).iter().enumerate() {
            if let Some(number @ 1..) = port["hostPort"].as_i64() {
                let mut item = path.clone().keys(&["ports"]);
                item.0.push(PathStep::Index(index));
                self.add(&item, &["hostPort"], Privilege::HostPort(number));
            }
        }
        let context = &container["securityContext"];
        let path = path.clone().keys(&["securityContext"]);
        for (key, value, privilege) in [
            ("privileged", true, Privilege::Privileged),
            ("allowPrivilegeEscalation", true, Privilege::Escalation),
            ("readOnlyRootFilesystem", false, Privilege::WritableRoot),
        ] {
            if context[key] == value {
                self.add(&path, &[key], privilege);
            }
        }
        for name in texts(&context["capabilities"]["add"]) {
            self.add(
                &path,
                &["capabilities", "add"],
                Privilege::Capability(name.into()),
            );
        }
        self.add_profiles(&path, context);
    }

    fn add_profiles(&mut self, path: &FieldPath, context: &Value) {
        let [profile, file] =
            ["type", "localhostProfile"].map(|key| text(&context["seccompProfile"][key]));
        if !profile.is_empty() {
            self.add(
                path,
                &["seccompProfile"],
                Privilege::Seccomp(profile.into(), file.into()),
            );
        }
        for (key, value) in context["seLinuxOptions"].as_object().into_iter().flatten() {
            self.add(
                path,
                &["seLinuxOptions"],
                Privilege::SeLinux(key.clone(), text(value).into()),
            );
        }
    }

    /// The pod's user counts only for the containers that inherit it.
    fn add_users(&mut self, pod: &Value) {
        for list in CONTAINER_LISTS {
            for container in items(&pod["spec"][list]) {
                let (key, privilege) = match effective(pod, container, "runAsUser").as_i64() {
                    Some(id) => ("runAsUser", Privilege::User(id)),
                    None if *effective(pod, container, "runAsNonRoot") == false => {
                        ("runAsNonRoot", Privilege::MayBeRoot)
                    }
                    None => continue,
                };
                let owner = match container["securityContext"][key] {
                    Value::Null => FieldPath::of(&["spec"]),
                    _ => FieldPath::of(&["spec", list]).item("name", container["name"].clone()),
                };
                self.add(&owner, &["securityContext", key], privilege);
            }
        }
    }
}
