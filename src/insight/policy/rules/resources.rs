//! Rules for resource requests and limits.

use serde_json::json;

use super::super::{
    Finding, Severity,
    context::PolicyContext,
    patch::manifest,
    workload::{ContainerKind, PolicyWorkload},
};
use crate::domain::{Container, Kind, LimitItem, Quantity, ResourceList, Text};

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;
/// The smallest limits that are suggested. A multiple of a tiny request lets no program start.
const SMALLEST_CPU: Quantity = Quantity::from_milli(500);
const SMALLEST_MEMORY: Quantity = Quantity::whole(128 << 20);

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for workload in &cx.workloads {
        let defaults = defaults(cx, &workload.meta.key.namespace);
        for (container_kind, container) in workload.containers() {
            found.extend(no_requests(
                cx,
                workload,
                container_kind,
                container,
                &defaults,
            ));
            found.extend(no_limits(
                cx,
                workload,
                container_kind,
                container,
                &defaults,
            ));
            found.extend(far_above(cx, workload, container_kind, container));
        }
        found.extend(large(cx, workload));
    }
    found.extend(
        cx.workload_namespaces()
            .into_iter()
            .filter_map(|name| no_limit_range(cx, name)),
    );
    found
}

/// The resources for which the LimitRanges of a namespace supply defaults.
#[derive(Default)]
struct Defaults {
    requests: Vec<Text>,
    limits: Vec<Text>,
}

fn defaults(cx: &PolicyContext<'_>, namespace: &str) -> Defaults {
    let mut defaults = Defaults::default();
    let ranges = cx.inventory.limit_ranges.in_namespace(namespace);
    let items = ranges.flat_map(|range| &range.items);
    for LimitItem {
        kind,
        max,
        min,
        default,
        default_request,
    } in items
    {
        if &**kind != "Container" {
            continue;
        }
        let names = |list: &ResourceList| -> Vec<Text> {
            list.iter().map(|(name, _)| name.clone()).collect()
        };
        // the API server fills in omitted defaults: limits from `max`, and requests from the limits
        // or from `min`
        let limits = [names(default), names(max)].concat();
        defaults
            .requests
            .extend([names(default_request), limits.clone(), names(min)].concat());
        defaults.limits.extend(limits);
    }
    defaults
}

fn no_requests(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
    defaults: &Defaults,
) -> Option<Finding> {
    let lacks = |name: &&str| {
        container.requests.get(name).is_none()
            && container.limits.get(name).is_none()
            && !defaults.requests.iter().any(|resource| resource == name)
    };
    let lacking: Vec<&str> = ["cpu", "memory"].into_iter().filter(lacks).collect();
    if lacking.is_empty() {
        return None;
    }
    let size = cx.profile.sizes.get("small");
    let requests: serde_json::Map<_, _> = lacking
        .iter()
        .map(|name| {
            let amount = match (*name, size) {
                ("cpu", Some(size)) => &*size.cpu,
                ("cpu", None) => "100m",
                (_, Some(size)) => &*size.memory,
                (_, None) => "128Mi",
            };
            ((*name).to_owned(), json!(amount))
        })
        .collect();
    Some(
        cx.workload_finding("resources-missing-requests", Severity::High, workload)
            .in_container(container)
            .with_evidence(
                workload.container_path(container_kind, container, "resources.requests"),
                format!(
                    "no {} request, and no LimitRange default",
                    lacking.join(" and no ")
                ),
            )
            .with_patch(workload.patch_container(
                container_kind,
                container,
                json!({"resources": {"requests": requests}}),
            )),
    )
}

fn no_limits(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
    defaults: &Defaults,
) -> Option<Finding> {
    let lacks = |name: &str| {
        container.limits.get(name).is_none()
            && !defaults.limits.iter().any(|resource| *resource == *name)
    };
    let (severity, quote) = match (lacks("memory"), lacks("cpu")) {
        (true, true) => (Severity::High, "no memory limit, and no CPU limit"),
        (true, false) => (Severity::High, "no memory limit"),
        (false, true) => (Severity::Low, "only the CPU limit is missing"),
        (false, false) => return None,
    };
    let mut limits = json!({});
    if lacks("memory") {
        limits["memory"] = match container.requests.get("memory") {
            Some(request) => request
                .times(ratio(cx))
                .max(SMALLEST_MEMORY)
                .in_manifest()
                .into(),
            None => "512Mi".into(),
        };
    }
    if lacks("cpu") {
        limits["cpu"] = match container.requests.get("cpu") {
            Some(request) => request
                .times(ratio(cx))
                .max(SMALLEST_CPU)
                .to_string()
                .into(),
            None => "500m".into(),
        };
    }
    Some(
        cx.workload_finding("resources-missing-limits", severity, workload)
            .in_container(container)
            .with_evidence(
                workload.container_path(container_kind, container, "resources.limits"),
                quote,
            )
            .with_patch(workload.patch_container(
                container_kind,
                container,
                json!({"resources": {"limits": limits}}),
            )),
    )
}

fn ratio(cx: &PolicyContext<'_>) -> i64 {
    i64::from(cx.profile.policy.limit_ratio.max(1))
}

fn far_above(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    let limit = container.limits.get("memory")?;
    let request = container.requests.get("memory")?;
    if limit <= request.times(ratio(cx)) {
        return None;
    }
    Some(
        cx.workload_finding("limits-far-above-requests", Severity::Low, workload)
            .in_container(container)
            .with_evidence(
                workload.container_path(container_kind, container, "resources"),
                format!(
                    "limit {}, request {}: more than {} times as much",
                    limit.bytes(),
                    request.bytes(),
                    ratio(cx)
                ),
            ),
    )
}

/// Reports a workload whose regular containers together have requests or limits above the profile's
/// threshold, with no annotation to explain it.
fn large(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let rules = &cx.profile.policy;
    if rules.explained_by.iter().any(|key| {
        workload
            .annotation(key)
            .is_some_and(|reason| !reason.trim().is_empty())
    }) {
        return None;
    }
    let sum = |list: fn(&Container) -> &ResourceList, name: &str| -> Quantity {
        let main = workload.spec.containers.iter();
        main.filter_map(|container| list(container).get(name)).sum()
    };
    let mut excesses = Vec::new();
    for (field, list) in [
        (
            "requests",
            (|container| &container.requests) as fn(&Container) -> &ResourceList,
        ),
        ("limits", |container| &container.limits),
    ] {
        let cpu = sum(list, "cpu");
        if cpu.as_f64() > rules.large_cpu {
            excesses.push(format!("{field} {cpu} CPU"));
        }
        let memory = sum(list, "memory");
        if memory.as_f64() > rules.large_memory_gib * GIB {
            excesses.push(format!("{field} {} of memory", memory.bytes()));
        }
    }
    if excesses.is_empty() {
        return None;
    }
    let mut finding = cx
        .workload_finding("resources-large-undocumented", Severity::Medium, workload)
        .with_evidence(
            workload.path("containers[*].resources"),
            excesses.join(", "),
        );
    if let Some(key) = rules.explained_by.first() {
        finding = finding.with_patch(super::super::patch::patch(
            workload.kind,
            workload.meta,
            json!({"metadata": {"annotations": {key: "explain why it needs this much"}}}),
        ));
    }
    Some(finding)
}

fn no_limit_range(cx: &PolicyContext<'_>, namespace: &Text) -> Option<Finding> {
    if cx
        .inventory
        .limit_ranges
        .in_namespace(namespace)
        .next()
        .is_some()
    {
        return None;
    }
    let workloads = cx.workloads_in(namespace).count();
    let limits = json!([{
        "type": "Container",
        "defaultRequest": {"cpu": "100m", "memory": "128Mi"},
        "default": {"cpu": "500m", "memory": "512Mi"},
    }]);
    Some(
        cx.namespace_finding("namespace-no-limitrange", Severity::Medium, namespace)
            .with_evidence(
                format!("LimitRange {namespace}/*"),
                format!("none; workloads in the namespace: {workloads}"),
            )
            .with_patch(manifest(
                Kind::LimitRange.as_str(),
                "v1",
                namespace,
                "defaults",
                json!({"spec": {"limits": limits}}),
            )),
    )
}
