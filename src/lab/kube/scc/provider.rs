//! The reasons for which one SCC refuses a pod, in the server's words and order.

use serde_json::Value;

use crate::lab::objects::text;

const SECCOMP: &str = "seccomp.security.alpha.kubernetes.io";

struct Provider<'a> {
    scc: &'a Value,
    spec: &'a Value,
    /// The first and the last ID of the namespace.
    range: (i64, i64),
    errors: Vec<String>,
}

pub(super) fn errors(scc: &Value, namespace: &Value, spec: &Value) -> Vec<String> {
    let block = text(
        namespace,
        "/metadata/annotations/openshift.io~1sa.scc.uid-range",
    );
    let (first, size) = block.split_once('/').unwrap_or_default();
    let [first, size] = [first, size].map(|number| number.parse::<u32>().map_or(0, i64::from));
    let mut provider = Provider {
        scc,
        spec,
        range: (first, first + size - 1),
        errors: Vec::new(),
    };
    provider.check_pod();
    for list in ["initContainers", "containers"] {
        for (index, container) in items(&spec[list]).enumerate() {
            provider.check_container(&format!(".{list}[{index}]"), container);
        }
    }
    provider.errors
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

impl Provider<'_> {
    fn invalid(&mut self, path: &str, field: &str, value: impl std::fmt::Display, reason: &str) {
        let name = text(self.scc, "/metadata/name");
        self.errors.push(format!(
            "provider {name}: {path}.{field}: Invalid value: {value}: {reason}"
        ));
    }

    fn lists(&self, list: &str, name: &str) -> bool {
        items(&self.scc[list]).any(|entry| entry == name || entry == "*")
    }

    fn check_pod(&mut self) {
        let path = ".spec.securityContext";
        let context = &self.spec["securityContext"];
        let (first, last) = self.range;
        let supplemental =
            items(&context["supplementalGroups"]).map(|id| ("supplementalGroups", id, last));
        for (field, id, last) in
            std::iter::once(("fsGroup", &context["fsGroup"], first)).chain(supplemental)
        {
            if self.scc[field]["type"] == "MustRunAs"
                && id.as_i64().is_some_and(|id| !(first..=last).contains(&id))
            {
                self.invalid(
                    path,
                    field,
                    format!("[]int64{{{id}}}"),
                    &format!("{id} is not an allowed group"),
                );
            }
        }
        self.check_seccomp(&format!("{SECCOMP}/pod"), &context["seccompProfile"]);
        self.check_host(path);
        for (index, volume) in items(&self.spec["volumes"]).enumerate() {
            for (source, _) in volume.as_object().into_iter().flatten() {
                if source != "name" && !self.lists("volumes", source) {
                    self.errors.push(format!("spec.volumes[{index}]: Invalid value: \"{source}\": {source} volumes are not allowed to be used"));
                }
            }
        }
    }

    fn check_container(&mut self, path: &str, container: &Value) {
        let context = &container["securityContext"];
        let of_pod = &self.spec["securityContext"];
        let inherited = |field: &str| context.get(field).unwrap_or(&of_pod[field]);
        let (first, last) = self.range;
        match (
            text(self.scc, "/runAsUser/type"),
            inherited("runAsUser").as_i64(),
        ) {
            ("MustRunAsRange", Some(id)) if !(first..=last).contains(&id) => self.invalid(
                path,
                "runAsUser",
                id,
                &format!("must be in the ranges: [{first}, {last}]"),
            ),
            ("MustRunAsNonRoot", Some(0)) => self.invalid(
                path,
                "runAsUser",
                0,
                "running with the root UID is forbidden",
            ),
            _ => {}
        }
        self.check_seccomp(
            &format!("container.{SECCOMP}/{}", text(container, "/name")),
            inherited("seccompProfile"),
        );
        if context["privileged"] == true && self.scc["allowPrivilegedContainer"] != true {
            self.invalid(
                path,
                "privileged",
                true,
                "Privileged containers are not allowed",
            );
        }
        for name in items(&context["capabilities"]["add"]) {
            if !self.lists("allowedCapabilities", text(name, "")) {
                self.invalid(
                    path,
                    "capabilities.add",
                    name,
                    "capability may not be added",
                );
            }
        }
        self.check_host(path);
        for port in items(&container["ports"]).filter_map(|port| port["hostPort"].as_i64()) {
            if port > 0 && self.scc["allowHostPorts"] != true {
                self.invalid(
                    &path.repeat(2),
                    "hostPort",
                    port,
                    "Host ports are not allowed to be used",
                );
            }
        }
        if context["allowPrivilegeEscalation"] == true
            && self.scc["allowPrivilegeEscalation"] == false
        {
            self.invalid(
                path,
                "allowPrivilegeEscalation",
                true,
                "Allowing privilege escalation for containers is not allowed",
            );
        }
    }

    fn check_host(&mut self, path: &str) {
        for (name, word) in [("Network", "network"), ("PID", "PID"), ("IPC", "IPC")] {
            let field = format!("host{name}");
            if self.spec[&field] == true && self.scc[format!("allowHost{name}")] != true {
                self.invalid(
                    path,
                    &field,
                    true,
                    &format!("Host {word} is not allowed to be used"),
                );
            }
        }
    }

    fn check_seccomp(&mut self, annotation: &str, profile: &Value) {
        let name = match text(profile, "/type") {
            "" => return,
            "RuntimeDefault" => "runtime/default".into(),
            "Localhost" => format!("localhost/{}", text(profile, "/localhostProfile")),
            other => other.to_lowercase(),
        };
        let allowed: Vec<&str> = items(&self.scc["seccompProfiles"])
            .filter_map(Value::as_str)
            .collect();
        let reason = match allowed[..] {
            _ if self.lists("seccompProfiles", &name) => return,
            [] => "seccomp may not be set".into(),
            _ => format!(
                "{name} is not an allowed seccomp profile. Valid values are [{}]",
                allowed.join(" ")
            ),
        };
        self.errors.push(format!(
            "pod.metadata.annotations[{annotation}]: Forbidden: {reason}"
        ));
    }
}
