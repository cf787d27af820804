//! Detects that another writer, usually Argo CD's self-heal, has undone a change.

use std::time::Duration;

use serde_json::Value;

use super::session::Session;
use crate::{
    domain::{AppVia, ObjectRef, SyncStatus},
    gate::{
        KubeWriter,
        exec::{response::Response, wait::Progress},
        model::outcome::{WaitResult, with_sentence},
    },
    sources::argocd::application,
};

/// Self-heal first acts within a few seconds. After repeated drift it backs off for minutes.
pub(super) const SELF_HEAL: Duration = Duration::from_secs(5);

/// A value that a change has set.
#[derive(Clone, Copy, Debug)]
pub(in crate::gate) enum Setting {
    Replicas(i32),
    /// A boolean field of the spec.
    Flag(&'static str, bool),
    /// Whether a VM is meant to run.
    VmRuns(bool),
    AutoSync(bool),
}

impl Setting {
    /// The field that contradicts it, with its present value.
    fn contradiction(self, object: &Value) -> Option<String> {
        let spec = &object["spec"];
        match self {
            Self::Replicas(wanted) => {
                let replicas = spec["replicas"].as_i64()?;
                (replicas != i64::from(wanted)).then(|| format!("spec.replicas is {replicas}"))
            }
            Self::Flag(field, wanted) => {
                let value = spec[field] == true;
                (value != wanted).then(|| format!("spec.{field} is {value}"))
            }
            Self::VmRuns(wanted) => {
                let opposite = if wanted { "Halted" } else { "Always" };
                if spec["runStrategy"] == opposite {
                    return Some(format!("spec.runStrategy is {opposite}"));
                }
                let running = spec["running"].as_bool()?;
                (running != wanted).then(|| format!("spec.running is {running}"))
            }
            Self::AutoSync(wanted) => {
                let is_on = application(object, AppVia::Kubernetes).auto_sync.is_some();
                let state = if is_on { "on" } else { "off" };
                (is_on != wanted).then(|| format!("auto-sync is {state}"))
            }
        }
    }
}

/// An accepted change of one object, which another writer may undo.
pub(super) struct AppliedChange {
    pub setting: Setting,
    pub object: ObjectRef,
    /// The Application that manages the object with self-heal.
    pub self_heal_app: Option<ObjectRef>,
}

impl AppliedChange {
    /// Returns its result, once self-heal has had time to undo it.
    pub(super) async fn after_self_heal(
        &self,
        session: &Session<'_>,
        done: String,
    ) -> Result<String, WaitResult> {
        let Some(app) = &self.self_heal_app else {
            return Ok(done);
        };
        let writer = session.writer;
        let name = &app.key.name;
        let revert = || async {
            let object = writer.read(&self.object).await.into_result().ok();
            match object.and_then(|object| self.reverted(&object)) {
                Some(message) => Progress::Done(message),
                None => {
                    Progress::Running(format!("checking whether self-heal of {name} reverts it"))
                }
            }
        };
        let wait = writer.wait(SELF_HEAL).reporting_to(session.on_progress);
        if let Ok(message) = wait.until(revert).await {
            return Err(WaitResult::Failed(message));
        }
        if writer.is_synced(app, &self.object).await {
            return Ok(done);
        }
        Ok(with_self_heal_caveat(&done, name))
    }

    /// Returns a message if the change was reverted, or `None` while it is still in effect.
    pub(super) fn reverted(&self, object: &Value) -> Option<String> {
        let field = self.setting.contradiction(object)?;
        let app = self.self_heal_app.as_ref();
        Some(revert_message(&field, app.map(|app| app.key.name.as_str())))
    }
}

/// Says that a change was reverted, so that `state` holds, and which Application did it.
pub(super) fn revert_message(state: &str, self_heal_app: Option<&str>) -> String {
    match self_heal_app {
        Some(app) => format!(
            "the change was reverted: {state} again. App {app} manages it with self-heal, so change it in Git"
        ),
        None => format!("the change was reverted by another writer: {state}"),
    }
}

/// Appends to an outcome that this Application can still undo it.
pub(super) fn with_self_heal_caveat(done: &str, app: &str) -> String {
    let caveat = format!("Argo CD can still revert this, because app {app} has self-heal on");
    with_sentence(done, &caveat)
}

impl KubeWriter {
    /// Whether an Application reports that an object matches Git.
    async fn is_synced(&self, app: &ObjectRef, object: &ObjectRef) -> bool {
        let Response::Ok(app) = self.read(app).await else {
            return false;
        };
        let app = application(&app, AppVia::Kubernetes);
        let mut resources = app.resources.iter();
        resources
            .any(|resource| resource.reference() == *object && resource.sync == SyncStatus::Synced)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_field_that_the_action_set_can_contradict_it() {
        for (setting, spec, expected) in [
            (Setting::Replicas(3), json!({"replicas": 3}), None),
            (
                Setting::Replicas(3),
                json!({"replicas": 1}),
                Some("spec.replicas is 1"),
            ),
            (
                Setting::Flag("suspend", true),
                json!({}),
                Some("spec.suspend is false"),
            ),
            (Setting::Flag("unschedulable", false), json!({}), None),
            (
                Setting::VmRuns(false),
                json!({"running": true}),
                Some("spec.running is true"),
            ),
            (
                Setting::VmRuns(false),
                json!({"runStrategy": "Manual"}),
                None,
            ),
            (
                Setting::VmRuns(true),
                json!({"runStrategy": "Halted"}),
                Some("spec.runStrategy is Halted"),
            ),
            (
                Setting::AutoSync(false),
                json!({"syncPolicy": {"automated": {}}}),
                Some("auto-sync is on"),
            ),
            (Setting::VmRuns(true), json!({"replicas": 1}), None),
        ] {
            let found = setting.contradiction(&json!({"spec": spec}));
            assert_eq!(found.as_deref(), expected, "{setting:?}");
        }
    }
}
