//! Keeps one server-side Table up to date.
//!
//! Every watch starts with a list. That recovers from an expired resource version, and renews the
//! cells that the server computes from its clock, such as `3 (5m ago)`.

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use tokio::{sync::mpsc, time::Instant};

use super::decode::{Page, RowDecoder};
use crate::{
    domain::{ApiKind, Denial, Freshness, Text, Time},
    inventory::{ServerRow, ServerTable, Table, TableQuery},
    sources::kube::{
        KubeReader,
        client::{
            access_review,
            http::{Getter, ReadError, url_encode},
        },
        driver::{
            Driver, Endpoint, Interruption, ObjectEvent, PageBody, Priority, ReadMode, ReadRequest,
            Refresh, Subscriber,
        },
        other_kinds::unreadable,
        wire::ListMeta,
    },
};

/// A Table, or else the objects themselves: an aggregated API need not print tables.
const ACCEPT: &str = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json";
const PAGE_SIZE: usize = 500;
/// Maximum number of rows that are kept.
const MAX_ROWS: usize = 50_000;
/// Interval between lists of a kind that cannot be watched.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// Minimum interval between states sent during a watch, because each is drawn.
const SEND_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum number of namespaces that are tried when a list is forbidden.
const MAX_ALTERNATIVES: usize = 20;

/// Lists and watches until the receiver is dropped.
pub(super) async fn follow(
    reader: &KubeReader,
    kind: ApiKind,
    mut query: TableQuery,
    tx: mpsc::Sender<ServerTable>,
) {
    if !kind.namespaced {
        query.namespace.clear();
    }
    let subscriber = TableSubscriber {
        getter: reader.getter.clone(),
        table: ServerTable {
            kind: Some(kind.clone()),
            ..ServerTable::default()
        },
        decoder: RowDecoder::new(&kind, Vec::new()),
        kind,
        query,
        tx,
        last_live: None,
        is_watching: false,
        next_send: Instant::now(),
        is_changed: false,
    };
    subscriber.send().await;
    let driver = Driver::new(
        reader.getter.clone(),
        reader.health.clone(),
        ReadMode::Watch,
        subscriber,
    );
    driver.run().await;
}

struct TableSubscriber {
    getter: Getter,
    kind: ApiKind,
    query: TableQuery,
    tx: mpsc::Sender<ServerTable>,
    table: ServerTable,
    /// Has the columns of the last list.
    decoder: RowDecoder,
    /// The last time at which the rows were known to be current.
    last_live: Option<Time>,
    /// Whether the last request was a watch.
    is_watching: bool,
    /// The earliest time at which the changes of a watch are sent.
    next_send: Instant,
    /// Whether the watch has made changes that were not sent yet.
    is_changed: bool,
}

/// The rows of a list so far.
#[derive(Default)]
struct ListedRows {
    rows: Table<ServerRow>,
    has_columns: bool,
    is_truncated: bool,
}

impl Subscriber for TableSubscriber {
    type Listing = ListedRows;
    const PRIORITY: Priority = Priority::High;

    fn endpoint(&self) -> Endpoint {
        Endpoint {
            path: self.kind.path(&url_encode(&self.query.namespace)),
            selectors: match self.query.selector.as_str() {
                "" => String::new(),
                selector => format!("&labelSelector={}", url_encode(selector)),
            },
            page_size: PAGE_SIZE,
            list_accept: ACCEPT,
            watch_accept: ACCEPT,
            has_bookmarks: false,
        }
    }

    fn name(&self) -> (Text, Option<Text>) {
        (
            self.kind.name.clone(),
            Some(self.query.namespace.as_str().into()),
        )
    }

    fn is_closed(&self) -> bool {
        self.tx.is_closed()
    }

    async fn prepare(&mut self, request: ReadRequest) {
        self.is_watching = request == ReadRequest::Watch;
        self.is_changed = false;
    }

    /// The first list is sent page by page. A later one replaces the rows once it is complete.
    async fn read_page(
        &mut self,
        listing: &mut ListedRows,
        body: PageBody<'_>,
    ) -> Result<ListMeta, Interruption> {
        let mut page: Page = serde_json::from_slice(&body.bytes().await?).map_err(unreadable)?;
        if !std::mem::replace(&mut listing.has_columns, true) {
            self.decoder = RowDecoder::new(&self.kind, page.columns());
        }
        let mut meta = std::mem::take(&mut page.metadata);
        for row in self.decoder.rows(page, Time::now()) {
            listing.is_truncated |= !put(&mut listing.rows, row);
        }
        if listing.is_truncated {
            meta.next.clear();
        }
        if !meta.next.is_empty() && self.last_live.is_none() {
            self.show(listing);
            let left = meta.remaining_item_count;
            let left = left.and_then(|count| usize::try_from(count).ok());
            let total = left.map(|left| left.saturating_add(listing.rows.len()));
            self.table.freshness = Freshness::Loading(listing.rows.len(), total);
            self.send().await;
        }
        Ok(meta)
    }

    async fn finish_list(
        &mut self,
        listing: ListedRows,
        version: &str,
    ) -> Result<(), Interruption> {
        self.show(&listing);
        let now = Time::now();
        self.last_live = Some(now);
        self.table.freshness = Freshness::Live(now);
        // Computed lists, such as metrics, have no version to watch from.
        if version.is_empty() {
            self.table.poll_seconds = Some(POLL_INTERVAL.as_secs());
        }
        self.send().await;
        Ok(())
    }

    async fn apply(&mut self, event: ObjectEvent) -> Result<Text, Interruption> {
        let page = Page::of_event(event.json()?).map_err(unreadable)?;
        for row in self.decoder.rows(page, Time::now()) {
            if event.is_deletion {
                self.table.rows.remove(&row.meta.key);
            } else {
                self.table.is_truncated |= !put(&mut self.table.rows, row);
            }
        }
        self.is_changed = true;
        // The watch of a table is never resumed.
        Ok(Text::default())
    }

    async fn flush(&mut self) -> Result<(), Interruption> {
        if self.flush_due().is_some_and(|due| due <= Instant::now()) {
            self.send().await;
            self.next_send = Instant::now() + SEND_INTERVAL;
            self.is_changed = false;
        }
        Ok(())
    }

    fn flush_due(&self) -> Option<Instant> {
        self.is_changed.then_some(self.next_send)
    }

    async fn on_silence(&mut self, reason: Text) -> Result<(), Interruption> {
        Err(ReadError::Transport(reason).into())
    }

    async fn on_failure(&mut self, err: &ReadError, _: Duration) -> ControlFlow<()> {
        if self.is_watching {
            self.last_live = Some(Time::now());
        }
        self.report(err).await;
        ControlFlow::Continue(())
    }

    async fn on_polling(&mut self) {
        self.table.poll_seconds = Some(POLL_INTERVAL.as_secs());
        self.send().await;
    }

    async fn refresh(&mut self) -> Refresh {
        match self.table.poll_seconds {
            Some(_) => Refresh::List(POLL_INTERVAL),
            None if self.is_watching => Refresh::List(SEND_INTERVAL),
            None => Refresh::Watch,
        }
    }
}

impl TableSubscriber {
    async fn send(&self) {
        // The driver ends once the receiver is dropped.
        self.tx.send(self.table.clone()).await.ok();
    }

    fn show(&mut self, listing: &ListedRows) {
        self.table.columns = self.decoder.columns.clone();
        self.table.rows = listing.rows.clone();
        self.table.is_truncated = listing.is_truncated;
    }

    /// Sends the state after a failure.
    async fn report(&mut self, err: &ReadError) {
        let why = Text::from(err.to_string());
        let freshness = match (err, self.last_live) {
            (ReadError::Forbidden(..), _) => {
                if !matches!(self.table.freshness, Freshness::Forbidden(_)) {
                    self.table.allowed_in = self.allowed_namespaces().await;
                }
                Freshness::Forbidden(Denial {
                    verb: "list".into(),
                    resource: self.kind.plural_group().into(),
                    namespace: self.query.namespace.as_str().into(),
                })
            }
            (ReadError::NotFound(_), _) => Freshness::NotInstalled,
            (_, Some(since)) => Freshness::Stale {
                since,
                why,
                retry: None,
            },
            (_, None) => Freshness::Unreachable { why, retry: None },
        };
        if !freshness.has_rows() {
            self.table.rows = Table::default();
            self.last_live = None;
        }
        self.table.freshness = freshness;
        self.send().await;
    }

    /// Returns namespaces to suggest, in which the user is known to be allowed to list the kind.
    async fn allowed_namespaces(&self) -> Vec<Text> {
        if !self.kind.namespaced {
            return Vec::new();
        }
        let getter = &self.getter;
        let mut candidates = self.query.alternatives.clone();
        for project in access_review::projects(getter).await.unwrap_or_default() {
            if !candidates.contains(&project) {
                candidates.push(project);
            }
        }
        candidates.truncate(MAX_ALTERNATIVES);
        access_review::allowed(getter, &self.kind.group, &self.kind.plural, &candidates).await
    }
}

/// Adds or replaces a row. Returns `false` if there is no room for it.
fn put(rows: &mut Table<ServerRow>, row: ServerRow) -> bool {
    let has_room = rows.len() < MAX_ROWS || rows.get(&row.meta.key).is_some();
    if has_room {
        rows.put(Arc::new(row));
    }
    has_room
}
