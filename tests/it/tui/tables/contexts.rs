//! State that is reset on a context switch, and scans that wait for data to load.

use super::*;

/// Returns a switch to a context for which nothing has been loaded yet.
pub fn context_switch() -> ContextSwitch {
    ContextSwitch {
        context: "work".into(),
        profile: Default::default(),
        glass: Default::default(),
        registry: Registry::default(),
        unsettled: Vec::new(),
    }
}

#[test]
fn context_switch_shows_that_contexts_interrupted_changes() {
    let mut app = app(false);
    let intent = Record {
        command: "oc rollout restart deploy/homer".into(),
        ..Record::new(EntryKind::Intent, "1", "2026-01-01T00:00:00Z")
    };
    let switch = ContextSwitch {
        unsettled: vec![intent],
        ..context_switch()
    };
    update(&mut app, Event::ContextSwitched(Box::new(switch)));
    assert_shows(&mut app, &["never recorded", "oc rollout restart"]);
}

#[test]
fn context_switch_discards_the_command_being_typed() {
    let mut app = app(false);
    press(&mut app, ":oc delete pod");
    update(&mut app, Event::ContextSwitched(Box::new(context_switch())));
    let shown = shown(&mut app);
    assert!(!shown.contains("oc delete"), "{shown}");
}

/// Returns a live console, and a function that ticks it at a given second and returns whether it
/// requested a scan.
fn live() -> (App, impl Fn(&mut App, i64) -> bool) {
    let at = |second| Time::from_second(second).unwrap();
    let keys = Keymap::new(&Default::default()).unwrap();
    let app = App::new(
        Default::default(),
        theme("dark"),
        keys,
        StartMode::Live,
        at(0),
    );
    let requests_scan = move |app: &mut App, second| {
        let jobs = update(app, Event::Tick(at(second)));
        let is_scan = |job: &Job| matches!(job, Job::Scan { .. });
        jobs.iter().any(is_scan)
    };
    (app, requests_scan)
}

#[test]
fn first_scan_of_each_context_waits_for_loading_kinds() {
    let (mut app, requests_scan) = live();
    let add_pod = |app: &mut App| {
        let pod = Object::Pod(Pod::default().into());
        let changes = Update::Changes(vec![ObjectChange::Put(pod)]);
        update(app, Event::Update(Box::new(changes)));
    };
    assert!(!requests_scan(&mut app, 0), "there are no pods yet");
    add_pod(&mut app);
    assert!(!requests_scan(&mut app, 1) && !requests_scan(&mut app, 30));
    assert!(
        requests_scan(&mut app, 31),
        "the wait should have timed out"
    );
    update(&mut app, Event::ContextSwitched(Box::new(context_switch())));
    add_pod(&mut app);
    assert!(
        !requests_scan(&mut app, 40),
        "the wait should restart for the new context"
    );
    assert!(requests_scan(&mut app, 70));
}

#[test]
fn scan_does_not_wait_for_forbidden_pods() {
    let (mut app, requests_scan) = live();
    let forbidden = Freshness::Forbidden(Default::default());
    let freshness = Update::Freshness(Kind::Pod, forbidden);
    update(&mut app, Event::Update(Box::new(freshness)));
    assert!(
        !requests_scan(&mut app, 0),
        "the other kinds are still loading"
    );
    assert!(requests_scan(&mut app, 30));
}

#[test]
fn new_context_is_scanned_while_the_previous_scan_is_pending() {
    let mut app = app(false);
    let now = now();
    let requested_scan = |app: &mut App| {
        let jobs = update(app, Event::Tick(now));
        jobs.into_iter().find_map(|job| match job {
            Job::Scan { inventory, .. } => Some(inventory),
            _ => None,
        })
    };
    let before = requested_scan(&mut app).unwrap();
    assert!(
        requested_scan(&mut app).is_none(),
        "only one scan should run at a time"
    );
    let jobs = update(&mut app, Event::ContextSwitched(Box::new(context_switch())));
    assert!(matches!(jobs[..], [Job::AcknowledgeSwitch]));
    let pod = before.pods.iter().next().unwrap().clone();
    let change = ObjectChange::Put(Object::Pod(pod));
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(vec![change]))),
    );
    let after = requested_scan(&mut app).unwrap();
    assert_eq!(after.pods.iter().count(), 1);
}
