//! Rules for container privileges and security contexts.

use serde_json::json;

use super::super::{
    Finding, Severity,
    estate::Estate,
    fuse::is_fuse,
    load::{Load, Post},
    words::has_word,
};
use crate::domain::{Container, Text, VolumeSource};

/// Capabilities that let a container escape its isolation.
const DANGEROUS: &str = "ALL SYS_ADMIN NET_ADMIN SYS_PTRACE SYS_MODULE SYS_RAWIO SYS_BOOT SYS_TIME DAC_READ_SEARCH \
    DAC_OVERRIDE NET_RAW BPF PERFMON MAC_ADMIN MAC_OVERRIDE SYSLOG";

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for load in &of.loads {
        let forced = Forced::on(of, load);
        for (post, container) in load.containers() {
            let one = One {
                of,
                load,
                post,
                container,
            };
            let fuse = is_fuse(of, load.spec, container);
            found.extend(one.privileged(fuse));
            if fuse {
                continue;
            }
            if !forced.user {
                found.extend(one.root());
            }
            if !forced.rest {
                found.extend(one.escalation());
                found.extend(one.capabilities());
            }
        }
        if !forced.rest {
            found.extend(no_seccomp(of, load));
        }
        found.extend(shares_host(of, load));
        found.extend(default_account(of, load));
    }
    found
}

/// The settings that OpenShift enforces on a workload's pods, even if the manifest omits them.
struct Forced {
    /// A non-root user.
    user: bool,
    /// No privilege escalation, no capabilities, and a seccomp profile.
    rest: bool,
}

impl Forced {
    fn on(of: &Estate<'_>, load: &Load<'_>) -> Self {
        let running = load.pods.iter().filter(|pod| &*pod.phase == "Running");
        let constraints: Vec<&Text> = running
            .filter_map(|pod| pod.meta.annotations.get("openshift.io/scc"))
            .collect();
        let all = |names: &[&str]| {
            !constraints.is_empty() && constraints.iter().all(|one| names.contains(&&***one))
        };
        let explicit_root = load
            .containers()
            .any(|(_, one)| one.security.run_as_user == Some(0))
            || load.spec.security.run_as_user == Some(0);
        // if no pod is running, the namespace's UID range shows which user a pod would get
        let ranged = || {
            let namespace = of.inventory.namespaces.find("", &load.meta.key.namespace);
            constraints.is_empty()
                && !explicit_root
                && namespace
                    .is_some_and(|one| one.meta.annotations.has("openshift.io/sa.scc.uid-range"))
        };
        Self {
            user: all(&["restricted", "restricted-v2", "restricted-v3", "nonroot-v2"]) || ranged(),
            rest: all(&["restricted-v2", "restricted-v3", "nonroot-v2"]),
        }
    }
}

/// Security checks of one container of a workload.
struct One<'e, 'a> {
    of: &'e Estate<'a>,
    load: &'e Load<'a>,
    post: Post,
    container: &'a Container,
}

impl One<'_, '_> {
    fn finding(&self, id: &str, severity: Severity) -> Finding {
        self.of
            .load_finding(id, severity, self.load)
            .within(self.container)
    }

    fn field(&self, name: &str) -> String {
        self.load.path_in(
            self.post,
            self.container,
            &format!("securityContext.{name}"),
        )
    }

    fn change(&self, security: serde_json::Value) -> String {
        let change = json!({"securityContext": security});
        self.load.patch_container(self.post, self.container, change)
    }

    fn privileged(&self, fuse: bool) -> Option<Finding> {
        if self.container.security.privileged != Some(true) {
            return None;
        }
        let seen = self.field("privileged");
        Some(if fuse {
            self.finding("privileged-container", Severity::Low).saw(
                seen,
                "privileged: needed for a FUSE mount that the pod's other containers use",
            )
        } else {
            self.finding("privileged-container", Severity::High)
                .saw(seen, "privileged: true")
                .patched(self.change(json!({"privileged": false})))
        })
    }

    fn root(&self) -> Option<Finding> {
        let (own, pod) = (&self.container.security, &self.load.spec.security);
        let user = own.run_as_user.or(pod.run_as_user);
        let not_root = own.run_as_non_root.or(pod.run_as_non_root) == Some(true);
        let (at, words) = match user {
            Some(0) => ("runAsUser", "runAsUser 0, which is root"),
            Some(_) => return None,
            None if not_root => return None,
            None => (
                "runAsNonRoot",
                "neither runAsNonRoot nor a runAsUser: the image decides",
            ),
        };
        Some(
            self.finding("runs-as-root", Severity::High)
                .saw(self.field(at), words)
                .patched(self.change(match user {
                    Some(_) => json!({"runAsUser": null, "runAsNonRoot": true}),
                    None => json!({"runAsNonRoot": true}),
                })),
        )
    }

    fn escalation(&self) -> Option<Finding> {
        let words = match self.container.security.escalation {
            Some(false) => return None,
            Some(true) => "allowPrivilegeEscalation: true",
            None => "not set, which allows escalation",
        };
        Some(
            self.finding("privilege-escalation-allowed", Severity::Medium)
                .saw(self.field("allowPrivilegeEscalation"), words)
                .patched(self.change(json!({"allowPrivilegeEscalation": false}))),
        )
    }

    fn capabilities(&self) -> Option<Finding> {
        let security = &self.container.security;
        let plain = |name: &Text| name.to_uppercase().trim_start_matches("CAP_").to_owned();
        let added: Vec<String> = security
            .cap_add
            .iter()
            .map(plain)
            .filter(|name| has_word(DANGEROUS, name))
            .collect();
        let drops = security.cap_drop.iter().any(|name| plain(name) == "ALL");
        if drops && added.is_empty() {
            return None;
        }
        let severity = if added.is_empty() {
            Severity::Medium
        } else {
            Severity::High
        };
        let mut finding = self.finding("capabilities-not-dropped", severity);
        if !drops {
            finding = finding.saw(self.field("capabilities.drop"), "does not drop ALL");
        }
        if !added.is_empty() {
            let words = format!("adds {}", added.join(", "));
            finding = finding.saw(self.field("capabilities.add"), words);
        }
        Some(finding.patched(self.change(json!({"capabilities": {"drop": ["ALL"]}}))))
    }
}

fn no_seccomp(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let is_good = |profile: &Text| matches!(&**profile, "RuntimeDefault" | "Localhost");
    let pod = &load.spec.security.seccomp;
    let open: Vec<&str> = load
        .containers()
        .filter(|(_, one)| {
            let own = &one.security.seccomp;
            !is_good(if own.is_empty() { pod } else { own })
        })
        .map(|(_, one)| &*one.name)
        .collect();
    if open.is_empty() {
        return None;
    }
    let change = json!({"securityContext": {"seccompProfile": {"type": "RuntimeDefault"}}});
    Some(
        of.load_finding("seccomp-missing", Severity::Low, load)
            .saw(
                load.path("securityContext.seccompProfile"),
                format!(
                    "neither RuntimeDefault nor Localhost for {}",
                    open.join(", ")
                ),
            )
            .patched(load.change(change)),
    )
}

fn shares_host(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let spec = load.spec;
    let mut change = json!({});
    let mut seen = Vec::new();
    for (field, shared) in [
        ("hostNetwork", spec.host_network),
        ("hostPID", spec.host_pid),
        ("hostIPC", spec.host_ipc),
    ] {
        if shared {
            seen.push((field.to_owned(), format!("{field}: true")));
            change[field] = false.into();
        }
    }
    for volume in &spec.volumes {
        if let VolumeSource::HostPath(path, _) = &volume.source {
            seen.push((
                format!("volumes[{}].hostPath", volume.name),
                format!("{path} on the node"),
            ));
        }
    }
    if seen.is_empty() {
        return None;
    }
    let mut finding = of.load_finding("host-namespace", Severity::High, load);
    for (field, words) in seen {
        finding = finding.saw(load.path(&field), words);
    }
    let has_switch = change.as_object().is_some_and(|fields| !fields.is_empty());
    Some(if has_switch {
        finding.patched(load.change(change))
    } else {
        finding
    })
}

fn default_account(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let account = &load.spec.service_account;
    if !account.is_empty() && &**account != "default" {
        return None;
    }
    let name = &*load.meta.key.name;
    let words = if account.is_empty() {
        "not set, so default is used"
    } else {
        "default"
    };
    Some(
        of.load_finding("default-service-account", Severity::Medium, load)
            .saw(load.path("serviceAccountName"), words)
            .patched(load.change(json!({"serviceAccountName": name}))),
    )
}
