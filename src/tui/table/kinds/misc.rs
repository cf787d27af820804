//! The tables of Services, Ingresses, quotas and network policies, and the generic table for other
//! kinds.

use super::columns::{age, labels, name, namespace, object_ref, pairs, since_cell};
use crate::{
    domain::{
        Condition, ConditionStatus, Ingress, NetworkPolicy, Object, Quantity, Quota, Service,
    },
    insight::capacity::Level,
    text::bytes,
    tui::table::{
        id::TableId,
        spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

pub(super) static SERVICES: TableSpec<Service> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<Service>::new("TYPE", |_, service| Cell::text(&*service.kind)).between(9, 12),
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
        .rank(6),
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
            let hosts: Vec<&str> = ingress.rules.iter().map(|(host, ..)| &**host).collect();
            Cell::text(hosts.join(" "))
        })
        .between(20, 100),
        age(),
        ColumnSpec::<Ingress>::new("CLASS", |_, ingress| Cell::text(&*ingress.class))
            .between(8, 24)
            .rank(1),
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
        .rank(3),
        labels(),
    ],
    each: |source, _, row| source.inventory.ingresses.iter().for_each(row),
    level: |_, _| Level::Ok,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|ingress| object_ref("Ingress", ingress)),
};

fn quota_level(quota: &Quota) -> Level {
    let shares = quota.hard.iter().map(|(name, hard)| {
        let used = quota.used.of(name);
        Level::of(used.share_of(hard), 0.85, 1.0)
    });
    shares.max().unwrap_or_default()
}

/// Formats a quantity in the unit that suits its resource.
pub(crate) fn amount(resource: &str, amount: Quantity) -> String {
    let is_size = ["memory", "storage"]
        .iter()
        .any(|word| resource.ends_with(word));
    if is_size {
        bytes(amount.value().unsigned_abs())
    } else if resource.ends_with("cpu") {
        format!("{:.1}", amount.as_f64())
            .trim_end_matches(".0")
            .to_owned()
    } else {
        amount.to_string()
    }
}

pub(super) static QUOTAS: TableSpec<Quota> = TableSpec {
    fields: &[
        namespace(),
        name(),
        age(),
        ColumnSpec::<Quota>::new("USED / HARD", |_, quota| {
            let parts: Vec<String> = quota
                .hard
                .iter()
                .map(|(name, hard)| {
                    format!(
                        "{name} {} of {}",
                        amount(name, quota.used.of(name)),
                        amount(name, hard)
                    )
                })
                .collect();
            Cell::text(parts.join("  ")).level(quota_level(quota))
        })
        .between(30, 200),
    ],
    each: |source, _, row| source.inventory.quotas.iter().for_each(row),
    level: |_, quota| quota_level(quota),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|quota| object_ref("ResourceQuota", quota)),
};

pub(super) static POLICIES: TableSpec<NetworkPolicy> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<NetworkPolicy>::new("TYPES", |_, policy| Cell::text(policy.types.join(",")))
            .between(7, 16),
        ColumnSpec::<NetworkPolicy>::number("PEERS", |_, policy| {
            Cell::count(i64::try_from(policy.peers.len()).unwrap_or(i64::MAX))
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

/// The generic table. The state of an object is its phase, or else its conditions.
pub(super) static OTHERS: TableSpec<Object> = TableSpec {
    fields: &[
        ColumnSpec::<Object>::new("NAMESPACE", |_, object: &Object| {
            Cell::text(&**object.meta().namespace())
        })
        .between(9, 30),
        ColumnSpec::<Object>::name("NAME", |_, object| Cell::text(&**object.meta().name())),
        ColumnSpec::<Object>::new("STATE", |_, object| {
            Cell::text(state(object)).level(other_level(object))
        })
        .between(8, 44),
        ColumnSpec::<Object>::since("AGE", |source, object| {
            since_cell(object.meta().created.time(), source.now)
        }),
        ColumnSpec::<Object>::new("MESSAGE", |_, object| {
            let relevant = failing(object).or_else(|| conditions(object).first());
            Cell::text(relevant.map_or("", |condition| &condition.message))
        })
        .between(20, 200)
        .rank(3),
        ColumnSpec::<Object>::new("LABELS", |_, object| {
            Cell::text(pairs(&object.meta().labels))
        })
        .between(24, 200)
        .rank(8),
    ],
    each: |source, view, row| {
        let TableId::Custom(kind) = view else {
            let stored = source
                .resource
                .and_then(|kind| source.inventory.custom(&kind.name));
            for object in stored.into_iter().flat_map(|table| table.iter()) {
                row(&Object::Custom(object.clone()).into());
            }
            return;
        };
        for key in source.inventory.keys_of(kind) {
            let reference = kind.at(&key);
            if let Some(object) = source.inventory.object(&reference) {
                row(&object.into());
            }
        }
    },
    level: |_, object| other_level(object),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors {
        object: Object::reference,
        same: |a, b| a.meta().key == b.meta().key,
        namespace: |object| &object.meta().key.namespace,
        labels: |object| Some(&object.meta().labels),
    },
};

fn conditions(object: &Object) -> &[Condition] {
    match object {
        Object::Custom(custom) => &custom.conditions,
        Object::Vmi(vmi) => &vmi.conditions,
        Object::DataVolume(volume) => &volume.conditions,
        _ => &[],
    }
}

fn phase(object: &Object) -> &str {
    match object {
        Object::Custom(custom) => custom
            .text("status.phase")
            .or_else(|| custom.text("status.state"))
            .unwrap_or_default(),
        Object::Vmi(vmi) => &vmi.phase,
        Object::DataVolume(volume) => &volume.phase,
        _ => "",
    }
}

/// Returns the first condition that reports a problem.
fn failing(object: &Object) -> Option<&Condition> {
    conditions(object).iter().find(|condition| {
        let good = matches!(
            &*condition.kind,
            "Ready" | "Available" | "Synced" | "Healthy"
        );
        (good && condition.status == ConditionStatus::False)
            || (&*condition.kind == "Degraded" && condition.status == ConditionStatus::True)
    })
}

fn state(object: &Object) -> String {
    let phase = phase(object);
    if !phase.is_empty() {
        return phase.to_owned();
    }
    let true_conditions: Vec<&str> = conditions(object)
        .iter()
        .filter(|condition| condition.status == ConditionStatus::True)
        .map(|condition| &*condition.kind)
        .collect();
    true_conditions.join(",")
}

pub(super) fn other_level(object: &Object) -> Level {
    if failing(object).is_some() || phase(object).contains("Fail") {
        Level::Critical
    } else {
        Level::Ok
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_formatted_in_the_unit_of_their_resource() {
        let formatted = |resource, text: &str| amount(resource, text.parse().unwrap());
        assert_eq!(formatted("requests.memory", "17Gi"), "17 Gi");
        assert_eq!(formatted("requests.storage", "512Mi"), "512 Mi");
        assert_eq!(formatted("limits.cpu", "4500m"), "4.5");
        assert_eq!(formatted("requests.cpu", "8"), "8");
        assert_eq!(formatted("pods", "20"), "20");
    }
}
