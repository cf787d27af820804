//! A bordered box with a title on the left and a freshness marker on the right, and its section
//! headings.

use ratatui::{
    Frame,
    layout::Rect,
    style::Style,
    text::{Line, Span},
    widgets::{Block, BorderType, Borders},
};

use crate::{
    text::{fit, width},
    tui::theme::Theme,
};

/// Renders a section heading with a line to the edge.
pub(in crate::tui) fn rule(theme: &Theme, title: &str, room: usize) -> Line<'static> {
    let rest = room.saturating_sub(width(title) + 3);
    Line::from(vec![
        Span::styled(format!(" {title} "), theme.accent()),
        Span::styled("─".repeat(rest), theme.border(false)),
    ])
}

/// Draws a label at the right end of the bottom border. `room` is the inner area of the box.
pub(in crate::tui) fn on_border(frame: &mut Frame<'_>, room: Rect, label: &str, style: Style) {
    let label = fit(label, usize::from(room.width.saturating_sub(2)));
    let label_width = u16::try_from(width(&label)).unwrap_or_default();
    let area = Rect {
        x: room.right().saturating_sub(label_width + 1),
        y: room.bottom(),
        width: label_width,
        height: 1,
    };
    frame.render_widget(Line::styled(label, style), area);
}

/// Words the label for lines below the visible ones, with the key that reveals them.
pub(in crate::tui) fn more_lines(count: usize, key: &str) -> String {
    let lines = if count == 1 { "line" } else { "lines" };
    let key = match key {
        "" => return format!(" {count} more {lines} "),
        "down" => "↓",
        "right" => "→",
        other => other,
    };
    format!(" {count} more {lines} {key} ")
}

/// Returns a rectangle centred in `area` and no larger than it.
pub(in crate::tui) fn centred(area: Rect, max_width: u16, max_height: u16) -> Rect {
    let width = max_width.min(area.width);
    let height = max_height.min(area.height);
    Rect {
        x: area.x + (area.width - width) / 2,
        y: area.y + (area.height - height) / 2,
        width,
        height,
    }
}

/// Truncates the marker on the right of a box, so that some of the title stays.
fn fit_mark(area: Rect, right: &str) -> String {
    fit(right, usize::from(area.width).saturating_sub(16))
}

/// Returns the width that a box with the marker `right` has for its title.
pub(in crate::tui) fn title_room(area: Rect, right: &str) -> usize {
    usize::from(area.width).saturating_sub(width(&fit_mark(area, right)) + 6)
}

/// Draws the box and returns its inner area.
pub(in crate::tui) fn panel(
    frame: &mut Frame<'_>,
    area: Rect,
    theme: &Theme,
    title: &str,
    right: &str,
    focus: bool,
) -> Rect {
    let border = theme.border(focus);
    let title = fit(title, title_room(area, right));
    let right = fit_mark(area, right);
    let style = if focus { theme.accent() } else { theme.text() };
    let mut block = Block::default()
        .borders(Borders::ALL)
        .border_type(BorderType::Rounded)
        .border_style(border)
        .title(Line::from(vec![
            Span::raw(" "),
            Span::styled(title, style),
            Span::raw(" "),
        ]));
    if !right.is_empty() {
        // highlight only markers that need attention
        let style = if right.starts_with(['?', '⊘', '▲', '✖']) {
            theme.warning()
        } else {
            theme.dim()
        };
        let mark = Span::styled(format!(" {right} "), style);
        block = block.title(Line::from(mark).right_aligned());
    }
    let inner = block.inner(area);
    frame.render_widget(block, area);
    inner
}
