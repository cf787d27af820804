//! The layout of an incident: its cause once, then the evidence that decides, then the fix.

use redbutton::internal::tui::App;

use crate::common::{
    render::drawn,
    screen::{app, press},
};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 35), (200, 50)];

fn open(app: &mut App, word: &str) {
    press(app, &format!(":incidents<enter>/{word}<enter><enter>"));
}

#[test]
fn one_cause_is_said_once_above_its_evidence_and_its_fix() {
    let mut app = app(true);
    open(&mut app, "oom-killed");
    for (width, height) in SIZES {
        let shown = drawn(&mut app, width, height);
        assert_eq!(shown.matches("OOMKilled ×19").count(), 1, "{shown}");
        let order = ["Cause · confirmed", "×19", "Evidence ─", "│ 300Mi", "Fix "];
        let places = order.map(|text| shown.find(text).expect(&shown));
        assert!(places.is_sorted(), "{shown}");
        for absent in ["Causes", "restarting failed"] {
            assert!(!shown.contains(absent), "{absent}: {shown}");
        }
    }
}

#[test]
fn checks_that_passed_are_one_line_until_they_are_opened() {
    const PASSED: &str = " passed: tab opens";
    let mut app = app(true);
    open(&mut app, "oom-killed");
    let closed = drawn(&mut app, 200, 50);
    assert!(closed.contains(PASSED), "{closed}");
    assert!(closed.contains("✖ Container "), "{closed}");
    assert!(!closed.contains("● node "), "{closed}");
    press(&mut app, "<tab>");
    let opened = drawn(&mut app, 200, 50);
    assert!(!opened.contains(PASSED), "{opened}");
    assert!(opened.contains("● node "), "{opened}");
}

#[test]
fn nothing_is_cut_where_there_is_room_and_down_scrolls_where_there_is_none() {
    let mut app = app(true);
    open(&mut app, "crd-annotation-too-long");
    let tall = drawn(&mut app, 80, 100);
    let is_cut = |row: &str| row.trim_end_matches(['│', ' ']).ends_with('…');
    assert!(!tall.lines().skip(3).any(is_cut), "{tall}");
    let top = drawn(&mut app, 80, 24);
    press(&mut app, "<down>");
    let next = drawn(&mut app, 80, 24);
    assert_eq!(next.lines().nth(4), top.lines().nth(5), "{top}\n{next}");
}

#[test]
fn the_list_shows_the_cause_evidence_and_first_step_of_the_selected_incident() {
    let mut app = app(true);
    press(&mut app, ":incidents<enter>/oom-killed<enter>");
    for (width, height) in [(120, 35), (200, 50)] {
        let shown = drawn(&mut app, width, height);
        let order = ["Cause · confirmed", "Evidence ─", "│ 300Mi", "First step ─"];
        let places = order.map(|text| shown.find(text).expect(&shown));
        assert!(places.is_sorted(), "{shown}");
        for absent in ["QoS", "restarting failed"] {
            assert!(!shown.contains(absent), "{absent}: {shown}");
        }
    }
    let narrow = drawn(&mut app, 80, 24);
    assert!(
        narrow.contains("limit 300Mi") && !narrow.contains("CAUSE"),
        "{narrow}"
    );
}
