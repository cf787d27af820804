//! Follows a cause to the component behind it: a registry, a Git server, a storage cluster, a CSI driver, a
//! network or device plugin.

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

/// Words of the cause and of its evidence that are followed.
const MOST: usize = 12;
/// How sure a cause is behind which another one must stand that was not found.
const UNSEEN: f64 = 0.7;
/// The plugin that a sandbox names: `type="cilium-cni"`.
static PLUGIN: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"plugin type="([a-z]+)"#).ok());
/// The device that no node has enough of: `Insufficient gpu.intel.com/i915`.
static DEVICE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"Insufficient ([\w.-]+/[\w.-]+)").ok());

/// The kind that the cluster does not know.
static KIND: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#""(\w+)" CRD|no matches for kind "(\w+)"|could not find [\w.]+/(\w+)"#).ok()
});

/// Looks behind all that is blamed so far, for a subject in this namespace.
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
            // why nobody answers is the cause, and cannot be seen
            cx.cap_confidence(&cause, UNSEEN);
        }
    }
}

/// The pods of a node that set up the network of the others.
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
        // whom it does not reach is not known: that it does not work is what can be said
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

/// The workload that offers a device to the nodes: a plugin whose name or image shares a word with it.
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

/// What the containers of a pod that are not ready said last.
fn complaints(cx: &Context<'_>, pod: &Pod) -> Vec<Evidence> {
    let ill = pod.all_statuses().filter(|status| !status.ready);
    let words = ill.flat_map(|status| log_tail::last_lines(cx, pod, status));
    words.take(2).map(|signal| signal.evidence()).collect()
}

/// The application that was to bring the definition of a kind.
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

/// Examines the failing pods of a component, known by a word in their name or namespace.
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

/// From a PVC that Ceph's driver cannot provision or mount to the CephCluster, where that reports a problem.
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

/// LVMS offers no space where it failed to set its volume group up: that failure is the cause.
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

/// What is wrong between a CSI driver and its backend is fixed at the driver, once for all its PVCs.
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
