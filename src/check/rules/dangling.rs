//! Finds the selectors and references that match nothing after a change, and that no diagnosis follows.

use serde_json::Value;

use super::{Changed, CheckKind, ObjectResult, Syncs, references::generators};
use crate::{
    domain::{
        BeforeAfter, Kind, Labels, ObjectRef, Selector, WorkloadKind,
        declared::manifest::{kind, namespace, object_of},
        edit::{FieldPath, PathStep},
        is_platform_namespace,
        json::{items, name, text, texts},
        label,
    },
    insight::admission::template,
    inventory::Inventory,
};

/// What a field points at.
#[derive(PartialEq)]
enum Target {
    Pods(Selector, Vec<String>),
    /// The Services in some namespaces, with the names of the ports that they must have.
    Services(Selector, Vec<String>, Vec<String>),
    Object(ObjectRef),
}

impl Target {
    fn namespaces(&self) -> Vec<&str> {
        match self {
            Self::Pods(_, all) | Self::Services(_, all, _) => {
                all.iter().map(|one| &**one).collect()
            }
            Self::Object(object) => vec![&object.key.namespace],
        }
    }
}

/// One version of the cluster, with the manifests that its inventory has only in part.
struct Cluster<'a> {
    inventory: &'a Inventory,
    manifests: Vec<&'a Value>,
}

fn item(list: &[&str], at: usize) -> FieldPath {
    let mut path = FieldPath::of(list);
    path.0.push(PathStep::Index(at));
    path
}

/// Returns the selectors and the references of a manifest.
fn targets(manifest: &Value) -> Vec<(FieldPath, Target)> {
    let spec = &manifest["spec"];
    let own = namespace(manifest);
    let at = |key| FieldPath::of(&["spec", key]);
    let pods = |selector| Target::Pods(Selector::of_json(selector), vec![own.into()]);
    let object = |kind, within, name| Target::Object(ObjectRef::new(kind, within, name));
    let monitored = || match texts(&spec["namespaceSelector"]["matchNames"]) {
        named if named.is_empty() => vec![own.to_owned()],
        named => named.into_iter().map(String::from).collect(),
    };
    match kind(manifest) {
        "NetworkPolicy" => vec![(at("podSelector"), pods(&spec["podSelector"]))],
        "PodDisruptionBudget" => vec![(at("selector"), pods(&spec["selector"]))],
        _ if spec["namespaceSelector"]["any"] == true => Vec::new(),
        "PodMonitor" => {
            let selector = Selector::of_json(&spec["selector"]);
            vec![(at("selector"), Target::Pods(selector, monitored()))]
        }
        "ServiceMonitor" => {
            let ports = items(&spec["endpoints"])
                .iter()
                .filter_map(|one| one["port"].as_str());
            let ports = ports.map(String::from).collect();
            let selector = Selector::of_json(&spec["selector"]);
            vec![(
                at("selector"),
                Target::Services(selector, monitored(), ports),
            )]
        }
        "HorizontalPodAutoscaler" | "ScaledObject" | "VerticalPodAutoscaler" => {
            let key = if spec["targetRef"].is_object() {
                "targetRef"
            } else {
                "scaleTargetRef"
            };
            let kind = spec[key]["kind"].as_str().unwrap_or("Deployment");
            vec![(at(key), object(kind, own, text(&spec[key]["name"])))]
        }
        "RoleBinding" | "ClusterRoleBinding" => {
            let subjects = items(&manifest["subjects"]).iter().enumerate();
            // Every namespace gets the first of these accounts, and on OpenShift the others.
            let is_provided = |name| ["default", "builder", "deployer", "pipeline"].contains(&name);
            subjects
                .filter(|(_, one)| {
                    one["kind"] == "ServiceAccount" && !is_provided(text(&one["name"]))
                })
                .map(|(at, one)| {
                    let within = one["namespace"].as_str().unwrap_or(own);
                    (
                        item(&["subjects"], at),
                        object("ServiceAccount", within, text(&one["name"])),
                    )
                })
                .collect()
        }
        "L2Advertisement" | "BGPAdvertisement" => {
            let pools = texts(&spec["ipAddressPools"]).into_iter().enumerate();
            pools
                .map(|(at, pool)| {
                    (
                        item(&["spec", "ipAddressPools"], at),
                        object("IPAddressPool", own, pool),
                    )
                })
                .collect()
        }
        "Schedule" => {
            let named = texts(&spec["template"]["includedNamespaces"])
                .into_iter()
                .enumerate();
            let list = ["spec", "template", "includedNamespaces"];
            named
                .filter(|(_, name)| !name.contains(['*', '?', '[']))
                .map(|(at, name)| (item(&list, at), object("Namespace", "", name)))
                .collect()
        }
        "VirtualMachine" => {
            let list = ["spec", "template", "spec", "networks"];
            let networks = items(&spec["template"]["spec"]["networks"])
                .iter()
                .enumerate();
            networks
                .filter_map(|(at, network)| {
                    let written = network["multus"]["networkName"].as_str()?;
                    let (within, name) = written.split_once('/').unwrap_or((own, written));
                    Some((
                        item(&list, at),
                        object("NetworkAttachmentDefinition", within, name),
                    ))
                })
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the objects that the changed manifests refer to, which the cluster has to be asked for.
pub(crate) fn referenced(manifest: &Value) -> impl Iterator<Item = ObjectRef> {
    targets(manifest)
        .into_iter()
        .filter_map(|(_, target)| match target {
            Target::Object(object) if !object.key.name.is_empty() => Some(object),
            _ => None,
        })
}

impl Cluster<'_> {
    /// Says what a target lacks, if it is known to match nothing.
    fn gap(&self, target: &Target) -> Option<String> {
        match target {
            Target::Pods(selector, _) if selector.selects_all() => None,
            Target::Pods(selector, namespaces) => {
                let is_met = |within: &String| {
                    self.inventory.why_not_read(Kind::Pod, within).is_some()
                        || self
                            .pod_labels(within)
                            .iter()
                            .any(|labels| selector.matches(labels))
                };
                (!namespaces.iter().any(is_met)).then(|| "selects no pod".into())
            }
            Target::Services(selector, namespaces, ports) => {
                let inventory = self.inventory;
                if namespaces
                    .iter()
                    .any(|one| inventory.why_not_read(Kind::Service, one).is_some())
                {
                    return None;
                }
                let all = namespaces
                    .iter()
                    .flat_map(|one| inventory.services.in_namespace(one));
                let selected = Vec::from_iter(all.filter(|one| selector.matches(&one.meta.labels)));
                if selected.is_empty() {
                    return Some("selects no Service".into());
                }
                let mut offered = selected.iter().flat_map(|service| service.ports.iter());
                let has_any = ports.is_empty()
                    || offered.any(|port| ports.iter().any(|one| port.name == **one));
                (!has_any).then(|| {
                    format!(
                        "selects no Service with a port named {}",
                        ports.join(" or ")
                    )
                })
            }
            Target::Object(object) => {
                let is_declared = self.manifests.iter().any(|one| object_of(one) == *object);
                (!is_declared && self.inventory.exists(object).is_absent())
                    .then(|| format!("refers to {}, which does not exist", label(object)))
            }
        }
    }

    /// Returns the labels of the pods that run in a namespace, or that a template is for.
    fn pod_labels(&self, within: &str) -> Vec<Labels> {
        let inventory = self.inventory;
        let pods = inventory
            .pods
            .in_namespace(within)
            .map(|pod| pod.meta.labels.clone());
        let kinds = [
            WorkloadKind::Deployment,
            WorkloadKind::StatefulSet,
            WorkloadKind::DaemonSet,
        ];
        let workloads = kinds
            .into_iter()
            .flat_map(|kind| inventory.workloads(kind).in_namespace(within));
        let declared = self.manifests.iter().filter(|one| namespace(one) == within);
        let templates = declared.filter_map(|one| template::path(kind(one)).get(one));
        pods.chain(workloads.map(|workload| workload.template_labels.clone()))
            .chain(templates.map(|template| Labels::of_json(&template["metadata"]["labels"])))
            .collect()
    }
}

/// Reports each selector and reference that matches nothing only after the change.
pub(crate) fn examine(
    syncs: &Syncs,
    versions: &BeforeAfter<Inventory>,
    has_cluster: bool,
) -> Vec<ObjectResult> {
    let others = || syncs.others.iter().map(|(_, other)| other);
    let before = Cluster {
        inventory: &versions.before,
        manifests: syncs.running().collect(),
    };
    let after = Cluster {
        inventory: &versions.after,
        manifests: syncs
            .applied()
            .map(|applied| applied.after)
            .chain(others())
            .collect(),
    };
    let mut results = Vec::new();
    for change in syncs.applied() {
        if !change.sync.is_here || change.sync.is_live || !change.sync.is_exact {
            continue;
        }
        for (field, target) in targets(change.after) {
            let was_dangling = || {
                let mut earlier = targets(change.before).into_iter();
                earlier.any(|(_, old)| old == target && before.gap(&old).is_some())
            };
            if let Some(gap) = after.gap(&target)
                && !was_dangling()
                && is_complete(change, &target, syncs, &after, has_cluster)
            {
                let place = if has_cluster {
                    "in Git or in the cluster"
                } else {
                    "in Git"
                };
                let result = change.refused(CheckKind::Reference, format!("{field} {gap} {place}"));
                results.push(result.warning().at(field));
            }
        }
    }
    results
}

/// Whether nothing is still to come, or hidden from the check, that could match a target.
fn is_complete(
    change: Changed<'_>,
    target: &Target,
    syncs: &Syncs,
    after: &Cluster<'_>,
    has_cluster: bool,
) -> bool {
    let is_known = |within: &str| {
        let made = generators(syncs, within, &change.object());
        let is_running = |generator: &&Value| {
            syncs
                .find(&object_of(generator))
                .is_none_or(|one| one.before == one.after)
        };
        if has_cluster {
            return made.iter().all(is_running);
        }
        let has_workload =
            |one: &&Value| namespace(one) == within && template::pod_of(one).is_some();
        made.is_empty()
            && !is_platform_namespace(within)
            && !syncs.opaque_namespaces.contains(within)
            && after.manifests.iter().any(has_workload)
    };
    let is_created = matches!(target, Target::Object(object) if object.kind == "Namespace" && syncs.creates_namespace(&object.key.name));
    // The pods of a Job have labels that its template lacks.
    let is_of_job = matches!(target, Target::Pods(selector, _) if selector.labels.iter().any(|(key, _)| key.ends_with("job-name")));
    !syncs.is_partial
        && !is_created
        && !is_of_job
        && !name(change.after).is_empty()
        && target.namespaces().into_iter().all(is_known)
}
