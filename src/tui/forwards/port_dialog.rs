//! The dialog that asks which port of the selected object to forward.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::text::{Line, Span};

use super::{NOT_LIVE, ports, start, state::PortDialog};
use crate::{
    gate::command::PortForward,
    text::pad,
    tui::{
        app::{App, StartMode},
        modal::{ignore_key, state::Modal},
        selection::current,
        widgets::{Caret, entry},
    },
};

/// Maximum length of the typed ports.
const MAX_TYPED: usize = 100;
/// The key hints.
pub(crate) const KEYS: [(&str, &str); 4] = [
    ("enter", "forward"),
    ("↑↓", "choose"),
    ("or type", "[LOCAL:]REMOTE"),
    ("esc", "back"),
];

/// Opens the dialog for the object under the cursor.
pub(crate) fn open(app: &mut App) {
    if app.opening != StartMode::Live {
        return app.notify(NOT_LIVE);
    }
    let Some(object) = current(app) else {
        return app.notify("select a pod, a workload, a Service or a VM to forward a port");
    };
    match PortForward::to_object(&object) {
        Ok(command) => {
            app.modal = Some(Modal::Port(Box::new(PortDialog {
                command,
                offered: ports::offered(&app.inventory, &object),
                cursor: 0,
                typed: String::new(),
                caret: Caret::default(),
            })));
        }
        Err(err) => app.notify(err.to_string()),
    }
}

impl PortDialog {
    /// Inserts typed or pasted text.
    pub(crate) fn insert(&mut self, text: &str) {
        let room = MAX_TYPED.saturating_sub(self.typed.len());
        let printable = text.chars().filter(|c| !c.is_control());
        let (before, _) = self.caret.split(&self.typed);
        let at = before.len();
        self.typed
            .insert_str(at, &String::from_iter(printable.take(room)));
    }

    /// The typed ports, or else the selected one.
    fn chosen(&self) -> String {
        match self.offered.get(self.cursor) {
            Some(port) if self.typed.is_empty() => port.number.to_string(),
            _ => self.typed.clone(),
        }
    }
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<PortDialog>) {
    let last = dialog.offered.len().saturating_sub(1);
    let is_plain = !key
        .modifiers
        .intersects(KeyModifiers::CONTROL | KeyModifiers::ALT);
    match key.code {
        KeyCode::Esc => return,
        KeyCode::Enter => {
            let command = dialog.command.clone();
            let chosen = dialog.chosen();
            match command.with_ports(chosen.split_whitespace()) {
                Ok(command) => return start(app, command),
                Err(_) if chosen.trim().is_empty() => app.notify("type a port, such as 8080:80"),
                Err(err) => app.notify(err.to_string()),
            }
        }
        KeyCode::Up | KeyCode::BackTab => dialog.cursor = dialog.cursor.saturating_sub(1),
        KeyCode::Down | KeyCode::Tab => dialog.cursor = (dialog.cursor + 1).min(last),
        KeyCode::Char(letter) if is_plain => dialog.insert(&letter.to_string()),
        _ if dialog.caret.edit(&mut dialog.typed, key) => {}
        _ => ignore_key(app),
    }
    app.modal = Some(Modal::Port(dialog));
}

/// Returns the title and the lines of the dialog.
pub(crate) fn lines(
    app: &App,
    dialog: &PortDialog,
    room: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let prompt = Span::styled(" [LOCAL:]REMOTE ", theme.dim());
    let typed = (
        dialog.typed.as_str(),
        Some(dialog.caret.position(&dialog.typed)),
    );
    let input = entry(theme, prompt, typed, theme.text(), room);
    let visible = height.saturating_sub(input.len() + 1).max(1);
    let offset = (dialog.cursor + 1).saturating_sub(visible);
    let mut lines = Vec::new();
    for (at, port) in dialog.offered.iter().enumerate().skip(offset).take(visible) {
        let is_selected = at == dialog.cursor && dialog.typed.is_empty();
        let (mark, style) = if is_selected {
            ('▶', theme.selected())
        } else {
            (' ', theme.text())
        };
        let text = format!(" {mark} {:<5}  {}", port.number, port.description);
        lines.push(Line::styled(pad(&text, room, false), style));
    }
    if dialog.offered.is_empty() {
        lines.push(Line::styled(" No TCP port is known.", theme.dim()));
    }
    lines.push(Line::default());
    lines.extend(input);
    (format!("forward a port of {}", dialog.command), lines)
}
