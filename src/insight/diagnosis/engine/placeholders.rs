//! Computes placeholder values for a runbook's text and commands, from an object and the profile.

use std::{net::Ipv4Addr, sync::LazyLock};

use regex::Regex;

use crate::{
    domain::{Backend, Claim, Kind, ObjectRef, Pod, Profile, VolumeSource},
    insight::{
        diagnosis::{DiagnosisInput, Facts},
        health::runs,
    },
    text::{shell_word, shell_words},
};

/// Formats an object as command arguments: `deploy web -n media`, `node w1`.
pub(crate) fn target(object: &ObjectRef) -> String {
    let kind = Kind::parse(&object.kind).map_or_else(
        || object.kind.to_lowercase(),
        |kind| kind.short().to_owned(),
    );
    match &*object.key.namespace {
        "" => shell_words(&[&*kind, &*object.key.name]),
        namespace => shell_words(&[&*kind, &*object.key.name, "-n", namespace]),
    }
}

/// Returns the word for a kind in a sentence.
pub(crate) fn kind_word(kind: &str) -> &str {
    match kind {
        "PersistentVolumeClaim" => "PVC",
        "PersistentVolume" => "PV",
        _ => kind,
    }
}

/// Returns all placeholder values for an object.
pub(crate) fn for_object(input: &DiagnosisInput<'_>, object: &ObjectRef) -> Facts {
    let inventory = input.inventory;
    let mut facts = Facts::from([
        ("kind".into(), object.kind.to_string()),
        ("name".into(), object.key.name.to_string()),
        ("object".into(), object.short()),
        ("target".into(), target(object)),
    ]);
    // Leave `ns` unset for a cluster-scoped object, or commands would contain an empty argument.
    if !object.key.namespace.is_empty() {
        facts.insert("ns".into(), object.key.namespace.to_string());
    }
    facts.extend(profile_facts(input.profile));
    match &*object.kind {
        "Pod" => {
            if let Some(pod) = inventory.pods.get(&object.key) {
                add_pod_facts(input, pod, &mut facts);
            }
        }
        "PersistentVolumeClaim" => {
            if let Some(claim) = inventory.claims.get(&object.key) {
                add_claim_facts(input, claim, &mut facts);
            }
        }
        "VirtualMachine" | "VirtualMachineInstance" => {
            facts.insert("vm".into(), object.key.name.to_string());
        }
        "Node" => {
            facts.insert("node".into(), object.key.name.to_string());
            facts.insert("each".into(), shell_word(&object.key.name).into_owned());
        }
        // This object has the same name as its node.
        "LVMVolumeGroupNodeStatus" => {
            facts.insert("node".into(), object.key.name.to_string());
        }
        _ => {}
    }
    if let Some(found) = inventory.object(object)
        && let Some(app) = inventory.app_above(&object.kind, found.meta())
    {
        facts.insert("app".into(), app.meta.key.name.to_string());
        if let Some(path) = inventory.source_path(app, found.meta()) {
            facts.insert("path".into(), path.to_string());
            // Signals of an application overwrite `path` with its own path, so keep a copy.
            facts.insert("declared".into(), path.to_string());
        }
    }
    facts
}

fn add_pod_facts(input: &DiagnosisInput<'_>, pod: &Pod, facts: &mut Facts) {
    let failing = pod.all_statuses().find(|status| !status.ready);
    let container = failing.map_or_else(
        || pod.spec.containers.first().map(|container| &**container),
        |status| pod.spec.container(&status.name),
    );
    if let Some(container) = container {
        facts.insert("container".into(), container.name.to_string());
        facts.insert("image".into(), container.image.to_string());
    }
    facts.insert("pod".into(), pod.meta.key.name.to_string());
    if let Some(node) = &pod.node {
        facts.insert("node".into(), node.to_string());
    }
    if let Some(vm) = pod.meta.labels.get("vm.kubevirt.io/name") {
        facts.insert("vm".into(), vm.to_string());
    }
    // A static pod is owned by its node, which is not a workload.
    if let Some(top) = input
        .inventory
        .top_owner(&pod.meta)
        .filter(|top| top.kind != "Node")
    {
        // The name of a TaskRun also says which task of its pipeline it is.
        let run = pod
            .meta
            .controller()
            .filter(|owner| runs::is_pipeline(&owner.kind));
        let name = run.map_or(&top.key.name, |run| &run.name);
        facts.insert("workload".into(), name.to_string());
        facts.insert("controller".into(), target(&top));
    }
    if let Some(server) = nfs_server(input, pod) {
        facts.insert("server".into(), server);
    }
}

fn add_claim_facts(input: &DiagnosisInput<'_>, claim: &Claim, facts: &mut Facts) {
    let inventory = input.inventory;
    facts.insert("claim".into(), claim.meta.key.name.to_string());
    facts.insert("wanted".into(), claim.requested.in_manifest());
    if !claim.capacity.is_zero() {
        facts.insert("has".into(), claim.capacity.in_manifest());
    }
    if let Some(class) = claim.class_name().filter(|class| !class.is_empty()) {
        facts.insert("class".into(), class.to_string());
        let is_shared = input
            .profile
            .storage
            .get(&**class)
            .is_some_and(|own| own.shared);
        facts.insert("on_shared_class".into(), is_shared.to_string());
    }
    facts.insert("access_modes".into(), claim.short_modes());
    let classes: Vec<&str> = inventory
        .classes
        .iter()
        .map(|class| &*class.meta.key.name)
        .collect();
    if !classes.is_empty() {
        facts.insert("classes".into(), classes.join(", "));
    }
    let mut users = inventory
        .pods_of_claim(&claim.meta.key)
        .filter(|pod| !pod.is_finished());
    if let Some(pod) = users.next() {
        facts.insert("pod".into(), pod.meta.key.name.to_string());
        if let Some(top) = inventory.top_owner(&pod.meta) {
            facts.insert("controller".into(), target(&top));
        }
    }
}

/// Returns the server of the first NFS volume that a pod mounts.
fn nfs_server(input: &DiagnosisInput<'_>, pod: &Pod) -> Option<String> {
    let inventory = input.inventory;
    let inline = pod
        .spec
        .volumes
        .iter()
        .find_map(|volume| match &volume.source {
            VolumeSource::Nfs(server, _) => Some(server.to_string()),
            _ => None,
        });
    inline.or_else(|| {
        pod.spec.claims().find_map(|name| {
            let claim = inventory.claims.find(&pod.meta.key.namespace, name)?;
            match &inventory.volumes.find("", &claim.volume)?.backend {
                Backend::Nfs(server, _) => Some(server.to_string()),
                Backend::Csi { attributes, .. } => {
                    attributes.get("server").map(|server| server.to_string())
                }
                _ => None,
            }
        })
    })
}

/// Returns the placeholder values from the profile, so that a fix can name the actual network or
/// StorageClass.
fn profile_facts(profile: &Profile) -> Facts {
    let network = profile.networks.get("storage").map_or_else(
        || "the storage network".to_owned(),
        |block| format!("the storage network {block}"),
    );
    let class = profile
        .storage
        .iter()
        .find(|(_, class)| class.shared)
        .map_or_else(
            || "a ReadWriteMany StorageClass".to_owned(),
            |(name, _)| format!("the shared StorageClass {name}"),
        );
    Facts::from([
        ("storage_network".into(), network),
        ("shared_class".into(), class),
    ])
}

/// Returns the first environment variable name in a text: upper case with at least one underscore.
pub(crate) fn variable(text: &str) -> Option<String> {
    static VARIABLE: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b").ok());
    let found = VARIABLE.as_ref()?.find(text)?;
    Some(found.as_str().to_owned())
}

/// Returns the first IPv4 address in a text.
pub(crate) fn address(text: &str) -> Option<Ipv4Addr> {
    static ADDRESS: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"(?-u)\b\d{1,3}(?:\.\d{1,3}){3}\b").ok());
    let mut found = ADDRESS.as_ref()?.find_iter(text);
    found.find_map(|candidate| candidate.as_str().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_names_an_object_with_its_namespace() {
        let claim = ObjectRef::new("PersistentVolumeClaim", "media", "films");
        assert_eq!(target(&claim), "pvc films -n media");
        assert_eq!(target(&ObjectRef::new("Node", "", "w1")), "node w1");
        let queue = ObjectRef::new("Queue", "app", "orders");
        assert_eq!(target(&queue), "queue orders -n app");
    }

    #[test]
    fn variable_is_recognized_by_upper_case() {
        let text = "Error: Environment variable API_KEY must be defined";
        assert_eq!(variable(text).as_deref(), Some("API_KEY"));
        assert_eq!(variable("FATAL: no port"), None);
    }

    #[test]
    fn the_first_address_of_a_text_is_found() {
        let text = "build 1.2.3.456: dial tcp 10.0.4.7:443: connect: no route to host";
        assert_eq!(address(text), Some(Ipv4Addr::new(10, 0, 4, 7)));
        assert_eq!(address("version 1.2.3"), None);
    }
}
