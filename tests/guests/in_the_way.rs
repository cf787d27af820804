//! Runs every guest action against the conditions that can block it.

use super::*;

/// Every guest action. The snapshot actions take the snapshot's creation time in seconds.
const VERBS: [fn(i64) -> Verb; 7] = [
    |_| Verb::Start,
    |_| Verb::Shutdown,
    |_| Verb::Stop,
    |_| Verb::RestartMachine,
    Verb::Snapshot,
    Verb::RestoreSnapshot,
    Verb::DropSnapshot,
];

/// Returns a plan for a container that the action applies to.
fn plan_of(inventory: &Inventory, verb: fn(i64) -> Verb) -> Plan {
    let kept = &guest(inventory, 212).snapshots.as_ref().unwrap()[0];
    let verb = verb(kept.at.unwrap().as_second());
    let mut guests = inventory.proxmox.values().flat_map(|host| &host.guests);
    let stopped = guests.find(|one| &*one.status == "stopped" && one.kind.as_str() == "lxc");
    let id = stopped
        .filter(|_| verb == Verb::Start)
        .map_or(212, |one| one.id);
    planned(inventory, verb, container(id)).unwrap()
}

async fn fails(writer: &PveWriter, plan: &Plan, words: &str) {
    let outcome = carry_out(writer, plan.clone()).await;
    assert!(
        matches!(&outcome, Outcome::Failed(why) if why.contains(words)),
        "{:?}: {outcome:?}",
        plan.verb
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn each_action_meets_no_right_no_guest_no_daemon_another_configuration_and_a_lost_answer() {
    for verb in VERBS {
        let lab = lab().await;
        let console = settings(&lab, PveAccount::Console);
        let writer = PveWriter::connect(&console).unwrap();
        let inventory = first(&console).await;
        let (plan, said) = writer.preflight(plan_of(&inventory, verb)).await;
        assert_eq!(said, DryRun::None, "{:?}", plan.verb);

        let auditor = PveWriter::connect(&settings(&lab, PveAccount::Auditor)).unwrap();
        assert!(matches!(auditor.dry_run(&plan).await, DryRun::Refused(_)));
        fails(&auditor, &plan, "Permission check failed").await;

        let mut gone = plan.clone();
        gone.targets[0].uid.push('9');
        fails(&writer, &gone, "nothing was done").await;

        lab.break_pve("596", PATIENCE);
        fails(&writer, &plan, "nothing was done").await;
        lab.break_pve("596", Duration::ZERO);

        // Taking a snapshot changes the configuration, but not the state or the lock.
        let meanwhile = planned(
            &inventory,
            Verb::Snapshot(0),
            plan.targets[0].object.clone(),
        );
        done(carry_out(&writer, meanwhile.unwrap()).await);
        fails(&writer, &plan, "its configuration changed").await;

        let (plan, _) = writer.preflight(plan).await;
        lab.break_pve("lost", PATIENCE);
        let now = format!("; now {} is ", plan.targets[0].title);
        let outcome = carry_out(&writer, plan).await;
        assert!(
            matches!(&outcome, Outcome::Unknown(why) if why.contains(&now)),
            "{outcome:?}"
        );
        lab.stop();
    }
}
