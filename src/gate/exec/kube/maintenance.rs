//! Starts the maintenance of a drain that runs as typed, whose own request cannot do that.

use serde_json::json;

use super::request::{KubeCall, MERGE_PATCH, path};
use crate::{
    domain::Time,
    gate::{DryRun, KubeWriter, command::ClearedCommand},
};

impl KubeWriter {
    /// Annotates the nodes of a command whose intent is in the journal.
    pub(crate) async fn start_maintenances(&self, command: &ClearedCommand) -> Result<(), DryRun> {
        let Some(plan) = command.plan() else {
            return Ok(());
        };
        let reason = command.authorization().stated_reason().unwrap_or_default();
        for node in &plan.targets {
            let change = plan.maintenances.get(&node.object.key.name);
            let Some((change, path)) = change.zip(path(&node.object, "")) else {
                continue;
            };
            let annotations = change.annotations(reason, Time::now());
            let patch = json!({"metadata": {"uid": node.uid, "annotations": annotations}});
            let call = KubeCall::patch(path, MERGE_PATCH, patch);
            self.send(&call, false).await.into_result()?;
        }
        Ok(())
    }
}
