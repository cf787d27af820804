//! Runs every guest action against the conditions that can block it.

use super::*;

/// Every guest action. The snapshot actions take the snapshot's creation time in seconds.
const VERBS: [fn(i64) -> Operation; 7] = [
    |_| Operation::Guest(GuestOperation::Start),
    |_| Operation::Guest(GuestOperation::Shutdown),
    |_| Operation::Guest(GuestOperation::Stop),
    |_| Operation::Guest(GuestOperation::Reboot),
    |at| Operation::Guest(GuestOperation::TakeSnapshot(at)),
    |at| Operation::Guest(GuestOperation::Rollback(at)),
    |at| Operation::Guest(GuestOperation::DeleteSnapshot(at)),
];

/// Returns a plan for a container that the action applies to.
fn plan_of(inventory: &Inventory, action: fn(i64) -> Operation) -> OperationPlan {
    let snapshot = &guest(inventory, 212).snapshots.as_ref().unwrap()[0];
    let action = action(snapshot.at.unwrap().as_second());
    let mut guests = inventory.proxmox.values().flat_map(|host| &host.guests);
    let stopped = guests.find(|guest| &*guest.status == "stopped" && guest.kind.as_str() == "lxc");
    let id = stopped
        .filter(|_| action == Operation::Guest(GuestOperation::Start))
        .map_or(212, |guest| guest.id);
    planned(inventory, action, container(id)).unwrap()
}

async fn assert_fails(writer: &PveWriter, plan: &OperationPlan, expected: &str) {
    let outcome = confirm_and_execute(writer, plan.clone()).await;
    assert!(
        matches!(&outcome, Outcome::Failed(err) if err.contains(expected)),
        "{:?}: {outcome:?}",
        plan.operation
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn each_action_handles_denial_missing_guest_outage_changed_config_and_lost_response() {
    for action in VERBS {
        let lab = lab().await;
        let console = settings(&lab, PveAccount::Console);
        let writer = PveWriter::connect(&console).unwrap();
        let inventory = read_once(&console).await;
        let (plan, dry_run) = preflight(&writer, plan_of(&inventory, action)).await;
        assert_eq!(dry_run, DryRun::None, "{:?}", plan.operation);

        let auditor = PveWriter::connect(&settings(&lab, PveAccount::Auditor)).unwrap();
        assert!(matches!(
            dry_run_of(&auditor, &plan).await,
            DryRun::Refused(_)
        ));
        assert_fails(&auditor, &plan, "Permission check failed").await;

        let mut missing_guest = plan.clone();
        missing_guest.targets[0].uid.push('9');
        assert_fails(&writer, &missing_guest, "nothing was done").await;

        lab.break_pve("596", TIMEOUT);
        assert_fails(&writer, &plan, "nothing was done").await;
        lab.break_pve("596", Duration::ZERO);

        // Taking a snapshot changes the configuration, but not the state or the lock.
        let meanwhile = planned(
            &inventory,
            Operation::Guest(GuestOperation::TakeSnapshot(0)),
            plan.targets[0].object.clone(),
        );
        expect_done(confirm_and_execute(&writer, meanwhile.unwrap()).await);
        assert_fails(&writer, &plan, "its configuration changed").await;

        let (plan, _) = preflight(&writer, plan).await;
        lab.break_pve("lost", TIMEOUT);
        let current_state = format!(". Now {} is ", plan.targets[0].title);
        let outcome = confirm_and_execute(&writer, plan).await;
        assert!(
            matches!(&outcome, Outcome::Unknown(message) if message.contains(&current_state)),
            "{outcome:?}"
        );
        lab.stop();
    }
}
