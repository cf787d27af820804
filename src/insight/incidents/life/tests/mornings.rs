//! What a console tells of a time in which it was closed.

use serde_json::json;

use super::{Day, HOUR, at, crash, vanished};
use crate::domain::Key;

const MORNING: i64 = 8 * HOUR;

fn reboot(day: &mut Day, second: i64, count: i32) {
    day.node("n1", "True", second);
    for name in ["api", "feeds", "db"] {
        day.run(name, second + 20, count, vanished(second));
    }
}

#[test]
fn the_morning_names_the_loss_the_reboot_the_job_and_the_crashes() {
    let mut day = Day::begin();
    reboot(&mut day, 2 * HOUR, 1);
    day.run("feeds", 5 * HOUR, 3, crash([5 * HOUR - 600, 5 * HOUR]));
    day.job("export-1", "Failed", 3 * HOUR);
    day.job("export-2", "Complete", 4 * HOUR);
    day.destroy_volume("data");
    day.volume("data", "empty");
    day.looks([MORNING, MORNING + 20]);
    let expected = [
        "✖ the data of PVC shop/data was deleted; its PVC is on a new volume",
        "● n1 restarted; its 3 pods are back",
        "● Deployment shop/feeds crashed 2 times; no crash since",
        "● CronJob shop/export failed once; it has succeeded since",
        "● 1 Job succeeded",
        "? Prometheus was not read, so alerts that have ended are unknown",
        "? the console was not watching",
    ];
    assert_eq!(day.morning(MORNING + 20), expected);
}

#[test]
fn two_reboots_are_no_crashes_and_hide_none() {
    let mut day = Day::begin();
    reboot(&mut day, 2 * HOUR, 2);
    day.run("feeds", 2 * HOUR + 20, 5, vanished(2 * HOUR));
    day.looks([MORNING, MORNING + 20]);
    let morning = day.morning(MORNING + 20);
    assert_eq!(day.entries().len(), 2, "{morning:#?}");
    assert!(
        morning[0].starts_with("● n1 restarted 2 times;"),
        "{morning:#?}"
    );
    assert!(
        morning[1].contains("feeds also restarted 3 times"),
        "{morning:#?}"
    );
}

#[test]
fn a_node_most_of_whose_containers_went_on_has_not_restarted() {
    let mut day = Day::begin();
    day.node("n1", "True", HOUR);
    day.run("feeds", HOUR, 1, crash([0, HOUR]));
    day.looks([MORNING, MORNING + 20]);
    assert!(day.morning(MORNING + 20)[0].starts_with("● n1 was not ready;"));
}

#[test]
fn the_nodes_of_an_update_are_one_episode() {
    let mut day = Day::begin();
    let update = |day: &mut Day, name: &str, second: i64, config: &str| {
        day.node(name, "True", second);
        let annotations = json!({"machineconfiguration.openshift.io/currentConfig": config});
        day.put("Node", name, json!({"metadata": {"annotations": annotations}, "status": {"nodeInfo": {"bootID": config}}}));
    };
    for name in ["n1", "n2", "n3"] {
        update(&mut day, name, -9 * HOUR, "old");
    }
    day.look(1);
    for (name, second) in [("n2", HOUR), ("n1", HOUR + 1500), ("n3", HOUR + 3000)] {
        update(&mut day, name, second, "new");
    }
    day.looks([MORNING, MORNING + 20]);
    assert_eq!((day.entries().len(), day.rang()), (1, vec![]));
    assert!(day.morning(MORNING + 20)[0].starts_with("● n1, n2, n3 restarted for an update;"));
}

#[test]
fn a_volume_that_nothing_needs_is_removed_and_one_that_was_kept_or_not_read_is_not_lost() {
    let mut day = Day::begin();
    day.volume("third", "third");
    day.put(
        "PersistentVolume",
        "data",
        json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}}),
    );
    day.look(1);
    let evening = day.objects.clone();
    day.objects
        .retain(|object| object["kind"] != "PersistentVolume");
    day.look(2);
    day.objects = evening;
    day.destroy_volume("spare");
    day.delete("PersistentVolume", "data");
    day.look(3);
    assert_eq!(
        (day.entries(), day.log.lost_volumes()),
        (vec!["spare removed".into()], vec![])
    );
}

#[test]
fn a_cluster_that_was_built_again_has_lost_nothing() {
    let mut day = Day::begin();
    day.put(
        "Namespace",
        "kube-system",
        json!({"metadata": {"uid": "another"}}),
    );
    day.destroy_volume("data");
    day.volume("data", "empty");
    day.look(MORNING);
    assert_eq!(day.log.lost_volumes(), []);
    assert!(
        day.morning(MORNING)
            .iter()
            .any(|line| line.starts_with("? no summary"))
    );
}

#[test]
fn two_consoles_record_one_loss_and_share_its_acknowledgement() {
    let mut day = Day::begin();
    let evening = day.log.clone();
    day.destroy_volume("data");
    day.volume("data", "empty");
    day.look(HOUR);
    let mut first = std::mem::replace(&mut day.log, evening);
    first.acknowledge(&Key::new("shop", "data"), at(HOUR));
    day.look(MORNING);
    day.log.merge(first, at(MORNING));
    assert_eq!(
        (day.entries(), day.log.lost_volumes()),
        (vec!["data lost".into()], vec![])
    );
}

#[test]
fn a_reboot_that_changed_no_condition_shows_in_most_containers_and_not_in_one() {
    let mut day = Day::begin();
    day.run("api", HOUR, 1, vanished(HOUR));
    day.look(2 * HOUR);
    assert!(day.entries().is_empty());
    for name in ["feeds", "db"] {
        day.run(name, 3 * HOUR, 1, vanished(3 * HOUR));
    }
    day.look(MORNING);
    assert_eq!(
        day.morning(MORNING)[0],
        "● n1 restarted; its 3 pods are back"
    );
}
