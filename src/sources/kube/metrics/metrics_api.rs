//! Streaming parser for metrics.k8s.io lists. The list of all pods is megabytes long and is fetched
//! at least once a minute.

use std::borrow::Cow;

use bytes::{Buf, BytesMut};
use serde::{Deserialize, de::Error};

use crate::sources::kube::wire::null;

/// The metrics of one node or pod.
#[derive(Deserialize)]
pub(in crate::sources::kube) struct MetricsItem<'a> {
    #[serde(borrow)]
    pub metadata: MetricsMeta<'a>,
    /// The time of the sample.
    #[serde(borrow, default, deserialize_with = "null")]
    pub timestamp: Cow<'a, str>,
    /// Set for nodes.
    #[serde(borrow, default)]
    pub usage: Option<Usage<'a>>,
    /// Set for pods.
    #[serde(borrow, default, deserialize_with = "null")]
    pub containers: Vec<Container<'a>>,
}

/// The name and namespace of a node or pod.
#[derive(Deserialize)]
pub(in crate::sources::kube) struct MetricsMeta<'a> {
    #[serde(borrow)]
    pub name: Cow<'a, str>,
    #[serde(borrow, default)]
    pub namespace: Cow<'a, str>,
}

/// Resource usage as unparsed quantities.
#[derive(Deserialize, Default)]
pub(in crate::sources::kube) struct Usage<'a> {
    #[serde(borrow, default)]
    pub cpu: Cow<'a, str>,
    #[serde(borrow, default)]
    pub memory: Cow<'a, str>,
}

/// A container of a pod.
#[derive(Deserialize)]
pub(in crate::sources::kube) struct Container<'a> {
    #[serde(borrow, default)]
    pub name: Cow<'a, str>,
    #[serde(borrow, default)]
    pub usage: Usage<'a>,
}

/// The `items` array must begin within this many bytes.
const MAX_HEAD_BYTES: usize = 64 * 1024;

/// Splits a streamed list into its items.
#[derive(Default)]
pub(super) struct MetricsParser {
    buffer: BytesMut,
    position: ListPosition,
}

/// The part of the list that the next bytes belong to.
#[derive(Clone, Copy, Default, PartialEq)]
enum ListPosition {
    #[default]
    Head,
    Items,
    Tail,
}

impl MetricsParser {
    /// Consumes a chunk of the list and calls `visit` for each complete item.
    pub(in crate::sources::kube) fn feed(
        &mut self,
        part: &[u8],
        visit: &mut impl FnMut(MetricsItem<'_>),
    ) -> Result<(), serde_json::Error> {
        self.buffer.extend_from_slice(part);
        if self.position == ListPosition::Head {
            self.find_items();
            if self.position == ListPosition::Head && self.buffer.len() > MAX_HEAD_BYTES {
                return self.end();
            }
        }
        while self.position == ListPosition::Items {
            let is_separator = |byte: &u8| byte.is_ascii_whitespace() || *byte == b',';
            let skipped = self
                .buffer
                .iter()
                .take_while(|byte| is_separator(byte))
                .count();
            self.buffer.advance(skipped);
            match self.buffer.first().copied() {
                None => return Ok(()),
                Some(b']') => self.position = ListPosition::Tail,
                Some(_) if !self.item(visit)? => return Ok(()),
                Some(_) => {}
            }
        }
        if self.position == ListPosition::Tail {
            self.buffer.clear();
        }
        Ok(())
    }

    /// Searches for the start of the `items` array. The key cannot match inside a string, where its
    /// quotes would be escaped.
    fn find_items(&mut self) {
        const NAME: &[u8] = b"\"items\"";
        let found = self
            .buffer
            .windows(NAME.len())
            .position(|window| window == NAME);
        let Some(at) = found else {
            return;
        };
        let rest = &self.buffer[at + NAME.len()..];
        let is_gap = |byte: &u8| byte.is_ascii_whitespace() || *byte == b':';
        let gap = rest.iter().take_while(|byte| is_gap(byte)).count();
        match rest.get(gap) {
            None => {}
            Some(b'[') => {
                self.buffer.advance(at + NAME.len() + gap + 1);
                self.position = ListPosition::Items;
            }
            // `null`: the list is empty.
            Some(_) => self.position = ListPosition::Tail,
        }
    }

    /// Passes the next item to `visit`. Returns whether the item was complete.
    fn item(&mut self, visit: &mut impl FnMut(MetricsItem<'_>)) -> Result<bool, serde_json::Error> {
        let mut items = serde_json::Deserializer::from_slice(&self.buffer).into_iter();
        match items.next() {
            None => return Ok(false),
            Some(Err(err)) if err.is_eof() => return Ok(false),
            Some(item) => visit(item?),
        }
        let consumed = items.byte_offset();
        self.buffer.advance(consumed);
        Ok(true)
    }

    /// Signals the end of the input. Fails if the list is incomplete.
    pub(in crate::sources::kube) fn end(&self) -> Result<(), serde_json::Error> {
        match self.position {
            ListPosition::Tail => Ok(()),
            ListPosition::Items => Err(serde_json::Error::custom("the list is truncated")),
            ListPosition::Head => Err(serde_json::Error::custom("not a metrics list")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: &str = r#"{"kind":"PodMetricsList","metadata":{"resourceVersion":"7"},"items" : [ {"metadata":{"name":"a ] , b","namespace":"\u006ds"},"containers":[{"name":"c","usage":{"cpu":"1m"}}]},
{"metadata":{"name":"b"}} ] }"#;

    fn names(list: &str, step: usize) -> Result<Vec<String>, serde_json::Error> {
        let mut found = Vec::new();
        let mut metrics = MetricsParser::default();
        for part in list.as_bytes().chunks(step) {
            metrics.feed(part, &mut |item| {
                found.push(format!(
                    "{}/{}",
                    item.metadata.namespace, item.metadata.name
                ));
            })?;
        }
        metrics.end().map(|()| found)
    }

    #[test]
    fn items_do_not_depend_on_chunk_size() {
        for step in [1, 2, 3, 7, 50, 1000] {
            assert_eq!(names(LIST, step).unwrap(), ["ms/a ] , b", "/b"]);
            assert!(names(r#"{"items":[]}"#, step).unwrap().is_empty());
            assert!(names(r#"{"items": null}"#, step).unwrap().is_empty());
        }
    }

    #[test]
    fn truncated_and_invalid_lists_are_errors() {
        for list in [
            &LIST[..LIST.len() / 2],
            "<html>",
            "",
            r#"{"items":[{"metadata":3}]}"#,
        ] {
            assert!(names(list, 9).is_err(), "{list}");
        }
    }
}
