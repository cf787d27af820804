//! Lays out the rows of a capacity section for a width.

use ratatui::text::{Line, Span};

use super::section::{Cell, Column, Row, Section};
use crate::{
    text::{clean, fit_name, pad, width as cells, wrap},
    tui::{theme::Theme, widgets::bar},
};

/// Space before each column.
const GAP: usize = 2;
/// Width of the symbol before a name.
const SYMBOL: usize = 3;
/// Columns are hidden to leave a gauge this width.
const MIN_GAUGE: usize = 11;
const MAX_GAUGE: usize = 31;

/// A section with the widths of its parts.
pub(super) struct SectionLayout<'a> {
    section: &'a Section,
    theme: &'a Theme,
    width: usize,
    name: usize,
    gauge: usize,
    /// The highest rank of the columns that are shown.
    rank: u8,
}

impl<'a> SectionLayout<'a> {
    pub(super) fn new(section: &'a Section, theme: &'a Theme, width: usize) -> Self {
        // the title stands above the symbols and the names
        let title = if section.columns.is_empty() {
            0
        } else {
            (cells(&section.title) + 1).saturating_sub(SYMBOL)
        };
        let ranks = section.columns.iter().map(|column| column.rank);
        let mut layout = Self {
            section,
            theme,
            width,
            name: section.name_width.max(title).min(width / 3),
            gauge: MIN_GAUGE,
            rank: ranks.max().unwrap_or(0),
        };
        while layout.rank > 0 && layout.taken() > width {
            layout.rank -= 1;
        }
        layout.gauge = MAX_GAUGE;
        while layout.gauge > 0 && layout.taken() > width {
            layout.gauge -= 1;
        }
        layout
    }

    const fn shows(&self, column: &Column) -> bool {
        column.width > 0 && column.rank <= self.rank
    }

    fn columns(&self) -> impl Iterator<Item = &Column> {
        let all = self.section.columns.iter();
        all.filter(|column| self.shows(column))
    }

    fn width_of(&self, column: &Column) -> usize {
        if column.has_gauge {
            self.gauge + 1 + column.width
        } else {
            column.width.max(cells(column.heading))
        }
    }

    fn taken(&self) -> usize {
        let columns = self.columns().map(|column| GAP + self.width_of(column));
        SYMBOL + self.name + columns.sum::<usize>()
    }

    pub(super) fn heading(&self) -> Line<'static> {
        let room = if self.section.columns.is_empty() {
            self.width
        } else {
            SYMBOL + self.name
        };
        let title = pad(&format!(" {}", self.section.title), room, false);
        let mut spans = vec![Span::styled(title, self.theme.accent())];
        for column in self.columns() {
            let text = pad(column.heading, self.width_of(column), !column.has_gauge);
            spans.push(Span::raw(" ".repeat(GAP)));
            spans.push(Span::styled(text, self.theme.dim()));
        }
        Line::from(spans)
    }

    pub(super) fn lines(&self, row: &Row) -> Vec<Line<'static>> {
        let theme = self.theme;
        let mark = row.level.map(|level| theme.symbol(level));
        let (symbol, style) = mark.unwrap_or((" ", theme.dim()));
        let room = if row.name.is_empty() { 0 } else { self.name };
        let name = pad(&fit_name(&row.name, room), room, false);
        let mut first = vec![
            Span::styled(format!(" {symbol} "), style),
            Span::styled(name, theme.text()),
        ];
        for (column, cell) in self.section.columns.iter().zip(&row.cells) {
            if self.shows(column) {
                first.extend(self.cell(column, cell));
            }
        }
        let gap = if room > 0 { GAP } else { 0 };
        let indent = SYMBOL + room + gap;
        let style = theme.level(row.level.unwrap_or_default());
        let wrapped = wrap(&clean(&row.sentence), self.width.saturating_sub(indent));
        let mut wrapped = wrapped.into_iter().filter(|text| !text.is_empty());
        let indented = |by: usize, text: String| Span::styled(" ".repeat(by) + &text, style);
        if row.cells.is_empty() {
            first.extend(wrapped.next().map(|text| indented(gap, text)));
        }
        let mut lines = vec![Line::from(first)];
        lines.extend(wrapped.map(|text| Line::from(indented(indent, text))));
        lines
    }

    fn cell(&self, column: &Column, cell: &Cell) -> Vec<Span<'static>> {
        let mut spans = vec![Span::raw(" ".repeat(GAP))];
        let mut room = self.width_of(column);
        if let Some(gauge) = &cell.gauge {
            spans.extend(bar(
                self.theme,
                u16::try_from(self.gauge).unwrap_or_default(),
                gauge.requested,
                gauge.used,
                gauge.threshold,
            ));
            room -= self.gauge;
        }
        let text = pad(&cell.text, room, true);
        spans.push(Span::styled(text, self.theme.level(cell.level)));
        spans
    }

    /// Lists the figures of a row whose columns are hidden.
    pub(super) fn hidden_figures(&self, row: &Row) -> Vec<String> {
        let all = self.section.columns.iter().zip(&row.cells);
        all.map(|(column, cell)| (column, cell.text.trim()))
            .filter(|(column, text)| !self.shows(column) && !matches!(*text, "" | "-"))
            .filter(|(column, _)| !column.label.is_empty())
            .map(|(column, text)| format!("{} {text}", column.label))
            .collect()
    }
}
