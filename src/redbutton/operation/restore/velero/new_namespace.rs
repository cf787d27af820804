//! The namespace into which Velero restores beside the original. Velero itself would copy Argo CD's
//! tracking to it, and its resource modifiers do not apply to namespaces.

use serde_json::{Map, Value, json};

use super::{Part, modifiers};
use crate::{
    domain::json::{name, text_at},
    redbutton::{
        exec::kube::session::{RequestError, Session},
        keep::volume_path,
        operation::{
            rebind::{NAMESPACES, NamespacePlan},
            requests::core,
        },
    },
};

#[derive(Debug)]
pub(super) struct NewNamespace {
    pub namespace: Value,
    /// The ConfigMap with the resource modifiers, in Velero's namespace.
    pub modifiers: Value,
}

impl NewNamespace {
    /// It admits the same pods as the original.
    pub(super) fn plan(part: &Part<'_>, name: &str, mut rules: Vec<Value>) -> Self {
        let inputs = part.request.inputs;
        let original = inputs.inventory.namespaces.find("", &part.namespace);
        let labels = original.iter().flat_map(|it| it.meta.labels.iter());
        let labels: Map<String, Value> = labels
            .filter(|(key, _)| {
                key.starts_with("pod-security.kubernetes.io/")
                    || key.starts_with("security.openshift.io/")
            })
            .map(|(key, value)| (key.to_string(), Value::from(&**value)))
            .collect();
        let ranges = NamespacePlan::of(inputs, &part.namespace, None).ranges;
        let metadata = json!({"name": name, "labels": labels, "annotations": ranges});
        rules.push(modifiers::without_tracking());
        let rules = json!({"version": "v1", "resourceModifierRules": rules});
        let place = json!({
            "namespace": part.request.copy.meta.namespace(),
            "name": format!("{name}-{}", inputs.now.strftime("%Y%m%d-%H%M%S")),
        });
        Self {
            namespace: json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}),
            modifiers: json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": place, "data": {"rules": rules.to_string()}}),
        }
    }

    /// Creates both objects, and returns the namespace. The ConfigMap is deleted with it.
    pub(super) async fn create(&self, session: &Session<'_>) -> Result<Value, RequestError> {
        let created = session.create(NAMESPACES, self.namespace.clone()).await?;
        let mut modifiers = self.modifiers.clone();
        let owner = json!({"apiVersion": "v1", "kind": "Namespace", "name": name(&created), "uid": created["metadata"]["uid"]});
        modifiers["metadata"]["ownerReferences"] = json!([owner]);
        let collection = core(text_at(&modifiers, "/metadata/namespace"), "configmaps");
        session.create(&collection, modifiers).await?;
        Ok(created)
    }
}

/// Deletes a namespace that was created for a restore, with the volumes that were provisioned for its
/// remaining PVCs. Velero gives those the reclaim policy of their originals.
pub(super) async fn remove(session: &Session<'_>, namespace: &Value) -> Result<(), RequestError> {
    for pvc in session
        .list(&core(name(namespace), "persistentvolumeclaims"))
        .await?
    {
        let pv = text_at(&pvc, "/spec/volumeName");
        if pv.ends_with(text_at(&pvc, "/metadata/uid")) {
            let patch = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}});
            session.patch(&volume_path(pv), patch).await?;
        }
    }
    let path = format!("{NAMESPACES}/{}", name(namespace));
    session
        .delete(&path, text_at(namespace, "/metadata/uid"))
        .await
        .map(drop)
}
