//! Decodes the Tables of the API server, and the plain lists of servers that print none.

use std::sync::Arc;

use serde::Deserialize;
use serde_json::Value;

use crate::{
    domain::{ApiKind, Meta, Time, json::printed},
    inventory::{ColumnContent, ServerCell, ServerColumn, ServerRow},
    mask::mask_cell,
    sources::{
        age::age,
        kube::{translate::Translator, wire},
    },
};

/// Maximum number of columns.
const MAX_COLUMNS: usize = 64;
/// Columns of built-in kinds that hold an age, although their type is `string`.
const AGE_COLUMNS: [&str; 4] = ["Age", "First Seen", "Last Seen", "Last Schedule"];
/// The only annotation that a row keeps. Others may repeat the values of a Secret.
const TRACKING_ID: &str = "argocd.argoproj.io/tracking-id";

/// A page of a list, or the object of a watch event.
#[derive(Deserialize)]
pub(super) struct Page {
    #[serde(default)]
    pub metadata: wire::ListMeta,
    #[serde(rename = "columnDefinitions")]
    columns: Option<Vec<Definition>>,
    rows: Option<Vec<Row>>,
    items: Option<Vec<Item>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Definition {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    format: String,
    priority: i64,
}

#[derive(Deserialize)]
struct Row {
    cells: Option<Vec<Value>>,
    object: Option<Item>,
}

#[derive(Deserialize)]
struct Item {
    metadata: Option<wire::ObjectMeta>,
}

impl Page {
    /// Reads the object of a watch event: a Table, or the object itself.
    pub(super) fn of_event(object: Value) -> Result<Self, serde_json::Error> {
        if object["kind"] == "Table" && object.get("rows").is_some() {
            return serde_json::from_value(object);
        }
        Ok(Self {
            metadata: wire::ListMeta::default(),
            columns: None,
            rows: None,
            items: Some(vec![serde_json::from_value(object)?]),
        })
    }

    /// Returns the columns. A plain list gets those that kubectl gives it.
    pub(super) fn columns(&self) -> Vec<ServerColumn> {
        match self.columns.as_deref() {
            Some(all @ [_, ..]) => all.iter().take(MAX_COLUMNS).map(column).collect(),
            _ => ["Name", "Age"]
                .map(|name| {
                    column(&Definition {
                        name: name.into(),
                        ..Definition::default()
                    })
                })
                .into(),
        }
    }
}

fn column(definition: &Definition) -> ServerColumn {
    let is_named = |name: &str| definition.name.eq_ignore_ascii_case(name);
    let content = match definition.kind.as_str() {
        _ if definition.format == "name" || is_named("Name") => ColumnContent::Name,
        kind if kind == "date" || AGE_COLUMNS.into_iter().any(is_named) => ColumnContent::Elapsed,
        "integer" | "number" => ColumnContent::Number,
        _ => ColumnContent::Text,
    };
    ServerColumn {
        name: definition.name.clone(),
        content,
        is_wide: definition.priority > 0,
    }
}

/// Decodes the rows of one list and of the watch that follows it.
pub(super) struct RowDecoder {
    kind: ApiKind,
    holds_credentials: bool,
    pub columns: Arc<Vec<ServerColumn>>,
    translator: Translator,
}

impl RowDecoder {
    pub(super) fn new(kind: &ApiKind, columns: Vec<ServerColumn>) -> Self {
        Self {
            kind: kind.clone(),
            holds_credentials: kind.holds_credentials(),
            columns: Arc::new(columns),
            translator: Translator::default(),
        }
    }

    /// Returns the rows of a page that arrived at `now`.
    pub(super) fn rows(&mut self, page: Page, now: Time) -> Vec<ServerRow> {
        self.translator.sweep_if_grown();
        let printed = page.rows.into_iter().flatten();
        let printed = printed.map(|row| (row.object, row.cells));
        let plain = page.items.into_iter().flatten();
        printed
            .chain(plain.map(|item| (Some(item), None)))
            .map(|(item, cells)| self.row(item.and_then(|item| item.metadata), cells, now))
            .collect()
    }

    fn row(
        &mut self,
        meta: Option<wire::ObjectMeta>,
        cells: Option<Vec<Value>>,
        now: Time,
    ) -> ServerRow {
        let mut meta = meta.unwrap_or_default();
        let cells = cells.unwrap_or_else(|| vec![meta.name.as_str().into()]);
        if meta.name.is_empty() {
            meta.name = cells.first().map(printed).unwrap_or_default();
        }
        meta.annotations.retain(|name, _| name == TRACKING_ID);
        let meta = self.translator.meta(Some(meta));
        let columns = self.columns.clone();
        let cells = columns.iter().enumerate().map(|(at, column)| {
            let text = cells.get(at).map(printed).unwrap_or_default();
            self.cell(column, &text, &meta, now)
        });
        let cells = cells.collect();
        ServerRow {
            kind: self.kind.name.clone(),
            meta,
            cells,
        }
    }

    fn cell(&mut self, column: &ServerColumn, text: &str, meta: &Meta, now: Time) -> ServerCell {
        if column.content == ColumnContent::Elapsed {
            // The server rounds an age, so the timestamp is the better source.
            let created = if column.name.eq_ignore_ascii_case("Age") {
                meta.created.time()
            } else {
                None
            };
            if let Some(since) = created.or_else(|| now.checked_sub(age(text)?).ok()) {
                return ServerCell::Since(since);
            }
        }
        if text == &*meta.key.name {
            return ServerCell::Text(meta.key.name.clone());
        }
        let masked = mask_cell(&column.name, text, self.holds_credentials);
        ServerCell::Text(self.translator.text(&masked))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NOW: &str = "2026-01-02T00:00:00Z";

    fn rows(kind: &ApiKind, page: Value) -> Vec<ServerRow> {
        let page: Page = serde_json::from_value(page).unwrap();
        RowDecoder::new(kind, page.columns()).rows(page, NOW.parse().unwrap())
    }

    fn since(time: &str) -> ServerCell {
        ServerCell::Since(time.parse().unwrap())
    }

    #[test]
    fn ages_become_times_and_other_cells_stay_as_printed() {
        let columns = json!([{"name": "Name"}, {"name": "Size", "type": "integer"}, {"name": "Renewed", "type": "date"}, {"name": "Due", "type": "date"}, {"name": "Note"}, {"name": "Age"}]);
        let meta = json!({"name": "a", "creationTimestamp": "2026-01-01T00:00:07Z"});
        let row = json!({"cells": ["a", 3, "1h30m", "<invalid>", null, "23h"], "object": {"metadata": meta}});
        let page = json!({"columnDefinitions": columns, "rows": [row]});
        let text = |text: &str| ServerCell::Text(text.into());
        let expected = [
            text("a"),
            text("3"),
            since("2026-01-01T22:30:00Z"),
            text("<invalid>"),
            text(""),
            since("2026-01-01T00:00:07Z"),
        ];
        assert_eq!(*rows(&ApiKind::default(), page)[0].cells, expected);
    }

    #[test]
    fn a_plain_list_gets_a_name_and_an_age() {
        let meta = json!({"name": "a", "creationTimestamp": NOW});
        let found = rows(&ApiKind::default(), json!({"items": [{"metadata": meta}]}));
        assert_eq!(*found[0].cells, [ServerCell::Text("a".into()), since(NOW)]);
    }

    #[test]
    fn secrets_in_cells_and_annotations_are_not_kept() {
        let columns = json!([{"name": "Name"}, {"name": "Secret"}, {"name": "Admin Password"}, {"name": "URL"}]);
        let meta = json!({"name": "a", "annotations": {"copy": "hunter2"}});
        let cells = json!(["a", "web-tls", "hunter2", "https://me:hunter2@db"]);
        let page = json!({"columnDefinitions": columns, "rows": [{"cells": cells, "object": {"metadata": meta}}]});
        let shown =
            |kind, group| format!("{:?}", rows(&ApiKind::guessed(kind, group), page.clone()));
        let certificate = shown("Certificate", "cert-manager.io");
        assert!(!certificate.contains("hunter2"), "{certificate}");
        assert!(certificate.contains("web-tls"), "{certificate}");
        assert!(!shown("OAuthClient", "oauth.openshift.io").contains("web-tls"));
    }
}
