//! Simulates deploying a workload: whether it fits, where it is scheduled, and how much reserve
//! remains for a node failure.

use std::sync::Arc;

use super::{
    Level, NodeCapacity, Verdict, WorkloadRequest,
    answer::{Answer, Placement},
    cluster,
    disks::Disks,
    forecast::Scenario,
    is_small,
    limits::check_limits,
    nodes,
    scheduler::{KVM, Preempted, SCHEDULABLE, Scoring, Simulation, Snapshot},
};
use crate::{
    domain::{
        CompactSort, Container, Key, Labels, Pod, PodSpec, Profile, Quantity, ResourceList,
        Thresholds, Vmi, counted, join_truncated,
    },
    inventory::{Inventory, RequestTotals},
};

/// Maximum number of running VMs sampled to estimate the CPU request per vCPU.
const MAX_SAMPLED_VMS: usize = 50;

/// Schedules all replicas of a request in a simulation and assesses the result.
pub fn what_if(inventory: &Inventory, profile: &Profile, request: &WorkloadRequest) -> Answer {
    let pod = replica_pod(inventory, request);
    let (answer, _) = simulate(&Snapshot::new(inventory), profile, request, &pod);
    answer
}

/// Like [`what_if`], but also simulates the loss of each node afterwards, which takes longer on
/// large clusters.
pub fn with_reserve(inventory: &Inventory, profile: &Profile, request: &WorkloadRequest) -> Answer {
    let pod = replica_pod(inventory, request);
    let snapshot = Snapshot::new(inventory);
    let (mut answer, deployed) = simulate(&snapshot, profile, request, &pod);
    if !is_small(inventory) {
        return answer;
    }
    let now = Simulation::new(&snapshot);
    let losses = snapshot.nodes.iter().map(|node| {
        let forecast =
            |start: &Simulation<'_, '_>| Scenario::loss(start.clone(), node.meta.name()).forecast();
        (forecast(&now), forecast(&deployed))
    });
    let losses: Vec<_> = losses.collect();
    let worse = losses.iter().map(|(before, after)| {
        let now = before.loss.stranded.len();
        let then = after.loss.stranded.len();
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
        answer.add_reason(Level::Warning, text);
    } else if let Some((_, after)) = tighter.next() {
        let label = label(&answer, &after.loss.node);
        let text = format!("if {label} then fails, capacity is tight: a pod may stay Pending");
        answer.add_reason(Level::Warning, text);
    }
    answer
}

fn label(answer: &Answer, node: &str) -> String {
    let mut nodes = answer.landings.iter().map(|landing| &landing.before);
    let found = nodes.find(|capacity| *capacity.node == *node);
    found.map_or_else(|| node.to_owned(), |capacity| capacity.label.clone())
}

fn simulate<'s, 'a>(
    snapshot: &'s Snapshot<'a>,
    profile: &Profile,
    request: &WorkloadRequest,
    pod: &'a Pod,
) -> (Answer, Simulation<'s, 'a>) {
    let inventory = snapshot.inventory;
    let each = RequestTotals::of(pod);
    let now = nodes(inventory, profile);
    let before = cluster(inventory, profile, &now);
    let times = i64::from(request.count);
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
    if let Some(gap) = inventory.dump_gap() {
        answer.add_reason(Level::Warning, gap);
    }
    let mut simulation = Simulation::new(snapshot);
    let replica = snapshot.incoming(pod);
    let mut preempted = Vec::new();
    let disks = Disks::of(inventory, request);
    for nth in 0..request.count {
        match simulation.schedule(&replica, Scoring::Spread, &|node| disks.refusal(node)) {
            Ok((node, victims)) => {
                disks.take(snapshot.nodes[node]);
                preempted.extend(victims);
            }
            // the replicas are identical: if one cannot be scheduled, neither can the rest
            Err(refusals) => {
                answer.homeless = usize::try_from(request.count - nth).unwrap_or(usize::MAX);
                let message = match (answer.homeless, request.count) {
                    (1, 1) => "it cannot be scheduled".to_owned(),
                    (unschedulable, total) => {
                        format!("{unschedulable} of {total} cannot be scheduled")
                    }
                };
                answer.add_reason(
                    Level::Critical,
                    format!("{message}: {}", refusals.summary()),
                );
                break;
            }
        }
    }
    let preempted = replace_victims(&mut answer, &mut simulation, preempted);
    answer.landings = placements(now, &simulation, pod, &preempted, &profile.thresholds);
    if request.size.is_vm && !has_kubevirt(inventory) {
        let text = format!("no node has the label {SCHEDULABLE}: only CPU and memory were checked");
        answer.add_reason(Level::Warning, text);
    }
    let after: Vec<NodeCapacity> = answer
        .landings
        .iter()
        .map(|placement| placement.after.clone())
        .collect();
    answer.after = cluster(inventory, profile, &after);
    check_limits(&mut answer, inventory, profile, request);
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
    let recreated = preempted
        .iter()
        .filter(|preemption| preemption.is_recreated());
    let run = simulation.run(
        recreated
            .map(|preemption| preemption.victim.clone())
            .collect(),
        Scoring::Preferred,
    );
    preempted.extend(run.preempted);
    let names: Vec<_> = preempted
        .iter()
        .map(|preemption| preemption.victim.pod.meta.key.to_string())
        .collect();
    let mut text = format!("tight: it preempts {}", join_truncated(&names, 3));
    let lost = run.pending.len()
        + preempted
            .iter()
            .filter(|preemption| !preemption.is_recreated())
            .count();
    if lost > 0 {
        text += &format!("; no other node for {}", counted(lost, "pod"));
    }
    answer.add_reason(Level::Warning, text);
    preempted
}

/// Each node before and after the simulation.
fn placements(
    now: Vec<NodeCapacity>,
    simulation: &Simulation<'_, '_>,
    replica: &Pod,
    preempted: &[Preempted<'_>],
    thresholds: &Thresholds,
) -> Vec<Placement> {
    let unchanged = |before: NodeCapacity| Placement {
        count: 0,
        after: before.clone(),
        before,
    };
    let mut placements: Vec<Placement> = now.into_iter().map(unchanged).collect();
    let arrived = simulation
        .placed()
        .iter()
        .map(|(new, node)| (new.pod, *node, 1));
    let left = preempted
        .iter()
        .filter(|preemption| !preemption.was_new)
        .map(|preemption| (preemption.victim.pod, preemption.node, -1));
    for (pod, node, count) in arrived.chain(left) {
        let placement = &mut placements[node];
        placement.count += usize::from(std::ptr::eq(pod, replica));
        placement.after = placement
            .after
            .with(count, &RequestTotals::of(pod), thresholds);
    }
    placements
}

pub(super) fn has_kubevirt(inventory: &Inventory) -> bool {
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
fn replica_pod(inventory: &Inventory, request: &WorkloadRequest) -> Pod {
    let size = &request.size;
    let [cpu, memory] = if size.is_vm {
        vm_requests(inventory, size.cpu.value(), size.memory)
    } else {
        [size.cpu, size.memory]
    };
    let list =
        |cpu, memory| ResourceList::new(vec![("cpu".into(), cpu), ("memory".into(), memory)]);
    let mut requests = vec![("cpu".into(), cpu), ("memory".into(), memory)];
    let labels = request
        .selector
        .iter()
        .map(|(key, value)| (key.clone(), value.clone()));
    let mut selector: Vec<_> = labels.collect();
    if size.is_vm && has_kubevirt(inventory) {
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
        tolerations: request.tolerations.iter().cloned().collect(),
        ..PodSpec::default()
    };
    let mut pod = Pod {
        spec: spec.into(),
        ..Pod::default()
    };
    pod.meta.key = Key::new(&request.namespace, "replica");
    pod
}

/// Estimates the CPU and memory requests of a VM's virt-launcher pod.
///
/// The CPU request per vCPU is a cluster setting, so it is taken from the running VMs and defaults
/// to a tenth of a core. Memory is the guest's plus KubeVirt's overhead.
pub(super) fn vm_requests(inventory: &Inventory, vcpus: i64, memory: Quantity) -> [Quantity; 2] {
    let running = |vmi: &Arc<Vmi>| {
        let pod = inventory.launchers(vmi).next()?;
        Some(pod.request("cpu").milli() / i64::from(vmi.spec.vcpus()))
    };
    let mut milli_per_vcpu: Vec<i64> = inventory
        .vmis
        .iter()
        .filter_map(running)
        .filter(|milli| *milli > 0)
        .take(MAX_SAMPLED_VMS)
        .collect();
    milli_per_vcpu.compact_sort();
    let milli = milli_per_vcpu
        .get(milli_per_vcpu.len() / 2)
        .copied()
        .unwrap_or(100);
    let mebi = |count: i64| Quantity::whole(count << 20);
    let pages = Quantity::whole(memory.value() / 500);
    let overhead = mebi(218 + 16 + 8 * vcpus) + pages;
    [Quantity::from_milli(milli * vcpus), memory + overhead]
}
