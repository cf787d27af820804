//! Synthetic failure cases, one per line in `golden/cases.jsonl`. Each has objects and logs, and
//! states either the cause that must rank first and the phrases that must be quoted for it, or that
//! nothing is broken.

use crate::common::{
    cluster::{noise::Noise, steps, wording},
    runbooks,
};
use redbutton::internal::{
    config::profile,
    domain::{ObjectRef, Subject, Time},
    insight::diagnosis::{Cause, Diagnosis, DiagnosisInput, Runbooks, diagnose},
    sources::dump,
};
use serde_json::Value;

const NOW: &str = "2026-03-01T12:00:00Z";

/// The parts of a case that the user is permitted to see.
#[derive(Clone, Copy, PartialEq)]
enum Visibility {
    All,
    NoLogs,
    NoEvents,
    NoNodes,
}

fn cases() -> impl Iterator<Item = Value> {
    let lines = include_str!("../../fixtures/golden/cases.jsonl").lines();
    lines.map(|line| serde_json::from_str(line).unwrap())
}

fn visible_objects(case: &Value, visibility: Visibility) -> Vec<&Value> {
    let hidden = match visibility {
        Visibility::NoEvents => "Event",
        Visibility::NoNodes => "Node",
        Visibility::All | Visibility::NoLogs => "",
    };
    let objects = case["objects"].as_array().unwrap();
    objects
        .iter()
        .filter(|object| object["kind"] != hidden)
        .collect()
}

fn handle(case: &Value, runbooks: &Runbooks, visibility: Visibility) -> Option<Diagnosis> {
    let folder = tempfile::tempdir().unwrap();
    let items = visible_objects(case, visibility);
    if items.is_empty() {
        return None;
    }
    let list = serde_json::json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("objects.json"), list.to_string()).unwrap();
    let logs = case["logs"].as_object().unwrap();
    for (log_name, text) in logs.iter().filter(|_| visibility != Visibility::NoLogs) {
        let file = folder.path().join("logs").join(format!("{log_name}.log"));
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text.as_str().unwrap()).unwrap();
    }
    let read = dump::read(folder.path()).unwrap();
    assert!(read.skipped.is_empty());
    diagnose_dump(&read, case, runbooks)
}

fn diagnose_dump(read: &dump::Dump, case: &Value, runbooks: &Runbooks) -> Option<Diagnosis> {
    let subject: Subject = case["subject"].as_str().unwrap().parse().unwrap();
    let object = ObjectRef::new(
        &subject.kind,
        subject.namespace.as_deref().unwrap_or_default(),
        &subject.name,
    );
    let profile = profile("neutral").unwrap();
    let now: Time = case["now"].as_str().unwrap_or(NOW).parse().unwrap();
    diagnose(
        &DiagnosisInput {
            inventory: &read.inventory,
            logs: &read.logs,
            runbooks,
            profile: &profile,
            now,
        },
        &object,
    )
}

/// The number of diagnoses, and of correct ones, in each confidence band.
#[derive(Default)]
struct Calibration([(usize, usize); 5]);

impl Calibration {
    fn count(&mut self, confidence: f64, is_correct: bool) {
        let bounds = [0.5, 0.7, 0.85, 0.95];
        let group = bounds.iter().filter(|bound| confidence >= **bound).count();
        self.0[group].0 += 1;
        self.0[group].1 += usize::from(is_correct);
    }

    fn print(&self) {
        let names = ["below 0.5", "0.5", "0.7", "0.85", "0.95 and up"];
        for (name, (total, correct)) in names.iter().zip(self.0) {
            println!("  confidence {name:12} {correct:4} of {total:4} right");
        }
    }
}

/// Returns the first line that still has a placeholder in angle brackets instead of a name.
fn unfilled_placeholder(cause: &Cause) -> Option<String> {
    let placeholder = regex::Regex::new("<[a-z_ ]+>").unwrap();
    std::iter::once(&cause.title)
        .chain(&cause.fix.steps)
        .chain(&cause.fix.verify)
        .find(|line| placeholder.is_match(line))
        .cloned()
}

/// Returns whether a cause has evidence that contains every expected phrase.
fn quotes_all(cause: &Cause, phrases: &Value) -> bool {
    let is_quoted = |phrase: &str| {
        cause
            .evidence
            .iter()
            .any(|evidence| evidence.quote.contains(phrase))
    };
    let mut phrases = phrases.as_array().into_iter().flatten();
    !cause.evidence.is_empty() && phrases.all(|phrase| is_quoted(phrase.as_str().unwrap()))
}

#[test]
fn the_expected_cause_ranks_first_and_healthy_objects_are_not_faults() {
    let runbooks = runbooks::runbooks();
    let mut total = 0;
    let mut top = 0;
    let mut top_three = 0;
    let mut false_alarms = 0;
    let mut calibration = Calibration::default();
    let mut failures = Vec::new();
    for case in cases() {
        let name = case["name"].as_str().unwrap();
        let Some(found) = handle(&case, runbooks, Visibility::All) else {
            failures.push(format!("{name}: no diagnosis"));
            continue;
        };
        total += 1;
        let expected = case["cause"].as_str();
        let first = found.first();
        let is_correct = first.map(|cause| &*cause.id) == expected;
        let fault_matches = found.fault == case["fault"].as_bool().unwrap();
        let quoted = first.is_none_or(|cause| quotes_all(cause, &case["quotes"]));
        top += usize::from(is_correct);
        let first_three = || found.causes.iter().take(3);
        top_three +=
            usize::from(is_correct || first_three().any(|cause| Some(&*cause.id) == expected));
        false_alarms += usize::from(found.fault && !fault_matches);
        if let Some(cause) = first {
            calibration.count(cause.confidence, is_correct);
            if let Some(line) = unfilled_placeholder(cause) {
                failures.push(format!("{name}: unfilled placeholder in: {line}"));
            }
            let faults = wording::faults(cause, case["objects"].as_array().unwrap());
            failures.extend(faults.iter().map(|fault| format!("{name}: {fault}")));
        }
        if !is_correct || !fault_matches || !quoted {
            let ids: Vec<String> = found
                .causes
                .iter()
                .map(|cause| format!("{} {:.2}", cause.id, cause.confidence))
                .collect();
            failures.push(format!(
                "{name}: fault {}, {ids:?}, expected {}",
                found.fault, case["cause"]
            ));
        }
    }
    println!(
        "{total} golden cases: first {top}, among three {top_three}, false alarms {false_alarms}"
    );
    calibration.print();
    assert!(
        failures.is_empty(),
        "{} wrong:\n{}",
        failures.len(),
        failures.join("\n")
    );
}

/// Returns the paths of the logs of the containers that ended with an error of their own.
fn crash_logs(case: &Value) -> Vec<String> {
    let mut paths = Vec::new();
    for pod in case["objects"].as_array().unwrap() {
        let statuses = ["containerStatuses", "initContainerStatuses"]
            .map(|list| pod["status"][list].as_array());
        for status in statuses.into_iter().flatten().flatten() {
            let ends = ["state", "lastState"]
                .map(|state| status[state]["terminated"]["exitCode"].as_i64());
            let has_crashed = ends
                .iter()
                .flatten()
                .any(|code| ![0, 137, 143].contains(code));
            if has_crashed && status["state"]["running"].is_null() {
                let names = [
                    &pod["metadata"]["namespace"],
                    &pod["metadata"]["name"],
                    &status["name"],
                ];
                paths.push(names.map(|name| name.as_str().unwrap()).join("/"));
            }
        }
    }
    paths
}

/// Over every case: what a step names exists, a fatal error is shown whatever the rules make of the
/// lines above it, and noise, such as an error that the program outlives, changes no first cause.
#[test]
fn a_diagnosis_is_never_worse_than_the_log() {
    const FATAL: &str = "ShelfError: the shelf has collapsed";
    let diagnose = |case: &Value| handle(case, runbooks::runbooks(), Visibility::All).unwrap();
    let mut failures = Vec::new();
    let mut crashes = 0;
    for (round, case) in (0..).step_by(2).zip(cases()) {
        let name = &case["name"];
        let found = diagnose(&case);
        let objects = case["objects"].as_array().unwrap();
        let invented = found
            .causes
            .iter()
            .flat_map(|cause| steps::invented(cause, objects));
        failures.extend(invented.map(|what| format!("{name}: {what}")));

        let mut ended = case.clone();
        let crash_logs = crash_logs(&case);
        let logs = ended["logs"].as_object_mut().unwrap().iter_mut();
        let mut logs = logs
            .filter(|(path, _)| crash_logs.iter().any(|own| path.starts_with(own)))
            .peekable();
        let is_crash = found.fault && logs.peek().is_some();
        logs.for_each(|(_, log)| *log = format!("{}\n{FATAL}\n", log.as_str().unwrap()).into());
        if is_crash {
            crashes += 1;
            let first = diagnose(&ended).causes.swap_remove(0);
            if !first
                .evidence
                .iter()
                .take(2)
                .any(|item| item.quote.contains(FATAL))
            {
                failures.push(format!(
                    "{name}: the fatal error is hidden by: {}",
                    first.title
                ));
            }
        }

        for round in [round, round + 1] {
            let mut noise = Noise::new(round);
            let mut noisy = case.clone();
            let events = noise.old_events(objects);
            noisy["objects"].as_array_mut().unwrap().extend(events);
            for (path, log) in noisy["logs"].as_object_mut().unwrap() {
                *log = noise.add_to_log(path, log.as_str().unwrap()).into();
            }
            let found = diagnose(&noisy);
            if found.first().map(|cause| &*cause.id) != case["cause"].as_str() {
                let title = found.first().map(|cause| &cause.title);
                failures.push(format!("{name}: with noise: {title:?}"));
            }
        }
    }
    assert!(crashes > 30, "only {crashes} crashes");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_cause_of_the_vocabulary_has_a_case() {
    let vocabulary = include_str!("../../fixtures/golden/causes.txt").lines();
    let cases: Vec<Value> = cases().collect();
    let lacking: Vec<&str> = vocabulary
        .filter(|cause| !cases.iter().any(|case| case["cause"] == *cause))
        .collect();
    assert!(lacking.is_empty(), "{lacking:?}");
}

/// A user who cannot see some of the data gets a less complete diagnosis, but never a wrong one
/// with high confidence.
#[test]
fn missing_data_never_gives_a_wrong_cause_with_high_confidence() {
    let runbooks = runbooks::runbooks();
    let mut failures = Vec::new();
    for (visibility, label) in [
        (Visibility::NoLogs, "without logs"),
        (Visibility::NoEvents, "without events"),
        (Visibility::NoNodes, "without nodes"),
    ] {
        let mut calibration = Calibration::default();
        let mut diagnosed = 0;
        for case in cases() {
            let Some(found) = handle(&case, runbooks, visibility) else {
                continue;
            };
            let Some(first) = found.first().filter(|_| found.fault) else {
                continue;
            };
            diagnosed += 1;
            // In some cases, the visible data shows only the more immediate cause.
            let named = [&case["cause"], &case["nearer"]];
            let is_correct = named.iter().any(|cause| cause.as_str() == Some(&*first.id));
            calibration.count(first.confidence, is_correct);
            if !is_correct && first.confidence > 0.8 {
                failures.push(format!(
                    "{} {label}: {} with {:.2}",
                    case["name"], first.id, first.confidence
                ));
            }
        }
        println!("{label}:");
        calibration.print();
        assert!(diagnosed > 50, "{label}: only {diagnosed} diagnoses");
    }
    assert!(
        failures.is_empty(),
        "{} wrong:\n{}",
        failures.len(),
        failures.join("\n")
    );
}

/// If a container crashed because a Service was down, the diagnosis changes once that Service has
/// recovered.
#[test]
fn a_recovered_service_is_no_longer_blamed() {
    let runbooks = runbooks::runbooks();
    let case = cases().find(|case| case["name"] == "dependency").unwrap();
    // The container exited at 11:55.
    for (since, has_recovered) in [("11:56", true), ("11:00", false)] {
        let mut case = case.clone();
        let ready = format!("2026-03-01T{since}:00Z");
        case["objects"].as_array_mut().unwrap().push(serde_json::json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "redis-0", "namespace": "app", "uid": "r", "labels": {"app": "redis"}},
            "spec": {"nodeName": "n1", "containers": [{"name": "redis", "image": "redis:8"}]},
            "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": ready}]},
        }));
        let found = handle(&case, runbooks, Visibility::All).unwrap();
        let title = &found.first().unwrap().title;
        assert_eq!(
            title.contains("redis has recovered"),
            has_recovered,
            "{title}"
        );
    }
}
