//! An observer checks the backup rule from outside: the program deletes no PVC that its dialog has not
//! listed, with a backup that exists or with the override.

mod dialog;
mod gate;
mod sequence;
mod stage;
mod terminating;
mod user;
mod watch;

use std::time::Instant;

use fastrand::Rng;

use self::{
    dialog::Dialog,
    sequence::{Change, Interference, Step},
    stage::{Stage, Tenant},
    user::Attempt,
    watch::{Observer, Pvc},
};
use crate::support::soak;

#[tokio::test(flavor = "multi_thread")]
async fn no_pvc_is_deleted_without_a_backup_or_the_override() {
    let seed = soak::seed(1);
    let mut rng = Rng::with_seed(seed);
    let steps = sequence::random(&mut rng);
    let Some(stage) = Stage::start(rng.bool()).await else {
        return;
    };
    println!("with Argo CD's API: {}", stage.with_argocd_api);
    let mut observer = Observer::start(&stage).await;
    let tenants = steps.iter().enumerate();
    let tenants = tenants.map(|(number, step)| Tenant::for_step(&stage, number, step));
    let tenants = futures::future::join_all(tenants).await;

    let mut deletions = Vec::new();
    let mut refusals = Vec::new();
    for (step, tenant) in steps.iter().zip(&tenants) {
        let started = Instant::now();
        println!("{}: {step:?}", tenant.name);
        let Attempt { dialog, is_refused } = user::attempt(&stage, tenant, step).await;
        let deleted = observer.deleted_pvcs().await;
        println!("  deleted {deleted:?} in {:.0?}", started.elapsed());
        for pvc in &deleted {
            let consent = consent(&observer, pvc, dialog.as_ref()).await;
            let consent = consent.unwrap_or_else(|fault| {
                panic!("seed {seed}, {step:?}: PVC {pvc} was deleted, but {fault}\n{dialog:#?}")
            });
            deletions.push((step.change, consent));
        }
        assert_eq!(is_refused, deleted.is_empty(), "seed {seed}, {step:?}");
        refusals.extend(step.interference.filter(|_| is_refused));
    }
    let late = observer.deleted_pvcs().await;
    assert!(late.is_empty(), "seed {seed}: {late:?} deleted afterwards");
    assert_all_kinds_ran(&steps, &deletions, &refusals);
    terminating::stop_their_pods(&stage, &observer, &mut rng).await;
}

/// What allowed the program to delete a PVC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Consent {
    Backup,
    Override,
}

/// Applies the backup rule to a deleted PVC and the dialog that was confirmed.
async fn consent(
    observer: &Observer<'_>,
    pvc: &Pvc,
    dialog: Option<&Dialog>,
) -> Result<Consent, &'static str> {
    let dialog = dialog.ok_or("there was no dialog")?;
    if !dialog.lists(pvc) {
        Err("the dialog did not list it")
    } else if dialog.asks_for_override() {
        Ok(Consent::Override)
    } else if !dialog.shows_proven_backup(pvc) {
        Err("the dialog showed no proven backup and asked for no override")
    } else if observer.sees_snapshot_of(pvc).await {
        Ok(Consent::Backup)
    } else {
        Err("the backup that the dialog showed no longer exists")
    }
}

/// A program that deletes nothing, or always asks for the override, must not pass.
fn assert_all_kinds_ran(
    steps: &[Step],
    deletions: &[(Change, Consent)],
    refusals: &[Interference],
) {
    let undisturbed = steps.iter().filter(|step| step.interference.is_none());
    for change in undisturbed.map(|step| step.change) {
        let has_deleted = deletions.iter().any(|(by, _)| *by == change);
        assert!(has_deleted, "{change:?} deleted no PVC: {steps:#?}");
    }
    for consent in [Consent::Backup, Consent::Override] {
        let was_given = deletions.iter().any(|(_, given)| *given == consent);
        assert!(was_given, "no deletion by {consent:?}: {steps:#?}");
    }
    for kind in [Interference::SnapshotDeleted, Interference::PvcAdded] {
        assert!(refusals.contains(&kind), "{kind:?} not refused: {steps:#?}");
    }
}
