//! Parser for the scheduler's `FailedScheduling` message, and the cause of each clause.

use crate::insight::diagnosis::causes;

/// One clause of the scheduler's message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Clause {
    /// Number of nodes; 0 if the clause is about the pod as a whole.
    pub nodes: u32,
    /// The scheduler's reason.
    pub reason: String,
}

/// Splits the message into the total number of nodes and its clauses.
pub(crate) fn clauses(message: &str) -> (u32, Vec<Clause>) {
    let head = message.split(" preemption: ").next().unwrap_or(message);
    let (total, rest) = match head.split_once(" nodes are available: ") {
        Some((count, rest)) => {
            let total = count
                .rsplit('/')
                .next()
                .and_then(|all| all.trim().parse().ok());
            (total.unwrap_or(0), rest)
        }
        None => (0, head),
    };
    let mut out = Vec::new();
    for sentence in rest.split(". ") {
        for part in split_clauses(sentence.trim_end_matches('.')) {
            let part = part.trim();
            let digits = part.bytes().take_while(u8::is_ascii_digit).count();
            let (nodes, reason) = part.split_at(digits);
            let reason = reason.trim();
            if !reason.is_empty() && !reason.starts_with("no new claims") {
                out.push(Clause {
                    nodes: nodes.parse().unwrap_or(0),
                    reason: reason.into(),
                });
            }
        }
    }
    (total, out)
}

/// Returns the reason that a pod cannot be scheduled: the scheduler's message without its
/// boilerplate.
pub(crate) fn unplaced(message: &str) -> String {
    let (_, parts) = clauses(message);
    let reasons = parts.into_iter().map(|part| match part.nodes {
        0 => part.reason,
        nodes => format!("{nodes} {}", part.reason),
    });
    reasons.collect::<Vec<_>>().join(", ")
}

/// Splits at commas, except inside braces (`{key: value, …}`) and brackets.
fn split_clauses(text: &str) -> Vec<&str> {
    let mut out = Vec::new();
    let mut depth = 0_i32;
    let mut start = 0;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'{' | b'[' | b'(' => depth += 1,
            b'}' | b']' | b')' => depth -= 1,
            b',' if depth <= 0 => {
                out.push(&text[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    out.push(&text[start..]);
    out
}

/// The cause id of a clause, and its weight.
pub(crate) fn meaning(reason: &str) -> Option<(&'static str, f64)> {
    let taint = |key: &str| reason.contains("taint") && reason.contains(key);
    Some(match reason {
        _ if taint("node.kubernetes.io/disk-pressure") => (causes::NODE_DISK_PRESSURE, 1.0),
        _ if taint("node.kubernetes.io/not-ready") || taint("node.kubernetes.io/unreachable") => {
            (causes::NODE_NOT_READY, 1.0)
        }
        _ if taint("node.kubernetes.io/network-unavailable") => (causes::CNI_NOT_READY, 1.0),
        // An agent removes this taint once it is ready.
        _ if taint("agent-not-ready") && reason.contains("csi") => {
            (causes::CSI_NODE_PLUGIN_NOT_RUNNING, 1.0)
        }
        _ if taint("agent-not-ready") => (causes::CNI_NOT_READY, 1.0),
        _ if taint("node.kubernetes.io/unschedulable") => (causes::NODE_CORDONED, 1.0),
        _ if taint("node-role.kubernetes.io/control-plane")
            || taint("node-role.kubernetes.io/master") =>
        {
            (causes::UNTOLERATED_TAINT, 0.55)
        }
        _ if reason.contains("taint") => (causes::UNTOLERATED_TAINT, 1.0),
        _ if reason.contains("were unschedulable") => (causes::NODE_CORDONED, 0.95),
        _ if reason.contains("were not ready") => (causes::NODE_NOT_READY, 1.0),
        _ if reason.contains("Insufficient devices.kubevirt.io/kvm") => {
            (causes::KVM_UNAVAILABLE, 1.0)
        }
        _ if reason.contains("Insufficient cpu") => (causes::INSUFFICIENT_CPU, 1.0),
        _ if reason.contains("Insufficient memory") => (causes::INSUFFICIENT_MEMORY, 1.0),
        _ if reason.contains("Insufficient ephemeral-storage") => {
            (causes::INSUFFICIENT_EPHEMERAL_STORAGE, 1.0)
        }
        _ if reason.contains("Too many pods") || reason.contains("Insufficient pods") => {
            (causes::TOO_MANY_PODS, 1.0)
        }
        _ if reason.contains("Insufficient ") => (causes::INSUFFICIENT_EXTENDED_RESOURCE, 1.0),
        _ if reason.contains("PersistentVolume's node affinity")
            || reason.contains("volume node affinity conflict") =>
        {
            (causes::PV_NODE_AFFINITY_CONFLICT, 1.0)
        }
        _ if reason.contains("node affinity/selector")
            || reason.contains("node selector")
            || reason.contains("didn't match Pod's node affinity") =>
        {
            (causes::NODE_SELECTOR_MISMATCH, 0.98)
        }
        _ if reason.contains("topology spread") => (causes::TOPOLOGY_SPREAD_CONFLICT, 1.0),
        _ if reason.contains("affinity rules") || reason.contains("anti-affinity") => {
            (causes::AFFINITY_CONFLICT, 1.0)
        }
        _ if reason.contains("free ports") => (causes::HOST_PORT_CONFLICT, 1.0),
        _ if reason.contains("max volume count") => (causes::MAX_VOLUME_COUNT, 1.0),
        _ if reason.contains("enough free storage") => (causes::BACKEND_OUT_OF_SPACE, 1.0),
        _ if reason.contains("persistent volumes to bind") => (causes::NO_MATCHING_STATIC_PV, 0.9),
        _ if reason.contains("ReadWriteOncePod") => (causes::RWOP_IN_USE, 1.0),
        _ if reason.contains("non-existent persistentvolume")
            || reason.contains("non-existent pv") =>
        {
            (causes::PV_LOST, 1.0)
        }
        _ if reason.contains("no available volume zone") => {
            (causes::PV_NODE_AFFINITY_CONFLICT, 1.0)
        }
        _ if reason.contains("no available disk") => (causes::VOLUME_IN_USE_MULTI_ATTACH, 0.95),
        _ if reason.contains("requested node name") => (causes::NODE_SELECTOR_MISMATCH, 0.98),
        _ if reason.contains("cannot allocate all claims")
            || reason.contains("resourceclaim")
            || reason.contains("device class") =>
        {
            (causes::INSUFFICIENT_EXTENDED_RESOURCE, 0.95)
        }
        _ if reason.contains("persistentvolumeclaim") && reason.contains("not found") => {
            (causes::PVC_MISSING, 1.0)
        }
        _ if reason.contains("unbound immediate PersistentVolumeClaims") => {
            (causes::UNBOUND_PVC, 1.0)
        }
        _ if reason.contains("ephemeral volume controller") => (causes::UNBOUND_PVC, 0.8),
        _ if reason.contains("persistentvolumeclaim") && reason.contains("is being deleted") => {
            (causes::PVC_PROTECTION_IN_USE, 0.8)
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_schedulers_message() {
        let (total, parts) = clauses(
            "0/6 nodes are available: 1 node(s) had untolerated taint {dedicated: gpu, x}, 2 Insufficient cpu, 3 node(s) didn't match Pod's node affinity/selector. no new claims to deallocate, preemption: 0/6 nodes are available: 6 Preemption is not helpful for scheduling.",
        );
        assert_eq!(total, 6);
        let counts: Vec<u32> = parts.iter().map(|part| part.nodes).collect();
        assert_eq!(counts, [1, 2, 3]);
        assert!(parts[0].reason.contains("gpu, x"));
        let (_, parts) = clauses("0/3 nodes are available: persistentvolumeclaim \"x\" not found.");
        assert_eq!(
            parts,
            [Clause {
                nodes: 0,
                reason: "persistentvolumeclaim \"x\" not found".into()
            }]
        );
    }

    #[test]
    fn every_known_clause_has_a_meaning() {
        for (reason, cause) in [
            (
                "node(s) had untolerated taint {node.kubernetes.io/unreachable: }",
                "node-not-ready",
            ),
            (
                "node(s) had volume node affinity conflict",
                "pv-node-affinity-conflict",
            ),
            (
                "node(s) didn't match pod topology spread constraints (missing required label)",
                "topology-spread-conflict",
            ),
            (
                "node(s) didn't have free ports for the requested pod ports",
                "host-port-conflict",
            ),
            ("node(s) exceed max volume count", "max-volume-count"),
            ("Insufficient devices.kubevirt.io/kvm", "kvm-unavailable"),
            (
                "Insufficient nvidia.com/gpu",
                "insufficient-extended-resource",
            ),
            (
                "cannot allocate all claims",
                "insufficient-extended-resource",
            ),
            (
                "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)",
                "pv-lost",
            ),
        ] {
            assert_eq!(
                meaning(reason).map(|(cause, _)| cause),
                Some(cause),
                "{reason}"
            );
        }
    }
}
