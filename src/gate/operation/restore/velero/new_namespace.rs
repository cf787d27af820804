//! The namespace into which Velero restores beside the original. Velero itself would copy Argo CD's
//! tracking to it, and its resource modifiers do not apply to namespaces.

use serde_json::{Map, Value, json};

use super::{Part, modifiers};
use crate::{
    domain::{
        Key,
        json::{name, text_at},
    },
    gate::{
        exec::kube::session::{RequestError, Session},
        keep::{KeepError, forget, give_up_patch, keep_volume, target_of, volume_path},
        operation::{
            rebind::{NAMESPACES, NamespacePlan, Tracking},
            requests::{bound_pv, core},
        },
    },
    insight::volumes::keeping::{KEEP, RETAIN},
};

#[derive(Debug)]
pub(super) struct NewNamespace {
    namespace: Value,
    /// The ConfigMap with the resource modifiers, in Velero's namespace.
    pub modifiers: Key,
    rules: Vec<Value>,
    tracking: Tracking,
    /// The labels of the PVCs and pods in the original namespace.
    labels: Vec<(String, String)>,
}

impl NewNamespace {
    /// It admits the same pods as the original.
    pub(super) fn plan(part: &Part<'_>, name: &str, rules: Vec<Value>) -> Self {
        let inputs = part.request.inputs;
        let original = inputs.inventory.namespaces.find("", &part.namespace);
        let labels = original
            .iter()
            .flat_map(|namespace| namespace.meta.labels.iter());
        let labels: Map<String, Value> = labels
            .filter(|(key, _)| {
                key.starts_with("pod-security.kubernetes.io/")
                    || key.starts_with("security.openshift.io/")
            })
            .map(|(key, value)| (key.to_string(), Value::from(&**value)))
            .collect();
        let ranges = NamespacePlan::of(inputs, &part.namespace, None).ranges;
        let metadata = json!({"name": name, "labels": labels, "annotations": ranges});
        let inventory = inputs.inventory;
        let time = inputs.now.strftime("%Y%m%d-%H%M%S");
        let pvcs = inventory.claims.in_namespace(&part.namespace);
        let pods = inventory.pods.in_namespace(&part.namespace);
        let originals = pvcs.map(|pvc| &pvc.meta).chain(pods.map(|pod| &pod.meta));
        Self {
            namespace: json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}),
            modifiers: Key::new(
                part.request.copy.meta.namespace(),
                &format!("{name}-{time}"),
            ),
            rules,
            tracking: Tracking::of(inventory),
            labels: originals
                .flat_map(|meta| meta.labels.iter())
                .map(|(key, value)| (key.to_string(), value.to_string()))
                .collect(),
        }
    }

    /// Creates both objects, and returns the namespace. The ConfigMap is deleted with it.
    pub(super) async fn create(&self, session: &Session<'_>) -> Result<Value, RequestError> {
        let marks = self.tracking.labels(session, &self.labels).await;
        let mut rules = self.rules.clone();
        rules.push(modifiers::without_tracking(marks));
        let rules = json!({"version": "v1", "resourceModifierRules": rules});
        let created = session.create(NAMESPACES, self.namespace.clone()).await?;
        let owner = json!({"apiVersion": "v1", "kind": "Namespace", "name": name(&created), "uid": created["metadata"]["uid"]});
        let key = &self.modifiers;
        let metadata =
            json!({"namespace": key.namespace, "name": key.name, "ownerReferences": [owner]});
        let modifiers = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"rules": rules.to_string()}});
        session
            .create(&core(&key.namespace, "configmaps"), modifiers)
            .await?;
        Ok(created)
    }
}

/// The reason why a temporary namespace is left.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotRemoved {
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error(transparent)]
    Keep(#[from] KeepError),
}

/// Deletes a namespace that was created for a restore, with the volumes that were provisioned for its
/// remaining PVCs. Those may have Retain, from their originals or from a console. Any other volume is kept.
pub(super) async fn remove(session: &Session<'_>, namespace: &Value) -> Result<(), NotRemoved> {
    let pvcs = core(name(namespace), "persistentvolumeclaims");
    for pvc in session.list(&pvcs).await? {
        let Some(pv) = bound_pv(session, &pvc).await? else {
            continue;
        };
        if name(&pv).ends_with(text_at(&pvc, "/metadata/uid")) {
            let mut patch = give_up_patch(name(&pv));
            // so that the guard lets it go, and no console keeps it again
            patch["metadata"]["annotations"][KEEP] = "false".into();
            session.patch(&volume_path(name(&pv)), patch).await?;
            forget(session, &target_of(&pv)).map_err(KeepError::from)?;
        } else if pv["spec"]["persistentVolumeReclaimPolicy"] != RETAIN {
            keep_volume(session, &pv).await?;
        }
    }
    let path = format!("{NAMESPACES}/{}", name(namespace));
    let uid = text_at(namespace, "/metadata/uid");
    session.delete(&path, uid).await?;
    Ok(())
}
