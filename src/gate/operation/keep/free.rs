//! `volume.free`: has the storage delete the data of a kept volume whose PVC is gone. If its PV is gone
//! too, the journal only forgets it.

use std::{sync::Arc, time::Duration};

use futures::future::BoxFuture;
use serde_json::{Value, json};

use crate::{
    domain::{Backend, Kind, Object, ObjectRef, Volume},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Refusal, Target, Tier,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        keep::{after_failed_patch, forget, give_up_patch, volume_path},
        model::{outcome::WaitResult, stakes::Stakes, target::target},
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step, Ways},
        },
    },
    insight::volumes::{
        backup::BackupStatus,
        keeping::{PROVISIONED_BY, former_backup, former_temporary_use, is_kept, managing_app},
        released::{describe_release, journal_only},
        shared_data::sharing_data,
    },
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "volume.free",
        title: "free {}",
        tier: Tier::Catastrophe,
        kinds: &["PersistentVolume"],
        stakes: Stakes::in_impact("only a backup can bring the data back"),
        drift: Drift::None,
    },
    label: "free the volume",
    is_listed: |_, _| true,
    ways,
};

/// The longest wait for the storage to delete a volume.
const TIMEOUT: Duration = Duration::from_secs(300);

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, object)]
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let inventory = inputs.inventory;
    if let Some(pv) = journal_only(inventory).find(|pv| pv.meta.key == object.key) {
        return Ok(forgetting(pv));
    }
    let found = inventory.object(object);
    let Some(found @ Object::Volume(pv)) = &found else {
        return Err(match inventory.why_not_read(Kind::Volume, "") {
            Some(reason) => format!("PVs were not read ({reason})"),
            None => Refusal::Gone(object.clone()).to_string(),
        });
    };
    if !matches!(&*pv.phase, "Released" | "Failed") {
        return Err(format!(
            "it is {}: only a Released PV can be freed",
            pv.phase
        ));
    }
    if !is_kept(pv) {
        let state = format!(
            "its reclaim policy is already {}. {}",
            pv.reclaim, pv.message
        );
        return Err(state.trim_end_matches(['.', ' ']).into());
    }
    if let Some(app) = managing_app(&pv.meta) {
        return Err(format!(
            "Argo CD app {app} manages it: change its reclaim policy in Git"
        ));
    }
    if let Some(other) = sharing_data(inventory, pv) {
        let pvc = other.claim.as_ref().map(|(key, _)| format!(" (PVC {key})"));
        return Err(format!(
            "PV {}{} has the same data, which would be deleted too. To leave the data, delete only the PV object {}",
            other.meta.name(),
            pvc.unwrap_or_default(),
            pv.meta.name()
        ));
    }
    let (impact, at_risk) = impact(inputs, pv);
    let target = target(found);
    Ok(Step {
        way: "reclaim policy Delete".into(),
        command: format!(
            "{} patch pv {} -p {}",
            inputs.tool(),
            shell_word(pv.meta.name()),
            shell_word(&give_up_patch(pv.meta.name()).to_string())
        ),
        impact,
        at_risk,
        call: Call::Kubernetes(Arc::new(Free {
            pv: target.clone(),
            had_failed: &*pv.phase == "Failed",
        })),
        target,
    })
}

fn impact(inputs: &Inputs<'_>, pv: &Volume) -> (Vec<ImpactLine>, DataAtRisk) {
    let name = pv.meta.name();
    let size = pv.capacity.bytes();
    let pvc = pv.claim.as_ref();
    let pvc = pvc.map_or_else(|| format!("PV {name}"), |(key, _)| format!("PVC {key}"));
    let history = describe_release(pv, Some(inputs.now));
    let text = format!("the data that {pvc} had is deleted for good: {size} on {name}, {history}");
    let mut lines = vec![ImpactLine::new(ImpactLevel::Loss, text).with_brief(format!(
        "the data that {pvc} had is deleted for good: up to {size}, {history}"
    ))];
    let (is_safe, verdict) = match former_temporary_use(pv) {
        Some(purpose) => (true, format!("needs no backup: it was {purpose}")),
        None => match former_backup(inputs.inventory, pv, inputs.profile, inputs.now) {
            backup if backup.status == BackupStatus::Proven => {
                (true, format!("backup proven: {}", backup.reason))
            }
            backup => (false, format!("no proven backup: {}", backup.reason)),
        },
    };
    let (level, at_risk) = if is_safe {
        (ImpactLevel::Plain, DataAtRisk::Nothing)
    } else {
        (ImpactLevel::Loss, DataAtRisk::Lost)
    };
    lines.push(ImpactLine::new(level, format!("{pvc}: {verdict}")));
    // the PV controller leaves every CSI volume to its driver
    let is_csi = matches!(pv.backend, Backend::Csi { .. });
    if !is_csi && pv.meta.annotations.get(PROVISIONED_BY).is_none() {
        let text =
            format!("no provisioner created {name}, so there may be nothing that can delete it");
        lines.push(ImpactLine::new(ImpactLevel::Caution, text));
    }
    (lines, at_risk)
}

fn forgetting(pv: &Volume) -> Step {
    let target = Target::new(pv.reference(), &*pv.meta.uid, "");
    let name = pv.meta.name();
    let texts = [
        (
            ImpactLevel::Loss,
            format!("PV {name} is gone, and redbutton no longer offers to bring it back"),
        ),
        (
            ImpactLevel::Caution,
            "nothing is deleted in the storage: remove its data there by hand".into(),
        ),
    ];
    Step {
        way: "forget its manifest".into(),
        command: format!("redbutton volumes free {}", shell_word(name)),
        impact: texts
            .map(|(level, text)| ImpactLine::new(level, text))
            .into(),
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(Forget(target.clone()))),
        target,
    }
}

#[derive(Debug)]
struct Forget(Target);

impl Procedure for Forget {
    fn check<'a>(&'a self, _: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async { Ok(()) })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            forget(session, &self.0).map_err(|err| {
                WaitResult::Failed(format!("the journal cannot be written: {err}"))
            })?;
            Ok(format!("{} is forgotten", self.0.title))
        })
    }
}

#[derive(Debug)]
struct Free {
    pv: Target,
    /// Whether its phase was Failed before, and so says nothing about this deletion at first.
    had_failed: bool,
}

impl Free {
    fn path(&self) -> String {
        volume_path(&self.pv.object.key.name)
    }

    /// The version is a precondition, because the PV may have been given to a PVC since it was shown.
    async fn set_delete(&self, session: &Session<'_>) -> Result<Value, RequestError> {
        let mut patch = give_up_patch(&self.pv.object.key.name);
        patch["metadata"]["uid"] = json!(self.pv.uid);
        patch["metadata"]["resourceVersion"] = json!(self.pv.version);
        session.patch(&self.path(), patch).await
    }

    async fn progress(&self, session: &Session<'_>) -> Result<Progress, RequestError> {
        let found = session.get(&self.path()).await?;
        let Some(pv) = found.filter(|pv| self.pv.check_identity(pv).is_ok()) else {
            return Ok(Progress::Done("was freed: the PV is gone".into()));
        };
        let not_deleted = |reason: &str| {
            let reason = reason.trim_end_matches('.');
            format!("was not deleted: {reason}. Its reclaim policy is now Delete")
        };
        let status = &pv["status"];
        Ok(if pv["spec"]["persistentVolumeReclaimPolicy"] != "Delete" {
            Progress::Failed("was not deleted: its reclaim policy was changed back".into())
        } else if status["phase"] == "Failed" {
            let state = not_deleted(status["message"].as_str().unwrap_or("it gives no reason"));
            if self.had_failed {
                Progress::Retrying(state)
            } else {
                Progress::Failed(state)
            }
        } else if let Some(message) = self.provisioner_error(session).await {
            Progress::Retrying(not_deleted(&message))
        } else {
            Progress::Running("waits for its provisioner to delete it".into())
        })
    }

    /// An external provisioner reports a failed deletion only in an event.
    async fn provisioner_error(&self, session: &Session<'_>) -> Option<String> {
        let uid = &self.pv.uid;
        let path =
            format!("/api/v1/namespaces/default/events?fieldSelector=involvedObject.uid%3D{uid}");
        let events = session.list(&path).await.ok()?;
        let mut failures = events
            .iter()
            .filter(|event| event["reason"] == "VolumeFailedDelete");
        Some(failures.next_back()?["message"].as_str()?.to_owned())
    }
}

impl Procedure for Free {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move { Ok(self.set_delete(session).await.map(drop)?) })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            if let Err(err) = self.set_delete(session).await {
                return Err(after_failed_patch(session, &self.pv.object.key.name, err).await);
            }
            forget(session, &self.pv).map_err(|err| {
                let state = "its reclaim policy is Delete, but the journal cannot be written";
                WaitResult::Unknown(format!("{state}: {err}"))
            })?;
            let read = || self.progress(session);
            session.wait_for(&self.pv.title, TIMEOUT, read).await
        })
    }
}
