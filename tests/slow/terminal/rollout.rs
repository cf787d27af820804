//! Undoing a rollout, by hand and in Git, and running a CronJob now.

use serde_json::{Value, json};

use super::Session;
use crate::common::{pty::Screen, skip::is_installed};

const APPS: &str = "/apis/apps/v1/namespaces/media";
const IMAGE: &str = "/spec/template/spec/containers/0/image";

fn template(version: u32) -> Value {
    let env = json!([{"name": "MOTTO", "value": format!("private-{version}")}]);
    let container = json!({"name": "web", "image": format!("web:{version}"), "env": env});
    json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}})
}

/// Creates a workload and rolls it out until it has three revisions. Returns its path.
fn with_history(session: &Session, plural: &str) -> String {
    let path = format!("{APPS}/{plural}/web");
    let spec = json!({"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": template(1)});
    let workload = json!({"metadata": {"name": "web", "generation": 1}, "spec": spec});
    session.create(&format!("{APPS}/{plural}"), workload);
    for version in 1..=3 {
        session.patch(&path, &json!({"spec": {"template": template(version)}}));
        let history = match plural {
            "deployments" => format!("{APPS}/replicasets"),
            _ => format!("{APPS}/controllerrevisions"),
        };
        session.until("a new revision", &history, |list| {
            let image = format!("\"web:{version}\"");
            list.unwrap().to_string().contains(&image)
        });
    }
    session.until("the rollout", &path, |workload| {
        let status = &workload.unwrap()["status"];
        status["observedGeneration"] == 3 && status["readyReplicas"] == 1
    });
    path
}

#[test]
fn a_workload_returns_to_the_chosen_revision() {
    let mut session = Session::open("");
    session.screen.break_glass("a test");
    for (plural, keys, number) in [("deployments", "\r", 2), ("statefulsets", "j\r", 1)] {
        let path = with_history(&session, plural);
        let screen = &mut session.screen;
        screen.row(plural, "media web");
        screen.choose("undo the rollout");
        screen.wait("Revision 2: web: image web:3 → web:2");
        screen.send(keys);
        screen.wait(&format!("web returns from revision 3 to revision {number}"));
        screen.wait(&format!("containers[name=web].image: web:3 → web:{number}"));
        screen.wait("env[name=MOTTO].value changes");
        screen.wait(&format!("web -n media --to-revision={number}"));
        assert!(!screen.text().contains("private-"));
        screen.proceed();
        screen.wait_tray(&format!("web was rolled back to revision {number}"));
        let workload = session.get(&path).unwrap();
        assert_eq!(workload["spec"]["template"], template(number));
    }
    let journal = session.journal();
    assert!(journal.contains("web:3 → web:2") && !journal.contains("private-"));
}

#[test]
fn git_comes_first_and_a_revert_by_hand_is_noticed() {
    const HOMER: &str = "/apis/apps/v1/namespaces/homer/deployments/homer";
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("deploy", "homer");
    screen.choose("undo the rollout");
    screen.wait("it has no earlier revision");
    let mut homer = session.get(HOMER).unwrap();
    *homer.pointer_mut(IMAGE).unwrap() = json!("homer:next");
    let next = json!({"spec": homer["spec"]});
    session.patch(HOMER, &next);
    session.until("the rollout", HOMER, |homer| {
        let meta = &homer.unwrap()["metadata"];
        let status = &homer.unwrap()["status"];
        status["observedGeneration"] == meta["generation"] && status["readyReplicas"] == 1
    });
    let screen = &mut session.screen;
    screen.wait("▶ in Git: previous revision");
    screen.wait("Argo CD app homer deploys it from apps/homer/overlays/prod");
    screen.send("j");
    screen.wait("▶ by hand: previous revision (self-heal will revert it)");
    // The list follows the cluster once a second, and the rollout has just changed the Deployment.
    screen.send(crate::common::pty::ESC);
    screen.wait("cancelled");
    screen.choose("undo the rollout");
    screen.wait("▶ in Git");
    screen.send("j\r");
    screen.wait("will set the pod template back");
    screen.show_details();
    screen.wait_in_dialog("revert the change to homer in apps/homer/overlays/prod");
    screen.proceed();
    session.until("the rollback", HOMER, |homer| {
        homer.unwrap().pointer(IMAGE) != Some(&json!("homer:next"))
    });
    session.patch(HOMER, &next);
    session.screen.wait_tray("the change was reverted");
    assert!(session.journal().contains("so change it in Git"));
}

#[test]
fn the_git_way_leads_to_a_pushed_commit() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo", "--fault=oom"], state.path());
    screen.wait("blocks ");
    screen.break_glass("a test");
    // The fix of the memory limit is the second revision.
    screen.send("f");
    commit_and_push(&mut screen);
    screen.wait_tray("Works ● the incident is resolved");
    screen.row("deploy", "nautobot-worker");
    screen.choose("undo the rollout");
    screen.wait("▶ in Git: previous revision");
    screen.send("\r");
    screen.wait("Revision 1 came from commit");
    commit_and_push(&mut screen);
    screen.wait_tray("Sync ● Argo CD app");
    screen.row("incidents", "nautobot-worker");
    screen.wait("limit 300Mi");
}

pub(super) fn commit_and_push(screen: &mut Screen) {
    for (offer, key) in [("c commits", "c"), ("p pushes", "p")] {
        screen.wait(offer);
        screen.send(key);
        screen.proceed();
    }
}

#[test]
fn a_manual_run_names_a_suspension_and_an_active_job() {
    const BATCH: &str = "/apis/batch/v1/namespaces/media";
    let mut session = Session::open("");
    let path = format!("{BATCH}/cronjobs/recyclarr");
    let uid = session.get(&path).unwrap()["metadata"]["uid"].clone();
    let owner = json!({"apiVersion": "batch/v1", "kind": "CronJob", "name": "recyclarr", "uid": uid, "controller": true});
    let spec = json!({"suspend": true, "template": template(1)});
    let job = json!({"metadata": {"name": "by-hand", "ownerReferences": [owner]}, "spec": spec});
    session.create(&format!("{BATCH}/jobs"), job);
    session.patch(&path, &json!({"spec": {"suspend": true}}));
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("jobs", "by-hand");
    screen.row("cj", "recyclarr");
    screen.choose("run it once now");
    screen.wait_in_dialog("it is suspended: this Job runs anyway");
    screen.wait("Job by-hand is still active");
    screen.proceed();
    screen.wait_tray("has finished");
    assert_eq!(session.get(&path).unwrap()["spec"]["suspend"], true);
}
