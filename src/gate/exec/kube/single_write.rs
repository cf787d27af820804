//! Sends a request that the plan has in full, and follows the object that it wrote.

use std::sync::atomic::{AtomicBool, Ordering};

use futures::future::BoxFuture;
use serde_json::Value;
use tokio::time::Instant;

use super::{
    request::{JSON, KubeCall, MERGE_PATCH, get},
    revert::{SELF_HEAL, revert_message, with_self_heal_caveat},
    session::Session,
};
use crate::gate::{
    DryRun, KubeWriter, OperationPlan, Target,
    exec::{response::Response, wait::Progress},
    model::outcome::{WaitResult, not_sent, with_state},
    operation::{
        Rollback,
        step::{Body, Inputs, KubeWrite, Procedure, STEP_TIMEOUT},
    },
};

impl KubeWrite {
    fn creates(&self) -> bool {
        self.method == "POST"
    }
}

impl Procedure for KubeWrite {
    fn caused(&self, inputs: &Inputs<'_>) -> Option<OperationPlan> {
        self.rollback()?.rollout(inputs)
    }

    fn rollback(&self) -> Option<&Rollback> {
        match &self.body {
            Body::Rollback(rollback) => Some(rollback),
            Body::Given(_) => None,
        }
    }

    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            let call = session.writer.prepare_write(self, session).await?;
            session.exchange(&call).await.into_result().map(drop)
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let writer = session.writer;
            let call = writer
                .prepare_write(self, session)
                .await
                .map_err(not_sent)?;
            let result = match session.exchange(&call).await {
                Response::Ok(written) => writer.follow_written(self, &written, session).await,
                Response::Rejected(code, message) => {
                    WaitResult::Failed(format!("{message} ({code})"))
                }
                // the name of the new object is not known
                Response::Unknown(err) if self.creates() => {
                    WaitResult::Unknown(format!("the response was lost ({err})"))
                }
                Response::Unknown(err) => WaitResult::lost(err, &writer.patched_state(self).await),
            };
            result.reached()
        })
    }
}

impl KubeWriter {
    /// Describes the fields that a rollback changes.
    pub(in crate::gate::exec) async fn rollback_changes(
        &self,
        target: &Target,
        rollback: &Rollback,
    ) -> Result<Vec<String>, DryRun> {
        let workload = self.read(&target.object).await.into_result()?;
        target.check_identity(&workload)?;
        let restored = Session::dry_run(self)
            .restored_fields(rollback, &workload)
            .await?;
        Ok(restored.changes(&workload))
    }

    /// Returns the request, unless the target was deleted or replaced since it was shown. A target
    /// that is patched must not have changed either.
    async fn prepare_write(
        &self,
        write: &KubeWrite,
        session: &Session<'_>,
    ) -> Result<KubeCall, DryRun> {
        let target = &write.target;
        let path = write.path.clone();
        let found = if write.creates() {
            let found = self.read(&target.object).await.into_result()?;
            target.check_identity(&found)?;
            found
        } else {
            let found = self.send(&get(path.clone()), false).await.into_result()?;
            session.check_version(target, &found)?;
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
                let restored = session.restored_fields(rollback, &found).await?;
                restored.patch(path, &found)
            }
        })
    }

    /// Reads the state of the object that a request patches.
    async fn patched_state(&self, write: &KubeWrite) -> String {
        let state = match self.send(&get(write.path.clone()), false).await {
            Response::Ok(object) => (write.progress)(&object).into_state(),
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
        let started = Instant::now();
        let is_reverted = AtomicBool::new(false);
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
