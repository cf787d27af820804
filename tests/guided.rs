//! Key handling in the guided view: copying commands, opening logs and reporting deleted objects.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

mod common;
#[path = "common/drawn.rs"]
mod drawn;
#[path = "common/lines.rs"]
mod lines;
#[path = "common/screen.rs"]
mod screen;

use std::time::Duration;

use crossterm::event::KeyCode;
use drawn::drawn;
use redbutton::{
    domain::{Denial, Freshness, Kind, Node, Object, ObjectRef, Pod},
    insight::{
        diagnosis::{Case, diagnose},
        incidents::Survey,
        timeline::{ChangeKind, TimedChange},
    },
    inventory::{Change, Update},
    sources::dump::Dump,
    tui::{App, Effect, Msg, update},
};
use screen::{
    app,
    dumped::{dump, now},
    key, press,
};

#[test]
fn the_key_that_is_named_copies_the_command() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    assert!(drawn(&mut app, 80, 24).contains("c copy command"));
    let copied = key(&mut app, KeyCode::Char('c'));
    assert!(
        matches!(&copied[..], [Effect::Copy(command)] if command.starts_with("oc ")),
        "{copied:?}"
    );
}

#[test]
fn cause_proof_and_fix_fit_a_small_terminal_and_the_checks_are_one_key_away() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    let first = drawn(&mut app, 80, 24);
    for words in ["likely", "Evidence", "│ │ ", "Fix ", "│ 1  ", "tab checks"] {
        assert!(first.contains(words), "{words}: {first}");
    }
    press(&mut app, "<tab>");
    let checks = drawn(&mut app, 80, 24);
    assert!(checks.contains("Checks ──"), "{checks}");
    assert!(checks.contains("tab evidence and fix"), "{checks}");
}

#[test]
fn a_pod_whose_containers_never_started_says_why_it_has_no_log() {
    let mut app = app(true);
    press(&mut app, ":pods<enter>/aap-seeder<enter>d");
    let asked = key(&mut app, KeyCode::Char('L'));
    assert!(
        !asked
            .iter()
            .any(|one| matches!(one, Effect::FetchLog { .. }))
    );
    let said = drawn(&mut app, 120, 40);
    assert!(said.contains("never started"), "{said}");
    assert!(said.contains("CreateContainerConfigError"), "{said}");
}

#[test]
fn the_log_opens_where_its_telling_phrase_is_seen() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    let asked = key(&mut app, KeyCode::Char('L'));
    let id = asked.iter().find_map(|one| match one {
        Effect::FetchLog { id, .. } => Some(*id),
        _ => None,
    });
    let id = id.unwrap();
    let before = "a line\n".repeat(60);
    let wide = "x".repeat(150);
    let line = format!("{before}{wide} connect ETIMEDOUT 172.16.160.100:443 at the end\n");
    update(&mut app, Msg::LogPart(id, line));
    update(&mut app, Msg::LogEnd(id, None));
    for (width, height) in [(80, 24), (120, 40)] {
        let log = drawn(&mut app, width, height);
        assert!(log.contains("ETIMEDOUT"), "{log}");
        assert!(log.contains("match 1 of 1"), "{log}");
    }
}

#[test]
fn what_is_gone_is_said_to_be_gone_and_not_asked_for_again() {
    let mut app = app(true);
    press(&mut app, ":pods<enter>/sonarr<enter>d");
    let pods = dump().inventory.pods;
    let pod = pods
        .iter()
        .find(|pod| pod.meta.name().starts_with("sonarr"));
    let found = Survey {
        unknown: vec![Object::Pod(pod.unwrap().clone()).reference()],
        ..Survey::default()
    };
    update(&mut app, Msg::Surveyed(Box::new(found), Duration::ZERO));
    let told = drawn(&mut app, 120, 40);
    assert!(!told.contains("Looking into it"), "{told}");
    assert!(told.contains("does not exist"), "{told}");
    let asked = update(&mut app, Msg::Tick(now()));
    let is_survey = |effect: &Effect| matches!(effect, Effect::Survey { .. });
    assert!(!asked.iter().any(is_survey), "{asked:?}");
}

#[test]
fn a_timeline_takes_in_what_was_done_while_nothing_else_changes() {
    let mut app = app(true);
    press(&mut app, ":apps<enter>/keycloak<enter>t");
    assert!(!drawn(&mut app, 120, 40).contains("oc scale"));
    let deed = TimedChange {
        at: now(),
        kind: ChangeKind::Deed,
        object: ObjectRef::new("StatefulSet", "keycloak", "keycloak-db"),
        what: "oc scale sts/keycloak-db by anna: done".into(),
    };
    update(&mut app, Msg::Deeds(vec![deed]));
    let told = drawn(&mut app, 120, 40);
    assert!(told.contains("oc scale"), "{told}");
}

#[test]
fn what_an_incident_holds_up_is_named_and_one_can_go_there() {
    for (width, height, keys) in [(120, 40, ""), (80, 24, "<tab>")] {
        let mut app = app(true);
        press(&mut app, "<enter>");
        press(&mut app, keys);
        let guide = drawn(&mut app, width, height);
        assert!(guide.contains("Blocks · 6"), "{guide}");
        assert!(guide.contains("pvc/media/riven-data"), "{guide}");
        press(&mut app, "oriven-data");
        let list = drawn(&mut app, width, height);
        assert!(
            list.lines().last().unwrap().contains("enter take it"),
            "{list}"
        );
        press(&mut app, "<enter>");
        let gone_to = drawn(&mut app, width, height);
        assert!(
            gone_to.contains("PersistentVolumeClaim media/riven-data"),
            "{gone_to}"
        );
    }
}

#[test]
fn an_incident_has_one_timeline_wherever_it_is_asked_for() {
    let mut app = app(true);
    press(&mut app, "t");
    let of_overview = drawn(&mut app, 120, 40);
    press(&mut app, "<esc><enter>t");
    assert_eq!(drawn(&mut app, 120, 40), of_overview);
    let title = of_overview.lines().nth(2).unwrap();
    assert!(
        title.contains(" of pvc/media/overseerr-config and deploy/"),
        "{title}"
    );
}

/// Scans the dump, then removes all diagnoses and the incidents whose title contains `title`.
fn without(title: &str) -> Survey {
    let mut found = screen::survey_of(&dump());
    found.incidents.retain(|one| !one.title.contains(title));
    found.diagnoses.clear();
    found
}

#[test]
fn an_incident_is_over_once_it_stays_away() {
    let mut app = app(true);
    let survey = |app: &mut App, found| {
        update(app, Msg::Surveyed(Box::new(found), Duration::ZERO));
    };
    let after = |app: &mut App, seconds| {
        update(app, Msg::Tick(now() + Duration::from_secs(seconds)));
        drawn(app, 120, 40).contains("over: keycloak: keycloak-db")
    };
    survey(&mut app, without("keycloak-db"));
    assert!(!after(&mut app, 5));
    // The incident was absent only briefly.
    survey(&mut app, screen::survey_of(&dump()));
    assert!(!after(&mut app, 30));
    survey(&mut app, without("keycloak-db"));
    assert!(!after(&mut app, 40));
    assert!(after(&mut app, 45));
}

/// Returns the dump with the OOM-killed pod replaced by one created `seconds` ago, and the pod's
/// workload.
fn with_new_pod(seconds: u64) -> (Dump, ObjectRef) {
    let mut read = dump();
    let found = screen::survey_of(&read);
    let mut incidents = found.incidents.iter();
    let incident = incidents.find(|one| &*one.cause == "oom-killed").unwrap();
    let root = incident.held_up().find(|one| &*one.kind == "Pod").unwrap();
    let mut pod = Pod::clone(read.inventory.pods.get(&root.key).unwrap());
    pod.meta.created = (now() - Duration::from_secs(seconds)).into();
    pod.phase = "Pending".into();
    pod.statuses = Default::default();
    pod.conditions = Default::default();
    let change = Change::Put(Object::Pod(pod.into()));
    read.inventory.apply(Update::Changes(vec![change]));
    let workload = read.inventory.workload_of(root);
    (read, workload)
}

#[test]
fn a_workload_whose_pod_is_starting_is_no_incident_until_that_takes_too_long() {
    let (read, workload) = with_new_pod(5);
    let found = screen::survey_of(&read);
    assert!(found.diagnoses[&workload].on_its_way);
    assert_eq!(found.incident_of(&workload), None);
    let (read, workload) = with_new_pod(600);
    let found = screen::survey_of(&read);
    assert!(!found.diagnoses[&workload].on_its_way);
    assert!(found.incident_of(&workload).is_some());
}

#[test]
fn an_incident_is_not_over_while_the_next_pod_is_only_starting() {
    let mut app = app(true);
    let (read, workload) = with_new_pod(5);
    let mut found = screen::survey_of(&read);
    // The status that Argo CD still reports for the workload is not under test.
    found
        .incidents
        .retain(|one| &*one.root.kind != "Application" || one.root.key.name != "nautobot");
    update(
        &mut app,
        Msg::Surveyed(Box::new(found.clone()), Duration::ZERO),
    );
    let after = |app: &mut App, seconds| {
        update(app, Msg::Tick(now() + Duration::from_secs(seconds)));
        drawn(app, 120, 40).contains("over: ")
    };
    assert!(!after(&mut app, 60));
    // All pods of the workload are now ready.
    found.diagnoses.remove(&workload);
    update(&mut app, Msg::Surveyed(Box::new(found), Duration::ZERO));
    assert!(after(&mut app, 61));
}

#[test]
fn a_cordon_is_proved_by_its_field_and_not_by_a_bare_true() {
    let mut read = dump();
    let mut node = Node::clone(read.inventory.nodes.iter().next().unwrap());
    node.unschedulable = true;
    let object = node.reference();
    let change = Change::Put(Object::Node(node.into()));
    read.inventory.apply(Update::Changes(vec![change]));
    let case = Case {
        inventory: &read.inventory,
        logs: &read.logs,
        runbooks: &common::runbooks(),
        profile: &Default::default(),
        now: now(),
    };
    let found = diagnose(&case, &object).unwrap();
    let cordon = found.causes.iter().find(|one| &*one.id == "node-cordoned");
    let proof = &cordon.unwrap().evidence[0];
    assert_eq!(proof.alone(), "spec.unschedulable: true");
}

#[test]
fn who_may_not_see_pods_is_told_the_causes_of_what_can_be_read() {
    let mut read = dump();
    read.inventory.apply(Update::Listed {
        kind: Kind::Pod,
        namespace: None,
        keys: Vec::new(),
    });
    let forbidden = Freshness::Forbidden(Denial::default());
    read.inventory
        .apply(Update::Freshness(Kind::Pod, forbidden));
    let mut app = screen::app_on(read, screen::theme("dark"));
    press(&mut app, ":pvc<enter>/overseerr-config<enter>d");
    let told = drawn(&mut app, 120, 40);
    assert!(told.contains("its storage backend"), "{told}");
}
