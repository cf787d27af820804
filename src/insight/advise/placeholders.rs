//! Values for template placeholders, taken from the object if possible and otherwise from the
//! profile.

use super::{Outcome, Place, Tree, facts};
use crate::{
    domain::{Claim, Object, Profile, Quantity, Service, Size, Workload},
    inventory::Inventory,
};

/// The object that a manifest is generated for.
#[derive(Clone, Debug, Default)]
pub struct Target {
    /// Namespace.
    pub namespace: String,
    /// Name.
    pub name: String,
    /// The object, if it exists.
    pub object: Option<Object>,
}

/// Returns the placeholder values, and a note for each one that must be filled in manually.
#[must_use]
pub fn places(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    target: &Target,
    advice: &Outcome,
) -> (Place, Vec<String>) {
    let mut places = Place::from([
        ("name", vec![target.name.clone()]),
        ("namespace", vec![target.namespace.clone()]),
    ]);
    let mut notes = Vec::new();
    let mut put = |name: &'static str, found: Option<String>, default: &str, description: &str| {
        let used = advice.manifest.contains(&format!("{{{name}}}"));
        if found.is_none() && used {
            notes.push(format!("{default}: {description}"));
        }
        places.insert(name, vec![found.unwrap_or_else(|| default.to_owned())]);
    };
    let (claim, workload, service) = match &target.object {
        Some(Object::Claim(claim)) => (Some(&**claim), None, None),
        Some(Object::Workload(workload)) => (None, Some(&**workload), None),
        Some(Object::Service(service)) => (None, None, Some(&**service)),
        _ => (None, None, None),
    };
    let class = class_with(tree, inventory, profile, &advice.wants);
    let description = format!(
        "a StorageClass with {} volumes; the profile names none",
        advice.wants
    );
    put("class", class, "CLASS", &description);
    let share = nfs_export(inventory, profile, claim);
    let (server, path) = share.unzip();
    put("server", server, "SERVER", "the file server");
    put("path", path, "/PATH", "the exported directory");
    let size = claim.map(|claim| claim.requested.max(claim.capacity));
    let size = size.filter(|size| !size.is_zero()).map(amount);
    put("size", size, "10Gi", "the required size");
    let domain = domain(inventory, profile);
    let host = domain.map(|domain| format!("{}.{domain}", target.name));
    put("host", host, "HOST", "the DNS name");
    let port = service.and_then(|service| service.ports.first());
    let port = port.map(|port| port.port.to_string());
    put("port", port, "8080", "the port of the Service");
    let device = workload.and_then(|workload| facts::device_of(&workload.template));
    let description = "the resource that the device plugin offers";
    put("device", device.map(str::to_owned), "DEVICE", description);
    places.extend(of_workload(profile, workload));
    let nodes = fast_nodes(profile);
    if nodes.is_empty() && advice.manifest.contains("{fast-blade}") {
        notes.push("NODE: the nodes with the fastest link; the profile names none".into());
    }
    let nodes = if nodes.is_empty() {
        vec!["NODE".into()]
    } else {
        nodes
    };
    places.insert("fast-blade", nodes);
    places.extend(of_service(profile, service, &target.name));
    (places, notes)
}

/// Formats a quantity with the largest binary suffix that divides it.
fn amount(size: Quantity) -> String {
    let bytes = size.value();
    let units = [(1_i64 << 40, "Ti"), (1 << 30, "Gi"), (1 << 20, "Mi")];
    let unit = units.into_iter().find(|(unit, _)| bytes % unit == 0);
    unit.map_or_else(
        || size.to_string(),
        |(unit, suffix)| format!("{}{suffix}", bytes / unit),
    )
}

/// Returns a StorageClass with this type of volume: one from the profile, otherwise the default,
/// otherwise any.
fn class_with(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    wants: &str,
) -> Option<String> {
    let fits = |class: &str| facts::class_trait(tree, inventory, profile, class) == Some(wants);
    let named = profile.storage.keys().map(String::as_str);
    let default = inventory.default_class().map(|class| &**class.meta.name());
    let all = inventory.classes.iter().map(|class| &**class.meta.name());
    let mut classes = named.chain(default).chain(all);
    classes.find(|class| fits(class)).map(str::to_owned)
}

/// Returns the NFS export behind a PVC, otherwise the profile's media library.
fn nfs_export(
    inventory: &Inventory,
    profile: &Profile,
    claim: Option<&Claim>,
) -> Option<(String, String)> {
    let volume = claim.and_then(|claim| inventory.volumes.find("", &claim.volume));
    let export = volume.and_then(|volume| volume.backend.nfs());
    let library = (profile.media.server.as_str(), profile.media.path.as_str());
    let (server, path) = export.or((!library.0.is_empty()).then_some(library))?;
    Some((server.to_owned(), path.to_owned()))
}

/// Returns the profile's domain, otherwise that of the first Ingress.
fn domain(inventory: &Inventory, profile: &Profile) -> Option<String> {
    let own = Some(&profile.ingress.domain).filter(|domain| !domain.is_empty());
    own.cloned().or_else(|| {
        let mut hosts = inventory
            .ingresses
            .iter()
            .flat_map(|ingress| &ingress.rules);
        hosts.find_map(|(host, ..)| Some(host.split_once('.')?.1.to_owned()))
    })
}

/// Returns the nodes that have the fastest link in the profile.
fn fast_nodes(profile: &Profile) -> Vec<String> {
    let links = profile.blades.values().map(|node| node.link_gbit);
    let fastest = links.max().filter(|gbit| *gbit > 0);
    let fast = profile
        .blades
        .iter()
        .filter(|(_, node)| Some(node.link_gbit) == fastest);
    fast.map(|(name, _)| name.clone()).collect()
}

/// Returns the kind, container name and resources of a workload. Resources default to the profile's
/// `small` size.
fn of_workload(profile: &Profile, workload: Option<&Workload>) -> Place {
    let container = workload.and_then(|workload| workload.template.containers.first());
    let size = profile.sizes.get("small").cloned().unwrap_or_default();
    let Size {
        cpu,
        memory,
        cpu_limit,
        memory_limit,
    } = size;
    let resource = |limits: bool, name: &str, default: String| {
        let list = container.map(|container| {
            if limits {
                &container.limits
            } else {
                &container.requests
            }
        });
        let found = list.and_then(|list| list.get(name));
        found.map_or(default, |found| {
            if name == "cpu" {
                found.to_string()
            } else {
                amount(found)
            }
        })
    };
    let kind = workload.map_or("Deployment", |workload| workload.kind.kind().as_str());
    let name = container.map_or("app", |container| &container.name);
    Place::from([
        ("kind", vec![kind.to_owned()]),
        ("container", vec![name.to_owned()]),
        ("cpu", vec![resource(false, "cpu", cpu)]),
        ("memory", vec![resource(false, "memory", memory)]),
        ("cpu-limit", vec![resource(true, "cpu", cpu_limit)]),
        ("memory-limit", vec![resource(true, "memory", memory_limit)]),
    ])
}

/// Quotes a value so that YAML reads it as a string.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Returns the annotations for an Ingress, and the selector and ports of a Service.
fn of_service(profile: &Profile, service: Option<&Service>, name: &str) -> Place {
    let annotations = profile.ingress.annotations.iter();
    let annotations = annotations.map(|(key, value)| format!("{key}: {}", quoted(value)));
    let selector = service.map_or_else(Vec::new, |service| {
        let pairs = service.selector.iter();
        pairs
            .map(|(key, value)| format!("{key}: {}", quoted(value)))
            .collect()
    });
    let ports = service.map_or_else(Vec::new, |service| {
        let ports = service.ports.iter();
        let entry = |port: &crate::domain::ServicePort| {
            let protocol = if port.protocol.is_empty() {
                "TCP"
            } else {
                &port.protocol
            };
            let name = if port.name.is_empty() {
                format!("{}-{}", protocol.to_lowercase(), port.port)
            } else {
                port.name.to_string()
            };
            format!(
                "{{name: {name}, port: {}, protocol: {protocol}}}",
                port.port
            )
        };
        ports.map(entry).collect()
    });
    let or_default =
        |list: Vec<String>, default: String| if list.is_empty() { vec![default] } else { list };
    Place::from([
        ("annotation", annotations.collect()),
        (
            "selector",
            or_default(selector, format!("app: {}", quoted(name))),
        ),
        (
            "port-entry",
            or_default(ports, "{name: udp, port: 53, protocol: UDP}".into()),
        ),
    ])
}
