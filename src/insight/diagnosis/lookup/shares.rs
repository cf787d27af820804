//! Finds the NFS share that an error of a pod is about.

use crate::{
    domain::{Backend, ObjectRef, Pod, VolumeSource},
    insight::diagnosis::{Evidence, logs::error_text::ErrorText, lookup::mounts},
    inventory::Inventory,
};

/// An NFS share that a pod mounts.
pub(crate) struct Share {
    /// `server:/path`
    pub address: String,
    /// The PVC through which the pod mounts it.
    pub claim: Option<ObjectRef>,
}

impl Share {
    /// Returns the share with the path that the first quote names, or else the pod's only one.
    pub(crate) fn behind(inventory: &Inventory, evidence: &[Evidence]) -> Option<Self> {
        let first = evidence.first().filter(|item| item.object.kind == "Pod")?;
        let pod = inventory.pods.get(&first.object.key)?;
        let container = first
            .log
            .as_ref()
            .and_then(|log| pod.spec.container(&log.container));
        let error = ErrorText::new(&first.quote, "");
        let named = error
            .paths()
            .into_iter()
            .find_map(|path| mounts::at(pod, container?, path));
        let volumes = pod.spec.volumes.iter();
        let volumes = volumes.filter(|volume| {
            named
                .as_ref()
                .is_none_or(|at| at.mount.volume == volume.name)
        });
        let mut shares = volumes.filter_map(|volume| Self::of(inventory, pod, &volume.source));
        let only = shares.next()?;
        shares.next().is_none().then_some(only)
    }

    fn of(inventory: &Inventory, pod: &Pod, source: &VolumeSource) -> Option<Self> {
        let ((server, path), claim) = match source {
            VolumeSource::Nfs(server, path) => ((server, path), None),
            VolumeSource::Claim { name, .. } => {
                let claim = inventory.claims.find(pod.meta.namespace(), name)?;
                let export = match &inventory.volumes.find("", &claim.volume)?.backend {
                    Backend::Nfs(server, path) => (server, path),
                    Backend::Csi { attributes, .. } => {
                        attributes.get("server").zip(attributes.get("share"))?
                    }
                    _ => return None,
                };
                (export, Some(claim.reference()))
            }
            _ => return None,
        };
        let address = format!("{server}:{path}");
        Some(Self { address, claim })
    }
}
