//! Keys that are typed while the console loads.

use std::path::Path;

use super::*;
use crate::{
    domain::{Freshness, Key, Kind, Object, Pod, Profile},
    gate::Glass,
    inventory::{Identity, ObjectChange, SourceId, SourceState, SourceStatus, Update},
    tui::{
        Background, Job, Keymap, ResourceReply, ResourceRequest, StartMode, Theme, apply,
        modal::state::Modal, queue::tests::switch_to,
    },
};

const START: Time = Time::UNIX_EPOCH;

/// A console in its first frame, driven as the event loop drives it.
struct Console(App);

impl Console {
    fn start() -> Self {
        let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
        let keys = Keymap::new(&Default::default()).unwrap();
        let app = App::new(Profile::default(), theme, keys, StartMode::Live, START);
        let mut app = app.with_glass(Glass::default(), 15);
        app.enable_type_ahead();
        Self(app)
    }

    fn handle(&mut self, event: Event) {
        let mut next = admit(&mut self.0, event);
        while let Some(event) = next {
            apply(&mut self.0, event);
            self.0.refill();
            next = release(&mut self.0);
        }
    }

    fn press(&mut self, keys: &str) {
        for key in keys.chars() {
            let code = match key {
                '\r' => KeyCode::Enter,
                '\u{1b}' => KeyCode::Esc,
                other => KeyCode::Char(other),
            };
            self.handle(Event::Key(code.into()));
        }
    }

    fn update(&mut self, update: Update) {
        self.handle(Event::Update(Box::new(update)));
    }

    /// Connects, and loads every kind but one.
    fn load_all_but(&mut self, slow: Kind) {
        let status = SourceStatus {
            state: SourceState::Live(START),
            ..SourceStatus::default()
        };
        self.update(Update::Source(SourceId::Kube, status));
        self.update(Update::Identity(Identity {
            context: "lab".into(),
            server: "https://127.0.0.1".into(),
            ..Identity::default()
        }));
        for kind in Kind::ALL.iter().filter(|kind| **kind != slow) {
            self.load(*kind);
        }
    }

    fn load(&mut self, kind: Kind) {
        self.update(Update::Freshness(kind, Freshness::Live(START)));
    }

    fn add_pod(&mut self, name: &str) {
        let mut pod = Pod::default();
        pod.meta.key = Key::new("media", name);
        self.update(Update::Changes(vec![ObjectChange::Put(Object::Pod(
            pod.into(),
        ))]));
    }

    fn awaited(&self) -> Option<&str> {
        Some(&self.0.type_ahead.wait.as_ref()?.data)
    }

    fn has_started_a_command(&self) -> bool {
        self.0
            .outbox
            .iter()
            .any(|job| matches!(job, Job::Run { .. } | Job::FindTool(_)))
    }
}

#[test]
fn a_command_that_reads_waits_only_for_the_context() {
    let mut console = Console::start();
    console.press(":oc get pods\r");
    assert_eq!(console.awaited(), Some("the context"));
    assert!(!console.has_started_a_command());
    console.load_all_but(Kind::Pod);
    assert!(console.has_started_a_command());
}

#[test]
fn a_command_that_writes_waits_until_the_lists_have_loaded_or_failed_or_are_late() {
    let failed = Freshness::Unreachable {
        why: "503".into(),
        retry: None,
    };
    let of_pvcs = |freshness| Event::Update(Box::new(Update::Freshness(Kind::Claim, freshness)));
    let late = Event::Tick(Time::from_second(30).unwrap());
    for end in [of_pvcs(Freshness::Live(START)), of_pvcs(failed), late] {
        let mut console = Console::start();
        console.press(":oc delete ns media\r");
        console.load_all_but(Kind::Claim);
        assert_eq!(console.awaited(), Some("persistentvolumeclaims"));
        assert!(!console.has_started_a_command());
        console.handle(end);
        assert!(console.has_started_a_command());
    }
}

#[test]
fn a_key_waits_for_the_row_that_its_filter_names() {
    let mut console = Console::start();
    console.press(":pods\r/web\ry");
    console.load_all_but(Kind::Pod);
    console.add_pod("w-e-b");
    assert_eq!(console.awaited(), Some("pods"));
    console.add_pod("web");
    let is_yaml = |job: &Job| matches!(job, Job::FetchYaml(pod) if pod.key.name == "web");
    assert!(console.0.outbox.iter().any(is_yaml));
}

#[test]
fn a_dialog_gets_none_of_the_keys_that_waited() {
    let mut console = Console::start();
    console.press(":pods\rx\ry");
    console.add_pod("web");
    console.load_all_but(Kind::Event);
    assert!(matches!(console.0.modal, Some(Modal::Menu(_))));
    assert!(console.0.type_ahead.queue.is_empty());
}

#[test]
fn a_key_never_acts_on_another_row_than_was_selected() {
    let mut console = Console::start();
    console.load_all_but(Kind::Claim);
    console.add_pod("db");
    console.add_pod("web");
    console.press(":pods\rx");
    console.handle(Event::Scroll(1));
    console.load(Kind::Claim);
    assert!(console.0.modal.is_none());
    assert!(
        console
            .0
            .notice
            .unwrap()
            .0
            .ends_with("db is no longer selected")
    );
}

#[test]
fn a_key_for_a_table_that_does_not_exist_is_dropped() {
    let mut console = Console::start();
    console.load_all_but(Kind::Event);
    console.add_pod("web");
    console.press(":pods\r:widgets\ry");
    assert!(console.awaited().is_some());
    let watch = console.0.outbox.iter().find_map(|job| match job {
        Job::Resources(ResourceRequest::Watch { id, .. }) => Some(*id),
        _ => None,
    });
    let refusal = ResourceReply::Refused(watch.unwrap(), "no such kind".into());
    console.handle(Event::Resources(refusal));
    assert_eq!(console.awaited(), None);
    let is_yaml = |job: &Job| matches!(job, Job::FetchYaml(_));
    assert!(!console.0.outbox.iter().any(is_yaml));
}

#[test]
fn esc_drops_what_waits_and_q_quits() {
    let mut console = Console::start();
    console.press(":oc get pods\r\u{1b}");
    console.load_all_but(Kind::Pod);
    assert!(!console.has_started_a_command());
    let has_quit = |console: &Console| console.0.outbox.iter().any(|job| matches!(job, Job::Quit));
    console.press(":pods\rj/q");
    assert!(!has_quit(&console));
    console.press("\u{1b}jq");
    assert!(has_quit(&console));
}

#[test]
fn a_command_after_a_switch_runs_only_in_the_new_context() {
    let switched = Event::ContextSwitched(switch_to("lab"));
    let failed = Event::ContextNotSwitched("no such context".into());
    for (end, runs) in [(switched, true), (failed, false)] {
        let mut console = Console::start();
        console.load_all_but(Kind::Event);
        console.press(":ctx lab\r:oc get pods\r");
        console.handle(end);
        assert!(!console.has_started_a_command());
        console.load_all_but(Kind::Event);
        assert_eq!(console.has_started_a_command(), runs);
    }
}
