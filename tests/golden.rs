//! Synthetic failure cases, one per line in `golden/cases.jsonl`. Each has objects and logs, and
//! states either the cause that must rank first and the phrases that must be quoted for it, or that
//! nothing is broken.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

mod common;
#[path = "common/skip.rs"]
mod skip;

use redbutton::{
    config::profile,
    domain::{ObjectRef, Subject, Time},
    insight::diagnosis::{Case, Cause, Diagnosis, Runbooks, diagnose},
    sources::dump,
};
use serde_json::Value;

const NOW: &str = "2026-03-01T12:00:00Z";

/// The parts of a case that the user is permitted to see.
#[derive(Clone, Copy, PartialEq)]
enum Sight {
    All,
    NoLogs,
    NoEvents,
    NoNodes,
}

fn cases() -> impl Iterator<Item = Value> {
    let lines = include_str!("golden/cases.jsonl").lines();
    lines.map(|line| serde_json::from_str(line).unwrap())
}

fn seen(case: &Value, sight: Sight) -> Vec<&Value> {
    let hidden = match sight {
        Sight::NoEvents => "Event",
        Sight::NoNodes => "Node",
        Sight::All | Sight::NoLogs => "",
    };
    let objects = case["objects"].as_array().unwrap();
    objects.iter().filter(|one| one["kind"] != hidden).collect()
}

fn answer(case: &Value, books: &Runbooks, sight: Sight) -> Option<Diagnosis> {
    let folder = tempfile::tempdir().unwrap();
    let items = seen(case, sight);
    if items.is_empty() {
        return None;
    }
    let list = serde_json::json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("objects.json"), list.to_string()).unwrap();
    let logs = case["logs"].as_object().unwrap();
    for (place, text) in logs.iter().filter(|_| sight != Sight::NoLogs) {
        let file = folder.path().join("logs").join(format!("{place}.log"));
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text.as_str().unwrap()).unwrap();
    }
    let read = dump::read(folder.path()).unwrap();
    assert!(read.skipped.is_empty());
    answer_in(&read, case, books)
}

fn answer_in(read: &dump::Dump, case: &Value, books: &Runbooks) -> Option<Diagnosis> {
    let subject: Subject = case["subject"].as_str().unwrap().parse().unwrap();
    let object = ObjectRef::new(
        &subject.kind,
        subject.namespace.as_deref().unwrap_or_default(),
        &subject.name,
    );
    let profile = profile("neutral").unwrap();
    let now: Time = case["now"].as_str().unwrap_or(NOW).parse().unwrap();
    diagnose(
        &Case {
            inventory: &read.inventory,
            logs: &read.logs,
            runbooks: books,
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
    fn count(&mut self, confidence: f64, right: bool) {
        let bounds = [0.5, 0.7, 0.85, 0.95];
        let group = bounds.iter().filter(|bound| confidence >= **bound).count();
        self.0[group].0 += 1;
        self.0[group].1 += usize::from(right);
    }

    fn print(&self) {
        let names = ["below 0.5", "0.5", "0.7", "0.85", "0.95 and up"];
        for (name, (all, right)) in names.iter().zip(self.0) {
            println!("  confidence {name:12} {right:4} of {all:4} right");
        }
    }
}

/// Returns the first line that still has a placeholder in angle brackets instead of a name.
fn gap(cause: &Cause) -> Option<String> {
    let gaps = regex::Regex::new("<[a-z_ ]+>").unwrap();
    std::iter::once(&cause.title)
        .chain(&cause.fix.steps)
        .chain(&cause.fix.verify)
        .find(|line| gaps.is_match(line))
        .cloned()
}

/// Returns whether a cause has evidence that contains every expected phrase.
fn tells(cause: &Cause, phrases: &Value) -> bool {
    let said = |phrase: &str| cause.evidence.iter().any(|one| one.quote.contains(phrase));
    let mut phrases = phrases.as_array().into_iter().flatten();
    !cause.evidence.is_empty() && phrases.all(|one| said(one.as_str().unwrap()))
}

#[test]
fn the_right_cause_comes_first_and_nothing_well_is_called_broken() {
    let books = common::runbooks();
    let (mut all, mut top, mut third, mut alarms) = (0, 0, 0, 0);
    let (mut calibration, mut wrong) = (Calibration::default(), Vec::new());
    for case in cases() {
        let name = case["name"].as_str().unwrap();
        let Some(found) = answer(&case, &books, Sight::All) else {
            wrong.push(format!("{name}: no diagnosis"));
            continue;
        };
        all += 1;
        let expected = case["cause"].as_str();
        let first = found.first();
        let right = first.map(|cause| &*cause.id) == expected;
        let good_fault = found.fault == case["fault"].as_bool().unwrap();
        let quoted = first.is_none_or(|cause| tells(cause, &case["quotes"]));
        top += usize::from(right);
        let three = || found.causes.iter().take(3);
        third += usize::from(right || three().any(|one| Some(&*one.id) == expected));
        alarms += usize::from(found.fault && !good_fault);
        if let Some(cause) = first {
            calibration.count(cause.confidence, right);
            if let Some(line) = gap(cause) {
                wrong.push(format!("{name}: unfilled placeholder in: {line}"));
            }
        }
        if !right || !good_fault || !quoted {
            let ids: Vec<String> = found
                .causes
                .iter()
                .map(|cause| format!("{} {:.2}", cause.id, cause.confidence))
                .collect();
            wrong.push(format!(
                "{name}: fault {}, {ids:?}, expected {}",
                found.fault, case["cause"]
            ));
        }
    }
    println!("{all} golden cases: first {top}, among three {third}, false alarms {alarms}");
    calibration.print();
    assert!(
        wrong.is_empty(),
        "{} wrong:\n{}",
        wrong.len(),
        wrong.join("\n")
    );
}

/// Runs the cases in `../shared/cases`, if that folder exists. Each case is a dump with its
/// expected result in `case.json`.
#[test]
fn nine_of_ten_cases_beside_the_project_have_the_right_cause_first() {
    let Ok(folders) = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../shared/cases"))
    else {
        skip::skip("there is no ../shared/cases");
        return;
    };
    let books = common::runbooks();
    let (mut all, mut top, mut third, mut alarms) = (0, 0, 0, 0);
    let mut calibration = Calibration::default();
    for folder in folders
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.is_dir())
    {
        let case: Value =
            serde_json::from_slice(&std::fs::read(folder.join("case.json")).unwrap()).unwrap();
        let found = answer_in(&dump::read(&folder).unwrap(), &case, &books).unwrap();
        let first = found.first().unwrap();
        assert!(!first.evidence.is_empty(), "{}: no evidence", case["id"]);
        let is_right = |cause: &Cause| case["cause"] == *cause.id;
        all += 1;
        top += usize::from(is_right(first));
        third += usize::from(found.causes.iter().take(3).any(is_right));
        alarms += usize::from(found.fault && case["cause"] == "wait-for-first-consumer");
        calibration.count(first.confidence, is_right(first));
    }
    println!("{all} shared cases: first {top}, among three {third}, false alarms {alarms}");
    calibration.print();
    assert!(all > 0 && top * 10 >= all * 9 && alarms == 0);
}

#[test]
fn every_cause_of_the_vocabulary_has_a_case() {
    let vocabulary = include_str!("golden/causes.txt").lines();
    let cases: Vec<Value> = cases().collect();
    let lacking: Vec<&str> = vocabulary
        .filter(|cause| !cases.iter().any(|case| case["cause"] == *cause))
        .collect();
    assert!(lacking.is_empty(), "{lacking:?}");
}

/// A user who cannot see some of the data gets a less complete diagnosis, but never a wrong one
/// with high confidence.
#[test]
fn what_cannot_be_seen_makes_no_wrong_certainty() {
    let books = common::runbooks();
    let mut wrong = Vec::new();
    for (sight, words) in [
        (Sight::NoLogs, "without logs"),
        (Sight::NoEvents, "without events"),
        (Sight::NoNodes, "without nodes"),
    ] {
        let (mut calibration, mut looked) = (Calibration::default(), 0);
        for case in cases() {
            let Some(found) = answer(&case, &books, sight) else {
                continue;
            };
            let Some(first) = found.first().filter(|_| found.fault) else {
                continue;
            };
            looked += 1;
            // In some cases, the visible data shows only the more immediate cause.
            let named = [&case["cause"], &case["nearer"]];
            let right = named.iter().any(|one| one.as_str() == Some(&*first.id));
            calibration.count(first.confidence, right);
            if !right && first.confidence > 0.8 {
                wrong.push(format!(
                    "{} {words}: {} with {:.2}",
                    case["name"], first.id, first.confidence
                ));
            }
        }
        println!("{words}:");
        calibration.print();
        assert!(looked > 50, "{words}: only {looked} diagnoses");
    }
    assert!(
        wrong.is_empty(),
        "{} wrong:\n{}",
        wrong.len(),
        wrong.join("\n")
    );
}

/// If a container crashed because a Service was down, the diagnosis changes once that Service has
/// recovered.
#[test]
fn a_service_that_is_back_is_blamed_no_longer() {
    let books = common::runbooks();
    let case = cases().find(|case| case["name"] == "dependency").unwrap();
    // The container exited at 11:55.
    for (since, back) in [("11:56", true), ("11:00", false)] {
        let mut case = case.clone();
        let ready = format!("2026-03-01T{since}:00Z");
        case["objects"].as_array_mut().unwrap().push(serde_json::json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "redis-0", "namespace": "app", "uid": "r", "labels": {"app": "redis"}},
            "spec": {"nodeName": "n1", "containers": [{"name": "redis", "image": "redis:8"}]},
            "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": ready}]},
        }));
        let found = answer(&case, &books, Sight::All).unwrap();
        let title = &found.first().unwrap().title;
        assert_eq!(title.contains("redis has recovered"), back, "{title}");
    }
}
