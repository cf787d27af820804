//! The keys of what stands in front of the screen: under it the last line shows these alone.

use super::Modal;
use crate::tui::{app::App, chrome::footer::Key, keymap::Act};

/// Those of a question for which nothing has to be typed.
const ANSWERS: [(&str, &str); 4] = [
    ("tab", "Cancel or Proceed"),
    ("y", "do it"),
    ("↑↓", "scroll"),
    ("esc", "cancel"),
];

/// Those of the help.
const HELP: [(&str, &str); 2] = [("↑↓", "scroll"), ("esc", "close")];
/// Those of a list to choose from.
const LIST: [(&str, &str); 4] = [
    ("enter", "take it"),
    ("↑↓", "choose"),
    ("or type", "to see fewer"),
    ("esc", "back"),
];

/// The keys of what stands in front of the screen, where anything does. Most wanted first; the last one
/// leads out.
pub(crate) fn in_front(app: &App) -> Option<Vec<Key<'_>>> {
    match &app.modal {
        _ if app.help.is_some() => Some(owned(&HELP)),
        _ if app.picker.is_some() => Some(owned(&LIST)),
        Some(modal) => Some(hints(app, modal)),
        None => None,
    }
}

fn owned<'a>(told: &[(&'a str, &str)]) -> Vec<Key<'a>> {
    let told = told.iter();
    told.map(|(key, word)| (*key, (*word).to_owned())).collect()
}

/// Those of a question behind a glass that was closed meanwhile.
fn behind_glass(app: &App) -> Vec<Key<'_>> {
    let glass = app.keys.key(Act::Glass);
    owned(&[
        (glass, "break the glass"),
        ("↑↓", "scroll"),
        ("esc", "cancel"),
    ])
}

fn hints<'a>(app: &'a App, modal: &Modal) -> Vec<Key<'a>> {
    let told: &[(&'static str, &str)] = match modal {
        Modal::Menu(menu) => return owned(&menu.keys()),
        Modal::Reason(_) => &[
            ("enter", "break it"),
            ("alt-enter", "new line"),
            ("esc", "leave it closed"),
        ],
        Modal::Glass => {
            let keep = format!("keep it open for {} minutes from now", app.glass_minutes);
            return vec![
                (app.keys.key(Act::Glass), "close it now".into()),
                ("e", keep),
                ("esc", "leave it".into()),
            ];
        }
        Modal::Sync(_) => &[
            ("enter", "plan it"),
            ("space", "mark"),
            ("a", "all that differ"),
            ("↑↓", "choose"),
            ("esc", "nothing"),
        ],
        Modal::Past(list) if list.automated => &[("↑↓", "choose"), ("esc", "nothing")],
        Modal::Past(_) => &[
            ("enter", "plan the rollback"),
            ("↑↓", "choose"),
            ("esc", "nothing"),
        ],
        Modal::Waiting(_) => &[("esc", "give it up: nothing was done")],
        Modal::Ask(ask) if ask.behind_glass(app).is_some() => return behind_glass(app),
        Modal::Command(ask) if ask.is_behind_glass(app) => return behind_glass(app),
        Modal::Ask(ask) if ask.is_refused() => &[("↑↓", "scroll"), ("esc", "back")],
        Modal::Ask(ask) if ask.is_mild() => &[("y", "do it"), ("↑↓", "scroll"), ("esc", "cancel")],
        Modal::Ask(ask) if !ask.wants_words() => &ANSWERS,
        Modal::Command(ask) if !ask.wants_words() => &ANSWERS,
        Modal::Ask(_) | Modal::Command(_) => &[
            ("tab", "Cancel or Proceed"),
            ("y", "do it"),
            ("↑↓", "scroll"),
            ("ctrl-u", "clear what is typed"),
            ("esc", "cancel"),
        ],
        Modal::Unsettled(list) if list.is_settled() => &[("esc", "close")],
        Modal::Unsettled(_) => &[
            ("r", "look at each again"),
            ("esc", "later: asked again at the next start"),
        ],
        Modal::Note(note) if note.has_others() => &[
            ("enter", "append it"),
            ("tab", "next change"),
            ("esc", "later"),
        ],
        Modal::Note(_) => &[("enter", "append it"), ("esc", "later")],
        Modal::WhatIf(_) => &[
            ("↑↓", "number"),
            ("tab", "size"),
            ("or type", "2 x 4/8Gi CLASS/20Gi KEY=VALUE"),
            ("esc", "back"),
        ],
    };
    owned(told)
}
