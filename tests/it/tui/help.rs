//! The help and its search, and the hints of the footer.

use redbutton::internal::tui::Keymap;

use crate::common::{
    lines::flat,
    render::drawn,
    screen::{app, press},
};

fn after(keys: &str) -> String {
    let mut app = app(false);
    press(&mut app, keys);
    flat(&drawn(&mut app, 80, 24))
}

#[test]
fn the_first_view_has_the_keys_of_the_screen_and_its_selection() {
    for (keys, heading, own, other) in [
        ("", "Overview", "zoom into a pane", "sort"),
        (":nodes<enter>", "Table", "p list its pods", "L logs"),
        (":pods<enter>", "Table", "L logs", "list its pods"),
        (":pods<enter>y", "Text", "w wrap lines", "what if"),
        ("<enter>", "Diagnosis", "o list what it blocks", "sort"),
    ] {
        let help = after(&format!("{keys}?"));
        assert!(help.contains(&format!("╮ │ {heading} ──")), "{help}");
        assert!(help.contains(own) && !help.contains(other), "{help}");
    }
}

#[test]
fn the_search_finds_words_and_keys_of_other_screens() {
    for (search, found, other) in [
        ("log ERROR", "e E next, previous error", "follow"),
        ("T", "T group similar lines", "timeline"),
        ("q", "q quit", "request"),
        ("scale", "x scale", "(none)"),
        ("<esc><esc>:aliases<enter>", "nodes hosts", "quit"),
        ("nonsense", "No key matches", "quit"),
        ("wrap<esc>", "Keys of this screen", "wrap"),
    ] {
        let help = after(&format!("?/{search}"));
        assert!(help.contains(found) && !help.contains(other), "{help}");
    }
}

#[test]
fn the_search_finds_every_action() {
    let unknown = [("unknown".to_owned(), "x".to_owned())].into();
    let error = Keymap::new(&unknown).unwrap_err().to_string();
    let (_, names) = error.split_once("expected one of: ").unwrap();
    let mut app = app(false);
    press(&mut app, "?");
    for name in names.split(", ") {
        press(&mut app, &format!("/{name}"));
        let help = drawn(&mut app, 80, 24);
        assert!(!help.contains("No key matches"), "add `{name}` to a topic");
        press(&mut app, "<esc>");
    }
}

#[test]
fn help_scrolls_to_its_end() {
    let mut app = app(true);
    press(&mut app, "?");
    let first = drawn(&mut app, 80, 24);
    assert!(first.contains("more lines"), "{first}");
    assert!(!first.contains(":crd"), "{first}");
    for _ in 0..60 {
        press(&mut app, "<down>");
        drawn(&mut app, 80, 24);
    }
    let last = drawn(&mut app, 80, 24);
    assert!(last.contains(":crd"), "{last}");
    press(&mut app, "<up>");
    assert_ne!(
        drawn(&mut app, 80, 24),
        last,
        "scrolling should stop at the end"
    );
    press(&mut app, "<esc>");
    assert!(!drawn(&mut app, 80, 24).contains("Keys of this screen"));
}

#[test]
fn the_hint_for_the_symptoms_does_not_read_as_a_count() {
    assert!(after("2").contains("tab symptoms"));
    assert_eq!(after("2<tab>"), after("22"));
    assert_eq!(after("2<tab><tab>"), after("2"));
}
