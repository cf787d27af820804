//! A stop during a shutdown, and the errors and warnings of tasks.

use super::{
    states::{has_impact, lab_with, rollback, vm},
    *,
};

#[tokio::test]
async fn a_stop_overrules_a_shutdown_only_if_its_dialog_said_so() {
    let (_lab, settings, writer) = lab_with(&["guest/215/ignores-shutdown"]).await;
    let before = read_once(&settings).await;
    let plain = planned(&before, Operation::Guest(GuestOperation::Stop), vm(215)).unwrap();
    let (plain, _) = preflight(&writer, plain).await;
    assert_eq!(plain.commands, ["qm stop 215   # on wow-prox1"]);

    let shutdown = planned(&before, Operation::Guest(GuestOperation::Shutdown), vm(215)).unwrap();
    let stop_meanwhile = async {
        let is_shutting_down = |inventory: &Inventory| {
            let mut tasks = inventory.proxmox.values().flat_map(|state| &state.tasks);
            tasks.any(|task| &*task.kind == "qmshutdown")
        };
        let often = ProxmoxSettings {
            every: Duration::from_secs(1),
            ..settings.clone()
        };
        let during = read_until(&often, is_shutting_down).await;
        let outcome = confirm_and_execute(&writer, plain.clone()).await.describe();
        assert!(
            outcome.contains("nothing was done: a shutdown"),
            "{outcome}"
        );
        let (as_typed, _) = preflight(&writer, typed(&during, "qm stop 215")).await;
        assert!(has_impact(&as_typed, "you add --overrule-shutdown 1"));

        // The planner knows the task from the inventory, and the preflight from the host.
        let fresh = planned(&during, Operation::Guest(GuestOperation::Stop), vm(215)).unwrap();
        let (fresh, _) = preflight(&writer, fresh).await;
        let (stop, dry_run) = preflight(&writer, plain).await;
        assert_eq!(dry_run, DryRun::None);
        for plan in [&fresh, &stop] {
            let command = "qm stop 215 --overrule-shutdown 1   # on wow-prox1";
            assert_eq!(plan.commands, [command]);
            assert!(has_impact(plan, "the stop overrules") && !has_impact(plan, "fails"));
        }
        confirm_and_execute(&writer, stop).await
    };
    let (shutdown, stop) = tokio::join!(confirm_and_execute(&writer, shutdown), stop_meanwhile);
    assert_eq!(expect_done(stop), "215 nautobot is stopped");
    assert!(
        matches!(&shutdown, Outcome::Failed(err) if err.contains("was aborted")),
        "{shutdown:?}"
    );
}

#[tokio::test]
async fn a_task_ends_with_the_error_or_the_warning_in_its_log() {
    let (_lab, settings, writer) = lab_with(&[
        "guest/212/next-start-fails",
        "guest/220/next-start-fails",
        "guest/213/start-warns",
        "guest/215/start-warns",
    ])
    .await;
    let inventory = read_once(&settings).await;
    let start =
        |object| planned(&inventory, Operation::Guest(GuestOperation::Start), object).unwrap();
    let cases = [
        (
            rollback(&inventory, 212),
            [
                "failed: 212 vaultwarden: it was rolled back to pre-upgrade, but did not start",
                "lxc.hook.pre-start",
                "pct start 212 --debug",
            ],
        ),
        (
            start(vm(220)),
            ["failed: ", "kvm: ", "Cannot allocate memory"],
        ),
        (
            start(container(213)),
            [
                "done: ",
                "is running",
                "Warning: the bridge vmbr0 has no port",
            ],
        ),
        (
            rollback(&inventory, 215),
            [
                "done: ",
                "is running",
                "Warning: the bridge vmbr0 has no port",
            ],
        ),
    ];
    let writer = &writer;
    let runs = cases.map(|(plan, parts)| async move {
        let outcome = confirm_and_execute(writer, plan).await.describe();
        assert!(parts.iter().all(|part| outcome.contains(part)), "{outcome}");
    });
    futures::future::join_all(runs).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shutdown_of_a_container_names_the_stop_that_aborted_it() {
    let (_lab, settings, writer) = lab_with(&["guest/210/ignores-shutdown"]).await;
    let container = || redbutton::internal::domain::ObjectRef {
        kind: "lxc".into(),
        ..vm(210)
    };
    let shutdown = planned(
        &read_once(&settings).await,
        Operation::Guest(GuestOperation::Shutdown),
        container(),
    )
    .unwrap();
    let stop = async {
        let often = ProxmoxSettings {
            every: Duration::from_secs(1),
            ..settings.clone()
        };
        let during = read_until(&often, |inventory: &Inventory| {
            inventory
                .proxmox
                .values()
                .flat_map(|state| &state.tasks)
                .any(|task| task.kind == "vzshutdown" && task.ended.is_none())
        })
        .await;
        confirm_and_execute(
            &writer,
            planned(&during, Operation::Guest(GuestOperation::Stop), container()).unwrap(),
        )
        .await
    };
    let (shutdown, _) = tokio::join!(confirm_and_execute(&writer, shutdown), stop);
    assert!(
        shutdown.describe().contains("a stop aborted"),
        "{shutdown:?}"
    );
}
