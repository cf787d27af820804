//! Sends the Kubernetes request of a private action, and follows the object that it wrote.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;
use tokio::time::Instant;

use super::{
    request::{JSON, KubeCall, MERGE_PATCH, get},
    revert::{SELF_HEAL, revert_message, with_self_heal_caveat},
    session::Session,
};
use crate::redbutton::{
    DryRun, KubeWriter, Target,
    exec::{operation::STEP_TIMEOUT, response::Response},
    model::outcome::{WaitResult, with_state},
    operation::{
        Rollback,
        step::{Body, KubeWrite, Progress},
    },
};

impl KubeWrite {
    fn creates(&self) -> bool {
        self.method == "POST"
    }
}

impl KubeWriter {
    pub(in crate::redbutton::exec) async fn check_write(
        &self,
        target: &Target,
        write: &KubeWrite,
    ) -> DryRun {
        let response = match self.prepare_write(target, write).await {
            Ok(call) => self.send(&call, true).await,
            Err(failure) => return failure,
        };
        response.into_result().err().unwrap_or(DryRun::Passed)
    }

    pub(in crate::redbutton::exec) async fn run_write(
        &self,
        target: &Target,
        write: &KubeWrite,
        session: &Session<'_>,
    ) -> WaitResult {
        if self.stop.is_requested() {
            return WaitResult::Stopped("it was not started".into());
        }
        let call = match self.prepare_write(target, write).await {
            Ok(call) => call,
            Err(failure) => return WaitResult::not_sent(failure.describe()),
        };
        match self.send(&call, false).await {
            Response::Ok(written) => self.follow_written(write, &written, session).await,
            Response::Rejected(code, message) => WaitResult::Failed(format!("{message} ({code})")),
            // the name of the new object is not known
            Response::Unknown(err) if write.creates() => {
                WaitResult::Unknown(format!("the response was lost ({err})"))
            }
            Response::Unknown(err) => WaitResult::lost(err, &self.patched_state(write).await),
        }
    }

    /// Describes the fields that a rollback changes.
    pub(in crate::redbutton::exec) async fn rollback_changes(
        &self,
        target: &Target,
        rollback: &Rollback,
    ) -> Result<Vec<String>, DryRun> {
        let workload = self.read(&target.object).await.into_result()?;
        target.check_version(&workload)?;
        let restored = self.restored_fields(rollback, &workload).await?;
        Ok(restored.changes(&workload))
    }

    /// Returns the request, unless the target was deleted or replaced since it was shown. A target
    /// that is patched must not have changed either.
    async fn prepare_write(&self, target: &Target, write: &KubeWrite) -> Result<KubeCall, DryRun> {
        let path = write.path.clone();
        let found = if write.creates() {
            let found = self.read(&target.object).await.into_result()?;
            target.check_identity(&found)?;
            found
        } else {
            let found = self.send(&get(path.clone()), false).await.into_result()?;
            target.check_version(&found)?;
            found
        };
        Ok(match &write.body {
            Body::Given(body) => KubeCall {
                method: write.method,
                path,
                content_type: if write.creates() { JSON } else { MERGE_PATCH },
                body: body.clone(),
            },
            Body::Rollback(rollback) => {
                let restored = self.restored_fields(rollback, &found).await?;
                restored.patch(path, &found)
            }
        })
    }

    /// Reads the state of the object that a request patches.
    async fn patched_state(&self, write: &KubeWrite) -> String {
        let state = match self.send(&get(write.path.clone()), false).await {
            Response::Ok(object) => match (write.progress)(&object) {
                Progress::Running(state)
                | Progress::Retrying(state)
                | Progress::Done(state)
                | Progress::Failed(state) => state,
            },
            Response::Rejected(_, err) | Response::Unknown(err) => format!("cannot be read: {err}"),
        };
        format!("it {state}")
    }

    async fn follow_written(
        &self,
        write: &KubeWrite,
        written: &Value,
        session: &Session<'_>,
    ) -> WaitResult {
        let name = written["metadata"]["name"].as_str().unwrap_or_default();
        let title = format!("{} {name}", written["kind"].as_str().unwrap_or_default());
        let path = if write.creates() {
            format!("{}/{name}", write.path)
        } else {
            write.path.clone()
        };
        let rollback = write.rollback();
        let self_heal_app = rollback.and_then(Rollback::self_heal_app);
        let (started, is_reverted) = (Instant::now(), AtomicBool::new(false));
        let read = || async {
            let found = session.get(&path).await?;
            let is_same = |object: &Value| object["metadata"]["uid"] == written["metadata"]["uid"];
            let Some(object) = found.filter(is_same) else {
                return Ok(Progress::Failed("was deleted".into()));
            };
            if rollback.is_some() && object["spec"]["template"] != written["spec"]["template"] {
                is_reverted.store(true, Ordering::Relaxed);
                return Ok(Progress::Failed("was reverted".into()));
            }
            let may_be_reverted =
                self_heal_app.is_some() && started.elapsed() < self.cap_timeout(SELF_HEAL);
            Ok(match (write.progress)(&object) {
                Progress::Done(state) if may_be_reverted => {
                    Progress::Running(format!("{state}, and self-heal may still revert it"))
                }
                progress => progress,
            })
        };
        match session.wait_for(&title, STEP_TIMEOUT, read).await {
            Ok(done) => WaitResult::Reached(done_message(&title, done, rollback)),
            Err(_) if is_reverted.load(Ordering::Relaxed) => {
                WaitResult::Failed(revert_message("it has another pod template", self_heal_app))
            }
            Err(result) => result,
        }
    }
}

fn done_message(title: &str, reached: String, rollback: Option<&Rollback>) -> String {
    let Some(rollback) = rollback else {
        return reached;
    };
    let number = rollback.undo.number;
    let done = format!("{title} was rolled back to revision {number}");
    let done = with_state(&done, &reached.replacen(title, "it", 1));
    match rollback.self_heal_app() {
        Some(app) => with_self_heal_caveat(&done, app),
        None => done,
    }
}
