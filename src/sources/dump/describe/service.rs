//! Services and their endpoints.

use serde_json::{Value, json};

use super::{
    meta::{labels, port},
    outline::Entry,
};
use crate::domain::CompactSort;

pub(super) fn service(service: Entry<'_>) -> Value {
    let addresses = service.child("LoadBalancer Ingress").words();
    let addresses = addresses.filter(|word| !word.starts_with('('));
    json!({
        "spec": {
            "type": service.get("Type"),
            "selector": labels(service.child("Selector")),
            "clusterIP": service.get("IP"),
            "externalName": service.get("External Name"),
            "loadBalancerIP": service.get("Desired LoadBalancer IP"),
            "externalTrafficPolicy": service.get("External Traffic Policy"),
            "ports": ports(service),
        },
        "status": {"loadBalancer": {
            "ingress": addresses.map(|address| json!({"ip": address})).collect::<Vec<_>>(),
        }},
    })
}

/// Each `Port: http 80/TCP` is followed by its `TargetPort` and `NodePort`.
fn ports(service: Entry<'_>) -> Vec<Value> {
    let mut ports: Vec<Value> = Vec::new();
    for entry in service.children() {
        let (name, last) = entry.value.rsplit_once(' ').unwrap_or(("", entry.value));
        let (number, protocol) = last.split_once('/').unwrap_or((last, "TCP"));
        match (entry.key, ports.last_mut()) {
            ("Port", _) => ports.push(json!({
                "name": Some(name.trim()).filter(|name| *name != "<unset>"),
                "port": number.parse::<i32>().ok(),
                "protocol": protocol,
            })),
            ("TargetPort", Some(current)) => current["targetPort"] = port(number),
            ("NodePort", Some(current)) => current["nodePort"] = json!(number.parse::<i32>().ok()),
            _ => {}
        }
    }
    ports
}

/// The `Endpoints` lines as an EndpointSlice, if there are any. At most three addresses are printed.
pub(super) fn endpoint_slice(service: Entry<'_>) -> Option<Value> {
    let lines: Vec<_> = service
        .children()
        .filter(|child| child.key == "Endpoints")
        .collect();
    let words = lines.iter().flat_map(|line| line.words());
    let mut addresses: Vec<_> = words
        .filter(|word| word.contains(['.', ':']) && *word != "more...")
        .map(|word| word.rsplit_once(':').map_or(word, |(address, _)| address))
        .collect();
    addresses.compact_sort();
    addresses.dedup();
    let endpoints = addresses.into_iter();
    let endpoints =
        endpoints.map(|address| json!({"addresses": [address], "conditions": {"ready": true}}));
    let served = ports(service).into_iter().zip(&lines);
    let served = served.filter(|(_, line)| line.items().next().is_some());
    if lines.is_empty() {
        return None;
    }
    let name = service.get("Name")?;
    Some(json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            "name": name,
            "namespace": service.get("Namespace"),
            "labels": {"kubernetes.io/service-name": name},
        },
        "endpoints": endpoints.collect::<Vec<_>>(),
        "ports": served.map(|(port, _)| json!({"name": port["name"]})).collect::<Vec<_>>(),
    }))
}
