//! What a confirmation says first, and the screen behind it.

use ratatui::style::{Color, Modifier};
use redbutton::internal::{
    gate::{DryRun, Glass, Rules},
    tui::App,
};

use super::{
    HOMER, NODE, PVC, SIZES, app_with_closed_glass, armed, drawn, open_dialog, press, screen,
    type_command,
};
use crate::common::{dialog, lines::flat};

/// Returns the sections between the title and the question, each with its heading and its text.
fn sections(app: &mut App, width: u16, height: u16) -> Vec<(String, String)> {
    let rows = dialog::rows(&drawn(app, width, height)).into_iter().skip(1);
    let mut sections: Vec<(String, String)> = Vec::new();
    for row in rows
        .skip_while(String::is_empty)
        .take_while(|row| !row.is_empty())
    {
        let mut cells = row.chars();
        let head = flat(&cells.by_ref().take(9).collect::<String>());
        let text: String = cells.collect();
        match sections.last_mut() {
            Some((_, before)) if head.is_empty() => *before = flat(&format!("{before} {text}")),
            _ => sections.push((head, flat(&text))),
        }
    }
    sections
}

fn heads(sections: &[(String, String)]) -> Vec<&str> {
    sections.iter().map(|(head, _)| head.as_str()).collect()
}

#[test]
fn an_action_opens_with_its_effect_its_risk_and_the_way_back() {
    let mut app = armed(Rules::default());
    for (row, down, at_risk, undo) in [
        (PVC, 2, "of data is deleted", "cannot be brought back"),
        (NODE, 1, "This evicts", "Uncordon"),
        (NODE, 0, "running pods stay", "Uncordon"),
        (HOMER, 0, "pod", "new pods"),
        (HOMER, 1, "from 1 pod to 2", "Scale it back to 1."),
    ] {
        open_dialog(&mut app, row, down, DryRun::Passed);
        for (width, height) in SIZES {
            let found = sections(&mut app, width, height);
            assert_eq!(heads(&found)[..2], ["Impact", "Undo"], "{found:?}");
            assert!(found[0].1.contains(at_risk), "{found:?}");
            assert!(found[1].1.contains(undo), "{found:?}");
            assert!(heads(&found).contains(&"Command"));
        }
        press(&mut app, "<esc>");
    }
}

#[test]
fn a_typed_command_comes_first_and_its_unknown_effect_is_not_called_harmless() {
    let mut app = armed(Rules::default());
    type_command(&mut app, "helm upgrade plex ./plex");
    let found = sections(&mut app, 80, 24);
    assert_eq!(heads(&found)[..3], ["Command", "Impact", "Undo"]);
    assert!(found[1].1.contains("? It is not known"), "{found:?}");
    assert_eq!(found[2].1, "No way back is known.");
}

#[test]
fn a_refusal_takes_the_place_of_the_risk() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, PVC, 2, DryRun::Refused("a webhook".into()));
    let found = sections(&mut app, 80, 24);
    assert_eq!(
        found[0],
        ("Dry run".into(), "✖ It was refused: a webhook.".into())
    );
    assert!(!heads(&found).contains(&"Undo"), "{found:?}");
}

#[test]
fn the_screen_behind_a_dialog_is_dim_but_the_header_and_the_keys_are_not() {
    for has_colours in [true, false] {
        let mut app = screen::app(has_colours).with_glass(Glass::default(), 15);
        press(&mut app, "B");
        let frame = screen::frame(&mut app, 200, 50);
        let is_dim = |x, y| {
            let cell = &frame[(x, y)];
            cell.modifier == Modifier::DIM && cell.bg == Color::Reset
        };
        assert!((2..49).all(|y| (0..40).all(|x| is_dim(x, y))));
        assert!(!is_dim(1, 0) && !is_dim(1, 49) && !is_dim(100, 25));
    }
}

#[test]
fn the_glass_is_explained_and_a_menu_names_no_tier() {
    let mut app = app_with_closed_glass(Rules::default());
    press(&mut app, ":apps<enter>/homer<enter>x");
    let menu = drawn(&mut app, 120, 35);
    assert!(
        !menu.contains("nudge") && menu.contains("refresh"),
        "{menu}"
    );
    press(&mut app, "<esc>B");
    let prompt = drawn(&mut app, 120, 35);
    for expected in ["a safety lock on deletions", "in context dump for 15"] {
        assert!(prompt.contains(expected), "{prompt}");
    }
}
