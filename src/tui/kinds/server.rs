//! Any kind, with the columns that the server defines.

use super::columns::{labels, namespace, since_cell};
use crate::{
    domain::{ObjectRef, Quantity},
    insight::capacity::Level,
    inventory::{ColumnContent, ServerCell, ServerColumn, ServerRow},
    text::clean,
    tui::{
        detail::builder::Lines,
        table::{
            data::TableData,
            id::TableId,
            rows::{List, Listing},
            spec::{Cell, Column, DETAIL, Dependency, RowAccessors, TableSpec},
        },
    },
};

/// Number of neighboring columns that share a rank. Servers put the important ones first.
const COLUMNS_PER_RANK: usize = 3;
/// The width up to which a status is shown whole.
const STATUS_WIDTH: u16 = 32;

static SERVER: TableSpec<ServerRow> = TableSpec {
    fields: &[namespace(), labels()],
    each: |source, _, row| {
        if let Some(resource) = source.resource {
            resource.table.rows.iter().for_each(row);
        }
    },
    level,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|row| ObjectRef::at(row.kind.clone(), &row.meta.key)),
};

/// Creates an empty row list with these columns between the namespace and the labels.
pub(crate) fn server_list(columns: &[ServerColumn]) -> Box<dyn Listing> {
    let columns = columns.iter().enumerate().map(column).collect();
    Box::new(List::new(&SERVER, TableId::Server).with_inserted_columns(columns, cell))
}

fn column((at, column): (usize, &ServerColumn)) -> Column {
    let rank = u8::try_from(1 + at / COLUMNS_PER_RANK).unwrap_or(DETAIL);
    let rank = rank.min(DETAIL - 1);
    let layout = match column.content {
        ColumnContent::Name => Column::name(""),
        ColumnContent::Elapsed => Column {
            right: true,
            dependency: Dependency::Clock,
            rank: if column.name == "Age" { 1 } else { rank },
            ..Column::text("")
        },
        ColumnContent::Number => Column {
            right: true,
            greatest_first: true,
            rank,
            ..Column::text("")
        },
        // a message comes last, and is what the other columns are about
        ColumnContent::Text if column.name == "Message" => Column {
            min_width: 20,
            max_width: 120,
            ..Column::text("")
        },
        ColumnContent::Text => Column {
            min_width: 10,
            rank,
            ..Column::text("")
        },
    };
    let is_status = matches!(&*column.name, "Status" | "Phase");
    Column {
        essential: if is_status { STATUS_WIDTH } else { 0 },
        name: clean(&column.name).to_uppercase().into(),
        rank: if column.is_wide { DETAIL } else { layout.rank },
        ..layout
    }
}

fn cell<'a>(source: &TableData<'a>, row: &'a ServerRow, at: usize) -> Cell<'a> {
    match row.cells.get(at) {
        Some(ServerCell::Since(since)) => since_cell(Some(*since), source.now),
        Some(ServerCell::Text(text)) => match amount(text) {
            Some(value) => Cell::number(&**text, value),
            None => Cell::text(&**text),
        },
        None => Cell::text(""),
    }
}

/// Returns the value of a number or a size, so that `9Gi` sorts before `10Gi`.
fn amount(text: &str) -> Option<f64> {
    if !text.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
        return None;
    }
    if text.ends_with('i') {
        text.parse().ok().map(Quantity::as_f64)
    } else {
        text.parse().ok()
    }
}

/// Returns the level of a row, from the columns that by convention report health.
fn level(source: &TableData<'_>, row: &ServerRow) -> Level {
    let columns = source.resource.into_iter();
    let columns = columns.flat_map(|resource| resource.table.columns.iter());
    let levels = columns.zip(&row.cells).map(|(column, cell)| {
        let ServerCell::Text(text) = cell else {
            return Level::Ok;
        };
        let first_word = text.split(' ').next().unwrap_or_default();
        match (column.name.to_lowercase().as_str(), first_word) {
            ("ready" | "available" | "healthy" | "synced", "False" | "false")
            | ("degraded", "True") => Level::Critical,
            ("status" | "phase" | "state", word)
                if ["Fail", "Err", "BackOff"]
                    .iter()
                    .any(|part| word.contains(part)) =>
            {
                Level::Critical
            }
            ("status" | "phase" | "state" | "condition", "Pending" | "NotReady" | "Unknown")
            | ("type", "Warning") => Level::Warning,
            _ => Level::Ok,
        }
    });
    let deleting = row.meta.deleting.time().map(|_| Level::Warning);
    levels.chain(deleting).max().unwrap_or(Level::Ok)
}

impl Lines<'_> {
    /// Adds the cells of an object's row, except for its name and age, which are shown elsewhere.
    pub(crate) fn server_row(&mut self, row: &ServerRow, columns: &[ServerColumn]) {
        let source = self.source;
        for (at, column) in columns.iter().enumerate() {
            if column.content != ColumnContent::Name && column.name != "Age" {
                self.field(&column.name.to_lowercase(), cell(&source, row, at).text);
            }
        }
    }
}
