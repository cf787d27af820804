//! The rebind of a PV that is being deleted. A deletion cannot be cancelled, so the PV is let go and
//! created again.
//!
//! Once its `claimRef` has no UID, the PV is no longer Bound, and its controllers remove their own
//! finalizers. The old PVC still holds the name meanwhile, so nothing is provisioned in its place.

use super::{
    Obstacle, Rebind,
    removal::{DELETION_TIMEOUT, remove, uid},
    trail::{Halt, Trail},
};
use crate::{
    domain::json::texts,
    gate::{
        exec::{kube::session::Session, wait::Progress},
        keep::{keep_volume, manifest_of},
    },
    insight::volumes::terminating::holders,
    inventory::Inventory,
};

/// The start of the finalizer that a CSI attacher removes only when no pod has the volume any more.
const ATTACHED: &str = "external-attacher/";

impl Rebind {
    /// Whether its PV is being deleted.
    pub(super) fn lets_pv_go(&self) -> bool {
        self.volume.meta.deleting.is_some() && self.saved.is_none()
    }

    fn is_attached(&self) -> bool {
        let mut finalizers = self.volume.meta.finalizers.iter();
        finalizers.any(|name| name.starts_with(ATTACHED))
    }

    /// Waits until its PV is gone. Returns the rebind that creates it again.
    pub(super) async fn let_pv_go(
        &self,
        session: &Session<'_>,
        trail: &mut Trail,
    ) -> Result<Self, Halt> {
        let name = self.pv();
        let path = self.pv_path();
        let present = self.read_pv(session).await?;
        // from here on, an interrupted rebind goes on from the journal
        let state = format!("the journal has the manifest of PV {name}");
        let kept = trail.step(state, keep_volume(session, &present)).await?;
        let release = session.repeat_on_conflict(|| self.patch_reservation(session, None));
        trail
            .step(format!("PV {name} is no longer Bound"), release)
            .await?;
        if self.is_attached() {
            let occupants = Vec::from_iter(self.holder.iter().chain(&self.to.replaced));
            remove(session, &occupants, trail).await?;
        }
        let read = || async {
            Ok(match session.get(&path).await? {
                Some(pv) if uid(&pv) == uid(&kept) => {
                    let finalizers = texts(&pv["metadata"]["finalizers"]).join(", ");
                    Progress::Running(format!("is Terminating, and waits for {finalizers}"))
                }
                _ => Progress::Done("is gone".into()),
            })
        };
        session
            .wait_for(&format!("PV {name}"), DELETION_TIMEOUT, read)
            .await?;
        let mut manifest = manifest_of(&kept);
        manifest["apiVersion"] = "v1".into();
        manifest["kind"] = "PersistentVolume".into();
        Ok(Self {
            saved: Some(manifest),
            ..self.clone()
        })
    }
}

/// Refuses a PV that cannot go, because a pod that the rebind does not stop has it attached.
pub(super) fn check(inventory: &Inventory, rebind: &Rebind) -> Result<(), Obstacle> {
    let to = &rebind.to;
    let staying = to
        .present
        .as_ref()
        .filter(|pvc| !to.replaces_pvc() && pvc.volume == rebind.pv());
    match staying.and_then(|pvc| holders(inventory, pvc).next()) {
        Some(pod) if rebind.lets_pv_go() && rebind.is_attached() => Err(format!(
            "it is being deleted, and cannot go while it is attached for pod {}: scale its workload to 0 first",
            pod.meta.name()
        )
        .into()),
        _ => Ok(()),
    }
}
