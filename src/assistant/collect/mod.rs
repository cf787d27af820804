//! Reads what the evidence for a fault needs, from the cluster or from a dump.

mod extract;
mod manifests;

use crate::{
    assistant::evidence::{self, Collector, EvidenceBundle, Extent, Piece},
    context::Ctx,
    domain::{Key, Kind, LogBook, LogKey, LogSize, Lookup, ObjectRef, Text},
    insight::diagnosis::Runbooks,
    investigation::{self, input},
    snapshot::{
        Snapshot,
        fetcher::{self, Batch},
    },
    sources::config_data::SecretAccess,
    stores::journal,
};

/// Maximum number of rounds of reading. A pod names a PVC, which names a StorageClass, which names
/// a driver, whose pod names its ConfigMap.
const ROUNDS: usize = 6;

/// The reason why a single piece cannot be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PieceError {
    #[error("{} does not exist", .0.short())]
    Absent(ObjectRef),
    #[error("cannot read {}: {reason}", object.short())]
    NotRead { object: ObjectRef, reason: Text },
    #[error("pod {pod} has no container {container}; it has {}", known.join(", "))]
    NoContainer {
        pod: Key,
        container: Text,
        known: Vec<String>,
    },
    #[error("cannot read the log of {}/{}/{}: {reason}", key.namespace, key.pod, key.container)]
    NoLog { key: LogKey, reason: Text },
}

/// Collects the evidence for an object. Returns `None` if the object is unknown.
pub(crate) async fn collect(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
) -> Option<EvidenceBundle> {
    collect_within(
        ctx,
        snapshot,
        runbooks,
        object,
        Extent::Whole,
        evidence::MAX_BYTES,
    )
    .await
}

/// Like [`collect`], with another extent and limit of the size.
pub(crate) async fn collect_within(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
    extent: Extent,
    max_bytes: usize,
) -> Option<EvidenceBundle> {
    let diagnosis = investigation::diagnose_object(ctx, snapshot, runbooks, object).await?;
    let mut collector = Collector::new(&input(ctx, snapshot, runbooks), diagnosis.into_diagnosis());
    for _ in 0..ROUNDS {
        let wanted = collector.wanted(&input(ctx, snapshot, runbooks));
        let logs = wanted.logs.into_iter().map(|key| (key, LogSize::Recent));
        let batch = Batch {
            logs: logs.collect(),
            details: wanted.details,
        };
        if !snapshot.fetch(batch).await && wanted.manifests.is_empty() {
            break;
        }
        let with_secrets = snapshot.reads_secrets();
        let (read, extracts) = manifests::read(ctx, snapshot, wanted.manifests, with_secrets).await;
        collector.add(read, extracts);
    }
    let actions = match snapshot.reader() {
        Some(reader) => journal::actions(ctx, reader.context()),
        None if !snapshot.inventory.has_cluster() => journal::actions(ctx, ""),
        None => Vec::new(),
    };
    Some(collector.finish(&input(ctx, snapshot, runbooks), &actions, extent, max_bytes))
}

/// Reads one object as a masked piece of at most 16 kB. Of a Secret it has only the keys.
pub(crate) async fn manifest(
    ctx: &Ctx,
    snapshot: &Snapshot,
    object: &ObjectRef,
) -> Result<Piece, PieceError> {
    let manifest = whole_manifest(ctx, snapshot, object).await?;
    Ok(evidence::manifest_piece(object, &manifest))
}

/// Like [`manifest`], but leaves nothing out.
pub(crate) async fn whole_manifest(
    ctx: &Ctx,
    snapshot: &Snapshot,
    object: &ObjectRef,
) -> Result<serde_json::Value, PieceError> {
    let (mut answers, _) = manifests::read(ctx, snapshot, vec![object.clone()], false).await;
    let object = object.clone();
    match answers.remove(&object) {
        Some(Lookup::Found(manifest)) => Ok(manifest),
        Some(Lookup::NotRead(reason)) => Err(PieceError::NotRead { object, reason }),
        Some(Lookup::Absent) | None => Err(PieceError::Absent(object)),
    }
}

/// Reads one container's log as a masked piece of at most 16 kB: its templates, its fatal trace and
/// both its ends.
pub(crate) async fn log(snapshot: &Snapshot, key: &LogKey) -> Result<Piece, PieceError> {
    let mut fetched = LogBook::new();
    let logs = match snapshot.reader() {
        None => &snapshot.logs,
        Some(reader) => {
            check_container(snapshot, key)?;
            let batch = Batch {
                logs: vec![(key.clone(), LogSize::Recent)],
                details: Vec::new(),
            };
            let timeout = snapshot.request_timeout;
            let answers = fetcher::fetch(&reader, &SecretAccess::NamesOnly, batch, timeout).await;
            for (key, _, log) in answers.logs {
                fetched.put_log(key, log);
            }
            &fetched
        }
    };
    evidence::log_piece(logs, key).ok_or_else(|| {
        let reason = logs.at(key).and_then(Result::err);
        PieceError::NoLog {
            key: key.clone(),
            reason: reason.unwrap_or("the dump does not have it").into(),
        }
    })
}

/// Checks that a log belongs to a known container, because its names become part of a URL.
fn check_container(snapshot: &Snapshot, key: &LogKey) -> Result<(), PieceError> {
    let object = ObjectRef::new("Pod", &key.namespace, &key.pod);
    let inventory = &snapshot.inventory;
    let pod = match inventory.look_up(Kind::Pod, &inventory.pods, &object.key) {
        Lookup::Found(pod) => pod,
        Lookup::Absent => return Err(PieceError::Absent(object)),
        Lookup::NotRead(reason) => return Err(PieceError::NotRead { object, reason }),
    };
    let names = || pod.spec.all_containers().map(|container| &container.name);
    if names().any(|name| *name == key.container) {
        return Ok(());
    }
    Err(PieceError::NoContainer {
        pod: object.key,
        container: key.container.clone(),
        known: names().map(ToString::to_string).collect(),
    })
}
