//! Services, Ingresses and NetworkPolicies.

use super::columns::{age, labels, name, namespace, object_ref, pairs};
use crate::{
    domain::{Ingress, IngressRule, NetworkPolicy, Service},
    insight::capacity::Level,
    tui::{
        detail::builder::Lines,
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

pub(super) static SERVICES: TableSpec<Service> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<Service>::new("TYPE", |_, service| Cell::text(&*service.kind))
            .between(9, 12)
            .detail("type"),
        ColumnSpec::<Service>::new("ADDRESS", |_, service| {
            Cell::text(&**service.balancer.first().unwrap_or(&service.cluster_ip))
        })
        .between(13, 40),
        ColumnSpec::<Service>::new("PORTS", |_, service| {
            let ports: Vec<String> = service
                .ports
                .iter()
                .map(|port| format!("{}/{}", port.port, port.protocol))
                .collect();
            Cell::text(ports.join(" "))
        })
        .between(10, 60)
        .rank(1),
        age(),
        ColumnSpec::<Service>::new("SELECTOR", |_, service| {
            Cell::text(pairs(&service.selector))
        })
        .between(20, 120)
        .rank(6)
        .detail("selector"),
        labels(),
    ],
    each: |source, _, row| source.inventory.services.iter().for_each(row),
    level: |_, _| Level::Ok,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|service| object_ref("Service", service)),
};

pub(super) static INGRESSES: TableSpec<Ingress> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<Ingress>::new("HOSTS", |_, ingress| {
            let hosts: Vec<&str> = ingress.rules.iter().map(|rule| &*rule.host).collect();
            Cell::text(hosts.join(" "))
        })
        .between(20, 100),
        age(),
        ColumnSpec::<Ingress>::new("CLASS", |_, ingress| Cell::text(&*ingress.class))
            .between(8, 24)
            .rank(1)
            .detail("class"),
        ColumnSpec::<Ingress>::new("TLS", |_, ingress| {
            let tls: Vec<&str> = ingress.tls.iter().map(|(_, secret)| &**secret).collect();
            Cell::text(if tls.is_empty() {
                "-".into()
            } else {
                tls.join(" ")
            })
        })
        .between(12, 60)
        .rank(2),
        ColumnSpec::<Ingress>::new("ADDRESS", |_, ingress| {
            Cell::text(ingress.addresses.join(" "))
        })
        .between(13, 60)
        .rank(3)
        .detail("address"),
        labels(),
    ],
    each: |source, _, row| source.inventory.ingresses.iter().for_each(row),
    level: |_, _| Level::Ok,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|ingress| object_ref("Ingress", ingress)),
};

pub(super) static POLICIES: TableSpec<NetworkPolicy> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<NetworkPolicy>::new("TYPES", |_, policy| Cell::text(policy.types.join(",")))
            .between(7, 16),
        ColumnSpec::<NetworkPolicy>::number("PEERS", |_, policy| {
            Cell::count(i64::try_from(policy.peer_count()).unwrap_or(i64::MAX))
        })
        .rank(1),
        age(),
        labels(),
    ],
    each: |source, _, row| source.inventory.network_policies.iter().for_each(row),
    level: |_, _| Level::Ok,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|policy| object_ref("NetworkPolicy", policy)),
};

impl Lines<'_> {
    pub(super) fn service(&mut self, service: &Service) {
        self.head("Status");
        self.columns(&SERVICES, service);
        self.field("cluster IP", &*service.cluster_ip);
        self.field("load balancer", service.balancer.join("  "));
        self.field("external name", &*service.external_name);
        for port in &service.ports {
            let mut text = format!("{}/{}", port.port, port.protocol);
            if !port.target.is_empty() {
                text += &format!(" to {}", port.target);
            }
            if port.node_port != 0 {
                text += &format!(", node port {}", port.node_port);
            }
            self.field(format!("port {}", port.name).trim_end(), text);
        }
        let inventory = self.inventory;
        let key = &service.meta.key;
        let slices = inventory.endpoint_slices.in_namespace(&key.namespace);
        let own = slices.filter(|slice| {
            slice
                .meta
                .labels
                .is("kubernetes.io/service-name", &key.name)
        });
        let endpoints: Vec<_> = own.flat_map(|slice| slice.endpoints.iter()).collect();
        if !endpoints.is_empty() {
            let ready = endpoints
                .iter()
                .filter(|(_, is_ready, _)| *is_ready)
                .count();
            let level = if ready == 0 {
                Level::Warning
            } else {
                Level::Ok
            };
            self.field_at(
                "endpoints",
                format!("{ready} of {} ready", endpoints.len()),
                level,
            );
        }
    }

    pub(super) fn ingress(&mut self, ingress: &Ingress) {
        self.head("Routing");
        self.columns(&INGRESSES, ingress);
        for IngressRule {
            host,
            path,
            service,
            port,
            ..
        } in &ingress.rules
        {
            let host = if host.is_empty() { "*" } else { host.as_str() };
            self.field("rule", format!("{host}{path} to {service}:{port}"));
        }
        for (hosts, secret) in &ingress.tls {
            let hosts = if hosts.is_empty() {
                "*".to_owned()
            } else {
                hosts.join(", ")
            };
            let source = if secret.is_empty() {
                "the default certificate"
            } else {
                secret.as_str()
            };
            self.field("TLS", format!("{hosts} with {source}"));
        }
        // they configure the controller
        if !ingress.meta.annotations.is_empty() {
            self.head("Annotations");
            self.settings(&ingress.meta.annotations);
        }
    }

    pub(super) fn network_policy(&mut self, policy: &NetworkPolicy) {
        self.head("Traffic");
        for (kind, inbound) in [("Ingress", true), ("Egress", false)] {
            if !policy.types.iter().any(|known| **known == *kind) {
                continue;
            }
            let peers = policy.rules_for(inbound).flat_map(|rule| &rule.peers);
            let text = match peers.count() {
                // this may mean all or none; only the manifest shows which
                0 => "no peers listed".into(),
                1 => "1 peer listed".into(),
                many => format!("{many} peers listed"),
            };
            self.field(&kind.to_lowercase(), text);
        }
    }
}
