//! Follows a cause to the upstream component: a registry, a Git server, a storage cluster, a CSI
//! driver, or a network or device plugin.

use std::sync::{Arc, LazyLock};

use regex::Regex;

use crate::{
    domain::{App, Pod, SyncStatus, Text},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Finding},
        lookup::{
            csi_drivers, log_tail,
            pod_stage::{self, Stage},
            workloads,
        },
        rules::{
            self, argocd,
            pod::{self, service_dependency},
            workload,
        },
    },
};

/// Maximum number of evidence quotes to follow.
const MOST: usize = 12;
/// Confidence cap for a cause that must have a deeper cause which was not found.
const UNSEEN: f64 = 0.7;
/// Matches the CNI plugin in a sandbox error: `type="cilium-cni"`.
static PLUGIN: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"plugin type="([a-z]+)"#).ok());
/// Matches the device that no node has enough of: `Insufficient gpu.intel.com/i915`.
static DEVICE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"Insufficient ([\w.-]+/[\w.-]+)").ok());

/// Matches the kind that the API server does not serve.
static KIND: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#""(\w+)" CRD|no matches for kind "(\w+)"|could not find [\w.]+/(\w+)"#).ok()
});

/// Looks for upstream causes of all findings so far, for a subject in `namespace`.
pub(crate) fn follow(cx: &mut Context<'_>, namespace: &str) {
    let blamed = cx.findings.iter().filter(|found| !found.symptom);
    let told: Vec<(Text, String, Option<Text>)> = blamed
        .flat_map(|found| found.evidence.iter().map(move |one| (found, one)))
        .filter(|(_, one)| one.log.is_none())
        .map(|(found, one)| {
            let node = if &*one.object.kind == "Node" {
                Some(one.object.key.name.clone())
            } else {
                let pod = cx.inventory().pods.get(&one.object.key);
                pod.and_then(|pod| pod.node.clone())
            };
            (found.cause.clone(), one.quote.clone(), node)
        })
        .take(MOST)
        .collect();
    for (cause, quote, node) in told {
        let before = cx.findings.len();
        let mut silent = false;
        if cause.contains("cni") {
            network(cx, &cause, &quote, node.as_deref());
        } else if &*cause == "insufficient-extended-resource" {
            device(cx, &quote);
        } else if &*cause == "missing-crd" {
            definition(cx, &quote);
        } else {
            silent = service_dependency::behind(cx, namespace, &quote);
        }
        if !cx.demote_if_deeper(&cause, before) && silent {
            // The real cause is why the service does not respond, and that is not visible.
            cx.cap_confidence(&cause, UNSEEN);
        }
    }
}

/// Examines the unhealthy network plugin pods on a node.
fn network(cx: &mut Context<'_>, cause: &str, quote: &str, node: Option<&str>) {
    let named = PLUGIN.as_ref().and_then(|one| one.captures(quote));
    let name = named.as_ref().map_or("", |found| &found[1]);
    cx.depends_on_cluster();
    let beside = cx.inventory().pods_on(node.unwrap_or_default());
    let is_plugin = |one: &Pod| {
        let daemon = one
            .meta
            .controller()
            .is_some_and(|owner| &*owner.kind == "DaemonSet");
        daemon && (one.spec.host_network || !name.is_empty() && one.meta.name().contains(name))
    };
    let sick: Vec<Arc<Pod>> = beside
        .filter(|one| is_plugin(one) && pod_stage::stage(cx, one) != Stage::Well)
        .cloned()
        .collect();
    for one in sick {
        let before = cx.findings.len();
        cx.descend(&one.reference(), |cx| {
            pod::examine(cx, &one);
        });
        // It is not known which dependency the plugin cannot reach, only that the plugin is
        // failing.
        let unknown = cx.findings[before..].iter_mut();
        for found in unknown.filter(|found| found.object == one.reference()) {
            if &*found.cause == "dependency-refused" {
                found.confidence = found.confidence.min(UNSEEN - 0.1);
            }
        }
        let words = complaints(cx, &one);
        cx.support(cause, &words);
    }
}

/// Examines the device plugin: a DaemonSet whose name or image shares a word with the device name.
fn device(cx: &mut Context<'_>, quote: &str) {
    let named = DEVICE.as_ref().and_then(|one| one.captures(quote));
    let Some(device) = named.map(|found| found[1].to_owned()) else {
        return;
    };
    let words: Vec<&str> = device
        .split(['.', '/', '-'])
        .filter(|word| word.len() > 2 && !matches!(*word, "com" | "org" | "devices"))
        .collect();
    let sets = cx.inventory().daemon_sets.iter();
    let offers = sets.filter(|one| {
        let images = one.template.containers.iter().map(|one| &*one.image);
        let told: Vec<&str> = images.chain([one.meta.name().as_ref()]).collect();
        let says = |word: &str| told.iter().any(|text| text.contains(word));
        one.ready < one.desired.max(1) && says("plugin") && words.iter().any(|word| says(word))
    });
    for one in offers.cloned().collect::<Vec<_>>() {
        cx.descend(&one.reference(), |cx| {
            workload::examine(cx, &one);
        });
        for plugin in workloads::pods_of(cx, &one) {
            let words = complaints(cx, &plugin);
            cx.support("insufficient-extended-resource", &words);
        }
    }
}

/// Returns the last log lines of a pod's containers that are not ready.
fn complaints(cx: &Context<'_>, pod: &Pod) -> Vec<Evidence> {
    let ill = pod.all_statuses().filter(|status| !status.ready);
    let words = ill.flat_map(|status| log_tail::last_lines(cx, pod, status));
    words.take(2).map(|signal| signal.evidence()).collect()
}

/// Examines the Application that should have installed a missing CRD.
fn definition(cx: &mut Context<'_>, quote: &str) {
    let named = KIND.as_ref().and_then(|one| one.captures(quote));
    let kind = named.and_then(|found| {
        found
            .iter()
            .skip(1)
            .flatten()
            .next()
            .map(|one| one.as_str().to_lowercase())
    });
    let Some(kind) = kind else { return };
    let brings = |app: &App| {
        let mut parts = app.resources.iter();
        parts.any(|one| {
            &*one.kind == "CustomResourceDefinition"
                && one.name.starts_with(&kind)
                && one.sync != SyncStatus::Synced
        })
    };
    let found = cx.inventory().apps.iter().find(|one| brings(one)).cloned();
    if let Some(app) = found {
        cx.descend(&app.reference(), |cx| {
            argocd::examine(cx, &app);
        });
    }
}

/// Examines the failing pods of a component, identified by a keyword in their name or namespace.
pub(crate) fn failing_pods_of(cx: &mut Context<'_>, words: &[&str]) {
    cx.depends_on_cluster();
    let inventory = cx.inventory();
    let unhealthy = inventory.indexes.unwell_pods.iter();
    let named = unhealthy.filter(|key| {
        words
            .iter()
            .any(|word| key.name.contains(word) || key.namespace.contains(word))
    });
    for one in named.filter_map(|key| inventory.pods.get(key)).take(2) {
        cx.descend(&one.reference(), |cx| {
            pod::examine(cx, one);
        });
    }
}

/// Follows a PVC that the Ceph driver cannot provision or mount to the CephCluster, if that reports
/// a problem.
pub(crate) fn storage_cluster(cx: &mut Context<'_>) {
    const AT_THE_DRIVER: [&str; 4] = [
        "provision",
        "mount-failed",
        "orphaned-backend",
        "unexplained",
    ];
    let inventory = cx.inventory();
    lvms_cluster(cx);
    let Some(clusters) = inventory.custom("CephCluster") else {
        return;
    };
    let of_pods = cx
        .seen()
        .filter(|one| one.kind == "Pod")
        .filter_map(|one| inventory.pods.get(&one.key))
        .filter(|pod| pod.phase == "Pending");
    let mut claims = of_pods
        .flat_map(|pod| pod.claims())
        .filter_map(|key| inventory.claims.get(&key))
        .map(|claim| &**claim)
        .chain(cx.pending_claims());
    let on_ceph = claims.any(|claim| {
        let class = claim
            .class_name()
            .and_then(|name| inventory.classes.find("", name));
        class.is_some_and(|class| class.provisioner.contains("ceph"))
    });
    drop(claims);
    let is_shallow = |found: &&Finding| {
        AT_THE_DRIVER
            .iter()
            .any(|cause| found.cause.starts_with(cause))
    };
    let shallow: Vec<Text> = cx
        .findings
        .iter()
        .filter(is_shallow)
        .map(|found| found.cause.clone())
        .collect();
    if !on_ceph || shallow.is_empty() && cx.knows(0.5) {
        return;
    }
    let before = cx.findings.len();
    for cluster in clusters.iter() {
        rules::resource(cx, &cluster.reference());
    }
    for cause in shallow {
        cx.demote_if_deeper(&cause, before);
    }
}

/// LVMS reports no free space if it failed to set up its volume group. That failure is the real
/// cause.
fn lvms_cluster(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let on_lvms = cx
        .pending_claims()
        .filter_map(|claim| inventory.classes.find("", claim.class_name()?))
        .any(|class| class.provisioner.contains("topolvm"));
    if !on_lvms || !cx.blames("backend-out-of-space") || cx.blames("lvm-") {
        return;
    }
    for cluster in inventory
        .custom("LVMCluster")
        .into_iter()
        .flat_map(|table| table.iter())
    {
        if rules::resource(cx, &cluster.reference()) {
            cx.cap_confidence("backend-out-of-space", 0.5);
        }
    }
}

/// Attributes problems between a CSI driver and its backend to the driver, where one fix covers all
/// its PVCs.
pub(crate) fn driver(cx: &mut Context<'_>) {
    const AT_THE_DRIVER: [&str; 3] = [
        "provisioner-auth",
        "provisioner-unreachable-backend",
        "provisioner-api-version-mismatch",
    ];
    for at in 0..cx.findings.len() {
        let (found, inventory) = (&cx.findings[at], cx.inventory());
        let claim = inventory.claims.get(&found.object.key).filter(|_| {
            found.object.kind == "PersistentVolumeClaim" && AT_THE_DRIVER.contains(&&*found.cause)
        });
        let Some(class) = claim.and_then(|claim| inventory.classes.find("", claim.class_name()?))
        else {
            continue;
        };
        let controller = csi_drivers::makers(cx, &class.provisioner)
            .first()
            .map(|one| one.reference());
        cx.findings[at].object = controller.unwrap_or_else(|| class.reference());
    }
}
