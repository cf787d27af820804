//! Revealing and copying one key of a Secret.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::json;

use super::{ESC, session::Session};
use crate::common::pty::BREAK;

pub const SECRET: &str = "/api/v1/namespaces/media/secrets/login";
/// The value of the first key. The masking would hide it anywhere else.
pub const VALUE: &str = "password=Zx81kqPw-first";
const OTHER: &str = "Qm27vvTe-other";
const ESCAPES: &[u8] = b"\x1b]0;title\x07";

/// Creates the Secret and selects it.
pub fn select_secret(session: &mut Session) {
    let data = json!({
        "a.conf": STANDARD.encode(VALUE),
        "escapes": STANDARD.encode(ESCAPES),
        "lines": STANDARD.encode("one\ttwo\r\nthree\n"),
        "other": STANDARD.encode(OTHER),
    });
    let secret =
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "data": data});
    session.create("/api/v1/namespaces/media/secrets", secret);
    session.screen.send(":secrets -n media\r");
    session.screen.wait("login");
    session.screen.send("/login\r");
    session.screen.wait_until("one row", |text| {
        text.contains(" · 1 ") && !text.contains('▏')
    });
}

/// Lists the keys of the Secret, with the glass open.
pub fn list_keys(session: &mut Session) {
    select_secret(session);
    session.screen.break_glass("testing");
    session.screen.send("V");
    session.screen.wait("▶ a.conf");
}

/// Returns the sequence that puts a text into the clipboard.
pub fn copied(text: &str) -> Vec<u8> {
    format!("\u{1b}]52;c;{}\u{7}", STANDARD.encode(text)).into_bytes()
}

/// Asserts that the first value was neither drawn nor copied.
pub fn assert_not_revealed(session: &Session) {
    let written = String::from_utf8_lossy(&session.screen.raw);
    assert!(!written.contains("Zx81kqPw") && !written.contains("]52;"));
}

#[test]
fn one_key_is_revealed_behind_the_glass_and_journalled_without_its_value() {
    let mut session = Session::open("");
    select_secret(&mut session);
    session.screen.send("V");
    session.screen.wait("▶ a.conf");
    session.screen.send("r");
    session.screen.wait("Reason?");
    assert_not_revealed(&session);
    let screen = &mut session.screen;
    screen.send(&format!("the login fails{BREAK}"));
    screen.wait(VALUE);
    screen.send("c");
    screen.wait_for_bytes(&copied(VALUE));
    screen.wait("copied a.conf");
    screen.wait_absent(VALUE);
    screen.send("jr");
    screen.wait("not text, shown as base64");
    screen.wait(&STANDARD.encode(ESCAPES));
    screen.send(ESC);
    screen.wait("▶ escapes");
    screen.send("jr");
    screen.wait("ends with a line break");
    screen.wait("one␉two␍");
    screen.send("BB");
    screen.wait("the glass is closed");
    screen.wait_absent("one␉two");
    screen.send("q");
    let (_, written) = screen.end();
    assert!(!written.contains(OTHER) && !written.contains("]0;title"));

    let journal = session.journal();
    assert_eq!(journal.matches("\"intent\"").count(), 4, "{journal}");
    for expected in [
        "the login fails",
        "secret/media/login uid ",
        "done: key a.conf was read to be shown",
        "done: key a.conf was read to be copied",
    ] {
        assert!(journal.contains(expected), "{expected}: {journal}");
    }
    let log = std::fs::read_to_string(session.state.path().join("redbutton/redbutton.log"));
    for text in [journal, log.unwrap()] {
        assert!(!text.contains("Zx81kqPw") && !text.contains(&STANDARD.encode(VALUE)));
    }
    assert_eq!(session.verify_journal().0, 0);
}

#[test]
fn nothing_is_revealed_if_the_journal_cannot_be_written() {
    let mut session = Session::open("");
    list_keys(&mut session);
    let journal = session.file_path("journal/journal.jsonl");
    std::fs::remove_file(&journal).unwrap();
    std::fs::create_dir(&journal).unwrap();
    session.screen.send("r");
    session
        .screen
        .wait("Nothing was revealed: the journal cannot be written");
    assert_not_revealed(&session);
}

#[test]
fn read_only_mode_reveals_nothing() {
    let mut session = Session::with("", &["--read-only"]);
    select_secret(&mut session);
    session.screen.send("V");
    session
        .screen
        .wait("revealing a key needs the glass; read-only");
    assert_not_revealed(&session);
}
