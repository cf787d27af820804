//! Rules for probes, which let Kubernetes detect a failed container.

use serde_json::json;

use crate::{
    domain::{Container, Kind},
    insight::policy::{
        Finding, Severity,
        context::PolicyContext,
        image_reference::{health_command, is_database_image, is_database_port},
        workload::{ContainerKind, PolicyWorkload, tcp_port},
    },
};

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for workload in &cx.workloads {
        if matches!(
            workload.role,
            Kind::Deployment | Kind::StatefulSet | Kind::DaemonSet
        ) {
            for container in &workload.spec.containers {
                found.extend(missing(cx, workload, container));
            }
        }
        for (container_kind, container) in workload.containers() {
            found.extend(tcp_on_database(cx, workload, container_kind, container));
        }
    }
    found
}

fn missing(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container: &Container,
) -> Vec<Finding> {
    let is_sidecar = cx
        .profile
        .media
        .sidecars
        .iter()
        .any(|name| **name == *container.name);
    let severity = if is_sidecar {
        Severity::Low
    } else {
        Severity::Medium
    };
    // a port that the container declares is a better guess than the default
    let port = container.ports.first().map_or(8080, |port| port.container);
    [
        (
            "probe-liveness-missing",
            "livenessProbe",
            &container.liveness,
            "/health",
        ),
        (
            "probe-readiness-missing",
            "readinessProbe",
            &container.readiness,
            "/ready",
        ),
    ]
    .into_iter()
    .filter(|(_, _, probe, _)| probe.is_none())
    .map(|(id, field, _, path)| {
        let probe = json!({field: {"httpGet": {"path": path, "port": port}, "periodSeconds": 10}});
        cx.workload_finding(id, severity, workload)
            .in_container(container)
            .with_evidence(
                workload.container_path(ContainerKind::Main, container, field),
                "not set",
            )
            .with_patch(workload.patch_container(ContainerKind::Main, container, probe))
    })
    .collect()
}

fn tcp_on_database(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    let image = is_database_image(&container.image);
    let probes = [
        ("livenessProbe", &container.liveness),
        ("readinessProbe", &container.readiness),
        ("startupProbe", &container.startup),
    ];
    let bad: Vec<(&str, i32)> = probes
        .into_iter()
        .filter_map(|(field, probe)| Some((field, tcp_port(container, probe.as_ref()?)?)))
        .filter(|(_, port)| image || is_database_port(*port))
        .collect();
    if bad.is_empty() {
        return None;
    }
    let mut finding = cx
        .workload_finding("probe-tcp-on-database", Severity::Medium, workload)
        .in_container(container);
    let mut change = json!({});
    for (field, port) in bad {
        let quote = match port {
            0 => "only checks the connection, on a database image".to_owned(),
            _ => format!("only checks the connection to port {port}"),
        };
        finding = finding.with_evidence(
            workload.container_path(container_kind, container, &format!("{field}.tcpSocket")),
            quote,
        );
        change[field] =
            json!({"tcpSocket": null, "exec": {"command": health_command(&container.image, port)}});
    }
    Some(finding.with_patch(workload.patch_container(container_kind, container, change)))
}
