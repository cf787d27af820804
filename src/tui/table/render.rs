//! Draws a table. Only the visible rows are built and laid out.

use std::ops::Range;

use ratatui::{
    Frame,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};

use super::{
    data::TableData,
    rows::Row,
    spec::{Cell, Column, Cut, DETAIL},
    state::{Drawn, TableScreen, widen},
    widths::{Widths, lay_out, width_with_gap},
};
use crate::{
    insight::capacity::Level,
    text::{fit, fit_name, width},
    tui::{
        theme::Theme,
        widgets::{draw_row, marked, match_style},
    },
};

/// Width of the row symbol before the first column.
const SYMBOL: u16 = 2;
/// Draws the header and the visible rows. `without` names a column to hide because it is redundant
/// here.
pub(super) fn draw_table(
    frame: &mut Frame<'_>,
    area: Rect,
    theme: &Theme,
    source: &TableData<'_>,
    table: &mut TableScreen,
    without: Option<&str>,
) {
    let visible = usize::from(area.height.saturating_sub(1));
    table.scroll(visible);
    let columns = table.columns();
    let mut widest = std::mem::take(&mut table.widest);
    let widths_for = |widest: &[u16]| {
        let (shown, wanted) = preferred_widths(&columns, widest, table.sort.as_deref(), without);
        lay_out(&shown, &wanted, area.width.saturating_sub(SYMBOL))
    };
    let before = widths_for(&widest).cells;
    // an empty column appears as soon as a row has something for it
    let mut hidden: Vec<usize> = (0..before.len())
        .filter(|at| before[*at] == 0 && widest[*at] > 0)
        .collect();
    let (rows, widths) = loop {
        let positions = (table.offset..table.len()).take(visible);
        let rows: Vec<Row<'_>> = positions
            .filter_map(|at| table.row(source, at, &hidden))
            .collect();
        widen(&mut widest, &columns, &rows);
        let widths = widths_for(&widest);
        if hidden.iter().all(|at| widths.cells[*at] == 0) {
            break (rows, widths);
        }
        // a column that no longer fits has made room for another
        hidden.clear();
    };
    let drawn = head(frame, area, theme, table, &columns, &widths);
    for (at, row) in rows.iter().enumerate() {
        let line = Line::from(spans(
            theme,
            table,
            (table.offset + at, row),
            &columns,
            &widths,
        ));
        let y = area.y + 1 + u16::try_from(at).unwrap_or_default();
        let row_area = Rect {
            y,
            height: 1,
            ..area
        };
        draw_row(frame.buffer_mut(), row_area, &line);
        if table.offset + at == table.cursor {
            frame.buffer_mut().set_style(row_area, theme.selected());
        }
    }
    table.widest = widest;
    table.drawn = drawn;
}

/// Returns the columns and their preferred widths. The sort column is always shown, with room for
/// its arrow.
fn preferred_widths(
    columns: &[Column],
    widest: &[u16],
    sorted: Option<&str>,
    without: Option<&str>,
) -> (Vec<Column>, Vec<u16>) {
    let all = columns.iter().zip(widest);
    all.map(|(column, widest)| {
        if sorted == Some(&*column.name) {
            let head = u16::try_from(width(&column.name) + 1).unwrap_or(u16::MAX);
            (
                Column {
                    rank: 0,
                    ..column.clone()
                },
                (*widest).max(head),
            )
        } else if without == Some(&*column.name) {
            (column.clone(), 0)
        } else {
            (column.clone(), *widest)
        }
    })
    .unzip()
}

/// Returns the width needed to show all columns except the detail columns.
pub(super) fn whole_width(table: &TableScreen, without: Option<&str>) -> u16 {
    let columns = table.columns();
    let (columns, wanted) =
        preferred_widths(&columns, &table.widest, table.sort.as_deref(), without);
    let pairs = columns.iter().zip(&wanted);
    let visible = pairs.filter(|(column, wanted)| column.rank < DETAIL && **wanted > 0);
    SYMBOL
        + visible
            .map(|(column, wanted)| width_with_gap(column, *wanted))
            .sum::<u16>()
}

fn head(
    frame: &mut Frame<'_>,
    area: Rect,
    theme: &Theme,
    table: &TableScreen,
    columns: &[Column],
    widths: &Widths,
) -> Drawn {
    let mut spans = vec![Span::raw("  ")];
    let mut drawn = Drawn {
        rows: Rect {
            y: area.y + 1,
            height: area.height.saturating_sub(1),
            ..area
        },
        heads: Vec::new(),
    };
    let mut x = area.x + SYMBOL;
    for (column, cells) in shown(columns, widths) {
        let sorted = table.sort.as_deref() == Some(&*column.name);
        let arrow = match (sorted, table.reverse) {
            (true, true) => "↓",
            (true, false) => "↑",
            _ => "",
        };
        let style = if sorted { theme.accent() } else { theme.dim() };
        let text = if column.right {
            format!("{arrow}{}", column.name)
        } else {
            format!("{}{arrow}", column.name)
        };
        spans.push(Span::styled(
            aligned(&fit(&text, cells), cells, column.right),
            style,
        ));
        spans.push(Span::raw(" ".repeat(usize::from(widths.gap))));
        let end = x + u16::try_from(cells).unwrap_or_default() + widths.gap;
        drawn.heads.push((x, end, column.name.to_string()));
        x = end;
    }
    frame.render_widget(
        Line::from(spans),
        Rect {
            height: 1.min(area.height),
            ..area
        },
    );
    drawn
}

fn shown<'c>(
    columns: &'c [Column],
    widths: &'c Widths,
) -> impl Iterator<Item = (&'c Column, usize)> {
    columns
        .iter()
        .zip(&widths.cells)
        .filter(|(_, cells)| **cells > 0)
        .map(|(column, cells)| (column, usize::from(*cells)))
}

fn aligned(text: &str, cells: usize, right: bool) -> String {
    let space = " ".repeat(cells.saturating_sub(width(text)));
    if right {
        space + text
    } else {
        text.to_owned() + &space
    }
}

fn spans(
    theme: &Theme,
    table: &TableScreen,
    (position, row): (usize, &Row<'_>),
    columns: &[Column],
    widths: &Widths,
) -> Vec<Span<'static>> {
    let (symbol, style) = if table.marked.contains(&row.object) {
        ("◆", theme.accent())
    } else {
        let (symbol, style) = theme.symbol(row.level);
        let entry = table.history_entry_at(position);
        (entry.map_or(symbol, |entry| entry.symbol), style)
    };
    let mut spans = vec![Span::styled(format!("{symbol} "), style)];
    for (at, (cell, cells)) in row.cells.iter().zip(&widths.cells).enumerate() {
        if *cells > 0 {
            let marks = |text: &str| table.filter.marks(at, columns, text);
            let column = &columns[at];
            let is_sorted = table.sort.as_deref() == Some(&*column.name);
            // of a healthy row, only what the eye looks for stands out
            let stands_out = column.names || is_sorted || row.level > Level::Ok;
            let style = match cell.level {
                Some(level) => theme.level(level),
                None if stands_out => theme.text(),
                None => theme.dim(),
            };
            spans.extend(cell_spans(
                theme,
                (cell, style),
                column,
                usize::from(*cells),
                marks,
            ));
            spans.push(Span::raw(" ".repeat(usize::from(widths.gap))));
        }
    }
    spans
}

/// Renders a cell with the filter matches highlighted.
fn cell_spans(
    theme: &Theme,
    (cell, style): (&Cell<'_>, Style),
    column: &Column,
    cells: usize,
    marks: impl Fn(&str) -> Vec<Range<usize>>,
) -> Vec<Span<'static>> {
    let text = match column.cut {
        Cut::End => fit(&cell.text, cells),
        Cut::Namespace if width(&cell.text) > cells => {
            fit_name(cell.text.rsplit('/').next().unwrap_or_default(), cells)
        }
        Cut::Middle | Cut::Namespace => fit_name(&cell.text, cells),
    };
    let space = " ".repeat(cells.saturating_sub(width(&text)));
    let mut spans = Vec::with_capacity(2);
    if column.right {
        spans.push(Span::raw(space.clone()));
    }
    spans.extend(marked(&text, &marks(&text), style, match_style(theme)));
    if !column.right {
        spans.push(Span::raw(space));
    }
    spans
}
