//! Rules for resource requests and limits.

use serde_json::json;

use super::super::{
    Finding, Severity,
    estate::Estate,
    load::{Load, Post},
    patch::manifest,
};
use crate::domain::{Container, Kind, LimitItem, Quantity, ResourceList, Text};

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for load in &of.loads {
        let defaults = defaults(of, &load.meta.key.namespace);
        for (post, container) in load.containers() {
            found.extend(no_requests(of, load, post, container, &defaults));
            found.extend(no_limits(of, load, post, container, &defaults));
            found.extend(far_above(of, load, post, container));
        }
        found.extend(large(of, load));
    }
    found.extend(
        of.busy_namespaces()
            .into_iter()
            .filter_map(|name| no_limit_range(of, name)),
    );
    found
}

/// The resources for which the LimitRanges of a namespace supply defaults.
#[derive(Default)]
struct Defaults {
    requests: Vec<Text>,
    limits: Vec<Text>,
}

fn defaults(of: &Estate<'_>, namespace: &str) -> Defaults {
    let mut defaults = Defaults::default();
    let ranges = of.inventory.limit_ranges.in_namespace(namespace);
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
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
    container: &Container,
    defaults: &Defaults,
) -> Option<Finding> {
    let lacks = |name: &&str| {
        container.requests.get(name).is_none()
            && container.limits.get(name).is_none()
            && !defaults.requests.iter().any(|known| known == name)
    };
    let lacking: Vec<&str> = ["cpu", "memory"].into_iter().filter(lacks).collect();
    if lacking.is_empty() {
        return None;
    }
    let size = of.profile.sizes.get("small");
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
        of.load_finding("resources-missing-requests", Severity::High, load)
            .within(container)
            .saw(
                load.path_in(post, container, "resources.requests"),
                format!(
                    "no {} request, and no LimitRange default",
                    lacking.join(" and no ")
                ),
            )
            .patched(load.patch_container(
                post,
                container,
                json!({"resources": {"requests": requests}}),
            )),
    )
}

fn no_limits(
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
    container: &Container,
    defaults: &Defaults,
) -> Option<Finding> {
    let lacks = |name: &str| {
        container.limits.get(name).is_none() && !defaults.limits.iter().any(|known| *known == *name)
    };
    let (severity, words) = match (lacks("memory"), lacks("cpu")) {
        (true, true) => (Severity::High, "no memory limit, and no CPU limit"),
        (true, false) => (Severity::High, "no memory limit"),
        (false, true) => (Severity::Low, "only the CPU limit is missing"),
        (false, false) => return None,
    };
    let mut limits = json!({});
    if lacks("memory") {
        limits["memory"] = match container.requests.get("memory") {
            Some(request) => request.times(ratio(of)).to_string().into(),
            None => "512Mi".into(),
        };
    }
    if lacks("cpu") {
        limits["cpu"] = match container.requests.get("cpu") {
            Some(request) => request.times(ratio(of)).to_string().into(),
            None => "500m".into(),
        };
    }
    Some(
        of.load_finding("resources-missing-limits", severity, load)
            .within(container)
            .saw(load.path_in(post, container, "resources.limits"), words)
            .patched(load.patch_container(
                post,
                container,
                json!({"resources": {"limits": limits}}),
            )),
    )
}

fn ratio(of: &Estate<'_>) -> i64 {
    i64::from(of.profile.policy.limit_ratio.max(1))
}

fn far_above(
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
    container: &Container,
) -> Option<Finding> {
    let limit = container.limits.get("memory")?;
    let request = container.requests.get("memory")?;
    if limit <= request.times(ratio(of)) {
        return None;
    }
    Some(
        of.load_finding("limits-far-above-requests", Severity::Low, load)
            .within(container)
            .saw(
                load.path_in(post, container, "resources"),
                format!(
                    "limit {}, request {}: more than {} times as much",
                    limit.bytes(),
                    request.bytes(),
                    ratio(of)
                ),
            ),
    )
}

/// Reports a workload whose regular containers together have requests or limits above the profile's
/// threshold, with no annotation to explain it.
fn large(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let rules = &of.profile.policy;
    if rules
        .explained_by
        .iter()
        .any(|key| load.note(key).is_some_and(|why| !why.trim().is_empty()))
    {
        return None;
    }
    let sum = |list: fn(&Container) -> &ResourceList, name: &str| -> Quantity {
        let main = load.spec.containers.iter();
        main.filter_map(|one| list(one).get(name)).sum()
    };
    let mut words = Vec::new();
    for (what, list) in [
        (
            "requests",
            (|one| &one.requests) as fn(&Container) -> &ResourceList,
        ),
        ("limits", |one| &one.limits),
    ] {
        let cpu = sum(list, "cpu");
        if cpu.as_f64() > rules.large_cpu {
            words.push(format!("{what} {cpu} CPU"));
        }
        let memory = sum(list, "memory");
        if memory.as_f64() > rules.large_memory_gib * GIB {
            words.push(format!("{what} {} of memory", memory.bytes()));
        }
    }
    if words.is_empty() {
        return None;
    }
    let mut finding = of
        .load_finding("resources-large-undocumented", Severity::Medium, load)
        .saw(load.path("containers[*].resources"), words.join(", "));
    if let Some(key) = rules.explained_by.first() {
        finding = finding.patched(super::super::patch::patch(
            load.kind,
            load.meta,
            json!({"metadata": {"annotations": {key: "explain why it needs this much"}}}),
        ));
    }
    Some(finding)
}

fn no_limit_range(of: &Estate<'_>, namespace: &Text) -> Option<Finding> {
    if of
        .inventory
        .limit_ranges
        .in_namespace(namespace)
        .next()
        .is_some()
    {
        return None;
    }
    let loads = of.loads_in(namespace).count();
    let limits = json!([{
        "type": "Container",
        "defaultRequest": {"cpu": "100m", "memory": "128Mi"},
        "default": {"cpu": "500m", "memory": "512Mi"},
    }]);
    Some(
        of.namespace_finding("namespace-no-limitrange", Severity::Medium, namespace)
            .saw(
                format!("LimitRange {namespace}/*"),
                format!("none; workloads in the namespace: {loads}"),
            )
            .patched(manifest(
                Kind::LimitRange.as_str(),
                "v1",
                namespace,
                "defaults",
                json!({"spec": {"limits": limits}}),
            )),
    )
}
