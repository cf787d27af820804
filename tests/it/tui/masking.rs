//! The masking of finished frames. A notice stands for a text that no source has masked.

use ratatui::{buffer::Cell, style::Modifier};
use redbutton::internal::tui::{App, Event};

use crate::common::screen::{app, frame, press, update};

const WIDTH: u16 = 160;

fn shown(app: &mut App) -> String {
    let frame = frame(app, WIDTH, 30);
    let is_hidden = |cell: &Cell| cell.modifier.contains(Modifier::HIDDEN);
    assert!(!frame.content.iter().any(is_hidden));
    let rows = frame.content.chunks(WIDTH.into());
    let rows = rows.map(|row| row.iter().map(Cell::symbol).collect::<String>());
    rows.collect::<Vec<_>>().join("\n")
}

#[test]
fn a_secret_is_masked_in_place_in_every_frame() {
    let mut app = app(true);
    for (text, secret, cells) in [
        ("cannot reach https://bob:§@git.example/a", "madeup", 6),
        ("é started with password=§ and more", "madeup", 6),
        ("password=§ and more", "密码x", 5),
        ("ran app --token § --port 80", "madeup", 6),
        ("apiKey: §", "Made4Up5", 8),
        (r#"{"password":"§"}"#, "Made4Up5", 8),
        ("sent Bearer § twice", "Made4Up5Value6", 14),
    ] {
        update(&mut app, Event::Notice(text.replace('§', secret)));
        let expected = text.replace('§', &"*".repeat(cells));
        for _ in 0..3 {
            let shown = shown(&mut app);
            assert!(shown.contains(&expected), "{expected}\n{shown}");
        }
    }
}

#[test]
fn names_identifiers_and_cut_sentences_stay() {
    let mut app = app(true);
    let digest = format!("registry.example:5000/a@sha256:{}", "0a1b".repeat(16));
    for text in [
        "external-secrets: 1Password Connect is down",
        "vault-token worker1a Running",
        "token 3f2b8c1e-5d4a-4e6f-9a7b-0c1d2e3f4a5b",
        "uid=1 to get the token: connection",
        "uid=1 password: (not",
        "PASSWORD=${DB_PASS…",
        "secret=db1creds key=tls.crt",
        "- key: auth0ClientSecret",
        &digest,
    ] {
        update(&mut app, Event::Notice(text.into()));
        let shown = shown(&mut app);
        assert!(shown.contains(text), "{text}\n{shown}");
    }
}

#[test]
fn what_the_user_types_stays_visible() {
    let typed = "password=Made4Up5";
    for opening in [":", ":pods<enter>/", "w"] {
        let mut app = app(true);
        press(&mut app, &format!("{opening}{typed}"));
        let shown = shown(&mut app);
        assert!(shown.contains(&format!("{typed}▏")), "{opening}\n{shown}");
    }
}
