//! Cells that show history: sparklines of nodes, and storage forecasts.

use crate::{
    domain::{Node, Store},
    insight::trends::{self, FillForecast, NodeLoad},
    text::age,
    tui::{
        table::{data::TableData, spec::Cell},
        widgets::{peak, sparkline},
    },
};

/// Width of a sparkline.
const CELLS: usize = 10;

/// Returns a sparkline with its span, which sorts by its peak.
pub(super) fn load_cell<'a>(
    source: &TableData<'_>,
    node: &Node,
    shares: fn(&NodeLoad) -> &[Option<f64>],
) -> Cell<'a> {
    let Some(load) = trends::node_load(source.inventory, node, CELLS, source.now) else {
        return Cell::number("", -1.0);
    };
    let (shares, span) = (shares(&load), age(Some(load.start), source.now));
    let text = format!("{} {span:>3}", sparkline(shares));
    Cell::number(text, peak(shares).unwrap_or(-1.0))
}

/// Returns the source of a node's sparklines.
pub(super) fn load_basis_cell<'a>(source: &TableData<'_>, node: &Node) -> Cell<'a> {
    let load = trends::node_load(source.inventory, node, 0, source.now);
    Cell::text(load.map_or_else(String::new, |load| load.basis.describe(source.now)))
}

pub(super) fn forecast(source: &TableData<'_>, store: &Store) -> Option<FillForecast> {
    trends::forecast(source.inventory, store, source.now)
}

/// Returns the summary of a forecast, which sorts by the days left.
pub(super) fn forecast_cell<'a>(forecast: Option<FillForecast>) -> Cell<'a> {
    forecast.map_or(Cell::number("", f64::MAX), |forecast| {
        let days = forecast.days_left().unwrap_or(f64::MAX);
        Cell::number(forecast.summary(), days).level(forecast.level())
    })
}

/// Returns the source and the span of a forecast.
pub(super) fn basis_cell<'a>(source: &TableData<'_>, forecast: Option<FillForecast>) -> Cell<'a> {
    Cell::text(forecast.map_or_else(String::new, |forecast| forecast.basis.describe(source.now)))
}
