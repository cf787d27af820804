//! The keys of the list of requests.

use crossterm::event::{KeyCode, KeyEvent};

use super::{lifecycle, state::RequestDialog};
use crate::{
    gate::requests::RequestOutcome,
    tui::{
        app::App,
        keymap::action::{Act, KeyScope},
        modal::{ignore_key, state::Modal},
    },
};

/// Opens the list, with the oldest request selected.
pub(crate) fn open(app: &mut App) {
    let oldest = app.requests.waiting().next().map(|request| request.id);
    app.modal = Some(Modal::Requests(RequestDialog::List(oldest)));
}

/// Handles a key in a dialog about requests.
pub(crate) fn key(app: &mut App, key: KeyEvent, dialog: RequestDialog) {
    if key.code == KeyCode::Esc {
        return;
    }
    let RequestDialog::List(selected) = dialog else {
        app.modal = Some(Modal::Requests(dialog));
        return;
    };
    let ids: Vec<u64> = app.requests.waiting().map(|request| request.id).collect();
    let at = ids.iter().position(|id| Some(*id) == selected);
    let mut selected = at.and(selected);
    let select = |at: usize| ids.get(at).or(ids.last()).copied();
    match (key.code, app.keys.act(key, KeyScope::Lists), selected) {
        (KeyCode::Enter, _, Some(id)) => return lifecycle::open(app, id),
        (KeyCode::Char('x'), _, Some(id)) => {
            refuse(app, id);
            if ids.len() > 1 {
                open(app);
            }
            return;
        }
        (_, Some(Act::Back | Act::Quit), _) => return,
        (_, Some(Act::Up), _) => selected = select(at.map_or(0, |at| at.saturating_sub(1))),
        (_, Some(Act::Down), _) => selected = select(at.map_or(0, |at| at + 1)),
        _ => ignore_key(app),
    }
    app.modal = Some(Modal::Requests(RequestDialog::List(selected)));
}

fn refuse(app: &mut App, id: u64) {
    if let Some(request) = app.requests.take(|request| request.id == id) {
        let reason = "the user refused it: nothing was changed";
        request
            .ticket
            .finish(RequestOutcome::Refused(reason.into()));
        app.notify(format!("refused the request of {}", request.client));
    }
}
