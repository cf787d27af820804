//! The lines of the storage pane that say when something will be full.

use ratatui::text::Span;

use super::{
    content::PaneLine,
    fill::{FILL_WIDTH, Fill},
    format::spread,
};
use crate::{
    domain::Store,
    insight::{
        Level,
        trends::{FillForecast, age_remark},
    },
    text::{clean, percent},
    tui::app::App,
};

/// Forecasts beyond this many days are only in the tables.
const MAX_DAYS: f64 = 90.0;
/// Number of forecasts that are listed even if they are no warning.
const SOONEST: usize = 3;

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
    let age = measured.map_or_else(
        || forecast.age_remark(),
        |usage| age_remark(usage.at, app.now),
    );
    let summary = forecast.summary();
    let object = forecast.object(&app.inventory);
    if width >= FILL_WIDTH {
        let growth = &forecast.growth;
        let size = measured.map(|usage| (usage.used, usage.capacity));
        let line = Fill::of(&name, level, size.unwrap_or((growth.used, growth.capacity))).line(
            app,
            Span::styled(summary + &age, theme.level(level)),
            width,
        );
        return PaneLine::about(line, object).at(level);
    }
    let (symbol, style) = theme.symbol(level);
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(name, theme.name(level)),
    ];
    let text = if width < 50 {
        summary + &age
    } else {
        format!("{} used{age}, {summary}", percent(share).trim())
    };
    let right = vec![Span::styled(text, theme.level(level))];
    PaneLine::about(spread(left, right, width), object).at(level)
}

#[cfg(test)]
mod tests;
