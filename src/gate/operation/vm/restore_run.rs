//! Creates a VirtualMachineRestore, and follows it to its end.

use futures::future::BoxFuture;
use serde_json::Value;

use super::{
    disk_names::{DiskNames, STATE},
    requests::{NewObject, Shown, bound_pv, path, reason},
    restore::defect,
    sync_pause::SyncPause,
};
use crate::{
    domain::{
        Key, Kind, Vm,
        json::{items, name, text, texts},
    },
    gate::{
        DryRun, OperationPlan,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        keep::displace,
        model::outcome::{WaitResult, not_sent, with_sentence},
        operation::step::{Inputs, Procedure},
    },
    sources::kube::decode_vm,
};

#[derive(Debug)]
pub(super) struct Restore {
    pub snapshot: Shown,
    /// The VM's namespace and name.
    pub key: Key,
    /// The VM as it was shown, unless it was gone.
    pub vm: Option<Vm>,
    pub new: NewObject,
    pub deletion: OperationPlan,
    pub names: DiskNames,
    pub sync_pause: Option<SyncPause>,
}

impl Restore {
    /// A restore names its objects without UIDs, so they are compared here.
    async fn check_preconditions(&self, session: &Session<'_>) -> Result<(), DryRun> {
        let refuse = |reason: String| Err(DryRun::Refused(reason));
        let key = &self.key;
        let snapshot = self.snapshot.check(session).await?;
        let is_deleted = snapshot["metadata"]["deletionTimestamp"].is_string();
        let uid = self.vm.as_ref().map(|vm| vm.meta.uid.as_str());
        if let Some(defect) = defect(&snapshot["status"], is_deleted, uid) {
            return refuse(format!("{} {defect}", self.snapshot.target.title));
        }
        if let Some(shown) = &self.vm {
            let live = Shown::of(Kind::Vm, &shown.meta);
            let live = decode_vm(&live.check(session).await?);
            if (&live.data_volumes, &live.spec.disks) != (&shown.data_volumes, &shown.spec.disks) {
                return refuse(format!("the disks of VM {key} changed since it was shown"));
            }
        } else if session.get(&path(Kind::Vm, key)).await?.is_some() {
            return refuse(format!("VM {key} exists by now"));
        }
        match session.get(&path(Kind::Vmi, key)).await? {
            Some(_) => refuse(format!("VM {key} has a VMI by now: stop it first")),
            None => Ok(()),
        }
    }

    /// Returns the PVs of the PVCs that KubeVirt replaces, if those are the ones that were shown.
    async fn displaced_volumes(&self, session: &Session<'_>) -> Result<Vec<Value>, DryRun> {
        let mut volumes = Vec::new();
        for (key, shown) in self.names.old() {
            let Some(pvc) = session.get(&path(Kind::Claim, key)).await? else {
                continue;
            };
            if shown
                .as_ref()
                .is_none_or(|shown| pvc["metadata"]["uid"] != *shown.meta.uid)
            {
                return Err(DryRun::Refused(format!(
                    "PVC {key} changed since it was shown"
                )));
            }
            volumes.extend(bound_pv(session, &pvc).await?);
        }
        Ok(volumes)
    }

    /// Keeps the PVs that it displaces, creates the restore, and follows it.
    async fn restore(
        &self,
        session: &Session<'_>,
        displaced: &[Value],
    ) -> Result<String, WaitResult> {
        for pv in displaced {
            displace(session, pv).await?;
        }
        let mut done = self.new.create_and_follow(session, progress).await?;
        for pv in displaced {
            done = with_sentence(&done, &format!("The previous PV {} is kept", name(pv)));
        }
        match self.verify(session, &done).await {
            Ok(WaitResult::Reached(done)) => Ok(done),
            Ok(other) => Err(other),
            Err(err) => {
                let caveat = format!("The VM and its PVCs could not be read: {err}");
                Err(WaitResult::Unknown(with_sentence(&done, &caveat)))
            }
        }
    }

    /// Reads the VM and its PVCs after the restore, which is `done`. KubeVirt does not wait for a PVC that
    /// gets its volume only when a pod first uses it.
    async fn verify(&self, session: &Session<'_>, done: &str) -> Result<WaitResult, RequestError> {
        let failed = |problem: String| Ok(WaitResult::Failed(with_sentence(done, &problem)));
        let restore = self.new.read(session).await?.unwrap_or_default();
        let Some(vm) = session.get(&path(Kind::Vm, &self.key)).await? else {
            return failed(format!("But VM {} does not exist", self.key));
        };
        let vm = decode_vm(&vm);
        let mut unbound = Vec::new();
        for disk in items(&restore["status"]["restores"]) {
            let key = Key::new(&self.key.namespace, text(&disk["persistentVolumeClaim"]));
            let is_used = vm
                .spec
                .disks
                .iter()
                .any(|used| used.source.claim() == Some(&key.name));
            if !is_used && !text(&disk["volumeName"]).starts_with(STATE) {
                return failed(format!(
                    "But VM {} does not use the restored PVC {}",
                    self.key, key.name
                ));
            }
            let pvc = session
                .get(&path(Kind::Claim, &key))
                .await?
                .unwrap_or_default();
            if pvc["spec"]["dataSource"]["name"] != disk["volumeSnapshotName"] {
                return failed(format!(
                    "But PVC {key} is gone, or was not made from the snapshot"
                ));
            }
            if text(&disk["volumeName"]).starts_with(STATE)
                && pvc["metadata"]["labels"][STATE] != *self.key.name
            {
                return failed(format!(
                    "But PVC {key} lacks the label {STATE}={}. Add it before the VM starts, or it gets an empty TPM and EFI state",
                    self.key.name
                ));
            }
            if pvc["status"]["phase"] != "Bound" {
                unbound.push(key.name.to_string());
            }
        }
        if unbound.is_empty() {
            return Ok(WaitResult::Reached(with_sentence(
                done,
                "The VM uses the restored disks",
            )));
        }
        let caveat = format!(
            "Not Bound yet: {}. Keep the snapshot until the VM has started",
            unbound.join(", ")
        );
        Ok(WaitResult::Blocked(with_sentence(done, &caveat)))
    }
}

/// The restored disks, each with its new PVC.
fn restored(restore: &Value) -> Vec<(&str, &str)> {
    let all = restore["status"]["restores"]
        .as_array()
        .into_iter()
        .flatten();
    all.filter_map(|restored| {
        restored["volumeName"]
            .as_str()
            .zip(restored["persistentVolumeClaim"].as_str())
    })
    .collect()
}

fn progress(restore: &Value) -> Progress {
    if let Some(failure) = reason(restore, "Failure", "True") {
        return Progress::Failed(format!(
            "has failed, and blocks another until it is deleted: {failure}"
        ));
    }
    if restore["status"]["complete"] != true {
        let step = reason(restore, "Progressing", "True");
        return match reason(restore, "Progressing", "False") {
            Some(error) => Progress::Retrying(format!(
                "is stuck, and KubeVirt keeps trying until it is deleted: {error}"
            )),
            None => Progress::Running(format!(
                "is not complete: {}",
                step.unwrap_or("it waits for KubeVirt")
            )),
        };
    }
    let mut state = "is complete".to_owned();
    for (disk, pvc) in restored(restore) {
        state.push_str(&format!(". Disk {disk} is PVC {pvc}"));
    }
    let deleted = texts(&restore["status"]["deletedDataVolumes"]).join(", ");
    if !deleted.is_empty() {
        state.push_str(&format!(". Deleted DataVolumes: {deleted}"));
    }
    Progress::Done(state)
}

impl Procedure for Restore {
    fn caused(&self, _: &Inputs<'_>) -> Option<OperationPlan> {
        Some(self.deletion.clone())
    }

    /// The dry run also shows whether the feature gate is on, and whether another restore is open.
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            self.check_preconditions(session).await?;
            for pv in self.displaced_volumes(session).await? {
                displace(session, &pv).await?;
            }
            if let Some(pause) = &self.sync_pause {
                pause.check(session).await?;
            }
            // The server drops a field that it does not know.
            let created = self.new.create(session).await?;
            if matches!(self.names, DiskNames::Old(_))
                && created["spec"]["volumeRestorePolicy"] != "InPlace"
            {
                let reason = "this KubeVirt would rename the disks. For that, let redbutton list `kubevirts`. Or restore each disk with `redbutton volumes restore`";
                return Err(DryRun::Refused(reason.into()));
            }
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            self.check_preconditions(session).await.map_err(not_sent)?;
            let displaced = self.displaced_volumes(session).await.map_err(not_sent)?;
            let Some(pause) = &self.sync_pause else {
                return self.restore(session, &displaced).await;
            };
            let resume = pause.apply(session).await?;
            match self.restore(session, &displaced).await {
                Ok(done) => Ok(with_sentence(&done, &resume)),
                Err(other) => Err(other.followed_by(&resume)),
            }
        })
    }
}
