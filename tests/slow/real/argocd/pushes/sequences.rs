//! Generated sequences of good, broken, half repaired and repaired pushes.

use std::collections::BTreeMap;

use fastrand::Rng;
use futures::{StreamExt, future::join_all, stream};
use serde_json::Value;

use super::{
    live_fields::not_applied,
    model::{Change, LAYOUTS, Layout, Model, TAG},
    site::{Site, awaits_confirmation, has_condition, is_deleting, stopped_for},
};
use crate::{
    real::argocd::{server::ArgoCd, setup::Setup},
    support::soak,
};

/// The number of installations that run at once.
const CONCURRENT_INSTALLATIONS: usize = 2;

type Pvcs = BTreeMap<String, Value>;

/// What Argo CD made of one push.
struct Outcome {
    /// Whether everything was Synced before it, so that the checkout showed what ran.
    was_synced: bool,
    is_synced: bool,
    has_failed: bool,
    waits: bool,
    lost: Vec<String>,
    /// The PVCs that the push left alone, and one more sync of the same commit deleted.
    lost_at_next_sync: Vec<String>,
    /// The changed fields that did not reach the cluster.
    not_applied: Vec<String>,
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

/// Returns the PVCs in an Application's status by `namespace/name`, each with whether it is to be pruned.
fn pvcs_of(app: &Value) -> impl Iterator<Item = (String, bool)> {
    let resources = app["status"]["resources"].as_array().into_iter().flatten();
    resources
        .filter(|resource| resource["kind"] == "PersistentVolumeClaim")
        .map(|resource| {
            let key = ["namespace", "name"].map(|field| resource[field].as_str().unwrap());
            (key.join("/"), resource["requiresPruning"] == true)
        })
}

/// Returns the PVCs that are gone or were replaced.
fn lost(before: &Pvcs, after: &Pvcs) -> Vec<String> {
    let uid = |pvcs: &Pvcs, key| pvcs.get(key).map(|pvc| pvc["metadata"]["uid"].clone());
    let keys = before.keys();
    keys.filter(|key| uid(before, *key) != uid(after, *key))
        .cloned()
        .collect()
}

/// Syncs each Application that has such a PVC, unless it cannot sync.
async fn sync_again(site: &Site<'_>, is_wanted: impl Fn(&str, bool) -> bool) {
    for app in site.applications().await {
        let has_one = pvcs_of(&app).any(|(key, is_extra)| is_wanted(&key, is_extra));
        if has_one && !has_failed(&app) && !awaits_confirmation(&app) && !is_deleting(&app) {
            site.sync(&app).await;
        }
    }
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
        // Only a login shows whether a push starts a sync.
        let awaits_sync = !has_login && outcome.lost_at_next_sync.contains(pvc);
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
    if report["green"] == true && !outcome.not_applied.is_empty() {
        mistakes.push(format!("it was green, but {:?}", outcome.not_applied));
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
    let site = Site::new(argo, &format!("s{index}")).with_account();
    let mut model = Model::new(layout).with_database();
    let mut files = model.files(&site);
    site.commit(&files);
    site.git(&["tag", TAG]);
    if let Some(namespace) = model.labelled_namespace(&site) {
        site.manage(&namespace).await;
    }
    site.deploy().await;
    let mut tally = Tally::default();
    let mut history = Vec::new();
    for _ in 0..pushes {
        site.fill_databases().await;
        let manifests = model.manifests(&site);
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
        if let Some(namespace) = model.labelled_namespace(&site) {
            site.manage(&namespace).await;
        }
        site.push().await;
        // Self-healing prunes the PVC of a pruned StatefulSet, but only after a pause.
        sync_again(&site, |key, is_extra| is_extra && key.contains("/data-db")).await;
        let after = site.pvcs().await;
        let apps = site.applications().await;
        let not_applied = not_applied(argo, &manifests, &model.manifests(&site)).await;
        let mut spared = stopped_for(&reports[1].0);
        spared.retain(|key| !lost(&before, &after).contains(key));
        sync_again(&site, |key, is_extra| {
            !is_extra && spared.contains(&key.into())
        })
        .await;
        let deployed: Vec<_> = apps.iter().flat_map(pvcs_of).collect();
        let outcome = Outcome {
            was_synced,
            is_synced: all_synced(&apps),
            has_failed: apps.iter().any(has_failed),
            waits: apps.iter().any(awaits_confirmation),
            lost: lost(&before, &after),
            lost_at_next_sync: lost(&after, &site.pvcs().await),
            not_applied,
            out_of_git: after
                .into_keys()
                .filter(|key| !deployed.contains(&(key.clone(), false)))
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
                    "{}, login {has_login}: {mistake}\n  {:?}\n  {history:?}\n  {model:?}\n  {report}\n  {states:?}",
                    site.name, argo.setup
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

/// Plays some repositories, each with its number and seed, on one installation.
async fn play_on(setup: Setup, sites: Vec<(usize, u64)>) -> Option<Vec<Tally>> {
    let argo = ArgoCd::start_as(setup).await?.with_application_sets().await;
    let plays = sites.into_iter().map(|(index, seed)| {
        let layout = LAYOUTS[index % LAYOUTS.len()];
        play(&argo, index, layout, seed, soak::size(5, 10))
    });
    Some(join_all(plays).await)
}

#[tokio::test(flavor = "multi_thread")]
async fn argo_cd_agrees_with_the_check_on_sequences_of_pushes() {
    let mut rng = Rng::with_seed(soak::seed(85));
    let setups: Vec<Setup> = (0..soak::size(1, 5))
        .flat_map(|_| Setup::draw(&mut rng))
        .collect();
    let mut sites = (0..).map(|index| (index, rng.u64(..)));
    let plays = setups
        .into_iter()
        .map(|setup| play_on(setup, sites.by_ref().take(soak::size(1, 2)).collect()));
    let played: Vec<_> = stream::iter(plays)
        .buffer_unordered(CONCURRENT_INSTALLATIONS)
        .collect()
        .await;
    let Some(played) = played.into_iter().collect::<Option<Vec<_>>>() else {
        return;
    };
    let tallies: Vec<Tally> = played.into_iter().flatten().collect();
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
