//! Draws requests: their count in the header, their list, and their line in a confirmation.

use ratatui::{style::Style, text::Line};

use super::state::{PendingRequest, RequestDialog, Stage};
use crate::{
    domain::counted,
    mask::Masked,
    text::{clean, fit, pad, seconds, wrap, wrap_within},
    tui::{app::App, modal::confirm::dialog::DialogSection},
};

/// Maximum width of the client's reason in a confirmation, where it must not displace the impact.
const REASON_WIDTH: usize = 100;
/// Lines of the list for each request, apart from its reason.
const LINES_PER_REQUEST: usize = 2;

/// Returns the header's part about the waiting requests.
pub(crate) fn count(app: &App) -> Option<(String, Style)> {
    let count = app.requests.waiting().count();
    let text = || format!("◆ {} (:requests)", counted(count, "request"));
    (count > 0).then(|| (text(), app.theme.warning()))
}

/// Returns the section of a confirmation that names the client, or an empty one for a change of the
/// user's own. `fix` is the ID of the fix that is confirmed.
pub(crate) fn section(app: &App, fix: Option<u64>) -> DialogSection {
    let request = app.requests.at(fix.map_or(Stage::Open, Stage::Fixing));
    let line = request.map(|request| {
        let reason = fit(&request.reason, REASON_WIDTH);
        let text = format!("from {}, which says: \"{reason}\"", request.client);
        (None, text, app.theme.warning())
    });
    DialogSection {
        head: "Request",
        lines: Vec::from_iter(line),
    }
}

/// Returns the key hints of a dialog.
pub(crate) fn hints(app: &App, dialog: &RequestDialog) -> &'static [(&'static str, &'static str)] {
    let mut waiting = app.requests.waiting().peekable();
    match dialog {
        RequestDialog::List(_) if waiting.peek().is_none() => &[("esc", "back")],
        RequestDialog::List(selected) if waiting.any(|request| Some(request.id) == *selected) => &[
            ("enter", "review"),
            ("x", "refuse"),
            ("↑↓", "choose"),
            ("esc", "back"),
        ],
        RequestDialog::List(_) => &[("↑↓", "choose"), ("esc", "back")],
        RequestDialog::Lapsed(_) => &[("esc", "close")],
    }
}

/// Returns the title and the lines of a dialog.
pub(crate) fn lines(
    app: &App,
    dialog: &RequestDialog,
    room: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let selected = match dialog {
        RequestDialog::List(selected) => *selected,
        RequestDialog::Lapsed(text) => {
            let lines = wrap(text, room.saturating_sub(2)).into_iter();
            let lines = lines.map(|line| Line::styled(format!(" {line}"), app.theme.text()));
            return ("request".into(), lines.collect());
        }
    };
    let count = app.requests.waiting().count();
    let spare = height.saturating_sub(count * LINES_PER_REQUEST).max(1);
    let mut lines = Vec::new();
    for request in app.requests.waiting() {
        let reason_lines = (Some(request.id) == selected).then_some(spare);
        lines.extend(entry(app, request, reason_lines, room));
    }
    if lines.is_empty() {
        let text = " None. An assistant that uses `redbutton mcp` can request a change.";
        lines.push(Line::styled(text, app.theme.dim()));
    }
    (format!("requests · {count}"), lines)
}

/// Renders one request. The selected one also has its reason, in at most `reason_lines` lines.
fn entry(
    app: &App,
    request: &PendingRequest,
    reason_lines: Option<usize>,
    room: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let (mark, style) = match reason_lines {
        Some(_) => ('▶', theme.selected()),
        None => (' ', theme.text()),
    };
    let change = request.change.describe(&app.inventory, app.now);
    let change = Masked::command(&change).into_string();
    let change = fit(&format!(" {mark} {}", clean(&change)), room);
    let left = seconds(request.ticket.time_left().as_secs());
    let origin = format!("   from {} · expires in {left}", request.client);
    let mut lines = vec![
        Line::styled(pad(&change, room, false), style),
        Line::styled(origin, theme.dim()),
    ];
    if let Some(max_lines) = reason_lines {
        let reason = format!("It says: \"{}\"", request.reason);
        let reason = wrap_within(&reason, room.saturating_sub(4), max_lines).into_iter();
        lines.extend(reason.map(|line| Line::styled(format!("   {line}"), theme.text())));
    }
    lines
}
