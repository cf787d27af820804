//! Tests the what-if overlay.

use crate::common::{
    render::drawn,
    screen::{app, press, update},
};
use redbutton::internal::tui::{App, Event};

fn render(app: &mut App) -> String {
    update(app, Event::Quiet);
    drawn(app, 120, 40)
}

#[track_caller]
fn assert_shows(app: &mut App, texts: &[&str]) {
    let screen = render(app);
    for text in texts {
        assert!(screen.contains(text), "no `{text}` in\n{screen}");
    }
}

#[test]
fn what_if_at_three_sizes() {
    for (width, height) in [(80, 24), (120, 40), (200, 50)] {
        let mut app = app(true);
        press(&mut app, "w3 x 4/12Gi");
        update(&mut app, Event::Quiet);
        let screen = drawn(&mut app, width, height);
        insta::assert_snapshot!(format!("what-if-{width}x{height}"), screen);
    }
}

#[test]
fn a_size_and_a_number_are_picked_or_typed() {
    let mut app = app(false);
    press(&mut app, "w");
    assert_shows(&mut app, &["1 x small", "GO", "+1"]);
    press(&mut app, "<tab><up><up>");
    assert_shows(&mut app, &["3 x medium"]);
    press(&mut app, "<down>");
    // A space appends to the selection; a letter starts a new entry.
    press(&mut app, " lvms-vg1/5Gi");
    assert_shows(
        &mut app,
        &["2 x medium lvms-vg1/5Gi▏", "ties its pod to the node"],
    );
    press(&mut app, "<up>40 x heavy");
    assert_shows(&mut app, &["40 x heavy▏", "NO-GO", "cannot be scheduled"]);
    press(&mut app, "<tab>hugely");
    assert_shows(&mut app, &["`hugely` is not a size"]);
    press(&mut app, "<esc>");
    assert!(!render(&mut app).contains("would this fit?"));
}

#[test]
fn the_node_view_shows_the_effect_of_losing_each_node() {
    let mut app = app(false);
    press(&mut app, ":nodes<enter>v");
    assert_shows(&mut app, &["IF IT FAILS", "no room for 2 VMs"]);
    press(&mut app, "/node3<enter><enter>");
    assert_shows(
        &mut app,
        &["2 of 13 pods cannot be scheduled", "virt-launcher-rhel9"],
    );
}
