//! Checks the proof against a search of every order on small random clusters.

use std::collections::BTreeSet;

use fastrand::Rng;

use super::*;
use crate::{
    domain::{
        Condition, ConditionData, ConditionStatus, Container, Key, Labels, Node, Object, Owner,
        PodSpec, PodTerm, Port, Quantity, ResourceList, Selector, Spread,
    },
    insight::capacity::scheduler::{Refusal, Scoring, Snapshot},
    inventory::Inventory,
};

fn amounts(rng: &mut Rng, range: std::ops::RangeInclusive<i64>, names: &[&str]) -> ResourceList {
    let amounts = names
        .iter()
        .map(|name| ((*name).into(), Quantity::whole(rng.i64(range.clone()))));
    ResourceList::new(amounts.collect())
}

fn node(rng: &mut Rng, nth: usize) -> Node {
    let ready = ConditionData {
        kind: "Ready".into(),
        status: ConditionStatus::True,
        ..ConditionData::default()
    };
    let mut node = Node {
        allocatable: amounts(rng, 3..=12, &["cpu", "memory", "pods"]),
        conditions: vec![Condition {
            said: ready.into(),
            ..Condition::default()
        }]
        .into(),
        ..Node::default()
    };
    node.meta.key = Key::new("", &nth.to_string());
    let zone = ("zone".into(), rng.u8(..3).to_string().into());
    let host = ("host".into(), nth.to_string().into());
    node.meta.labels = Labels::new(if rng.u8(..10) == 0 {
        vec![host]
    } else {
        vec![host, zone]
    });
    node
}

fn app(rng: &mut Rng) -> Labels {
    Labels::new(vec![("app".into(), rng.u8(..2).to_string().into())])
}

fn pod(rng: &mut Rng) -> Pod {
    let mut container = Container {
        requests: amounts(rng, 0..=4, &["cpu", "memory"]),
        ..Container::default()
    };
    let mut spec = PodSpec::default();
    for _ in 0..rng.u8(..3) {
        let selector = Selector {
            labels: app(rng),
            present: true,
            ..Selector::default()
        };
        let topology_key: Text = if rng.bool() { "host" } else { "zone" }.into();
        let term = PodTerm {
            selector: selector.clone(),
            topology_key: topology_key.clone(),
            ..PodTerm::default()
        };
        match rng.u8(..6) {
            0 => container.ports.push(Port {
                host: 80,
                ..Port::default()
            }),
            1 => spec.affinity.anti_required.push(term),
            2 => spec.affinity.pod_required.push(term),
            _ => spec.spread.push(Spread {
                max_skew: rng.i32(1..=2),
                topology_key,
                selector,
                ..Spread::default()
            }),
        }
    }
    spec.containers.push(container.into());
    let mut pod = Pod {
        spec: spec.into(),
        ..Pod::default()
    };
    pod.meta.labels = app(rng);
    pod.meta.owners = vec![Owner {
        controller: true,
        ..Owner::default()
    }]
    .into();
    pod
}

/// Tries every order and every node, and collects the pods that can be left Pending.
fn search<'a>(
    simulation: &Simulation<'_, 'a>,
    pods: &[Incoming<'a>],
    nodes: &[Option<usize>],
    seen: &mut BTreeSet<Vec<Option<usize>>>,
    pending: &mut BTreeSet<usize>,
) {
    if !seen.insert(nodes.to_vec()) {
        return;
    }
    let unplaced = || (0..pods.len()).filter(|pod| nodes[*pod].is_none());
    let mut is_final = true;
    for pod in unplaced() {
        for (at, node) in simulation.snapshot.nodes.iter().enumerate() {
            let veto =
                |other: &Node| (other.meta.key != node.meta.key).then_some(Refusal::NodeName);
            let mut next = simulation.clone();
            if next.schedule(&pods[pod], Scoring::Spread, &veto).is_ok() {
                let mut nodes = nodes.to_vec();
                nodes[pod] = Some(at);
                search(&next, pods, &nodes, seen, pending);
                is_final = false;
            }
        }
    }
    if is_final {
        pending.extend(unplaced());
    }
}

#[test]
fn no_order_leaves_a_proven_pod_pending_and_most_safe_pods_are_proven() {
    let mut safe = 0;
    let mut proven = 0;
    for seed in 0..600 {
        let rng = &mut Rng::with_seed(seed);
        let mut inventory = Inventory::new();
        for nth in 0..rng.usize(3..=4) {
            inventory.put(Object::Node(node(rng, nth).into()));
            let mut running = Pod {
                node: Some(nth.to_string().into()),
                ..pod(rng)
            };
            running.meta.key = Key::new("", &nth.to_string());
            inventory.put(Object::Pod(running.into()));
        }
        let templates: Vec<Pod> = (0..3).map(|_| pod(rng)).collect();
        let new: Vec<Pod> = (0..rng.usize(2..=5))
            .map(|_| templates[rng.usize(..3)].clone())
            .collect();
        let snapshot = Snapshot::new(&inventory);
        let mut simulation = Simulation::new(&snapshot);
        simulation.cordon(0);
        let pods: Vec<_> = new.iter().map(|pod| snapshot.incoming(pod)).collect();
        let mut pending = BTreeSet::new();
        search(
            &simulation,
            &pods,
            &vec![None; pods.len()],
            &mut BTreeSet::new(),
            &mut pending,
        );
        let risks = risks(&simulation, &pods, &[]);
        for (at, pod) in new.iter().enumerate() {
            let is_proven = !risks.iter().any(|(risky, _)| std::ptr::eq(*risky, pod));
            assert!(
                !(is_proven && pending.contains(&at)),
                "seed {seed}, pod {at}"
            );
            safe += usize::from(!pending.contains(&at));
            proven += usize::from(is_proven);
        }
    }
    assert!(
        safe > 500 && proven * 100 >= safe * 75,
        "{proven} of {safe}"
    );
}
