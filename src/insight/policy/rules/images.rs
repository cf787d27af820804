//! Rules for images and pull credentials.

use serde_json::json;

use super::super::{
    Finding, Severity,
    estate::Estate,
    load::{Load, Post},
    patch::manifest,
    software::{is_floating, is_login_of_docker_hub, is_of_docker_hub},
};
use crate::domain::{Container, Custom};

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for load in &of.loads {
        found.extend(
            load.containers()
                .filter_map(|(post, one)| floating(of, load, post, one)),
        );
        found.extend(anonymous(of, load));
        found.extend(own_pull_secret(of, load));
    }
    found.extend(
        of.custom("ServiceAccount")
            .filter_map(|account| of_account(of, account)),
    );
    found
}

fn floating(
    of: &Estate<'_>,
    load: &Load<'_>,
    post: Post,
    container: &Container,
) -> Option<Finding> {
    if container.image.is_empty() || !is_floating(&container.image) {
        return None;
    }
    // pin the digest that is running now, which is known to work
    let running = load.pods.iter().find_map(|pod| {
        let id = &pod.status_of(&container.name)?.image_id;
        let digest = &id[id.find("sha256:")?..];
        let name = container.image.trim_end_matches(":latest");
        Some(format!("{name}@{digest}"))
    });
    let finding = of
        .load_finding("image-latest-tag", Severity::Medium, load)
        .within(container)
        .saw(load.path_in(post, container, "image"), &*container.image);
    Some(match running {
        Some(image) => {
            let change = json!({"image": image});
            finding.patched(load.patch_container(post, container, change))
        }
        None => finding,
    })
}

/// Reports Docker Hub images if the global pull secret has no Docker Hub credentials.
fn anonymous(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let mut images = load
        .containers()
        .map(|(_, one)| &one.image)
        .filter(|image| is_of_docker_hub(image));
    let first = images.next()?;
    let (severity, words) = match &of.extras.logins {
        Some(logins) if logins.iter().any(|host| is_login_of_docker_hub(host)) => return None,
        Some(_) => (Severity::Medium, "has no login for Docker Hub"),
        None => (
            Severity::Low,
            "could not be read: there may be a login for Docker Hub",
        ),
    };
    let (namespace, name) = super::super::Extras::PULL_SECRET;
    Some(
        of.load_finding("image-docker-hub-unauthenticated", severity, load)
            .saw(load.path("containers[*].image"), &**first)
            .saw(format!("Secret {namespace}/{name}"), words),
    )
}

/// Whether a pull secret is one that OpenShift creates for every ServiceAccount.
fn is_own_of_platform(name: &str) -> bool {
    name.contains("-dockercfg-")
}

fn own_pull_secret(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let secrets = load.spec.pull_secrets.iter().map(|name| &**name);
    let named: Vec<&str> = secrets.filter(|name| !is_own_of_platform(name)).collect();
    if named.is_empty() {
        return None;
    }
    Some(
        of.load_finding("image-pull-secret-per-pod", Severity::Medium, load)
            .saw(load.path("imagePullSecrets"), named.join(", "))
            .patched(load.change(json!({"imagePullSecrets": null}))),
    )
}

/// Reports a ServiceAccount that a workload uses and that has its own pull secret.
fn of_account(of: &Estate<'_>, account: &Custom) -> Option<Finding> {
    let key = &account.meta.key;
    let secrets = account
        .list("imagePullSecrets")
        .iter()
        .filter_map(|one| one["name"].as_str());
    let named: Vec<&str> = secrets.filter(|name| !is_own_of_platform(name)).collect();
    let is_used = || {
        of.loads_in(&key.namespace).any(|load| {
            let name = &*load.spec.service_account;
            *key.name == *if name.is_empty() { "default" } else { name }
        })
    };
    if named.is_empty() || !is_used() {
        return None;
    }
    let change = json!({"imagePullSecrets": null});
    Some(
        of.finding(
            "image-pull-secret-per-pod",
            Severity::Medium,
            "ServiceAccount",
            &account.meta,
        )
        .saw("imagePullSecrets", named.join(", "))
        .patched(manifest(
            "ServiceAccount",
            "v1",
            &key.namespace,
            &key.name,
            change,
        )),
    )
}
