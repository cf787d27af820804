//! The differences between two pod specs. Values of variables and arguments are never kept, because
//! they may be secret.

use std::collections::{BTreeMap, BTreeSet};

use super::difference::{Area, Delta, Difference};
use crate::domain::{Container, PodSpec, ResourceList, Security, Text};

/// Returns the fields in which two pod specs differ.
pub(crate) fn differences(before: &PodSpec, after: &PodSpec) -> Vec<Difference> {
    let mut diff = Diff::default();
    for new in after.all_containers() {
        diff.container = Some(new.name.clone());
        match before.container(&new.name) {
            Some(old) if old == new => {}
            Some(old) => diff.containers(old, new),
            None => diff.push(Area::Container, "container", Delta::Added),
        }
    }
    for old in before.all_containers() {
        if after.container(&old.name).is_none() {
            diff.container = Some(old.name.clone());
            diff.push(Area::Container, "container", Delta::Removed);
        }
    }
    diff.container = None;
    diff.pods(before, after);
    diff.found
}

/// Collects differences.
#[derive(Default)]
struct Diff {
    /// The container that is being compared.
    container: Option<Text>,
    found: Vec<Difference>,
}

impl Diff {
    fn containers(&mut self, old: &Container, new: &Container) {
        let both = [old, new];
        self.value(Area::Image, "image", both.map(|c| Some(&c.image)));
        // The API server fills in the policy, so an empty one says nothing.
        if both.iter().all(|c| !c.pull_policy.is_empty()) {
            self.value(
                Area::Image,
                "imagePullPolicy",
                both.map(|c| Some(&c.pull_policy)),
            );
        }
        self.opaque(Area::Command, "command", both.map(|c| &c.command));
        self.arguments(both.map(|c| &c.args[..]));
        self.opaque(Area::Command, "workingDir", both.map(|c| &c.working_dir));
        let variables = both.map(|c| c.env.iter().map(|env| (&*env.name, &env.value)).collect());
        self.items(Area::Environment, "variable", variables);
        self.opaque(Area::Environment, "envFrom", both.map(|c| &c.env_from));
        self.amounts("request", both.map(|c| &c.requests));
        self.amounts("limit", both.map(|c| &c.limits));
        self.opaque(Area::Network, "ports", both.map(|c| &c.ports));
        self.opaque(Area::Network, "livenessProbe", both.map(|c| &c.liveness));
        self.opaque(Area::Network, "readinessProbe", both.map(|c| &c.readiness));
        self.opaque(Area::Network, "startupProbe", both.map(|c| &c.startup));
        let mounts = both.map(|c| c.mounts.iter().map(|mount| (&*mount.path, mount)).collect());
        self.items(Area::Storage, "mount", mounts);
        self.security(both.map(|c| &c.security));
    }

    fn pods(&mut self, old: &PodSpec, new: &PodSpec) {
        let both = [old, new];
        let selectors = both.map(|spec| &spec.node_selector);
        let keys = selectors.iter().flat_map(|labels| labels.iter());
        for key in keys.map(|(key, _)| key).collect::<BTreeSet<_>>() {
            let values = selectors.map(|labels| labels.get(key));
            self.value(Area::Placement, &format!("nodeSelector {key}"), values);
        }
        self.opaque(Area::Placement, "affinity", both.map(|spec| &spec.affinity));
        let tolerations = both.map(|spec| &spec.tolerations);
        self.opaque(Area::Placement, "tolerations", tolerations);
        let host_network = both.map(|spec| Some(spec.host_network));
        self.value(Area::Network, "hostNetwork", host_network);
        let volumes = both.map(|spec| {
            let volumes = spec.volumes.iter();
            volumes.map(|volume| (&*volume.name, volume)).collect()
        });
        self.items(Area::Storage, "volume", volumes);
        self.security(both.map(|spec| &spec.security));
        let accounts = both.map(|spec| Some(spec.service_account_name()));
        self.value(Area::Security, "service account", accounts);
    }

    fn security(&mut self, both: [&Security; 2]) {
        let area = Area::Security;
        self.value(area, "runAsUser", both.map(|s| s.run_as_user));
        self.value(area, "runAsGroup", both.map(|s| s.run_as_group));
        self.value(area, "fsGroup", both.map(|s| s.fs_group));
        let read_only = both.map(|s| s.read_only_root);
        self.value(area, "readOnlyRootFilesystem", read_only);
        self.value(area, "capabilities.drop", both.map(|s| listed(&s.cap_drop)));
        self.value(area, "capabilities.add", both.map(|s| listed(&s.cap_add)));
        self.value(area, "privileged", both.map(|s| s.privileged));
        self.value(area, "runAsNonRoot", both.map(|s| s.run_as_non_root));
        self.value(area, "allowPrivilegeEscalation", both.map(|s| s.escalation));
        let seccomp = both.map(|s| Some(&s.seccomp).filter(|kind| !kind.is_empty()));
        self.value(area, "seccompProfile", seccomp);
    }

    /// Names the long options that differ, or else the arguments as a whole.
    fn arguments(&mut self, both: [&[Text]; 2]) {
        let count = self.found.len();
        let options = both.map(|arguments| {
            let options = arguments.iter().filter(|word| word.starts_with("--"));
            options
                .map(|word| word.split_once(['=', ' ']).unwrap_or((word, "")))
                .collect()
        });
        self.items(Area::Command, "option", options);
        if self.found.len() == count {
            self.opaque(Area::Command, "args", both);
        }
    }

    fn amounts(&mut self, field: &str, both: [&ResourceList; 2]) {
        let resources = both.iter().flat_map(|list| list.iter());
        for resource in resources.map(|(name, _)| name).collect::<BTreeSet<_>>() {
            let amounts = both.map(|list| list.get(resource).map(|amount| amount.in_manifest()));
            self.value(Area::Resources, &format!("{resource} {field}"), amounts);
        }
    }

    /// Compares named items, without keeping their values.
    fn items<T: PartialEq>(&mut self, area: Area, noun: &str, [old, new]: [BTreeMap<&str, T>; 2]) {
        for name in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let change = match (old.get(name), new.get(name)) {
                (None, _) => Delta::Added,
                (_, None) => Delta::Removed,
                (before, after) if before != after => Delta::Changed,
                _ => continue,
            };
            self.push(area, &format!("{noun} {name}"), change);
        }
    }

    /// Compares a field whose values can be shown.
    fn value<T: PartialEq + ToString>(&mut self, area: Area, field: &str, both: [Option<T>; 2]) {
        if both[0] != both[1] {
            let [before, after] = both.map(|value| value.map(|value| value.to_string()));
            self.push(area, field, Delta::Values(before, after));
        }
    }

    /// Compares a field without keeping its values.
    fn opaque<T: PartialEq>(&mut self, area: Area, field: &str, [old, new]: [T; 2]) {
        if old != new {
            self.push(area, field, Delta::Changed);
        }
    }

    fn push(&mut self, area: Area, field: &str, change: Delta) {
        self.found.push(Difference {
            area,
            container: self.container.clone(),
            field: field.into(),
            change,
        });
    }
}

fn listed(words: &[Text]) -> Option<String> {
    (!words.is_empty()).then(|| words.join(" "))
}
