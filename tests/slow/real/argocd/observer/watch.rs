//! The observer's own view of the cluster. It uses none of the program's code.

use std::{collections::BTreeSet, fmt};

use futures::StreamExt;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{
    Api, ResourceExt,
    api::{ListParams, WatchEvent, WatchParams},
};
use tokio::{sync::mpsc, time::timeout};

use super::stage::{Stage, snapshots};
use crate::common::pty::TIMEOUT;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pvc {
    pub namespace: String,
    pub name: String,
}

impl fmt::Display for Pvc {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

struct Event {
    pvc: Pvc,
    uid: String,
    is_deleted: bool,
}

pub struct Observer<'a> {
    stage: &'a Stage,
    events: mpsc::UnboundedReceiver<Event>,
    /// The UIDs of the PVCs whose deletion was reported.
    reported: BTreeSet<String>,
}

impl<'a> Observer<'a> {
    /// Starts to watch the PVCs of all namespaces.
    pub async fn start(stage: &'a Stage) -> Self {
        let api = Api::<PersistentVolumeClaim>::all(stage.argo.cluster.client());
        let list = api.list(&ListParams::default()).await.unwrap();
        let (tx, events) = mpsc::unbounded_channel();
        tokio::spawn(watch(api, list.metadata.resource_version.unwrap(), tx));
        Self {
            stage,
            events,
            reported: BTreeSet::new(),
        }
    }

    /// Returns the PVCs that were deleted, or became Terminating, since the last call.
    pub async fn deleted_pvcs(&mut self) -> Vec<Pvc> {
        // A watch delivers in order, so the marker arrives after every earlier change.
        let marker = self.stage.create_marker().await;
        let mut deleted = Vec::new();
        loop {
            let event = timeout(TIMEOUT, self.events.recv()).await.unwrap();
            let event = event.expect("the watch has failed");
            if event.uid == marker {
                return deleted;
            }
            if event.is_deleted && self.reported.insert(event.uid) {
                deleted.push(event.pvc);
            }
        }
    }

    /// Whether a VolumeSnapshot of the PVC is ready now.
    pub async fn sees_snapshot_of(&self, pvc: &Pvc) -> bool {
        let list = self.stage.argo.get(&snapshots(&pvc.namespace)).await;
        let list = list.unwrap();
        list["items"].as_array().unwrap().iter().any(|snapshot| {
            snapshot["spec"]["source"]["persistentVolumeClaimName"] == pvc.name.as_str()
                && snapshot["status"]["readyToUse"] == true
                && snapshot["metadata"]["deletionTimestamp"].is_null()
        })
    }
}

/// Sends every change after `version`. It resumes a watch that timed out, and ends on any error, so that
/// no change is missed unnoticed.
async fn watch(
    api: Api<PersistentVolumeClaim>,
    mut version: String,
    events: mpsc::UnboundedSender<Event>,
) {
    while let Ok(stream) = api.watch(&WatchParams::default(), &version).await {
        let mut stream = Box::pin(stream);
        while let Some(event) = stream.next().await {
            let (object, is_gone) = match event {
                Ok(WatchEvent::Added(object) | WatchEvent::Modified(object)) => (object, false),
                Ok(WatchEvent::Deleted(object)) => (object, true),
                Ok(WatchEvent::Bookmark(bookmark)) => {
                    version = bookmark.metadata.resource_version;
                    continue;
                }
                Ok(WatchEvent::Error(_)) | Err(_) => return,
            };
            version = object.resource_version().unwrap();
            let event = Event {
                pvc: Pvc {
                    namespace: object.namespace().unwrap(),
                    name: object.name_any(),
                },
                uid: object.uid().unwrap(),
                is_deleted: is_gone || object.metadata.deletion_timestamp.is_some(),
            };
            if events.send(event).is_err() {
                return;
            }
        }
    }
}
