//! A dialog says why it ignores a key.

use crossterm::event::KeyCode;
use ratatui::buffer::Cell;
use redbutton::internal::tui::App;

use crate::common::screen::{app, frame, key, press};

const REASON: &str = "that key does nothing here";

fn shown(app: &mut App) -> String {
    let frame = frame(app, 120, 40);
    frame.content.iter().map(Cell::symbol).collect()
}

#[test]
fn a_dialog_reports_an_unbound_key_and_stays_open() {
    for (opening, title) in [
        ("w", " what if "),
        (":deploy<enter>e", "looking for its file"),
        (":forwards<enter>", "port-forward"),
        (":ns<enter>", "to filter"),
    ] {
        let mut app = app(false);
        press(&mut app, opening);
        assert!(!shown(&mut app).contains(REASON));
        key(&mut app, KeyCode::F(9));
        let shown = shown(&mut app);
        assert!(
            shown.contains(REASON) && shown.contains(title),
            "{opening}: {shown}"
        );
    }
}

#[test]
fn the_next_key_replaces_the_reason() {
    let mut app = app(false);
    press(&mut app, "w");
    key(&mut app, KeyCode::F(9));
    press(&mut app, "x");
    assert!(!shown(&mut app).contains(REASON));
    press(&mut app, "<up>");
    assert!(shown(&mut app).contains("there is no number to change"));
}
