//! Nodes.

use super::{
    columns::{age, amount, labels, object_ref},
    trends::{load_basis_cell, load_cell},
};
use crate::{
    domain::{CompactSort, Conditions, Kind, Node, counted},
    insight::capacity::{
        Forecast, Level, LossOutcome, NodeCapacity, PODS_LOADING, Share, Verdict, is_small,
    },
    text::bytes,
    tui::{
        detail::{builder::Lines, line::DetailLine},
        table::{
            data::TableData,
            spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
        },
    },
};

pub(super) fn node_capacity<'a>(source: &TableData<'a>, node: &Node) -> Option<&'a NodeCapacity> {
    // the slice is sorted by node name
    let name = &**node.meta.name();
    let at = source
        .nodes
        .binary_search_by(|capacity| (*capacity.node).cmp(name))
        .ok()?;
    source.nodes.get(at)
}

/// Returns a cell about the pods of a node, unless some of them are not known.
pub(super) fn of_pods<'a>(
    source: &TableData<'a>,
    node: &Node,
    cell: impl Fn(&NodeCapacity) -> Cell<'a>,
) -> Cell<'a> {
    match (source.uncounted_pods, node_capacity(source, node)) {
        (Some(PODS_LOADING), _) => Cell::number(PODS_LOADING, -1.0).level(Level::Off),
        (Some(_), _) => Cell::number("unknown", -1.0).level(Level::Off),
        (None, capacity) => capacity.map_or_else(Cell::no_number, cell),
    }
}

pub(super) fn state(node: &Node) -> (&'static str, Level) {
    if !node.conditions.as_slice().holds("Ready") {
        ("not ready", Level::Critical)
    } else if node.unschedulable {
        ("cordoned", Level::Warning)
    } else {
        ("ready", Level::Ok)
    }
}

fn percent(share: Option<f64>) -> String {
    share.map_or_else(|| "-".into(), |share| format!("{:.0}%", share * 100.0))
}

/// Returns a cell with the requested amount and its percentage.
fn requested<'a>(share: &Share, amount: &str) -> Cell<'a> {
    let part = share.requested_share();
    Cell::number(
        format!("{amount} {:>5}", percent(part)),
        part.unwrap_or_default(),
    )
}

fn used<'a>(share: Option<&Share>) -> Cell<'a> {
    let part = share.and_then(Share::used_share);
    Cell::number(percent(part), part.unwrap_or(-1.0))
}

pub(super) static NODES: TableSpec<Node> = TableSpec {
    fields: &[
        ColumnSpec::<Node>::name("NODE", |_, node| Cell::text(&**node.meta.name())),
        ColumnSpec::<Node>::new("STATE", |_, node| {
            let (word, level) = state(node);
            Cell::text(word).level(level)
        })
        .between(8, 9)
        .detail("state"),
        ColumnSpec::<Node>::number("CPU REQ", |source, node| {
            of_pods(source, node, |capacity| {
                let cores = format!("{:.1}", capacity.cpu.requested.as_f64());
                requested(&capacity.cpu, &cores).level(capacity.level)
            })
        })
        .detail("cpu requested"),
        ColumnSpec::<Node>::number("CPU USE", |source, node| {
            used(node_capacity(source, node).map(|capacity| &capacity.cpu))
        })
        .rank(1)
        .detail("cpu used"),
        ColumnSpec::<Node>::number("MEM REQ", |source, node| {
            of_pods(source, node, |NodeCapacity { memory, .. }| {
                requested(memory, &bytes(memory.requested.value().unsigned_abs()))
            })
        })
        .detail("memory requested"),
        ColumnSpec::<Node>::number("MEM USE", |source, node| {
            used(node_capacity(source, node).map(|capacity| &capacity.memory))
        })
        .rank(1)
        .detail("memory used"),
        ColumnSpec::<Node>::number("PODS", |source, node| {
            of_pods(source, node, |capacity| {
                Cell::number(capacity.pods.to_string(), capacity.pods.current as f64)
            })
        })
        .rank(1)
        .essential(16)
        .detail("pods"),
        ColumnSpec::<Node>::number("CPU HISTORY", |source, node| {
            load_cell(source, node, |load| &load.cpu)
        })
        .rank(3),
        ColumnSpec::<Node>::number("MEM HISTORY", |source, node| {
            load_cell(source, node, |load| &load.memory)
        })
        .rank(3),
        ColumnSpec::<Node>::new("HISTORY FROM", load_basis_cell)
            .between(23, 29)
            .rank(6),
        ColumnSpec::<Node>::new("IF IT FAILS", |source, node| {
            let Some(losses) = source.losses.filter(|losses| !losses.is_empty()) else {
                return Cell::text("");
            };
            match losses.get(node.meta.name()) {
                None => Cell::text("not checked"),
                Some(LossOutcome::Fits) => Cell::text("fits on other nodes"),
                Some(LossOutcome::Tight(pods)) => {
                    Cell::text(format!("tight for {}", counted(*pods, "pod"))).level(Level::Warning)
                }
                Some(LossOutcome::Stranded(pods)) => {
                    Cell::text(format!("no room for {pods}")).level(Level::Warning)
                }
            }
        })
        .between(19, 60)
        .rank(2),
        ColumnSpec::<Node>::number("LINK", |source, node| {
            match node_capacity(source, node).map_or(0, |capacity| capacity.link_gbit) {
                0 => Cell::no_number(),
                gbit => Cell::number(format!("{gbit}G"), f64::from(gbit)),
            }
        })
        .rank(3),
        age().rank(2),
        ColumnSpec::<Node>::new("ROLES", |_, node| Cell::text(node.roles().join(",")))
            .between(10, 32)
            .rank(3),
        ColumnSpec::<Node>::new("KUBELET", |_, node| Cell::text(&*node.kubelet))
            .between(7, 20)
            .rank(4),
        ColumnSpec::<Node>::new("ADDRESS", |_, node| Cell::text(&*node.address))
            .between(13, 40)
            .rank(5),
        ColumnSpec::<Node>::new("TAINTS", |_, node| {
            let taints = node.taints.iter();
            let labels: Vec<String> = taints
                .map(|taint| format!("{}:{}", taint.key, taint.effect))
                .collect();
            Cell::text(labels.join(" "))
        })
        .between(12, 60)
        .rank(6),
        ColumnSpec::<Node>::new("OS", |_, node| Cell::text(&*node.os_image))
            .between(16, 48)
            .rank(7),
        ColumnSpec::<Node>::new("KERNEL", |_, node| Cell::text(&*node.kernel))
            .between(12, 40)
            .rank(8),
        labels(),
    ],
    each: |source, _, row| source.inventory.nodes.iter().for_each(row),
    level: |source, node| {
        let capacity = node_capacity(source, node);
        let request_level =
            capacity.map_or(Level::Ok, |capacity| capacity.level.min(Level::Warning));
        let (_, level) = state(node);
        level.max(request_level)
    },
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors::of_object(|node| object_ref("Node", node)),
};

impl Lines<'_> {
    pub(crate) fn node(&mut self, node: &Node) {
        self.head("Status");
        self.columns(&NODES, node);
        let cpu = node.allocatable.cpu();
        let memory = node.allocatable.memory();
        let cpu = amount("cpu", cpu);
        let memory = amount("memory", memory);
        self.field("allocatable", format!("cpu {cpu}, memory {memory}"));
        self.node_history(node);
        self.if_lost(node);
        for taint in &node.taints {
            self.field_at(
                "taint",
                format!("{}={}:{}", taint.key, taint.value, taint.effect),
                Level::Warning,
            );
        }
        self.field("roles", node.roles().join(", "));
        self.field("address", &*node.address);
        self.field(
            "system",
            format!(
                "{} · {} · {}",
                node.os_image, node.kernel, node.architecture
            ),
        );
        self.field("kubelet", format!("{} · {}", node.kubelet, node.runtime));
        self.conditions(&node.conditions);
        let mut pods: Vec<_> = self
            .inventory
            .pods_on(node.meta.name())
            .filter(|pod| !pod.is_finished())
            .cloned()
            .collect();
        pods.compact_sort_by_key(|pod| std::cmp::Reverse(pod.request("memory")));
        self.head(format!("Pods · {}", pods.len()));
        for pod in pods {
            let requests = format!(
                "{:>8} {:>6}",
                bytes(pod.request("memory").value().unsigned_abs()),
                format!("{}m", pod.request("cpu").milli())
            );
            self.link(&requests, "Pod", pod.meta.namespace(), pod.meta.name());
        }
    }

    /// Adds whether the node's pods fit on the other nodes, and lists those that do not.
    fn if_lost(&mut self, node: &Node) {
        if !is_small(self.inventory) {
            return;
        }
        let forecast = Forecast::of_loss(self.inventory, node.meta.name());
        let loss = &forecast.loss;
        let all = loss.moves.len() + loss.stranded.len();
        let (level, text) = match forecast.verdict() {
            Verdict::Fits => (
                Level::Ok,
                format!("all {all} pods to reschedule fit on other nodes"),
            ),
            Verdict::Unknown => (
                Level::Off,
                format!("not checked: {}", forecast.unchecked.join("; ")),
            ),
            Verdict::Tight if !forecast.preemptions.is_empty() => {
                (Level::Warning, "tight: pods would be preempted".into())
            }
            Verdict::Tight => (
                Level::Warning,
                "tight: it depends on the scheduler's order".into(),
            ),
            Verdict::No => (
                Level::Warning,
                format!("{} of {all} pods cannot be scheduled", loss.stranded.len()),
            ),
        };
        self.field_at("on failure", text, level);
        let stranded = loss
            .stranded
            .iter()
            .map(|stranded| ("unschedulable", &stranded.pod, stranded.why.to_string()));
        let tight = forecast
            .tight
            .iter()
            .map(|(pod, reason)| ("tight", pod, reason.clone()));
        let preempted = forecast.preemptions.iter().map(|preemption| {
            (
                "preempted",
                &preemption.victim,
                format!("by {}", preemption.by),
            )
        });
        let moved = tight
            .chain(preempted)
            .filter(|(_, pod, _)| forecast.target(pod).is_some());
        for (label, pod, reason) in stranded.chain(moved) {
            self.out.push(DetailLine::Link(
                label.into(),
                Kind::Pod.at(pod),
                reason,
                Level::Warning,
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        domain::{
            Condition, ConditionData, ConditionStatus, Key, Object, ObjectRef, Profile, Time,
        },
        inventory::Inventory,
        tui::detail::Detail,
    };

    #[test]
    fn a_healthy_node_shows_no_warning() {
        let conditions = [
            ("Ready", ConditionStatus::True),
            ("DiskPressure", ConditionStatus::False),
            ("NetworkUnavailable", ConditionStatus::False),
            ("KernelDeadlock", ConditionStatus::False),
        ];
        let conditions = conditions.map(|(kind, status)| Condition {
            said: Arc::new(ConditionData {
                kind: kind.into(),
                status,
                ..ConditionData::default()
            }),
            ..Condition::default()
        });
        let mut node = Node {
            conditions: conditions.into_iter().collect(),
            ..Node::default()
        };
        node.meta.key = Key::new("", "w1");
        let mut inventory = Inventory::new();
        inventory.put(Object::Node(Arc::new(node)));
        let detail = Detail::new(ObjectRef::new("Node", "", "w1"));
        let profile = Profile::default();
        let lines = detail.lines(&TableData::of(&inventory, &profile, Time::UNIX_EPOCH));
        let warns = |line: &&DetailLine| matches!(line, DetailLine::Field(.., Level::Warning));
        assert_eq!(lines.iter().find(warns), None);
    }
}
