//! Reads what only a dialog needs: what the storage can do, the volumes of a snapshot and of a backup,
//! and the tasks that hold a guest's lock.

use futures::future::try_join_all;
use serde_json::Value;

use super::{PveWriter, error::CheckError, request::node_of, task::LockingTask};
use crate::{
    domain::{Archive, GuestVolume},
    gate::{
        DryRun, ImpactLevel, OperationPlan, Target,
        operation::{
            GuestOperation, Operation,
            proxmox::{rollback::SnapshotVolumes, terms::overruling},
        },
    },
    sources::proxmox::archive_path,
};

impl PveWriter {
    /// Adds to a plan what the inventory could not tell.
    pub(in crate::gate::exec) async fn complete(
        &self,
        plan: &mut OperationPlan,
    ) -> Result<(), DryRun> {
        self.fit_retention(plan).await?;
        if plan.guests.is_empty() {
            return Ok(());
        }
        let targets = plan.targets.clone();
        let digests = try_join_all(targets.iter().map(|target| self.digest(target))).await;
        let digests = digests.map_err(|err| DryRun::Refused(err.to_string()))?;
        for (target, digest) in targets.iter().zip(digests) {
            if let Some(terms) = plan.guest_terms_mut(target) {
                terms.digest = Some(digest);
            }
            self.check_volumes(plan, target).await;
            self.check_lock_file(plan, target).await;
        }
        plan.sort();
        Ok(())
    }

    /// Refuses an action that the guest's storage cannot perform. If that cannot be read, the task
    /// decides, and fails before it changes anything.
    pub(super) async fn check_storage(
        &self,
        plan: &OperationPlan,
        operation: GuestOperation,
        target: &Target,
    ) -> Result<(), CheckError> {
        if let GuestOperation::TakeSnapshot(_) = operation {
            let path = format!("{}/feature?feature=snapshot", target.uid);
            let feature = self.client.get(&path).await.unwrap_or_default();
            if feature["hasFeature"] == 0 || feature["hasFeature"] == false {
                return Err(CheckError::NoSnapshots(target.title.clone()));
            }
        }
        if let Some(facts) = plan.rollback_of(target)
            && facts.may_be_blocked()
            && let Some(obstacle) = facts.obstacle(&self.snapshot_volumes(plan, target).await)
        {
            return Err(CheckError::RollbackBlocked(obstacle));
        }
        Ok(())
    }

    /// Judges a rollback by the volumes that its snapshot and the last backup really have.
    async fn check_volumes(&self, plan: &mut OperationPlan, target: &Target) {
        let Some(facts) = plan.rollback_of(target) else {
            return;
        };
        let snapshot = self.snapshot_volumes(plan, target).await;
        let archive = match facts.archive.clone() {
            _ if !facts.depends_on_archive(&snapshot) => Archive::NotRead,
            Some(volume) => self.read_backup(plan, target, &volume).await,
            None => Archive::Unreadable,
        };
        plan.judge_rollback(target, &snapshot, &archive);
    }

    async fn snapshot_volumes(&self, plan: &OperationPlan, target: &Target) -> SnapshotVolumes {
        let terms = plan.guest_terms(target);
        let Some(name) = terms.and_then(|terms| terms.snapshot.as_ref()) else {
            return SnapshotVolumes::Unreadable;
        };
        let path = format!("{}/snapshot/{name}/config", target.uid);
        let Ok(Value::Object(config)) = self.client.get(&path).await else {
            return SnapshotVolumes::Unreadable;
        };
        let entries = config.iter();
        let entries = entries.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)));
        let volumes = GuestVolume::all_in(entries);
        // a response without any volume clears none
        if volumes.is_empty() {
            SnapshotVolumes::Unreadable
        } else {
            SnapshotVolumes::Known(volumes)
        }
    }

    /// Reads the configuration in a backup: which guest it was made of, and its volumes.
    async fn read_backup(
        &self,
        plan: &mut OperationPlan,
        target: &Target,
        volume: &str,
    ) -> Archive {
        let path = archive_path(node_of(target), volume);
        let Ok(Value::String(file)) = self.client.get(&path).await else {
            return Archive::Unreadable;
        };
        plan.compare_backup(target, &file);
        Archive::parse(&file)
    }

    /// Lets a stop overrule a running shutdown, and warns of a task that will block the action.
    async fn check_lock_file(&self, plan: &mut OperationPlan, target: &Target) {
        let Some(task) = self.locking_task(plan, target).await else {
            return;
        };
        let guest = &target.title;
        let kind = task.kind;
        let blocked = format!(
            "a running {kind} holds the lock of {guest}: this fails unless that ends first"
        );
        let may_overrule = plan
            .guest_terms(target)
            .is_some_and(|terms| terms.may_overrule_shutdown);
        let warning =
            if plan.operation != Operation::Guest(GuestOperation::Stop) || !task.is_shutdown() {
                Some(blocked)
            } else if !may_overrule {
                Some(format!("{blocked}, or you add --overrule-shutdown 1"))
            } else {
                plan.overrule_shutdown(target);
                if plan.runs_as_typed {
                    None
                } else {
                    self.cannot_abort(&task, target).await
                }
            };
        if let Some(text) = warning {
            plan.impact.retain(|line| line.text != overruling(target));
            plan.add_impact(ImpactLevel::Caution, text);
        }
    }

    /// Returns a warning if the account may not abort a task. A user also owns its tokens' tasks.
    async fn cannot_abort(&self, task: &LockingTask, target: &Target) -> Option<String> {
        let owner = &task.owner;
        if *owner == self.account || owner.split('!').next() == Some(self.account.as_str()) {
            return None;
        }
        let acl_path = format!("/nodes/{}", node_of(target));
        let lacks = self.lacks(&acl_path, &[&["Sys.Modify"]]).await?;
        Some(format!(
            "{owner} started the shutdown of {}, and {lacks} to abort it: the stop fails unless it ends first",
            target.title
        ))
    }
}
