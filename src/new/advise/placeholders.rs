//! Values for template placeholders, taken from the object if possible and otherwise from the
//! profile.

use super::{Outcome, Place, Tree, facts, scalar, workload};
use crate::{
    domain::{Claim, Kind, Object, Profile, Service, ServicePort},
    inventory::Inventory,
    new::scaffold::Site,
};

/// The annotation that names the cert-manager ClusterIssuer of an Ingress.
pub(crate) const CLUSTER_ISSUER: &str = "cert-manager.io/cluster-issuer";

/// The object that a manifest is generated for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Target {
    /// Namespace.
    pub namespace: String,
    /// Name.
    pub name: String,
    /// The object, if it exists.
    pub object: Option<Object>,
}

/// Returns the placeholder values, and a note for each one that must be filled in manually. Such a
/// value is a valid example.
pub(crate) fn places(
    tree: &Tree,
    inventory: &Inventory,
    profile: &Profile,
    target: &Target,
    advice: &Outcome,
) -> (Place, Vec<String>) {
    let Target {
        namespace, name, ..
    } = target;
    let (claim, workload, service) = match &target.object {
        Some(Object::Claim(claim)) => (Some(&**claim), None, None),
        Some(Object::Workload(workload)) => (None, Some(&**workload), None),
        Some(Object::Service(service)) => (None, None, Some(&**service)),
        _ => (None, None, None),
    };
    // most of a PVC's spec is immutable, so the manifest of an existing one repeats it
    let same_claim = claim.filter(|claim| **claim.meta.name() == **name);
    let mut places = Place::from([
        ("name", vec![scalar(name)]),
        ("namespace", vec![scalar(namespace)]),
        ("tls-secret", vec![scalar(&format!("{name}-tls"))]),
    ]);
    places.extend(of_claim(same_claim, target, advice));
    places.extend(workload::places(profile, workload, name));
    places.extend(of_service(service, name));

    let mut notes = Vec::new();
    // `key` is the placeholder that the value appears in
    let mut or_example = |key: &str, found: Option<String>, example: &str, description: &str| {
        if found.is_none() && advice.manifest.contains(&format!("{{{key}}}")) {
            notes.push(format!("{example}: {description}"));
        }
        found.unwrap_or_else(|| example.to_owned())
    };
    let class = same_claim
        .and_then(Claim::class_name)
        .map(ToString::to_string);
    let class = class.or_else(|| class_with(tree, inventory, profile, &advice.wants));
    let class_description = format!(
        "a StorageClass with {} volumes; the profile names none",
        advice.wants
    );
    let (server, path) = nfs_export(inventory, profile, claim).unzip();
    let size = claim.map(|claim| claim.requested.max(claim.capacity));
    let size = size.filter(|size| !size.is_zero()).map(workload::exact);
    let host = domain(inventory, profile).map(|domain| format!("{name}.{domain}"));
    let device = workload.and_then(|workload| facts::device_of(&workload.template));
    for (key, found, example, description) in [
        ("class", class, "example-class", class_description.as_str()),
        ("server", server, "nfs.example.com", "the file server"),
        ("path", path, "/example", "the exported directory"),
        ("size", size, "10Gi", "the required size"),
        ("host", host, "app.example.com", "the DNS name"),
        (
            "device",
            device.map(str::to_owned),
            "example.com/device",
            "the resource that the device plugin offers",
        ),
    ] {
        places.insert(
            key,
            vec![scalar(&or_example(key, found, example, description))],
        );
    }
    let port = service.and_then(|service| web_port(tree, service));
    let port = or_example("port", port, "8080", "the port of the Service");
    places.insert("port", vec![port]);
    let mut nodes = fast_nodes(profile);
    if nodes.is_empty() {
        let description = "the nodes with the fastest link; the profile names none";
        nodes.push(or_example("fast-blade", None, "example-node", description));
    }
    places.insert(
        "fast-blade",
        nodes.iter().map(|node| scalar(node)).collect(),
    );
    let mut annotations = profile.ingress.annotations.clone();
    if !names_issuer(profile) {
        let issuer = Site::new(profile, inventory).only(Kind::ClusterIssuer.as_str());
        let description = "the cert-manager ClusterIssuer";
        let issuer = or_example(
            "annotation",
            issuer.map(str::to_owned),
            "example-issuer",
            description,
        );
        annotations.insert(CLUSTER_ISSUER.into(), issuer);
    }
    let annotations = annotations.iter().map(|(key, value)| entry(key, value));
    places.insert("annotation", annotations.collect());
    (places, notes)
}

/// Whether the profile's Ingress annotations name a cert-manager issuer.
fn names_issuer(profile: &Profile) -> bool {
    let keys = [CLUSTER_ISSUER, "cert-manager.io/issuer"];
    keys.into_iter()
        .any(|key| profile.ingress.annotations.contains_key(key))
}

/// Returns a StorageClass with this type of volume: one from the profile, otherwise the default,
/// otherwise any.
pub(crate) fn class_with(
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
    let (server, path) = export.or((!profile.media.server.is_empty()).then_some(library))?;
    Some((server.to_owned(), path.to_owned()))
}

/// Returns the profile's domain, otherwise that of the first Ingress.
pub(crate) fn domain(inventory: &Inventory, profile: &Profile) -> Option<String> {
    let own = Some(&profile.ingress.domain).filter(|domain| !domain.is_empty());
    own.cloned().or_else(|| {
        let mut hosts = inventory
            .ingresses
            .iter()
            .flat_map(|ingress| &ingress.rules);
        hosts.find_map(|rule| {
            rule.host
                .split_once('.')
                .map(|(_, domain)| domain.to_owned())
        })
    })
}

/// Returns the nodes that have the fastest link in the profile.
pub(crate) fn fast_nodes(profile: &Profile) -> Vec<String> {
    let links = profile.blades.values().map(|node| node.link_gbit);
    let fastest = links.max().filter(|gbit| *gbit > 0);
    let fast = profile
        .blades
        .iter()
        .filter(|(_, node)| Some(node.link_gbit) == fastest);
    fast.map(|(name, _)| name.clone()).collect()
}

/// Returns the access modes and the PV name of an existing PVC, otherwise those for a new one.
fn of_claim(claim: Option<&Claim>, target: &Target, advice: &Outcome) -> Place {
    let modes = match claim.filter(|claim| !claim.modes.is_empty()) {
        Some(claim) => claim
            .modes
            .iter()
            .map(|mode| scalar(mode))
            .collect::<Vec<_>>()
            .join(", "),
        None if advice.wants == "local" => "ReadWriteOnce".to_owned(),
        None => "ReadWriteMany".to_owned(),
    };
    let volume = match claim.filter(|claim| !claim.volume.is_empty()) {
        Some(claim) => claim.volume.to_string(),
        None => format!("{}-{}", target.namespace, target.name),
    };
    Place::from([
        ("access-modes", vec![modes]),
        ("volume", vec![scalar(&volume)]),
    ])
}

/// Returns the first HTTP port of a Service, otherwise its first port.
fn web_port(tree: &Tree, service: &Service) -> Option<String> {
    let web = tree.known.get("http").map_or(&[] as &[_], Vec::as_slice);
    let port = service
        .ports
        .iter()
        .find(|port| facts::is_web_port(port, web));
    port.or(service.ports.first())
        .map(|port| port.port.to_string())
}

/// Formats an entry of a YAML map.
fn entry(key: &str, value: &str) -> String {
    format!("{}: {}", scalar(key), scalar(value))
}

/// Returns the name, selector and ports of a Service of type LoadBalancer.
fn of_service(service: Option<&Service>, name: &str) -> Place {
    let selector = match service {
        Some(service) => service
            .selector
            .iter()
            .map(|(key, value)| entry(key, value))
            .collect(),
        None => vec![entry("app", name)],
    };
    let ports = service.into_iter().flat_map(|service| service.ports.iter());
    let mut ports: Vec<String> = ports.map(port_entry).collect();
    if ports.is_empty() {
        ports.push("{name: udp, port: 53, protocol: UDP}".into());
    }
    // a headless Service cannot change its type, so it gets a second Service
    let balancer = match service {
        Some(service) if &*service.cluster_ip == "None" => format!("{name}-lb"),
        _ => name.to_owned(),
    };
    Place::from([
        ("balancer", vec![scalar(&balancer)]),
        ("selector", selector),
        ("port-entry", ports),
    ])
}

fn port_entry(port: &ServicePort) -> String {
    let protocol = if port.protocol.is_empty() {
        "TCP"
    } else {
        &port.protocol
    };
    let name = match &*port.name {
        "" => format!("{}-{}", protocol.to_lowercase(), port.port),
        name => scalar(name),
    };
    let target = match &*port.target {
        "" => port.port.to_string(),
        number if number.parse::<u16>().is_ok() => number.to_owned(),
        name => scalar(name),
    };
    format!(
        "{{name: {name}, port: {}, protocol: {protocol}, targetPort: {target}}}",
        port.port
    )
}
