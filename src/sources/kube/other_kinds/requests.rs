//! JSON list and watch requests for kinds whose schema is unknown.

use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use super::{selection, slim::slim};
use crate::{
    domain::ApiKind,
    sources::kube::{
        client::http::{Getter, JSON, ReadError, url_encode},
        driver::{Endpoint, ListSource},
        wire::{self, WireError},
    },
};

/// Number of objects per page.
const PAGE_SIZE: usize = 250;
const METADATA: &str =
    "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json";
const METADATA_LIST: &str =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/// The maximum amount of data kept for one kind.
#[derive(Clone, Copy)]
pub(super) struct Limit {
    objects: usize,
    /// Bytes of JSON, after slimming.
    bytes: usize,
}

impl Limit {
    /// For a list that is kept only while a diagnosis needs it. OpenShift's ClusterRoles take over 1 MiB.
    pub(super) const ON_DEMAND: Self = Self {
        objects: 5_000,
        bytes: 4 << 20,
    };

    pub(super) fn of(kind: &ApiKind) -> Self {
        match selection::is_metadata_only(kind) {
            true => Self {
                objects: 20_000,
                bytes: 8 << 20,
            },
            false if selection::is_backup_record(kind) => Self {
                objects: 10_000,
                bytes: 12 << 20,
            },
            false => Self {
                objects: 2_000,
                bytes: 1 << 20,
            },
        }
    }

    pub(super) const fn is_exceeded(self, objects: usize, bytes: usize) -> bool {
        objects > self.objects || bytes > self.bytes
    }
}

/// An error while listing a kind.
#[derive(Debug, thiserror::Error)]
pub(super) enum ListError {
    #[error("its list is too large")]
    TooLarge,
    #[error(transparent)]
    Read(#[from] ReadError),
}

#[derive(Deserialize)]
struct Page<'a> {
    #[serde(default)]
    metadata: wire::ListMeta,
    #[serde(default, borrow)]
    items: Option<Vec<&'a RawValue>>,
}

/// The objects of a kind, slimmed.
#[derive(Default)]
pub(super) struct List {
    /// The objects as JSON text, which takes far less memory than a parsed tree.
    pub objects: Vec<String>,
    bytes: usize,
}

impl List {
    /// Adds the objects of a page, and returns its metadata.
    pub(super) fn add_page(
        &mut self,
        kind: &ApiKind,
        body: &[u8],
        limit: Limit,
    ) -> Result<wire::ListMeta, ListError> {
        let page: Page<'_> = serde_json::from_slice(body).map_err(unreadable)?;
        for item in page.items.unwrap_or_default() {
            let mut object: Value = serde_json::from_str(item.get()).map_err(unreadable)?;
            slim(kind, &mut object);
            let text = object.to_string();
            self.bytes += text.len();
            self.objects.push(text);
        }
        let remaining = page.metadata.remaining_item_count.unwrap_or_default();
        let remaining = usize::try_from(remaining).unwrap_or_default();
        if limit.is_exceeded(self.objects.len().saturating_add(remaining), self.bytes) {
            return Err(ListError::TooLarge);
        }
        Ok(page.metadata)
    }
}

/// Returns the `Accept` header for a single object or a watch.
pub(super) fn accept(kind: &ApiKind) -> &'static str {
    if selection::is_metadata_only(kind) {
        METADATA
    } else {
        JSON
    }
}

pub(in crate::sources::kube) fn unreadable(err: serde_json::Error) -> ReadError {
    WireError::from(err).into()
}

/// Lists a kind in all namespaces. `query` is empty or begins with `&`.
pub(super) async fn list(getter: &Getter, kind: &ApiKind, query: &str) -> Result<List, ListError> {
    list_within(getter, kind, "", query, Limit::of(kind)).await
}

/// Like [`list`], in one namespace unless it is empty.
pub(super) async fn list_within(
    getter: &Getter,
    kind: &ApiKind,
    namespace: &str,
    query: &str,
    limit: Limit,
) -> Result<List, ListError> {
    let endpoint = endpoint(kind, namespace, query);
    let mut pages = endpoint.pages(ListSource::Storage);
    let mut list = List::default();
    while let Some(path) = pages.next_path() {
        let (_, body) = getter.get(&path, endpoint.list_accept).await?;
        let metadata = list.add_page(kind, &body, limit)?;
        pages.continue_with(&metadata.next);
    }
    Ok(list)
}

/// Returns the endpoint of a kind, in one namespace unless it is empty.
pub(super) fn endpoint(kind: &ApiKind, namespace: &str, query: &str) -> Endpoint {
    Endpoint {
        path: kind.path(&url_encode(namespace)),
        selectors: format!("{}{query}", selection::filter(kind)),
        page_size: PAGE_SIZE,
        list_accept: if selection::is_metadata_only(kind) {
            METADATA_LIST
        } else {
            JSON
        },
        watch_accept: accept(kind),
        has_bookmarks: true,
    }
}
