//! Answers a decision tree's questions from the cluster's state, and checks whether an object
//! follows the advice.

use std::collections::BTreeMap;

use super::{Outcome, Tree};
use crate::{
    domain::{
        Backend, Claim, Kind, Object, ObjectRef, PodSpec, Profile, Service, ServicePort, Workload,
    },
    insight::policy::is_shared_class,
    inventory::Inventory,
};

/// An answer derived from the cluster, with its reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Known {
    /// The answer.
    pub answer: &'static str,
    /// The reason for the answer.
    pub because: String,
}

/// Whether an object follows the advice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Verdict {
    /// Whether the object follows the advice.
    pub follows: bool,
    /// Describes the object's current setup, and what to do if that is wrong.
    pub words: String,
}

fn yes(because: impl Into<String>) -> Known {
    Known {
        answer: "yes",
        because: because.into(),
    }
}

fn no(because: impl Into<String>) -> Known {
    Known {
        answer: "no",
        because: because.into(),
    }
}

/// Returns the answers that can be derived from the cluster, by question id. Other questions are
/// omitted.
pub(crate) fn known(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    object: &Object,
) -> BTreeMap<String, Known> {
    let keywords = |question: &str| tree.known.get(question).map_or(&[] as &[_], Vec::as_slice);
    let found = match object {
        Object::Claim(claim) => of_claim(inventory, profile, claim, keywords("writes")),
        Object::Workload(workload) => vec![
            ("device", device(&workload.template)),
            (
                "bandwidth",
                bandwidth(profile, workload, keywords("bandwidth")),
            ),
        ],
        Object::Service(service) => vec![("protocol", protocol(service, keywords("http")))],
        _ => Vec::new(),
    };
    let named = found
        .into_iter()
        .map(|(question, known)| (question.to_owned(), known));
    named.collect()
}

fn of_claim(
    inventory: &Inventory,
    profile: &Profile,
    claim: &Claim,
    writers: &[String],
) -> Vec<(&'static str, Known)> {
    let mut found = vec![("existing", existing(inventory, profile, claim))];
    let key = &claim.meta.key;
    if let Some(vm) = inventory.indexes.vmis_by_claim.get(key).first() {
        found.push(("shared", no("one VM uses it")));
        found.push(("migrates", yes(format!("VM {vm} uses it as a disk"))));
        return found;
    }
    let pods: Vec<_> = inventory
        .pods_of_claim(key)
        .filter(|pod| !pod.is_finished())
        .collect();
    let Some(first) = pods.first() else {
        return found;
    };
    found.push(match pods.len() {
        1 => ("shared", no(format!("only pod {} uses it", first.meta.key))),
        many => ("shared", yes(format!("{many} pods use it"))),
    });
    found.push(("migrates", no("no VM uses it as a disk")));
    let images = pods.iter().flat_map(|pod| pod.spec.all_containers());
    let mut images = images.map(|container| &container.image);
    let writes = images.find(|image| image_matches(image, writers));
    found.push(match writes {
        Some(image) => ("writes", yes(format!("{image} is known to be write-heavy"))),
        None => (
            "writes",
            no("none of its images is known to be write-heavy"),
        ),
    });
    found
}

/// Whether the PV was created manually for existing data.
fn existing(inventory: &Inventory, profile: &Profile, claim: &Claim) -> Known {
    let volume = inventory.volumes.find("", &claim.volume);
    let library = &profile.media;
    let export = volume.and_then(|volume| volume.backend.nfs());
    match (volume, export) {
        (_, Some((server, path)))
            if !library.path.is_empty()
                && server == library.server
                && path.starts_with(&library.path) =>
        {
            yes(format!("its PV is {server}:{path}, the media library"))
        }
        (Some(volume), _) if matches!(volume.backend, Backend::Nfs(..)) => {
            yes("its PV is an NFS export that no StorageClass provisioned")
        }
        _ => no("its StorageClass provisions the PV"),
    }
}

/// Whether the last part of an image name contains one of the keywords.
pub(crate) fn image_matches(image: &str, keywords: &[String]) -> bool {
    let name = image.rsplit('/').next().unwrap_or(image);
    let name = name.split([':', '@']).next().unwrap_or(name);
    keywords.iter().any(|word| name.contains(word.as_str()))
}

/// Returns the first device plugin resource that a pod template requests.
pub(super) fn device_of(template: &PodSpec) -> Option<&str> {
    let limits = template
        .all_containers()
        .flat_map(|container| container.limits.iter());
    let mut names = limits.map(|(name, _)| &**name);
    names.find(|name| name.contains('/'))
}

fn device(template: &PodSpec) -> Known {
    match device_of(template) {
        Some(name) => yes(format!("it requests {name}")),
        None => no("it requests no device"),
    }
}

fn bandwidth(profile: &Profile, workload: &Workload, keywords: &[String]) -> Known {
    let name = &**workload.meta.name();
    if profile.media.apps.iter().any(|app| app == name) {
        return yes("the profile lists it as a media application");
    }
    let mut images = workload
        .template
        .containers
        .iter()
        .map(|container| &container.image);
    match images.find(|image| image_matches(image, keywords)) {
        Some(image) => yes(format!("{image} is known to be network-heavy")),
        None => no("none of its images is known to be network-heavy"),
    }
}

/// Whether a port's name or number is one of those that indicate HTTP.
pub(super) fn is_web_port(port: &ServicePort, web: &[String]) -> bool {
    let number = port.port.to_string();
    let named = |word: &String| *word == number || *word == *port.name;
    !matches!(&*port.protocol, "UDP" | "SCTP") && web.iter().any(named)
}

fn protocol(service: &Service, web: &[String]) -> Known {
    let is_web = |port: &&ServicePort| is_web_port(port, web);
    let describe = |port: &ServicePort| {
        let protocol = if port.protocol.is_empty() {
            "TCP"
        } else {
            &port.protocol
        };
        format!("port {} {protocol} {}", port.port, port.name)
            .trim_end()
            .to_owned()
    };
    let other = service.ports.iter().find(|port| !is_web(port));
    let (answer, port) = match (service.ports.iter().find(is_web), other) {
        (Some(port), _) => ("http", Some(port)),
        (None, other) => ("other", other),
    };
    Known {
        answer,
        because: port.map_or_else(|| "it has no port".to_owned(), describe),
    }
}

/// Classifies the volumes of a StorageClass: `shared`, `local`, or `single` for disks that follow
/// one pod.
pub(crate) fn class_trait(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    class: &str,
) -> Option<&'static str> {
    if let Some(facts) = profile.storage.get(class) {
        return Some(match (facts.shared, facts.local) {
            (true, _) => "shared",
            (_, true) => "local",
            _ => "single",
        });
    }
    let provisioner = &inventory.classes.find("", class)?.provisioner;
    let local = tree.known.get("local").map_or(&[] as &[_], Vec::as_slice);
    if local.iter().any(|word| provisioner.contains(word.as_str())) {
        return Some("local");
    }
    let claims = inventory.indexes.claims_by_class.get(class).iter();
    let mut claims = claims.filter_map(|key| inventory.claims.get(key));
    let is_bound_rwx = |claim: &std::sync::Arc<Claim>| {
        &*claim.phase == "Bound" && claim.modes.iter().any(|mode| &**mode == "ReadWriteMany")
    };
    Some(
        if is_shared_class(inventory, profile, class) || claims.any(is_bound_rwx) {
            "shared"
        } else {
            "single"
        },
    )
}

/// Checks whether an object follows the advice.
pub(crate) fn verdict(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    object: &Object,
    advice: &Outcome,
) -> Option<Verdict> {
    match object {
        Object::Claim(claim) => claim_verdict(tree, inventory, profile, claim, advice),
        Object::Workload(workload) => Some(workload_verdict(workload, advice)),
        Object::Service(service) => Some(service_verdict(inventory, service, advice)),
        _ => None,
    }
}

fn claim_verdict(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    claim: &Claim,
    advice: &Outcome,
) -> Option<Verdict> {
    let class = claim.class_name().filter(|class| !class.is_empty());
    let default = inventory.default_class().map(|class| class.meta.name());
    let found = match (class, claim.class_name()) {
        (None, Some(_)) => "static",
        _ => class_trait(tree, inventory, profile, class.or(default)?)?,
    };
    let storage = match found {
        "static" => "a static PV".to_owned(),
        _ => format!("{} ({found})", class.or(default)?),
    };
    let follows = found == advice.wants;
    let advice = if follows {
        ""
    } else {
        ": the StorageClass of a PVC cannot be changed, so create a new PVC and copy the data"
    };
    Some(Verdict {
        follows,
        words: format!("it uses {storage}{advice}"),
    })
}

/// Returns the entries of a node selector, except those for the operating system and architecture.
pub(super) fn node_constraints(spec: &PodSpec) -> impl Iterator<Item = (&str, &str)> {
    let entries = spec
        .node_selector
        .iter()
        .map(|(key, value)| (&**key, &**value));
    entries.filter(|(key, _)| !matches!(*key, "kubernetes.io/os" | "kubernetes.io/arch"))
}

fn workload_verdict(workload: &Workload, advice: &Outcome) -> Verdict {
    let spec = &workload.template;
    let selector: Vec<String> = node_constraints(spec)
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let prefers = !spec.affinity.node_preferred.is_empty();
    let (follows, words) = if !selector.is_empty() {
        let text = format!(
            "it requires a node with {}: without one it stays Pending",
            selector.join(", ")
        );
        (false, text)
    } else if !spec.affinity.node_required.is_empty() {
        (
            false,
            "it has a required node affinity: use a preferred one instead".into(),
        )
    } else if advice.wants == "preferred" && !prefers {
        (false, "it has no preferred node affinity".into())
    } else if prefers {
        (true, "it prefers certain nodes and requires none".into())
    } else {
        (true, "it requires no specific node".into())
    };
    Verdict { follows, words }
}

fn service_verdict(inventory: &Inventory, service: &Service, advice: &Outcome) -> Verdict {
    let name = service.meta.name();
    let mut ingresses = inventory.ingresses.in_namespace(service.meta.namespace());
    let ingress = ingresses.find(|ingress| ingress.rules.iter().any(|rule| rule.service == *name));
    let routes = inventory.custom(Kind::Route.as_str());
    let route = routes.and_then(|table| {
        let mut routes = table.in_namespace(service.meta.namespace());
        routes.find(|route| route.text("spec.to.name") == Some(&**name))
    });
    let (found, words) = match (ingress, route, &*service.kind) {
        (Some(ingress), ..) => (
            "ingress",
            format!("Ingress {} exposes it", ingress.meta.name()),
        ),
        (_, _, "LoadBalancer") => ("balancer", "it has its own load balancer address".into()),
        (_, Some(route), _) => ("route", format!("Route {} exposes it", route.meta.name())),
        _ => ("none", "it is not exposed outside the cluster".into()),
    };
    Verdict {
        // Most Services are internal to the cluster.
        follows: found == advice.wants || found == "none",
        words,
    }
}

/// Looks up an object, if the tree applies to its kind.
pub(crate) fn judged(tree: &Tree, inventory: &Inventory, object: &ObjectRef) -> Option<Object> {
    let applies = tree.about.iter().any(|kind| *kind == *object.kind);
    applies.then(|| inventory.object(object)).flatten()
}
