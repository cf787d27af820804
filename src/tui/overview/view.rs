//! Draws one pane of the overview.

use ratatui::{
    Frame,
    layout::Rect,
    text::Line,
    widgets::{Paragraph, Wrap},
};

use super::content::{Pane, PaneArea};
use crate::tui::{
    app::App,
    widgets::{draw_row, on_border, panel},
};

/// Draws a pane.
pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    number: usize,
    pane: &Pane,
) -> PaneArea {
    let mut drawn = PaneArea {
        number,
        area,
        rows: Vec::new(),
    };
    let focus = app.pane == number;
    let title = format!("[{}] {}", number + 1, pane.title);
    let inner = panel(frame, area, &app.theme, &title, &pane.mark, focus);
    if pane.lines.is_empty() {
        let room = Rect {
            x: inner.x + 1,
            width: inner.width.saturating_sub(2),
            ..inner
        };
        let text = Line::styled(pane.empty.clone(), app.theme.dim());
        let text = Paragraph::new(text).wrap(Wrap { trim: true });
        frame.render_widget(text, room);
        return drawn;
    }
    let cursor = selected_line(pane, app.cursors[number]);
    let visible = usize::from(inner.height);
    let offset = cursor.map_or(0, |cursor| {
        (cursor + 2)
            .saturating_sub(visible)
            .min(pane.lines.len().saturating_sub(visible))
            .min(cursor)
    });
    drawn.rows = rows(pane, offset, visible);
    for (line, content) in pane.lines.iter().enumerate().skip(offset).take(visible) {
        let y = inner.y + u16::try_from(line - offset).unwrap_or_default();
        let row = Rect {
            y,
            height: 1,
            ..inner
        };
        // leave one cell of padding before the border
        let text = Rect {
            width: row.width.saturating_sub(1),
            ..row
        };
        draw_row(frame.buffer_mut(), text, &content.line);
        if crate::text::width(content.line.to_string().trim_end()) > usize::from(text.width)
            && let Some(cell) = frame.buffer_mut().cell_mut((text.right(), y))
        {
            cell.set_symbol("…");
        }
        if focus && cursor == Some(line) {
            frame.buffer_mut().set_style(row, app.theme.selected());
        }
    }
    let hidden = hidden(pane, offset + visible);
    if hidden > 0 && area.width > 20 {
        on_border(
            frame,
            inner,
            &format!(" {hidden} more below "),
            app.theme.dim(),
        );
    }
    drawn
}

/// Counts the objects below the visible lines. An object counts once, however many lines it takes.
fn hidden(pane: &Pane, seen: usize) -> usize {
    let below = pane.lines.iter().take(pane.required()).skip(seen);
    below.filter(|line| line.object.is_some()).count() + pane.more
}

/// Returns the object index of each visible line. Continuation lines belong to the object above
/// them.
fn rows(pane: &Pane, offset: usize, visible: usize) -> Vec<Option<usize>> {
    let objects = pane
        .lines
        .iter()
        .scan(None, |object: &mut Option<usize>, line| {
            if line.object.is_some() {
                *object = Some(object.map_or(0, |before| before + 1));
            }
            Some(*object)
        });
    objects.skip(offset).take(visible).collect()
}

/// Returns the line of the object under the cursor.
fn selected_line(pane: &Pane, cursor: usize) -> Option<usize> {
    let with_objects: Vec<usize> = pane
        .lines
        .iter()
        .enumerate()
        .filter(|(_, line)| line.object.is_some())
        .map(|(at, _)| at)
        .collect();
    let last = with_objects.len().checked_sub(1)?;
    with_objects.get(cursor.min(last)).copied()
}
