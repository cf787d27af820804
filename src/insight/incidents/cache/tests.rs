//! Tests of which diagnoses are computed again.

use std::{collections::BTreeSet, path::Path};

use jiff::SignedDuration;

use super::*;
use crate::{
    domain::{Key, Kind, LogKey, Object, Pod, Profile},
    insight::{
        diagnosis::{Runbooks, bundled_runbooks, conclusion_of},
        incidents::{Incident, survey},
    },
    inventory::{ObjectChange, Update},
    sources::dump::{self, Dump},
};

fn lab() -> (Dump, Runbooks, Profile) {
    let read =
        dump::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/dump")).unwrap();
    (
        read,
        Runbooks::new(bundled_runbooks().unwrap()),
        Profile::default(),
    )
}

fn input<'a>((dump, runbooks, profile): &'a (Dump, Runbooks, Profile)) -> DiagnosisInput<'a> {
    DiagnosisInput {
        inventory: &dump.inventory,
        logs: &dump.logs,
        runbooks,
        profile,
        now: dump.now,
    }
}

#[test]
fn nothing_is_diagnosed_again_until_its_inputs_change() {
    let mut lab = lab();
    let mut cache = Cache::default();
    cache.scan(&input(&lab), &[]);
    let all = cache.computed;
    cache.scan(&input(&lab), &[]);
    assert_eq!(cache.computed, all);
    let pod = lab.0.inventory.pods.iter().next().unwrap().clone();
    lab.0
        .inventory
        .apply(Update::Changes(vec![ObjectChange::Put(Object::Pod(pod))]));
    cache.scan(&input(&lab), &[]);
    assert!(
        (all + 1..all * 3 / 2).contains(&cache.computed),
        "{} after {all}",
        cache.computed
    );
}

#[test]
fn an_unchanged_diagnosis_is_stored_once() {
    let mut lab = lab();
    let mut cache = Cache::default();
    let before = cache.scan(&input(&lab), &[]);
    let subject = before.diagnoses.keys().find(|object| object.kind == "Pod");
    let subject = subject.unwrap();
    let computed = cache.computed;
    let pod = lab.0.inventory.object(subject).unwrap();
    lab.0
        .inventory
        .apply(Update::Changes(vec![ObjectChange::Put(pod)]));
    let after = cache.scan(&input(&lab), &[]);
    assert!(cache.computed > computed);
    assert!(Arc::ptr_eq(
        &before.diagnoses[subject],
        &after.diagnoses[subject]
    ));
}

#[test]
fn a_starting_pod_is_diagnosed_again_when_a_grace_period_ends() {
    let mut lab = lab();
    let mut cache = Cache::default();
    let start = lab.0.now;
    let mut pod = Pod {
        node: Some("node1".into()),
        phase: "Pending".into(),
        ..Pod::default()
    };
    pod.meta.key = Key::new("quiet", "starting");
    pod.meta.created = Some(start).into();
    let subject = pod.reference();
    lab.0.inventory.put(Object::Pod(pod.into()));
    let mut diagnose_after = |seconds| {
        lab.0.now = start + SignedDuration::from_secs(seconds);
        let found = cache
            .diagnoses(&input(&lab), &[&subject], Keep::All)
            .remove(0);
        cache.finish(&input(&lab));
        (found.unwrap().fault, cache.computed)
    };
    assert_eq!(diagnose_after(0), (false, 1));
    assert_eq!(diagnose_after(89), (false, 1));
    assert_eq!(diagnose_after(90), (false, 2));
    assert_eq!(diagnose_after(300), (false, 2));
    assert_eq!(diagnose_after(301), (true, 3));
    // no result is kept for more than five minutes
    assert_eq!(diagnose_after(600), (true, 3));
    assert_eq!(diagnose_after(601), (true, 4));
    assert_eq!(diagnose_after(750), (true, 4));
}

#[test]
fn a_healthy_diagnosis_is_kept_only_when_it_is_asked_for() {
    let lab = lab();
    let mut cache = Cache::default();
    let input = input(&lab);
    cache.scan(&input, &[]);
    let mut dropped = cache
        .subjects
        .iter()
        .filter(|(_, cached)| cached.keep == Keep::Notable && cached.diagnosis.is_none());
    let subject = dropped.next().unwrap().0.clone();
    assert_eq!(cache.diagnoses(&input, &[&subject], Keep::Notable), [None]);
    let whole = conclusion_of(&input, &subject, &Arc::default()).unwrap();
    assert!(!whole.fault && !whole.state.is_empty());
    assert_eq!(
        cache.diagnoses(&input, &[&subject], Keep::All),
        [Some(whole.into())]
    );
    assert_eq!(cache.diagnoses(&input, &[&subject], Keep::Notable), [None]);
}

#[test]
fn a_parallel_scan_equals_a_sequential_one() {
    let lab = lab();
    let parallel = Cache::parallel().scan(&input(&lab), &[]);
    let sequential = Cache::default().scan(&input(&lab), &[]);
    assert!(!sequential.incidents.is_empty());
    assert_eq!(parallel.incidents, sequential.incidents);
    assert_eq!(parallel.diagnoses, sequential.diagnoses);
}

/// Deletes an object, updates or replaces a pod, changes a log, or lets time pass. Says which.
fn change_something(dump: &mut Dump, random: &mut fastrand::Rng) -> String {
    let lines = [
        "INFO served a request\n",
        "FATAL write /data/x: no space left on device\n",
        "FATAL password authentication failed for user shop\n",
    ];
    let is_ready = random.u8(..4) == 0;
    let pods: Vec<_> = dump
        .inventory
        .pods
        .iter()
        .filter(|pod| !pod.statuses.is_empty() && pod.is_ready() == is_ready)
        .collect();
    let mut pod = Pod::clone(random.choice(pods).unwrap());
    let logs =
        [false, true].map(|previous| LogKey::of(&pod.meta.key, &pod.statuses[0].name, previous));
    let name = pod.meta.key.clone();
    let what = match random.u8(..5) {
        0 => {
            let kind = random
                .choice([
                    Kind::Pod,
                    Kind::Service,
                    Kind::Deployment,
                    Kind::Claim,
                    Kind::Event,
                    Kind::StorageClass,
                ])
                .unwrap();
            let key = random.choice(dump.inventory.keys_of(kind));
            let deletion = key.clone().map(|key| ObjectChange::Gone(kind, key));
            dump.inventory
                .apply(Update::Changes(Vec::from_iter(deletion)));
            return format!("deleted {kind:?} {key:?}");
        }
        1 => {
            dump.now += SignedDuration::from_secs(random.i64(1..400));
            return format!("waited until {}", dump.now);
        }
        2 => {
            let text = random.choice(lines).unwrap().repeat(12);
            for key in logs {
                dump.logs.put(key, Ok(text.as_str().into()));
            }
            return format!("changed the logs of {name}");
        }
        3 => {
            pod.meta.uid = random.u64(..).to_string().into();
            logs.iter().for_each(|key| dump.logs.forget(key));
            "replaced"
        }
        _ => {
            let status = &mut pod.statuses[0];
            status.restarts += 1;
            if let Some(last) = &mut status.last {
                last.exit_code = random.choice([1, 137, 139]).unwrap();
            }
            "restarted"
        }
    };
    dump.inventory
        .apply(Update::Changes(vec![ObjectChange::Put(Object::Pod(
            pod.into(),
        ))]));
    format!("{what} {name}")
}

/// Returns what the list shows. Ages and counts may lag, so the titles lose their numbers.
fn rows(incidents: &[Incident]) -> BTreeSet<String> {
    let numbers = regex::Regex::new(r"(\d+[smhd]?)+").unwrap();
    let row = |found: &Incident| {
        format!(
            "{} {:?} {} {}",
            found.id,
            found.severity,
            found.root,
            numbers.replace_all(&found.title, "N")
        )
    };
    incidents.iter().map(row).collect()
}

#[test]
fn the_scan_of_the_console_equals_a_fresh_one_after_random_changes() {
    let mut lab = lab();
    let mut cache = Cache::continuous();
    let mut random = fastrand::Rng::with_seed(19);
    let mut changes = Vec::new();
    for _ in 0..60 {
        changes.push(change_something(&mut lab.0, &mut random));
        let logs = &cache.compact_logs(&input(&lab));
        let cached = rows(
            &cache
                .scan(
                    &DiagnosisInput {
                        logs,
                        ..input(&lab)
                    },
                    &[],
                )
                .incidents,
        );
        let fresh = rows(&survey(&input(&lab)).incidents);
        assert!(
            cached == fresh,
            "cached: {:#?}\nfresh: {:#?}\n{changes:#?}",
            &cached - &fresh,
            &fresh - &cached
        );
    }
}

/// Scans as the console does, and returns the number of diagnoses that this took.
fn work(lab: &mut (Dump, Runbooks, Profile), cache: &mut Cache) -> usize {
    let before = cache.computed;
    lab.0.logs = cache.compact_logs(&input(lab));
    cache.scan(&input(lab), &[]);
    cache.computed - before
}

#[test]
fn another_restart_costs_no_diagnosis_unless_it_ends_differently() {
    let mut lab = lab();
    let mut cache = Cache::continuous();
    let crashing = lab
        .0
        .inventory
        .pods
        .iter()
        .find(|pod| pod.status_word() == "CrashLoopBackOff");
    let mut pod = Pod::clone(crashing.unwrap());
    let mut crash = |restarts, exit_code| {
        let status = &mut pod.statuses[0];
        status.restarts = restarts;
        status.last.as_mut().unwrap().exit_code = exit_code;
        let change = ObjectChange::Put(Object::Pod(pod.clone().into()));
        lab.0.inventory.apply(Update::Changes(vec![change]));
        work(&mut lab, &mut cache)
    };
    let all = crash(20, 1);
    let same = crash(21, 1);
    let other = crash(22, 139);
    assert!(
        same == 0 && (1..all / 3).contains(&other),
        "{same} and {other} of {all}"
    );
}

#[test]
fn a_log_that_is_read_again_costs_diagnoses_only_if_it_says_something_new() {
    let mut lab = lab();
    let mut cache = Cache::continuous();
    let pod = lab
        .0
        .inventory
        .pods
        .iter()
        .find(|pod| pod.is_ready())
        .unwrap();
    let key = LogKey::of(&pod.meta.key, &pod.statuses[0].name, false);
    let mut read = |line: &str| {
        lab.0.logs.put(key.clone(), Ok(line.repeat(30).into()));
        let fresh = survey(&input(&lab)).incidents.len();
        let computed = work(&mut lab, &mut cache);
        assert_eq!(cache.scan(&input(&lab), &[]).incidents.len(), fresh);
        computed
    };
    let all = read("INFO served request 1\n");
    let same = read("INFO served request 2\n");
    let other = read("ERROR write /data/x: no space left on device\n");
    assert!(
        same <= 3 && (same + 1..all / 4).contains(&other),
        "{same} and {other} of {all}"
    );
}
