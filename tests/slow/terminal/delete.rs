//! The delete key on the lab.

use serde_json::json;

use super::Session;
use crate::common::{
    lines::flat,
    pty::{DELETE, ESC},
};

#[test]
fn the_key_reaches_the_fitting_confirmation() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    for (table, row, command) in [
        ("pods", "homer", "oc delete pod homer-"),
        ("pvc", "plex-config", "oc delete pvc plex-config"),
        ("deploy", "homer", "Argo CD will create it again"),
        ("apps", "homer", "oc delete applications.argoproj.io homer"),
    ] {
        screen.row(table, row);
        screen.send(DELETE);
        screen.wait_until(command, |text| {
            flat(text).contains(command) && text.contains("Proceed?")
        });
        screen.send(ESC);
        screen.wait("cancelled: nothing was changed");
    }
    screen.row("guests", "210 traefik");
    screen.send(DELETE);
    screen.wait("cannot be destroyed from here");
}

#[test]
fn read_only_mode_refuses_the_key() {
    let mut session = Session::with("", &["--read-only"]);
    session.screen.row("deploy", "homer");
    session.screen.send(DELETE);
    session
        .screen
        .wait("read-only: the program was started with --read-only");
}

#[test]
fn a_secret_is_deleted_from_the_menu_and_its_value_is_never_shown() {
    let mut session = Session::open("");
    let applied = json!({"kubectl.kubernetes.io/last-applied-configuration": "aHVudGVyMg=="});
    let secret = json!({"metadata": {"name": "doomed", "annotations": applied}, "data": {"password": "aHVudGVyMg=="}});
    let secrets = "/api/v1/namespaces/homer/secrets";
    session.create(secrets, secret);
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("secrets", "doomed");
    screen.send("x");
    screen.wait("delete  ✖");
    screen.send("j\r");
    screen.wait_in_dialog("no pod uses it");
    screen.proceed();
    screen.wait_tray("secret/homer/doomed no longer exists");
    screen.send("q");
    let everything = screen.end().1 + &session.journal();
    assert!(everything.contains("oc delete secret doomed -n homer"));
    assert!(!everything.contains("aHVudGVyMg") && !everything.contains("hunter2"));
    assert_eq!(session.get(&format!("{secrets}/doomed")), None);
}

#[test]
fn a_project_takes_its_pvcs_and_needs_the_override() {
    let mut session = Session::open("");
    session.create(
        "/api/v1/namespaces",
        json!({"metadata": {"name": "scratch"}}),
    );
    let pvcs = "/api/v1/namespaces/scratch/persistentvolumeclaims";
    let spec = json!({"volumeName": "by-hand", "resources": {"requests": {"storage": "1Gi"}}});
    session.create(pvcs, json!({"metadata": {"name": "notes"}, "spec": spec}));
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pvc", "scratch notes");
    screen.row("projects", "scratch");
    screen.send(DELETE);
    screen.show_details();
    screen.wait("no dry run available");
    screen.wait("lose the data of scratch");
    screen.proceed();
    screen.wait_tray("scratch no longer exists");
    session.until("the PVC is gone", &format!("{pvcs}/notes"), |pvc| {
        pvc.is_none()
    });
}
