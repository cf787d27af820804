//! The check that the suites with real servers and programs run on their logs.

use std::path::Path;

use redbutton::internal::{
    domain::ObjectRef,
    insight::diagnosis::{Diagnosis, diagnose},
};
use regex::Regex;

use crate::common::cluster::{Cluster, storage};

/// Diagnoses an object without judging its steps: a healthy log has no fault that they could fit.
fn diagnosed(cluster: &Cluster, kind: &str, name: &str) -> Diagnosis {
    cluster.with_case(|case| diagnose(case, &ObjectRef::new(kind, "shop", name)).unwrap())
}

/// Returns each runbook that a log line has matched, with that line.
fn matches(diagnosis: &Diagnosis) -> Vec<(&str, &str)> {
    let causes = diagnosis.causes.iter();
    let first = causes.filter_map(|cause| Some((&*cause.runbook, cause.evidence.first()?)));
    let matched = first.filter(|(_, item)| item.log.is_some() && item.telling.is_some());
    matched
        .map(|(runbook, item)| (runbook, &*item.quote))
        .collect()
}

/// Asserts that no runbook finds a cause in the log of a healthy program.
///
/// Rules read more of a log once something fails, so it is also tried as that of a crashed container
/// and of a stuck PVC's driver. There, only what the program marks as a warning or an error may match,
/// such as a refused connection while its peers start.
pub fn assert_no_cause(name: &str, log: &str) {
    assert!(!log.trim().is_empty(), "{name} has logged nothing");
    let ready = Cluster::healthy().log("web", log);
    assert_eq!(
        matches(&diagnosed(&ready, "Deployment", "web")),
        [],
        "{name}"
    );
    let marked =
        Regex::new(r#"^[WE]\d{4} |level\W+(warn|error)|WARNING|ERROR|FATAL|^redis: "#).unwrap();
    let driver = storage::pending().log_file(storage::DRIVER_LOG, log);
    for diagnosis in [
        diagnosed(&ready.crashing("web"), "Deployment", "web"),
        diagnosed(&driver, "PersistentVolumeClaim", "data"),
    ] {
        for (runbook, line) in matches(&diagnosis) {
            assert!(marked.is_match(line), "{name}: {runbook} matches {line}");
        }
    }
}

/// Checks the logs in a folder, of which there must be at least `expected`.
pub fn assert_no_cause_in(folder: &Path, expected: usize) {
    let files = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let logs: Vec<_> = files
        .filter(|file| file.extension().is_some_and(|end| end == "log"))
        .collect();
    assert!(logs.len() >= expected, "{logs:?}");
    for file in logs {
        assert_no_cause(
            &file.display().to_string(),
            &std::fs::read_to_string(&file).unwrap(),
        );
    }
}

#[test]
#[should_panic(expected = "matches")]
fn a_line_without_a_level_that_gives_a_cause_is_noticed() {
    assert_no_cause(
        "sample",
        "write to the pool failed with no space left on device",
    );
}
