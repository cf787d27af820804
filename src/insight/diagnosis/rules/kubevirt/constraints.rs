//! Traces what a launcher pod asks of a node to what made it: a field of the VM, KubeVirt's
//! configuration, or virt-handler. KubeVirt writes that pod, so its spec is nothing to correct.

use std::collections::BTreeSet;

use super::handler;
use crate::{
    domain::{Node, Pod, Requirement, join_truncated},
    insight::{
        capacity::{KVM, SCHEDULABLE},
        diagnosis::{
            Evidence, causes,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            rules::scheduling::filters,
        },
    },
};

/// A setting of a VM for which KubeVirt selects a label.
struct Hardware {
    /// The start of the label. After a `/`, the rest is the value of the setting.
    label: &'static str,
    name: &'static str,
    /// Below `spec.template.spec`.
    field: &'static str,
}

const fn hardware(label: &'static str, name: &'static str, field: &'static str) -> Hardware {
    Hardware { label, name, field }
}

pub(super) const CPU_MODEL: &str = "domain.cpu.model";
pub(super) const MACHINE_TYPE: &str = "domain.machine.type";

#[rustfmt::skip]
const HARDWARE: [Hardware; 15] = [
    hardware("machine-type.node.kubevirt.io/", "machine type", MACHINE_TYPE),
    hardware("cpu-model.node.kubevirt.io/", "CPU model", CPU_MODEL),
    hardware("node-labeller.kubevirt.io/obsolete-host-model", "the CPU model host-model", CPU_MODEL),
    hardware("cpu-feature.node.kubevirt.io/", "CPU feature", "domain.cpu.features"),
    hardware("hyperv.node.kubevirt.io/", "Hyper-V feature", "domain.features.hyperv"),
    hardware("cpu-vendor.node.kubevirt.io/", "CPU vendor", "domain.features.hyperv.evmcs"),
    hardware("scheduling.node.kubevirt.io/tsc-frequency", "a stable TSC frequency", "domain.features.hyperv.reenlightenment or domain.cpu.features[invtsc]"),
    hardware("cpumanager", "dedicated CPUs", "domain.cpu.dedicatedCpuPlacement"),
    hardware("kubevirt.io/cpumanager", "dedicated CPUs", "domain.cpu.dedicatedCpuPlacement"),
    hardware("kubevirt.io/realtime", "real-time scheduling", "domain.cpu.realtime"),
    hardware("kubevirt.io/sev", "AMD SEV", "domain.launchSecurity"),
    hardware("kubevirt.io/tdx", "Intel TDX", "domain.launchSecurity"),
    hardware("kubevirt.io/s390-pv", "Secure Execution", "domain.launchSecurity"),
    hardware("kubernetes.io/arch", "its architecture", "architecture"),
    hardware("beta.kubernetes.io/arch", "its architecture", "architecture"),
];

/// Maximum number of values to name.
const MAX_NAMED: usize = 4;

/// What put a constraint on a launcher pod.
#[derive(Clone, Copy)]
enum Origin {
    /// This field of the VM, which the pod repeats.
    Own(&'static str),
    Hardware(&'static Hardware),
    Handler,
    /// A node selector for all VMs, or for the namespace.
    Default,
}

/// A constraint that a node does not meet.
struct Unmet<'a> {
    origin: Origin,
    label: &'a str,
    text: String,
}

/// Reports a clause of the scheduler about a launcher pod at what made the constraint. Returns
/// `false` if the clause is like that of any pod.
pub(crate) fn trace(
    cx: &mut Context<'_>,
    pod: &Pod,
    (cause, reason): (&str, &str),
    refusal: &Evidence,
    level: f64,
) -> bool {
    if !pod.meta.runs_vm() {
        return false;
    }
    match reason.strip_prefix("Insufficient ") {
        Some(device) => devices(cx, pod, device, refusal, level),
        None if cause == causes::NODE_SELECTOR_MISMATCH => labels(cx, pod, refusal, level),
        None => false,
    }
}

/// Names the setting of a VM for which its pod requests an extended resource.
pub(crate) fn requesting(resource: &str) -> &'static str {
    if resource.starts_with("hugepages-") {
        "spec.template.spec.domain.memory.hugepages"
    } else if resource.contains("network.kubevirt.io/") || resource.contains("sriov") {
        "spec.template.spec.networks"
    } else {
        "hostDevices or gpus in spec.template.spec.domain.devices"
    }
}

/// Reports one of the devices that virt-handler offers to every VM.
fn devices(cx: &mut Context<'_>, pod: &Pod, device: &str, refusal: &Evidence, level: f64) -> bool {
    let module = match device {
        KVM => None,
        handler::TUN => Some("tun"),
        "devices.kubevirt.io/vhost-net" => Some("vhost_net"),
        _ => return false,
    };
    let nodes = filters::eligible_nodes(cx.inventory(), pod);
    let lacking = Vec::from_iter(nodes.filter(|node| node.allocatable.of(device).is_zero()));
    let mut down = lacking.clone();
    down.retain(|node| handler::is_down(cx, node));
    if !down.is_empty() {
        handler::report(cx, &down, vec![refusal.clone()]);
        return true;
    }
    let Some(module) = module else {
        return false;
    };
    // Without KVM, a node has no use for vhost-net either.
    if !refusal.quote.contains(KVM) {
        let object = lacking
            .first()
            .map_or_else(|| pod.reference(), |node| node.reference());
        let path = format!("status.allocatable[{device}]");
        let offered = lacking.first().map(|_| field(&object, &path, "0"));
        let finding = Finding::new(causes::VM_DEVICE_NOT_OFFERED, &object, level)
            .evidence([refusal.clone()].into_iter().chain(offered))
            .facts(&[("resource", device), ("module", module)]);
        cx.report(finding);
    }
    true
}

/// Reports the labels that the most suitable node lacks.
fn labels(cx: &mut Context<'_>, pod: &Pod, refusal: &Evidence, level: f64) -> bool {
    let nodes = filters::reached_nodes(cx.inventory(), pod);
    let mut nodes = Vec::from_iter(nodes.map(|node| (node, unmet(cx, pod, node))));
    nodes.retain(|(_, unmet)| !unmet.is_empty());
    let Some((node, unmet)) = nodes.iter().min_by_key(|(_, unmet)| distance(unmet)) else {
        return false;
    };
    let of = |is_wanted: fn(Origin) -> bool| unmet.iter().filter(move |one| is_wanted(one.origin));
    let own = Vec::from_iter(of(|origin| matches!(origin, Origin::Own(_))));
    if own.is_empty() && lacks_handler(unmet) {
        let alike = nodes
            .iter()
            .filter(|(_, other)| distance(other) == distance(unmet));
        let alike = Vec::from_iter(alike.map(|(node, _)| *node));
        handler::report(cx, &alike, vec![refusal.clone()]);
        return true;
    }
    let failing = if own.is_empty() { vec![&unmet[0]] } else { own };
    let selector = Vec::from_iter(failing.iter().map(|one| one.text.as_str())).join(", ");
    let object = pod.reference();
    let finding = match failing[0].origin {
        Origin::Own(setting) => {
            Finding::new(causes::VM_SELECTOR_MISMATCH, &object, level).fact("setting", setting)
        }
        Origin::Hardware(hardware) => unsupported(cx, pod, hardware, failing[0].label, level),
        Origin::Default | Origin::Handler => {
            Finding::new(causes::VM_SELECTOR_ADDED, &object, level)
        }
    };
    let lack = field(
        &node.reference(),
        "metadata.labels",
        format!("does not meet {selector}"),
    );
    let finding = finding
        .fact("selector", &selector)
        .confirmed_by(Comparison::between(refusal.clone(), lack));
    cx.report(finding);
    true
}

fn lacks_handler(unmet: &[Unmet<'_>]) -> bool {
    unmet
        .iter()
        .any(|one| matches!(one.origin, Origin::Handler))
}

/// Orders nodes by how far they are from taking a pod. virt-handler also sets the labels for the
/// hardware, so their lack says little about a node on which it does not work.
fn distance(unmet: &[Unmet<'_>]) -> (usize, bool, bool, usize) {
    let own = unmet
        .iter()
        .filter(|one| matches!(one.origin, Origin::Own(_)));
    let lacks_only_handler = lacks_handler(unmet) && unmet.len() == 1;
    (
        own.count(),
        !lacks_only_handler,
        lacks_handler(unmet),
        unmet.len(),
    )
}

/// Returns the constraints of a launcher pod that a node does not meet.
fn unmet<'a>(cx: &Context<'_>, pod: &'a Pod, node: &Node) -> Vec<Unmet<'a>> {
    let declared = cx
        .inventory()
        .vmi_controlling(pod)
        .map(|vmi| &vmi.spec.node_selector);
    let added = |label: &str| {
        let hardware = HARDWARE
            .iter()
            .find(|hardware| label.starts_with(hardware.label));
        hardware.map(Origin::Hardware)
    };
    let selected = pod.spec.node_selector.iter();
    let selected = selected.filter(|(label, value)| !node.meta.labels.is(label, value));
    let selected = selected.map(|(label, value)| {
        let origin = match (declared.map(|own| own.get(label).is_some()), added(label)) {
            _ if label == SCHEDULABLE => Origin::Handler,
            (Some(true), _) | (None, None) => Origin::Own("nodeSelector"),
            (_, Some(origin)) => origin,
            (Some(false), None) => Origin::Default,
        };
        let text = format!("{label}={value}");
        Unmet {
            origin,
            label,
            text,
        }
    });
    let required = |requirement: &'a Requirement| {
        // KubeVirt's own requirements forbid a label.
        let origin = (requirement.operator == "DoesNotExist").then(|| added(&requirement.key));
        Unmet {
            origin: origin
                .flatten()
                .unwrap_or(Origin::Own("affinity.nodeAffinity")),
            label: &requirement.key,
            text: requirement.to_string(),
        }
    };
    let terms = pod.spec.affinity.node_required.iter();
    let terms = terms.map(|term| Vec::from_iter(term.unmet_by(node).map(required)));
    let closest = terms.min_by_key(Vec::len).unwrap_or_default();
    selected.chain(closest).collect()
}

/// Returns the finding for a setting that no node supports, with the values that they do.
fn unsupported(
    cx: &Context<'_>,
    pod: &Pod,
    hardware: &Hardware,
    label: &str,
    level: f64,
) -> Finding {
    let runbook = match hardware.field {
        CPU_MODEL => causes::VM_CPU_MODEL_UNSUPPORTED,
        _ => causes::VM_HARDWARE_UNSUPPORTED,
    };
    let finding = Finding::new(runbook, &pod.reference(), level).fact("setting", hardware.field);
    let Some(value) = hardware
        .label
        .ends_with('/')
        .then(|| &label[hardware.label.len()..])
    else {
        return finding.fact("hardware", hardware.name);
    };
    let labels = cx
        .inventory()
        .nodes
        .iter()
        .flat_map(|node| node.meta.labels.iter());
    let offered = labels.filter_map(|(label, _)| label.strip_prefix(hardware.label));
    let mut offered = Vec::from_iter(BTreeSet::from_iter(offered));
    // An alias such as q35 outlasts the versions that it stands for.
    offered.sort_by_key(|other| {
        (
            !value.contains(other),
            !value.contains(&format!("-{other}-")),
            other.len(),
        )
    });
    let offered = match hardware.field {
        CPU_MODEL | MACHINE_TYPE => join_truncated(&offered, MAX_NAMED),
        _ => String::new(),
    };
    finding.facts(&[
        ("hardware", &format!("{} {value}", hardware.name)),
        ("offered", &offered),
    ])
}
