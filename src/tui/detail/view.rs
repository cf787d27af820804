//! Draws the details of an object in one column, or in two if there is room.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    style::Style,
    text::{Line, Span},
};
use rustc_hash::FxHashMap;

use super::{Detail, line::DetailLine};
use crate::{
    domain::{DiffLine, ObjectRef, Text},
    insight::capacity::Level,
    text::{clean, fit, fit_name, pad, width as cells, wrap_within},
    tui::{
        app::App,
        theme::Theme,
        widgets::{draw_row, on_border, panel, rule},
    },
};

/// Minimum width for two columns of sections.
const TWO_COLUMN_WIDTH: u16 = 150;
/// Minimum column width for two manifests side by side.
const SIDE_BY_SIDE_WIDTH: u16 = 90;
/// Maximum number of rows for a value.
const VALUE_ROWS: usize = 6;

/// The index of a detail line, and one of its screen rows.
type Row = (usize, Line<'static>);

/// Draws the details full-screen, keeping the selected line visible.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, detail: &mut Detail) {
    draw_in(frame, area, app, detail, true);
}

/// Draws the details next to a table, without a selection.
pub(crate) fn draw_side(frame: &mut Frame<'_>, area: Rect, app: &App, detail: &mut Detail) {
    draw_in(frame, area, app, detail, false);
}

fn draw_in(frame: &mut Frame<'_>, area: Rect, app: &App, detail: &mut Detail, focus: bool) {
    let title = detail.title();
    let inner = panel(frame, area, &app.theme, &title, "", focus);
    let has_two_columns = area.width >= TWO_COLUMN_WIDTH;
    let column = if has_two_columns {
        inner.width / 2
    } else {
        inner.width
    };
    detail.wide = column >= SIDE_BY_SIDE_WIDTH;
    let lines = detail.lines(&app.source());
    detail.cursor = detail.cursor.min(lines.len().saturating_sub(1));
    if !has_two_columns {
        let rows = rows(&app.theme, &lines, 0..lines.len(), usize::from(inner.width));
        return draw_column(frame, inner, app, detail, (&rows, focus));
    }
    let [left, gap, right] = Layout::horizontal([
        Constraint::Fill(1),
        Constraint::Length(1),
        Constraint::Fill(1),
    ])
    .areas(inner);
    for y in gap.top()..gap.bottom() {
        let cell = Rect {
            y,
            height: 1,
            ..gap
        };
        frame.render_widget(Span::styled("│", app.theme.border(false)), cell);
    }
    let render = |range, width: u16| rows(&app.theme, &lines, range, usize::from(width));
    let mut heights = Heights {
        theme: &app.theme,
        lines: &lines,
        width: left.width.into(),
        known: FxHashMap::default(),
    };
    let at = column_break(&lines, |range| heights.of(range));
    draw_column(
        frame,
        left,
        app,
        detail,
        (&render(0..at, left.width), focus),
    );
    draw_column(
        frame,
        right,
        app,
        detail,
        (&render(at..lines.len(), right.width), focus),
    );
}

/// Measures possible columns without wrapping each line again for each of them.
struct Heights<'a> {
    theme: &'a Theme,
    lines: &'a [DetailLine],
    width: usize,
    /// The rows of a line, by its index and the width of the labels.
    known: FxHashMap<(usize, usize), usize>,
}

impl Heights<'_> {
    fn of(&mut self, range: std::ops::Range<usize>) -> usize {
        let first = range.start;
        let names = label_width(&self.lines[range.clone()], self.width);
        let height = |at: usize| match &self.lines[at] {
            DetailLine::Head(_) => 1 + usize::from(at > first),
            DetailLine::Link(..) | DetailLine::Tree { .. } => 1,
            line => {
                let wrap = || render_line(self.theme, line, names, self.width).len();
                *self.known.entry((at, names)).or_insert_with(wrap)
            }
        };
        range.map(height).sum()
    }
}

/// Returns the index of the heading that starts the right column, chosen so that the columns are as
/// even as possible.
fn column_break(
    lines: &[DetailLine],
    mut height: impl FnMut(std::ops::Range<usize>) -> usize,
) -> usize {
    let heads = lines
        .iter()
        .enumerate()
        .filter(|(at, line)| *at > 0 && matches!(line, DetailLine::Head(_)))
        .map(|(at, _)| at);
    heads
        .min_by_key(|at| height(0..*at).max(height(*at..lines.len())))
        .unwrap_or(lines.len())
}

/// Draws the rows of a column, scrolled to the cursor if it is in this column. The selected line is
/// highlighted only with `focus`.
fn draw_column(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    detail: &mut Detail,
    (rows, focus): (&[Row], bool),
) {
    let visible = usize::from(area.height);
    let first = rows.iter().position(|(line, _)| *line == detail.cursor);
    let offset = match first {
        Some(first) => {
            let last = rows
                .iter()
                .rposition(|(line, _)| *line == detail.cursor)
                .unwrap_or(first);
            let max_offset = rows.len().saturating_sub(visible);
            detail.offset = detail
                .offset
                .max((last + 1).saturating_sub(visible))
                .min(first)
                .min(max_offset);
            detail.offset
        }
        None => 0,
    };
    for (y, (line, row)) in (area.top()..area.bottom()).zip(rows.iter().skip(offset)) {
        let row_area = Rect {
            y,
            height: 1,
            ..area
        };
        draw_row(frame.buffer_mut(), row_area, row);
        if focus && *line == detail.cursor {
            frame.buffer_mut().set_style(row_area, app.theme.selected());
        }
    }
    let below = rows.len().saturating_sub(offset + visible);
    if below > 0 {
        on_border(frame, area, &format!(" {below} more "), app.theme.dim());
    }
}

/// Returns the width of the labels in a column of these lines.
fn label_width(lines: &[DetailLine], width: usize) -> usize {
    let names = lines.iter().filter_map(|line| match line {
        DetailLine::Field(name, ..)
        | DetailLine::Entry(name, _)
        | DetailLine::Link(name, ..)
        | DetailLine::Past(_, name, _) => Some(cells(name)),
        _ => None,
    });
    names.max().unwrap_or(8).clamp(8, (width / 3).clamp(8, 34))
}

fn rows(
    theme: &Theme,
    lines: &[DetailLine],
    range: std::ops::Range<usize>,
    width: usize,
) -> Vec<Row> {
    let shown = lines.get(range.clone()).unwrap_or_default();
    let names = label_width(shown, width);
    let mut rows = Vec::new();
    for (at, line) in range.zip(shown) {
        // an empty row separates sections; it belongs to the section above
        if matches!(line, DetailLine::Head(_)) && !rows.is_empty() {
            rows.push((usize::MAX, Line::raw("")));
        }
        rows.extend(
            render_line(theme, line, names, width)
                .into_iter()
                .map(|row| (at, row)),
        );
    }
    rows
}

fn value_style(theme: &Theme, level: Level) -> Style {
    if level == Level::Ok {
        theme.text()
    } else {
        theme.level(level)
    }
}

/// Renders a label and its value, wrapping the value.
fn labelled(name: Span<'static>, value: &str, style: Style, room: usize) -> Vec<Line<'static>> {
    let indent = cells(&name.content);
    let mut name = Some(name);
    wrap_within(&clean(value), room, VALUE_ROWS)
        .into_iter()
        .map(|text| {
            Line::from(vec![
                name.take().unwrap_or_else(|| Span::raw(" ".repeat(indent))),
                Span::styled(text, style),
            ])
        })
        .collect()
}

fn render_line(theme: &Theme, line: &DetailLine, names: usize, width: usize) -> Vec<Line<'static>> {
    let room = width.saturating_sub(names + 5);
    let label = |name: &str| Span::styled(format!("   {} ", pad(name, names, false)), theme.dim());
    vec![match line {
        DetailLine::Head(text) => rule(theme, &fit(text, width - 3), width),
        DetailLine::Field(name, value, level) => {
            return labelled(label(name), value, value_style(theme, *level), room);
        }
        DetailLine::Entry(name, value) if cells(name) <= names => {
            return labelled(label(name), value, theme.text(), room);
        }
        DetailLine::Entry(name, value) => {
            let name = format!("   {}", fit(name, width.saturating_sub(4)));
            let mut rows = vec![Line::styled(name, theme.dim())];
            if !value.is_empty() {
                rows.extend(labelled(label(""), value, theme.text(), room));
            }
            return rows;
        }
        DetailLine::Note(text, level) => {
            return labelled(label(""), text, theme.level(*level), room);
        }
        DetailLine::Past(_, when, text) => Line::from(vec![
            label(when),
            Span::styled("↶ ", theme.accent()),
            Span::styled(fit(text, room.saturating_sub(2)), theme.text()),
        ]),
        DetailLine::Link(role, object, state, level) => {
            link(theme, label(role), object, (state, *level), room)
        }
        DetailLine::Tree {
            depth,
            object,
            below,
            note,
            level,
            ..
        } => {
            let name = format!("{}/{}", object.kind, object.key.name);
            tree(theme, *depth, &name, *below, (note, *level), width)
        }
        DetailLine::Code(text) => {
            let text = clean(text);
            Line::styled(
                format!("   {}", fit(&text, width.saturating_sub(4))),
                theme.accent(),
            )
        }
        DetailLine::Diff(line) => {
            let (mark, text, style) = match line {
                DiffLine::Same(text) => (" ", &**text, theme.dim()),
                DiffLine::Live(text) => ("-", &**text, theme.removed()),
                DiffLine::Wanted(text) => ("+", &**text, theme.added()),
                DiffLine::Gap => ("⋮", "", theme.dim()),
            };
            let pieces = manifest_line(text, width.saturating_sub(8));
            let marks = std::iter::once(mark).chain(std::iter::repeat(" "));
            let rows = pieces.iter().zip(marks);
            return rows
                .map(|(piece, mark)| Line::styled(format!("     {mark} {piece}"), style))
                .collect();
        }
        DetailLine::Pair(left, right) => return pair(theme, left.as_ref(), right.as_ref(), width),
    }]
}

/// Renders a link to another object, with its state.
fn link(
    theme: &Theme,
    label: Span<'static>,
    object: &ObjectRef,
    (state, level): (&str, Level),
    room: usize,
) -> Line<'static> {
    let (symbol, style) = theme.symbol(level);
    let state = if state.is_empty() {
        String::new()
    } else {
        let max_width = if crate::tui::pager::logs::is_task(object) {
            room.saturating_sub(10)
        } else {
            room.saturating_sub(cells(&object.short()) + 6).max(30)
        };
        format!("  {symbol} {}", fit(state, max_width))
    };
    // a task's UPID means nothing to the user
    let name = if crate::tui::pager::logs::is_task(object) {
        "log".to_owned()
    } else {
        fit_name(&object.short(), room.saturating_sub(cells(&state) + 2))
    };
    Line::from(vec![
        label,
        Span::styled("→ ", theme.accent()),
        Span::styled(name, theme.text()),
        Span::styled(
            state,
            if level == Level::Ok {
                theme.dim()
            } else {
                style
            },
        ),
    ])
}

/// Renders a tree node, with the number of lines folded below it.
fn tree(
    theme: &Theme,
    depth: usize,
    name: &str,
    below: Option<(usize, bool)>,
    (note, level): (&str, Level),
    width: usize,
) -> Line<'static> {
    let (symbol, style) = theme.symbol(level);
    let (fold, more) = match below {
        Some((count, true)) => ("▸", format!(" +{count}")),
        Some((_, false)) => ("▾", String::new()),
        None => ("·", String::new()),
    };
    let indent = " ".repeat(3 + 2 * depth.min(12));
    let room = width.saturating_sub(indent.len() + 7);
    // the name gets two thirds of the room next to a long note, and the rest next to a short one
    let for_note = cells(note).min(room / 3);
    let name_room = room.saturating_sub(for_note + cells(&more));
    let name = fit_name(name, name_room) + &more;
    let rest = room.saturating_sub(cells(&name));
    let note_style = if level == Level::Ok {
        theme.dim()
    } else {
        theme.level(level)
    };
    Line::from(vec![
        Span::styled(format!("{indent}{fold} "), theme.dim()),
        Span::styled(format!("{symbol} "), style),
        Span::styled(name, theme.text()),
        Span::styled(format!("  {}", fit(note, rest)), note_style),
    ])
}

/// Wraps a manifest line, keeping its indentation on every row, because the difference may be at
/// its end.
fn manifest_line(text: &str, room: usize) -> Vec<String> {
    let text = clean(text);
    let bare = text.trim_start_matches(' ');
    let depth = (text.len() - bare.len()).min(room / 2);
    let indent = " ".repeat(depth);
    wrap_within(bare, room - depth, VALUE_ROWS)
        .into_iter()
        .map(|piece| format!("{indent}{piece}"))
        .collect()
}

/// Renders a line of a diff in two columns.
fn pair(
    theme: &Theme,
    left: Option<&Text>,
    right: Option<&Text>,
    width: usize,
) -> Vec<Line<'static>> {
    let half = width.saturating_sub(10) / 2;
    let same = left == right;
    let rows = |text: Option<&Text>| text.map_or_else(Vec::new, |text| manifest_line(text, half));
    let left_rows = rows(left);
    let right_rows = rows(right);
    let side = |rows: &[String], at: usize, mark: &str, style: Style| {
        let mark = if same || at > 0 || rows.is_empty() {
            " "
        } else {
            mark
        };
        let text = rows.get(at).map_or("", |row| row);
        Span::styled(
            format!("{mark} {}", pad(text, half, false)),
            if same { theme.dim() } else { style },
        )
    };
    (0..left_rows.len().max(right_rows.len()))
        .map(|at| {
            Line::from(vec![
                Span::raw("   "),
                side(&left_rows, at, "-", theme.removed()),
                Span::styled(" │ ", theme.border(false)),
                side(&right_rows, at, "+", theme.added()),
            ])
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrapped_manifest_line_keeps_its_end_and_indentation() {
        let line = "    image: registry.example.com/a/very/long/path/to/an/image:v1.2.3";
        let rows = manifest_line(line, 30);
        assert!(rows.len() > 2 && rows.iter().all(|row| row.starts_with("    ")));
        assert!(rows.iter().all(|row| cells(row) <= 30), "{rows:?}");
        assert!(rows.concat().replace(' ', "").ends_with(":v1.2.3"));
    }

    #[test]
    fn the_right_column_starts_with_a_heading() {
        let section = |count: usize| {
            let mut lines = vec![DetailLine::Head("x".into())];
            lines.resize(count, DetailLine::Note("y".into(), Level::Ok));
            lines
        };
        let lines: Vec<DetailLine> = [3, 4, 6, 2].into_iter().flat_map(section).collect();
        assert_eq!(column_break(&lines, |range| range.len()), 7);
        assert_eq!(column_break(&lines[..3], |range| range.len()), 3);
    }
}
