//! Key hints for dialogs. While a dialog is open, the last line of the screen shows only these.

use super::{operation, state::Modal};
use crate::tui::{
    app::App, chrome::help, edit, forwards, keymap::action::Act, requests, reveal,
    widgets::key_hint::Key,
};

/// Hints for a picker.
const LIST: [(&str, &str); 4] = [
    ("enter", "select"),
    ("↑↓", "choose"),
    ("or type", "to filter"),
    ("esc", "back"),
];

/// Returns the key hints of the open dialog, if any. The most important comes first, and the last
/// one closes the dialog.
pub(crate) fn dialog_hints(app: &App) -> Option<Vec<Key<'_>>> {
    match &app.modal {
        _ if app.help.is_some() => Some(help::hints(app)),
        _ if app.picker.is_some() => Some(owned(&LIST)),
        Some(modal) => Some(hints(app, modal)),
        None => None,
    }
}

fn owned<'a>(hints: &[(&'a str, &str)]) -> Vec<Key<'a>> {
    let hints = hints.iter();
    hints
        .map(|(key, label)| (*key, (*label).to_owned()))
        .collect()
}

fn hints<'a>(app: &'a App, modal: &Modal) -> Vec<Key<'a>> {
    let pairs: &[(&'static str, &str)] = match modal {
        Modal::Menu(menu) => return owned(&menu.keys()),
        Modal::Reason(_) if super::break_glass::is_open(app) => {
            &[("enter", "use this reason"), ("esc", "cancel")]
        }
        Modal::Reason(_) => &[
            ("enter", "break the glass"),
            ("alt-enter", "new line"),
            ("esc", "leave it closed"),
        ],
        Modal::Glass => {
            let keep = format!("keep it open for {} minutes from now", app.glass_minutes);
            return vec![
                (app.keys.key(Act::Glass), "close it now".into()),
                ("e", keep),
                ("esc", "back".into()),
            ];
        }
        Modal::Sync(_) => &[
            ("enter", "review"),
            ("space", "mark"),
            ("a", "all out of sync"),
            ("↑↓", "choose"),
            ("esc", "cancel"),
        ],
        Modal::Rollback(list) if list.automated => &[("↑↓", "choose"), ("esc", "cancel")],
        Modal::Rollback(_) => &[
            ("enter", "plan the rollback"),
            ("↑↓", "choose"),
            ("esc", "cancel"),
        ],
        Modal::Operation(dialog) => return owned(&operation::view::hints(dialog)),
        Modal::Edit(dialog) => return edit::view::hints(app, dialog),
        Modal::Waiting(_) | Modal::PlanningPush(..) | Modal::Replanning(_) | Modal::Reading(_) => {
            &[("esc", "cancel: nothing was changed")]
        }
        // its keys are on its border
        Modal::Confirm(_) => &[],
        Modal::Reveal(dialog) => reveal::view::hints(dialog),
        Modal::Port(_) => &forwards::port_dialog::KEYS,
        Modal::Forwards(cursor) => return forwards::list::hints(app, *cursor),
        Modal::Requests(dialog) => requests::view::hints(app, dialog),
        Modal::Interrupted(list) if list.all_recorded() => &[("esc", "close")],
        Modal::Interrupted(_) => &[
            ("r", "recheck all"),
            ("esc", "later: shown again at next start"),
        ],
        Modal::Note(note) if note.has_others() => &[
            ("enter", "append it"),
            ("tab", "next change"),
            ("esc", "later"),
        ],
        Modal::Note(_) => &[("enter", "append it"), ("esc", "later")],
        Modal::Value(_) => &[
            ("enter", "show the diff"),
            ("ctrl-u", "clear"),
            ("esc", "back"),
        ],
        Modal::Snooze(_) => &[("enter", "snooze"), ("tab", "how long"), ("esc", "back")],
        Modal::Checkout(_) => &[
            ("enter", "check and store it"),
            ("ctrl-u", "clear"),
            ("esc", "not in this session"),
        ],
        Modal::WhatIf(_) => &[
            ("↑↓", "number"),
            ("tab", "size"),
            ("or type", "2 x 4/8Gi CLASS/20Gi KEY=VALUE"),
            ("esc", "back"),
        ],
    };
    owned(pairs)
}
