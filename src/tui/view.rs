//! Draws the whole screen from the state.

use ratatui::{
    Frame,
    layout::{Constraint, Layout, Rect},
    text::Line,
    widgets::Paragraph,
};

use super::{
    app::{App, Screen, StartMode},
    assistant, capacity,
    chrome::{command_bar, empty_state, footer, header, help, picker, tray_view},
    detail, diagnosis, fix,
    masked_frame::MaskedFrame,
    modal, overview, pager, table,
};
use crate::text::fit;

/// Minimum screen size. A smaller screen shows only a notice.
const MIN_WIDTH: u16 = 40;
const MIN_HEIGHT: u16 = 10;

/// Draws the screen, with its secrets masked. Only caches and positions that depend on the screen
/// size are written back to `app`. Returns the proof of masking that the terminal asks for.
pub fn masked_view<'a>(app: &mut App, frame: &'a mut Frame<'_>) -> MaskedFrame<'a> {
    draw(app, frame);
    MaskedFrame::new(frame.buffer_mut(), &mut app.row_scanner)
}

fn draw(app: &mut App, frame: &mut Frame<'_>) {
    let area = frame.area();
    if area.width < MIN_WIDTH || area.height < MIN_HEIGHT {
        frame.render_widget(
            Line::raw(fit("redbutton needs 40×10", usize::from(area.width))),
            Rect {
                height: 1.min(area.height),
                ..area
            },
        );
        return;
    }
    if let StartMode::Nothing(reason) = &app.opening {
        return empty_state::draw(frame, area, app, reason);
    }
    let changes = tray_view::height(area, app);
    let mut banner = overview::source_status::cluster(app, area.width);
    if banner.is_empty() && app.stack.is_empty() {
        banner = overview::source_status::monitoring(app, area.width);
    }
    let [head, above, body, below, foot] = Layout::vertical([
        Constraint::Length(2),
        Constraint::Length(u16::try_from(banner.len()).unwrap_or_default()),
        Constraint::Min(1),
        Constraint::Length(changes),
        Constraint::Length(1),
    ])
    .areas(area);
    header::header(frame, head, app);
    frame.render_widget(Paragraph::new(banner), above);
    app.page = usize::from(body.height.saturating_sub(3));
    match app.stack.pop() {
        None => app.panes = overview::overview(frame, body, app),
        Some(mut screen) => {
            match &mut screen {
                Screen::Table(table) => table::view::draw(frame, body, app, table),
                Screen::Detail(detail) => detail::view::draw(frame, body, app, detail),
                Screen::Text(text) => pager::view::draw(frame, body, app, text),
                Screen::Guide(guide) => diagnosis::view::draw(frame, body, app, guide),
                Screen::Capacity(screen) => capacity::view::draw(frame, body, app, screen),
                Screen::Assistant(id) => assistant::view::draw(frame, body, app, *id),
                Screen::Fix(id) => fix::view::draw(frame, body, app, *id),
            }
            app.stack.push(screen);
        }
    }
    tray_view::draw(frame, below, app);
    if let Some(mut modal) = app.modal.take() {
        // keep the glass status above and the key hints below visible
        let kept = footer::notice_height(app, area.width);
        let between = Rect {
            y: head.bottom(),
            height: (foot.y - head.bottom()).saturating_sub(kept),
            ..area
        };
        modal::view::draw(frame, between, app, &mut modal);
        app.modal = Some(modal);
    }
    if let Some(mut shown) = app.help.take() {
        help::view::draw(frame, above.union(body), app, &mut shown);
        app.help = Some(shown);
    }
    if app.picker.is_some() {
        modal::backdrop::dim(frame, body, &app.theme);
    }
    footer::footer(frame, foot, app);
    if app.type_ahead.notice().is_none() {
        command_bar::draw(frame, foot, app);
    }
    picker::draw(frame, area, app);
}
