//! Pending upgrades in the overview, and the approval of an InstallPlan.

use std::process::Command;

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::pty::binary,
    support::olm::{OLM, install_plan, subscription},
};

const SHIFT_TAB: &str = "\u{1b}[Z";
const VERSION: &str = "/apis/config.openshift.io/v1/clusterversions/version";

/// Returns the incidents of `redbutton report`.
fn report(session: &Session) -> String {
    let output = Command::new(binary())
        .args(["report", "-o", "json"])
        .env_clear()
        .env("KUBECONFIG", session.file_path("kubeconfig"))
        .env("HOME", session.state.path())
        .output();
    let report: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
    report["troubles"].to_string()
}

#[test]
fn a_pending_upgrade_is_shown_and_approved_from_the_overview() {
    let mut session = Session::open("");
    session.screen.resize(50, 200);
    session.screen.break_glass("a test");
    assert!(!session.screen.text().contains(" ↑ "));
    let updates = json!([{"version": "4.20.10"}, {"version": "4.20.8"}]);
    session.patch(VERSION, &json!({"status": {"availableUpdates": updates}}));
    for name in ["lvms", "old"] {
        session.create(&format!("{OLM}/installplans"), install_plan(name));
    }
    session.create(&format!("{OLM}/subscriptions"), subscription("lvms"));
    let screen = &mut session.screen;
    screen.wait_tray("↑ OpenShift 4.20.6 → 4.20.10 available");
    screen.wait_tray("↑ lvms-operator v1.0.0 → v1.1.0 needs approval");
    assert!(!screen.text().contains("old-operator"));
    let report = report(&session);
    assert!(report.contains("nautobot-worker"), "{report}");
    assert!(
        !report.contains("lvms-operator") && !report.contains("InstallPlan"),
        "{report}"
    );

    let screen = &mut session.screen;
    screen.send(&format!("{SHIFT_TAB}G"));
    screen.choose("approve the InstallPlan");
    screen.wait("installs CSV lvms-operator.v1.1.0, which replaces lvms-operator.v1.0.0");
    screen.wait("installs CSV helper.v0.3.0");
    screen.proceed();
    screen.wait_tray("InstallPlan lvms is Complete");
    screen.wait_absent("↑ lvms-operator");

    let failed = json!({"type": "RetrievedUpdates", "status": "False", "reason": "RemoteFailed"});
    let status = json!({"availableUpdates": null, "conditions": [failed]});
    session.patch(VERSION, &json!({ "status": status }));
    let screen = &mut session.screen;
    screen.wait("○ cluster upgrades not checked");

    for (name, text) in [
        ("old", "No Subscription refers to old"),
        ("lvms", "it is already approved"),
    ] {
        screen.row("installplans", name);
        screen.choose("approve the InstallPlan");
        screen.close(text);
    }
    let old = session.get(&format!("{OLM}/installplans/old")).unwrap();
    assert_eq!(old["spec"]["approved"], false);
}
