//! The overview while pods or systems are missing, and the keys that lead to it and away from it.

use crossterm::event::KeyCode;
use redbutton::internal::{
    config::profile,
    domain::{Denial, Freshness, Key, Kind, Object},
    inventory::{Inventory, ObjectChange, Update},
    tui::{App, Event, Job, Keymap, StartMode},
};

use crate::common::{
    dump::{dump, now},
    render::drawn,
    screen::{app, key, press, theme, update},
};

/// Returns a live console that has all nodes and no pods.
fn nodes_only(pods: Freshness) -> App {
    let mut inventory = Inventory::new();
    for node in dump().inventory.nodes.iter() {
        inventory.put(Object::Node(node.clone()));
    }
    inventory.apply(Update::Freshness(Kind::Node, Freshness::Live(now())));
    inventory.apply(Update::Freshness(Kind::Pod, pods));
    let keys = Keymap::new(&Default::default()).unwrap();
    let profile = profile("seed-lab").unwrap();
    App::new(profile, theme("dark"), keys, StartMode::Live, now()).with_inventory(inventory)
}

#[test]
fn requests_are_not_shown_as_zero_while_pods_are_missing() {
    for (pods, in_pane, in_table) in [
        (Freshness::Waiting, "pods loading", "loading"),
        (Freshness::Loading(500, None), "pods loading", "loading"),
        (
            Freshness::Forbidden(Denial::default()),
            "pods forbidden",
            "unknown",
        ),
    ] {
        for (keys, width, height) in [
            ("", 80, 24),
            ("", 120, 40),
            ("", 200, 50),
            (":nodes<enter>", 120, 30),
        ] {
            let mut app = nodes_only(pods.clone());
            press(&mut app, keys);
            let shown = drawn(&mut app, width, height);
            let expected = if keys.is_empty() { in_pane } else { in_table };
            assert!(shown.contains(expected), "{shown}");
            for wrong in [" 0%", " 0 %", "free", "0/250"] {
                assert!(!shown.contains(wrong), "`{wrong}` in\n{shown}");
            }
        }
    }
    let shown = drawn(&mut nodes_only(Freshness::Live(now())), 120, 40);
    assert!(shown.contains(" 0%") && shown.contains("0/250"), "{shown}");
}

#[test]
fn one_key_returns_to_the_overview() {
    let overview = drawn(&mut app(true), 120, 40);
    let mut app = app(true);
    press(&mut app, ":pods<enter>/plex<enter><enter>");
    assert_ne!(drawn(&mut app, 120, 40), overview);
    press(&mut app, "0");
    assert_eq!(drawn(&mut app, 120, 40), overview);
}

#[test]
fn l_opens_the_logs_in_a_table_and_changes_the_pane_on_the_overview() {
    let opens_a_log = |keys: &str| {
        let mut app = app(true);
        press(&mut app, keys);
        let jobs = key(&mut app, KeyCode::Char('l'));
        jobs.iter().any(|job| matches!(job, Job::Log(_)))
    };
    assert!(opens_a_log(":pods<enter>/sonarr<enter>"));
    assert!(opens_a_log(":pods<enter>/sonarr<enter><enter>"));
    assert!(!opens_a_log(""));
}

fn set_freshness(app: &mut App, kind: Kind, freshness: Freshness) {
    update(
        app,
        Event::Update(Box::new(Update::Freshness(kind, freshness))),
    );
}

#[test]
fn a_system_that_is_absent_has_no_pane_and_one_that_is_forbidden_has() {
    let mut app = nodes_only(Freshness::Live(now()));
    press(&mut app, "50");
    set_freshness(&mut app, Kind::Vm, Freshness::NotInstalled);
    set_freshness(&mut app, Kind::App, Freshness::Forbidden(Denial::default()));
    update(&mut app, Event::Tick(now()));
    for (width, height) in [(80, 24), (120, 35), (200, 50)] {
        let shown = drawn(&mut app, width, height);
        assert!(shown.contains("[4] Argo CD"), "{shown}");
        for absent in ["] VMs", "Proxmox"] {
            assert!(!shown.contains(absent), "{shown}");
        }
    }
}

#[test]
fn namespaces_that_were_not_read_are_not_counted_as_healthy() {
    let partial = Freshness::Partial(vec!["media".into()], Denial::default());
    let mut unread = nodes_only(partial.clone()).with_namespace(Some("media".into()));
    let mut partly_read = app(true).with_namespace(Some("media".into()));
    set_freshness(&mut partly_read, Kind::Pod, partial);
    for (app, expected) in [
        (
            &mut unread,
            ["? elsewhere", "Other namespaces were not checked"],
        ),
        (&mut partly_read, ["+ elsewhere", "At least "]),
    ] {
        for keys in ["", "2"] {
            press(app, keys);
            let shown = drawn(app, 80, 24);
            assert!(expected.iter().all(|text| shown.contains(text)), "{shown}");
        }
    }
}

#[test]
fn a_long_namespace_hides_neither_the_incidents_nor_the_filter_and_order() {
    let mut app = app(true).with_namespace(Some("n".repeat(63)));
    press(&mut app, ":pods<enter>S/plex<enter>");
    let shown = drawn(&mut app, 80, 24);
    for expected in [" elsewhere", "/plex", "reversed order"] {
        assert!(shown.contains(expected), "{shown}");
    }
}

#[test]
fn large_pod_counts_keep_their_distance() {
    let mut app = app(true);
    let read = dump();
    let mut pods = read.inventory.pods.iter();
    let running = pods.find(|pod| pod.phase == "Running").unwrap();
    let copies = (0..10_000).map(|nth| {
        let mut pod = redbutton::internal::domain::Pod::default();
        pod.meta.key = Key::new("many", &format!("pod-{nth}"));
        pod.node.clone_from(&running.node);
        ObjectChange::Put(Object::Pod(pod.into()))
    });
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(copies.collect()))),
    );
    let shown = drawn(&mut app, 120, 35);
    assert!(shown.contains("%  100"), "{shown}");
}

/// Presses keys, and asserts that the frame of this size then has each of the texts.
#[track_caller]
fn assert_keys_show(app: &mut App, keys: &str, (width, height): (u16, u16), texts: &[&str]) {
    press(app, keys);
    let shown = drawn(app, width, height);
    for text in texts {
        assert!(
            shown.contains(text),
            "no `{text}` after `{keys}` in\n{shown}"
        );
    }
}

#[test]
fn a_namespace_counts_the_incidents_of_the_others() {
    let app = &mut app(true);
    let empty = [
        "No virtual machines in namespace default.",
        "checked in namespace default.",
    ];
    assert_keys_show(app, ":pods -n default<enter>0", (200, 50), &empty);
    for (keys, title) in [("", "Incidents"), ("2", "incidents")] {
        let title = format!("{title} · 0 here · 13 elsewhere");
        let texts = [
            &title,
            "✖ 13 in other namespaces",
            "✖ 13 incidents in other namespaces",
        ];
        assert_keys_show(app, keys, (80, 24), &texts);
    }
    assert_keys_show(
        app,
        ":ns keycloak<enter>",
        (80, 24),
        &["1 here · 12 elsewhere"],
    );
    press(app, ":ns all<enter>");
    let shown = drawn(app, 80, 24);
    assert!(!shown.contains("elsewhere"), "{shown}");
}
