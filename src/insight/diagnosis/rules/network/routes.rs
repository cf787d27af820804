//! Follows Ingresses, Routes and Gateway API routes to the Service and the port that they name.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    domain::{Custom, Health, Ingress, IngressRule, Key, Kind, Lookup, ObjectRef, Service},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::{similar, workloads},
        rules::{
            self, component,
            network::{ingress_to_route, report_pair, service},
            quota,
        },
        spec::ports,
    },
};

/// Kinds without a struct of their own that forward to Services.
pub(crate) const KINDS: [&str; 9] = [
    "Route",
    "HTTPRoute",
    "GRPCRoute",
    "TLSRoute",
    "TCPRoute",
    "VirtualService",
    "APIService",
    "ValidatingWebhookConfiguration",
    "MutatingWebhookConfiguration",
];
/// Seconds that an ingress controller may take to publish an address.
const ADDRESS_GRACE: i64 = 600;
/// Seconds that a Secret which needs no issuer may take to appear.
const SECRET_GRACE: i64 = 120;

/// A reference to a port of a Service.
struct PortReference {
    service: Key,
    /// Port number or name; empty if none is given.
    port: String,
    path: String,
}

fn of_ingress(ingress: &Ingress) -> Vec<PortReference> {
    // The AWS controller's actions are written as Services with this port.
    let rules = ingress
        .rules
        .iter()
        .filter(|rule| !rule.service.is_empty() && rule.port != "use-annotation");
    let targets = rules.map(
        |IngressRule {
             host,
             path,
             service,
             port,
             ..
         }| PortReference {
            service: Key::new(ingress.meta.namespace(), service),
            port: port.to_string(),
            path: format!("spec.rules[{host}{path}].backend.service"),
        },
    );
    targets.collect()
}

fn of_custom(object: &Custom) -> Vec<PortReference> {
    let spec = &object.body["spec"];
    let nested = |list: &str, field: &str| -> Vec<&Value> {
        let inner = object
            .list(list)
            .iter()
            .filter_map(|item| item[field].as_array());
        inner.flatten().collect()
    };
    let (references, path) = match &*object.kind {
        "Route" => (vec![&spec["to"]], "spec.to"),
        "APIService" => (vec![&spec["service"]], "spec.service"),
        "VirtualService" => {
            let routes = nested("spec.http", "route").into_iter();
            let destinations = routes.map(|route| &route["destination"]);
            (destinations.collect(), "spec.http[].route[].destination")
        }
        kind if kind.ends_with("WebhookConfiguration") => {
            let hooks = object.list("webhooks").iter();
            let fail_closed = hooks.filter(|hook| hook["failurePolicy"] != "Ignore");
            let services = fail_closed.map(|hook| &hook["clientConfig"]["service"]);
            (services.collect(), "webhooks[].clientConfig.service")
        }
        _ => (
            nested("spec.rules", "backendRefs"),
            "spec.rules[].backendRefs",
        ),
    };
    let target = |reference: &Value| {
        let ports = [
            &spec["port"]["targetPort"],
            &reference["port"]["number"],
            &reference["port"],
        ];
        let port = ports
            .into_iter()
            .find(|port| port.is_string() || port.is_number());
        Some(PortReference {
            service: service_in(reference, object.meta.namespace())?,
            port: port.map_or_else(String::new, |port| port.to_string().replace('"', "")),
            path: path.to_owned(),
        })
    };
    references.into_iter().filter_map(target).collect()
}

/// Returns the Service that a reference sends traffic to, by its name or its host.
fn service_in(reference: &Value, own: &str) -> Option<Key> {
    if let Some(host) = reference["host"].as_str() {
        return match host.split('.').collect::<Vec<_>>()[..] {
            [name] => Some(Key::new(own, name)),
            [name, namespace, "svc", ..] => Some(Key::new(namespace, name)),
            _ => None,
        };
    }
    let is_service = reference["kind"].is_null() || reference["kind"] == "Service";
    let namespace = reference["namespace"].as_str().unwrap_or(own);
    let name = reference["name"].as_str()?;
    (is_service && reference["weight"] != 0).then(|| Key::new(namespace, name))
}

/// Returns the first object that forwards to a Service, as evidence.
pub(crate) fn leading_to(cx: &Context<'_>, service: &Service) -> Option<Evidence> {
    let inventory = cx.inventory();
    let namespace = service.meta.namespace();
    let ingresses = inventory.ingresses.in_namespace(namespace);
    let ingresses =
        ingresses.map(|ingress| (Kind::Ingress.at(&ingress.meta.key), of_ingress(ingress)));
    let tables = KINDS.iter().filter_map(|kind| inventory.custom(kind));
    let others =
        tables.flat_map(|table| table.in_namespace(namespace).chain(table.in_namespace("")));
    let mut all = ingresses.chain(others.map(|route| (route.reference(), of_custom(route))));
    all.find_map(|(object, targets)| {
        let target = targets
            .iter()
            .find(|target| target.service == service.meta.key)?;
        Some(field(&object, &target.path, &**service.meta.name()))
    })
}

/// Examines an Ingress. Returns whether it is failing.
pub(crate) fn ingress(cx: &mut Context<'_>, ingress: &Ingress) -> bool {
    let object = Kind::Ingress.at(&ingress.meta.key);
    let backends = targets(cx, &object, &of_ingress(ingress));
    if ingress_to_route::is_converted(cx, ingress) {
        let grace = if ingress_to_route::is_rejected(cx, ingress) {
            SECRET_GRACE
        } else {
            ADDRESS_GRACE
        };
        let is_late = ingress
            .meta
            .created
            .time()
            .is_none_or(|at| cx.is_older_than(at, grace));
        return backends | ingress_to_route::examine(cx, ingress, is_late && !backends);
    }
    backends | (missing_class(cx, ingress, &object) || missing_address(cx, ingress, &object))
}

/// Examines the backends of a Route, an APIService or another of [`KINDS`]. Returns whether one is
/// failing.
pub(crate) fn custom(cx: &mut Context<'_>, object: &Custom) -> bool {
    // OpenShift generates a Route for each Ingress. The Ingress is the object to change.
    if object
        .meta
        .owners
        .iter()
        .any(|owner| owner.kind == "Ingress")
    {
        return false;
    }
    targets(cx, &object.reference(), &of_custom(object)) | gateways(cx, object)
}

fn targets(cx: &mut Context<'_>, object: &ObjectRef, targets: &[PortReference]) -> bool {
    let mut failing = false;
    for target in targets {
        let service = cx.look_up(Kind::Service, &cx.inventory().services, &target.service);
        failing |= service.is_absent() && missing_service(cx, object, target);
        let Some(found) = service.found() else {
            continue;
        };
        let Key { name, .. } = &target.service;
        let port = &target.port;
        let ports = describe_ports(found);
        if !has_port(cx, found, port, object.kind == "Route") {
            let evidence = vec![
                field(object, &target.path, format!("{name}:{port}")),
                field(&found.reference(), "spec.ports", &ports),
            ];
            cx.fail(
                format!("Service {} has no port {port}", target.service),
                &ports,
            );
            let facts = [("service", &**name), ("port", &**port), ("ports", &*ports)];
            let cause = causes::BACKEND_PORT_MISSING;
            let confidence = Some(confidence::CERTAIN);
            failing |= report_pair(cx, cause, object, confidence, evidence, &facts);
            continue;
        }
        let title = format!("Backend Service {} and its port exist", target.service);
        cx.pass(title, ports);
        cx.descend(&found.reference(), |cx| {
            failing |= service::examine(cx, found)
        });
    }
    failing
}

fn describe_ports(service: &Service) -> String {
    let ports = service.ports.iter().map(|port| {
        let name = if port.name.is_empty() {
            String::new()
        } else {
            format!("{} ", port.name)
        };
        format!("{name}{}→{}", port.port, ports::target(port))
    });
    ports.collect::<Vec<_>>().join(", ")
}

/// A Route names a port of the endpoints: by the Service's name for it, or by the pod's number. Everything else
/// names a port of the Service.
pub(crate) fn has_port(
    cx: &Context<'_>,
    service: &Service,
    port: &str,
    of_endpoints: bool,
) -> bool {
    if port.is_empty() || service.kind == "ExternalName" {
        return true;
    }
    service.ports.iter().any(|service_port| {
        if *service_port.name == *port || !of_endpoints {
            return *service_port.name == *port || service_port.port.to_string() == port;
        }
        let target = ports::target(service_port);
        if target.parse::<i32>().is_ok() || port.parse::<i32>().is_err() {
            return target == port;
        }
        let pods = workloads::pods_behind(cx, &service.meta.key);
        let mut numbers = pods
            .iter()
            .flat_map(|pod| pod.spec.all_containers())
            .filter_map(|container| ports::number(container, &target));
        pods.is_empty() || numbers.any(|number| number.to_string() == port)
    })
}

fn missing_service(cx: &mut Context<'_>, object: &ObjectRef, target: &PortReference) -> bool {
    let Key { namespace, name } = &target.service;
    let names = cx
        .inventory()
        .services
        .in_namespace(namespace)
        .map(|service| service.meta.name().to_string());
    let near = similar::nearest(name, names).unwrap_or_default();
    cx.fail(format!("Service {} does not exist", target.service), "");
    let cause = match &*object.kind {
        "APIService" => causes::APISERVICE_WITHOUT_SERVICE,
        kind if kind.ends_with("WebhookConfiguration") => causes::WEBHOOK_WITHOUT_SERVICE,
        _ => causes::BACKEND_SERVICE_MISSING,
    };
    let evidence = vec![field(object, &target.path, target.service.to_string())];
    let facts = [
        ("service", &**name),
        ("service_ns", &**namespace),
        ("near", &*near),
    ];
    let service = cx.look_up(Kind::Service, &cx.inventory().services, &target.service);
    let values = Comparison::absent(evidence[0].clone(), &service);
    let finding = Finding::new(cause, object, confidence::CERTAIN)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    quota::behind_missing(cx, Kind::Service, &target.service, cause, &evidence);
    true
}

/// Examines the Gateways that a route attaches to.
fn gateways(cx: &mut Context<'_>, route: &Custom) -> bool {
    let mut failing = false;
    for parent in route.list("spec.parentRefs") {
        let is_gateway = parent["kind"].as_str().is_none_or(|kind| kind == "Gateway");
        if !is_gateway {
            continue;
        }
        let Some(name) = parent["name"].as_str() else {
            continue;
        };
        let namespace = parent["namespace"]
            .as_str()
            .unwrap_or(route.meta.namespace());
        let gateway = ObjectRef::new("Gateway", namespace, name);
        if cx.inventory().object(&gateway).is_some() {
            failing |= rules::resource(cx, &gateway);
        } else if cx
            .inventory()
            .list_of("Gateway", namespace)
            .found()
            .is_some()
        {
            cx.fail(format!("Gateway {} does not exist", gateway.key), "");
            let object = route.reference();
            let name = gateway.key.to_string();
            let parent = field(&object, "spec.parentRefs", &name);
            let values = Comparison::absent(parent, &Lookup::<()>::Absent);
            let cause = causes::GATEWAY_MISSING;
            let facts = [("gateway", &*name)];
            let finding = Finding::new(cause, &object, confidence::CERTAIN)
                .facts(&facts)
                .confirmed_by(values);
            cx.report(finding);
            failing = true;
        }
    }
    failing
}

/// Whether an Ingress has had no address for longer than a controller takes to publish one.
fn is_overdue(cx: &Context<'_>, ingress: &Ingress) -> bool {
    let created = ingress.meta.created.time();
    ingress.addresses.is_empty() && created.is_some_and(|at| cx.is_older_than(at, ADDRESS_GRACE))
}

fn missing_class(cx: &mut Context<'_>, ingress: &Ingress, object: &ObjectRef) -> bool {
    const DEFAULT: &str = "ingressclass.kubernetes.io/is-default-class";
    let classes = cx.inventory().custom("IngressClass");
    if !ingress.addresses.is_empty() || !cx.inventory().is_listed("IngressClass") {
        return false;
    }
    let classes: Vec<_> = classes.into_iter().flat_map(|table| table.iter()).collect();
    let names: Vec<&str> = classes.iter().map(|class| &**class.meta.name()).collect();
    let facts = [("class", &*ingress.class), ("classes", &*names.join(", "))];
    if !ingress.class.is_empty() && !names.contains(&&*ingress.class) {
        cx.fail(format!("IngressClass {} does not exist", ingress.class), "");
        let class = field(object, "spec.ingressClassName", &*ingress.class);
        let values = Comparison::absent(class, &Lookup::<()>::Absent);
        let cause = causes::INGRESS_CLASS_MISSING;
        let confidence = confidence::CERTAIN;
        let finding = Finding::new(cause, object, confidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    // OpenShift's router and Traefik also serve an Ingress that has no class.
    let takes_any = |class: &Arc<Custom>| {
        let name = class.meta.name();
        let is_default = class.meta.annotations.is(DEFAULT, "true");
        is_default || name.starts_with("openshift") || name.contains("traefik")
    };
    let is_ignored = ingress.class.is_empty()
        && !ingress.meta.annotations.has("kubernetes.io/ingress.class")
        && !names.is_empty()
        && !classes.iter().copied().any(takes_any)
        && is_overdue(cx, ingress);
    if is_ignored {
        let title = format!("Ingress {} has no class", ingress.meta.key);
        cx.fail(title, "no IngressClass is the default");
        let evidence = vec![field(object, "status.loadBalancer.ingress", "none")];
        let cause = causes::INGRESS_WITHOUT_CLASS;
        let finding = Finding::new(cause, object, confidence::STRONG)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    is_ignored
}

/// Many controllers serve an Ingress without ever publishing an address. That is a fault where Argo CD waits
/// for one, or where the controller publishes one for its other Ingresses.
fn missing_address(cx: &mut Context<'_>, ingress: &Ingress, object: &ObjectRef) -> bool {
    if !is_overdue(cx, ingress) {
        return false;
    }
    let inventory = cx.inventory();
    let apps = inventory.apps_managing("Ingress", &ingress.meta);
    let waiting = apps.iter().find(|app| app.health == Health::Progressing);
    let served = inventory
        .ingresses
        .iter()
        .find(|other| other.class == ingress.class && !other.addresses.is_empty());
    let mut evidence = vec![field(object, "status.loadBalancer.ingress", "none")];
    evidence
        .extend(waiting.map(|app| field(&app.reference(), "status.health.status", "Progressing")));
    evidence.extend(served.map(|other| {
        field(
            &Kind::Ingress.at(&other.meta.key),
            "status.loadBalancer.ingress",
            other.addresses.join(", "),
        )
    }));
    let before = cx.findings.mark();
    if !ingress.class.is_empty() {
        component::failing_pods_of(cx, &[&ingress.class]);
    }
    let fault = waiting.is_some() || served.is_some() || cx.findings.has_since(before);
    cx.fail(format!("Ingress {} has no address", ingress.meta.key), "");
    let finding = Finding::new(causes::INGRESS_NO_ADDRESS, object, confidence::STRONG)
        .evidence(evidence)
        .fact("class", &ingress.class)
        .noted_unless(fault);
    cx.report(finding);
    cx.demote_if_deeper(causes::INGRESS_NO_ADDRESS, before);
    fault
}
