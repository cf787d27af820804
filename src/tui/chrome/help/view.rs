//! Draws the help in place of the screen.

use ratatui::{
    Frame,
    layout::Rect,
    style::Modifier,
    text::{Line, Span},
    widgets::{Clear, Paragraph},
};

use super::content::{self, Group};
use crate::{
    text::{pad, width, wrap},
    tui::{
        app::App,
        chrome::state::Help,
        keymap::action::Act,
        theme::Theme,
        widgets::{more_lines, on_border, panel},
    },
};

/// Minimum width of a column.
const COLUMN_WIDTH: u16 = 39;
const MAX_COLUMNS: u16 = 4;
/// Minimum width of the keys of a group, so that most groups line up.
const KEY_WIDTH: usize = 6;

/// Draws the help, and clamps its scroll offset to the content.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, help: &mut Help) {
    let theme = &app.theme;
    let (title, groups) = match &help.search {
        Some(search) => (
            format!(
                "All keys · /{}",
                <[&str; 2]>::from(help.caret.split(search)).join("▏")
            ),
            content::matching(app, search),
        ),
        None => ("Keys of this screen".to_owned(), content::of_screen(app)),
    };
    frame.render_widget(Clear, area);
    let inner = panel(frame, area, theme, &title, "", true);
    if groups.is_empty() {
        return frame.render_widget(Line::styled(" No key matches.", theme.dim()), inner);
    }
    let count = (inner.width / COLUMN_WIDTH).clamp(1, MAX_COLUMNS);
    let mut place = Rect {
        width: inner.width / count,
        ..inner
    };
    let columns = columns(theme, &groups, count.into(), place.width.into());
    let height = columns.iter().map(Vec::len).max().unwrap_or_default();
    let hidden = height.saturating_sub(inner.height.into());
    help.offset = help.offset.min(hidden);
    for column in columns {
        let lines: Vec<_> = column.into_iter().skip(help.offset).collect();
        frame.render_widget(Paragraph::new(lines), place);
        place.x += place.width;
    }
    if help.offset < hidden {
        let label = more_lines(hidden - help.offset, app.keys.key(Act::Down));
        on_border(frame, inner, &label, theme.dim());
    }
}

/// Puts each group whole into the shortest column, so that the first groups are at the top.
fn columns(theme: &Theme, groups: &[Group], count: usize, cells: usize) -> Vec<Vec<Line<'static>>> {
    let mut columns: Vec<Vec<Line<'static>>> = vec![Vec::new(); count];
    for group in groups {
        if let Some(column) = columns.iter_mut().min_by_key(|column| column.len()) {
            if !column.is_empty() {
                column.push(Line::default());
            }
            column.extend(lines(theme, group, cells));
        }
    }
    columns
}

/// Renders a heading with a rule, and the indented entries.
fn lines(theme: &Theme, group: &Group, cells: usize) -> Vec<Line<'static>> {
    let rule = "─".repeat(cells.saturating_sub(width(group.title) + 3));
    let bold = theme.text().add_modifier(Modifier::BOLD);
    let mut lines = vec![Line::from(vec![
        Span::styled(format!(" {} ", group.title), bold),
        Span::styled(rule, theme.border(false)),
    ])];
    let widths = group.entries.iter().map(|entry| width(&entry.keys));
    let key_width = widths.fold(KEY_WIDTH, usize::max).min(cells / 2);
    for entry in &group.entries {
        let mut keys = entry.keys.as_str();
        for text in wrap(&entry.description, cells.saturating_sub(key_width + 5)) {
            let head = pad(std::mem::take(&mut keys), key_width, false);
            lines.push(Line::from(vec![
                Span::styled(format!("  {head}  "), theme.accent()),
                Span::styled(text, theme.text()),
            ]));
        }
    }
    lines
}
