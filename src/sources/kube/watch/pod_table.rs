//! Fetches the server-side pod table, which fills the first screen while the objects stream in.
//!
//! Table cells do not include the namespace, and rows with object metadata are ten times as large.
//! The table is therefore requested per namespace, several at a time. Only a user who may not list
//! namespaces gets the large table, which is parsed as it arrives and never held in memory as a
//! whole.

use std::{fmt, io::BufReader};

use futures::{StreamExt, TryStreamExt, stream};
use http_body_util::BodyExt;
use serde::{
    Deserialize, Deserializer,
    de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor},
};
use serde_json::Value;
use tokio_util::io::{StreamReader, SyncIoBridge};

use crate::{
    domain::{Key, PodRow, Text},
    sources::kube::{
        client::http::{Getter, PROTOBUF, ReadError},
        decode,
        translate::{SharedTranslator, Translator},
        wire::null,
    },
};

const AS_TABLE: &str = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json";
/// Path of the namespace list. Core kinds need no discovery.
const NAMESPACES: &str = "/api/v1/namespaces";
/// Number of namespaces requested concurrently.
const CONCURRENT_REQUESTS: usize = 6;
/// Size of the read buffer, in bytes.
const BUFFER_BYTES: usize = 64 * 1024;

/// Fetches the table of all pods. Its strings are interned by `translator`, so that the pods reuse
/// them. Freed with the rows, they would leave gaps all over the heap.
pub(in crate::sources::kube) async fn pod_rows(
    getter: &Getter,
    translator: &SharedTranslator,
) -> Result<Vec<PodRow>, ReadError> {
    match namespaces(getter).await {
        Ok(names) => by_namespace(getter, names, translator).await,
        Err(ReadError::Forbidden(..)) => with_metadata(getter, translator.clone()).await,
        Err(err) => Err(err),
    }
}

async fn namespaces(getter: &Getter) -> Result<Vec<String>, ReadError> {
    let (form, body) = getter
        .get(&format!("{NAMESPACES}?resourceVersion=0"), PROTOBUF)
        .await?;
    Ok(decode::names(form, body)?)
}

async fn by_namespace(
    getter: &Getter,
    names: Vec<String>,
    translator: &SharedTranslator,
) -> Result<Vec<PodRow>, ReadError> {
    let mut tables = stream::iter(names)
        .map(|namespace| async move {
            let path =
                format!("{NAMESPACES}/{namespace}/pods?includeObject=None&resourceVersion=0");
            let (_, body) = getter.get(&path, AS_TABLE).await?;
            Ok::<_, ReadError>((namespace, body))
        })
        .buffered(CONCURRENT_REQUESTS);
    let mut rows = Vec::new();
    while let Some((namespace, body)) = tables.try_next().await? {
        let namespace = translator.with(|strings| strings.text(&namespace));
        let table = Table {
            namespace: Some(&namespace),
            translator,
            rows: &mut rows,
        };
        read(table, &mut serde_json::Deserializer::from_slice(&body))?;
    }
    Ok(rows)
}

async fn with_metadata(
    getter: &Getter,
    translator: SharedTranslator,
) -> Result<Vec<PodRow>, ReadError> {
    let (_, response) = getter
        .open(
            "/api/v1/pods?includeObject=Metadata&resourceVersion=0",
            AS_TABLE,
        )
        .await?;
    let stream = response
        .into_body()
        .into_data_stream()
        .map_err(std::io::Error::other);
    let bytes = SyncIoBridge::new(StreamReader::new(Box::pin(stream)));
    tokio::task::spawn_blocking(move || {
        let bytes = BufReader::with_capacity(BUFFER_BYTES, bytes);
        read_with_metadata(
            &mut serde_json::Deserializer::from_reader(bytes),
            &translator,
        )
    })
    .await
    .map_err(|err| ReadError::Unreadable(err.to_string().into()))?
}

/// Reads a table whose rows include their namespace.
fn read_with_metadata<'de, R: serde_json::de::Read<'de>>(
    from: &mut serde_json::Deserializer<R>,
    translator: &SharedTranslator,
) -> Result<Vec<PodRow>, ReadError> {
    let mut rows = Vec::new();
    let table = Table {
        namespace: None,
        translator,
        rows: &mut rows,
    };
    read(table, from)?;
    Ok(rows)
}

fn read<'de, R: serde_json::de::Read<'de>>(
    table: Table<'_>,
    from: &mut serde_json::Deserializer<R>,
) -> Result<(), ReadError> {
    table
        .deserialize(from)
        .map_err(|err| ReadError::Unreadable(err.to_string().into()))
}

/// Deserializes a table and appends its rows to `rows`.
struct Table<'t> {
    /// The namespace of all rows, if the rows do not include it.
    namespace: Option<&'t Text>,
    translator: &'t SharedTranslator,
    rows: &'t mut Vec<PodRow>,
}

#[derive(Deserialize)]
struct Column {
    name: String,
}

#[derive(Deserialize)]
struct Row {
    cells: Vec<Value>,
    #[serde(default, deserialize_with = "null")]
    object: Partial,
}

#[derive(Deserialize, Default)]
struct Partial {
    #[serde(default)]
    metadata: RowMeta,
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct RowMeta {
    namespace: String,
    name: String,
}

impl<'de> DeserializeSeed<'de> for Table<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        from.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for Table<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a table")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<(), A::Error> {
        let mut columns: Vec<Column> = Vec::new();
        while let Some(field) = map.next_key::<String>()? {
            match field.as_str() {
                // Servers send the column definitions before the rows.
                "columnDefinitions" => columns = map.next_value()?,
                "rows" => map.next_value_seed(Rows(ColumnIndexes::of(&columns), &mut self))?,
                _ => {
                    map.next_value::<IgnoredAny>()?;
                }
            }
        }
        Ok(())
    }
}

/// The index of each column in a row.
#[derive(Clone, Copy)]
struct ColumnIndexes {
    name: Option<usize>,
    ready: Option<usize>,
    status: Option<usize>,
    restarts: Option<usize>,
    age: Option<usize>,
    ip: Option<usize>,
    node: Option<usize>,
}

impl ColumnIndexes {
    fn of(columns: &[Column]) -> Self {
        let index_of = |name: &str| {
            columns
                .iter()
                .position(|column| column.name.eq_ignore_ascii_case(name))
        };
        Self {
            name: index_of("name"),
            ready: index_of("ready"),
            status: index_of("status"),
            restarts: index_of("restarts"),
            age: index_of("age"),
            ip: index_of("ip"),
            node: index_of("node"),
        }
    }
}

impl Table<'_> {
    fn row(&self, columns: ColumnIndexes, row: &Row, strings: &mut Translator) -> PodRow {
        let meta = &row.object.metadata;
        let namespace = match self.namespace {
            Some(namespace) => namespace.clone(),
            None => strings.text(&meta.namespace),
        };
        let name = Some(strings.text(&meta.name)).filter(|name| !name.is_empty());
        let mut cell = |index: Option<usize>| -> Text {
            match index.and_then(|index| row.cells.get(index)) {
                Some(Value::String(text)) => strings.text(text),
                Some(Value::Null) | None => Text::new(),
                Some(other) => strings.text(&other.to_string()),
            }
        };
        PodRow {
            pod: Key {
                namespace,
                name: name.unwrap_or_else(|| cell(columns.name)),
            },
            ready: cell(columns.ready),
            status: cell(columns.status),
            restarts: cell(columns.restarts),
            age: cell(columns.age),
            ip: cell(columns.ip),
            node: cell(columns.node),
        }
    }
}

/// Reads the rows one by one.
struct Rows<'r, 't>(ColumnIndexes, &'r mut Table<'t>);

impl<'de> DeserializeSeed<'de> for Rows<'_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        from.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Rows<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("rows of a table, or null")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut rows: A) -> Result<(), A::Error> {
        let Self(columns, table) = self;
        while let Some(row) = rows.next_element::<Row>()? {
            let row = table
                .translator
                .with(|strings| table.row(columns, &row, strings));
            table.rows.push(row);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(body: &str) -> Vec<PodRow> {
        let mut body = serde_json::Deserializer::from_str(body);
        read_with_metadata(&mut body, &SharedTranslator::default()).unwrap()
    }

    fn recording() -> String {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("tests/fixtures/recordings/list-pods-table.http");
        let text = std::fs::read_to_string(path).unwrap();
        text[text.find("{\"kind\":\"Table\"").unwrap()..]
            .trim_end()
            .to_owned()
    }

    #[test]
    fn the_table_of_a_real_server_is_read_by_the_names_of_its_columns() {
        let rows = rows(&recording());
        assert!(!rows.is_empty());
        for row in rows {
            assert!(!row.pod.namespace.is_empty() && !row.pod.name.is_empty());
            assert!(row.ready.contains('/') && !row.status.is_empty(), "{row:?}");
        }
    }

    #[test]
    fn rows_without_their_objects_are_named_by_their_cells() {
        let whole = rows(&recording());
        let mut table: Value = serde_json::from_str(&recording()).unwrap();
        for row in table["rows"].as_array_mut().unwrap() {
            row["object"] = Value::Null;
        }
        let namespace = Text::from("somewhere");
        let mut bare = Vec::new();
        let reader = Table {
            namespace: Some(&namespace),
            translator: &SharedTranslator::default(),
            rows: &mut bare,
        };
        read(
            reader,
            &mut serde_json::Deserializer::from_str(&table.to_string()),
        )
        .unwrap();
        assert_eq!(bare.len(), whole.len());
        for (bare, whole) in bare.iter().zip(&whole) {
            assert_eq!(bare.pod.name, whole.pod.name);
            assert_eq!(&*bare.pod.namespace, "somewhere");
            assert_eq!(bare.node, whole.node);
        }
    }

    #[test]
    fn rows_share_their_names_with_the_pods() {
        let translator = SharedTranslator::default();
        let table = recording();
        let mut body = serde_json::Deserializer::from_str(&table);
        let rows = read_with_metadata(&mut body, &translator).unwrap();
        let name = &rows[0].pod.name;
        let of_pod = translator.with(|strings| strings.text(name));
        assert!(Text::ptr_eq(name, &of_pod));
    }

    #[test]
    fn empty_table_may_have_null_rows() {
        let body = r#"{"kind":"Table","columnDefinitions":[{"name":"Name"}],"rows":null}"#;
        assert!(rows(body).is_empty());
    }
}
