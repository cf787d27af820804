//! Sends the objects and the freshness of a built-in kind to the inventory.

use std::{collections::BTreeSet, ops::ControlFlow, time::Duration};

use tokio::sync::{mpsc, watch};

use super::{list_decoder::ListDecoder, partial_access::PartialAccess};
use crate::{
    domain::{Freshness, Key, Kind, Object, Text, Time},
    inventory::{ObjectChange, Update},
    sources::{
        kube::{
            client::{
                health::{self, Health},
                http::{Getter, JSON, PROTOBUF, ReadError},
            },
            decode,
            driver::{
                Driver, Endpoint, Interruption, ObjectEvent, PageBody, Priority, ReadMode,
                ReadRequest, Subscriber,
            },
            translate::{SharedTranslator, Translator},
            wire::ListMeta,
        },
        timeout::mark_timeout,
    },
};

const PROTOBUF_WATCH: &str = "application/vnd.kubernetes.protobuf;stream=watch,application/json";
/// Number of objects per page.
const PAGE_SIZE: usize = 1000;
/// Number of objects of a paged list that are sent to the inventory together.
const LIST_BATCH: usize = 256;
/// Maximum number of events in one update.
const EVENT_BATCH: usize = 512;

/// Watches one kind and sends its changes to the inventory.
pub(in crate::sources::kube) struct Watcher {
    pub getter: Getter,
    pub kind: Kind,
    /// Path of the list.
    pub path: String,
    /// Namespace, or `None` for all namespaces.
    pub namespace: Option<Text>,
    pub mode: ReadMode,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Receiver<Health>,
    /// Set if `namespace` is one of several that are watched.
    pub partial: Option<PartialAccess>,
    /// Interns the parts that objects have in common.
    pub translator: SharedTranslator,
}

impl Watcher {
    /// Watches until the receiver is dropped (`None`), or until the kind is forbidden or not found
    /// (that error).
    pub(in crate::sources::kube) async fn run(self) -> Option<ReadError> {
        let getter = self.getter.clone();
        let health = self.health.clone();
        let mode = self.mode.clone();
        let subscriber = BuiltinSubscriber {
            watcher: self,
            changes: Vec::new(),

            streamed: BTreeSet::new(),
            is_listed: false,
            live_at: None,
            is_live: false,
        };
        let driver = Driver::new(getter, health, mode, subscriber);
        driver.with_fast_start().run().await
    }
}

/// A running [`Watcher`].
struct BuiltinSubscriber {
    watcher: Watcher,

    /// Events that were not sent yet.
    changes: Vec<ObjectChange>,

    /// Keys seen in the streaming list.
    streamed: BTreeSet<Key>,
    is_listed: bool,
    live_at: Option<Time>,
    /// Whether no failure was detected since `live_at`.
    is_live: bool,
}

/// The keys of a paged list so far.
#[derive(Default)]
struct ListedKeys {
    keys: Vec<Key>,
    /// Number of objects in the whole list, if the server has reported it.
    total: Option<usize>,
}

impl Subscriber for BuiltinSubscriber {
    type Listing = ListedKeys;
    const PRIORITY: Priority = Priority::High;

    fn endpoint(&self) -> Endpoint {
        let (list_accept, watch_accept) = if self.watcher.kind.resource().builtin {
            (PROTOBUF, PROTOBUF_WATCH)
        } else {
            (JSON, JSON)
        };
        Endpoint {
            path: self.watcher.path.clone(),
            selectors: String::new(),
            page_size: PAGE_SIZE,
            list_accept,
            watch_accept,
            has_bookmarks: true,
        }
    }

    fn name(&self) -> (Text, Option<Text>) {
        (
            self.watcher.kind.as_str().into(),
            self.watcher.namespace.clone(),
        )
    }

    fn is_closed(&self) -> bool {
        self.watcher.tx.is_closed()
    }

    async fn prepare(&mut self, request: ReadRequest) {
        self.is_listed = request == ReadRequest::Watch;
        self.streamed.clear();
    }

    async fn read_page(
        &mut self,
        listing: &mut ListedKeys,
        mut body: PageBody<'_>,
    ) -> Result<ListMeta, Interruption> {
        let translator = &self.watcher.translator;
        let mut decoder = ListDecoder::new(self.watcher.kind, body.encoding);
        let mut batch = Vec::new();
        while let Some(chunk) = body.next_chunk().await? {
            batch.extend(translator.with(|shared| decoder.feed(&chunk, shared))?);
            if batch.len() >= LIST_BATCH {
                self.send_objects(listing, std::mem::take(&mut batch))
                    .await?;
            }
        }
        let mut page = translator.with(|shared| decoder.finish(shared))?;
        page.objects.append(&mut batch);
        let left = page.remaining.and_then(|left| usize::try_from(left).ok());
        listing.total = left.map(|left| left + listing.keys.len() + page.objects.len());
        self.send_objects(listing, page.objects).await?;
        Ok(ListMeta {
            resource_version: page.resource_version,
            next: page.next,
            remaining_item_count: page.remaining,
        })
    }

    async fn finish_list(&mut self, listing: ListedKeys, _: &str) -> Result<(), Interruption> {
        if self.live_at.is_some() {
            self.watcher.translator.with(Translator::sweep_if_grown);
        }
        self.send_keys(listing.keys).await?;
        self.on_live().await
    }

    async fn apply(&mut self, event: ObjectEvent) -> Result<Text, Interruption> {
        let kind = self.watcher.kind;
        let (change, version) = if event.is_deletion {
            let meta = event.metadata()?;
            let key = Key::new(&meta.namespace, &meta.name);
            self.streamed.remove(&key);
            (ObjectChange::Gone(kind, key), meta.resource_version.into())
        } else {
            let translator = &self.watcher.translator;
            let object = translator
                .with(|shared| decode::object(shared, kind, event.encoding, &event.object))?;
            if !self.is_listed {
                self.streamed.insert(object.meta().key.clone());
            }
            let version = object.meta().resource_version.clone();
            (ObjectChange::Put(object), version)
        };
        self.changes.push(change);
        if self.changes.len() >= EVENT_BATCH {
            self.send_changes().await?;
        }
        Ok(version)
    }

    async fn flush(&mut self) -> Result<(), Interruption> {
        if self.changes.is_empty() {
            return Ok(());
        }
        self.send_changes().await?;
        self.report_loading(self.streamed.len(), None).await
    }

    async fn finish_streaming_list(&mut self) -> Result<(), Interruption> {
        self.send_changes().await?;
        let keys = std::mem::take(&mut self.streamed);
        self.send_keys(keys.into_iter().collect()).await
    }

    async fn on_live(&mut self) -> Result<(), Interruption> {
        let now = Time::now();
        self.live_at = Some(now);
        self.is_live = true;
        let freshness = match (&self.watcher.partial, &self.watcher.namespace) {
            (Some(partial), Some(namespace)) => partial.listed(namespace),
            _ => Some(Freshness::Live(now)),
        };
        match freshness {
            Some(freshness) => self.report(freshness).await,
            None => Ok(()),
        }
    }

    async fn on_silence(&mut self, reason: Text) -> Result<(), Interruption> {
        self.report_stale(&ReadError::Transport(reason), health::INTERVAL)
            .await
    }

    async fn on_failure(&mut self, err: &ReadError, delay: Duration) -> ControlFlow<()> {
        if matches!(err, ReadError::Forbidden(..) | ReadError::NotFound(_)) {
            return ControlFlow::Break(());
        }
        // The driver ends once the receiver is dropped.
        self.report_stale(err, delay).await.ok();
        ControlFlow::Continue(())
    }

    async fn on_polling(&mut self) {
        self.is_live = false;
    }
}

impl BuiltinSubscriber {
    async fn send_objects(
        &self,
        listing: &mut ListedKeys,
        objects: Vec<Object>,
    ) -> Result<(), Interruption> {
        if objects.is_empty() {
            return Ok(());
        }
        let keys = objects.iter().map(|object| object.meta().key.clone());
        listing.keys.extend(keys);
        let changes = objects.into_iter().map(ObjectChange::Put).collect();
        self.send(Update::Changes(changes)).await?;
        self.report_loading(listing.keys.len(), listing.total).await
    }

    /// Sends the keys of a complete list.
    async fn send_keys(&mut self, keys: Vec<Key>) -> Result<(), Interruption> {
        self.is_listed = true;
        tracing::debug!(
            kind = self.watcher.kind.as_str(),
            namespace = self.watcher.namespace.as_deref(),
            "list completed"
        );
        self.send(Update::Listed {
            kind: self.watcher.kind,
            namespace: self.watcher.namespace.clone(),
            keys,
        })
        .await
    }

    async fn send_changes(&mut self) -> Result<(), Interruption> {
        if self.changes.is_empty() {
            return Ok(());
        }

        let changes = std::mem::take(&mut self.changes);
        self.send(Update::Changes(changes)).await?;
        if self.is_listed {
            self.watcher.translator.with(Translator::sweep_if_grown);
        }
        Ok(())
    }

    /// Reports the progress of the first list.
    async fn report_loading(&self, count: usize, total: Option<usize>) -> Result<(), Interruption> {
        match self.live_at {
            None => self.report(Freshness::Loading(count, total)).await,
            Some(_) => Ok(()),
        }
    }

    async fn report_stale(&mut self, err: &ReadError, delay: Duration) -> Result<(), Interruption> {
        // An open watch was up to date until the last response from the server.
        if std::mem::take(&mut self.is_live)
            && let Some((_, last_response)) = self.watcher.health.borrow().outage()
        {
            self.live_at = self.live_at.max(last_response);
        }
        let why: Text = err.to_string().into();
        if err.is_timeout() {
            mark_timeout(&self.watcher.tx, &why).await;
        }
        let retry = Time::now().checked_add(delay).ok();
        let freshness = match self.live_at {
            Some(since) => Freshness::Stale { since, why, retry },
            None => Freshness::Unreachable { why, retry },
        };
        self.report(freshness).await
    }

    async fn report(&self, freshness: Freshness) -> Result<(), Interruption> {
        self.send(Update::Freshness(self.watcher.kind, freshness))
            .await
    }

    async fn send(&self, update: Update) -> Result<(), Interruption> {
        let sent = self.watcher.tx.send(update).await;
        sent.map_err(|_| Interruption::Cancelled)
    }
}
