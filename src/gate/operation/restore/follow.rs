//! The checks and waits that all restores share.

use serde_json::Value;

use super::in_place::SELECTED_NODE;
use crate::{
    domain::{
        Custom, Key, Text,
        json::{name, text_at},
    },
    gate::{
        DryRun,
        exec::{
            kube::session::{RequestError, Session},
            wait::Progress,
        },
        model::outcome::WaitResult,
        operation::{
            requests::{core, is_deleted, uses},
            step::STEP_TIMEOUT,
        },
    },
};

/// The gRPC codes with which a CSI driver says that asking again is useless.
const FINAL_CODES: [&str; 4] = ["NotFound", "InvalidArgument", "OutOfRange", "Unimplemented"];

pub(super) fn pvc_path(pvc: &Key) -> String {
    let collection = core(&pvc.namespace, "persistentvolumeclaims");
    format!("{collection}/{}", pvc.name)
}

pub(super) fn refuse<T>(reason: impl Into<String>) -> Result<T, DryRun> {
    Err(DryRun::Refused(reason.into()))
}

/// A copy as it was shown.
#[derive(Debug)]
pub(super) struct ShownCopy {
    path: String,
    title: String,
    uid: Text,
}

impl ShownCopy {
    pub(super) fn of(copy: &Custom) -> Self {
        let plural = format!("{}s", copy.kind.to_lowercase());
        let version = &copy.api_version;
        let name = copy.meta.name();
        let path = match copy.meta.namespace().as_str() {
            "" => format!("/apis/{version}/{plural}/{name}"),
            namespace => format!("/apis/{version}/namespaces/{namespace}/{plural}/{name}"),
        };
        Self {
            path,
            title: format!("{} {name}", copy.kind),
            uid: copy.meta.uid.clone(),
        }
    }

    /// Refuses a copy that is gone, was replaced, or is being deleted.
    pub(super) async fn check(&self, session: &Session<'_>) -> Result<(), DryRun> {
        let title = &self.title;
        match session.get(&self.path).await? {
            None => refuse(format!("{title} does not exist")),
            Some(copy) if text_at(&copy, "/metadata/uid") != &*self.uid => refuse(format!(
                "{title} was replaced by a new object with the same name"
            )),
            Some(copy) if is_deleted(&copy) || copy["status"]["phase"] == "Deleting" => {
                refuse(format!("{title} is being deleted"))
            }
            Some(_) => Ok(()),
        }
    }
}

/// Returns the newest event about an object that matches. Events are only an
/// explanation, so a failure to read them is no error.
async fn last_event(
    session: &Session<'_>,
    object: &Value,
    is_wanted: fn(&Value) -> bool,
) -> Option<Value> {
    let events = core(text_at(object, "/metadata/namespace"), "events");
    let path = format!(
        "{events}?fieldSelector=involvedObject.name%3D{}",
        name(object)
    );
    let events = session.list(&path).await.ok()?.into_iter();
    let time = |event: &Value| {
        let fields = ["/series/lastObservedTime", "/lastTimestamp", "/eventTime"];
        fields
            .map(|field| text_at(event, field).to_owned())
            .into_iter()
            .max()
    };
    events
        .filter(|event| event["involvedObject"]["uid"] == object["metadata"]["uid"])
        .filter(is_wanted)
        .max_by_key(time)
}

fn is_warning(event: &Value) -> bool {
    event["type"] == "Warning"
}

/// The reason why the kubelet does not start a container of a pod.
fn waiting_message(pod: &Value) -> Option<&str> {
    let lists = ["initContainerStatuses", "containerStatuses"].into_iter();
    let containers = lists
        .filter_map(|list| pod["status"][list].as_array())
        .flatten();
    let mut messages = containers.map(|container| text_at(container, "/state/waiting/message"));
    messages.find(|message| !message.is_empty())
}

/// Describes a pod that is not ready, worded to follow its name.
pub(super) async fn pod_state(session: &Session<'_>, pod: &Value) -> String {
    if let Some(message) = waiting_message(pod) {
        return format!("is waiting: {message}");
    }
    let phase = text_at(pod, "/status/phase");
    let is_current = |event: &Value| {
        // it has a node by now
        event["reason"] != "FailedScheduling" || pod["spec"]["nodeName"].is_null()
    };
    match last_event(session, pod, is_warning)
        .await
        .filter(is_current)
    {
        Some(event) => format!("is {phase}: {}", text_at(&event, "/message")),
        None => format!("is {phase}"),
    }
}

/// Reads how far the volume of a PVC is.
pub(super) async fn pvc_progress(
    session: &Session<'_>,
    pvc: &Key,
) -> Result<Progress, RequestError> {
    let Some(pvc) = session
        .get(&pvc_path(pvc))
        .await?
        .filter(|pvc| !is_deleted(pvc))
    else {
        return Ok(Progress::Failed("was deleted".into()));
    };
    if pvc["status"]["phase"] == "Bound" {
        return Ok(Progress::Done("is Bound".into()));
    }
    let event = match last_event(session, &pvc, is_warning).await {
        Some(warning) => Some(warning),
        None => last_event(session, &pvc, |_| true).await,
    };
    let Some(message) = event.as_ref().map(|event| text_at(event, "/message")) else {
        return Ok(Progress::Running("is Pending".into()));
    };
    let is_final = |code: &&str| message.contains(&format!("code = {code} "));
    Ok(if FINAL_CODES.iter().any(is_final) {
        Progress::Retrying(format!("stays Pending: {message}"))
    } else {
        Progress::Running(format!("is Pending: {message}"))
    })
}

/// Whether a PVC gets its volume only once a pod uses it, and none does.
pub(super) async fn awaits_first_pod(session: &Session<'_>, pvc: &Value) -> bool {
    let class = text_at(pvc, "/spec/storageClassName");
    let has_node = pvc["metadata"]["annotations"][SELECTED_NODE].is_string();
    if pvc["status"]["phase"] == "Bound" || class.is_empty() || has_node {
        return false;
    }
    let class = format!("/apis/storage.k8s.io/v1/storageclasses/{class}");
    let Ok(Some(class)) = session.get(&class).await else {
        return false;
    };
    if class["volumeBindingMode"] != "WaitForFirstConsumer" {
        return false;
    }
    let pods = core(text_at(pvc, "/metadata/namespace"), "pods");
    let pods = session.list(&pods).await;
    pods.is_ok_and(|pods| !pods.iter().any(|pod| uses(pod, name(pvc))))
}

/// Waits until a restored PVC is bound, unless only a pod can make that happen.
pub(super) async fn wait_until_bound(session: &Session<'_>, pvc: &Value) -> Result<(), WaitResult> {
    let key = Key::new(text_at(pvc, "/metadata/namespace"), name(pvc));
    let title = format!("PVC {key}");
    if awaits_first_pod(session, pvc).await {
        return Err(WaitResult::Blocked(format!(
            "{title} was created, but gets its data only when a pod first uses it (WaitForFirstConsumer). Keep the copy until then"
        )));
    }
    let read = || pvc_progress(session, &key);
    session.wait_for(&title, STEP_TIMEOUT, read).await.map(drop)
}
