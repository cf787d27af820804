//! State that is reset on a context switch, and scans that wait for data to load.

use super::*;

/// Returns a switch to a context for which nothing has been loaded yet.
pub fn another() -> Fresh {
    Fresh {
        context: "work".into(),
        profile: Default::default(),
        glass: Default::default(),
        registry: Registry::default(),
        unsettled: Vec::new(),
    }
}

#[test]
fn changes_of_another_context_that_were_cut_off_are_shown_there() {
    let mut app = app(false);
    let intent = Record {
        command: "oc rollout restart deploy/homer".into(),
        ..Record::new(EntryKind::Intent, "1", "2026-01-01T00:00:00Z")
    };
    let fresh = Fresh {
        unsettled: vec![intent],
        ..another()
    };
    update(&mut app, Msg::Fresh(Box::new(fresh)));
    holds(&mut app, &["never recorded", "oc rollout restart"]);
}

#[test]
fn what_was_being_typed_is_not_for_another_context() {
    let mut app = app(false);
    press(&mut app, ":oc delete pod");
    update(&mut app, Msg::Fresh(Box::new(another())));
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
        Opening::Live,
        at(0),
    );
    let asks = move |app: &mut App, second| {
        let effects = update(app, Msg::Tick(at(second)));
        let is_survey = |effect: &Effect| matches!(effect, Effect::Survey { .. });
        effects.iter().any(is_survey)
    };
    (app, asks)
}

#[test]
fn the_first_survey_of_each_context_waits_for_what_is_being_read() {
    let (mut app, asks) = live();
    let pod_comes = |app: &mut App| {
        let pod = Object::Pod(Pod::default().into());
        let update_of = Update::Changes(vec![Change::Put(pod)]);
        update(app, Msg::Update(Box::new(update_of)));
    };
    assert!(!asks(&mut app, 0), "there are no pods yet");
    pod_comes(&mut app);
    assert!(!asks(&mut app, 1) && !asks(&mut app, 30));
    assert!(asks(&mut app, 31), "the wait should have timed out");
    update(&mut app, Msg::Fresh(Box::new(another())));
    pod_comes(&mut app);
    assert!(!asks(&mut app, 40), "the wait should restart for the new context");
    assert!(asks(&mut app, 70));
}

#[test]
fn where_pods_may_not_be_read_nobody_waits_for_them() {
    let (mut app, asks) = live();
    let forbidden = Freshness::Forbidden(Default::default());
    let told = Update::Freshness(Kind::Pod, forbidden);
    update(&mut app, Msg::Update(Box::new(told)));
    assert!(!asks(&mut app, 0), "the other kinds are still loading");
    assert!(asks(&mut app, 30));
}

#[test]
fn another_context_is_surveyed_though_the_one_before_was_being_surveyed() {
    let mut app = app(false);
    let now = now();
    let surveyed = |app: &mut App| {
        let effects = update(app, Msg::Tick(now));
        effects.into_iter().find_map(|effect| match effect {
            Effect::Survey { inventory, .. } => Some(inventory),
            _ => None,
        })
    };
    let before = surveyed(&mut app).unwrap();
    assert!(surveyed(&mut app).is_none(), "only one scan should run at a time");
    let effects = update(&mut app, Msg::Fresh(Box::new(another())));
    assert!(matches!(effects[..], [Effect::Arrived]), "{effects:?}");
    let pod = before.pods.iter().next().unwrap().clone();
    let change = Change::Put(Object::Pod(pod));
    update(
        &mut app,
        Msg::Update(Box::new(Update::Changes(vec![change]))),
    );
    let after = surveyed(&mut app).unwrap();
    assert_eq!(after.pods.iter().count(), 1);
}
