//! Proves that a pod is scheduled regardless of the order in which the scheduler works and the
//! nodes it picks.
//!
//! A pod stays Pending only if the other incoming pods, its rivals, block every node that could run
//! it. The proof assumes the worst placement of the rivals and shows that they are too few or too
//! small. It can fail for a pod that would always be scheduled; it cannot succeed for one that
//! might not be.

use std::{collections::BTreeMap, fmt, rc::Rc};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{
    Incoming, Simulation,
    pod_index::PodIndex,
    relation::Relation,
    request::Request,
    simulation::lacking,
    topology::{Skew, Topology},
};
use crate::domain::{Pod, Text};

/// A reason why a pod might not be scheduled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Risk {
    Resource(Text),
    Conflict,
    Spread,
    Affinity,
    NoNode,
}

impl fmt::Display for Risk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Resource(name) if &**name == "pods" => {
                f.write_str("other pods may take the last pod slots first")
            }
            Self::Resource(name) => write!(f, "other pods may take the free {name} first"),
            Self::Conflict => {
                f.write_str("anti-affinity or a host port of another new pod may block it")
            }
            Self::Spread => f.write_str("its topology spread depends on where other pods go"),
            Self::Affinity => f.write_str("its pod affinity depends on where other pods go"),
            Self::NoNode => f.write_str("it fits on no node without preemption"),
        }
    }
}

/// Incoming pods with the same request.
#[derive(Clone)]
struct Group<'a> {
    request: Rc<Request<'a>>,
    count: i64,
    /// By node: whether these pods could be scheduled there. Only filters that stay failed when
    /// more pods arrive are applied.
    reaches: Vec<bool>,
}

/// Returns the pods among `incoming` that could stay Pending. `victims` and the pods that are
/// already Pending compete with them.
pub(crate) fn risks<'a>(
    simulation: &Simulation<'_, 'a>,
    incoming: &[Incoming<'a>],
    victims: &[Incoming<'a>],
) -> Vec<(&'a Pod, Risk)> {
    let snapshot = simulation.snapshot;
    let pending: Vec<_> = snapshot
        .pending
        .iter()
        .map(|pod| snapshot.incoming(pod))
        .collect();
    let mut groups: Vec<Group<'a>> = Vec::new();
    let mut positions = FxHashMap::default();
    for Incoming { request, .. } in incoming.iter().chain(victims).chain(&pending) {
        let at = *positions.entry(Rc::as_ptr(request)).or_insert_with(|| {
            let reaches = reachable_nodes(simulation, request);
            groups.push(Group {
                request: request.clone(),
                count: 0,
                reaches,
            });
            groups.len() - 1
        });
        groups[at].count += 1;
    }
    let group_of = |pod: &Incoming<'a>| positions[&Rc::as_ptr(&pod.request)];
    let contest = Contest::new(simulation, groups);
    let mut unproven: BTreeMap<usize, Risk> = incoming
        .iter()
        .map(|pod| (group_of(pod), Risk::NoNode))
        .collect();
    let mut certain = FxHashSet::default();
    // a pod with affinity to another incoming pod can be proven only after that one
    let mut todo: Vec<usize> = unproven.keys().copied().collect();
    while !todo.is_empty() {
        let before = certain.len();
        for at in todo {
            match Proof::new(&contest, at).check(&certain) {
                Ok(()) => {
                    unproven.remove(&at);
                    certain.insert(at);
                }
                Err(risk) => drop(unproven.insert(at, risk)),
            }
        }
        let waiting = unproven
            .iter()
            .filter(|(_, risk)| certain.len() > before && **risk == Risk::Affinity);
        todo = waiting.map(|(at, _)| *at).collect();
    }
    let risk = |pod: &Incoming<'a>| Some((pod.pod, unproven.get(&group_of(pod))?.clone()));
    incoming.iter().filter_map(risk).collect()
}

fn reachable_nodes<'a>(simulation: &Simulation<'_, 'a>, request: &Request<'a>) -> Vec<bool> {
    let topology = simulation.topology(request);
    let reaches = |node: usize| {
        request.refusals[node].is_none()
            && request.source != Some(node)
            && (simulation.open[node] || simulation.tolerates(request.pod, node))
            && lacking(request, simulation.free(node)).is_none()
            && topology.conflict(node).is_none()
    };
    (0..simulation.open.len()).map(reaches).collect()
}

/// The pods of all groups that request the same amounts and reach the same nodes.
type Size<'a> = Group<'a>;

/// All pods that compete for nodes.
struct Contest<'c, 's, 'a> {
    simulation: &'c Simulation<'s, 'a>,
    groups: Vec<Group<'a>>,
    /// Far fewer than there are groups, because most workloads request one of a few sizes.
    sizes: Vec<Size<'a>>,
    /// By group: its position in `sizes`.
    size_of: Vec<usize>,
    /// One pod of each group.
    index: PodIndex<'a>,
    /// By node and resource: the total requests of all pods that could be scheduled there.
    demand: Vec<Vec<i128>>,
    /// By resource: the total requests of all pods.
    total: Vec<f64>,
}

impl<'c, 's, 'a> Contest<'c, 's, 'a> {
    fn new(simulation: &'c Simulation<'s, 'a>, mut groups: Vec<Group<'a>>) -> Self {
        let snapshot = simulation.snapshot;
        let mut demand = vec![vec![0; snapshot.resources.len()]; snapshot.nodes.len()];
        let mut total = vec![0.0; snapshot.resources.len()];
        for group in &mut groups {
            for (sums, _) in demand
                .iter_mut()
                .zip(&group.reaches)
                .filter(|(_, reaches)| **reaches)
            {
                for (resource, amount) in &group.request.amounts {
                    sums[*resource] += i128::from(*amount) * i128::from(group.count);
                }
            }
            if !group.reaches.contains(&true) {
                group.count = 0;
            }
            for (resource, amount) in &group.request.amounts {
                total[*resource] += *amount as f64 * group.count as f64;
            }
        }
        let mut sizes: Vec<Size<'a>> = Vec::new();
        let mut positions = FxHashMap::default();
        let size_of = groups.iter().map(|group| {
            let size = (&group.request.amounts, &group.reaches);
            let at = *positions.entry(size).or_insert(sizes.len());
            match sizes.get_mut(at) {
                Some(size) => size.count += group.count,
                None => sizes.push(group.clone()),
            }
            at
        });
        Self {
            simulation,
            size_of: size_of.collect(),
            sizes,
            index: groups.iter().map(|group| group.request.pod).collect(),
            groups,
            demand,
            total,
        }
    }
}

/// Rivals that affect a pod through affinity, ports or spread, not only through their requests.
struct Related<'a> {
    group: usize,
    count: i64,
    relation: Relation<'a>,
}

/// The proof for the pods of one group.
struct Proof<'p, 's, 'a> {
    contest: &'p Contest<'p, 's, 'a>,
    own: usize,
    request: &'p Request<'a>,
    topology: Topology<'s, 'a>,
    /// The schedulable nodes that the group can reach.
    nodes: Vec<usize>,
    related: Vec<Related<'a>>,
    /// Groups of rivals that block any of `nodes` they are placed on, regardless of their size.
    exclusive: Vec<usize>,
}

/// The resources that rivals could exhaust on a node, each with the amount they must take to do so.
type Needs = Vec<(usize, i64)>;

impl<'p, 's, 'a> Proof<'p, 's, 'a> {
    fn new(contest: &'p Contest<'p, 's, 'a>, own: usize) -> Self {
        let simulation = contest.simulation;
        let group = &contest.groups[own];
        let snapshot = simulation.snapshot;
        let request = &*group.request;
        let mut proof = Self {
            contest,
            own,
            request,
            topology: simulation.topology(request),
            nodes: simulation
                .candidates(request)
                .filter(|node| group.reaches[*node])
                .collect(),
            related: Vec::new(),
            exclusive: Vec::new(),
        };
        let related = contest
            .index
            .related(snapshot.inventory, request)
            .into_iter();
        let related = related.map(|(group, relation)| Related {
            group,
            count: proof.rivals_in(group),
            relation,
        });
        proof.related = related.filter(|rival| rival.count > 0).collect();
        let is_everywhere = |key: &&str| {
            proof
                .nodes
                .iter()
                .all(|node| snapshot.domain(*node, key).is_some())
        };
        let exclusive = proof.related.iter().filter(|rival| {
            rival.relation.port.is_some() || rival.relation.apart.iter().any(is_everywhere)
        });
        proof.exclusive = exclusive.map(|rival| rival.group).collect();
        proof
    }

    /// Returns the number of pods in a group, excluding the pod that the proof is for.
    fn rivals_in(&self, group: usize) -> i64 {
        (self.contest.groups[group].count - i64::from(group == self.own)).max(0)
    }

    /// Returns each size with its number of rivals, not counting the exclusive ones.
    fn rivals_by_size(&self) -> impl Iterator<Item = (&'p Size<'a>, i64)> {
        let Contest {
            groups,
            sizes,
            size_of,
            ..
        } = self.contest;
        let mut counts: Vec<i64> = sizes.iter().map(|size| size.count).collect();
        counts[size_of[self.own]] -= groups[self.own].count - self.rivals_in(self.own);
        for group in &self.exclusive {
            counts[size_of[*group]] -= self.rivals_in(*group);
        }
        sizes.iter().zip(counts).filter(|(_, count)| *count > 0)
    }

    /// Runs the proof. `certain` holds the groups that are already proven.
    fn check(&self, certain: &FxHashSet<usize>) -> Result<(), Risk> {
        if self.nodes.is_empty() {
            return Err(Risk::NoNode);
        }
        if self.keeps_affinity(certain) {
            Ok(())
        } else if self.keeps_spread(&self.nodes) {
            Err(Risk::Affinity)
        } else if self.keeps_a_node(&self.nodes) {
            Err(Risk::Spread)
        } else {
            let need = self
                .nodes
                .iter()
                .find_map(|node| self.needs(*node).first().copied());
            let resources = &self.contest.simulation.snapshot.resources;
            Err(need.map_or(Risk::Conflict, |(resource, _)| {
                Risk::Resource(resources[resource].clone())
            }))
        }
    }

    /// Whether a node remains that also satisfies the pod's affinity.
    fn keeps_affinity(&self, certain: &FxHashSet<usize>) -> bool {
        let nodes = self.nodes.iter().copied();
        let nodes: Vec<_> = nodes
            .filter(|node| self.topology.meets_affinity(*node))
            .collect();
        let mut partners = self.related.iter().filter(|rival| rival.relation.attracts);
        if self.topology.starts_group() {
            // the first pod to be scheduled decides where the others must go
            return self.keeps_spread(&nodes) && partners.all(|partner| self.can_follow(partner));
        }
        let is_certain = |partner: &Related<'a>| {
            let pod = self.contest.groups[partner.group].request.pod;
            certain.contains(&partner.group) && pod.meta.controller().is_some()
        };
        self.keeps_spread(&nodes)
            || partners.any(|partner| is_certain(partner) && self.can_follow(partner))
    }

    /// Whether a node remains in the partner's topology domain, wherever the partner is placed.
    fn can_follow(&self, partner: &Related<'a>) -> bool {
        let snapshot = self.contest.simulation.snapshot;
        let terms = &self.request.pod.spec.affinity.pod_required;
        let domains = |node: usize| -> Option<Vec<&str>> {
            terms
                .iter()
                .map(|term| snapshot.domain(node, &term.topology_key))
                .collect()
        };
        let reaches = self.contest.groups[partner.group]
            .reaches
            .iter()
            .enumerate();
        let reached = reaches
            .filter(|(_, reaches)| **reaches)
            .map(|(node, _)| domains(node));
        let mut nodes_by_domains: BTreeMap<_, Vec<usize>> =
            reached.map(|domains| (domains, Vec::new())).collect();
        for node in &self.nodes {
            if let Some(nodes) = nodes_by_domains.get_mut(&domains(*node)) {
                nodes.push(*node);
            }
        }
        nodes_by_domains
            .iter()
            .all(|(domains, nodes)| domains.is_some() && self.keeps_spread(nodes))
    }

    /// Whether one of `nodes` remains that also satisfies the pod's spread constraints.
    fn keeps_spread(&self, nodes: &[usize]) -> bool {
        let skews = &self.topology.skews;
        let counted: Vec<i64> = (0..skews.len())
            .map(|at| {
                let counted = self
                    .related
                    .iter()
                    .filter(|rival| rival.relation.counted_by.contains(&at));
                counted.map(|rival| rival.count).sum()
            })
            .collect();
        // the nodes that satisfy all constraints but one, even if every rival is placed on them
        let safe_except = |except: Option<usize>| -> Vec<usize> {
            let is_safe = |node: &usize| {
                skews.iter().enumerate().all(|(at, skew)| {
                    skew.domain(*node).is_some_and(|domain| {
                        except == Some(at) || skew.headroom(domain, skew.minimum) >= counted[at]
                    })
                })
            };
            nodes.iter().copied().filter(is_safe).collect()
        };
        self.keeps_a_node(&safe_except(None))
            || skews
                .iter()
                .enumerate()
                .any(|(at, skew)| self.keeps_a_domain(skew, counted[at], &safe_except(Some(at))))
    }

    /// The emptiest domain always meets a constraint. So the pod is blocked only if that domain has no node
    /// for it, and the `rivals` that the constraint counts fill all others up to the skew.
    fn keeps_a_domain(&self, skew: &Skew<'a>, rivals: i64, nodes: &[usize]) -> bool {
        let mut usable: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (domain, node) in nodes
            .iter()
            .filter_map(|node| Some((skew.domain(*node)?, *node)))
        {
            usable.entry(domain).or_default().push(node);
        }
        usable.retain(|_, nodes| self.keeps_a_node(nodes));
        let unusable = skew
            .counts
            .iter()
            .filter(|(domain, _)| !usable.contains_key(*domain));
        let minimum = if skew.lacks_domains() {
            Some(0)
        } else {
            unusable.map(|(_, count)| *count).min()
        };
        minimum.map_or(!usable.is_empty(), |minimum| {
            let to_fill = usable
                .keys()
                .map(|domain| (skew.headroom(domain, minimum) + 1).max(0));
            to_fill.sum::<i64>() > rivals
        })
    }

    /// Whether one of `nodes` remains despite the rivals' conflicts and requests.
    fn keeps_a_node(&self, nodes: &[usize]) -> bool {
        let conflicts = || {
            self.related
                .iter()
                .filter(|rival| rival.relation.conflicts())
        };
        if conflicts().next().is_none() && nodes.iter().any(|node| self.needs(*node).is_empty()) {
            return true;
        }
        let mut nodes: Vec<(usize, Needs)> = nodes
            .iter()
            .map(|node| (*node, self.needs(*node)))
            .collect();
        let hardness = |(node, needs): &(usize, Needs)| {
            let shares = needs.iter().map(|(resource, need)| {
                *need as f64 / self.contest.demand[*node][*resource] as f64
            });
            shares.fold(f64::INFINITY, f64::min)
        };
        nodes.sort_by(|a, b| hardness(b).total_cmp(&hardness(a)));
        // with one node of each domain, a rival blocks one node for each topology key
        let keys: FxHashSet<&str> = conflicts()
            .flat_map(|rival| rival.relation.apart.iter().copied())
            .collect();
        let snapshot = self.contest.simulation.snapshot;
        let mut seen = FxHashSet::default();
        nodes.retain(|(node, _)| {
            let domains = || {
                keys.iter()
                    .filter_map(|key| Some((*key, snapshot.domain(*node, key)?)))
            };
            let is_first = domains().all(|domain| !seen.contains(&domain));
            if is_first {
                seen.extend(domains());
            }
            is_first
        });
        let blocks = |rival: &Related<'a>| {
            usize::try_from(rival.count).unwrap_or(0) * rival.relation.apart.len().max(1)
        };
        let blocked: usize = conflicts().map(blocks).sum();
        let roomy = nodes
            .iter()
            .take_while(|(_, needs)| needs.is_empty())
            .count();
        let Some(blocked) = blocked.checked_sub(roomy) else {
            return true;
        };
        // nodes that are easy to exhaust weaken the bound, so it is also tried without them
        let contested = &nodes[roomy..];
        let lengths = std::iter::successors(Some(contested.len()), |len| {
            len.checked_sub((len / 3).max(1))
        });
        let mut lengths = lengths.take_while(|len| *len > blocked + 1);
        lengths.any(|len| self.cannot_exhaust(&contested[..len], blocked))
    }

    /// Returns the resources that the rivals could exhaust on a node.
    fn needs(&self, node: usize) -> Needs {
        let contest = self.contest;
        let free = contest.simulation.free(node);
        let needs = self.request.amounts.iter().filter_map(|&(resource, own)| {
            let exclusive = self
                .exclusive
                .iter()
                .filter(|at| contest.groups[**at].reaches[node])
                .map(|at| {
                    i128::from(contest.groups[*at].request.amount(resource))
                        * i128::from(self.rivals_in(*at))
                });
            let demand = contest.demand[node][resource] - exclusive.sum::<i128>();
            (demand > i128::from(free[resource])).then(|| (resource, free[resource] - own + 1))
        });
        needs.collect()
    }

    /// Whether the rivals cannot exhaust all of `nodes`, even if conflicts block any `blocked` of them.
    ///
    /// Each rival gets a weight, and each node a cost: the least weight that can exhaust it. A rival goes to
    /// one node only, so it is enough that the costs add up to more than the weights.
    fn cannot_exhaust(&self, nodes: &[(usize, Needs)], blocked: usize) -> bool {
        let exceeds = |weights: f64, cost: &dyn Fn(usize, i64) -> f64| {
            let cheapest = |needs: &Needs| {
                needs
                    .iter()
                    .map(|&(resource, need)| cost(resource, need))
                    .fold(f64::INFINITY, f64::min)
            };
            let mut costs: Vec<f64> = nodes.iter().map(|(_, needs)| cheapest(needs)).collect();
            costs.sort_by(f64::total_cmp);
            // the margin keeps a rounding error from deciding a tie
            costs[..costs.len() - blocked].iter().sum::<f64>() > weights + 1e-6
        };
        // by share, which avoids visiting each rival: together they weigh 1 for each scarce
        // resource
        let scarce: FxHashSet<usize> = nodes
            .iter()
            .flat_map(|(_, needs)| needs)
            .map(|(resource, _)| *resource)
            .collect();
        if exceeds(scarce.len() as f64, &|resource, need| {
            need as f64 / self.contest.total[resource]
        }) {
            return true;
        }
        let rivals: Vec<_> = self
            .rivals_by_size()
            .filter(|(rival, _)| nodes.iter().any(|(node, _)| rival.reaches[*node]))
            .map(|(rival, count)| (&rival.request.amounts, count as f64))
            .collect();
        let width = self.contest.simulation.snapshot.resources.len();
        let mut step = vec![0; width];
        let mut largest = vec![1; width];
        for &(resource, amount) in rivals.iter().flat_map(|(amounts, _)| *amounts) {
            step[resource] = gcd(step[resource], amount);
            largest[resource] = largest[resource].max(amount);
        }
        let multiples = |need: i64, unit: i64| ((need - 1) / unit.max(1) + 1) as f64;
        // the amount that rivals take of a resource is a multiple of its step
        let rounded =
            |resource: usize, need: i64| multiples(need, step[resource]) * step[resource] as f64;
        // by number: every rival weighs 1
        let number = rivals.iter().map(|(_, count)| count).sum();
        if exceeds(number, &|resource, need| multiples(need, largest[resource])) {
            return true;
        }
        // by size: a rival weighs its largest share of the greatest, or of the least, need; at most 1
        [f64::max, f64::min].into_iter().any(|pick| {
            let mut scale = vec![None; width];
            for &(resource, need) in nodes.iter().flat_map(|(_, needs)| needs) {
                let need = rounded(resource, need);
                scale[resource] = Some(scale[resource].map_or(need, |other| pick(other, need)));
            }
            let share = |resource: usize, amount: f64| {
                scale[resource].map_or(0.0, |scale: f64| (amount / scale).min(1.0))
            };
            let weights = rivals.iter().map(|(amounts, count)| {
                let shares = amounts
                    .iter()
                    .map(|&(resource, amount)| share(resource, amount as f64));
                count * shares.fold(0.0, f64::max)
            });
            exceeds(weights.sum(), &|resource, need| {
                share(resource, rounded(resource, need))
            })
        })
    }
}

const fn gcd(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { gcd(b, a % b) }
}

#[cfg(test)]
mod tests;
