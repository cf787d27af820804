//! The faults that the scenario offers.

use crate::lab::sim::kubevirt::faults::GUEST_PANICS;

/// The failure mode of a container.
#[derive(Debug)]
pub(crate) enum Crash {
    /// The container starts and exits.
    Exit {
        /// Exit code.
        code: i64,
        /// `Error`, `OOMKilled`, …
        reason: &'static str,
        /// The end of the container's log. `{klog}` stands for the time and the process ID.
        log: &'static str,
    },
    /// The container does not start.
    Wait {
        /// The reason in the waiting state.
        reason: &'static str,
        /// The message in the waiting state. `{image}` is filled in.
        message: &'static str,
        /// The message of the event.
        event: &'static str,
    },
}

/// A fault of the scenario.
#[derive(Debug)]
pub(crate) struct Fault {
    /// Name.
    pub name: &'static str,
    /// The kind of the affected object.
    pub kind: &'static str,
    /// The namespace of the affected object, or empty if it has none.
    pub namespace: &'static str,
    /// The name of the affected object.
    pub object: &'static str,
    /// The failure mode of its containers, if the object is a workload.
    pub crash: Option<Crash>,
}

const fn fault(
    name: &'static str,
    kind: &'static str,
    namespace: &'static str,
    object: &'static str,
    crash: Option<Crash>,
) -> Fault {
    Fault {
        name,
        kind,
        namespace,
        object,
        crash,
    }
}

const fn exit(code: i64, reason: &'static str, log: &'static str) -> Option<Crash> {
    Some(Crash::Exit { code, reason, log })
}

/// All faults.
pub(crate) const FAULTS: &[Fault] = &[
    fault("csi-unreachable", "StorageClass", "", "truenas-nfs", None),
    fault(
        "csi-api-mismatch",
        "Deployment",
        "democratic-csi",
        "truenas-iscsi-democratic-csi-controller",
        exit(
            1,
            "Error",
            "I{klog} common.go:143] Probing CSI driver for readiness\nI{klog} connection.go:242] GRPC call: /csi.v1.Identity/Probe\nE{klog} main.go:221] CSI driver probe failed: rpc error: code = FailedPrecondition desc = driver is only availalbe with TrueNAS SCALE\n",
        ),
    ),
    fault(
        "lvm-leftover",
        "LVMVolumeGroupNodeStatus",
        "openshift-storage",
        "wow-ocp-node4",
        None,
    ),
    fault(
        "prometheus-disk-full",
        "StatefulSet",
        "monitoring",
        "prometheus",
        exit(
            2,
            "Error",
            "time=2026-01-11T10:00:00Z level=INFO msg=\"Starting Prometheus Server\"\ntime=2026-01-11T10:00:03Z level=ERROR msg=\"opening storage failed\" err=\"open /prometheus/wal/00000412: no space left on device\"\n",
        ),
    ),
    fault(
        "oom",
        "Deployment",
        "nautobot",
        "nautobot-worker",
        exit(
            137,
            "OOMKilled",
            "[INFO] celery@worker ready\n[INFO] Task nautobot.core.jobs.git received\n",
        ),
    ),
    fault(
        "home-denied",
        "Deployment",
        "external-secrets",
        "bitwarden-cli",
        exit(
            1,
            "Error",
            "Logging in with API key...\nmkdir: cannot create directory '//.config': Permission denied\n",
        ),
    ),
    fault("clock-skew", "Node", "", "wow-ocp-node4", None),
    fault("node-selector", "Deployment", "media", "tdarr", None),
    fault(
        "crd-too-long",
        "Application",
        "openshift-gitops",
        "external-secrets",
        None,
    ),
    fault(
        "self-heal-fight",
        "Application",
        "openshift-gitops",
        "homer",
        None,
    ),
    fault(
        "vm-not-migratable",
        "VirtualMachineInstance",
        "vms",
        "win2022",
        None,
    ),
    fault(GUEST_PANICS, "VirtualMachine", "vms", "build-runner", None),
    fault(
        "image-rate-limit",
        "Deployment",
        "media",
        "bazarr",
        Some(Crash::Wait {
            reason: "ImagePullBackOff",
            message: "Back-off pulling image \"{image}\"",
            event: "Failed to pull image \"{image}\": initializing source docker://{image}: reading manifest {tag} in {image}: toomanyrequests: You have reached your unauthenticated pull rate limit.",
        }),
    ),
    fault(
        "missing-secret",
        "Deployment",
        "aap",
        "aap-seeder",
        Some(Crash::Wait {
            reason: "CreateContainerConfigError",
            message: "secret \"aap-idm-secrets\" not found",
            event: "Error: secret \"aap-idm-secrets\" not found",
        }),
    ),
    fault(
        "db-refused",
        "Deployment",
        "keycloak",
        "keycloak",
        exit(
            1,
            "Error",
            "INFO  Keycloak 26 starting\nERROR: Failed to start: connection to server at \"keycloak-db\" (172.30.11.182), port 5432 failed: Connection refused\n",
        ),
    ),
];

/// Returns the container failure mode that a fault causes.
pub(crate) fn crash_of(name: &str) -> Option<&'static Crash> {
    FAULTS
        .iter()
        .find(|fault| fault.name == name)?
        .crash
        .as_ref()
}
