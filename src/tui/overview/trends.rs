//! The lines of the overview that show history: sparklines of nodes, and storage forecasts.

use ratatui::text::{Line, Span};

use super::{
    content::PaneLine,
    format::{INDENT, spread},
};
use crate::{
    domain::Store,
    insight::{
        Level,
        capacity::NodeCapacity,
        trends::{FillForecast, age_remark, node_load},
    },
    text::{age, clean, pad, percent},
    tui::{
        app::App,
        widgets::{peak, sparkline},
    },
};

/// With more nodes than this, no screen has room for their sparklines.
const MAX_NODES: usize = 32;
/// Forecasts beyond this many days are only in the tables.
const MAX_DAYS: f64 = 90.0;
/// Number of forecasts that are listed even if they are no warning.
const SOONEST: usize = 3;

/// Renders a heading, then a line for each node: its name in the first
/// `indent` cells, its CPU and memory in `column` cells each with their peaks, and their span.
pub(super) fn sparklines(
    app: &App,
    name: impl Fn(&NodeCapacity) -> String,
    indent: usize,
    column: usize,
) -> Vec<PaneLine> {
    if app.derived.totals.nodes.len() > MAX_NODES {
        return Vec::new();
    }
    let dim = app.theme.dim();
    let mut has_history = false;
    let mut lines = vec![PaneLine::plain(Line::styled(
        format!("{}usage and peak", " ".repeat(indent)),
        dim,
    ))];
    for capacity in &app.derived.totals.nodes {
        let name = pad(&name(capacity), indent - INDENT, false);
        let mut spans = vec![Span::styled(format!("   {name}"), dim)];
        let node = app.inventory.nodes.find("", &capacity.node);
        match node.and_then(|node| node_load(&app.inventory, node, column, app.now)) {
            Some(load) => {
                for shares in [&load.cpu, &load.memory] {
                    // A level line would look like a full gauge.
                    let line = sparkline(shares);
                    let is_level = line
                        .chars()
                        .all(|cell| cell != ' ' && line.starts_with(cell));
                    spans.push(Span::styled(
                        if is_level {
                            pad("steady", column, false)
                        } else {
                            line
                        },
                        dim,
                    ));
                    spans.push(Span::styled(format!(" {}  ", percent(peak(shares))), dim));
                }
                let span = age(Some(load.start), app.now);
                spans.push(Span::styled(format!("{span:>7}"), dim));
                has_history = true;
            }
            None => spans.push(Span::styled("no history", dim)),
        }
        lines.push(PaneLine::plain(Line::from(spans)));
    }
    if has_history { lines } else { Vec::new() }
}

fn visible(app: &App) -> impl Iterator<Item = &FillForecast> + Clone {
    let forecasts = app.derived.totals.forecasts.iter();
    forecasts.filter(|forecast| match &forecast.store {
        Store::Claim(key) => app.shows_namespace(&key.namespace),
        Store::Pool(..) => true,
    })
}

/// Returns the forecasts that have a line of their own: all warnings, and the soonest others.
pub(super) fn listed_forecasts(app: &App) -> Vec<&FillForecast> {
    let is_near = |one: &&FillForecast| one.days_left().is_some_and(|days| days <= MAX_DAYS);
    let near = visible(app).take_while(is_near);
    let warnings = near.clone().filter(|one| one.level() > Level::Ok).count();
    near.take(warnings + SOONEST).collect()
}

/// Returns the soonest forecast, for a pane that has only one line.
pub(super) fn forecast_brief(app: &App) -> Option<Span<'static>> {
    let soonest = *listed_forecasts(app).first()?;
    let text = format!("{} {}", soonest.store, soonest.summary());
    Some(Span::styled(
        clean(&text).into_owned(),
        app.theme.level(soonest.level()),
    ))
}

pub(super) fn forecast_line(app: &App, forecast: &FillForecast, width: usize) -> PaneLine {
    let theme = &app.theme;
    let bounds = &app.profile.thresholds;
    let (name, measured) = match &forecast.store {
        Store::Claim(key) => (key.to_string(), app.inventory.volume_usage.get(key)),
        pool => (pool.to_string(), None),
    };
    let share = measured.and_then(|usage| usage.share());
    let share = share.or(Some(forecast.share()));
    let fill = Level::of(share, bounds.storage_warning, bounds.storage_critical);
    let level = fill.max(forecast.level());
    let (symbol, style) = theme.symbol(level);
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(name, theme.name(level)),
    ];
    let age = measured.map_or_else(
        || forecast.age_remark(),
        |usage| age_remark(usage.at, app.now),
    );
    let summary = forecast.summary();
    let text = if width < 50 {
        summary + &age
    } else {
        format!("{} used{age}, {summary}", percent(share).trim())
    };
    let right = vec![Span::styled(text, theme.level(level))];
    PaneLine::about(spread(left, right, width), forecast.object(&app.inventory)).at(level)
}

#[cfg(test)]
mod tests;
