//! Rules for container privileges and security contexts.

use serde_json::json;

use crate::{
    domain::{Container, Text, VolumeSource},
    insight::admission::{
        Privilege,
        scc::{self, Sccs},
        template,
    },
    insight::policy::{
        Finding, Severity,
        context::PolicyContext,
        mount_sidecars::is_fuse,
        secret_patterns::has_word,
        workload::{ContainerKind, PolicyWorkload},
    },
};

/// Capabilities that let a container escape its isolation.
const DANGEROUS: &str = "ALL SYS_ADMIN NET_ADMIN SYS_PTRACE SYS_MODULE SYS_RAWIO SYS_BOOT SYS_TIME DAC_READ_SEARCH \
    DAC_OVERRIDE NET_RAW BPF PERFMON MAC_ADMIN MAC_OVERRIDE SYSLOG";

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for workload in &cx.workloads {
        let forced = Enforced::on(cx, workload);
        for (container_kind, container) in workload.containers() {
            let check = ContainerCheck {
                cx,
                workload,
                container_kind,
                container,
            };
            let fuse = is_fuse(cx, workload.spec, container);
            found.extend(check.privileged(fuse));
            if fuse {
                continue;
            }
            if !forced.non_root {
                found.extend(check.root());
            }
            if !forced.hardened {
                found.extend(check.escalation());
                found.extend(check.capabilities());
            }
        }
        let scc = scc_of(cx, workload);
        let profile = Privilege::Seccomp("RuntimeDefault".into(), String::new());
        let forbids_profile =
            |scc| Sccs::of(cx.inventory, workload.meta.namespace()).forbids(scc, &profile);
        if !forced.hardened && !scc.is_some_and(forbids_profile) {
            found.extend(no_seccomp(cx, workload));
        }
        found.extend(shares_host(cx, workload));
        found.extend(default_account(cx, workload, scc));
    }
    found
}

/// Returns the SCC of a workload's newest pod, or else the narrowest that admits its template.
fn scc_of<'a>(cx: &PolicyContext<'a>, workload: &PolicyWorkload<'a>) -> Option<&'a str> {
    let namespace = workload.meta.namespace();
    match workload
        .pods
        .iter()
        .max_by_key(|pod| pod.meta.created.time())
    {
        Some(pod) => scc::admitted_under(pod),
        None if scc::apply_in(cx.inventory, namespace) => {
            Sccs::of(cx.inventory, namespace).narrowest(&template::of_spec(workload.spec))
        }
        None => None,
    }
}

/// The settings that OpenShift enforces on a workload's pods, even if the manifest omits them.
struct Enforced {
    /// A non-root user.
    non_root: bool,
    /// No privilege escalation, no capabilities, and a seccomp profile.
    hardened: bool,
}

impl Enforced {
    fn on(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Self {
        let running = workload.pods.iter().filter(|pod| &*pod.phase == "Running");
        let constraints: Vec<&Text> = running
            .filter_map(|pod| pod.meta.annotations.get("openshift.io/scc"))
            .collect();
        let all = |names: &[&str]| {
            !constraints.is_empty() && constraints.iter().all(|scc| names.contains(&&***scc))
        };
        let explicit_root = workload
            .containers()
            .any(|(_, container)| container.security.run_as_user == Some(0))
            || workload.spec.security.run_as_user == Some(0);
        // if no pod is running, the namespace's UID range shows which user a pod would get
        let has_uid_range = || {
            let namespace = cx
                .inventory
                .namespaces
                .find("", &workload.meta.key.namespace);
            constraints.is_empty()
                && !explicit_root
                && namespace.is_some_and(|object| {
                    object.meta.annotations.has("openshift.io/sa.scc.uid-range")
                })
        };
        Self {
            non_root: all(&["restricted", "restricted-v2", "restricted-v3", "nonroot-v2"])
                || has_uid_range(),
            hardened: all(&["restricted-v2", "restricted-v3", "nonroot-v2"]),
        }
    }
}

/// Security checks of one container of a workload.
struct ContainerCheck<'e, 'a> {
    cx: &'e PolicyContext<'a>,
    workload: &'e PolicyWorkload<'a>,
    container_kind: ContainerKind,
    container: &'a Container,
}

impl ContainerCheck<'_, '_> {
    fn finding(&self, id: &str, severity: Severity) -> Finding {
        self.cx
            .workload_finding(id, severity, self.workload)
            .in_container(self.container)
    }

    fn field(&self, name: &str) -> String {
        self.workload.container_path(
            self.container_kind,
            self.container,
            &format!("securityContext.{name}"),
        )
    }

    fn change(&self, security: serde_json::Value) -> String {
        let change = json!({"securityContext": security});
        self.workload
            .patch_container(self.container_kind, self.container, change)
    }

    fn privileged(&self, fuse: bool) -> Option<Finding> {
        if self.container.security.privileged != Some(true) {
            return None;
        }
        let path = self.field("privileged");
        Some(if fuse {
            self.finding("privileged-container", Severity::Low)
                .with_evidence(
                    path,
                    "privileged: needed for a FUSE mount that the pod's other containers use",
                )
        } else {
            self.finding("privileged-container", Severity::High)
                .with_evidence(path, "privileged: true")
                .with_patch(self.change(json!({"privileged": false})))
        })
    }

    fn root(&self) -> Option<Finding> {
        let own = &self.container.security;
        let pod = &self.workload.spec.security;
        let user = own.run_as_user.or(pod.run_as_user);
        let not_root = own.run_as_non_root.or(pod.run_as_non_root) == Some(true);
        let (at, quote) = match user {
            Some(0) => ("runAsUser", "runAsUser 0, which is root"),
            Some(_) => return None,
            None if not_root => return None,
            None => (
                "runAsNonRoot",
                "neither runAsNonRoot nor a runAsUser: the image decides",
            ),
        };
        let security = match own.run_as_user {
            Some(_) => json!({"runAsUser": null, "runAsNonRoot": true}),
            None => json!({"runAsNonRoot": true}),
        };
        let entry = json!({"name": &*self.container.name, "securityContext": security});
        let mut change = json!({self.container_kind.field(): [entry]});
        // the container would otherwise inherit root from the pod
        if pod.run_as_user == Some(0) {
            change["securityContext"] = json!({"runAsUser": null});
        }
        Some(
            self.finding("runs-as-root", Severity::High)
                .with_evidence(self.field(at), quote)
                .with_patch(self.workload.patch_pod_spec(change)),
        )
    }

    fn escalation(&self) -> Option<Finding> {
        let quote = match self.container.security.escalation {
            Some(false) => return None,
            Some(true) => "allowPrivilegeEscalation: true",
            None => "not set, which allows escalation",
        };
        Some(
            self.finding("privilege-escalation-allowed", Severity::Medium)
                .with_evidence(self.field("allowPrivilegeEscalation"), quote)
                .with_patch(self.change(json!({"allowPrivilegeEscalation": false}))),
        )
    }

    fn capabilities(&self) -> Option<Finding> {
        let security = &self.container.security;
        let normalize = |name: &Text| name.to_uppercase().trim_start_matches("CAP_").to_owned();
        let added: Vec<String> = security
            .cap_add
            .iter()
            .map(normalize)
            .filter(|name| has_word(DANGEROUS, name))
            .collect();
        let drops = security
            .cap_drop
            .iter()
            .any(|name| normalize(name) == "ALL");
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
            finding = finding.with_evidence(self.field("capabilities.drop"), "does not drop ALL");
        }
        let mut change = json!({"drop": ["ALL"]});
        if !added.is_empty() {
            let harmless = security
                .cap_add
                .iter()
                .filter(|name| !added.contains(&normalize(name)));
            let harmless: Vec<&str> = harmless.map(|name| &**name).collect();
            change["add"] = json!((!harmless.is_empty()).then_some(harmless));
            let quote = format!("adds {}", added.join(", "));
            finding = finding.with_evidence(self.field("capabilities.add"), quote);
        }
        Some(finding.with_patch(self.change(json!({"capabilities": change}))))
    }
}

fn no_seccomp(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let is_good = |profile: &Text| matches!(&**profile, "RuntimeDefault" | "Localhost");
    let pod = &workload.spec.security.seccomp;
    let unconfined: Vec<&str> = workload
        .containers()
        .filter(|(_, container)| {
            let own = &container.security.seccomp;
            !is_good(if own.is_empty() { pod } else { own })
        })
        .map(|(_, container)| &*container.name)
        .collect();
    if unconfined.is_empty() {
        return None;
    }
    let security = json!({"seccompProfile": {"type": "RuntimeDefault"}});
    let mut change = json!({});
    if !is_good(pod) {
        change["securityContext"] = security.clone();
    }
    // a container's own profile overrides the pod's
    for kind in [ContainerKind::Main, ContainerKind::Init] {
        let entries: Vec<_> = workload
            .containers()
            .filter(|(own, container)| *own == kind && container.security.seccomp == "Unconfined")
            .map(|(_, container)| json!({"name": &*container.name, "securityContext": security}))
            .collect();
        if !entries.is_empty() {
            change[kind.field()] = entries.into();
        }
    }
    Some(
        cx.workload_finding("seccomp-missing", Severity::Low, workload)
            .with_evidence(
                workload.path("securityContext.seccompProfile"),
                format!(
                    "neither RuntimeDefault nor Localhost for {}",
                    unconfined.join(", ")
                ),
            )
            .with_patch(workload.patch_pod_spec(change)),
    )
}

fn shares_host(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let spec = workload.spec;
    let mut change = json!({});
    let mut evidence = Vec::new();
    for (field, shared) in [
        ("hostNetwork", spec.host_network),
        ("hostPID", spec.host_pid),
        ("hostIPC", spec.host_ipc),
    ] {
        if shared {
            evidence.push((field.to_owned(), format!("{field}: true")));
            change[field] = false.into();
        }
    }
    for volume in &spec.volumes {
        if let VolumeSource::HostPath(path, _) = &volume.source {
            evidence.push((
                format!("volumes[{}].hostPath", volume.name),
                format!("{path} on the node"),
            ));
        }
    }
    if evidence.is_empty() {
        return None;
    }
    let mut finding = cx.workload_finding("host-namespace", Severity::High, workload);
    for (field, quote) in evidence {
        finding = finding.with_evidence(workload.path(&field), quote);
    }
    let has_switch = change.as_object().is_some_and(|fields| !fields.is_empty());
    Some(if has_switch {
        finding.with_patch(workload.patch_pod_spec(change))
    } else {
        finding
    })
}

fn default_account(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    scc: Option<&str>,
) -> Option<Finding> {
    let account = &workload.spec.service_account;
    if !account.is_empty() && &**account != "default" {
        return None;
    }
    let name = &*workload.meta.key.name;
    let quote = if account.is_empty() {
        "not set, so default is used"
    } else {
        "default"
    };
    let field = workload.path("serviceAccountName");
    let finding = cx
        .workload_finding("default-service-account", Severity::Medium, workload)
        .with_evidence(&field, quote);
    Some(match scc.filter(|scc| !scc.starts_with("restricted")) {
        Some(scc) => finding.with_evidence(
            field,
            format!("another ServiceAccount first needs a grant of SCC {scc}"),
        ),
        None => finding.with_patch(workload.patch_pod_spec(json!({"serviceAccountName": name}))),
    })
}
