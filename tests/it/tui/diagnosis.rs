//! Key handling in the diagnosis screen: copying commands, opening logs and reporting deleted objects.

use crate::common::{
    dump::{dump, now},
    render, runbooks, screen,
};
use std::{sync::Arc, time::Duration};

use crossterm::event::KeyCode;
use redbutton::internal::{
    domain::{Denial, Freshness, Kind, Node, Object, ObjectRef, Pod},
    insight::{
        diagnosis::{DiagnosisInput, diagnose},
        incidents::{Scan, incident_of},
        timeline::{ChangeKind, TimedChange},
    },
    inventory::{ObjectChange, Update},
    sources::dump::Dump,
    tui::{App, Event, Job},
};
use render::drawn;
use screen::{app, key, press, update};

#[test]
fn hinted_key_copies_the_command() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    assert!(drawn(&mut app, 80, 24).contains("c copy command"));
    let copied = key(&mut app, KeyCode::Char('c'));
    assert!(matches!(&copied[..], [Job::Copy(command)] if command.starts_with("oc ")));
}

#[test]
fn cause_evidence_and_fix_fit_a_small_terminal_and_tab_shows_checks() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    let first = drawn(&mut app, 80, 24);
    for expected in ["likely", "Evidence", "│ │ ", "Fix ", "│ 1  ", "tab checks"] {
        assert!(first.contains(expected), "{expected}: {first}");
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
    let jobs = key(&mut app, KeyCode::Char('L'));
    assert!(!jobs.iter().any(|job| matches!(job, Job::Log(_))));
    let screen = drawn(&mut app, 120, 40);
    assert!(screen.contains("never started"), "{screen}");
    assert!(screen.contains("CreateContainerConfigError"), "{screen}");
}

#[test]
fn log_opens_at_the_matching_line() {
    let mut app = app(true);
    press(&mut app, "<enter>");
    let jobs = key(&mut app, KeyCode::Char('L'));
    let id = jobs.iter().find_map(|job| match job {
        Job::Log(request) => Some(request.id),
        _ => None,
    });
    let id = id.unwrap();
    let before = "a line\n".repeat(60);
    let wide = "x".repeat(150);
    let line = format!("{before}{wide} connect ETIMEDOUT 172.16.160.100:443 at the end\n");
    update(&mut app, Event::LogPart(id, line));
    update(&mut app, Event::LogEnd(id, None));
    for (width, height) in [(80, 24), (120, 40)] {
        let log = drawn(&mut app, width, height);
        assert!(log.contains("ETIMEDOUT"), "{log}");
        assert!(log.contains("match 1 of 1"), "{log}");
    }
}

#[test]
fn deleted_object_is_reported_missing_and_not_scanned_again() {
    let mut app = app(true);
    press(&mut app, ":pods<enter>/sonarr<enter>d");
    let pods = dump().inventory.pods;
    let pod = pods
        .iter()
        .find(|pod| pod.meta.name().starts_with("sonarr"));
    let found = Scan {
        unknown: vec![Object::Pod(pod.unwrap().clone()).reference()],
        ..Scan::default()
    };
    update(&mut app, screen::scanned(found));
    let screen = drawn(&mut app, 120, 40);
    assert!(!screen.contains("Looking into it"), "{screen}");
    assert!(screen.contains("does not exist"), "{screen}");
    let jobs = update(&mut app, Event::Tick(now()));
    let is_scan = |job: &Job| matches!(job, Job::Scan { .. });
    assert!(!jobs.iter().any(is_scan));
}

#[test]
fn timeline_shows_new_actions_without_an_inventory_change() {
    let mut app = app(true);
    press(&mut app, ":apps<enter>/keycloak<enter>t");
    assert!(!drawn(&mut app, 120, 40).contains("oc scale"));
    let action = TimedChange {
        at: now(),
        kind: ChangeKind::Action,
        object: ObjectRef::new("StatefulSet", "keycloak", "keycloak-db"),
        what: "oc scale sts/keycloak-db by anna: done".into(),
    };
    update(&mut app, Event::Actions(vec![action]));
    let screen = drawn(&mut app, 120, 40);
    assert!(screen.contains("oc scale"), "{screen}");
}

#[test]
fn incident_lists_blocked_objects_and_navigates_to_them() {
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
            list.lines().last().unwrap().contains("enter select"),
            "{list}"
        );
        press(&mut app, "<enter>");
        let target_screen = drawn(&mut app, width, height);
        assert!(
            target_screen.contains("PersistentVolumeClaim media/riven-data"),
            "{target_screen}"
        );
    }
}

#[test]
fn incident_timeline_is_the_same_from_overview_and_guided_view() {
    let mut app = app(true);
    press(&mut app, "t");
    let from_overview = drawn(&mut app, 120, 40);
    press(&mut app, "<esc><enter>t");
    assert_eq!(drawn(&mut app, 120, 40), from_overview);
    let title = from_overview.lines().nth(2).unwrap();
    assert!(
        title.contains(" of pvc/media/overseerr-config and deploy/"),
        "{title}"
    );
}

/// Scans the dump, then removes all diagnoses and the incidents whose title contains `title`.
fn scan_without(title: &str) -> Scan {
    let mut found = screen::scan_of(&dump());
    found
        .incidents
        .retain(|incident| !incident.title.contains(title));
    found.diagnoses.clear();
    found
}

/// Gives the pods of a namespace the status of one that has been ready for long.
fn make_pods_ready(app: &mut App, namespace: &str) {
    let inventory = dump().inventory;
    let is_ready = |pod: &&Arc<Pod>| {
        pod.statuses
            .first()
            .is_some_and(|status| status.ready && status.restarts == 0)
    };
    let ready = inventory.pods.iter().find(is_ready).unwrap();
    let running = inventory
        .pods
        .in_namespace(namespace)
        .filter(|pod| !pod.is_finished());
    let changes = running.map(|pod| {
        let mut pod = Pod::clone(pod);
        pod.phase.clone_from(&ready.phase);
        pod.conditions.clone_from(&ready.conditions);
        pod.statuses.clone_from(&ready.statuses);
        ObjectChange::Put(Object::Pod(pod.into()))
    });
    update(
        app,
        Event::Update(Box::new(Update::Changes(changes.collect()))),
    );
}

#[test]
fn incident_does_not_end_while_its_pod_is_not_ready() {
    let mut app = app(true);
    let found = scan_without("nautobot-worker");
    update(&mut app, screen::scanned(found));
    update(&mut app, Event::Tick(now() + Duration::from_secs(600)));
    press(&mut app, "H");
    let history = drawn(&mut app, 200, 60);
    let facts = ["◌", "not yet", "oom-killed", "0 of 1 pod ready"];
    let has_facts = |row: &str| facts.iter().all(|fact| row.contains(fact));
    assert!(history.lines().any(has_facts), "{history}");
}

#[test]
fn incident_is_resolved_only_after_it_stays_absent() {
    let mut app = app(true);
    make_pods_ready(&mut app, "keycloak");
    let send_scan = |app: &mut App, found| {
        update(app, screen::scanned(found));
    };
    let is_resolved_at = |app: &mut App, seconds| {
        update(app, Event::Tick(now() + Duration::from_secs(seconds)));
        drawn(app, 120, 40).contains("repaired: keycloak: keycloak-db")
    };
    send_scan(&mut app, scan_without("keycloak-db"));
    assert!(!is_resolved_at(&mut app, 5));
    // The incident was absent only briefly.
    send_scan(&mut app, screen::scan_of(&dump()));
    assert!(!is_resolved_at(&mut app, 30));
    send_scan(&mut app, scan_without("keycloak-db"));
    assert!(!is_resolved_at(&mut app, 40));
    assert!(is_resolved_at(&mut app, 45));
}

/// Returns the dump with the OOM-killed pod replaced by one created `seconds` ago, and the pod's
/// workload.
fn with_new_pod(seconds: u64) -> (Dump, ObjectRef) {
    let mut cluster = dump();
    let found = screen::scan_of(&cluster);
    let mut incidents = found.incidents.iter();
    let incident = incidents
        .find(|incident| &*incident.cause == "oom-killed")
        .unwrap();
    let root = incident
        .held_up()
        .find(|object| &*object.kind == "Pod")
        .unwrap();
    let mut pod = Pod::clone(cluster.inventory.pods.get(&root.key).unwrap());
    pod.meta.created = (now() - Duration::from_secs(seconds)).into();
    pod.phase = "Pending".into();
    pod.statuses = Default::default();
    pod.conditions = Default::default();
    let change = ObjectChange::Put(Object::Pod(pod.into()));
    cluster.inventory.apply(Update::Changes(vec![change]));
    let workload = cluster.inventory.workload_of(root);
    (cluster, workload)
}

#[test]
fn starting_pod_is_not_an_incident_until_it_takes_too_long() {
    let (cluster, workload) = with_new_pod(5);
    let found = screen::scan_of(&cluster);
    assert!(found.diagnoses[&workload].on_its_way);
    assert_eq!(incident_of(&found.incidents, &workload), None);
    let (cluster, workload) = with_new_pod(600);
    let found = screen::scan_of(&cluster);
    assert!(!found.diagnoses[&workload].on_its_way);
    assert!(incident_of(&found.incidents, &workload).is_some());
}

#[test]
fn incident_is_not_resolved_while_the_replacement_pod_is_starting() {
    let mut app = app(true);
    let (cluster, workload) = with_new_pod(5);
    let mut found = screen::scan_of(&cluster);
    // The status that Argo CD still reports for the workload is not under test.
    found.incidents.retain(|incident| {
        &*incident.root.kind != "Application" || incident.root.key.name != "nautobot"
    });
    update(&mut app, screen::scanned(found.clone()));
    let is_resolved_at = |app: &mut App, seconds| {
        update(app, Event::Tick(now() + Duration::from_secs(seconds)));
        drawn(app, 120, 40).contains("repaired: ")
    };
    assert!(!is_resolved_at(&mut app, 60));
    // All pods of the workload are now ready.
    found.diagnoses.remove(&workload);
    make_pods_ready(&mut app, "nautobot");
    update(&mut app, screen::scanned(found));
    assert!(is_resolved_at(&mut app, 61));
}

#[test]
fn cordon_evidence_includes_the_field_name() {
    let mut cluster = dump();
    let mut node = Node::clone(cluster.inventory.nodes.iter().next().unwrap());
    node.unschedulable = true;
    let object = node.reference();
    let change = ObjectChange::Put(Object::Node(node.into()));
    cluster.inventory.apply(Update::Changes(vec![change]));
    let input = DiagnosisInput {
        inventory: &cluster.inventory,
        logs: &cluster.logs,
        runbooks: runbooks::runbooks(),
        profile: &Default::default(),
        now: now(),
    };
    let found = diagnose(&input, &object).unwrap();
    let cordon = found
        .causes
        .iter()
        .find(|cause| &*cause.id == "node-cordoned");
    let evidence = &cordon.unwrap().evidence[0];
    assert_eq!(evidence.alone(), "spec.unschedulable: true");
}

#[test]
fn readable_objects_are_diagnosed_when_pods_are_forbidden() {
    let mut cluster = dump();
    cluster.inventory.apply(Update::Listed {
        kind: Kind::Pod,
        namespace: None,
        keys: Vec::new(),
    });
    let forbidden = Freshness::Forbidden(Denial::default());
    cluster
        .inventory
        .apply(Update::Freshness(Kind::Pod, forbidden));
    let mut app = screen::app_on(cluster, screen::theme("dark"));
    press(&mut app, ":pvc<enter>/overseerr-config<enter>d");
    let shown = drawn(&mut app, 120, 40);
    assert!(
        shown.contains("does not finish creating the volume"),
        "{shown}"
    );
}
