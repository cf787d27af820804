//! The live object whose source is wanted.

use serde_json::Value;

use crate::{
    domain::{
        ObjectRef,
        json::{items, name, text},
    },
    gitops::error::SourceError,
};

pub(in crate::gitops) use crate::domain::declared::manifest::{
    group, kind, namespace, without_hash,
};

/// A live object and the Application that manages it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Target<'a> {
    pub object: &'a ObjectRef,
    /// The object's manifest in the cluster.
    pub live: &'a Value,
    /// The Application that manages the object; for an Application, its parent. Without one, the
    /// checkouts are searched.
    pub application: Option<&'a Value>,
    /// The Application that manages that Application, the one that manages it in turn, and so on.
    pub parents: &'a [Value],
}

impl Target<'_> {
    /// Fails if an ApplicationSet generates the object, which then has no manifest.
    pub(in crate::gitops) fn require_not_generated(&self) -> Result<(), SourceError> {
        let mut owners = items(&self.live["metadata"]["ownerReferences"]).iter();
        match owners.find(|owner| owner["kind"] == "ApplicationSet") {
            Some(owner) => Err(SourceError::ApplicationSet {
                object: self.object.clone(),
                set: text(&owner["name"]).into(),
            }),
            None => Ok(()),
        }
    }
}

/// Recognises an object among rendered manifests.
#[derive(Clone, Debug)]
pub(in crate::gitops) struct Identity {
    pub object: ObjectRef,
    /// The API group, if the live manifest gives it.
    group: Option<String>,
    /// Whether a manifest without a namespace can end up in the object's namespace.
    in_default_namespace: bool,
}

impl Identity {
    pub(in crate::gitops) fn of(target: &Target<'_>) -> Self {
        let namespace = &*target.object.key.namespace;
        let destination = target.application;
        let destination = destination.map(|app| text(&app["spec"]["destination"]["namespace"]));
        Self {
            object: target.object.clone(),
            group: target
                .live
                .get("apiVersion")
                .map(|_| group(target.live).into()),
            in_default_namespace: destination
                .is_none_or(|destination| destination.is_empty() || destination == namespace),
        }
    }

    /// Recognises the object that has this manifest.
    pub(in crate::gitops) fn of_manifest(manifest: &Value) -> Self {
        Self {
            object: reference(manifest),
            group: Some(group(manifest).into()),
            in_default_namespace: false,
        }
    }

    pub(in crate::gitops) fn matches(&self, manifest: &Value) -> bool {
        let wanted = &*self.object.key.namespace;
        let in_namespace = match namespace(manifest) {
            "" => self.in_default_namespace,
            namespace => namespace == wanted,
        };
        let own_name = &*self.object.key.name;
        // Reading the files gives a generated object no hash.
        let plain_name = if matches!(kind(manifest), "ConfigMap" | "Secret") {
            without_hash(own_name)
        } else {
            None
        };
        self.object.kind.split('.').next() == Some(kind(manifest))
            && [Some(own_name), plain_name].contains(&Some(name(manifest)))
            && self.group.as_ref().is_none_or(|own| own == group(manifest))
            && (wanted.is_empty() || in_namespace)
    }
}

pub(in crate::gitops) fn reference(manifest: &Value) -> ObjectRef {
    ObjectRef::new(kind(manifest), namespace(manifest), name(manifest))
}
