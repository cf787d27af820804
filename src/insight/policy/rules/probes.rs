//! Rules for probes, which let Kubernetes detect a failed container.

use serde_json::json;

use super::super::{
    Finding, Severity,
    estate::Estate,
    load::{Load, Post, tcp_port},
    software::{is_database_image, is_database_port},
};
use crate::domain::{Container, Kind};

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for load in &of.loads {
        if matches!(
            load.kind,
            Kind::Deployment | Kind::StatefulSet | Kind::DaemonSet
        ) {
            for container in &load.spec.containers {
                found.extend(missing(of, load, container));
            }
        }
        for (post, container) in load.containers() {
            found.extend(tcp_on_database(of, load, post, container));
        }
    }
    found
}

fn missing(of: &Estate<'_>, load: &Load<'_>, container: &Container) -> Vec<Finding> {
    let is_sidecar = of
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
        of.load_finding(id, severity, load)
            .within(container)
            .saw(load.path_in(Post::Main, container, field), "not set")
            .patched(load.patch_container(Post::Main, container, probe))
    })
    .collect()
}

fn tcp_on_database(
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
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
    let mut finding = of
        .load_finding("probe-tcp-on-database", Severity::Medium, load)
        .within(container);
    let mut change = json!({});
    for (field, port) in bad {
        let words = match port {
            0 => "only checks the connection, on a database image".to_owned(),
            _ => format!("only checks the connection to port {port}"),
        };
        finding = finding.saw(
            load.path_in(post, container, &format!("{field}.tcpSocket")),
            words,
        );
        change[field] = json!({"tcpSocket": null, "exec": {"command": question(container, port)}});
    }
    Some(finding.patched(load.patch_container(post, container, change)))
}

/// Returns a command that checks whether a database responds.
fn question(container: &Container, port: i32) -> Vec<&'static str> {
    let image = &*container.image;
    if port == 6379 || image.contains("redis") || image.contains("valkey") {
        vec!["redis-cli", "ping"]
    } else if port == 3306 || image.contains("mysql") || image.contains("mariadb") {
        vec!["sh", "-c", "mysqladmin ping || mariadb-admin ping"]
    } else if port == 27017 || image.contains("mongo") {
        vec!["mongosh", "--quiet", "--eval", "db.adminCommand('ping')"]
    } else {
        vec!["pg_isready"]
    }
}
