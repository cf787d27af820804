//! Starts the maintenance of a drain that runs as typed, whose own request cannot do that.

use serde_json::json;

use super::request::{KubeCall, MERGE_PATCH, path};
use crate::{
    domain::Time,
    gate::{DryRun, KubeWriter, Running, command::ClearedCommand},
};

impl KubeWriter {
    /// Annotates the nodes of a command whose intent is in the journal.
    pub(crate) async fn start_maintenances(
        &self,
        command: &ClearedCommand,
        running: &Running,
    ) -> Result<(), DryRun> {
        let Some(plan) = command.plan() else {
            return Ok(());
        };
        for node in &plan.targets {
            let change = plan.maintenances.get(&node.object.key.name);
            let Some((change, path)) = change.zip(path(&node.object, "")) else {
                continue;
            };
            let annotations = change.annotations(&running.intent().reason, Time::now());
            let patch = json!({"metadata": {"uid": node.uid, "annotations": annotations}});
            let call = KubeCall::patch(path, MERGE_PATCH, patch);
            self.send(&call, false).await.into_result()?;
        }
        Ok(())
    }
}
