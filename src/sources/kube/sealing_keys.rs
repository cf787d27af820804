//! Follows the keys of Sealed Secrets, in the namespaces that have its controller. The requests select
//! them by their label, and accept nothing but metadata.

use std::{collections::BTreeSet, ops::ControlFlow, time::Duration};

use futures::FutureExt;
use serde_json::Value;
use tokio::{
    sync::{mpsc, watch},
    task::JoinSet,
};

use super::{
    KubeReader,
    client::{
        health::Health,
        http::{Getter, ReadError, url_encode},
    },
    decode::crd::Json,
    driver::{
        Driver, Endpoint, Interruption, ListSource, ObjectEvent, PageBody, Priority, ReadMode,
        ReadRequest, Subscriber,
    },
    other_kinds::unreadable,
    translate::Translator,
    wire::ListMeta,
};
use crate::{
    domain::{Kind, Object, ReadState, Text, Time, Workload, json::items},
    inventory::{KeyList, ObjectChange, SEALING_KEY_LABEL, SealingKey, Update},
    sources::timeout::mark_timeout,
};

/// Tells whether a Deployment runs the controller.
pub(crate) type IsController = fn(&Workload) -> bool;

/// Starts a watch of the keys for each controller that it sees.
pub(super) struct KeyWatches {
    pub getter: Getter,
    pub health: watch::Receiver<Health>,
    pub mode: ReadMode,
    pub tx: mpsc::Sender<Update>,
    pub is_controller: IsController,
}

impl KeyWatches {
    /// Passes the updates of Deployments on. A controller's keys are announced before it, so that the
    /// inventory is never complete without them. The watch outlasts the controller, as the keys do.
    pub(super) async fn run(self, mut deployments: mpsc::Receiver<Update>) {
        let mut watches = JoinSet::new();
        let mut watched = BTreeSet::new();
        while let Some(update) = deployments.recv().await {
            for namespace in self.controller_namespaces(&update) {
                if watched.insert(namespace.clone()) {
                    watches.spawn(self.announce(namespace).await.run().boxed());
                }
            }
            if self.tx.send(update).await.is_err() {
                return;
            }
        }
    }

    fn controller_namespaces(&self, update: &Update) -> Vec<Text> {
        let Update::Changes(changes) = update else {
            return Vec::new();
        };
        let namespace = |change: &ObjectChange| match change {
            ObjectChange::Put(Object::Workload(deployment)) if (self.is_controller)(deployment) => {
                Some(deployment.meta.namespace().clone())
            }
            _ => None,
        };
        changes.iter().filter_map(namespace).collect()
    }

    async fn announce(&self, namespace: Text) -> Driver<KeySubscriber> {
        let mut subscriber = KeySubscriber {
            tx: self.tx.clone(),
            list: KeyList::loading(namespace),
            sent: None,
            updated: Time::now(),
            is_live: false,
        };
        subscriber.send().await;
        Driver::new(
            self.getter.clone(),
            self.health.clone(),
            self.mode.clone(),
            subscriber,
        )
    }
}

impl KubeReader {
    /// Returns a list of keys as it is now.
    pub(super) async fn list_keys_again(&self, stored: &KeyList) -> Result<KeyList, ReadError> {
        let mut list = stored.clone();
        let endpoint = endpoint(&list.namespace);
        let mut pages = endpoint.pages(ListSource::Storage);
        let mut keys = Vec::new();
        while let Some(path) = pages.next_path() {
            let body = match self.getter.get(&path, endpoint.list_accept).await {
                Ok((_, body)) => body,
                Err(ReadError::Forbidden(..)) => {
                    list.state = ReadState::Forbidden;
                    return Ok(list);
                }
                Err(err) => return Err(err),
            };
            pages.continue_with(&add_page(&mut keys, &body)?.next);
        }
        list.replace(keys, Time::now());
        Ok(list)
    }
}

fn endpoint(namespace: &str) -> Endpoint {
    Endpoint {
        path: format!("/api/v1/namespaces/{}/secrets", url_encode(namespace)),
        selectors: format!("&labelSelector={}", url_encode(SEALING_KEY_LABEL)),
        page_size: 250,
        list_accept: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
        watch_accept: "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
        has_bookmarks: true,
    }
}

/// Adds the keys of a page, and returns its metadata.
fn add_page(keys: &mut Vec<SealingKey>, body: &[u8]) -> Result<ListMeta, ReadError> {
    let mut page: Value = serde_json::from_slice(body).map_err(unreadable)?;
    let mut translator = Translator::default();
    for secret in items(&page["items"]) {
        keys.extend(SealingKey::of(&translator.json_meta(Json(secret))));
    }
    let metadata = page.get_mut("metadata").map(Value::take);
    serde_json::from_value(metadata.unwrap_or_default()).map_err(unreadable)
}

struct KeySubscriber {
    tx: mpsc::Sender<Update>,
    list: KeyList,
    sent: Option<KeyList>,
    /// The time of the last list or event.
    updated: Time,
    /// Whether the last request has succeeded.
    is_live: bool,
}

impl KeySubscriber {
    async fn send(&mut self) {
        if self.sent.as_ref() != Some(&self.list) {
            self.sent = Some(self.list.clone());
            let update = Update::SealingKeys(self.list.clone());
            // The driver ends once the receiver is dropped.
            self.tx.send(update).await.ok();
        }
    }
}

impl Subscriber for KeySubscriber {
    type Listing = Vec<SealingKey>;
    const PRIORITY: Priority = Priority::Low;

    fn endpoint(&self) -> Endpoint {
        endpoint(&self.list.namespace)
    }

    fn name(&self) -> (Text, Option<Text>) {
        let namespace = self.list.namespace.clone();
        (Kind::Secret.as_str().into(), Some(namespace))
    }

    fn is_closed(&self) -> bool {
        self.tx.is_closed()
    }

    async fn prepare(&mut self, _: ReadRequest) {}

    async fn read_page(
        &mut self,
        keys: &mut Self::Listing,
        body: PageBody<'_>,
    ) -> Result<ListMeta, Interruption> {
        Ok(add_page(keys, &body.bytes().await?)?)
    }

    async fn finish_list(&mut self, keys: Self::Listing, _: &str) -> Result<(), Interruption> {
        self.list.replace(keys, self.updated);
        self.updated = Time::now();
        self.on_live().await
    }

    async fn apply(&mut self, event: ObjectEvent) -> Result<Text, Interruption> {
        let secret = Translator::default().json_meta(Json(&event.json()?));
        let mut keys = self.list.present.clone();
        keys.retain(|key| key.name != *secret.name());
        if !event.is_deletion {
            keys.extend(SealingKey::of(&secret));
        }
        self.updated = Time::now();
        self.list.replace(keys, self.updated);
        Ok(secret.resource_version)
    }

    async fn flush(&mut self) -> Result<(), Interruption> {
        self.send().await;
        Ok(())
    }

    async fn on_live(&mut self) -> Result<(), Interruption> {
        self.is_live = true;
        self.list.state = ReadState::Listed;
        self.flush().await
    }

    /// A single failed watch is not reported: the next one catches up within seconds.
    async fn on_failure(&mut self, err: &ReadError, _: Duration) -> ControlFlow<()> {
        let was_live = std::mem::take(&mut self.is_live);
        if err.is_timeout() {
            mark_timeout(&self.tx, &err.to_string()).await;
        }
        match err {
            _ if was_live => {}
            ReadError::Forbidden(..) => self.list.state = ReadState::Forbidden,
            _ => self.list.state = ReadState::Failed(err.to_string()),
        }
        self.send().await;
        ControlFlow::Continue(())
    }
}
