//! `volume.unkeep`: gives the bound volumes their earlier reclaim policy, and stops keeping new ones.

use std::{path::PathBuf, sync::Arc};

use futures::future::BoxFuture;
use serde_json::json;

use super::{MAX_NAMES, choice_file, cluster_target};
use crate::{
    domain::{Claim, Key, ObjectRef, Text, Volume, counted, join_truncated},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Target, Tier,
        exec::kube::session::{RequestError, Session},
        keep::{KEPT_PVC, after_failed_patch, choice, forget, guard, volume_path},
        model::{
            outcome::WaitResult,
            stakes::{Loss, Stakes},
        },
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step, Ways},
        },
    },
    insight::volumes::{
        backup::{BackupStatus, Backups},
        guard::{Guard, holder},
        keeping::{KEPT_FROM, RETAIN, bound_pvc, is_kept, note::KEPT_USE},
    },
    inventory::KeepChoice,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "volume.unkeep",
        title: "stop keeping the volumes of {}",
        tier: Tier::Disrupt,
        kinds: &["PersistentVolume"],
        stakes: Stakes::new(Loss::Later, "keep all volumes again"),
        drift: Drift::None,
    },
    label: "stop keeping volumes",
    is_listed: |_, _| true,
    ways,
};

fn ways(inputs: &Inputs<'_>, _: &ObjectRef) -> Ways {
    vec![step(inputs)]
}

/// The policy that a PV had before it was kept.
fn earlier_policy(pv: &Volume) -> Option<&Text> {
    let policy = pv.meta.annotations.get(KEPT_FROM)?;
    (is_kept(pv) && matches!(&**policy, "Delete" | "Recycle")).then_some(policy)
}

fn step(inputs: &Inputs<'_>) -> Result<Step, String> {
    use ImpactLevel::{Caution, Loss, Plain};
    let inventory = inputs.inventory;
    let file = choice_file(inventory)?;
    if let Some(app) = holder(inventory).map(|app| app.meta.name()) {
        return Err(format!(
            "Argo CD app {app} deploys the guard, which would refuse that: run `redbutton volumes guard --remove` first"
        ));
    }
    let has_guard = Guard::of(inventory).exists();
    let mut volumes = Vec::new();
    let mut pvcs = Vec::new();
    let mut staying = Vec::new();
    for pv in inventory.volumes.iter() {
        let Some(policy) = earlier_policy(pv) else {
            continue;
        };
        match bound_pvc(inventory, pv).filter(|pvc| pvc.meta.deleting.is_none()) {
            Some(pvc) => {
                volumes.push(KeptVolume::of(pv, pvc, policy));
                pvcs.push(pvc);
            }
            None => staying.push(pv.meta.name().to_string()),
        }
    }
    if volumes.is_empty() && inventory.keeping().choice == KeepChoice::Off {
        return Err("the volumes of this cluster are not being kept".into());
    }
    let mut impact = Vec::new();
    let mut add = |level, text: String| impact.push(ImpactLine::new(level, text));
    let names = |pvcs: &[&Claim]| {
        let keys: Vec<String> = pvcs.iter().map(|pvc| pvc.meta.key.to_string()).collect();
        (counted(keys.len(), "PVC"), join_truncated(&keys, MAX_NAMES))
    };
    if !pvcs.is_empty() {
        let (count, names) = names(&pvcs);
        add(
            Caution,
            format!("deleting {count} will delete the data again: {names}"),
        );
    }
    let backups = Backups::new(inventory, inputs.profile.backup_max_age_days, inputs.now);
    pvcs.retain(|pvc| backups.check_after(pvc, &|_| false).status != BackupStatus::Proven);
    let mut target = cluster_target(inventory);
    if let [first, more @ ..] = pvcs.as_slice() {
        let (count, names) = names(&pvcs);
        add(
            Loss,
            format!("there is no proven backup of {count}: {names}"),
        );
        target.called = match more.len() {
            0 => first.meta.name().to_string(),
            more => format!("{} and {more} more", first.meta.name()),
        };
    }
    add(Plain, "newly bound volumes are no longer kept".into());
    if has_guard {
        add(
            Caution,
            "the guard is removed, so any client can delete a PVC with its data".into(),
        );
    }
    if !staying.is_empty() {
        let text = format!(
            "Retain stays on {} whose PVC is gone or going, because the data would be deleted: {}",
            counted(staying.len(), "PV"),
            join_truncated(&staying, MAX_NAMES)
        );
        add(Plain, text);
    }
    Ok(Step {
        way: "earlier reclaim policy".into(),
        target,
        command: "redbutton volumes unkeep".into(),
        impact,
        at_risk: if pvcs.is_empty() {
            DataAtRisk::Nothing
        } else {
            DataAtRisk::Lost
        },
        call: Call::Kubernetes(Arc::new(Unkeep {
            file,
            has_guard,
            volumes,
            staying: staying.len(),
        })),
    })
}

/// A kept PV and its PVC, as they were shown.
#[derive(Debug)]
struct KeptVolume {
    pv: Target,
    pvc: Key,
    pvc_uid: Text,
    policy: Text,
}

impl KeptVolume {
    fn of(pv: &Volume, pvc: &Claim, policy: &Text) -> Self {
        let object = crate::domain::Kind::Volume.at(&pv.meta.key);
        Self {
            pv: Target::new(object, &*pv.meta.uid, &*pv.meta.resource_version),
            pvc: pvc.meta.key.clone(),
            pvc_uid: pvc.meta.uid.clone(),
            policy: policy.clone(),
        }
    }

    /// Takes Retain away, unless that could delete the data now. Returns whether it did.
    async fn unkeep(&self, session: &Session<'_>) -> Result<bool, RequestError> {
        let path = volume_path(&self.pv.object.key.name);
        let Key { namespace, name } = &self.pvc;
        let pvc_path = format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}");
        let pv = session.get(&path).await?;
        let pvc = session.get(&pvc_path).await?;
        let Some((pv, pvc)) = pv.zip(pvc) else {
            return Ok(false);
        };
        let is_as_shown = self.pv.check_identity(&pv).is_ok()
            && pv["spec"]["persistentVolumeReclaimPolicy"] == RETAIN
            && pv["status"]["phase"] == "Bound"
            && pvc["metadata"]["uid"] == *self.pvc_uid
            && pvc["metadata"]["deletionTimestamp"].is_null();
        if is_as_shown {
            let patch = json!({
                "metadata": {
                    "uid": self.pv.uid,
                    "resourceVersion": pv["metadata"]["resourceVersion"],
                    "annotations": {KEPT_FROM: null, KEPT_PVC: null, KEPT_USE: null},
                },
                "spec": {"persistentVolumeReclaimPolicy": &*self.policy},
            });
            session.patch(&path, patch).await?;
        }
        Ok(is_as_shown)
    }
}

#[derive(Debug)]
struct Unkeep {
    file: PathBuf,
    has_guard: bool,
    volumes: Vec<KeptVolume>,
    /// The number of kept PVs that were shown to stay as they are.
    staying: usize,
}

impl Procedure for Unkeep {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            // until it is really gone, it would refuse the other dry runs
            if self.has_guard {
                return Ok(guard::delete(session).await?);
            }
            for volume in &self.volumes {
                session
                    .repeat_on_conflict(|| volume.unkeep(session))
                    .await?;
            }
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            if self.has_guard {
                guard::remove(session, &self.file).await?;
            }
            // before the volumes, so that no plan counts on a volume that is about to lose Retain
            choice::write(&self.file, &KeepChoice::Off).map_err(|err| {
                WaitResult::not_sent(format!("{} cannot be removed: {err}", self.file.display()))
            })?;
            let mut restored = 0_usize;
            for volume in &self.volumes {
                let is_restored = match session.repeat_on_conflict(|| volume.unkeep(session)).await
                {
                    Ok(is_restored) => is_restored,
                    Err(err) => {
                        let name = &volume.pv.object.key.name;
                        let failure = after_failed_patch(session, name, err).await;
                        let before = counted(restored, "PV");
                        let state = format!(
                            "{before} lost Retain before it, and new volumes are no longer kept"
                        );
                        return Err(failure.followed_by(&state));
                    }
                };
                if is_restored {
                    restored += 1;
                    forget(session, &volume.pv).map_err(|err| {
                        WaitResult::Failed(format!("the journal cannot be written: {err}"))
                    })?;
                }
            }
            let done = format!(
                "volumes are no longer kept. Retain was taken from {}",
                counted(restored, "PV")
            );
            Ok(match self.staying + self.volumes.len() - restored {
                0 => done,
                left => format!(
                    "{done}. Left alone: {} whose PVC is gone, going or has changed",
                    counted(left, "PV")
                ),
            })
        })
    }
}
