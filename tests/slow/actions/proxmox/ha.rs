//! Guests that the HA manager controls.

use redbutton::internal::{
    domain::LogBook,
    insight::{diagnosis::DiagnosisInput, incidents::survey},
};

use super::{
    states::{has_impact, lab_with, symptom_lines, vm},
    *,
};
use crate::common::runbooks::runbooks;

#[tokio::test]
async fn the_ha_state_decides_whether_a_guest_is_a_symptom() {
    let (lab, settings, _) = lab_with(&[]).await;
    // 213 and 220 are stopped, 215 runs, and only 220 does not start at boot
    for (id, state, reason) in [
        (213, "stopped", None),
        (213, "disabled", None),
        (213, "migrate", None),
        (213, "ignored", Some("set to start at boot")),
        (213, "freeze", Some("set to start at boot")),
        (220, "started", Some("kept running by HA")),
        (220, "recovery", Some("kept running by HA")),
        (220, "ignored", None),
        (220, "error", Some("HA has given up")),
        (215, "started", None),
        (215, "error", Some("HA has given up")),
    ] {
        assert!(lab.inject_pve_fault(&format!("guest/{id}/ha-{state}")));
        let found = symptom_lines(&read_once(&settings).await);
        let line = found
            .iter()
            .find(|line| line.starts_with(&format!("{id}:")) && !line.contains("backup failed"));
        match reason {
            Some(reason) => assert!(
                line.is_some_and(|line| line.contains(reason)),
                "{id} {state}: {found:?}"
            ),
            None => assert_eq!(line, None, "{id} {state}"),
        }
    }
}

#[tokio::test]
async fn an_ha_error_is_an_incident_and_must_be_cleared_before_a_start() {
    let (_lab, settings, _) = lab_with(&["guest/220/ha-error"]).await;
    let inventory = read_once(&settings).await;
    let scan = survey(&DiagnosisInput {
        inventory: &inventory,
        logs: &LogBook::new(),
        runbooks: runbooks(),
        profile: &Profile::default(),
        now: Time::now(),
    });
    let mut incidents = scan.incidents.iter();
    let incident = incidents.find(|incident| incident.root == vm(220)).unwrap();
    assert_eq!(incident.title, "HA has given up on rhel9-test (VM 220)");
    let causes = format!("{:?}", scan.diagnoses[&vm(220)].causes);
    assert!(
        causes.contains("ha-manager set vm:220 --state disabled"),
        "{causes}"
    );
    let refusal =
        planned(&inventory, Operation::Guest(GuestOperation::Start), vm(220)).unwrap_err();
    assert!(
        refusal.to_string().contains("its HA state is error"),
        "{refusal}"
    );
}

#[tokio::test]
async fn a_shutdown_warns_of_the_power_cut_and_leaves_no_symptom() {
    let (_lab, settings, writer) =
        lab_with(&["guest/215/ha-started", "guest/221/ha-ignored"]).await;
    let inventory = read_once(&settings).await;
    let ignored = planned(
        &inventory,
        Operation::Guest(GuestOperation::Shutdown),
        vm(221),
    )
    .unwrap();
    assert!(has_impact(&ignored, "starts again when its host boots"));
    assert!(!has_impact(&ignored, "HA "));

    let shutdown = planned(
        &inventory,
        Operation::Guest(GuestOperation::Shutdown),
        vm(215),
    )
    .unwrap();
    assert!(has_impact(
        &shutdown,
        "HA cuts its power if it has not shut down after 60 s"
    ));
    assert!(has_impact(&shutdown, "HA keeps it stopped"));
    assert!(!has_impact(&shutdown, "starts again when its host boots"));
    assert_eq!(
        expect_done(confirm_and_execute(&writer, shutdown).await),
        "215 nautobot is stopped"
    );
    let stopped = read_until(&settings, |inventory| {
        !inventory.proxmox.is_empty() && &*guest(inventory, 215).status == "stopped"
    })
    .await;
    assert_eq!(&*guest(&stopped, 215).ha, "stopped");
    let found = symptom_lines(&stopped);
    assert!(
        !found.iter().any(|line| line.starts_with("215:")),
        "{found:?}"
    );
}
