//! Cells and details that show history: sparklines of nodes, and storage forecasts.

use crate::{
    domain::{Node, Store},
    insight::trends::{self, FillForecast, NodeLoad},
    text::{age, percent},
    tui::{
        detail::builder::Lines,
        table::{data::TableData, spec::Cell},
        widgets::{peak, sparkline},
    },
};

/// Width of a sparkline in a table.
const CELLS: usize = 10;
/// Width of a sparkline in the details.
const DETAIL_CELLS: usize = 24;

/// Returns a sparkline with its span, which sorts by its peak.
pub(super) fn load_cell<'a>(
    source: &TableData<'_>,
    node: &Node,
    shares: fn(&NodeLoad) -> &[Option<f64>],
) -> Cell<'a> {
    let Some(load) = trends::node_load(source.inventory, node, CELLS, source.now) else {
        return Cell::number("", -1.0);
    };
    let shares = shares(&load);
    let span = age(Some(load.start), source.now);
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

impl Lines<'_> {
    /// Adds the sparklines of a node, and the forecasts for its pools.
    pub(super) fn node_history(&mut self, node: &Node) {
        if let Some(load) = trends::node_load(self.inventory, node, DETAIL_CELLS, self.now) {
            let span = age(Some(load.start), self.now);
            for (name, shares) in [("cpu", &load.cpu), ("memory", &load.memory)] {
                let text = format!(
                    "{} peak usage {}",
                    sparkline(shares),
                    percent(peak(shares)).trim()
                );
                self.field(&format!("{name} {span}"), text);
            }
            self.field("history", load.basis.describe(self.now));
        }
        let is_own = |name: &str, _: &str| node.meta.name() == name;
        self.pools(trends::lvm_forecasts(self.inventory, self.now, is_own));
    }

    /// Adds the forecast for a PVC or pool, if it was measured.
    pub(super) fn forecast(&mut self, store: &Store) {
        if let Some(forecast) = trends::forecast(self.inventory, store, self.now) {
            self.field_at("forecast", forecast.statement(), forecast.level());
            self.field("history", forecast.basis.describe(self.now));
        }
    }

    pub(super) fn pools(&mut self, forecasts: Vec<FillForecast>) {
        for forecast in forecasts {
            let used = percent(Some(forecast.share()));
            let text = format!(
                "{}: {} used{}, {}",
                forecast.store,
                used.trim(),
                forecast.age_remark(),
                forecast.describe()
            );
            self.field_at("forecast", text, forecast.level());
        }
    }
}
