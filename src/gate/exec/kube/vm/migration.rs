//! Follows a live migration, whether it was requested or an eviction caused it.

use serde_json::Value;

use super::with_reason;
use crate::{
    domain::{Key, Migration, Vmi},
    gate::{
        KubeWriter,
        exec::{kube::follow::LiveObject, wait::Progress},
    },
    insight::{
        diagnosis::unplaced,
        vm_fate::{EvictionStrategy, failed_migrations},
    },
    sources::kube::decode_migration,
};

const CANCELLED: &str = "the migration was cancelled";

impl KubeWriter {
    /// How far a requested migration has come.
    pub(in crate::gate) async fn migration_progress(&self, live: &LiveObject) -> Progress {
        let migration = decode_migration(&live.json);
        let key = &migration.meta.key;
        match &*migration.phase {
            "Succeeded" => live.done(),
            "Failed" if migration.is_cancelled() || migration.meta.deleting.is_some() => {
                Progress::Failed(CANCELLED.into())
            }
            "Failed" => {
                let vmi = Key::new(&key.namespace, &migration.vmi);
                let vmi = self.read_vmi(&vmi).await;
                let reason = match migration.failure_reason(vmi.as_ref()) {
                    Some(reason) => Some(reason.to_owned()),
                    None => self.first_error(key, &migration.meta.uid).await,
                };
                Progress::Failed(with_reason("the migration failed", reason))
            }
            _ => match self.unscheduled_target(&migration).await {
                Some(reason) => Progress::blocked_by(format!(
                    "the target pod of migration {} cannot be scheduled: {reason}",
                    key.name
                )),
                None => live.running(),
            },
        }
    }

    /// The end of a migration that was deleted. A cancellation can come too late, and only the VMI
    /// still knows that.
    pub(in crate::gate) async fn deleted_migration(&self, vmi: &Key, uid: &str) -> Progress {
        let Some(vmi) = self.read_vmi(vmi).await else {
            return Progress::Failed("the migration was deleted".into());
        };
        let state = vmi.migration_with_uid(uid);
        if state.is_some_and(|state| state.completed && !state.failed) {
            Progress::Done("the migration succeeded".into())
        } else {
            Progress::Failed(CANCELLED.into())
        }
    }

    /// What the pod of a VMI that must leave its node is waiting for, and whether that is an obstacle.
    pub(super) async fn evacuation_state(&self, vmi: &Vmi) -> (String, bool) {
        let Key { namespace, name } = &vmi.meta.key;
        let path = format!(
            "/apis/kubevirt.io/v1/namespaces/{namespace}/virtualmachineinstancemigrations?labelSelector=kubevirt.io/vmi-name%3D{name}"
        );
        let items = self.read_items(path).await;
        let migrations: Vec<Migration> = items.iter().flatten().map(decode_migration).collect();
        let active = migrations.iter().find(|migration| !migration.has_ended());
        let (state, is_held_up) = match active {
            Some(active) => match (self.unscheduled_target(active).await, &*active.phase) {
                (Some(reason), _) => (
                    format!("its VM cannot be scheduled on another node: {reason}"),
                    true,
                ),
                (None, "Running") => ("its VM is migrating".into(), false),
                (None, "") => ("the migration of its VM is Pending".into(), false),
                (None, phase) => (format!("the migration of its VM is {phase}"), false),
            },
            None if EvictionStrategy::own(vmi) == Some(EvictionStrategy::External) => (
                "its VM waits for another controller to move it".into(),
                true,
            ),
            None if items.is_none() => ("the migrations of its VM could not be read".into(), false),
            None => ("no migration of its VM is in progress".into(), false),
        };
        match failed_migrations(vmi, migrations.iter()) {
            Some(failures) => (format!("{failures}; {state}"), true),
            None => (state, is_held_up),
        }
    }

    /// Why the scheduler finds no node for the target pod of a migration.
    async fn unscheduled_target(&self, migration: &Migration) -> Option<String> {
        if &*migration.phase != "Scheduling" {
            return None;
        }
        let path = format!(
            "/api/v1/namespaces/{}/pods?labelSelector=kubevirt.io/migrationJobUID%3D{}",
            migration.meta.key.namespace, migration.meta.uid
        );
        let pods = self.read_items(path).await?;
        pods.iter().find_map(unschedulable_reason)
    }
}

fn unschedulable_reason(pod: &Value) -> Option<String> {
    let conditions = pod["status"]["conditions"].as_array()?;
    let is_unschedulable =
        |condition: &&Value| condition["type"] == "PodScheduled" && condition["status"] == "False";
    let message = conditions.iter().find(is_unschedulable)?["message"].as_str()?;
    Some(unplaced(message))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_schedulers_reasons_are_quoted() {
        let message = "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. no new claims to deallocate, preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.";
        let pod = json!({"status": {"conditions": [{"type": "PodScheduled", "status": "False", "message": message}]}});
        assert_eq!(
            unschedulable_reason(&pod).as_deref(),
            Some("1 node(s) were unschedulable, 2 Insufficient cpu")
        );
    }
}
