//! Asks the controller of an object to act now, with one write, and follows its answer.

use std::{fmt::Debug, sync::Arc, time::Duration};

use futures::future::BoxFuture;
use serde_json::Value;

use crate::{
    domain::{Custom, Object, ObjectRef},
    gate::{
        DataAtRisk, DryRun, ImpactLine, Target, Tier,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        model::outcome::{WaitResult, not_sent},
        operation::{
            requests::{Shown, describe, find},
            step::{Call, Inputs, Procedure, Step},
        },
    },
};

const BEING_DELETED: &str = "it is being deleted";

/// The write that a controller reacts to.
pub(super) enum Write {
    /// A merge patch of the object.
    Patch(Value),
    /// The whole object, with its new status.
    Status(Value),
}

/// The protocol of one controller.
pub(super) trait Trigger: Debug + Send + Sync + 'static {
    /// The longest wait for the controller.
    const TIMEOUT: Duration;

    /// The tier that this run needs, where that is above its operation's.
    fn tier(&self) -> Option<Tier> {
        None
    }

    /// Returns the reason why the write should not be sent, from the object's `spec` and `status`.
    fn obstacle(&self, object: &Value) -> Option<String>;

    fn write(&self, object: &Value) -> Write;

    /// Compares the object with what it was right before the write.
    fn progress(before: &Value, now: &Value) -> Progress;
}

/// Returns the selected object.
pub(super) fn selected(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Arc<Custom>, String> {
    match find(inputs.inventory, object)? {
        Object::Custom(found) if found.meta.deleting.is_some() => Err(BEING_DELETED.into()),
        Object::Custom(found) => Ok(found),
        _ => Err(format!("{} has no such action", object.short())),
    }
}

/// Returns the step that sends a trigger, or the reason why it would have no effect.
pub(super) fn step(
    inputs: &Inputs<'_>,
    object: &Custom,
    trigger: impl Trigger,
    (way, command): (&str, String),
    impact: Vec<ImpactLine>,
) -> Result<Step, String> {
    if let Some(reason) = trigger.obstacle(&object.body) {
        return Err(reason);
    }
    let meta = &object.meta;
    let kind = inputs.inventory.api_kind(&object.kind);
    let kind = kind.ok_or_else(|| format!("the server has no kind {}", object.kind))?;
    let target = Target::new(object.reference(), &*meta.uid, &*meta.resource_version);
    let run = Run {
        shown: Shown {
            target: target.clone(),
            path: kind.object_path(meta.namespace(), meta.name()),
        },
        generation: meta.generation,
        trigger,
    };
    Ok(Step {
        way: way.into(),
        target,
        command,
        impact,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(run)),
    })
}

/// Returns an object's condition of this type, or null.
pub(super) fn condition<'v>(object: &'v Value, kind: &str) -> &'v Value {
    let conditions = object["status"]["conditions"].as_array();
    let found = conditions.and_then(|all| all.iter().find(|condition| condition["type"] == kind));
    found.unwrap_or(&Value::Null)
}

/// Returns what a condition says.
pub(super) fn message(condition: &Value) -> &str {
    let message = condition["message"]
        .as_str()
        .filter(|message| !message.is_empty());
    let text = message.or_else(|| condition["reason"].as_str());
    text.unwrap_or("it gives no reason")
}

#[derive(Debug)]
struct Run<T> {
    shown: Shown,
    /// The dialog described the spec of this generation.
    generation: i64,
    trigger: T,
}

impl<T: Trigger> Run<T> {
    /// Returns the object as it is now, if the dialog still describes it.
    async fn check_preconditions(&self, session: &Session<'_>) -> Result<Value, DryRun> {
        let found = self.shown.check(session).await?;
        let meta = &found["metadata"];
        let obstacle = if meta["generation"].as_i64().unwrap_or(0) != self.generation {
            Some("it changed since it was shown".into())
        } else if meta["deletionTimestamp"].is_string() {
            Some(BEING_DELETED.into())
        } else {
            self.trigger.obstacle(&found)
        };
        obstacle.map_or(Ok(found), |reason| Err(DryRun::Refused(reason)))
    }

    async fn send(&self, session: &Session<'_>, object: &Value) -> Result<Value, RequestError> {
        let path = &self.shown.path;
        match self.trigger.write(object) {
            Write::Patch(patch) => session.patch(path, patch).await,
            Write::Status(object) => session.update_status(path, object).await,
        }
    }

    async fn progress(
        &self,
        session: &Session<'_>,
        before: &Value,
    ) -> Result<Progress, RequestError> {
        Ok(match self.shown.read(session).await? {
            Some(now) => T::progress(before, &now),
            None => Progress::Failed("was deleted".into()),
        })
    }
}

impl<T: Trigger> Procedure for Run<T> {
    fn tier(&self) -> Option<Tier> {
        self.trigger.tier()
    }

    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            let found = self.check_preconditions(session).await?;
            self.send(session, &found).await?;
            Ok(())
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let before = self.check_preconditions(session).await.map_err(not_sent)?;
            let object = &self.shown.target.object;
            let title = format!("{} {}", object.kind, object.key.name);
            let read = || self.progress(session, &before);
            match self.send(session, &before).await {
                Ok(_) => session.wait_for(&title, T::TIMEOUT, read).await,
                Err(RequestError::Lost(err)) => {
                    let state = describe(read().await);
                    Err(WaitResult::lost(err, &format!("{title} {state}")))
                }
                Err(err) => Err(err.into()),
            }
        })
    }
}
