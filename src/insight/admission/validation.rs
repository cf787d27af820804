//! The API server's rules that relate two fields of a pod. One file may set the first and another the
//! second, so a change that is valid in one overlay can break them in the next.

use serde_json::Value;

use super::template::{containers, quantity};
use crate::domain::{
    BeforeAfter,
    json::{items, printed, text, texts},
};

/// Returns a rule that the second pod breaks and the first does not.
pub(crate) fn new_violation(pods: BeforeAfter<&Value>) -> Option<String> {
    let BeforeAfter { before, after } = pods.map(violations);
    after
        .into_iter()
        .find(|violation| !before.contains(violation))
}

fn violations(pod: &Value) -> Vec<String> {
    let of_container = |container: &Value| {
        let name = text(&container["name"]);
        let conflicts = conflicts(pod, container)
            .map(|conflict| format!("container {name} would have {conflict}"));
        conflicts
            .chain(requests_above_limits(container))
            .collect::<Vec<_>>()
    };
    containers(pod).flat_map(of_container).collect()
}

pub(super) fn requests_above_limits(container: &Value) -> impl Iterator<Item = String> {
    let resources = &container["resources"];
    let requests = resources["requests"].as_object().into_iter().flatten();
    requests.filter_map(move |(resource, request)| {
        let limit = &resources["limits"][resource];
        (quantity(request)? > quantity(limit)?).then(|| {
            let [name, request, limit] = [&container["name"], request, limit].map(printed);
            format!(
                "the {resource} request of {name} ({request}) would be above its limit ({limit})"
            )
        })
    })
}

fn conflicts(pod: &Value, container: &Value) -> impl Iterator<Item = &'static str> {
    let context = &container["securityContext"];
    let mounts = items(&container["volumeMounts"]);
    let is_privileged = context["privileged"] == true;
    let escalates =
        is_privileged || texts(&context["capabilities"]["add"]).contains(&"CAP_SYS_ADMIN");
    let has_volume = |mount: &Value| {
        items(&pod["spec"]["volumes"])
            .iter()
            .any(|volume| volume["name"] == mount["name"])
    };
    let shares_path = |mount: &Value| {
        mounts
            .iter()
            .filter(|other| other["mountPath"] == mount["mountPath"])
            .count()
            > 1
    };
    let has_two_sources = |variable: &Value| {
        !text(&variable["value"]).is_empty() && variable["valueFrom"].is_object()
    };
    let lacks_single_handler = |key: &str| {
        let handlers = ["exec", "grpc", "httpGet", "tcpSocket"].into_iter();
        container[key].is_object()
            && handlers
                .filter(|handler| container[key][handler].is_object())
                .count()
                != 1
    };
    let rules = [
        (
            "allowPrivilegeEscalation: false although it is privileged",
            escalates && context["allowPrivilegeEscalation"] == false,
        ),
        (
            "mountPropagation: Bidirectional although it is not privileged",
            !is_privileged
                && mounts
                    .iter()
                    .any(|mount| mount["mountPropagation"] == "Bidirectional"),
        ),
        ("a mount without a volume", !mounts.iter().all(has_volume)),
        ("two mounts at one path", mounts.iter().any(shares_path)),
        (
            "a variable with both value and valueFrom",
            items(&container["env"]).iter().any(has_two_sources),
        ),
        (
            "a probe without exactly one handler",
            ["livenessProbe", "readinessProbe", "startupProbe"]
                .into_iter()
                .any(lacks_single_handler),
        ),
    ];
    rules
        .into_iter()
        .filter_map(|(conflict, applies)| applies.then_some(conflict))
}
