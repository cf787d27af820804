//! The objects that refer to a deleted object by name, and stop working without it.

use serde_json::Value;

use super::{context::ImpactContext, format::names, ownership::EVERY_NAME};
use crate::{
    domain::{CompactSort, Custom, Freshness, Kind, Object, ObjectRef, counted},
    gate::{ImpactLevel, ImpactLine, OperationPlan},
    insight::graph::{Need, Relation, need, spec_of},
};

const SERVICE_ACCOUNT: &str = "ServiceAccount";

/// Adds what refers to an object.
pub(super) fn of(plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
    let used = &object.reference();
    match (object.kind(), object) {
        ("ConfigMap" | "Secret" | SERVICE_ACCOUNT, _) if used.key.name == EVERY_NAME => {
            let text = format!("not checked: which other {}s it deletes, and what uses them", used.kind);
            plan.add_impact(ImpactLevel::Unknown, text);
        }
        ("ConfigMap" | "Secret" | SERVICE_ACCOUNT, _) => {
            let users = users(cx, used);
            of_pods(plan, cx, used, &users);
            let ingresses = named(&users, |user| matches!(user, Object::Ingress(_)));
            add_users(plan, "the TLS certificate is lost for", &ingresses);
            let text = "not checked: programs and custom resources that use it through the API";
            plan.impact.push(ImpactLine::new(ImpactLevel::Unknown, text).with_brief("programs that read it through the API were not checked"));
        }
        ("Service", _) => { let mut remaining = users(cx, used);
remaining.retain(|user| !cx.deletion.includes(&user.reference()));
of_service(plan, &remaining); }
        ("StorageClass", _) => of_class(plan, cx, used),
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
        (_, Object::Custom(_)) => plan.impact.push(ImpactLine::new(
            ImpactLevel::Unknown,
            "not checked: objects that refer to it, and owned objects of kinds that are not watched",
        ).with_brief("not every object that it owns or that refers to it was checked")),
        _ => {}
    }
}

/// Returns the objects that mount an object or refer to it.
fn users(cx: &ImpactContext<'_>, used: &ObjectRef) -> Vec<Object> {
    let relations = [Relation::Mounts, Relation::RefersTo].into_iter();
    let mut users: Vec<_> = relations
        .flat_map(|by| cx.graph.sources(used, by))
        .collect();
    users.compact_sort();
    users.dedup();
    users
        .iter()
        .filter_map(|user| cx.inventory.object(user))
        .collect()
}

fn named(users: &[Object], is_wanted: impl Fn(&Object) -> bool) -> Vec<String> {
    let wanted = users.iter().filter(|user| is_wanted(user));
    wanted.map(|user| user.reference().short()).collect()
}

/// Adds the pods and the pod templates that use a ConfigMap, a Secret or a ServiceAccount.
fn of_pods(plan: &mut OperationPlan, cx: &ImpactContext<'_>, used: &ObjectRef, users: &[Object]) {
    let inventory = cx.inventory;
    let kind = used.kind.as_str();
    let key = &used.key;
    let pods = users.iter().filter_map(|user| match user {
        Object::Pod(pod) if !pod.is_finished() => {
            Some((need(&pod.spec, used)?, pod.meta.name().to_string()))
        }
        _ => None,
    });
    let pods: Vec<(Need, String)> = pods.collect();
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
            "it is in use by {} ({}): {consequence}",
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
    let templates = named(users, |user| {
        !matches!(user.kind(), "Pod" | "ReplicaSet" | "Job")
            && spec_of(user).and_then(|spec| need(spec, used)) == Some(Need::Required)
    });
    add_users(plan, "new pods cannot start for", &templates);
}

fn of_service(plan: &mut OperationPlan, users: &[Object]) {
    let text = "its DNS name and cluster IP stop working; its pods keep running";
    plan.add_impact(ImpactLevel::Loss, text);
    let routes = named(users, |user| {
        user.kind() == "Ingress" || user.kind().ends_with("Route")
    });
    add_users(plan, "the backend is lost for", &routes);
}

fn of_class(plan: &mut OperationPlan, cx: &ImpactContext<'_>, class: &ObjectRef) {
    if !cx.require_kind(plan, Kind::Claim, "PVCs") {
        return;
    }
    let users = cx.graph.sources(class, Relation::RefersTo).into_iter();
    let count = users
        .filter(|user| user.kind == Kind::Claim.as_str())
        .count();
    let text = format!(
        "it is in use by {}: bound PVCs keep their data but cannot be expanded, and new ones are not provisioned",
        counted(count, "PVC")
    );
    plan.add_impact(ImpactLevel::Caution, text);
}

fn of_binding(plan: &mut OperationPlan, binding: &Custom) {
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

fn add_users(plan: &mut OperationPlan, consequence: &str, users: &[String]) {
    if !users.is_empty() {
        plan.add_impact(ImpactLevel::Loss, format!("{consequence} {}", names(users)));
    }
}
