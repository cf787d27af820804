//! Validates a manifest against the whole type of its kind, without a server.

mod walker;

use k8s_openapi::{
    Resource,
    api::{
        admissionregistration::v1 as admission, apps::v1 as apps, autoscaling, batch::v1 as batch,
        core::v1 as core, discovery::v1 as discovery, networking::v1 as networking,
        node::v1 as node, policy::v1 as policy, rbac::v1 as rbac, scheduling::v1 as scheduling,
        storage::v1 as storage,
    },
    apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
    kube_aggregator::pkg::apis::apiregistration::v1::APIService,
};
use serde::de::DeserializeOwned;
use serde_json::Value;

pub(crate) use self::walker::{Mismatch, Problem};
use crate::domain::{
    declared::manifest::{group, kind},
    edit::FieldPath,
    json::text,
};

/// A kind that every API server has, in one version that it serves.
struct BuiltIn {
    api_version: &'static str,
    group: &'static str,
    kind: &'static str,
    validate: fn(&Value, FieldPath) -> Vec<Mismatch>,
}

const fn built_in<T: Resource + DeserializeOwned>() -> BuiltIn {
    BuiltIn {
        api_version: T::API_VERSION,
        group: T::GROUP,
        kind: T::KIND,
        validate: walker::mismatches::<T>,
    }
}

/// Of the groups without a dot, these are all the kinds that a repository can have.
const BUILT_IN: [BuiltIn; 41] = [
    built_in::<core::ConfigMap>(),
    built_in::<core::Endpoints>(),
    built_in::<core::LimitRange>(),
    built_in::<core::Namespace>(),
    built_in::<core::Node>(),
    built_in::<core::PersistentVolume>(),
    built_in::<core::PersistentVolumeClaim>(),
    built_in::<core::Pod>(),
    built_in::<core::PodTemplate>(),
    built_in::<core::ReplicationController>(),
    built_in::<core::ResourceQuota>(),
    built_in::<core::Secret>(),
    built_in::<core::Service>(),
    built_in::<core::ServiceAccount>(),
    built_in::<apps::DaemonSet>(),
    built_in::<apps::Deployment>(),
    built_in::<apps::ReplicaSet>(),
    built_in::<apps::StatefulSet>(),
    built_in::<autoscaling::v1::HorizontalPodAutoscaler>(),
    built_in::<autoscaling::v2::HorizontalPodAutoscaler>(),
    built_in::<batch::CronJob>(),
    built_in::<batch::Job>(),
    built_in::<policy::PodDisruptionBudget>(),
    built_in::<admission::MutatingWebhookConfiguration>(),
    built_in::<admission::ValidatingAdmissionPolicy>(),
    built_in::<admission::ValidatingAdmissionPolicyBinding>(),
    built_in::<admission::ValidatingWebhookConfiguration>(),
    built_in::<discovery::EndpointSlice>(),
    built_in::<networking::Ingress>(),
    built_in::<networking::IngressClass>(),
    built_in::<networking::NetworkPolicy>(),
    built_in::<node::RuntimeClass>(),
    built_in::<rbac::ClusterRole>(),
    built_in::<rbac::ClusterRoleBinding>(),
    built_in::<rbac::Role>(),
    built_in::<rbac::RoleBinding>(),
    built_in::<scheduling::PriorityClass>(),
    built_in::<storage::CSIDriver>(),
    built_in::<storage::StorageClass>(),
    built_in::<APIService>(),
    built_in::<CustomResourceDefinition>(),
];

fn type_of(manifest: &Value) -> Option<&'static BuiltIn> {
    let is_it =
        |one: &&BuiltIn| manifest["apiVersion"] == one.api_version && one.kind == kind(manifest);
    BUILT_IN.iter().find(is_it)
}

/// Whether more than the metadata of a manifest is validated here.
pub(crate) fn has_type(manifest: &Value) -> bool {
    type_of(manifest).is_some()
}

/// Returns the fields that do not fit the type of a built-in kind, or the metadata of any other.
pub(crate) fn mismatches(manifest: &Value) -> Vec<Mismatch> {
    match type_of(manifest) {
        Some(built_in) => (built_in.validate)(manifest, FieldPath::default()),
        None if manifest["metadata"].is_null() => Vec::new(),
        None => {
            walker::mismatches::<ObjectMeta>(&manifest["metadata"], FieldPath::of(&["metadata"]))
        }
    }
}

/// Why no API server serves the `apiVersion` and the kind of a manifest.
pub(crate) enum Unserved {
    /// Its kind has this `apiVersion`.
    Version(&'static str),
    /// Its group has no such kind, and no CRD can add one to a group without a dot.
    Kind,
}

pub(crate) fn unserved(manifest: &Value) -> Option<Unserved> {
    let own = group(manifest);
    let is_closed = !own.contains('.') && kind(manifest) != "Event";
    let mut namesakes = BUILT_IN.iter().filter(|one| one.kind == kind(manifest));
    match namesakes.next_back() {
        _ if has_type(manifest) || text(&manifest["apiVersion"]).is_empty() => None,
        Some(meant) if is_closed || meant.group == own => {
            Some(Unserved::Version(meant.api_version))
        }
        _ => is_closed.then_some(Unserved::Kind),
    }
}

/// Whether a version has the form `v1`, `v1alpha1` or `v1beta1`, as nearly all have.
pub(crate) fn is_usual_version(api_version: &str) -> bool {
    let version = api_version.rsplit('/').next().unwrap_or_default();
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    version.strip_prefix('v').is_some_and(|rest| {
        let stage = rest.split_once("alpha").or_else(|| rest.split_once("beta"));
        stage.map_or(is_number(rest), |(major, minor)| {
            is_number(major) && is_number(minor)
        })
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn found(manifest: &Value) -> Vec<String> {
        let all = mismatches(manifest).into_iter();
        all.map(|one| format!("{} {}", one.field, one.problem))
            .collect()
    }

    #[test]
    fn every_field_of_a_built_in_kind_is_compared_with_its_type() {
        let container = json!({
            "name": "app", "args": ["--port", 80], "ports": [{"containerPort": "80"}], "env": null,
            "resources": {"limits": {"cpu": 0.5, "memory": "1GB"}},
            "livenessProbe": {"tcpSocket": {"port": "web"}, "httpGet": {"port": true}},
        });
        let spec = json!({"containers": [container], "securityContext": {"initContainers": []}, "hostPID": "true"});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"creationTimestamp": null}, "spec": spec, "status": 1});
        assert_eq!(
            found(&pod),
            [
                "spec.containers[0].args[1] is a number, but must be a string",
                "spec.containers[0].ports[0].containerPort is a string, but must be an integer",
                "spec.containers[0].resources.limits.memory must be a quantity, such as 500m or 2Gi",
                "spec.containers[0].livenessProbe.httpGet.port is a boolean, but must be a string or an integer",
                "spec.securityContext.initContainers is not in the schema",
                "spec.hostPID is a string, but must be a boolean",
            ]
        );
    }

    #[test]
    fn a_value_of_a_secret_is_never_quoted() {
        let secret = |value| json!({"apiVersion": "v1", "kind": "Secret", "data": {"key": value}});
        assert_eq!(
            found(&secret("hunter2!")),
            ["data.key must be a base64-encoded string"]
        );
        assert!(found(&secret("aHVu\ndGVyMg==\n")).is_empty());
    }

    #[test]
    fn only_the_metadata_of_another_kind_is_known() {
        let widget = json!({"apiVersion": "toys.example/v1", "kind": "Service", "metadata": {"labels": {"a": 1}}, "spec": 1});
        assert_eq!(
            found(&widget),
            ["metadata.labels.a is a number, but must be a string"]
        );
        assert!(unserved(&widget).is_none());
    }

    #[test]
    fn a_version_or_a_kind_that_no_server_has_is_found() {
        let of = |version, kind| unserved(&json!({"apiVersion": version, "kind": kind}));
        for version in ["apps/v11", "v1", "extensions/v1beta1"] {
            assert!(matches!(
                of(version, "Deployment"),
                Some(Unserved::Version("apps/v1"))
            ));
        }
        assert!(matches!(of("v1", "Route"), Some(Unserved::Kind)));
        assert!(of("autoscaling/v1", "HorizontalPodAutoscaler").is_none());
        assert!(is_usual_version("a.example/v2beta1") && !is_usual_version("a.example/v1alpha"));
    }
}
