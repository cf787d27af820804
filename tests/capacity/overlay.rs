//! Tests the what-if overlay.

use crate::{
    drawn::drawn,
    screen::{app, press},
};
use redbutton::tui::{App, Msg, update};

fn shown(app: &mut App) -> String {
    update(app, Msg::Quiet);
    drawn(app, 120, 40)
}

#[track_caller]
fn holds(app: &mut App, words: &[&str]) {
    let shown = shown(app);
    for words in words {
        assert!(shown.contains(words), "no `{words}` in\n{shown}");
    }
}

#[test]
fn what_if_at_three_sizes() {
    for (width, height) in [(80, 24), (120, 40), (200, 50)] {
        let mut app = app(true);
        press(&mut app, "w3 x 4/12Gi");
        update(&mut app, Msg::Quiet);
        let shown = drawn(&mut app, width, height);
        insta::assert_snapshot!(format!("what-if-{width}x{height}"), shown);
    }
}

#[test]
fn a_size_and_a_number_are_picked_or_typed() {
    let mut app = app(false);
    press(&mut app, "w");
    holds(&mut app, &["1 x small", "GO", "+1"]);
    press(&mut app, "<tab><up><up>");
    holds(&mut app, &["3 x medium"]);
    press(&mut app, "<down>");
    // A space appends to the selection; a letter starts a new entry.
    press(&mut app, " lvms-vg1/5Gi");
    holds(
        &mut app,
        &["2 x medium lvms-vg1/5Gi▏", "ties its pod to the blade"],
    );
    press(&mut app, "<up>40 x heavy");
    holds(&mut app, &["40 x heavy▏", "NO-GO", "find no place"]);
    press(&mut app, "<tab>hugely");
    holds(&mut app, &["`hugely` is no size"]);
    press(&mut app, "<esc>");
    assert!(!shown(&mut app).contains("would this fit?"));
}

#[test]
fn the_blades_say_what_their_loss_would_mean() {
    let mut app = app(false);
    press(&mut app, "1v");
    holds(&mut app, &["IF IT IS LOST", "no place for 2 VMs"]);
    press(&mut app, "/node3<enter><enter>");
    holds(
        &mut app,
        &["no place for 2 of 13 pods", "virt-launcher-rhel9"],
    );
}
