//! Recognizes objects that the platform or its controllers create without an owner reference.

use super::{context::PolicyContext, secret_patterns::has_word};
use crate::{
    domain::{Kind, Meta, Object},
    insight::graph::Graph,
};

/// Kinds that are records or one-off requests rather than desired state.
const TRANSIENT_KINDS: &str = "Event Endpoints EndpointSlice CSIStorageCapacity ControllerRevision Lease PodMetrics \
    CertificateRequest VirtualMachineInstanceMigration Backup Restore DeleteBackupRequest \
    BackupRepository PodVolumeBackup DataUpload PipelineRun TaskRun";
/// ServiceAccounts that OpenShift and Kubernetes create in every namespace.
const ACCOUNTS: [&str; 3] = ["default", "builder", "deployer"];
const CONFIG_MAPS: [&str; 2] = ["kube-root-ca.crt", "openshift-service-ca.crt"];

/// Whether an object without an owner was created by the platform, or by a controller on behalf of
/// another object.
pub(super) fn is_created_by_platform(cx: &PolicyContext<'_>, object: &Object) -> bool {
    let meta = object.meta();
    let namespace = &*meta.key.namespace;
    let name = &*meta.key.name;
    if has_word(TRANSIENT_KINDS, object.kind()) || meta.runs_vm() {
        return true;
    }
    match object {
        Object::ConfigMap(_) => CONFIG_MAPS.contains(&name),
        Object::Secret(_) => is_generated_secret(cx, meta),
        Object::Claim(_) => cx
            .inventory
            .stateful_sets
            .in_namespace(namespace)
            .any(|set| {
                set.claim_templates.iter().any(|(template, _)| {
                    is_numbered(name, &format!("{template}-{}", set.meta.key.name))
                })
            }),
        Object::Service(_) => namespace == "default" && ["kubernetes", "openshift"].contains(&name),
        // the root of an app of apps cannot be managed by another Application
        Object::App(app) => app
            .resources
            .iter()
            .any(|resource| &*resource.kind == "Application"),
        Object::Custom(custom) => match &*custom.kind {
            "ServiceAccount" => ACCOUNTS.contains(&name),
            "RoleBinding" => name.starts_with("system:"),
            _ => false,
        },
        _ => false,
    }
}

/// Whether a name is that of a StatefulSet's PVC: `stem`, a dash and an ordinal.
fn is_numbered(name: &str, stem: &str) -> bool {
    name.strip_prefix(stem)
        .and_then(|rest| rest.strip_prefix('-'))
        .is_some_and(|number| !number.is_empty() && number.chars().all(|c| c.is_ascii_digit()))
}

fn is_generated_secret(cx: &PolicyContext<'_>, meta: &Meta) -> bool {
    let kind = secret_type(cx, meta);
    let generated_types = [
        "kubernetes.io/dockercfg",
        "kubernetes.io/service-account-token",
        "helm.sh/release.v1",
        // not `Opaque`, but the exact type is unknown
        "",
    ];
    generated_types.contains(&kind)
        || meta.key.name.contains("-dockercfg-")
        || is_cert_manager_secret(cx, meta)
        || is_external_secret_target(cx, meta)
}

/// Returns the type of a Secret, `Opaque` by default. Empty if it is not `Opaque` and the exact
/// type is unknown.
pub(super) fn secret_type<'a>(cx: &'a PolicyContext<'_>, meta: &Meta) -> &'a str {
    let recorded = cx
        .inventory
        .secrets
        .get(&meta.key)
        .map(|secret| &*secret.kind);
    match recorded.filter(|kind| !kind.is_empty()) {
        Some(kind) => kind,
        None if cx
            .extras
            .opaque
            .as_ref()
            .is_some_and(|all| !all.contains(&meta.key)) =>
        {
            ""
        }
        None => "Opaque",
    }
}

/// Whether cert-manager created a Secret, for a certificate or for an issuer's ACME account.
pub(super) fn is_cert_manager_secret(cx: &PolicyContext<'_>, meta: &Meta) -> bool {
    let metadata = meta.labels.iter().chain(meta.annotations.iter());
    metadata
        .into_iter()
        .any(|(key, _)| key.contains("cert-manager.io/"))
        || ["Issuer", "ClusterIssuer"].iter().any(|kind| {
            let issuers = cx
                .inventory
                .custom(kind)
                .into_iter()
                .flat_map(|table| table.iter());
            let mut accounts =
                issuers.filter_map(|issuer| issuer.text("spec.acme.privateKeySecretRef.name"));
            accounts.any(|name| *name == *meta.key.name)
        })
}

/// Whether a Secret is the target of an ExternalSecret, which may not own it.
pub(super) fn is_external_secret_target(cx: &PolicyContext<'_>, meta: &Meta) -> bool {
    let writers = Graph::new(cx.inventory).writers_of(&meta.key);
    writers
        .iter()
        .any(|writer| writer.kind == Kind::ExternalSecret.as_str())
}
