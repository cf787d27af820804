//! Snapshots of the same second, and the snapshot actions that a storage cannot perform.

use redbutton::internal::gate::DataAtRisk;

use super::{
    states::{has_impact, lab_with, vm},
    *,
};

fn snapshot_names(inventory: &Inventory, id: u32) -> Vec<String> {
    let snapshots = guest(inventory, id).snapshots.iter().flatten();
    snapshots.map(|it| it.name.to_string()).collect()
}

fn snapshot_time(inventory: &Inventory, id: u32, name: &str) -> i64 {
    let mut snapshots = guest(inventory, id).snapshots.iter().flatten();
    let snapshot = snapshots.find(|it| &*it.name == name).unwrap();
    snapshot.at.unwrap().as_second()
}

fn refusal(dry_run: DryRun) -> String {
    match dry_run {
        DryRun::Refused(reason) => reason,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn of_two_snapshots_of_one_second_only_the_named_one_is_deleted() {
    let (_lab, settings, writer) = lab_with(&["guest/215/twin-snapshots"]).await;
    let before = read_once(&settings).await;
    let by_time = Operation::Guest(GuestOperation::DeleteSnapshot(snapshot_time(
        &before, 215, "alpha",
    )));
    let ambiguous = planned(&before, by_time, vm(215)).unwrap_err().to_string();
    assert!(
        ambiguous.contains("alpha and beta have that time"),
        "{ambiguous}"
    );

    let alpha = typed(&before, "qm delsnapshot 215 alpha");
    let beta = typed(&before, "qm delsnapshot 215 --force beta");
    assert!(
        has_impact(&beta, "rolled back to beta"),
        "{:?}",
        beta.impact
    );
    assert_eq!(alpha.operation, beta.operation);
    assert!(has_impact(&alpha, "rolled back to alpha") && !has_impact(&alpha, "beta"));

    let message = expect_done(confirm_and_execute(&writer, beta.clone()).await);
    assert_eq!(message, "snapshot beta of 215 nautobot was deleted");
    let after = read_once(&settings).await;
    assert_eq!(snapshot_names(&after, 215), ["alpha", "pre-upgrade"]);
    // The snapshot that is left does not stand in for the deleted one.
    assert!(refusal(dry_run_of(&writer, &beta).await).contains("no longer exists"));
    assert_eq!(dry_run_of(&writer, &alpha).await, DryRun::None);
}

#[tokio::test]
async fn what_the_storage_cannot_do_is_refused_before_the_confirmation() {
    let (_lab, settings, writer) = lab_with(&[
        "guest/210/on-directory",
        "guest/211/bind-mount",
        "guest/219/twin-snapshots",
        "guest/215/twin-snapshots",
        "guest/212/twin-snapshots",
        "guest/212/volume-included",
        "guest/217/twin-snapshots",
        "guest/217/volume-new",
    ])
    .await;
    let inventory = read_once(&settings).await;
    for (id, is_possible) in [(210, false), (211, false), (219, true)] {
        let take = planned(
            &inventory,
            Operation::Guest(GuestOperation::TakeSnapshot(0)),
            container(id),
        )
        .unwrap();
        match dry_run_of(&writer, &take).await {
            DryRun::None => assert!(is_possible, "{id}"),
            other => assert!(!is_possible && refusal(other).contains("without snapshots")),
        }
    }

    // 219 is on ZFS.
    let oldest = Operation::Guest(GuestOperation::Rollback(snapshot_time(
        &inventory,
        219,
        "pre-upgrade",
    )));
    let reason = planned(&inventory, oldest, container(219)).unwrap_err();
    let reason = reason.to_string();
    assert!(
        reason.contains("2 newer snapshots (alpha, beta)"),
        "{reason}"
    );
    for (line, obstacle) in [
        ("pct rollback 219 alpha", Some("1 newer snapshot (beta)")),
        ("pct rollback 219 beta", None),
        ("qm rollback 215 pre-upgrade", None),
        ("pct rollback 212 pre-upgrade", Some("mp0 is on ZFS")),
        // Its volume on ZFS is newer than its snapshots.
        ("pct rollback 217 pre-upgrade", None),
    ] {
        let (_, dry_run) = preflight(&writer, typed(&inventory, line)).await;
        match obstacle {
            Some(text) => assert!(refusal(dry_run).contains(text), "{line}"),
            None => assert_eq!(dry_run, DryRun::None, "{line}"),
        }
    }
}

#[tokio::test]
async fn a_volume_chain_rolls_back_only_to_the_newest_snapshot() {
    let faults = [
        "guest/215/twin-snapshots",
        "storage/truenas-nfs/volume-chain",
    ];
    let (_lab, settings, writer) = lab_with(&faults).await;
    let inventory = read_once(&settings).await;
    let (_, dry_run) = preflight(&writer, typed(&inventory, "qm rollback 215 pre-upgrade")).await;
    let reason = refusal(dry_run);
    assert!(
        reason.contains("scsi0 is on a storage with snapshot-as-volume-chain"),
        "{reason}"
    );
    let (_, dry_run) = preflight(&writer, typed(&inventory, "qm rollback 215 beta")).await;
    assert_eq!(dry_run, DryRun::None);
}

#[tokio::test]
async fn the_backup_of_an_earlier_guest_with_the_same_id_is_no_proof() {
    let (_lab, settings, writer) = lab_with(&[
        "guest/210/snapshot-after-backup",
        "guest/211/recreated",
        "guest/215/recreated",
        "guest/212/snapshot-after-backup",
        "guest/212/just-created",
    ])
    .await;
    let inventory = read_once(&settings).await;
    let own = typed(&inventory, "pct rollback 210 fresh");
    assert_eq!(own.unsaved, DataAtRisk::Lost, "it is not compared yet");
    let (own, _) = preflight(&writer, own).await;
    assert_eq!(own.unsaved, DataAtRisk::Nothing, "{:?}", own.impact);
    for (line, reason) in [
        ("pct rollback 211 fresh", "it has other MAC addresses"),
        ("qm rollback 215 fresh", "it has other MAC addresses"),
        // A playbook may give a new container the same address.
        (
            "pct rollback 212 fresh",
            "is of an earlier container with the same ID",
        ),
    ] {
        let (plan, _) = preflight(&writer, typed(&inventory, line)).await;
        assert_eq!(plan.unsaved, DataAtRisk::Lost, "{line}");
        assert!(has_impact(&plan, reason), "{line}: {:?}", plan.impact);
    }
}
