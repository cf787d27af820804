//! Finds the object, the field and the live value behind a refused change to an immutable field.

use std::sync::LazyLock;

use regex::Regex;

use crate::{
    domain::{Backend, Kind, Labels, NodeTerm, Object, ObjectRef},
    insight::diagnosis::engine::{findings::Finding, placeholders},
    inventory::Inventory,
};

/// Matches the kind and the name of an object that the API server refuses.
static OBJECT: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#"(?-u)\b([A-Z]\w+)(?:\.[\w.-]+)? \\?"([\w.:-]+)\\?" is invalid"#).ok()
});
/// Matches the path in one of its errors.
static FIELD: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"(?-u)[ \[]([a-z][\w.]*)(?:\[\d+\])?: (?:Invalid value|Forbidden)").ok()
});
/// Matches a changed line in the difference that it prints for a PVC: a field, or an access mode.
static CHANGED_LINE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#"[ \n][-+][ \t\u{a0}]+"?(?:([A-Z][A-Za-z]+)"?:|Read(?:Write|Only))"#).ok()
});

/// Returns the facts that choose the steps for the kind and the state of the refused object.
pub(crate) fn facts(
    inventory: &Inventory,
    finding: &Finding,
) -> Option<Vec<(&'static str, String)>> {
    // A message can have the errors of several objects. The matched phrase ends the right one.
    let (error, rest) = finding.evidence.iter().find_map(|evidence| {
        let (_, end) = evidence.telling?;
        evidence.quote.split_at_checked(end)
    })?;
    let (_, [kind, name]) = OBJECT.as_ref()?.captures_iter(error).last()?.extract();
    let (_, [path]) = FIELD.as_ref()?.captures_iter(error).last()?.extract();
    let app = match inventory.object(&finding.object) {
        Some(Object::App(app)) => Some(app),
        _ => None,
    };
    let changed = match &app {
        _ if Kind::parse(kind).is_some_and(|kind| !kind.resource().namespaced) => {
            ObjectRef::new(kind, "", name)
        }
        Some(app) => super::sync::resolve(app, kind, name),
        None => ObjectRef::new(kind, &finding.object.key.namespace, name),
    };
    // An object of that name here says nothing about another cluster.
    let is_here = app.is_none_or(|app| app.deploys_beside_itself());
    let live = if is_here {
        inventory.object(&changed)
    } else {
        None
    };
    let field = match (kind, path) {
        ("PersistentVolumeClaim", "spec") => claim_field(rest).unwrap_or_else(|| path.into()),
        ("PersistentVolume", "nodeAffinity" | "volumeMode") => format!("spec.{path}"),
        (_, "spec.clusterIPs") => "spec.clusterIP".into(),
        (_, "spec.persistentvolumesource") => "spec".into(),
        _ => path.into(),
    };
    // The API server does not say which field of a StatefulSet has changed.
    let known = live
        .iter()
        .filter(|_| (kind, path) != ("StatefulSet", "spec"));
    let values = known.flat_map(immutable_values);
    let values: Vec<String> = values
        .filter(|(own, value)| own.starts_with(&field) && !value.is_empty())
        .map(|(own, value)| format!("{own}: {value}"))
        .collect();
    let state = match &live {
        Some(Object::Claim(claim)) if claim.volume.is_empty() => "unbound",
        Some(Object::Job(job)) if job.active == 0 => "idle",
        _ => "",
    };
    let mut facts = vec![
        ("changed_kind", placeholders::kind_word(kind).to_owned()),
        ("changed_name", name.to_owned()),
        ("changed_target", placeholders::target(&changed)),
        ("changed_state", state.into()),
    ];
    facts.extend((field != "spec").then_some(("field", field)));
    facts.extend((!values.is_empty()).then(|| ("live", values.join("; "))));
    Some(facts)
}

fn claim_field(difference: &str) -> Option<String> {
    let line = CHANGED_LINE.as_ref()?.captures(difference)?;
    let name = line.get(1).map_or("AccessModes", |name| name.as_str());
    let (first, rest) = name.split_at_checked(1)?;
    Some(format!("spec.{}{rest}", first.to_lowercase()))
}

/// Returns the known values of the immutable fields of an object.
fn immutable_values(object: &Object) -> Vec<(&'static str, String)> {
    match object {
        Object::Claim(claim) => vec![
            (
                "spec.storageClassName",
                claim
                    .class_name()
                    .map(ToString::to_string)
                    .unwrap_or_default(),
            ),
            (
                "spec.resources.requests.storage",
                claim.capacity.max(claim.requested).in_manifest(),
            ),
            ("spec.accessModes", claim.modes.join(", ")),
            ("spec.volumeMode", claim.volume_mode.to_string()),
            ("spec.volumeName", claim.volume.to_string()),
        ],
        Object::Volume(volume) => vec![
            source(&volume.backend),
            ("spec.nodeAffinity", terms(&volume.node_affinity)),
            ("spec.volumeMode", volume.volume_mode.to_string()),
        ],
        Object::StorageClass(class) => vec![
            ("provisioner", class.provisioner.to_string()),
            ("parameters", pairs(&class.parameters)),
            ("reclaimPolicy", class.reclaim.to_string()),
            ("volumeBindingMode", class.binding.to_string()),
        ],
        Object::Workload(workload) => vec![(
            "spec.selector.matchLabels",
            pairs(&workload.selector.labels),
        )],
        Object::Service(service) => vec![("spec.clusterIP", service.cluster_ip.to_string())],
        _ => Vec::new(),
    }
}

fn source(backend: &Backend) -> (&'static str, String) {
    match backend {
        Backend::Csi { driver, handle, .. } => (
            "spec.csi",
            format!("driver {driver}, volumeHandle {handle}"),
        ),
        Backend::Nfs(server, path) => ("spec.nfs", format!("server {server}, path {path}")),
        Backend::Local(path) => ("spec.local.path", path.to_string()),
        Backend::HostPath(path) => ("spec.hostPath.path", path.to_string()),
        Backend::Other => ("spec", String::new()),
    }
}

fn terms(terms: &[NodeTerm]) -> String {
    let required = terms.iter().flat_map(|term| &term.labels);
    Vec::from_iter(required.map(ToString::to_string)).join(", ")
}

fn pairs(labels: &Labels) -> String {
    Vec::from_iter(labels.iter().map(|(key, value)| format!("{key}={value}"))).join(", ")
}
