//! The requests of one step to a cluster. Until the change is confirmed, every write is a dry run.

use std::{
    io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures::TryFutureExt as _;
use serde_json::{Value, json};

use super::request::{JSON, KUBEVIRT_SUBRESOURCES, KubeCall, MERGE_PATCH, get};
use crate::{
    domain::{Key, Time},
    gate::{
        DryRun, KubeWriter, Target,
        exec::{
            conflict::MAX_ATTEMPTS,
            response::Response,
            wait::{Progress, WaitEnd},
        },
        model::outcome::{ProgressFn, WaitResult},
    },
    insight::volumes::guard::refusal::Refusal,
    journal::{EntryKind, Journal, Record},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The longest wait for the guard to let a deletion pass. The server reads the PVs from a cache, which may
/// not yet have the Retain that was just set.
const GUARD_TIMEOUT: Duration = Duration::from_secs(3);

const OUTDATED: &str = "it changed right after it was checked: try again";

/// The reason why a request did not succeed.
#[derive(Debug, thiserror::Error)]
pub(in crate::gate) enum RequestError {
    #[error("{message} ({code})")]
    Rejected { code: u16, message: String },
    /// A write may or may not have been applied.
    #[error("the response was lost ({0})")]
    Lost(String),
    #[error("it was stopped before its next request")]
    Stopped,
}

impl From<RequestError> for DryRun {
    fn from(err: RequestError) -> Self {
        match err {
            RequestError::Rejected { message, .. } => Self::Refused(message),
            RequestError::Lost(message) => Self::Unknown(message),
            RequestError::Stopped => Self::Unknown(err.to_string()),
        }
    }
}

impl From<RequestError> for WaitResult {
    fn from(err: RequestError) -> Self {
        match err {
            RequestError::Rejected { .. } => Self::Failed(err.to_string()),
            RequestError::Lost(_) => Self::Unknown(err.to_string()),
            RequestError::Stopped => Self::Stopped(err.to_string()),
        }
    }
}

/// A failure that a new plan can overcome.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::gate) enum Conflict {
    /// The target has another `resourceVersion`.
    Version,
    /// The dialog no longer holds, with the difference.
    Plan(String),
}

#[derive(Default)]
struct SessionState {
    conflict: Option<Conflict>,
    may_have_written: bool,
}

/// Reads and writes by API path. No write that may have been applied is sent twice.
pub(in crate::gate) struct Session<'a> {
    pub(super) writer: &'a KubeWriter,
    /// The journal and the intent of the confirmed change. Without them, every write is a dry run.
    confirmed: Option<(&'a Journal, &'a Record)>,
    pub(super) on_progress: ProgressFn<'a>,
    state: Mutex<SessionState>,
}

impl<'a> Session<'a> {
    /// A session that changes nothing.
    pub(in crate::gate) fn dry_run(writer: &'a KubeWriter) -> Self {
        Self {
            writer,
            confirmed: None,
            on_progress: &|_| {},
            state: Mutex::default(),
        }
    }

    /// A session for the confirmed change with this intent.
    pub(in crate::gate::exec) fn confirmed(
        writer: &'a KubeWriter,
        journal: &'a Journal,
        intent: &'a Record,
        on_progress: ProgressFn<'a>,
    ) -> Self {
        Self {
            writer,
            confirmed: Some((journal, intent)),
            on_progress,
            state: Mutex::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, SessionState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records why the step is about to fail.
    pub(in crate::gate) fn report_conflict(&self, conflict: Conflict) {
        self.state().conflict = Some(conflict);
    }

    pub(in crate::gate) fn take_conflict(&self) -> Option<Conflict> {
        self.state().conflict.take()
    }

    /// Whether a write was accepted, or got no response.
    pub(in crate::gate::exec) fn may_have_written(&self) -> bool {
        self.state().may_have_written
    }

    pub(in crate::gate::exec) fn is_stopped(&self) -> bool {
        self.writer.stop.is_requested()
    }

    /// Refuses an object that is not the target, or has changed since.
    pub(in crate::gate) fn check_version(
        &self,
        target: &Target,
        found: &Value,
    ) -> Result<(), DryRun> {
        target.check_identity(found)?;
        target
            .check_version(found)
            .inspect_err(|_| self.report_conflict(Conflict::Version))
    }

    /// Repeats an update that another writer has overtaken. It must read and check its object itself.
    pub(in crate::gate) async fn repeat_on_conflict<T, E, F>(
        &self,
        update: impl Fn() -> F,
    ) -> Result<T, E>
    where
        F: Future<Output = Result<T, E>>,
    {
        let mut attempts = 1;
        loop {
            let result = update().await;
            if self.take_conflict().is_none() || attempts == MAX_ATTEMPTS {
                return result;
            }
            attempts += 1;
        }
    }

    /// Reads an object. Returns `None` if the server says that it does not exist.
    pub(in crate::gate) async fn get(&self, path: &str) -> Result<Option<Value>, RequestError> {
        match self.send(get(path.into())).await {
            Err(RequestError::Rejected { code: 404, .. }) => Ok(None),
            result => result.map(Some),
        }
    }

    /// Reads the objects of a collection.
    pub(in crate::gate) async fn list(&self, path: &str) -> Result<Vec<Value>, RequestError> {
        match self.send(get(path.into())).await?.get_mut("items") {
            Some(Value::Array(items)) => Ok(std::mem::take(items)),
            Some(Value::Null) => Ok(Vec::new()),
            _ => Err(RequestError::Lost("the response is not a list".into())),
        }
    }

    /// Creates an object in a collection, and returns it.
    pub(in crate::gate) async fn create(
        &self,
        collection: &str,
        object: Value,
    ) -> Result<Value, RequestError> {
        self.send(KubeCall {
            method: "POST",
            path: collection.into(),
            content_type: JSON,
            body: object,
        })
        .await
    }

    /// Sends a merge patch, whose `metadata` has the preconditions. Returns the patched object.
    pub(in crate::gate) async fn patch(
        &self,
        path: &str,
        patch: Value,
    ) -> Result<Value, RequestError> {
        self.send(KubeCall::patch(path.into(), MERGE_PATCH, patch))
            .await
    }

    /// Replaces an object, if it still has the version in its `metadata`.
    pub(in crate::gate) async fn replace(
        &self,
        path: &str,
        object: Value,
    ) -> Result<Value, RequestError> {
        self.send(KubeCall {
            method: "PUT",
            path: path.into(),
            content_type: JSON,
            body: object,
        })
        .await
    }

    /// Replaces the status of an object, if the object still has the version in its `metadata`.
    pub(in crate::gate) async fn update_status(
        &self,
        path: &str,
        object: Value,
    ) -> Result<Value, RequestError> {
        self.replace(&format!("{path}/status"), object).await
    }

    /// Deletes an object if it still has this UID.
    pub(in crate::gate) async fn delete(
        &self,
        path: &str,
        uid: &str,
    ) -> Result<Value, RequestError> {
        self.send(KubeCall {
            method: "DELETE",
            path: path.into(),
            content_type: JSON,
            body: json!({"kind": "DeleteOptions", "apiVersion": "v1", "preconditions": {"uid": uid}}),
        })
        .await
    }

    /// Calls a subresource of a KubeVirt VM, such as `stop`.
    pub(in crate::gate) async fn ask_vm(
        &self,
        vm: &Key,
        subresource: &str,
        options: Value,
    ) -> Result<(), RequestError> {
        let Key { namespace, name } = vm;
        let call = KubeCall {
            method: "PUT",
            path: format!(
                "{KUBEVIRT_SUBRESOURCES}/namespaces/{namespace}/virtualmachines/{name}/{subresource}"
            ),
            content_type: JSON,
            body: options,
        };
        self.send(call).await.map(drop)
    }

    /// Sends a request, even if the user has asked to stop.
    pub(in crate::gate) async fn exchange(&self, call: &KubeCall) -> Response {
        if call.method == "GET" {
            return self.writer.send(call, false).await;
        }
        let mut response = self.writer.send(call, self.confirmed.is_none()).await;
        if self.confirmed.is_some() && awaits_keeping(&response) && self.guard_yields(call).await {
            response = self.writer.send(call, false).await;
        }
        let is_conflict = match &mut response {
            Response::Rejected(409, _) => call.requires_version(),
            Response::Rejected(422, message) if self.writer.is_outdated(call).await => {
                *message = format!("{OUTDATED}. The server says: {message}");
                true
            }
            Response::Rejected(..) => false,
            Response::Ok(_) | Response::Unknown(_) => {
                self.state().may_have_written = self.confirmed.is_some();
                false
            }
        };
        self.state().conflict = is_conflict.then_some(Conflict::Version);
        response
    }

    /// Waits until the guard no longer refuses the dry run of a request, and returns whether it came to that.
    async fn guard_yields(&self, call: &KubeCall) -> bool {
        let read = || async {
            if awaits_keeping(&self.writer.send(call, true).await) {
                Progress::Running("waits for the guard".into())
            } else {
                Progress::Done(String::new())
            }
        };
        self.writer.wait(GUARD_TIMEOUT).until(read).await.is_ok()
    }

    async fn send(&self, call: KubeCall) -> Result<Value, RequestError> {
        let writes = call.method != "GET";
        if writes && self.is_stopped() {
            return Err(RequestError::Stopped);
        }
        body_of(self.exchange(&call).await)
    }

    /// Sends a write as a dry run, also after the confirmation.
    pub(in crate::gate) async fn try_out(&self, call: &KubeCall) -> Result<Value, RequestError> {
        body_of(self.writer.send(call, true).await)
    }

    /// The journal and the context of the confirmed change. A dry run has none.
    pub(in crate::gate) fn journal(&self) -> Option<(&Journal, &str)> {
        let (journal, intent) = self.confirmed?;
        Some((journal, &intent.context))
    }

    /// The user's reason for the confirmed change. It is empty for a dry run.
    pub(in crate::gate) fn reason(&self) -> &str {
        self.confirmed.map_or("", |(_, intent)| &intent.reason)
    }

    /// The address of the API server.
    pub(in crate::gate) fn server(&self) -> &str {
        &self.writer.server
    }

    /// Journals a note about objects, under the ID of the change. A dry run journals nothing.
    pub(in crate::gate) fn note(
        &self,
        objects: Vec<String>,
        text: &str,
        lines: Vec<String>,
    ) -> io::Result<()> {
        let Some((journal, intent)) = self.confirmed else {
            return Ok(());
        };
        let record = Record {
            who: intent.who.clone(),
            context: intent.context.clone(),
            reason: text.into(),
            objects,
            plan: lines,
            ..Record::new(EntryKind::Note, &intent.id, &Time::now().to_string())
        };
        journal.append(&record).map(drop)
    }

    /// Calls `read` until it reports the end, and shows each state as `TITLE STATE`. Returns the last
    /// state, as an error unless it is [`Progress::Done`].
    pub(in crate::gate) async fn wait_for<F>(
        &self,
        title: &str,
        timeout: Duration,
        mut read: impl FnMut() -> F,
    ) -> Result<String, WaitResult>
    where
        F: Future<Output = Result<Progress, RequestError>>,
    {
        let report = |state: String| (self.on_progress)(format!("{title} {state}"));
        let unreadable =
            |err: RequestError| Progress::Unreadable(format!("could not be read: {err}"));
        let wait = self
            .writer
            .wait(timeout)
            .every(POLL_INTERVAL)
            .reporting_to(&report);
        let unfinished = match wait.until(|| read().unwrap_or_else(unreadable)).await {
            Ok(state) => return Ok(format!("{title} {state}")),
            Err(unfinished) => unfinished,
        };
        let state = format!("{title} {}", unfinished.state);
        Err(match unfinished.end {
            WaitEnd::Failed => WaitResult::Failed(state),
            WaitEnd::Blocked => WaitResult::Blocked(state),
            _ if self.is_stopped() => {
                WaitResult::Stopped(format!("no longer waiting. Now {state}"))
            }
            _ => WaitResult::Unknown(state),
        })
    }
}

fn body_of(response: Response) -> Result<Value, RequestError> {
    match response {
        Response::Ok(body) => Ok(body),
        Response::Rejected(code, message) => Err(RequestError::Rejected { code, message }),
        Response::Unknown(err) => Err(RequestError::Lost(err)),
    }
}

fn awaits_keeping(response: &Response) -> bool {
    matches!(response, Response::Rejected(_, message)
        if Refusal::find(message).is_some_and(|refusal| refusal.ends_with_keeping()))
}
