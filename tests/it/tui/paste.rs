//! Text that is pasted into the command bar or a filter.

use redbutton::internal::tui::Event;

use crate::common::{
    render::drawn,
    screen::{app, press, update},
};

/// Returns the last line of the screen after some keys and a paste.
fn pasted(keys: &str, text: &str) -> String {
    let mut app = app(false);
    press(&mut app, keys);
    update(&mut app, Event::Paste(text.into()));
    let screen = drawn(&mut app, 120, 30);
    let line = screen.lines().last().unwrap();
    line.trim_matches([' ', '▏']).to_owned()
}

#[test]
fn lines_are_joined_as_in_a_shell() {
    for (text, expected) in [
        (
            "kubectl get pods \\\n  -n media",
            ":kubectl get pods   -n media",
        ),
        ("oc get pods \\\r\n\t-A\r\n", ":oc get pods  -A"),
        ("oc get po\\\rds", ":oc get pods"),
        ("!echo \"it's \\\none\"", ":!echo \"it's one\""),
        ("!echo 'a\\\nb' \"c\nd\"", ":!echo 'a\\↵b' \"c↵d\""),
        ("oc get pods |\nwc &&\ndate", ":oc get pods | wc && date"),
        ("# it's a list\noc get a#b # all\n\n", ":oc get a#b"),
    ] {
        assert_eq!(pasted(":", text), expected);
    }
    assert_eq!(pasted(":!echo '", "a\\\nb'"), ":!echo 'a\\↵b'");
    assert_eq!(pasted(":pods<enter>/", "media\nplex\n"), "/media plex");
}

#[test]
fn a_paste_never_becomes_another_command() {
    let long = format!("oc delete pod {} --dry-run=server", "a".repeat(4000));
    for text in ["oc delete pod a\noc get pods", "!echo a\\\\\nb", &long] {
        let line = pasted(":", text);
        assert!(line.starts_with("nothing was pasted"), "{line}");
    }
}
