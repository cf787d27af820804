//! Abnormal VM states, backups that do not count, old backup failures and rollback privileges.

use redbutton::internal::{gate::DataAtRisk, insight::symptoms::symptoms};

use super::*;

pub fn vm(id: u32) -> ObjectRef {
    ObjectRef::new("qemu", "prox", &id.to_string())
}

/// The symptoms, each as `NAME: WHAT: WHY`.
pub fn symptom_lines(inventory: &Inventory) -> Vec<String> {
    let found = symptoms(inventory, &Profile::default(), Time::now());
    let lines = found.iter();
    lines
        .map(|symptom| {
            format!(
                "{}: {}: {}",
                symptom.object.key.name, symptom.what, symptom.why
            )
        })
        .collect()
}

pub fn has_impact(plan: &OperationPlan, text: &str) -> bool {
    plan.impact.iter().any(|line| line.text.contains(text))
}

pub async fn lab_with(faults: &[&str]) -> (lab::Running, ProxmoxSettings, PveWriter) {
    let lab = lab().await;
    for fault in faults {
        assert!(lab.inject_pve_fault(fault), "{fault}");
    }
    let settings = settings(&lab, PveAccount::Console);
    let writer = PveWriter::connect(&settings).unwrap();
    (lab, settings, writer)
}

pub fn rollback(inventory: &Inventory, id: u32) -> OperationPlan {
    let guest = guest(inventory, id);
    let taken = guest.snapshots.as_ref().unwrap()[0].at.unwrap();
    let object = ObjectRef::new(guest.kind.as_str(), "prox", &id.to_string());
    planned(
        inventory,
        Operation::Guest(GuestOperation::Rollback(taken.as_second())),
        object,
    )
    .unwrap()
}

#[tokio::test]
async fn a_vm_in_any_abnormal_state_is_a_symptom_and_can_be_stopped() {
    let (lab, settings, writer) = lab_with(&[]).await;
    for state in [
        "paused",
        "suspended",
        "prelaunch",
        "shutdown",
        "watchdog",
        "internal-error",
        "guest-panicked",
        "io-error",
    ] {
        assert!(lab.inject_pve_fault(&format!("guest/215/{state}")));
        let inventory = read_once(&settings).await;
        let symptom = format!("215: nautobot {state}");
        let found = symptom_lines(&inventory);
        assert!(
            found.iter().any(|line| line.starts_with(&symptom)),
            "{found:?}"
        );
        assert!(
            planned(
                &inventory,
                Operation::Guest(GuestOperation::Shutdown),
                vm(215)
            )
            .is_err(),
            "{state}"
        );
        let stop = planned(&inventory, Operation::Guest(GuestOperation::Stop), vm(215)).unwrap();
        assert_eq!(dry_run_of(&writer, &stop).await, DryRun::None, "{state}");
    }
    let stop = planned(
        &read_once(&settings).await,
        Operation::Guest(GuestOperation::Stop),
        vm(215),
    )
    .unwrap();
    assert_eq!(
        expect_done(confirm_and_execute(&writer, stop).await),
        "215 nautobot is stopped"
    );
}

#[tokio::test]
async fn a_frozen_vm_that_was_resumed_since_the_dialog_is_not_stopped() {
    let (_lab, settings, writer) = lab_with(&["guest/215/io-error"]).await;
    let frozen = read_once(&settings).await;
    let stop = planned(&frozen, Operation::Guest(GuestOperation::Stop), vm(215)).unwrap();
    let resume = planned(&frozen, Operation::Guest(GuestOperation::Resume), vm(215)).unwrap();
    assert_eq!(resume.commands, ["qm resume 215   # on wow-prox1"]);
    assert_eq!(
        expect_done(confirm_and_execute(&writer, resume).await),
        "215 nautobot is running"
    );
    let outcome = confirm_and_execute(&writer, stop).await.describe();
    let refusal = "nothing was done: its state changed: it was io-error, now it is running";
    assert!(outcome.contains(refusal), "{outcome}");
}

#[tokio::test]
async fn a_hibernated_vm_can_only_be_started() {
    let (_lab, settings, writer) = lab_with(&["guest/215/hibernated"]).await;
    let inventory = read_once(&settings).await;
    let refusal = planned(
        &inventory,
        Operation::Guest(GuestOperation::TakeSnapshot(0)),
        vm(215),
    )
    .unwrap_err();
    assert!(
        refusal.to_string().ends_with("while it is hibernated"),
        "{refusal}"
    );
    let start = planned(&inventory, Operation::Guest(GuestOperation::Start), vm(215)).unwrap();
    assert_eq!(dry_run_of(&writer, &start).await, DryRun::None);
    assert_eq!(
        expect_done(confirm_and_execute(&writer, start).await),
        "215 nautobot is running"
    );
}

#[tokio::test]
async fn a_failed_backup_outlasts_newer_tasks_and_backups_of_other_guests() {
    for newer in ["tasks/vncproxy/30", "tasks/vzdump/80"] {
        let (_lab, settings, _) = lab_with(&[newer]).await;
        let found = symptom_lines(&read_once(&settings).await);
        let failure = "the last backup failed: mount error";
        assert!(
            found
                .iter()
                .any(|line| line.starts_with("213: ") && line.contains(failure)),
            "{newer}: {found:?}"
        );
    }
}

#[tokio::test]
async fn a_rollback_needs_power_management_only_if_it_starts_the_guest() {
    let (lab, settings, writer) = lab_with(&["revoke/VM.PowerMgmt"]).await;
    let refused = |id| DryRun::Refused(format!("the token lacks VM.PowerMgmt on /vms/{id}"));
    let inventory = read_once(&settings).await;
    for running in [212, 215] {
        assert_eq!(
            dry_run_of(&writer, &rollback(&inventory, running)).await,
            refused(running)
        );
    }
    let stopped = rollback(&inventory, 220);
    assert_eq!(dry_run_of(&writer, &stopped).await, DryRun::None);
    assert!(expect_done(confirm_and_execute(&writer, stopped).await).ends_with("is stopped"));

    assert!(lab.inject_pve_fault("guest/220/snapshot-with-memory"));
    let with_memory = rollback(&read_once(&settings).await, 220);
    assert!(has_impact(
        &with_memory,
        "started from the snapshot's memory"
    ));
    assert_eq!(dry_run_of(&writer, &with_memory).await, refused(220));
}

#[tokio::test]
async fn a_rollback_without_a_usable_backup_needs_the_typed_override() {
    let (lab, settings, _) = lab_with(&[
        "guest/210/backup-corrupt",
        "guest/211/backup-unfinished",
        "guest/212/backup-of-other-type",
    ])
    .await;
    let inventory = read_once(&settings).await;
    for (id, reason) in [
        (210, "failed verification"),
        (211, "is unfinished"),
        (212, "is of a VM with the same ID"),
        (214, "it has no backup"),
    ] {
        let plan = rollback(&inventory, id);
        assert!(has_impact(&plan, reason), "{:?}", plan.impact);
        assert_eq!(
            plan.needs().typed,
            format!("lose the data of {}", guest(&inventory, id).name)
        );
    }
    assert_eq!(rollback(&inventory, 215).unsaved, DataAtRisk::Nothing);
    // An auditor cannot see backups.
    let unknown = read_once(&super::settings(&lab, PveAccount::Auditor)).await;
    assert_eq!(rollback(&unknown, 215).unsaved, DataAtRisk::Lost);
}

#[tokio::test]
async fn a_disk_error_that_outlasts_an_unpause_is_a_failure() {
    let faults = ["guest/215/io-error", "guest/215/fills-storage"];
    let (_lab, settings, writer) = lab_with(&faults).await;
    let inventory = read_once(&settings).await;
    let unpause = planned(
        &inventory,
        Operation::Guest(GuestOperation::Resume),
        vm(215),
    );
    let outcome = confirm_and_execute(&writer, unpause.unwrap())
        .await
        .describe();
    assert!(
        outcome.starts_with("failed") && outcome.contains("paused 215 nautobot again"),
        "{outcome}"
    );
}
