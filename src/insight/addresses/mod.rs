//! Finds the addresses of Argo CD, Prometheus and Alertmanager in a cluster.
//!
//! Whoever may create a Service or a Route can make one look like these, so a result is only a
//! proposal.

pub(crate) mod urls;

use std::sync::Arc;

use url::{Position, Url};

use self::urls::urls_of;
use crate::{
    domain::{
        CompactSort, Custom, Ingress, Key, Kind, Object, Service, ServicePort, Text, distinct_by,
    },
    inventory::{Backend, Inventory, MonitoringServer},
};

/// The name of the context of a process that runs in a pod.
const IN_CLUSTER: &str = "in-cluster";
/// The namespace of OpenShift's own monitoring.
const OPENSHIFT_MONITORING: &str = "openshift-monitoring";
/// The endings of Services that select a server's pods for something other than its API.
const SIDE_SERVICES: [&str; 4] = ["-metrics", "-grpc", "-thanos-discovery", "-thanos-external"];

/// An address of a server.
#[derive(Clone, Debug)]
pub(crate) struct FoundAddress {
    /// Without a trailing slash.
    pub url: String,
    /// The kind of the object that has the address.
    pub kind: Kind,
    pub key: Key,
    /// The local port and the Service's port, if `url` works only through a port-forward.
    pub forward: Option<(u16, i32)>,
}

impl FoundAddress {
    /// Whether it is a Route of OpenShift's monitoring, which accepts the token of the context.
    pub(crate) fn is_openshift_monitoring(&self) -> bool {
        self.kind == Kind::Route
            && self.key.namespace == OPENSHIFT_MONITORING
            && ["thanos-querier", "alertmanager-main"].contains(&self.key.name.as_str())
            && self.url.starts_with("https:")
    }
}

/// Returns the addresses of a server, best first.
pub(crate) fn addresses_of(inventory: &Inventory, backend: &Backend) -> Vec<FoundAddress> {
    let leads_to_server = |namespace: &str, name: &str| {
        let service = inventory.services.find(namespace, name);
        is_service_of(backend, name, service.map(Arc::as_ref))
    };
    let mut found = Vec::new();
    let routes = inventory.custom(Kind::Route.as_str());
    for route in routes.into_iter().flat_map(|routes| routes.iter()) {
        if leads_to_server(route.meta.namespace(), service_of(route)) {
            found.extend(served_by(Kind::Route, &Object::Custom(Arc::clone(route))));
        }
    }
    for ingress in inventory.ingresses.iter() {
        let rules = ingress.rules.iter();
        let rules = rules.filter(|rule| leads_to_server(ingress.meta.namespace(), &rule.service));
        let narrowed = Ingress {
            rules: rules.cloned().collect(),
            ..Ingress::clone(ingress)
        };
        found.extend(served_by(
            Kind::Ingress,
            &Object::Ingress(Arc::new(narrowed)),
        ));
    }
    for service in inventory.services.iter() {
        if leads_to_server(service.meta.namespace(), service.meta.name()) {
            found.extend(of_service(inventory, backend, service));
        }
    }
    found.compact_sort_by_key(|address| {
        (
            !address.is_openshift_monitoring(),
            address.forward.is_some(),
            address.kind == Kind::Service,
            !address.url.starts_with("https:"),
            // the operator's headless Service selects the pods of every instance
            address.key.name.ends_with("-operated"),
        )
    });
    distinct_by(found, |address| address.url.clone()).collect()
}

fn service_of(route: &Custom) -> &str {
    route.text("spec.to.name").unwrap_or_default()
}

/// Whether a Service leads to the API of a server. If it was not read, its name decides.
fn is_service_of(backend: &Backend, name: &str, service: Option<&Service>) -> bool {
    if SIDE_SERVICES.iter().any(|ending| name.ends_with(ending)) {
        return false;
    }
    let selected = |keys: [&str; 2]| {
        let value = keys.into_iter().find_map(|key| service?.selector.get(key));
        value.map_or("", Text::as_str)
    };
    let app = selected(["app.kubernetes.io/name", "app"]);
    let component = selected(["app.kubernetes.io/component", "component"]);
    match backend {
        Backend::Argo(_) => {
            // the operator names the server after its instance
            let is_labelled = service.is_some_and(|service| {
                let labels = &service.meta.labels;
                labels.is("app.kubernetes.io/part-of", "argocd")
                    && labels.is("app.kubernetes.io/component", "server")
            });
            is_labelled
                || app == "argocd-server"
                || name.ends_with("argocd-server")
                || name == "openshift-gitops-server"
        }
        Backend::Monitoring(MonitoringServer::Prometheus) => {
            matches!(
                (app, component),
                ("prometheus", "" | "prometheus" | "server")
                    | ("thanos", "query")
                    | ("thanos-query", _)
            ) || matches!(
                name,
                "prometheus" | "prometheus-server" | "prometheus-k8s" | "thanos-querier"
            )
        }
        Backend::Monitoring(MonitoringServer::Alertmanager) => {
            matches!(
                (app, component),
                ("alertmanager", _) | ("prometheus", "alertmanager")
            ) || matches!(name, "alertmanager" | "alertmanager-main")
        }
        Backend::Kubernetes | Backend::Proxmox(_) => false,
    }
}

/// Returns the addresses of a Route or an Ingress that can lead to an API.
fn served_by(kind: Kind, object: &Object) -> Vec<FoundAddress> {
    let served = urls_of(object).into_iter();
    let usable = served.filter(|served| served.caveat.is_none());
    let addresses = usable.filter_map(|served| {
        let url = Url::parse(&served.url).ok()?;
        let path = url.path().trim_end_matches('/');
        // the path `/api` only limits what is exposed, and the clients add it
        let base = path.strip_suffix("/api").unwrap_or(path);
        let is_api = !base.ends_with("/federate") && !base.ends_with("/metrics");
        is_api.then(|| FoundAddress {
            url: format!("{}{base}", &url[..Position::BeforePath]),
            kind,
            key: object.meta().key.clone(),
            forward: None,
        })
    });
    addresses.collect()
}

/// Returns the way to a Service from this computer. The clients do not use the API server's proxy.
fn of_service(inventory: &Inventory, backend: &Backend, service: &Service) -> Option<FoundAddress> {
    let (usual, names) = match backend {
        Backend::Monitoring(MonitoringServer::Prometheus) => (9090, ["web", "http-web", "http"]),
        Backend::Monitoring(MonitoringServer::Alertmanager) => (9093, ["web", "http-web", "http"]),
        _ => (8080_u16, ["https", "http", "server"]),
    };
    let named = |name: &str| service.ports.iter().find(|port| port.name == name);
    let is_usual = |port: &&ServicePort| {
        port.port == i32::from(usual) || port.target.parse::<u16>() == Ok(usual)
    };
    let port = names.into_iter().find_map(named);
    let port = port.or_else(|| service.ports.iter().find(is_usual));
    let port = port.or_else(|| service.ports.first())?;
    let key = service.meta.key.clone();
    let has_tls = port.name == "https" || port.port == 443 || key.namespace == OPENSHIFT_MONITORING;
    let mut nodes = inventory.nodes.iter().map(|node| &node.address);
    let node = nodes.find(|address| port.node_port != 0 && !address.is_empty());
    let (host, number, forward) = match (service.balancer.first(), node) {
        (Some(address), _) => (address.to_string(), port.port, None),
        _ if inventory.identity.context == IN_CLUSTER => (
            format!("{}.{}.svc", key.name, key.namespace),
            port.port,
            None,
        ),
        (None, Some(address)) => (address.to_string(), port.node_port, None),
        (None, None) => (
            "localhost".into(),
            i32::from(usual),
            Some((usual, port.port)),
        ),
    };
    let host = if host.contains(':') {
        format!("[{host}]")
    } else {
        host
    };
    let url = match (has_tls, number) {
        (true, 443) => format!("https://{host}"),
        (true, _) => format!("https://{host}:{number}"),
        (false, 80) => format!("http://{host}"),
        (false, _) => format!("http://{host}:{number}"),
    };
    Some(FoundAddress {
        url,
        kind: Kind::Service,
        key,
        forward,
    })
}
