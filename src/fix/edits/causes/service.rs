//! Corrects the selector and the target port of a Service.

use crate::{
    domain::{
        CompactSort, Labels, Service, ServicePort, Text, Workload,
        edit::{FieldPath, Proposal},
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{Target, remove, set},
    },
    insight::diagnosis::{Cause, Review},
};

fn service_of<'a>(input: &FixInput<'a>, cause: &Cause) -> Result<(Target, &'a Service), NoFix> {
    let target = Target::of(input, &cause.object)?;
    match input.inventory.services.get(&cause.object.key) {
        Some(service) => Ok((target, service)),
        None => Err(NoFix::Unreadable(target.object)),
    }
}

pub(super) fn selector(
    input: &FixInput<'_>,
    review: &Review<'_>,
    cause: &Cause,
) -> Result<Proposal, NoFix> {
    let (target, service) = service_of(input, cause)?;
    let name = target.name();
    let intended = review.intended_workloads(service);
    let [workload] = &intended[..] else {
        let names: Vec<String> = intended.iter().map(|w| w.reference().short()).collect();
        return undecided(format!(
            "the selector of Service {name} is equally close to {}: decide which one it is for",
            names.join(" and ")
        ));
    };
    let mut pairs = corrected(&service.selector, &workload.template_labels);
    let is_exact = |pairs: &[(Text, Text)]| {
        let selected = review.selected_by(service, &Labels::new(pairs.to_vec()));
        !pairs.is_empty() && selected.len() == 1
    };
    if !is_exact(&pairs) {
        pairs = own_selector(workload);
    }
    let backend = workload.reference().short();
    if !is_exact(&pairs) {
        return undecided(format!(
            "no labels select only the pods of {backend}: give its pod template a label of its own"
        ));
    }
    let path = |key: &str| FieldPath::of(&["spec", "selector", key]);
    let changed = pairs
        .iter()
        .filter(|(key, value)| !service.selector.is(key, value));
    let changed: Vec<_> = changed.collect();
    let dropped = service.selector.iter().map(|(key, _)| key);
    let dropped = dropped.filter(|key| pairs.iter().all(|(kept, _)| kept != *key));
    let edits = changed.iter().map(|(key, value)| set(path(key), &**value));
    let edits = edits.chain(dropped.map(|key| remove(path(key))));
    let summary = match &changed[..] {
        [(key, value)] => format!("Set the selector {key} of Service {name} to {value}"),
        _ => format!(
            "Select the pods of {} in Service {name}",
            workload.meta.name()
        ),
    };
    let labels: Vec<String> = pairs
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let reason = format!(
        "The selector matches no pod. {} selects the pods of {backend} and of no other workload.",
        labels.join(",")
    );
    target.propose(summary, reason, edits.collect())
}

/// Returns a selector with each wrong value or key replaced by the one in `labels`.
fn corrected(selector: &Labels, labels: &Labels) -> Vec<(Text, Text)> {
    let pairs = selector.iter().filter_map(|(key, value)| {
        let same_key = labels.iter().find(|(other, _)| *other == key);
        let same_value = || labels.iter().find(|(_, other)| *other == value);
        let (key, value) = same_key.or_else(same_value)?;
        Some((key.clone(), value.clone()))
    });
    let mut pairs: Vec<_> = pairs.collect();
    pairs.compact_sort();
    pairs.dedup();
    pairs
}

fn own_selector(workload: &Workload) -> Vec<(Text, Text)> {
    let labels = workload.selector.labels.iter();
    labels
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

pub(super) fn target_port(
    input: &FixInput<'_>,
    review: &Review<'_>,
    cause: &Cause,
) -> Result<Proposal, NoFix> {
    let (target, service) = service_of(input, cause)?;
    let name = target.name();
    let is_unserved = |port: &ServicePort| {
        review
            .grounds
            .is_some_and(|grounds| grounds.is_unserved(port.port))
    };
    let mut edits = Vec::new();
    let mut reasons = Vec::new();
    let mut numbers = Vec::new();
    let candidates = review
        .grounds
        .iter()
        .flat_map(|grounds| &grounds.target_ports);
    let ports = service.ports.iter().zip(candidates);
    for (port, served) in ports.filter(|(port, _)| is_unserved(port)) {
        let [number] = served[..] else {
            let served: Vec<String> = served.iter().map(i32::to_string).collect();
            return undecided(if served.is_empty() {
                format!(
                    "the pods of Service {name} declare no port for its port {}: set targetPort to the one that they listen on",
                    port.port
                )
            } else {
                format!(
                    "the pods of Service {name} have the ports {}: decide which one its port {} is for",
                    served.join(", "),
                    port.port
                )
            });
        };
        let ports = FieldPath::of(&["spec", "ports"]);
        // One number can be listed for both TCP and UDP, and the names then differ.
        let item = match service
            .ports
            .iter()
            .filter(|other| other.port == port.port)
            .count()
        {
            1 => ports.item("port", port.port),
            _ => ports.item("name", &*port.name),
        };
        edits.push(set(item.keys(&["targetPort"]), number));
        reasons.push(format!(
            "Port {} forwards to a port that the pods do not serve. They declare {number}, to which no other port of the Service forwards.",
            port.port
        ));
        numbers.push(number);
    }
    let summary = match numbers[..] {
        [number] => format!("Set the targetPort of Service {name} to {number}"),
        _ => format!("Correct the target ports of Service {name}"),
    };
    target.propose(summary, reasons.join(" "), edits)
}
