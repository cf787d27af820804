//! The checks before a request. Proxmox VE has neither dry runs nor preconditions.

use serde_json::Value;

use super::{
    PveWriter,
    error::{CheckError, RequestError},
    request::{self, LiveSnapshot, PveCall},
};
use crate::{
    domain::GuestState,
    redbutton::{Plan, Target, model::guest_action::GuestAction},
    sources::proxmox::{describe_state, truthy},
};

impl PveWriter {
    /// The action, its snapshot and its request for one target of a plan.
    pub(super) async fn prepare(
        &self,
        plan: &Plan,
        target: &Target,
    ) -> Result<(GuestAction, LiveSnapshot, PveCall), CheckError> {
        let action = GuestAction::from_verb(plan.verb).ok_or(CheckError::Unsupported)?;
        let snapshot = self.snapshot(action, target).await?;
        // a typed rollback starts the guest, or not, by its own options and privileges
        let status = target.version.split(',').next().unwrap_or_default();
        let restart = GuestState::new(status, "").is_powered_on() && !plan.runs_as_typed;
        let call = request::call(action, &snapshot, restart);
        Ok((action, snapshot, call))
    }

    /// The snapshot that an action acts on, found by its time: a newer one may have the same name.
    async fn snapshot(
        &self,
        action: GuestAction,
        target: &Target,
    ) -> Result<LiveSnapshot, CheckError> {
        let Some(second) = action.snapshot() else {
            return Ok(LiveSnapshot::default());
        };
        let rows = self.snapshots(target).await?;
        let row = rows
            .iter()
            .find(|row| row["snaptime"].as_i64() == Some(second))
            .ok_or(CheckError::SnapshotMissing)?;
        if let (GuestAction::Rollback(_), Some(state)) = (action, row["snapstate"].as_str()) {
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

    /// Returns a message about a privilege that the account lacks. If the privileges cannot be
    /// read, the request itself decides.
    pub(super) async fn missing_privilege(
        &self,
        call: &PveCall,
        target: &Target,
    ) -> Option<String> {
        let acl_path = format!("/vms/{}", target.object.key.name);
        let path = format!("/access/permissions?path={acl_path}");
        let permissions = self.client.get(&path).await.ok()?;
        let granted = &permissions[acl_path.as_str()];
        let is_granted = |privilege: &&str| !granted[*privilege].is_null();
        let mut needed = call.privileges.iter();
        let missing = needed.find(|any| !any.iter().any(is_granted))?.first()?;
        let account = self.client.account_kind();
        Some(format!("the {account} lacks {missing} on {acl_path}"))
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
