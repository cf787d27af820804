//! What a console records and announces while it watches.

use serde_json::{Value, json};

use super::{Day, HOUR, IncidentLog, at, crash, vanished};
use crate::domain::Key;

fn delete_pvc(day: &mut Day, second: i64) {
    day.put(
        "PersistentVolumeClaim",
        "data",
        json!({"metadata": {"deletionTimestamp": at(second)}}),
    );
}

#[test]
fn a_symptom_without_a_cause_is_an_entry_only_once_it_has_lasted() {
    let mut day = Day::begin();
    day.delete("Pod", "api");
    day.put("Deployment", "api", json!({"status": {"readyReplicas": 0}}));
    day.looks([5, 8]);
    day.deploy("api");
    day.looks([9, 100]);
    assert_eq!((day.entries(), day.rang()), (vec![], vec![]));

    day.delete("Pod", "api");
    day.put("Deployment", "api", json!({"status": {"readyReplicas": 0}}));
    day.looks([110, 175]);
    assert_eq!(day.entries(), ["api open"]);
}

#[test]
fn a_slow_crasher_is_one_episode_until_it_has_outlived_its_runs() {
    let mut day = Day::begin();
    for restarts in 1..=3 {
        let ended = i64::from(restarts) * 200;
        day.back_off("feeds", restarts - 1, [ended - 200, ended]);
        day.look(ended);
        day.run("feeds", ended + 2, restarts, crash([ended - 200, ended]));
        day.looks([ended + 2, ended + 190]);
        assert_eq!(day.entries(), ["feeds open"], "after crash {restarts}");
    }
    day.look(890);
    assert_eq!(day.entries(), ["feeds open"]);
    day.looks([1500, 1520]);
    assert_eq!(
        (day.entries(), day.rang()),
        (vec!["feeds repaired".into()], vec![])
    );
    let episode = &day.log.episodes[0];
    assert_eq!((episode.began, episode.count), (at(200), 3));
}

#[test]
fn what_is_stopped_is_removed_and_what_is_not_ready_does_not_end() {
    let mut day = Day::begin();
    day.back_off("api", 5, [0, 1]);
    day.looks([5, 20]);
    day.put("Pod", "api", json!({"metadata": {"creationTimestamp": at(30)}, "status": {"phase": "Pending", "containerStatuses": []}}));
    day.looks([30, 50]);
    assert_eq!(day.entries(), ["api open"]);
    day.delete("Pod", "api");
    for kind in ["Deployment", "ReplicaSet"] {
        day.put(
            kind,
            "api",
            json!({"spec": {"replicas": 0}, "status": {"replicas": 0}}),
        );
    }
    day.looks([55, 75]);
    assert_eq!(day.entries(), ["api removed"]);
}

#[test]
fn a_snooze_outlives_its_episode() {
    let mut day = Day::begin();
    day.back_off("api", 5, [0, 1]);
    day.looks([5, 20]);
    day.log.episodes[0].set_snooze("known", Some(at(2 * HOUR)), at(20));
    for (start, expected) in [(HOUR, 1), (3 * HOUR, 2)] {
        day.run("api", start - 3000, 0, Value::Null);
        day.looks([start - 100, start - 50]);
        assert_eq!(day.log.open().count(), 0);
        day.back_off("api", 5, [start - 1, start]);
        day.looks([start, start + 20]);
        assert_eq!((day.log.open().count(), day.notices.len()), (1, expected));
    }
}

#[test]
fn a_notice_that_the_pause_holds_back_rings_after_it_if_it_is_still_open() {
    let mut day = Day::begin();
    day.back_off("api", 5, [0, 1]);
    day.looks([5, 15]);
    for name in ["feeds", "db"] {
        day.back_off(name, 5, [19, 20]);
    }
    day.looks([20, 30]);
    day.run("db", 35, 0, Value::Null);
    day.looks([40, 74, 75, 200]);
    assert_eq!(day.rang(), [15, 75]);
    assert!(day.notices[1].1.contains("feeds"), "{:?}", day.notices);
}

#[test]
fn an_api_server_that_stays_silent_rings_once() {
    let mut day = Day::begin();
    for (second, is_answering) in [
        (5, false),
        (20, true),
        (25, false),
        (50, false),
        (55, false),
        (200, false),
    ] {
        day.bell.hear(is_answering, at(second));
        day.look(second);
    }
    assert_eq!(day.rang(), [55]);
}

#[test]
fn data_at_risk_and_its_loss_ring_in_a_pause_and_the_loss_stays_until_it_is_acknowledged() {
    let mut day = Day::begin();
    day.back_off("api", 5, [0, 1]);
    day.looks([5, 15]);
    delete_pvc(&mut day, 16);
    day.look(16);
    day.destroy_volume("data");
    day.volume("data", "empty");
    day.looks([30, 60, 9000]);
    assert_eq!(day.rang(), [15, 16, 30]);
    assert_eq!(day.entries(), ["api open", "data lost"]);
    assert_eq!(day.log.episodes.last().unwrap().began, at(16));
    let has_loss = |day: &Day| {
        day.scan
            .incidents
            .iter()
            .any(|incident| incident.cause == "data-lost")
    };
    assert!(has_loss(&day));
    day.log.acknowledge(&Key::new("shop", "data"), at(9001));
    day.look(9002);
    assert!(!has_loss(&day));
}

#[test]
fn a_confirmed_deletion_is_removed_and_does_not_ring() {
    let mut day = Day::begin();
    day.keeping.given_up.insert("claim-of-data".into());
    delete_pvc(&mut day, 5);
    day.look(5);
    day.destroy_volume("data");
    day.volume("data", "empty");
    day.looks([10, 40]);
    assert_eq!(
        (day.entries(), day.rang()),
        (vec!["data removed".into()], vec![])
    );
}

#[test]
fn a_volume_that_is_kept_and_bound_again_is_rescued_under_its_worst_cause() {
    let mut day = Day::begin();
    delete_pvc(&mut day, 5);
    day.look(5);
    day.put(
        "PersistentVolume",
        "data",
        json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}}),
    );
    day.look(10);
    day.put(
        "PersistentVolumeClaim",
        "data",
        json!({"metadata": {"deletionTimestamp": null}}),
    );
    day.looks([20, 40]);
    assert_eq!(day.entries(), ["db rescued"]);
    assert!(day.log.episodes[0].title.contains("loses its data"));
}

#[test]
fn a_reboot_is_one_episode_and_only_what_does_not_come_back_gets_its_own() {
    let mut day = Day::begin();
    day.node("n1", "Unknown", 10);
    day.looks([70, 85]);
    day.node("n1", "True", 100);
    for name in ["api", "feeds", "db"] {
        day.set_status(
            name,
            100,
            json!({"ready": false, "state": {"terminated": vanished(99)}}),
        );
    }
    day.looks([101, 115]);
    day.run("api", 120, 1, vanished(99));
    day.run("db", 130, 1, vanished(99));
    day.back_off("feeds", 3, [129, 130]);
    day.put("Pod", "feeds", json!({"status": {"conditions": [{"type": "Ready", "status": "False", "lastTransitionTime": at(100)}]}}));
    day.put("Event", "missed", json!({"involvedObject": {"kind": "Node", "name": "n1"}, "reason": "NodeNotReady", "lastTimestamp": at(10)}));
    day.looks([135, 200]);
    assert_eq!(
        (day.entries(), day.rang()),
        (vec!["n1 open".into()], vec![85])
    );
    day.looks([290, 310]);
    assert_eq!(day.entries(), ["n1 repaired", "feeds open"]);
    assert_eq!(
        day.morning(310),
        ["● n1 restarted; only 2 of its 3 pods are ready"]
    );
}

#[test]
fn a_new_pod_may_wait_for_what_is_installed_with_it() {
    let mut day = Day::begin();
    let waiting =
        json!({"reason": "CreateContainerConfigError", "message": "secret \"api\" not found"});
    day.set_status(
        "api",
        5,
        json!({"ready": false, "state": {"waiting": waiting}}),
    );
    day.put(
        "Pod",
        "api",
        json!({"metadata": {"creationTimestamp": at(5)}, "status": {"phase": "Pending"}}),
    );
    day.looks([6, 30]);
    assert_eq!((day.scan.incidents.len(), day.entries()), (1, vec![]));
    day.look(40);
    assert_eq!((day.entries().len(), day.rang()), (1, vec![40]));
}

#[test]
fn visits_in_the_future_are_dropped() {
    let month = 720 * HOUR;
    let mut log = IncidentLog::default();
    log.watch([at(0), at(60)]);
    log.look(at(60));
    log.watch([at(month), at(month + 60)]);
    log.look(at(month + 60));
    log.merge(IncidentLog::default(), at(HOUR));
    assert_eq!(log.watched, [[at(0), at(60)]]);
    assert_eq!(log.last_look(at(HOUR)), Some(at(60)));
}
