//! Tests of the list of port-forwards.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use crossterm::event::KeyCode;
use ratatui::{Terminal, backend::TestBackend};

use super::*;
use crate::{
    domain::{Profile, Time},
    tui::{Background, Event, Job, Keymap, Theme, apply, masked_view},
};

fn type_in(app: &mut App, keys: &str) {
    let code = |key| match key {
        '\r' => KeyCode::Enter,
        key => KeyCode::Char(key),
    };
    for key in keys.chars() {
        apply(app, Event::Key(code(key).into()));
    }
}

fn app(mode: StartMode) -> App {
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&BTreeMap::new()).unwrap();
    let mut app = App::new(Profile::default(), theme, keys, mode, Time::UNIX_EPOCH);
    Arc::make_mut(&mut app.inventory.identity).context = "lab".into();
    app
}

/// Returns a console that lists an active, a failed and a starting forward.
fn three_forwards() -> App {
    let mut app = app(StartMode::Live);
    type_in(&mut app, ":oc port-forward -n media svc/plex 32400\r");
    type_in(&mut app, ":oc port-forward -n db pod/postgres-0 5432\r");
    type_in(
        &mut app,
        ":virtctl port-forward vm/win11 3389 --context b\r",
    );
    on_event(
        &mut app,
        1,
        ForwardEvent::Listening("127.0.0.1:32400".into()),
    );
    on_event(
        &mut app,
        2,
        ForwardEvent::Failed("error: lost connection to pod".into()),
    );
    app.now = Time::from_second(120).unwrap();
    app.outbox.clear();
    type_in(&mut app, ":pf\r");
    app
}

#[test]
fn the_list_shows_each_state() {
    let mut app = three_forwards();
    let mut terminal = Terminal::new(TestBackend::new(80, 10)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(&mut app, frame);
        })
        .unwrap();
    insta::assert_snapshot!(terminal.backend());
}

#[test]
fn keys_copy_stop_and_restart_the_selected_forward() {
    let mut app = three_forwards();
    type_in(&mut app, "Ykkx");
    let request = app.outbox.pop();
    assert!(app.outbox.is_empty(), "a starting forward has no address");
    assert!(matches!(
        request,
        Some(Job::Forward(ForwardRequest::Stop(1)))
    ));
    type_in(&mut app, "Y");
    assert!(matches!(app.outbox.pop(), Some(Job::Copy(text)) if text == "127.0.0.1:32400"));
    on_event(&mut app, 1, ForwardEvent::Stopped);

    Arc::make_mut(&mut app.inventory.identity).context = "production".into();
    type_in(&mut app, "r");
    assert!(app.outbox.is_empty(), "restarted in another context");
    Arc::make_mut(&mut app.inventory.identity).context = "lab".into();
    type_in(&mut app, "r");
    let states = app
        .forwards
        .iter()
        .map(|forward| (forward.id, forward.state));
    assert!(states.eq([(3, State::Starting), (4, State::Starting)]));
}

#[test]
fn a_dump_has_no_forwards() {
    for keys in ["F", ":oc port-forward pod/a 80\r"] {
        let mut app = app(StartMode::Dump);
        type_in(&mut app, keys);
        assert_eq!(app.notice.unwrap().0, NOT_LIVE);
        assert!(app.outbox.is_empty());
    }
}

#[test]
fn typed_ports_can_be_edited_in_the_middle() {
    let mut app = app(StartMode::Live);
    let pod = crate::domain::ObjectRef::new("Pod", "db", "postgres-0");
    app.stack.push(crate::tui::app::Screen::Detail(
        crate::tui::detail::Detail::new(pod).into(),
    ));
    port_dialog::open(&mut app);
    type_in(&mut app, "80");
    apply(&mut app, Event::Key(KeyCode::Home.into()));
    type_in(&mut app, "8080:");
    assert!(
        matches!(&app.modal, Some(crate::tui::modal::state::Modal::Port(dialog)) if dialog.typed == "8080:80")
    );
}
