//! The help: the keys of the current screen, and a search through those of all screens.

mod content;
mod topics;
pub(in crate::tui) mod view;

use crossterm::event::{KeyCode, KeyEvent};

use super::{paste, state::Help};
use crate::tui::{app::App, keymap::action::Act, navigation::quit, widgets::key_hint::Key};

pub(crate) fn open(app: &mut App) {
    app.help = Some(Help::default());
}

/// Opens the help at the names of the built-in tables.
pub(super) fn open_tables(app: &mut App) {
    let search = Some(topics::TABLES.title.to_owned());
    app.help = Some(Help {
        search,
        ..Help::default()
    });
}

/// Handles a key and the action that it is bound to. Outside the search, an action that does not
/// scroll closes the help.
pub(crate) fn key(app: &mut App, key: KeyEvent, bound: Option<Act>) {
    let Some(help) = &mut app.help else { return };
    if edit_search(help, key) {
        help.offset = 0;
        return;
    }
    let Some(act) = bound else { return };
    match act {
        Act::Up => help.offset = help.offset.saturating_sub(1),
        Act::Down => help.offset = help.offset.saturating_add(1),
        Act::PageUp => help.offset = help.offset.saturating_sub(app.page),
        Act::PageDown => help.offset = help.offset.saturating_add(app.page),
        Act::Top => help.offset = 0,
        Act::Bottom => help.offset = usize::MAX,
        _ if help.search.is_some() => {}
        Act::Filter => (help.search, help.offset) = (Some(String::new()), 0),
        Act::Quit => {
            app.help = None;
            quit(app);
        }
        _ => app.help = None,
    }
}

/// Applies a key to an open search. Returns whether the key was for it.
fn edit_search(help: &mut Help, key: KeyEvent) -> bool {
    let Some(text) = &mut help.search else {
        return false;
    };
    if key.code == KeyCode::Esc || key.code == KeyCode::Backspace && text.is_empty() {
        (help.search, help.caret) = Default::default();
        return true;
    }
    // These two scroll.
    !matches!(key.code, KeyCode::Home | KeyCode::End) && help.caret.edit(text, key)
}

/// Appends pasted text to the search, if it is open.
pub(crate) fn paste(help: &mut Help, text: &str) {
    if let Some(search) = &mut help.search
        && let Ok(joined) = paste::into_text(search, text)
    {
        *search = joined;
    }
}

/// Returns the key hints for the footer.
pub(crate) fn hints(app: &App) -> Vec<Key<'_>> {
    let scroll = ("↑↓", "scroll".to_owned());
    if app.help.as_ref().is_some_and(|help| help.search.is_some()) {
        return vec![
            ("type", "a word or a key".into()),
            scroll,
            ("esc", "end the search".into()),
        ];
    }
    vec![
        (app.keys.key(Act::Filter), "search all keys".into()),
        scroll,
        (app.keys.key(Act::Back), "close".into()),
    ]
}
