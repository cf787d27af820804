//! Generated sequences of good, broken, half repaired and repaired pushes.

use std::collections::BTreeMap;

use fastrand::Rng;
use futures::{StreamExt, stream};
use serde_json::Value;

use super::{
    model::{Change, LAYOUTS, Layout, Model, TAG},
    site::{Site, awaits_confirmation, has_condition, stopped_for},
};
use crate::{real::argocd::server::ArgoCd, support::soak};

/// The number of repositories that are pushed to at once.
const CONCURRENT_SITES: usize = 4;

/// What Argo CD made of one push.
struct Outcome {
    /// Whether everything was Synced before it, so that the checkout showed what ran.
    was_synced: bool,
    is_synced: bool,
    has_failed: bool,
    waits: bool,
    lost: Vec<String>,
    /// The PVCs that still have `Force` and `Replace` in the cluster, so that the next sync deletes them.
    awaiting_replacement: Vec<String>,
    /// The PVCs that still exist, although no Application has a manifest for them any more.
    out_of_git: Vec<String>,
    /// An Application that is deleted and one that is new race for their objects.
    has_race: bool,
}

fn all_synced(apps: &[Value]) -> bool {
    apps.iter()
        .all(|app| app["status"]["sync"]["status"] == "Synced")
}

fn has_failed(app: &Value) -> bool {
    has_condition(app, "ComparisonError")
        || app["status"]["sync"]["status"] != "Synced"
            && matches!(
                app["status"]["operationState"]["phase"].as_str(),
                Some("Failed" | "Error")
            )
}

fn is_replaced_by_sync(pvc: &Value) -> bool {
    pvc["metadata"]["annotations"]["argocd.argoproj.io/sync-options"] == "Force=true,Replace=true"
}

/// Whether an Application has a manifest for a PVC.
fn deploys(app: &Value, pvc: &Value) -> bool {
    let mut resources = app["status"]["resources"].as_array().into_iter().flatten();
    resources.any(|resource| {
        resource["kind"] == "PersistentVolumeClaim"
            && ["namespace", "name"]
                .iter()
                .all(|field| resource[field] == pvc["metadata"][field])
            && resource["requiresPruning"] != true
    })
}

/// Returns what a report has got wrong.
fn mistakes(report: &Value, outcome: &Outcome, has_login: bool) -> Vec<String> {
    let mut mistakes = Vec::new();
    let stopped = stopped_for(report);
    let gaps = report["not_checked"].to_string();
    let shows_what_runs = has_login || outcome.was_synced;
    for pvc in &outcome.lost {
        let is_announced = stopped.contains(pvc) || gaps.contains(&format!("PVC {pvc}"));
        if !is_announced && (shows_what_runs || !gaps.contains("login")) {
            mistakes.push(format!("PVC {pvc} was deleted unannounced"));
        }
    }
    // A sync that fails or waits deletes it later.
    let is_put_off = outcome.has_failed || outcome.waits || outcome.has_race;
    for pvc in stopped.iter().filter(|pvc| !outcome.lost.contains(pvc)) {
        // Only a login shows whether a push starts a sync. Removing a field from a replaced object does not.
        let awaits_sync = !has_login && outcome.awaiting_replacement.contains(pvc);
        // Without a login, a removed manifest is a deletion whatever its Application does.
        let is_removed = !has_login && outcome.out_of_git.contains(pvc);
        if shows_what_runs && !is_put_off && !awaits_sync && !is_removed {
            mistakes.push(format!("PVC {pvc} was not deleted"));
        }
    }
    let mut findings = report["findings"].as_array().unwrap().iter();
    if findings.any(|finding| finding["severity"] == "critical" && finding["loses_data"] == false)
        && !(outcome.has_failed || outcome.waits)
    {
        mistakes.push("the sync did not fail".into());
    }
    if report["green"] == true && !(has_login && outcome.is_synced) {
        mistakes.push("it was green, and did not end Synced".into());
    }
    mistakes
}

/// The number of pushes by their results, and the mistakes.
#[derive(Default)]
struct Tally {
    counts: BTreeMap<&'static str, usize>,
    mistakes: Vec<String>,
}

async fn play(argo: &ArgoCd, index: usize, layout: Layout, seed: u64, pushes: usize) -> Tally {
    let mut rng = Rng::with_seed(seed);
    let site = Site::new(argo, &format!("s{index}"));
    let mut model = Model::new(layout);
    let mut files = model.files(&site);
    site.commit(&files);
    site.git(&["tag", TAG]);
    site.deploy().await;
    let mut tally = Tally::default();
    let mut history = Vec::new();
    for _ in 0..pushes {
        let mut changes = Vec::new();
        while model.files(&site) == files || changes.len() < 2 && rng.usize(..4) == 0 {
            changes.push(model.change(&mut rng));
        }
        files = model.files(&site);
        site.commit(&files);
        let was_synced = all_synced(&site.applications().await);
        let before = site.pvcs().await;
        let reports = [
            (site.check("admin").await, true),
            (site.check("bad").await, false),
        ];
        site.push().await;
        let after = site.pvcs().await;
        let apps = site.applications().await;
        let is_lost = |(key, pvc): &(&String, &Value)| {
            after
                .get(*key)
                .is_none_or(|now| now["metadata"]["uid"] != pvc["metadata"]["uid"])
        };
        let outcome = Outcome {
            was_synced,
            is_synced: all_synced(&apps),
            has_failed: apps.iter().any(has_failed),
            waits: apps.iter().any(awaits_confirmation),
            lost: before
                .iter()
                .filter(is_lost)
                .map(|(key, _)| key.clone())
                .collect(),
            awaiting_replacement: after
                .iter()
                .filter(|(_, pvc)| is_replaced_by_sync(pvc))
                .map(|(key, _)| key.clone())
                .collect(),
            out_of_git: after
                .iter()
                .filter(|(_, pvc)| !apps.iter().any(|app| deploys(app, pvc)))
                .map(|(key, _)| key.clone())
                .collect(),
            has_race: changes.contains(&Change::Rename)
                || changes.contains(&Change::TogglePruning)
                || changes.contains(&Change::SetOption) && changes.len() > 1,
        };
        history.push(changes);
        for (report, has_login) in &reports {
            for mistake in mistakes(report, &outcome, *has_login) {
                let states: Vec<_> = apps
                    .iter()
                    .map(|app| {
                        [
                            &app["status"]["sync"]["status"],
                            &app["status"]["operationState"]["message"],
                            &app["status"]["resources"],
                        ]
                        .map(Value::to_string)
                    })
                    .collect();
                let text = format!(
                    "{}, login {has_login}: {mistake}\n  {history:?}\n  {model:?}\n  {report}\n  {states:?}",
                    site.name
                );
                println!("{text}");
                tally.mistakes.push(text);
            }
        }
        let seen = [
            ("pushes", true),
            ("green", reports[0].0["green"] == true),
            ("lost a PVC", !outcome.lost.is_empty()),
            ("failed", outcome.has_failed),
            ("on top of a fault or a leftover", !was_synced),
        ];
        for (result, is_seen) in seen {
            *tally.counts.entry(result).or_default() += usize::from(is_seen);
        }
        site.confirm().await;
    }
    tally
}

#[tokio::test(flavor = "multi_thread")]
async fn argo_cd_agrees_with_the_check_on_sequences_of_pushes() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let argo = argo.with_application_sets().await;
    let mut rng = Rng::with_seed(soak::seed(84));
    let layouts = LAYOUTS.into_iter().cycle().take(soak::size(2, 20));
    let plays = layouts
        .enumerate()
        .map(|(index, layout)| play(&argo, index, layout, rng.u64(..), soak::size(5, 10)));
    let tallies: Vec<Tally> = stream::iter(plays)
        .buffer_unordered(CONCURRENT_SITES)
        .collect()
        .await;
    let mut counts = BTreeMap::<&str, usize>::new();
    for (result, count) in tallies.iter().flat_map(|tally| &tally.counts) {
        *counts.entry(result).or_default() += count;
    }
    println!("{counts:?}");
    let mistakes: Vec<&String> = tallies.iter().flat_map(|tally| &tally.mistakes).collect();
    assert!(
        mistakes.is_empty(),
        "{} mistakes, which are printed above",
        mistakes.len()
    );
    assert!(
        counts.values().all(|count| *count > 0),
        "the pushes lack a kind: {counts:?}"
    );
}
