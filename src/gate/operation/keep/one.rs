//! `volume.retain`: keeps one volume, such as that of a PVC which is already Terminating.

use std::sync::Arc;

use futures::future::BoxFuture;

use crate::{
    domain::{Claim, Key, Kind, Object, ObjectRef, Volume},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier,
        exec::kube::session::Session,
        keep::{KeepError, after_failed_patch, keep_volume},
        model::{
            outcome::{WaitResult, not_sent},
            stakes::Stakes,
        },
        operation::{
            guided::Guided,
            requests::{Shown, find, retain_command},
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step},
        },
    },
    insight::volumes::{
        keeping::{bound_pvc, is_kept, managing_app},
        terminating::is_being_deleted,
    },
    inventory::Inventory,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "volume.retain",
        title: "keep the volume of {}",
        tier: Tier::Nudge,
        kinds: &["PersistentVolumeClaim", "PersistentVolume"],
        stakes: Stakes::deletes_nothing("free the volume once its PVC is gone"),
        drift: Drift::None,
    },
    label: "keep this volume",
    is_listed: |inventory, object| bound(inventory, object).is_ok(),
    ways: |inputs, object| vec![step(inputs, object)],
};

/// Returns a PV that is not kept and its PVC, given either.
fn bound<'a>(
    inventory: &'a Inventory,
    object: &ObjectRef,
) -> Result<(Arc<Volume>, &'a Claim), String> {
    let pv = match find(inventory, object)? {
        Object::Claim(pvc) if !pvc.volume.is_empty() => {
            find(inventory, &Kind::Volume.at(&Key::new("", &pvc.volume)))?
        }
        other => other,
    };
    match pv {
        Object::Volume(pv) if is_kept(&pv) => Err(format!("PV {} is already kept", pv.meta.name())),
        Object::Volume(pv) => {
            let pvc = bound_pvc(inventory, &pv).ok_or("it has no PVC")?;
            Ok((pv, pvc))
        }
        _ => Err("it has no volume".into()),
    }
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    use ImpactLevel::{Caution, Plain};
    let (pv, pvc) = bound(inputs.inventory, object)?;
    let text = format!(
        "the data of PVC {} will outlive it. No pod restarts",
        pvc.meta.key
    );
    let several = "no pod restarts, and the data of these PVCs will outlive them";
    let mut impact = vec![ImpactLine::new(Plain, text).listed(several, &pvc.meta.key)];
    if is_being_deleted(inputs.inventory, pvc) {
        let text = "the deletion goes on, and cannot be cancelled: bring the PVC back next";
        impact.push(ImpactLine::new(Plain, text));
    }
    if pv.meta.deleting.is_none()
        && let Some(app) = managing_app(&pv.meta)
    {
        let text = format!(
            "Argo CD app {app} manages PV {}, and may set its policy back: set Retain in Git too",
            pv.meta.name()
        );
        impact.push(ImpactLine::new(Caution, text));
    }
    Ok(Step {
        way: "reclaim policy Retain".into(),
        target: Shown::of(Kind::Claim, &pvc.meta).target,
        command: retain_command(inputs.tool(), pv.meta.name()),
        impact,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(Retain(Shown::of(Kind::Volume, &pv.meta)))),
    })
}

#[derive(Debug)]
struct Retain(Shown);

impl Procedure for Retain {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            keep_volume(session, &self.0.check(session).await?).await?;
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let pv = self.0.check(session).await.map_err(not_sent)?;
            let name = &self.0.target.object.key.name;
            match keep_volume(session, &pv).await {
                Ok(kept) if kept["status"]["phase"] == "Bound" => Ok(format!("PV {name} is kept")),
                Ok(_) => Err(WaitResult::Unknown(format!(
                    "PV {name} has Retain now, but its PVC was already gone: its data may be deleted"
                ))),
                Err(KeepError::Patch { source, .. }) => {
                    Err(after_failed_patch(session, name, source).await)
                }
                Err(err) => Err(err.into()),
            }
        })
    }
}
