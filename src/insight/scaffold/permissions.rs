//! What the default instance of OpenShift GitOps needs before it can sync the files.

use serde_json::{Value, json};

use super::{
    NewFile, Scaffold, ScaffoldError, Site,
    template::{render_all, template},
};

/// The namespace of the default instance.
pub(super) const OPENSHIFT_GITOPS: &str = "openshift-gitops";
/// The label that makes an instance of OpenShift GitOps an admin of a namespace.
const MANAGED_BY: &str = "argocd.argoproj.io/managed-by";

/// The kinds that neither an admin of a namespace nor the instance's ClusterRole may write: kind,
/// API group, resource, and the kind of role that grants it. The wider role comes last.
#[rustfmt::skip]
const WITHHELD: [[&str; 4]; 7] = [
    ["LimitRange", "", "limitranges", "Role"],
    ["ResourceQuota", "", "resourcequotas", "Role"],
    ["APIService", "apiregistration.k8s.io", "apiservices", "ClusterRole"],
    ["CustomResourceDefinition", "apiextensions.k8s.io", "customresourcedefinitions", "ClusterRole"],
    ["MutatingWebhookConfiguration", "admissionregistration.k8s.io", "mutatingwebhookconfigurations", "ClusterRole"],
    ["PriorityClass", "scheduling.k8s.io", "priorityclasses", "ClusterRole"],
    ["ValidatingWebhookConfiguration", "admissionregistration.k8s.io", "validatingwebhookconfigurations", "ClusterRole"],
];

/// Returns the role and the binding that let the default instance write the objects, if it needs
/// them.
pub(super) fn grant(
    name: &str,
    objects: &[Value],
    notes: &mut Vec<String>,
) -> Result<Vec<NewFile>, ScaffoldError> {
    let mut needed = WITHHELD.to_vec();
    needed.retain(|[kind, ..]| objects.iter().any(|object| object["kind"] == *kind));
    let Some([.., role]) = needed.last().copied() else {
        return Ok(Vec::new());
    };
    let resources: Vec<&str> = needed.iter().map(|[_, _, resource, _]| *resource).collect();
    notes.push(format!(
        "{role} {name}-argocd lets OpenShift GitOps write {}, which by default it may not.",
        resources.join(", ")
    ));
    let rules = needed
        .iter()
        .map(|[_, group, resource, _]| json!({"group": group, "resource": resource}));
    let values = json!({"name": name, "role": role, "rules": rules.collect::<Vec<_>>()});
    let templates = [
        template!("common", "argocd-role"),
        template!("common", "argocd-rolebinding"),
    ];
    render_all(&templates, &values)
}

/// Whether the Application must give its namespace the `managed-by` label. If something else owns
/// the namespace and the label is missing, this adds a note or a step instead.
pub(super) fn labels_namespace(
    site: Site<'_>,
    namespace: &str,
    argocd_namespace: &str,
    scaffold: &mut Scaffold,
) -> bool {
    if !site.is_openshift() || namespace == argocd_namespace {
        return false;
    }
    let live = site.inventory.namespaces.find("", namespace);
    if live.is_some_and(|live| live.meta.labels.has(MANAGED_BY)) {
        return false;
    }
    let owner = site.checkout.iter().find_map(|object| {
        let metadata = match object.kind() {
            "Namespace" if object.name == namespace => &object.manifest["metadata"],
            "Application" if object.text("/spec/destination/namespace") == Some(namespace) => {
                &object.manifest["spec"]["syncPolicy"]["managedNamespaceMetadata"]
            }
            _ => return None,
        };
        (!metadata.is_null()).then_some((&object.file, metadata))
    });
    match (owner, live) {
        (None, None) => return true,
        (Some((_, metadata)), _) if metadata["labels"][MANAGED_BY].is_string() => {}
        (Some((file, _)), _) => scaffold.notes.push(format!(
            "Add the label {MANAGED_BY}: {argocd_namespace} to the namespace in {file}. Without it, a default OpenShift GitOps may not write to {namespace}."
        )),
        // Argo CD would replace the labels of a namespace that it takes over.
        (None, Some(_)) => scaffold.steps.push(format!(
            "oc label namespace {namespace} {MANAGED_BY}={argocd_namespace}"
        )),
    }
    false
}
