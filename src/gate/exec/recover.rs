//! Finds the outcome of a change that was interrupted before it was journalled.

use serde_json::Value;

use super::kube::{readiness::has_ended, status};
use crate::{
    domain::{Kind, ObjectRef, Subject, SubjectError, Time},
    journal::{EntryKind, Journal, Record},
    sources::{
        kube::{KubeReader, ReaderError},
        proxmox::{self, ProxmoxSettings, PveError},
        timeout::RequestTimeout,
    },
};

/// The state of an interrupted change's objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settled {
    /// The ID of the intent.
    pub id: String,
    /// The state of its objects, or why they could not be read.
    pub words: String,
    /// Whether the outcome was written to the journal.
    pub recorded: bool,
}

/// Read-only clients used to find the outcome of an interrupted change.
#[derive(Clone, Copy)]
pub(crate) struct Readers<'a> {
    /// The cluster's reader.
    pub kube: Option<&'a KubeReader>,
    /// The Proxmox VE installations.
    pub proxmox: &'a [ProxmoxSettings],
}

/// The reason why the state of an object is not known.
#[derive(Debug, thiserror::Error)]
enum StateError {
    #[error(transparent)]
    InvalidName(SubjectError),
    #[error("{object} could not be read: {source}")]
    Unreadable { object: String, source: ReadFailure },
    #[error("{object} is not in this cluster: check it in {instance}")]
    OtherCluster { object: String, instance: String },
}

/// The reason why an object could not be read.
#[derive(Debug, thiserror::Error)]
enum ReadFailure {
    #[error("{0} is not configured")]
    UnknownHost(String),
    #[error("no cluster is connected")]
    NoCluster,
    #[error(transparent)]
    Proxmox(PveError),
    #[error(transparent)]
    Kube(Box<ReaderError>),
}

/// Reads the objects of an intent and journals their state as its outcome. If one cannot be read, the intent
/// stays open and is offered again. `timeout` is for the requests to Proxmox VE.
pub(crate) async fn recover(
    readers: Readers<'_>,
    timeout: RequestTimeout,
    journal: &Journal,
    intent: &Record,
) -> Settled {
    let mut states = Vec::new();
    let mut all_read = true;
    for line in &intent.objects {
        match current_state(readers, timeout, line).await {
            Ok(state) => states.push(state),
            Err(err) => {
                all_read = false;
                states.push(err.to_string());
            }
        }
    }
    if states.is_empty() {
        states.push(
            "the record names no object to read; check manually whether the change was made".into(),
        );
    }
    let words = format!(
        "unknown: interrupted before it finished. Now {}",
        states.join("; ")
    );
    let outcome = Record {
        context: intent.context.clone(),
        command: intent.command.clone(),
        result: words.clone(),
        ..Record::new(EntryKind::Outcome, &intent.id, &Time::now().to_string())
    };
    let recorded = all_read && journal.append(&outcome).is_ok();
    tracing::info!(
        id = intent.id,
        all_read,
        recorded,
        "checked an interrupted change"
    );
    Settled {
        id: intent.id.clone(),
        words,
        recorded,
    }
}

/// Describes the current state of an object that the journal records as `deploy/ns/name uid U`. A
/// suffix ` of INSTANCE` names an Argo CD instance, which may run in another cluster.
async fn current_state(
    readers: Readers<'_>,
    timeout: RequestTimeout,
    line: &str,
) -> Result<String, StateError> {
    let (short, uid) = line.split_once(" uid ").unwrap_or((line, ""));
    let unreadable = |source| StateError::Unreadable {
        object: short.to_owned(),
        source,
    };
    if let ["lxc" | "qemu", host, _] = short.split('/').collect::<Vec<_>>()[..] {
        let settings = readers
            .proxmox
            .iter()
            .find(|settings| settings.name == host)
            .ok_or_else(|| unreadable(ReadFailure::UnknownHost(host.to_owned())))?;
        return match proxmox::guest_state(settings, timeout, uid).await {
            Ok(state) => Ok(format!("{short} is {state}")),
            Err(err) => Err(unreadable(ReadFailure::Proxmox(err))),
        };
    }
    // a silence is recorded with its matchers in place of a UID
    if short.starts_with("alert/") && uid.starts_with('{') {
        return Ok(format!("{uid} may be silenced: check it in Alertmanager"));
    }
    let reader = readers
        .kube
        .ok_or_else(|| unreadable(ReadFailure::NoCluster))?;
    let (uid, instance) = uid
        .split_once(" of ")
        .map_or((uid, None), |(uid, instance)| (uid, Some(instance)));
    let object = recorded_subject(reader, short)
        .await
        .map(|subject| ObjectRef {
            key: crate::domain::Key {
                namespace: subject.namespace.unwrap_or_default(),
                name: subject.name,
            },
            kind: subject.kind,
        })
        .map_err(StateError::InvalidName)?;
    let unreadable = |err: ReaderError| unreadable(ReadFailure::Kube(err.into()));
    let now = reader.find_json(&object).await.map_err(unreadable)?;
    let is_same = now
        .as_ref()
        .is_some_and(|now| now["metadata"]["uid"] == uid);
    match (now, instance) {
        (_, Some(instance)) if !is_same => Err(StateError::OtherCluster {
            object: short.to_owned(),
            instance: instance.to_owned(),
        }),
        (None, _) => Ok(format!("{short} no longer exists")),
        (Some(_), _) if !is_same => Ok(format!("{short} was recreated under the same name")),
        (Some(now), _) => {
            let left = pods_left_to_evict(reader, &object, &now)
                .await
                .map_err(unreadable)?;
            Ok(format!(
                "{short} {}{left}",
                status::state(&object.kind, &now)
            ))
        }
    }
}

/// Parses `kind/namespace/name`. The journal has a kind outside [`Kind`] in lower case, so only
/// discovery knows it.
async fn recorded_subject(reader: &KubeReader, short: &str) -> Result<Subject, SubjectError> {
    let subject = Subject::as_typed(short)?;
    match reader.kind_spelled(&subject.kind).await {
        Some(kind) if Kind::typed(&subject.kind).is_none() => Ok(Subject { kind, ..subject }),
        _ => short.parse(),
    }
}

/// For a cordoned node, describes how many pods a drain would still evict.
async fn pods_left_to_evict(
    reader: &KubeReader,
    node: &ObjectRef,
    now: &Value,
) -> Result<String, ReaderError> {
    if *node.kind != *Kind::Node.as_str() || now["spec"]["unschedulable"] != true {
        return Ok(String::new());
    }
    let query = format!("fieldSelector=spec.nodeName%3D{}", node.key.name);
    let mut left = 0;
    let count = |page: &str| {
        let page: Value = serde_json::from_str(page).unwrap_or_default();
        let pods = page["items"].as_array().into_iter().flatten();
        left += pods.filter(|pod| is_evictable(pod)).count();
    };
    reader
        .visit_pages("/api/v1/pods", &query, false, count)
        .await?;
    Ok(match left {
        0 => ", and no pod is left to evict".into(),
        1 => ", and 1 pod is left to evict".into(),
        left => format!(", and {left} pods are left to evict"),
    })
}

/// Whether a drain evicts a pod: it has not finished, and is neither a static nor a DaemonSet pod.
fn is_evictable(pod: &Value) -> bool {
    let meta = &pod["metadata"];
    let mut owners = meta["ownerReferences"].as_array().into_iter().flatten();
    let is_static = !meta["annotations"]["kubernetes.io/config.mirror"].is_null();
    let stays = owners.any(|owner| owner["kind"] == "DaemonSet" || owner["kind"] == "Node");
    !has_ended(pod) && !is_static && !stays
}

/// Ends the interrupted changes of the same objects, once a later run has finished the job.
pub(super) fn close_earlier(journal: &Journal, finished: &Record) -> std::io::Result<()> {
    let is_same = |record: &Record| {
        record.context == finished.context
            && (record.objects == finished.objects || record.command == finished.command)
    };
    for intent in journal.verify()?.open.into_iter().filter(is_same) {
        journal.append(&Record {
            context: intent.context,
            command: intent.command,
            result: "stopped: it was interrupted, and a later rebind has brought the volume back"
                .into(),
            ..Record::new(EntryKind::Outcome, &intent.id, &Time::now().to_string())
        })?;
    }
    Ok(())
}
