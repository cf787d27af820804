//! A section of the capacity screen, independent of the screen's size.

use crate::{
    domain::ObjectRef,
    insight::{Level, capacity::review::Resize},
    text::width,
};

/// Rows under one heading. Without columns, they are sentences.
pub(super) struct Section {
    pub title: String,
    pub columns: Vec<Column>,
    pub rows: Vec<Row>,
    /// Width of the longest name.
    pub name_width: usize,
}

impl Section {
    /// Creates a section and measures its columns.
    pub(super) fn new(title: &str, mut columns: Vec<Column>, rows: Vec<Row>) -> Self {
        for row in &rows {
            for (column, cell) in columns.iter_mut().zip(&row.cells) {
                column.width = column.width.max(width(&cell.text));
                column.has_gauge |= cell.gauge.is_some();
            }
        }
        Self {
            title: title.to_owned(),
            name_width: rows.iter().map(|row| width(&row.name)).max().unwrap_or(0),
            columns,
            rows,
        }
    }
}

pub(super) struct Column {
    pub heading: &'static str,
    /// The name of a figure that is shown without its neighbours. Without one, it is not.
    pub label: &'static str,
    /// When space is short, the columns of the highest rank are hidden first.
    pub rank: u8,
    /// Width of the longest text. A column without any is not shown.
    pub width: usize,
    pub has_gauge: bool,
}

impl Column {
    pub(super) const fn new(heading: &'static str, label: &'static str, rank: u8) -> Self {
        Self {
            heading,
            label,
            rank,
            width: 0,
            has_gauge: false,
        }
    }
}

#[derive(Default)]
pub(super) struct Row {
    /// `None` for a row that has no state.
    pub level: Option<Level>,
    pub name: String,
    pub cells: Vec<Cell>,
    /// A text that is wrapped below the cells, or in their place.
    pub sentence: String,
    pub object: Option<ObjectRef>,
    /// Whether the row opens the pods of its object, and not the details.
    pub opens_pods: bool,
    pub resize: Option<Box<Resize>>,
}

/// A figure, after its gauge if it has one.
#[derive(Default)]
pub(super) struct Cell {
    pub text: String,
    pub level: Level,
    pub gauge: Option<Gauge>,
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self {
            text,
            ..Self::default()
        }
    }
}

/// The fractions that a gauge shows.
pub(super) struct Gauge {
    pub requested: Option<f64>,
    pub used: Option<f64>,
    pub threshold: f64,
}
