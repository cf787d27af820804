//! The line of the storage pane that says whether volumes outlive their PVCs.

use ratatui::text::Span;

use super::{content::PaneLine, format::spread};
use crate::{
    domain::Kind,
    insight::Level,
    text::clean,
    tui::{app::App, keymap::action::Act},
};

/// The line is about a PV, whose menu keeps all volumes or stops that.
pub(super) fn line(app: &App, width: usize) -> Option<PaneLine> {
    let theme = &app.theme;
    let (level, ref state) = *app.derived.totals.keeping.as_ref()?;
    let pv = app.inventory.volumes.iter().next()?;
    let (offer, right) = match (app.keys.key(Act::Change), level) {
        (key, Level::Off) if !key.is_empty() => (format!("; {key} offers to keep all"), None),
        // a narrow pane cuts only the left part
        (key, Level::Warning) if !key.is_empty() => (
            String::new(),
            Some(Span::styled(format!("{key} keep"), theme.warning())),
        ),
        _ => (String::new(), None),
    };
    let (symbol, style) = theme.symbol(level);
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(format!("{}{offer}", clean(state)), theme.name(level)),
    ];
    let line = spread(left, Vec::from_iter(right), width);
    Some(PaneLine::about(line, Kind::Volume.at(&pv.meta.key)))
}

/// The warning for the folded pane, if there is one.
pub(super) fn brief(app: &App) -> Option<Span<'static>> {
    let (level, state) = app.derived.totals.keeping.as_ref()?;
    let (symbol, style) = app.theme.symbol(*level);
    (*level == Level::Warning).then(|| Span::styled(format!("{symbol} {}  ", clean(state)), style))
}
