//! Follows a cause to the upstream component: a registry, a Git server, a missing CRD,
//! or a network or device plugin.

use std::sync::{Arc, LazyLock};

use regex::Regex;

use crate::{
    domain::{App, Pod, SyncStatus},
    insight::diagnosis::{
        Evidence, cause_groups, causes, confidence,
        engine::{context::Context, findings::Finding},
        lookup::{
            log_tail,
            pod_stage::{self, Stage},
            workloads,
        },
        rules::{self, network::service},
    },
};

/// Confidence cap for a cause that must have a deeper cause which was not found.
const UNKNOWN_ROOT_CONFIDENCE: f64 = confidence::SUPPORTED;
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

/// Looks for upstream causes of a finding, for a subject in `namespace`.
pub(super) fn follow(cx: &mut Context<'_>, found: &Finding, namespace: &str) {
    let cause = &*found.cause;
    for Evidence { quote, object, .. } in found.evidence.iter().filter(|item| item.log.is_none()) {
        let before = cx.findings.mark();
        let mut unresponsive = false;
        if cause_groups::CNI.contains(&cause) {
            let node = match &*object.kind {
                "Node" => Some(&object.key.name),
                _ => cx
                    .inventory()
                    .pods
                    .get(&object.key)
                    .and_then(|pod| pod.node.as_ref()),
            };
            network(cx, cause, quote, node.map(|name| &**name));
        } else if cause == causes::INSUFFICIENT_EXTENDED_RESOURCE {
            device(cx, quote);
        } else if cause == causes::MISSING_CRD {
            missing_crd(cx, quote);
        } else {
            unresponsive = service::examine_unreachable(cx, namespace, quote);
        }
        if !cx.demote_if_deeper(cause, before) && unresponsive {
            // The real cause is why the service does not respond, and that is not visible.
            cx.cap_confidence(cause, UNKNOWN_ROOT_CONFIDENCE);
        }
    }
}

/// Returns the first group that an expression captures.
fn capture<'t>(regex: Option<&Regex>, text: &'t str) -> Option<&'t str> {
    let group = regex?.captures(text)?.iter().skip(1).flatten().next()?;
    Some(group.as_str())
}

/// Examines the unhealthy network plugin pods on a node.
fn network(cx: &mut Context<'_>, cause: &str, quote: &str, node: Option<&str>) {
    let name = capture(PLUGIN.as_ref(), quote).unwrap_or_default();
    let node_pods = cx.inventory().pods_on(node.unwrap_or_default());
    let is_plugin = |pod: &Pod| {
        let daemon = pod
            .meta
            .controller()
            .is_some_and(|owner| &*owner.kind == "DaemonSet");
        daemon && (pod.spec.host_network || !name.is_empty() && pod.meta.name().contains(name))
    };
    let unhealthy: Vec<Arc<Pod>> = node_pods
        .filter(|pod| is_plugin(pod) && pod_stage::stage(cx, pod) != Stage::Healthy)
        .cloned()
        .collect();
    for plugin in unhealthy {
        rules::resource(cx, &plugin.reference());
        // It is not known which dependency the plugin cannot reach, only that the plugin is
        // failing.
        cx.cap_confidence_at(
            &plugin.reference(),
            causes::DEPENDENCY_REFUSED,
            confidence::LIKELY,
        );
        let evidence = last_log_lines(cx, &plugin);
        cx.support(cause, &evidence);
    }
}

/// Examines the device plugin: a DaemonSet whose name or image shares a word with the device name.
fn device(cx: &mut Context<'_>, quote: &str) {
    let Some(device) = capture(DEVICE.as_ref(), quote) else {
        return;
    };
    let words: Vec<&str> = device
        .split(['.', '/', '-'])
        .filter(|word| word.len() > 2 && !matches!(*word, "com" | "org" | "devices"))
        .collect();
    let daemon_sets = cx.inventory().daemon_sets.iter();
    let plugins = daemon_sets.filter(|daemon_set| {
        let images = daemon_set
            .template
            .containers
            .iter()
            .map(|container| &*container.image);
        let names: Vec<&str> = images.chain([daemon_set.meta.name().as_ref()]).collect();
        let mentions = |word: &str| names.iter().any(|text| text.contains(word));
        daemon_set.ready < daemon_set.desired.max(1)
            && mentions("plugin")
            && words.iter().any(|word| mentions(word))
    });
    for daemon_set in plugins {
        rules::resource(cx, &daemon_set.reference());
        for plugin in workloads::pods_of(cx, daemon_set) {
            let evidence = last_log_lines(cx, &plugin);
            cx.support(causes::INSUFFICIENT_EXTENDED_RESOURCE, &evidence);
        }
    }
}

/// Returns the last log lines of a pod's containers that are not ready.
fn last_log_lines(cx: &Context<'_>, pod: &Pod) -> Vec<Evidence> {
    let not_ready = pod.all_statuses().filter(|status| !status.ready);
    let lines = not_ready.flat_map(|status| log_tail::last_lines(cx, pod, status));
    lines.take(2).map(|signal| signal.evidence()).collect()
}

/// Examines the Application that should have installed a missing CRD.
fn missing_crd(cx: &mut Context<'_>, quote: &str) {
    let Some(kind) = capture(KIND.as_ref(), quote).map(str::to_lowercase) else {
        return;
    };
    let has_unsynced_crd = |app: &App| {
        let mut resources = app.resources.iter();
        resources.any(|resource| {
            &*resource.kind == "CustomResourceDefinition"
                && resource.name.starts_with(&kind)
                && resource.sync != SyncStatus::Synced
        })
    };
    if let Some(app) = cx.inventory().apps.iter().find(|app| has_unsynced_crd(app)) {
        rules::resource(cx, &app.reference());
    }
}
