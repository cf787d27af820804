//! The row of a StorageClass, a PVC or a pool in a wide pane, where all of them share their columns.

use ratatui::text::{Line, Span};

use super::format::{GAP, INDENT, padded};
use crate::{
    insight::Level,
    text::{bytes, fit, fit_name, pad, percent, width as cells},
    tui::{app::App, kinds::used_fraction, widgets::bar},
};

/// Minimum width of a pane for these rows.
pub(super) const FILL_WIDTH: usize = 90;
/// Width of a percentage with the gap before it.
const PERCENT: usize = 5;
/// Width of an amount with the gap before it, as in `  430 Gi of 1.8 Ti`.
const AMOUNT: usize = 18;
/// Maximum width of a name and its gauge, beyond which the eye loses the row.
const MAX_ROOM: usize = 70;

/// How full something is.
pub(super) struct Fill<'a> {
    pub name: &'a str,
    /// A short text after the name.
    pub label: &'a str,
    pub level: Level,
    pub share: Option<f64>,
    pub amount: String,
}

impl<'a> Fill<'a> {
    /// Width of the remark at the end.
    pub(super) const REMARK: usize = 24;

    pub(super) fn of(name: &'a str, level: Level, (used, total): (u64, u64)) -> Self {
        Self {
            name,
            label: "",
            level,
            share: used_fraction(Some(used), Some(total)),
            amount: format!("{} of {:>6}", bytes(used), bytes(total)),
        }
    }

    pub(super) fn line(&self, app: &App, remark: Span<'_>, width: usize) -> Line<'static> {
        let theme = &app.theme;
        let threshold = app.profile.thresholds.storage_warning;
        let room = width.saturating_sub(INDENT + GAP + PERCENT + AMOUNT + GAP + Self::REMARK);
        let room = room.min(MAX_ROOM);
        let names = room * 7 / 10;
        let gauge = room - names;
        let (symbol, style) = theme.symbol(self.level);
        let name = fit_name(self.name, names);
        let label = fit(self.label, names.saturating_sub(cells(&name) + GAP));
        let lead = vec![
            Span::styled(format!(" {symbol} "), style),
            Span::styled(name, theme.name(self.level)),
            Span::styled(format!("  {label}"), theme.dim()),
        ];
        let mut spans = padded(lead, INDENT + names + GAP);
        let level = Level::of(self.share, threshold, f64::INFINITY);
        if self.share.is_some() {
            let gauge = u16::try_from(gauge).unwrap_or_default();
            spans.extend(bar(theme, gauge, self.share, None, threshold));
            let figure = format!(" {}", percent(self.share));
            spans.push(Span::styled(figure, theme.level(level)));
        }
        let mut spans = padded(spans, INDENT + room + GAP + PERCENT);
        let remark_text = fit(&remark.content, Self::REMARK);
        spans.extend([
            Span::styled(pad(&self.amount, AMOUNT, true), theme.dim()),
            Span::styled(format!("  {remark_text}"), remark.style),
        ]);
        Line::from(spans)
    }
}
