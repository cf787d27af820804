//! The lines of the storage pane that say whether volumes outlive their PVCs.

use ratatui::text::Span;

use super::{content::PaneLine, format::spread};
use crate::{domain::Kind, insight::Level, text::clean, tui::app::App};

/// The line is about a PV, whose menu keeps all volumes or stops that.
pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let theme = &app.theme;
    let keeping = app.derived.totals.keeping.as_ref();
    let Some(((level, state), pv)) = keeping.zip(app.inventory.volumes.iter().next()) else {
        return Vec::new();
    };

    let (symbol, style) = theme.symbol(*level);
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(clean(state).into_owned(), theme.name(*level)),
    ];
    let line = spread(left, Vec::new(), width);
    vec![PaneLine::about(line, Kind::Volume.at(&pv.meta.key)).at(*level)]
}

/// The warning for the folded pane, if there is one.
pub(super) fn brief(app: &App) -> Option<Span<'static>> {
    let (level, state) = app.derived.totals.keeping.as_ref()?;
    let (symbol, style) = app.theme.symbol(*level);
    (*level == Level::Warning).then(|| Span::styled(format!("{symbol} {}  ", clean(state)), style))
}
