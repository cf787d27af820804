//! Simulates deploying a workload: whether it fits, where it is scheduled, and how much reserve
//! remains for a node failure.

use std::sync::Arc;

use super::{
    Blade, Cluster, Footprint, Level, Verdict, Wish, blades, cluster,
    disks::Disks,
    forecast::Scenario,
    is_small,
    scheduler::{KVM, Preempted, SCHEDULABLE, Scoring, Simulation, Snapshot},
    weigh::weigh,
};
use crate::{
    domain::{
        Container, Key, Labels, Pod, PodSpec, Profile, Quantity, ResourceList, Thresholds, Vmi,
        counted, told,
    },
    inventory::{Asked, Inventory},
};

/// Maximum number of running VMs sampled to estimate the CPU request per vCPU.
const MACHINES: usize = 50;

/// The result of simulating a workload request.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Answer {
    /// The overall assessment: the highest level among `reasons`.
    pub level: Level,
    /// Objections, worst first, followed by informational notes.
    pub reasons: Vec<Reason>,
    /// The requests of one replica as the scheduler counts them: CPU in cores and memory in bytes.
    pub each: [Quantity; 2],
    /// The fraction of the cluster's CPU and memory that all replicas request (1.0 = all).
    pub share: [f64; 2],
    /// Every node before and after the deployment.
    pub landings: Vec<Landing>,
    /// The cluster before the deployment.
    pub before: Cluster,
    /// The cluster with the replicas that can be scheduled.
    pub after: Cluster,
    /// Number of replicas that cannot be scheduled.
    pub homeless: usize,
}

/// A node and the number of replicas scheduled on it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Landing {
    /// Number of replicas scheduled on this node.
    pub count: usize,
    /// The node before the deployment.
    pub before: Blade,
    /// The node after the deployment.
    pub after: Blade,
}

/// An objection to a workload request, or an informational note.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// The severity; `Ok` for an informational note.
    pub level: Level,
    /// The message.
    pub text: String,
}

impl Answer {
    /// Returns `GO`, `CAUTION` or `NO-GO`.
    #[must_use]
    pub const fn verdict(&self) -> &'static str {
        match self.level {
            Level::Off | Level::Ok => "GO",
            Level::Warning => "CAUTION",
            Level::Critical => "NO-GO",
        }
    }

    /// Describes the larger of the CPU and memory shares, as in `25 % of the cluster's memory`.
    #[must_use]
    pub fn consumes(&self) -> String {
        let [cpu, memory] = self.share;
        let (share, what) = if cpu > memory {
            (cpu, "CPU")
        } else {
            (memory, "memory")
        };
        let percent = share * 100.0;
        if percent < 1.0 {
            format!("less than 1 % of the cluster's {what}")
        } else {
            format!("{percent:.0} % of the cluster's {what}")
        }
    }

    pub(super) fn say(&mut self, level: Level, text: impl Into<String>) {
        let text = text.into();
        self.level = self.level.max(level);
        self.reasons.push(Reason { level, text });
        self.reasons
            .sort_by_key(|reason| std::cmp::Reverse(reason.level));
    }
}

/// Schedules all replicas of a request in a simulation and assesses the result.
#[must_use]
pub fn what_if(inventory: &Inventory, profile: &Profile, wish: &Wish) -> Answer {
    let pod = pod_of(inventory, wish);
    answer(&Snapshot::new(inventory), profile, wish, &pod).0
}

/// Like [`what_if`], but also simulates the loss of each node afterwards, which takes longer on
/// large clusters.
#[must_use]
pub fn with_reserve(inventory: &Inventory, profile: &Profile, wish: &Wish) -> Answer {
    let pod = pod_of(inventory, wish);
    let snapshot = Snapshot::new(inventory);
    let (mut answer, then) = answer(&snapshot, profile, wish, &pod);
    if !is_small(inventory) {
        return answer;
    }
    let now = Simulation::new(&snapshot);
    let losses = snapshot.nodes.iter().map(|node| {
        let forecast =
            |start: &Simulation<'_, '_>| Scenario::loss(start.clone(), node.meta.name()).forecast();
        (forecast(&now), forecast(&then))
    });
    let losses: Vec<_> = losses.collect();
    let worse = losses.iter().map(|(before, after)| {
        let (now, then) = (before.loss.stranded.len(), after.loss.stranded.len());
        (then.saturating_sub(now), now, then, &after.loss.node)
    });
    let mut tighter = losses.iter().filter(|(before, after)| {
        before.verdict() < Verdict::Tight && after.verdict() == Verdict::Tight
    });
    if let Some((1.., now, then, node)) = worse.max() {
        let label = label(&answer, node);
        let pods = if then == 1 { "pod" } else { "pods" };
        let text =
            format!("if {label} then fails, {then} {pods} cannot be rescheduled ({now} now)");
        answer.say(Level::Warning, text);
    } else if let Some((_, after)) = tighter.next() {
        let label = label(&answer, &after.loss.node);
        let text = format!("if {label} then fails, capacity is tight: a pod may stay Pending");
        answer.say(Level::Warning, text);
    }
    answer
}

fn label(answer: &Answer, node: &str) -> String {
    let mut blades = answer.landings.iter().map(|landing| &landing.before);
    let known = blades.find(|blade| *blade.node == *node);
    known.map_or_else(|| node.to_owned(), |blade| blade.label.clone())
}

fn answer<'s, 'a>(
    snapshot: &'s Snapshot<'a>,
    profile: &Profile,
    wish: &Wish,
    pod: &'a Pod,
) -> (Answer, Simulation<'s, 'a>) {
    let inventory = snapshot.inventory;
    let each = Asked::of(pod);
    let now = blades(inventory, profile);
    let before = cluster(inventory, profile, &now);
    let times = i64::from(wish.count);
    let share = |each: Quantity, all: Quantity| each.times(times).share_of(all).unwrap_or(0.0);
    let mut answer = Answer {
        each: [each.cpu, each.memory],
        share: [
            share(each.cpu, before.cpu.allocatable),
            share(each.memory, before.memory.allocatable),
        ],
        before,
        ..Answer::default()
    };
    let mut simulation = Simulation::new(snapshot);
    let (replica, mut preempted) = (snapshot.incoming(pod), Vec::new());
    let disks = Disks::of(inventory, wish);
    for nth in 0..wish.count {
        match simulation.schedule(&replica, Scoring::Spread, &|node| disks.refusal(node)) {
            Ok((node, victims)) => {
                disks.take(snapshot.nodes[node]);
                preempted.extend(victims);
            }
            // the replicas are identical: if one cannot be scheduled, neither can the rest
            Err(why) => {
                answer.homeless = usize::try_from(wish.count - nth).unwrap_or(usize::MAX);
                let homeless = match (answer.homeless, wish.count) {
                    (1, 1) => "it cannot be scheduled".to_owned(),
                    (some, all) => format!("{some} of {all} cannot be scheduled"),
                };
                answer.say(Level::Critical, format!("{homeless}: {}", why.summary()));
                break;
            }
        }
    }
    let preempted = replace_victims(&mut answer, &mut simulation, preempted);
    answer.landings = landings(now, &simulation, pod, &preempted, &profile.thresholds);
    if wish.size.machine && !has_kubevirt(inventory) {
        let text = format!("no node has the label {SCHEDULABLE}: only CPU and memory were checked");
        answer.say(Level::Warning, text);
    }
    let after: Vec<Blade> = answer
        .landings
        .iter()
        .map(|one| one.after.clone())
        .collect();
    answer.after = cluster(inventory, profile, &after);
    weigh(&mut answer, inventory, profile, wish);
    (answer, simulation)
}

/// Schedules the replacements of preempted pods, and returns all victims.
fn replace_victims<'a>(
    answer: &mut Answer,
    simulation: &mut Simulation<'_, 'a>,
    mut preempted: Vec<Preempted<'a>>,
) -> Vec<Preempted<'a>> {
    if preempted.is_empty() {
        return preempted;
    }
    let recreated = preempted.iter().filter(|one| one.is_recreated());
    let run = simulation.run(
        recreated.map(|one| one.victim.clone()).collect(),
        Scoring::Preferred,
    );
    preempted.extend(run.preempted);
    let names: Vec<_> = preempted
        .iter()
        .map(|one| one.victim.pod.meta.key.to_string())
        .collect();
    let mut text = format!("tight: it preempts {}", told(&names, 3));
    let lost = run.pending.len() + preempted.iter().filter(|one| !one.is_recreated()).count();
    if lost > 0 {
        text += &format!("; no other node for {}", counted(lost, "pod"));
    }
    answer.say(Level::Warning, text);
    preempted
}

/// Each node before and after the simulation.
fn landings(
    now: Vec<Blade>,
    simulation: &Simulation<'_, '_>,
    replica: &Pod,
    preempted: &[Preempted<'_>],
    thresholds: &Thresholds,
) -> Vec<Landing> {
    let unchanged = |before: Blade| Landing {
        count: 0,
        after: before.clone(),
        before,
    };
    let mut landings: Vec<Landing> = now.into_iter().map(unchanged).collect();
    let arrived = simulation
        .placed()
        .iter()
        .map(|(new, node)| (new.pod, *node, 1));
    let left = preempted
        .iter()
        .filter(|one| !one.was_new)
        .map(|one| (one.victim.pod, one.node, -1));
    for (pod, node, count) in arrived.chain(left) {
        let landing = &mut landings[node];
        landing.count += usize::from(std::ptr::eq(pod, replica));
        landing.after = landing.after.with(count, &Asked::of(pod), thresholds);
    }
    landings
}

fn has_kubevirt(inventory: &Inventory) -> bool {
    inventory
        .nodes
        .iter()
        .any(|node| node.meta.labels.has(SCHEDULABLE))
}

/// Whether VMs request the KVM device here. They do not where KubeVirt emulates the CPU.
fn needs_kvm(inventory: &Inventory) -> bool {
    let mut launchers = inventory
        .vmis
        .iter()
        .flat_map(|vmi| inventory.launchers(vmi));
    launchers
        .next()
        .is_none_or(|pod| !pod.request(KVM).is_zero())
        || inventory
            .nodes
            .iter()
            .any(|node| !node.allocatable.of(KVM).is_zero())
}

/// Builds one replica as the scheduler would see it.
fn pod_of(inventory: &Inventory, wish: &Wish) -> Pod {
    let size = &wish.size;
    let [cpu, memory] = if size.machine {
        machine_asks(inventory, size)
    } else {
        [size.cpu, size.memory]
    };
    let list =
        |cpu, memory| ResourceList::new(vec![("cpu".into(), cpu), ("memory".into(), memory)]);
    let mut requests = vec![("cpu".into(), cpu), ("memory".into(), memory)];
    let labels = wish
        .selector
        .iter()
        .map(|(key, value)| (key.clone(), value.clone()));
    let mut selector: Vec<_> = labels.collect();
    if size.machine && has_kubevirt(inventory) {
        selector.retain(|(key, _)| **key != *SCHEDULABLE);
        selector.push((SCHEDULABLE.into(), "true".into()));
        if needs_kvm(inventory) {
            requests.push((KVM.into(), Quantity::whole(1)));
        }
    }
    let container = Container {
        requests: ResourceList::new(requests),
        limits: size
            .limits
            .map(|[cpu, memory]| list(cpu, memory))
            .unwrap_or_default(),
        ..Container::default()
    };
    let spec = PodSpec {
        containers: std::iter::once(container.into()).collect(),
        node_selector: Labels::new(selector),
        tolerations: wish.tolerations.iter().cloned().collect(),
        ..PodSpec::default()
    };
    let mut pod = Pod {
        spec: spec.into(),
        ..Pod::default()
    };
    pod.meta.key = Key::new(&wish.namespace, "replica");
    pod
}

/// Estimates the CPU and memory requests of a VM's virt-launcher pod.
///
/// The CPU request per vCPU is a cluster setting, so it is taken from the running VMs and defaults
/// to a tenth of a core. Memory is the guest's plus KubeVirt's overhead.
fn machine_asks(inventory: &Inventory, size: &Footprint) -> [Quantity; 2] {
    let running = |vmi: &Arc<Vmi>| {
        let pod = inventory.launchers(vmi).next()?;
        Some(pod.request("cpu").milli() / i64::from(vmi.spec.vcpus()))
    };
    let mut worth: Vec<i64> = (inventory.vmis.iter())
        .filter_map(running)
        .filter(|milli| *milli > 0)
        .take(MACHINES)
        .collect();
    worth.sort_unstable();
    let milli = worth.get(worth.len() / 2).copied().unwrap_or(100);
    let vcpus = size.cpu.value();
    let mebi = |count: i64| Quantity::whole(count << 20);
    let pages = Quantity::whole(size.memory.value() / 500);
    let beside = mebi(218 + 16 + 8 * vcpus) + pages;
    [Quantity::from_milli(milli * vcpus), size.memory + beside]
}
