//! Reads the masked objects of a kind one at a time, so that only one page is in memory.

use bytes::Bytes;
use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use super::{
    KubeReader, ReaderError,
    client::http::{Getter, JSON, ReadError},
    driver::Pages,
};
use crate::{
    domain::Kind,
    mask::{mask_values, sanitize, sanitize_keeping_writers},
};

/// Number of objects per page.
const PAGE_SIZE: usize = 500;
/// The same for ConfigMaps and Secrets, each of which may have 1 MiB.
const DATA_PAGE_SIZE: usize = 100;

/// A list that is being read.
pub(crate) struct ObjectList<'a> {
    getter: &'a Getter,
    kind: Kind,
    pages: Pages,
    api_version: Value,
    /// The rest of the current page, not yet parsed.
    items: std::vec::IntoIter<Bytes>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Page<'a> {
    api_version: Value,
    metadata: Value,
    #[serde(borrow)]
    items: Option<Vec<&'a RawValue>>,
}

impl KubeReader {
    /// Starts to list a kind as JSON, without the contents of Secrets and ConfigMaps.
    pub(crate) async fn objects(&self, kind: Kind) -> Result<ObjectList<'_>, ReaderError> {
        let path = self.served.read().await.path(kind, None);
        let path = path.ok_or(ReaderError::NotServed(kind))?;
        let limit = match kind {
            Kind::ConfigMap | Kind::Secret => DATA_PAGE_SIZE,
            _ => PAGE_SIZE,
        };
        Ok(ObjectList {
            getter: &self.getter,
            kind,
            pages: Pages::new(&path, limit, ""),
            api_version: Value::Null,
            items: Vec::new().into_iter(),
        })
    }
}

impl ObjectList<'_> {
    /// Returns the next object, or `None` at the end of the list.
    pub(crate) async fn next(&mut self) -> Result<Option<Value>, ReaderError> {
        loop {
            if let Some(item) = self.items.next() {
                return Ok(Some(self.masked(&item)?));
            }
            let Some(path) = self.pages.next_path() else {
                return Ok(None);
            };
            self.read_page(&path).await?;
        }
    }

    async fn read_page(&mut self, path: &str) -> Result<(), ReadError> {
        let (_, body) = self.getter.get(path, JSON).await?;
        let page: Page<'_> = serde_json::from_slice(&body).map_err(unreadable)?;
        let next = page.metadata["continue"].as_str();
        self.pages.continue_with(next.unwrap_or_default());
        self.api_version = page.api_version;
        let items = page.items.into_iter().flatten();
        let items = items.map(|item| body.slice_ref(item.get().as_bytes()));
        self.items = Vec::from_iter(items).into_iter();
        Ok(())
    }

    fn masked(&self, text: &[u8]) -> Result<Value, ReadError> {
        let mut item: Value = serde_json::from_slice(text).map_err(unreadable)?;
        if !item.is_object() {
            return Err(ReadError::Unreadable("an item is not an object".into()));
        }
        // List items do not carry their own kind.
        item["apiVersion"] = self.api_version.clone();
        item["kind"] = self.kind.as_str().into();
        match self.kind {
            Kind::Deployment | Kind::StatefulSet | Kind::DaemonSet => {
                sanitize_keeping_writers(&mut item);
            }
            _ => sanitize(&mut item),
        }
        if self.kind == Kind::ConfigMap {
            mask_values(&mut item, &["data", "binaryData"]);
        }
        Ok(item)
    }
}

/// Gives only the position of an error, because the parser's message may quote a value.
fn unreadable(err: serde_json::Error) -> ReadError {
    let line = err.line();
    let column = err.column();
    ReadError::Unreadable(format!("not a JSON list, at line {line} column {column}").into())
}
