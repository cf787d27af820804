//! The objects that refer to a deleted object by name, and stop working without it.

use serde_json::Value;

use super::{context::ImpactContext, format::names};
use crate::{
    domain::{
        Custom, EnvFrom, EnvValue, Freshness, Key, Kind, Object, PodSpec, ProjectedSource, Text,
        VolumeSource, WorkloadKind, counted,
    },
    redbutton::{ImpactLevel, ImpactLine, Plan},
};

const SERVICE_ACCOUNT: &str = "ServiceAccount";

/// How a pod depends on an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    Optional,
    ImagePull,
    Required,
}

/// Adds what refers to an object.
pub(super) fn of(plan: &mut Plan, cx: &ImpactContext<'_>, object: &Object) {
    let key = &object.meta().key;
    match (object.kind(), object) {
        (kind @ ("ConfigMap" | "Secret" | SERVICE_ACCOUNT), _) => {
            of_pods(plan, cx, kind, key);
            if kind == "Secret" {
                of_tls(plan, cx, key);
            }
            let text = "not checked: programs and custom resources that use it through the API";
            plan.add_impact(ImpactLevel::Unknown, text);
        }
        ("Service", _) => of_service(plan, cx, key),
        ("StorageClass", _) => of_class(plan, cx, &key.name),
        ("RoleBinding" | "ClusterRoleBinding", Object::Custom(binding)) => of_binding(plan, binding),
        ("Role" | "ClusterRole", _) => {
            let text = "everyone who is bound to it loses its permissions";
            plan.add_impact(ImpactLevel::Caution, text);
            plan.add_impact(ImpactLevel::Unknown, "not checked: its bindings");
        }
        ("VolumeSnapshot" | "VolumeSnapshotContent", _) => plan.add_impact(
            ImpactLevel::Loss,
            "with the deletion policy Delete, the snapshot in the storage is deleted too",
        ),
        (_, Object::Custom(_)) => plan.add_impact(
            ImpactLevel::Unknown,
            "not checked: objects that refer to it, and owned objects of kinds that are not watched",
        ),
        _ => {}
    }
}

/// Adds the pods and the pod templates that use a ConfigMap, a Secret or a ServiceAccount.
fn of_pods(plan: &mut Plan, cx: &ImpactContext<'_>, kind: &str, key: &Key) {
    let inventory = cx.inventory;
    let pods = inventory.pods.in_namespace(&key.namespace);
    let pods: Vec<(Need, String)> = pods
        .filter(|pod| !pod.is_finished())
        .filter_map(|pod| {
            Some((
                need(&pod.spec, kind, &key.name)?,
                pod.meta.name().to_string(),
            ))
        })
        .collect();
    for wanted in [Need::Required, Need::ImagePull, Need::Optional] {
        let users = pods.iter().filter(|(need, _)| *need == wanted);
        let users: Vec<String> = users.map(|(_, name)| name.clone()).collect();
        if users.is_empty() {
            continue;
        }
        let (level, consequence) = match wanted {
            Need::Required if kind == SERVICE_ACCOUNT => {
                (ImpactLevel::Loss, "API tokens stop working")
            }
            Need::Required => (
                ImpactLevel::Loss,
                "containers keep running, but may not start again",
            ),
            Need::ImagePull => (ImpactLevel::Caution, "image pulls that need it fail"),
            Need::Optional => (
                ImpactLevel::Caution,
                "it is optional, so containers start without it",
            ),
        };
        let text = format!(
            "in use by {} ({}): {consequence}",
            counted(users.len(), "pod"),
            names(&users)
        );
        let plural = format!("are in use by pods: {consequence}");
        plan.impact
            .push(ImpactLine::new(level, text).with_plural(plural));
    }
    let are_pods_read = match inventory.freshness(Kind::Pod) {
        Freshness::Partial(namespaces, _) => namespaces.contains(&key.namespace),
        freshness => freshness.is_complete(),
    };
    if !are_pods_read {
        let text = "not checked: which pods use it, because pods were not read";
        plan.add_impact(ImpactLevel::Unknown, text);
    } else if pods.is_empty() {
        plan.add_impact(ImpactLevel::Plain, "no pod uses it");
    }
    if kind == SERVICE_ACCOUNT && &*key.name == "default" {
        let text = "Kubernetes recreates the default ServiceAccount, without its settings";
        return plan.add_impact(ImpactLevel::Plain, text);
    }
    of_templates(plan, cx, kind, key);
}

fn of_templates(plan: &mut Plan, cx: &ImpactContext<'_>, kind: &str, key: &Key) {
    let requires = |spec: &PodSpec| need(spec, kind, &key.name) == Some(Need::Required);
    let kinds = [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ];
    let workloads = kinds
        .into_iter()
        .flat_map(|kind| cx.inventory.workloads(kind).in_namespace(&key.namespace))
        .filter(|workload| requires(&workload.template))
        .map(|workload| workload.reference());
    let jobs = cx.inventory.cron_jobs.in_namespace(&key.namespace);
    let jobs = jobs
        .filter(|job| requires(&job.template))
        .map(|job| Kind::CronJob.at(&job.meta.key));
    let users: Vec<String> = workloads.chain(jobs).map(|user| user.short()).collect();
    add_users(plan, "new pods cannot start for", &users);
}

/// Returns the strongest dependency of a pod spec on the object of this kind and name.
fn need(spec: &PodSpec, kind: &str, name: &str) -> Option<Need> {
    if kind == SERVICE_ACCOUNT {
        let account = Some(&*spec.service_account).filter(|account| !account.is_empty());
        return (account.unwrap_or("default") == name).then_some(Need::Required);
    }
    let mut strongest = None;
    let mut refer = |to: Kind, referred: &Text, optional: bool| {
        if to.as_str() == kind && **referred == *name {
            strongest = strongest.max(Some(if optional {
                Need::Optional
            } else {
                Need::Required
            }));
        }
    };
    for volume in spec.volumes.iter() {
        match &volume.source {
            VolumeSource::Secret(from) => refer(Kind::Secret, &from.name, from.optional),
            VolumeSource::ConfigMap(from) => refer(Kind::ConfigMap, &from.name, from.optional),
            VolumeSource::Csi(_, Some(secret)) => refer(Kind::Secret, secret, false),
            VolumeSource::Projected(sources) => sources.iter().for_each(|source| match source {
                ProjectedSource::Secret(from) => refer(Kind::Secret, &from.name, from.optional),
                ProjectedSource::ConfigMap(from) => {
                    refer(Kind::ConfigMap, &from.name, from.optional)
                }
            }),
            _ => {}
        }
    }
    for container in spec.all_containers() {
        for variable in container.env.iter() {
            match &variable.value {
                EnvValue::Secret(from, _, optional) => refer(Kind::Secret, from, *optional),
                EnvValue::ConfigMap(from, _, optional) => refer(Kind::ConfigMap, from, *optional),
                _ => {}
            }
        }
        for source in container.env_from.iter() {
            match source {
                EnvFrom::Secret(from, optional) => refer(Kind::Secret, from, *optional),
                EnvFrom::ConfigMap(from, optional) => refer(Kind::ConfigMap, from, *optional),
            }
        }
    }
    let pulls =
        kind == Kind::Secret.as_str() && spec.pull_secrets.iter().any(|secret| **secret == *name);
    strongest.max(pulls.then_some(Need::ImagePull))
}

fn of_tls(plan: &mut Plan, cx: &ImpactContext<'_>, secret: &Key) {
    let ingresses = cx.inventory.ingresses.in_namespace(&secret.namespace);
    let users: Vec<String> = ingresses
        .filter(|ingress| ingress.tls.iter().any(|(_, name)| *name == secret.name))
        .map(|ingress| Kind::Ingress.at(&ingress.meta.key).short())
        .collect();
    add_users(plan, "the TLS certificate is lost for", &users);
}

fn of_service(plan: &mut Plan, cx: &ImpactContext<'_>, service: &Key) {
    let text = "its DNS name and cluster IP stop working; its pods keep running";
    plan.add_impact(ImpactLevel::Loss, text);
    let ingresses = cx.inventory.ingresses.in_namespace(&service.namespace);
    let ingresses = ingresses
        .filter(|ingress| {
            ingress
                .rules
                .iter()
                .any(|(_, _, name, _)| *name == service.name)
        })
        .map(|ingress| Kind::Ingress.at(&ingress.meta.key));
    let routes = cx.inventory.custom(Kind::Route.as_str()).into_iter();
    let routes = routes
        .flat_map(|routes| routes.in_namespace(&service.namespace))
        .filter(|route| route.text("spec.to.name") == Some(&*service.name))
        .map(|route| route.reference());
    let users: Vec<String> = ingresses.chain(routes).map(|user| user.short()).collect();
    add_users(plan, "the backend is lost for", &users);
}

fn of_class(plan: &mut Plan, cx: &ImpactContext<'_>, class: &Text) {
    if !cx.require_kind(plan, Kind::Claim, "PVCs") {
        return;
    }
    let pvcs = cx.inventory.claims.iter();
    let count = pvcs.filter(|pvc| pvc.class_name() == Some(class)).count();
    let text = format!(
        "in use by {}: bound PVCs keep their data but cannot be expanded, and new ones are not provisioned",
        counted(count, "PVC")
    );
    plan.add_impact(ImpactLevel::Caution, text);
}

fn of_binding(plan: &mut Plan, binding: &Custom) {
    let describe = |subject: &Value| {
        Some(format!(
            "{} {}",
            subject["kind"].as_str()?,
            subject["name"].as_str()?
        ))
    };
    let subjects: Vec<String> = binding
        .list("subjects")
        .iter()
        .filter_map(describe)
        .collect();
    let role = binding.at("roleRef").and_then(describe);
    let role = role.unwrap_or_else(|| "its role".into());
    add_users(plan, &format!("this grant of {role} ends for"), &subjects);
}

fn add_users(plan: &mut Plan, consequence: &str, users: &[String]) {
    if !users.is_empty() {
        plan.add_impact(ImpactLevel::Loss, format!("{consequence} {}", names(users)));
    }
}
