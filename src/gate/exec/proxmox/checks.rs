//! The checks before a request. Proxmox VE has neither dry runs nor preconditions.

use serde_json::Value;

use super::{
    PveWriter,
    error::{CheckError, RequestError},
    request::{LiveSnapshot, PveCall},
};
use crate::{
    gate::{
        OperationPlan, Target,
        operation::{GuestOperation, Operation},
    },
    sources::proxmox::{describe_state, truthy},
};

impl PveWriter {
    /// Builds the request for one target of a plan.
    pub(super) async fn prepare(
        &self,
        operation: GuestOperation,
        plan: &OperationPlan,
        target: &Target,
    ) -> Result<PveCall, CheckError> {
        let terms = plan.guest_terms(target).ok_or(CheckError::Unsupported)?;
        let snapshot = self
            .snapshot(operation, terms.snapshot.as_deref(), target)
            .await?;
        operation
            .request(terms, &snapshot)
            .ok_or(CheckError::Unsupported)
    }

    /// The snapshot that an action acts on. Another one may have its time, and a newer one its name.
    async fn snapshot(
        &self,
        operation: GuestOperation,
        name: Option<&str>,
        target: &Target,
    ) -> Result<LiveSnapshot, CheckError> {
        let Some(second) = operation.snapshot() else {
            return Ok(LiveSnapshot::default());
        };
        let rows = self.snapshots(target).await?;
        let row = rows
            .iter()
            .find(|row| row["snaptime"].as_i64() == Some(second) && row["name"].as_str() == name)
            .ok_or(CheckError::SnapshotMissing)?;
        if let GuestOperation::Rollback(_) = operation
            && let Some(state) = row["snapstate"].as_str()
        {
            return Err(CheckError::SnapshotUnfinished(state.to_owned()));
        }
        Ok(LiveSnapshot {
            name: row["name"].as_str().unwrap_or_default().to_owned(),
            has_memory: truthy(&row["vmstate"]),
        })
    }

    pub(super) async fn snapshots(&self, target: &Target) -> Result<Vec<Value>, CheckError> {
        match self.client.get(&format!("{}/snapshot", target.uid)).await {
            Ok(Value::Array(rows)) => Ok(rows),
            Ok(_) => Ok(Vec::new()),
            Err(err) => Err(CheckError::SnapshotsUnreadable(err)),
        }
    }

    /// Returns a message about a privilege that the account lacks on a path. If the privileges cannot
    /// be read, the request itself decides.
    pub(super) async fn lacks(&self, acl_path: &str, needed: &[&[&str]]) -> Option<String> {
        let path = format!("/access/permissions?path={acl_path}");
        let permissions = self.client.get(&path).await.ok()?;
        let granted = &permissions[acl_path];
        let is_granted = |privilege: &&str| !granted[*privilege].is_null();
        let mut needed = needed.iter();
        let missing = needed.find(|any| !any.iter().any(is_granted))?.first()?;
        let account = self.client.account_kind();
        Some(format!("the {account} lacks {missing} on {acl_path}"))
    }

    /// Whether a shutdown would block a stop that was shown without it.
    pub(super) async fn has_new_shutdown(&self, plan: &OperationPlan, target: &Target) -> bool {
        let terms = plan.guest_terms(target);
        if plan.operation != Operation::Guest(GuestOperation::Stop)
            || terms.is_some_and(|terms| terms.overrules_shutdown)
        {
            return false;
        }
        let task = self.locking_task(plan, target).await;
        task.is_some_and(|task| task.is_shutdown())
    }

    pub(super) async fn current_status(&self, target: &Target) -> Result<Value, RequestError> {
        self.client
            .get(&format!("{}/status/current", target.uid))
            .await
    }

    pub(super) async fn digest(&self, target: &Target) -> Result<String, CheckError> {
        match self.client.get(&format!("{}/config", target.uid)).await {
            Ok(config) => Ok(config["digest"].as_str().unwrap_or_default().to_owned()),
            Err(err) => Err(CheckError::Unreadable(err)),
        }
    }

    /// Returns an error message if the configuration is not the one that was shown.
    pub(super) async fn config_mismatch(&self, target: &Target, shown: &str) -> Option<String> {
        match self.digest(target).await {
            Ok(now) => {
                (now != shown).then(|| "its configuration changed since it was shown".into())
            }
            Err(err) => Some(err.to_string()),
        }
    }

    /// Returns an error message if the state or the lock is not the one that was shown.
    pub(super) async fn state_mismatch(&self, target: &Target) -> Option<String> {
        match self.current_status(target).await {
            Ok(state) => {
                let now = describe_state(&state);
                (now != target.version).then(|| {
                    format!(
                        "its state changed: it was {}, now it is {now}",
                        target.version
                    )
                })
            }
            Err(err) => Some(CheckError::Unreadable(err).to_string()),
        }
    }
}
