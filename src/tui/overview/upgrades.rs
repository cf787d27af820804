//! The lines about pending upgrades, below the nodes.

use ratatui::text::{Line, Span};

use super::{content::PaneLine, format::spread};
use crate::{
    insight::upgrades::Upgrades,
    text::{clean, wrap_within},
    tui::app::App,
};

/// Maximum number of rows for the reason why upgrades were not checked.
const MAX_ROWS: usize = 2;

/// Renders each upgrade as a line that can be selected, and then what was not checked.
pub(super) fn lines(app: &App, upgrades: &Upgrades, width: u16) -> Vec<PaneLine> {
    let theme = &app.theme;
    let width = usize::from(width);
    let mut lines = Vec::new();
    for upgrade in &upgrades.pending {
        let left = vec![
            Span::styled(" ↑ ", theme.accent()),
            Span::styled(clean(&upgrade.change).into_owned(), theme.text()),
        ];
        let right = vec![Span::styled(upgrade.stage.describe(), theme.dim())];
        let line = spread(left, right, width);
        lines.push(PaneLine::about(line, upgrade.object.clone()));
    }
    for reason in &upgrades.not_checked {
        let rows = wrap_within(&clean(reason), width.saturating_sub(3), MAX_ROWS);
        for (nth, row) in rows.into_iter().enumerate() {
            let mark = if nth == 0 { "○" } else { " " };
            let line = Line::styled(format!(" {mark} {row}"), theme.dim());
            lines.push(PaneLine::plain(line));
        }
    }
    lines
}

/// Counts the upgrades for the one-line summary of the pane.
pub(super) fn brief(app: &App, upgrades: &Upgrades) -> Option<Span<'static>> {
    let count = upgrades.pending.len();
    (count > 0).then(|| Span::styled(format!("  ↑ {count}"), app.theme.dim()))
}
