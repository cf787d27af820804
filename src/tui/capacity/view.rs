//! Draws the capacity screen. Only the visible rows are laid out.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    text::Line,
    widgets::Paragraph,
};

use super::{lines::SectionLayout, state::CapacityScreen};
use crate::{
    text::{clean, pack},
    tui::{
        app::App,
        diagnosis::evidence::paragraph,
        keymap::action::Act,
        theme::Theme,
        widgets::{on_border, panel, rule},
    },
};

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, screen: &mut CapacityScreen) {
    let theme = &app.theme;
    let inner = panel(frame, area, theme, &title(app, screen), legend(app), true);
    // leave one cell of padding before the border
    let width = usize::from(inner.width.saturating_sub(1));
    screen.drawn.clear();
    if screen.len() == 0 {
        let lines = paragraph(&empty(app, screen), theme.dim(), width);
        return frame.render_widget(Paragraph::new(lines), inner);
    }
    let figures = hidden_figures(theme, screen, width);
    let height = u16::try_from(figures.len()).unwrap_or_default();
    let [rows, foot] =
        Layout::vertical([Constraint::Min(2), Constraint::Length(height)]).areas(inner);
    frame.render_widget(Paragraph::new(figures), foot);
    scroll(theme, screen, width, rows.height.into());
    draw_rows(frame, rows, theme, screen, width);
    let below = screen.len() - screen.offset - screen.drawn.len();
    if below > 0 {
        on_border(frame, inner, &format!(" {below} more below "), theme.dim());
    }
}

fn title(app: &App, screen: &CapacityScreen) -> String {
    let mut title = "capacity".to_owned();
    if app.namespace.is_some() {
        title.push_str(" · all namespaces");
    }
    if !screen.filter().is_empty() {
        title.push_str(&format!(" · /{}", screen.filter()));
    }
    title
}

/// Explains the gauges. Without metrics, they show only the requests.
const fn legend(app: &App) -> &'static str {
    match app.derived.totals.cluster.cpu.used {
        Some(_) => "■ used  □ requested  | threshold",
        None => "■ requested  | threshold",
    }
}

fn empty(app: &App, screen: &CapacityScreen) -> String {
    match &screen.result {
        None => "◌ Adding up the requests.".into(),
        Some(Err(reason)) => format!("? {reason}"),
        Some(Ok(_)) => format!(
            "No row matches the filter. Press {} to clear it.",
            app.keys.key(Act::Back)
        ),
    }
}

/// Renders the figures of the selected row for which its line has no room.
fn hidden_figures(theme: &Theme, screen: &CapacityScreen, width: usize) -> Vec<Line<'static>> {
    let Some((section, row)) = screen.row(screen.cursor) else {
        return Vec::new();
    };
    let figures = SectionLayout::new(section, theme, width).hidden_figures(row);
    if figures.is_empty() {
        return Vec::new();
    }
    let mut lines = vec![rule(theme, &clean(&row.name), width + 1)];
    let packed = pack(figures.iter().map(String::as_str), width.saturating_sub(1));
    for text in packed {
        lines.push(Line::styled(format!(" {text}"), theme.dim()));
    }
    lines
}

/// Moves the first visible row so that the selected one is shown whole.
fn scroll(theme: &Theme, screen: &mut CapacityScreen, width: usize, height: usize) {
    let mut first = screen.cursor;
    // the top line is always a heading
    let mut taken = 1;
    for at in (screen.offset..=screen.cursor).rev() {
        let Some((section, row)) = screen.row(at) else {
            break;
        };
        taken += SectionLayout::new(section, theme, width).lines(row).len();
        if taken > height {
            break;
        }
        first = at;
        // with a row above it, a section needs a blank line and a heading of its own
        if screen.starts_section(at) {
            taken += 2;
        }
    }
    screen.offset = first;
}

fn draw_rows(
    frame: &mut Frame<'_>,
    area: Rect,
    theme: &Theme,
    screen: &mut CapacityScreen,
    width: usize,
) {
    let top = usize::from(area.y);
    let mut lines = Vec::new();
    for at in screen.offset..screen.len() {
        let Some((section, row)) = screen.row(at) else {
            break;
        };
        let layout = SectionLayout::new(section, theme, width);
        let above = match screen.starts_section(at) {
            _ if lines.is_empty() => vec![layout.heading()],
            true => vec![Line::default(), layout.heading()],
            false => Vec::new(),
        };
        let own = layout.lines(row);
        let start = lines.len() + above.len();
        if !lines.is_empty() && start + own.len() > usize::from(area.height) {
            break;
        }
        lines.extend(above.into_iter().chain(own));
        screen.drawn.push(top + start..top + lines.len());
    }
    frame.render_widget(Paragraph::new(lines), area);
    if let Some(selected) = screen.drawn.get(screen.cursor - screen.offset) {
        for line in area.rows().filter(|row| selected.contains(&row.y.into())) {
            frame.buffer_mut().set_style(line, theme.selected());
        }
    }
}
