//! Where a pod finds a place: what the scheduler demands, and where that is asked for, which nodes it
//! prefers.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::{
    domain::{Backend, Conditions, Node, NodeTerm, Pod, PodTerm, Quantity, Text},
    inventory::Inventory,
};

/// The blades that take pods, with what is free on each of them.
#[derive(Clone)]
pub(super) struct Board<'a> {
    inventory: &'a Inventory,
    rooms: Vec<Room<'a>>,
    /// All goes as it is likely to, not as well as it could.
    pub(super) is_likely: bool,
}

/// How a pod's wishes, its siblings there and the share that is asked for speak for a blade: the least wins.
type Score = (Reverse<i32>, usize, f64);

/// What is free on a blade.
#[derive(Clone)]
struct Room<'a> {
    node: &'a Node,
    cpu: Quantity,
    memory: Quantity,
    pods: i64,
    /// Pods that were given a place here in the simulation.
    came: Vec<&'a Pod>,
}

/// Why each blade refuses a pod, and how many do for that reason.
#[derive(Debug, Default)]
pub(super) struct Refusals(BTreeMap<String, usize>);

impl Refusals {
    /// The reason of the most blades.
    pub(super) fn commonest(&self) -> String {
        let most = self.0.iter().max_by_key(|(_, count)| **count);
        most.map_or_else(|| "no other blade is ready".into(), |(why, _)| why.clone())
    }

    /// All reasons, as `not enough memory (2 blades), taint gpu (1 blade)`.
    pub(super) fn words(&self) -> String {
        if self.0.is_empty() {
            return "no blade takes pods".into();
        }
        let each = self.0.iter().map(|(why, count)| {
            let blades = if *count == 1 { "blade" } else { "blades" };
            format!("{why} ({count} {blades})")
        });
        each.collect::<Vec<_>>().join(", ")
    }
}

/// What a pod demands of a blade, worked out once for all of them.
struct Demands<'a> {
    pod: &'a Pod,
    cpu: Quantity,
    memory: Quantity,
    /// Devices, huge pages and the like, by name.
    others: BTreeMap<&'a Text, Quantity>,
    /// Names and places of volumes that live on certain blades only.
    pinned: Vec<(&'a Text, &'a [NodeTerm])>,
    /// Values of a node label that it must have, or must not have, for the company there.
    company: Vec<(&'a Text, BTreeSet<Text>, bool)>,
}

impl<'a> Board<'a> {
    /// All blades that are ready and open, as they are now.
    pub(super) fn new(inventory: &'a Inventory) -> Self {
        let open =
            |node: &&Arc<Node>| !node.unschedulable && node.conditions.as_slice().holds("Ready");
        let rooms = inventory.nodes.iter().filter(open).map(|node| {
            let asked = inventory.indexes.asked_by_node.get(node.meta.name());
            let asked = asked.copied().unwrap_or_default();
            let pods = i64::try_from(asked.pods).unwrap_or(i64::MAX);
            Room {
                node,
                cpu: node.allocatable.cpu() - asked.cpu,
                memory: node.allocatable.memory() - asked.memory,
                pods: node.allocatable.of("pods").value() - pods,
                came: Vec::new(),
            }
        });
        Self {
            inventory,
            rooms: rooms.collect(),
            is_likely: false,
        }
    }

    /// The same, where pods go to the nodes that they prefer, as long as there is room.
    pub(super) fn likely(mut self) -> Self {
        self.is_likely = true;
        self
    }

    /// Takes a blade away and gives back the pods that had come to it.
    pub(super) fn remove(&mut self, node: &str) -> Vec<&'a Pod> {
        let at = self
            .rooms
            .iter()
            .position(|room| **room.node.meta.name() == *node);
        at.map_or_else(Vec::new, |at| self.rooms.remove(at).came)
    }

    /// The blades, with how many pods came to each.
    pub(super) fn came(&self) -> impl Iterator<Item = (&'a Text, usize)> {
        self.rooms
            .iter()
            .map(|room| (room.node.meta.name(), room.came.len()))
    }

    /// Gives a pod its place: where it would rather be, as far as that counts, then where the fewest of its
    /// kind came, and of those where the smallest share is asked for, as the scheduler's own scores have it.
    /// `other` names what else speaks against a blade.
    pub(super) fn place(
        &mut self,
        pod: &'a Pod,
        other: &dyn Fn(&Node) -> Option<String>,
    ) -> Result<&'a Text, Refusals> {
        let demands = self.demands(pod);
        let mut refusals = Refusals::default();
        let mut best: Option<(Score, usize)> = None;
        for (at, room) in self.rooms.iter().enumerate() {
            let refusal = other(room.node).or_else(|| refusal(self.inventory, &demands, room));
            if let Some(why) = refusal {
                *refusals.0.entry(why).or_default() += 1;
                continue;
            }
            let of_kind = |one: &&&Pod| Arc::ptr_eq(&one.spec, &pod.spec);
            let siblings = room.came.iter().filter(of_kind).count();
            let wished = if self.is_likely {
                wished(pod, room.node)
            } else {
                0
            };
            let score = (Reverse(wished), siblings, room.taken_with(&demands));
            if best.is_none_or(|(held, _)| score < held) {
                best = Some((score, at));
            }
        }
        let Some((_, at)) = best else {
            return Err(refusals);
        };
        let room = &mut self.rooms[at];
        room.cpu = room.cpu - demands.cpu;
        room.memory = room.memory - demands.memory;
        room.pods -= 1;
        room.came.push(pod);
        Ok(room.node.meta.name())
    }

    fn demands(&self, pod: &'a Pod) -> Demands<'a> {
        let mut others = BTreeMap::new();
        for container in pod.spec.all_containers() {
            for (name, _) in container.requests.iter() {
                if !matches!(&**name, "cpu" | "memory") {
                    others.entry(name).or_insert_with(|| pod.request(name));
                }
            }
        }
        let affinity = &pod.spec.affinity;
        let apart = affinity.anti_required.iter().map(|term| (term, false));
        let together = affinity.pod_required.iter().map(|term| (term, true));
        Demands {
            pod,
            cpu: pod.request("cpu"),
            memory: pod.request("memory"),
            others,
            pinned: pinned(self.inventory, pod),
            company: together
                .chain(apart)
                .filter_map(|(term, wanted)| self.company(pod, term, wanted))
                .collect(),
        }
    }

    /// Where pods are that a term speaks of. The first pod of a group that wants to be together may go
    /// anywhere.
    fn company(
        &self,
        pod: &Pod,
        term: &'a PodTerm,
        wanted: bool,
    ) -> Option<(&'a Text, BTreeSet<Text>, bool)> {
        let own = std::slice::from_ref(pod.meta.namespace());
        let namespaces = if term.namespaces.is_empty() {
            own
        } else {
            &term.namespaces[..]
        };
        let key = &term.topology_key;
        let meant = |one: &Pod| !one.is_finished() && term.selector.matches(&one.meta.labels);
        let mut values = BTreeSet::new();
        for namespace in namespaces {
            let there = self.inventory.pods.in_namespace(namespace);
            for node in there
                .filter(|one| meant(one))
                .filter_map(|one| one.node.as_ref())
            {
                let mut rooms = self.rooms.iter();
                let room = rooms.find(|room| room.node.meta.name() == node);
                values.extend(
                    room.and_then(|room| room.node.meta.labels.get(key))
                        .cloned(),
                );
            }
        }
        for room in &self.rooms {
            let mut came = room.came.iter();
            if came.any(|one| namespaces.contains(one.meta.namespace()) && meant(one)) {
                values.extend(room.node.meta.labels.get(key).cloned());
            }
        }
        let first = values.is_empty() && term.selector.matches(&pod.meta.labels);
        (!wanted || !first).then_some((key, values, wanted))
    }
}

impl Room<'_> {
    /// The pods that are here, and those that came.
    fn tenants<'a>(&'a self, inventory: &'a Inventory) -> impl Iterator<Item = &'a Pod> {
        let here = inventory.pods_on(self.node.meta.name());
        let here = here.filter(|one| !one.is_finished()).map(|one| &**one);
        here.chain(self.came.iter().copied())
    }

    /// The mean of the shares of CPU and memory that are asked for once the pod is here.
    fn taken_with(&self, demands: &Demands<'_>) -> f64 {
        let share = |free: Quantity, more: Quantity, all: Quantity| {
            (all - free + more).share_of(all).unwrap_or(1.0)
        };
        let all = &self.node.allocatable;
        share(self.cpu, demands.cpu, all.cpu()) + share(self.memory, demands.memory, all.memory())
    }
}

/// How much a pod would rather be on this node than on another.
fn wished(pod: &Pod, node: &Node) -> i32 {
    let wishes = pod.spec.affinity.node_preferred.iter();
    let heard = wishes.filter(|(_, term)| term.accepts(node));
    heard.map(|(weight, _)| weight).sum()
}

/// Why a blade does not take a pod.
fn refusal(inventory: &Inventory, demands: &Demands<'_>, room: &Room<'_>) -> Option<String> {
    let (node, spec) = (room.node, &demands.pod.spec);
    if let Some(taint) = node.taints.iter().find(|taint| !spec.tolerates(taint)) {
        return Some(format!("taint {}", taint.key));
    }
    if !spec.selects(node) {
        return Some("node selector or required affinity".into());
    }
    let elsewhere = |terms: &[NodeTerm]| !terms.iter().any(|term| term.accepts(node));
    if let Some((volume, _)) = demands.pinned.iter().find(|(_, terms)| elsewhere(terms)) {
        return Some(format!("volume {volume} cannot leave its blade"));
    }
    for (key, values, wanted) in &demands.company {
        let there = (node.meta.labels.get(key)).is_some_and(|value| values.contains(value));
        match (there, wanted) {
            (true, false) => return Some("must be apart from a pod there".into()),
            (false, true) => return Some("must be with pods that are not there".into()),
            _ => {}
        }
    }
    if let Some(port) = taken_port(inventory, demands.pod, room) {
        return Some(format!("host port {port} is taken"));
    }
    if demands.memory > room.memory {
        return Some("not enough memory".into());
    }
    if demands.cpu > room.cpu {
        return Some("not enough cpu".into());
    }
    for (name, wanted) in &demands.others {
        if *wanted > free_of(inventory, room, name) {
            return Some(format!("not enough {name}"));
        }
    }
    (room.pods < 1).then(|| "no pod place".into())
}

/// A port of the blade that the pod wants and another one has.
fn taken_port(inventory: &Inventory, pod: &Pod, room: &Room<'_>) -> Option<i32> {
    let taken = pod.spec.host_ports().find(|wanted| {
        let mut held = room
            .tenants(inventory)
            .flat_map(|one| one.spec.host_ports());
        held.any(|port| port.host == wanted.host && port.protocol == wanted.protocol)
    });
    taken.map(|port| port.host)
}

/// What is free of a device or the like; few pods ask for one, so nobody keeps the sums.
fn free_of(inventory: &Inventory, room: &Room<'_>, resource: &str) -> Quantity {
    let taken: Quantity = room
        .tenants(inventory)
        .map(|one| one.request(resource))
        .sum();
    room.node.allocatable.of(resource) - taken
}

/// Volumes of a pod that only certain blades can use.
fn pinned<'a>(inventory: &'a Inventory, pod: &Pod) -> Vec<(&'a Text, &'a [NodeTerm])> {
    let volumes = pod.spec.claims().filter_map(|claim| {
        let claim = inventory.claims.find(pod.meta.namespace(), claim)?;
        let volume = inventory.volumes.find("", &claim.volume)?;
        let local = matches!(volume.backend, Backend::Local(_)) || !volume.node_affinity.is_empty();
        local.then(|| (volume.meta.name(), &volume.node_affinity[..]))
    });
    volumes.collect()
}
