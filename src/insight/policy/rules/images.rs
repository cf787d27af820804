//! Rules for images and pull credentials.

use serde_json::json;

use crate::{
    domain::{Container, Custom},
    insight::policy::{
        Finding, Severity,
        context::PolicyContext,
        image_reference::{is_docker_hub_image, is_docker_hub_login, is_floating},
        patch::manifest,
        workload::{ContainerKind, PolicyWorkload},
    },
};

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for workload in &cx.workloads {
        found.extend(
            workload
                .containers()
                .filter_map(|(container_kind, container)| {
                    floating(cx, workload, container_kind, container)
                }),
        );
        found.extend(anonymous(cx, workload));
        found.extend(own_pull_secret(cx, workload));
    }
    found.extend(
        cx.custom("ServiceAccount")
            .filter_map(|account| account_pull_secret(cx, account)),
    );
    found
}

fn floating(
    cx: &PolicyContext<'_>,
    workload: &PolicyWorkload<'_>,
    container_kind: ContainerKind,
    container: &Container,
) -> Option<Finding> {
    if container.image.is_empty() || !is_floating(&container.image) {
        return None;
    }
    // pin the digest that is running now, which is known to work
    let running = workload.pods.iter().find_map(|pod| {
        let id = &pod.status_of(&container.name)?.image_id;
        // an ID without a repository is local to the node, and cannot be pulled
        let (_, digest) = id.split_once('@')?;
        let name = container.image.trim_end_matches(":latest");
        Some(format!("{name}@{digest}"))
    });
    let finding = cx
        .workload_finding("image-latest-tag", Severity::Medium, workload)
        .in_container(container)
        .with_evidence(
            workload.container_path(container_kind, container, "image"),
            &*container.image,
        );
    Some(match running {
        Some(image) => {
            let change = json!({"image": image});
            finding.with_patch(workload.patch_container(container_kind, container, change))
        }
        None => finding,
    })
}

/// Reports Docker Hub images if the global pull secret has no Docker Hub credentials.
fn anonymous(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let mut images = workload
        .containers()
        .map(|(_, container)| &container.image)
        .filter(|image| is_docker_hub_image(image));
    let first = images.next()?;
    let (severity, quote) = match &cx.extras.logins {
        Some(logins) if logins.iter().any(|host| is_docker_hub_login(host)) => return None,
        Some(_) => (Severity::Medium, "has no login for Docker Hub"),
        None => (
            Severity::Low,
            "could not be read: there may be a login for Docker Hub",
        ),
    };
    let (namespace, name) = super::super::Extras::PULL_SECRET;
    Some(
        cx.workload_finding("image-docker-hub-unauthenticated", severity, workload)
            .with_evidence(workload.path("containers[*].image"), &**first)
            .with_evidence(format!("Secret {namespace}/{name}"), quote),
    )
}

/// Whether a pull secret is one that OpenShift creates for every ServiceAccount.
fn is_platform_pull_secret(name: &str) -> bool {
    name.contains("-dockercfg-")
}

fn own_pull_secret(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let secrets = workload.spec.pull_secrets.iter().map(|name| &**name);
    let named: Vec<&str> = secrets
        .filter(|name| !is_platform_pull_secret(name))
        .collect();
    if named.is_empty() {
        return None;
    }
    Some(
        cx.workload_finding("image-pull-secret-per-pod", Severity::Medium, workload)
            .with_evidence(workload.path("imagePullSecrets"), named.join(", "))
            .with_patch(workload.patch_pod_spec(json!({"imagePullSecrets": null}))),
    )
}

/// Reports a ServiceAccount that a workload uses and that has its own pull secret.
fn account_pull_secret(cx: &PolicyContext<'_>, account: &Custom) -> Option<Finding> {
    let key = &account.meta.key;
    let secrets = account
        .list("imagePullSecrets")
        .iter()
        .filter_map(|reference| reference["name"].as_str());
    let named: Vec<&str> = secrets
        .filter(|name| !is_platform_pull_secret(name))
        .collect();
    let is_used = || {
        cx.workloads_in(&key.namespace).any(|workload| {
            let name = &*workload.spec.service_account;
            *key.name == *if name.is_empty() { "default" } else { name }
        })
    };
    if named.is_empty() || !is_used() {
        return None;
    }
    let change = json!({"imagePullSecrets": null});
    Some(
        cx.finding(
            "image-pull-secret-per-pod",
            Severity::Medium,
            "ServiceAccount",
            &account.meta,
        )
        .with_evidence("imagePullSecrets", named.join(", "))
        .with_patch(manifest(
            "ServiceAccount",
            "v1",
            &key.namespace,
            &key.name,
            change,
        )),
    )
}
