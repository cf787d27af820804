//! The tables of nodes, events and namespaces.

use super::{Cell, Field, Level, Sheet, Source, age, labels, since_cell};
use crate::{
    domain::{Conditions, Event, Key, Node},
    insight::capacity::{Blade, Share},
    tui::{table::spec::Asked, text::bytes},
};

pub(super) fn blade<'a>(source: &Source<'a>, node: &Node) -> Option<&'a Blade> {
    // the slice is sorted by node name
    let name = &**node.meta.name();
    let at = source
        .blades
        .binary_search_by(|blade| (*blade.node).cmp(name))
        .ok()?;
    source.blades.get(at)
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
    share.map_or_else(|| "-".into(), |share| format!("{:.0} %", share * 100.0))
}

/// Returns a cell with the requested amount and its percentage.
fn requested<'a>(share: Option<&Share>, amount: impl Fn(&Share) -> String) -> Cell<'a> {
    share.map_or_else(Cell::no_number, |share| {
        let part = share.requested_share();
        Cell::number(
            format!("{} {:>5}", amount(share), percent(part)),
            part.unwrap_or_default(),
        )
    })
}

fn used<'a>(share: Option<&Share>) -> Cell<'a> {
    let part = share.and_then(Share::used_share);
    Cell::number(percent(part), part.unwrap_or(-1.0))
}

pub(super) static BLADES: Sheet<Node> = Sheet {
    fields: &[
        Field::<Node>::name("NODE", |_, node| Cell::text(&**node.meta.name())),
        Field::<Node>::new("STATE", |_, node| {
            let (word, level) = state(node);
            Cell::text(word).level(level)
        })
        .between(8, 9),
        Field::<Node>::number("CPU REQ", |source, node| {
            let blade = blade(source, node);
            let cell = requested(blade.map(|blade| &blade.cpu), |cpu| {
                format!("{:.1}", cpu.requested.as_f64())
            });
            cell.level(blade.map_or(Level::Ok, |blade| blade.level))
        }),
        Field::<Node>::number("CPU USE", |source, node| {
            used(blade(source, node).map(|blade| &blade.cpu))
        })
        .rank(1),
        Field::<Node>::number("MEM REQ", |source, node| {
            requested(blade(source, node).map(|blade| &blade.memory), |memory| {
                bytes(memory.requested.value().unsigned_abs())
            })
        }),
        Field::<Node>::number("MEM USE", |source, node| {
            used(blade(source, node).map(|blade| &blade.memory))
        })
        .rank(1),
        Field::<Node>::number("PODS", |source, node| {
            blade(source, node).map_or_else(Cell::no_number, |blade| {
                Cell::number(
                    format!("{}/{}", blade.pods.0, blade.pods.1),
                    blade.pods.0 as f64,
                )
            })
        })
        .rank(1),
        Field::<Node>::new("IF IT FAILS", |source, node| {
            let name = node.meta.name();
            match source.losses.iter().find(|loss| loss.node == *name) {
                None if source.losses.is_empty() => Cell::text(""),
                None => Cell::text("not checked"),
                Some(loss) if !loss.stranded.is_empty() => {
                    Cell::text(format!("no room for {}", loss.words())).level(Level::Warning)
                }
                Some(loss) => match loss.tight_pods() {
                    0 => Cell::text("fits on other nodes"),
                    pods => {
                        Cell::text(format!("tight for {}", crate::domain::counted(pods, "pod")))
                            .level(Level::Warning)
                    }
                },
            }
        })
        .between(19, 60)
        .rank(2),
        Field::<Node>::number("LINK", |source, node| {
            match blade(source, node).map_or(0, |blade| blade.link_gbit) {
                0 => Cell::no_number(),
                gbit => Cell::number(format!("{gbit}G"), f64::from(gbit)),
            }
        })
        .rank(3),
        age().rank(2),
        Field::<Node>::new("ROLES", |_, node| Cell::text(node.roles().join(",")))
            .between(10, 32)
            .rank(3),
        Field::<Node>::new("KUBELET", |_, node| Cell::text(&*node.kubelet))
            .between(7, 20)
            .rank(4),
        Field::<Node>::new("ADDRESS", |_, node| Cell::text(&*node.address))
            .between(13, 40)
            .rank(5),
        Field::<Node>::new("TAINTS", |_, node| {
            let taints = node.taints.iter();
            let words: Vec<String> = taints
                .map(|taint| format!("{}:{}", taint.key, taint.effect))
                .collect();
            Cell::text(words.join(" "))
        })
        .between(12, 60)
        .rank(6),
        Field::<Node>::new("OS", |_, node| Cell::text(&*node.os_image))
            .between(16, 48)
            .rank(7),
        Field::<Node>::new("KERNEL", |_, node| Cell::text(&*node.kernel))
            .between(12, 40)
            .rank(8),
        labels(),
    ],
    each: |source, _, row| source.inventory.nodes.iter().for_each(row),
    level: |source, node| {
        let blade = blade(source, node);
        let asked = blade.map_or(Level::Ok, |blade| blade.level.min(Level::Warning));
        state(node).1.max(asked)
    },
    alone: false,
    worst_first: true,
    asked: Asked::of_object(|node| super::about("Node", node)),
};

fn event_level(event: &Event) -> Level {
    if event.warning {
        Level::Warning
    } else {
        Level::Ok
    }
}

pub(super) static EVENTS: Sheet<Event> = Sheet {
    fields: &[
        Field::<Event>::since("SEEN", |source, event| since_cell(event.last, source.now)),
        Field::<Event>::new("TYPE", |_, event| {
            Cell::text(if event.warning { "Warning" } else { "Normal" }).level(event_level(event))
        })
        .between(7, 7)
        .rank(3),
        Field::<Event>::number("COUNT", |_, event| Cell::count(i64::from(event.count))).rank(2),
        Field::<Event>::new("REASON", |_, event| Cell::text(&*event.reason)).between(10, 32),
        Field::<Event>::new("OBJECT", |_, event| Cell::text(event.subject().short()))
            .middle()
            .between(18, 64),
        Field::<Event>::new("MESSAGE", |_, event| Cell::text(&*event.message)).between(20, 400),
        Field::<Event>::new("REPORTER", |_, event| Cell::text(&*event.reporter))
            .between(10, 30)
            .rank(6),
    ],
    each: |source, _, row| {
        let mut events: Vec<_> = source.inventory.events.iter().collect();
        events.sort_by_key(|event| std::cmp::Reverse(event.last));
        events.into_iter().for_each(row);
    },
    level: |_, event| event_level(event),
    alone: true,
    worst_first: false,
    asked: Asked {
        object: Event::subject,
        same: |a, b| a.meta.key == b.meta.key,
        namespace: |event| &event.about.namespace,
        labels: |event| Some(&event.meta.labels),
    },
};

fn count<'a>(number: usize) -> Cell<'a> {
    Cell::count(i64::try_from(number).unwrap_or(i64::MAX))
}

pub(super) static NAMESPACES: Sheet<crate::domain::Namespace> = Sheet {
    fields: &[
        Field::<crate::domain::Namespace>::name("NAME", |_, one| Cell::text(&**one.meta.name())),
        Field::<crate::domain::Namespace>::new("STATUS", |_, one| {
            let level = if &*one.phase == "Active" {
                Level::Ok
            } else {
                Level::Warning
            };
            Cell::text(&*one.phase).level(level)
        })
        .between(6, 12),
        Field::<crate::domain::Namespace>::number("PODS", |source, one| {
            count(source.inventory.pods.in_namespace(one.meta.name()).count())
        }),
        Field::<crate::domain::Namespace>::number("UNHEALTHY", |source, one| {
            let unwell = unwell(source, one.meta.name());
            count(unwell).level(if unwell > 0 {
                Level::Warning
            } else {
                Level::Ok
            })
        }),
        Field::<crate::domain::Namespace>::number("PVCS", |source, one| {
            count(
                source
                    .inventory
                    .claims
                    .in_namespace(one.meta.name())
                    .count(),
            )
        }),
        age(),
        labels(),
    ],
    each: |source, _, row| source.inventory.namespaces.iter().for_each(row),
    level: |_, one| {
        if &*one.phase == "Active" {
            Level::Ok
        } else {
            Level::Warning
        }
    },
    alone: true,
    worst_first: true,
    asked: Asked {
        namespace: |_| "",
        ..Asked::of_object(|one| super::about("Namespace", one))
    },
};

/// Counts the unhealthy pods in a namespace.
fn unwell(source: &Source<'_>, namespace: &str) -> usize {
    let pods = &source.inventory.indexes.unwell_pods;
    pods.range(Key::new(namespace, "")..)
        .take_while(|key| *key.namespace == *namespace)
        .count()
}
