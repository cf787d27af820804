//! Helpers for the screen tests: an app on a small dump of the lab, at a fixed time.

use std::{path::Path, time::Duration};

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::{Terminal, backend::TestBackend, buffer::Buffer};
use redbutton::{
    config::profile,
    insight::{
        diagnosis::DiagnosisInput,
        incidents::{Scan, survey},
    },
    sources::dump::Dump,
    tui::{App, Effect, Keymap, Msg, StartMode, Theme, update, view},
};

use crate::common::{
    dump::{dump, now},
    runbooks::runbooks,
};

/// Returns a built-in theme.
pub fn theme(name: &str) -> Theme {
    Theme::named(name, Path::new("none"), redbutton::tui::Background::Dark).unwrap()
}

/// Returns an app on the dump, with a completed scan.
pub fn app(colours: bool) -> App {
    let theme = theme("dark");
    app_in(if colours {
        theme
    } else {
        theme.without_colours()
    })
}

/// Like [`app`], with the given theme.
pub fn app_in(theme: Theme) -> App {
    app_on(dump(), theme)
}

/// Returns an app on the given dump, with a completed scan.
pub fn app_on(read: Dump, theme: Theme) -> App {
    let profile = profile("seed-lab").unwrap();
    let scan = scan_of(&read);
    let keys = Keymap::new(&Default::default()).unwrap();
    let mut app =
        App::new(profile, theme, keys, StartMode::Dump, now()).with_inventory(read.inventory);
    update(&mut app, Msg::Surveyed(Box::new(scan), Duration::ZERO));
    app
}

/// Scans a dump.
pub fn scan_of(read: &Dump) -> Scan {
    survey(&DiagnosisInput {
        inventory: &read.inventory,
        logs: &read.logs,
        runbooks: runbooks(),
        profile: &profile("seed-lab").unwrap(),
        now: now(),
    })
}

/// Presses one key.
pub fn key(app: &mut App, code: KeyCode) -> Vec<Effect> {
    update(app, Msg::Key(KeyEvent::from(code)))
}

/// Presses keys: characters, or `<enter>`, `<esc>`, `<tab>`, `<down>`, `<up>`, `<right>`.
pub fn press(app: &mut App, keys: &str) {
    let mut rest = keys;
    while let Some(first) = rest.chars().next() {
        let (code, used) = match rest
            .strip_prefix('<')
            .and_then(|inner| inner.split_once('>'))
        {
            Some((name, _)) if first == '<' => {
                let code = match name {
                    "enter" => KeyCode::Enter,
                    "esc" => KeyCode::Esc,
                    "tab" => KeyCode::Tab,
                    "down" => KeyCode::Down,
                    "up" => KeyCode::Up,
                    "right" => KeyCode::Right,
                    other => panic!("no key {other}"),
                };
                (code, name.len() + 2)
            }
            _ => (KeyCode::Char(first), first.len_utf8()),
        };
        key(app, code);
        app.derive();
        rest = &rest[used..];
    }
}

/// Draws one frame of the given size.
pub fn frame(app: &mut App, width: u16, height: u16) -> Buffer {
    app.derive();
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| view(app, frame)).unwrap();
    terminal.backend().buffer().clone()
}
