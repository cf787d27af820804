//! Corrects the Service port that a Route, an Ingress or a Gateway API route names.

use serde_json::{Value, json};

use crate::{
    domain::{
        Service, ServicePort,
        edit::{FieldEdit, FieldPath, PathStep, Proposal},
        json::{items, text},
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::{only, undecided},
        target::{Target, plain, port_value, set},
    },
    insight::diagnosis::{Cause, Review, is_auxiliary_port, is_typo, target_port},
};

/// A reference to a port of a Service.
struct Backend<'t> {
    service: &'t str,
    /// The path of the port. In an Ingress, it holds a `number` or a `name`.
    path: FieldPath,
}

pub(super) fn backend_port(
    input: &FixInput<'_>,
    review: &Review<'_>,
    cause: &Cause,
) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let kind = &*target.object.kind;
    let name = target.name();
    let mut edits = Vec::new();
    let mut reasons = Vec::new();
    let mut last = String::new();
    for backend in backends(&target) {
        let given = target.at(&backend.path);
        let wrong = given.get("number").or(given.get("name")).unwrap_or(given);
        let services = &input.inventory.services;
        let service = services.find(&target.object.key.namespace, backend.service);
        let is_wrong =
            |service: &Service| !review.has_port(service, &plain(wrong), kind == "Route");
        let Some(service) = service.filter(|service| !wrong.is_null() && is_wrong(service)) else {
            continue;
        };
        let Some((port, why)) = intended_port(service, &plain(wrong)) else {
            let ports: Vec<String> = service
                .ports
                .iter()
                .map(|port| port.port.to_string())
                .collect();
            return undecided(format!(
                "Service {} has the ports {}: decide which one {kind} {name} is for",
                backend.service,
                ports.join(", ")
            ));
        };
        let (edit, value) = edit_for(kind, backend.path, wrong, port);
        edits.push(edit);
        reasons.push(format!(
            "{} names no port of Service {} that this {kind} can use. {value} names {why}.",
            plain(wrong),
            backend.service
        ));
        last = value;
    }
    if edits.is_empty() {
        return undecided(cause.fix.summary.clone());
    }
    reasons.dedup();
    let summary = match reasons.len() {
        1 => format!("Point {kind} {name} at port {last}"),
        _ => format!("Correct the backend ports of {kind} {name}"),
    };
    target.propose(summary, reasons.join(" "), edits)
}

/// Returns the edit that names `port`, and the name or number that it uses.
fn edit_for(kind: &str, path: FieldPath, wrong: &Value, port: &ServicePort) -> (FieldEdit, String) {
    let number = port.port.to_string();
    let name = port.name.to_string();
    match kind {
        // A Route names a port of the endpoints: by the Service's name for it, or the pod's number.
        "Route" if name.is_empty() => {
            (set(path, port_value(&target_port(port))), target_port(port))
        }
        "Route" => (set(path, &*name), name),
        "Ingress" if wrong.is_number() => (set(path.keys(&["number"]), port.port), number),
        "Ingress" if name.is_empty() => (set(path, json!({"number": port.port})), number),
        "Ingress" => (set(path.keys(&["name"]), &*name), name),
        _ => (set(path, port.port), number),
    }
}

/// Returns the port that was most likely meant, and why.
fn intended_port<'s>(service: &'s Service, wrong: &str) -> Option<(&'s ServicePort, &'static str)> {
    let find = |why, fits: &dyn Fn(&ServicePort) -> bool| {
        only(service.ports.iter().filter(|port| fits(port))).map(|port| (port, why))
    };
    let is_confused =
        |port: &ServicePort| port.port.to_string() == wrong || target_port(port) == wrong;
    find("its only port", &|_| true)
        .or_else(|| {
            find(
                "the port that has that value as its port or targetPort",
                &is_confused,
            )
        })
        .or_else(|| {
            find("the port with almost that name", &|port| {
                is_typo(&port.name, wrong)
            })
        })
        .or_else(|| {
            find("its only port for the application's traffic", &|port| {
                !is_auxiliary_port(&port.name)
            })
        })
}

fn backends(target: &Target) -> Vec<Backend<'_>> {
    let spec = |key: &str| FieldPath::of(&["spec", key]);
    let each = |list: FieldPath| {
        (0..items(target.at(&list)).len()).map(move |index| {
            let mut item = list.clone();
            item.0.push(PathStep::Index(index));
            item
        })
    };
    let backend = |reference: FieldPath| Backend {
        service: text(&target.at(&reference)["name"]),
        path: reference.keys(&["port"]),
    };
    match &*target.object.kind {
        "Route" => vec![Backend {
            service: text(&target.at(&spec("to"))["name"]),
            path: spec("port").keys(&["targetPort"]),
        }],
        "Ingress" => each(spec("rules"))
            .flat_map(|rule| each(rule.keys(&["http", "paths"])))
            .map(|path| path.keys(&["backend"]))
            .chain([spec("defaultBackend")])
            .map(|path| backend(path.keys(&["service"])))
            .collect(),
        _ => each(spec("rules"))
            .flat_map(|rule| each(rule.keys(&["backendRefs"])))
            .filter(|reference| target.at(reference).get("namespace").is_none())
            .map(backend)
            .collect(),
    }
}
