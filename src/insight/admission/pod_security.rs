//! The Pod Security level that a namespace enforces.

use serde_json::Value;

use super::{
    Admission, Privilege,
    privilege::{SAFE_SYSCTLS, effective, privileges},
    scc,
    template::containers,
};
use crate::{
    domain::{
        BeforeAfter,
        json::{text, texts},
    },
    inventory::Inventory,
};

const BASELINE_CAPABILITIES: [&str; 13] = [
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];
const BASELINE_SELINUX_TYPES: [&str; 4] = [
    "container_t",
    "container_init_t",
    "container_kvm_t",
    "container_engine_t",
];
const RESTRICTED_VOLUMES: [&str; 9] = [
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// Judges a change to a pod. Returns `None` if the namespace's labels enforce no level.
pub(crate) fn check(
    inventory: &Inventory,
    namespace: &str,
    pods: BeforeAfter<&Value>,
) -> Option<Admission> {
    let Some(found) = inventory.namespaces.find("", namespace) else {
        return Some(Admission::Open(format!(
            "Namespace {namespace} was not read"
        )));
    };
    let level = found
        .meta
        .labels
        .get("pod-security.kubernetes.io/enforce")
        .filter(|level| *level != "privileged")?;
    let is_restricted = level != "baseline";
    // An SCC fills in the required fields before the level is checked.
    let requires_fields = is_restricted && !scc::apply_in(inventory, namespace);
    let BeforeAfter { before, after } = pods.map(|pod| {
        let forbidden = privileges(pod).into_iter().filter(|privilege| {
            !baseline_allows(privilege) || is_restricted && !restricted_allows(privilege)
        });
        let forbidden = forbidden.map(|privilege| format!("level {level} forbids {privilege}"));
        let mut violations: Vec<_> = forbidden.collect();
        if requires_fields {
            violations.extend(containers(pod).flat_map(|container| missing_fields(pod, container)));
        }
        violations
    });
    Some(Admission::of_violations(
        &before,
        &after,
        format!("the pod meets level {level}"),
    ))
}

fn baseline_allows(privilege: &Privilege) -> bool {
    match privilege {
        Privilege::Privileged | Privilege::HostNamespace(_) | Privilege::HostPort(_) => false,
        Privilege::Capability(name) => BASELINE_CAPABILITIES.contains(&name.as_str()),
        Privilege::Volume(source) => source != "hostPath",
        Privilege::Seccomp(profile, _) => profile != "Unconfined",
        Privilege::Sysctl(name) => SAFE_SYSCTLS.contains(&name.as_str()),
        Privilege::SeLinux(key, value) => {
            key == "level"
                || value.is_empty()
                || key == "type" && BASELINE_SELINUX_TYPES.contains(&value.as_str())
        }
        _ => true,
    }
}

fn restricted_allows(privilege: &Privilege) -> bool {
    match privilege {
        Privilege::User(0) | Privilege::MayBeRoot | Privilege::Escalation => false,
        Privilege::Capability(name) => name == "NET_BIND_SERVICE",
        Privilege::Volume(source) => RESTRICTED_VOLUMES.contains(&source.as_str()),
        _ => true,
    }
}

fn missing_fields(pod: &Value, container: &Value) -> Vec<String> {
    let context = &container["securityContext"];
    let required = [
        (
            "allowPrivilegeEscalation: false",
            context["allowPrivilegeEscalation"] == false,
        ),
        (
            "capabilities.drop: [ALL]",
            texts(&context["capabilities"]["drop"]).contains(&"ALL"),
        ),
        (
            "runAsNonRoot: true",
            *effective(pod, container, "runAsNonRoot") == true,
        ),
        (
            "a seccompProfile",
            effective(pod, container, "seccompProfile").is_object(),
        ),
    ];
    let missing = required.into_iter().filter(|(_, is_set)| !is_set);
    missing
        .map(|(field, _)| {
            format!(
                "level restricted requires {field} for {}",
                text(&container["name"])
            )
        })
        .collect()
}
