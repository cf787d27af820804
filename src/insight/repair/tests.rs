//! The first missing stage, for each state of Argo CD and of the pods.

use super::*;
use crate::{
    domain::{Deployed, Object, Operation, Phase, SyncResult, SyncStatus},
    inventory::{ObjectChange, Update},
};

const FIX: &str = "3f2c1abd90e1f4a6b8d0c2e4f6a8b0d2c4e6f8a0";
const BROKEN: &str = "9b8d0c2e4f6a8b0d2c4e6f8a03f2c1abd90e1f4a";

fn at(second: i64) -> Time {
    Time::from_second(1_700_000_000 + second).unwrap()
}

fn app(revision: &str, sync: SyncStatus, operation: Option<(&str, Phase, &str)>) -> App {
    let operation = operation.map(|(revision, phase, message)| Operation {
        phase,
        revision: revision.into(),
        message: message.into(),
        ..Operation::default()
    });
    App {
        revision: revision.into(),
        sync,
        operation,
        ..App::default()
    }
}

/// Returns the stage, whether it has failed, and the label of the step.
fn progress(app: App, second: i64) -> (RepairStage, bool, Option<&'static str>) {
    let fix = FixCommit {
        id: FIX.into(),
        at: at(0),
        app: app.reference(),
        is_pushed: true,
        contained_in: vec![FIX.into()],
        objects: Vec::new(),
    };
    let mut inventory = Inventory::default();
    inventory.apply(Update::Changes(vec![ObjectChange::Put(Object::App(
        app.into(),
    ))]));
    let RepairProgress { stage, hold_up, .. } = RepairProgress::of(fix, &inventory, at(second));
    (
        stage,
        hold_up.has_failed,
        hold_up.step.as_ref().map(RepairStep::label),
    )
}

#[test]
fn a_sync_counts_only_with_the_fix() {
    use SyncStatus::{OutOfSync, Synced};
    let waits = |step| (RepairStage::Sync, false, step);
    let works = (RepairStage::Works, false, None);
    let waiting = Some((
        BROKEN,
        Phase::Running,
        "waiting for healthy state of apps/Deployment/web",
    ));
    for (app, expected) in [
        (app(BROKEN, Synced, None), waits(Some("refresh the app"))),
        (app(FIX, OutOfSync, None), waits(Some("sync the app"))),
        (
            app(FIX, OutOfSync, Some((BROKEN, Phase::Failed, "denied"))),
            waits(Some("sync the app")),
        ),
        (
            app(FIX, OutOfSync, waiting),
            waits(Some("end the old sync")),
        ),
        (
            app(FIX, OutOfSync, Some((FIX, Phase::Running, ""))),
            waits(None),
        ),
        (
            app(FIX, OutOfSync, Some((FIX, Phase::Failed, "denied"))),
            (RepairStage::Sync, true, None),
        ),
        (
            app(FIX, Synced, Some((BROKEN, Phase::Failed, "denied"))),
            works,
        ),
        (app(&format!("1.2.3,{FIX}"), Synced, None), works),
    ] {
        assert_eq!(progress(app.clone(), 5), expected, "{app:?}");
    }
}

#[test]
fn a_synced_fix_fails_only_after_its_time_and_a_drift_does_not_undo_its_sync() {
    let mut drifted = app(FIX, SyncStatus::OutOfSync, None);
    drifted.history = vec![Deployed {
        revision: FIX.into(),
        at: Some(at(100)),
        ..Deployed::default()
    }];
    assert_eq!(
        progress(drifted.clone(), 200),
        (RepairStage::Works, false, None)
    );
    assert_eq!(progress(drifted, 300), (RepairStage::Works, true, None));
}

#[test]
fn an_immutable_object_that_was_not_read_is_not_offered_for_deletion() {
    let mut failed = app(FIX, SyncStatus::OutOfSync, Some((FIX, Phase::Failed, "")));
    failed.operation.as_mut().unwrap().results = vec![SyncResult {
        kind: "PersistentVolumeClaim".into(),
        name: "data".into(),
        status: "SyncFailed".into(),
        message: "spec is immutable after creation".into(),
        ..SyncResult::default()
    }];
    assert_eq!(progress(failed, 5), (RepairStage::Sync, true, None));
}
