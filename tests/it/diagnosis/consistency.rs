//! The diagnosis of an object never contradicts the list of incidents.

use std::path::Path;

use redbutton::internal::{
    config::profile,
    domain::{ObjectRef, Time},
    insight::{
        diagnosis::DiagnosisInput,
        incidents::{Incident, survey, survey_with},
    },
    sources::dump,
};
use serde_json::{Value, json};

use crate::common::{cluster::Cluster, dump as lab, runbooks};

fn objects(incident: &Incident) -> impl Iterator<Item = &ObjectRef> {
    incident.held_up().chain([&incident.root])
}

/// Asserts that each object of an incident has a fault, and leads with the cause of such an incident.
/// Only a confirmed cause of its own may come before that.
fn assert_consistent(input: &DiagnosisInput<'_>) {
    let mut incidents = survey(input).incidents;
    incidents.retain(|incident| incident.known_cause().is_some());
    assert!(!incidents.is_empty());
    let subjects: Vec<_> = incidents.iter().flat_map(objects).cloned().collect();
    let scan = survey_with(input, &subjects);
    for subject in subjects.iter().filter(|one| !scan.unknown.contains(one)) {
        let diagnosis = &scan.diagnoses[subject];
        let first = diagnosis.first().unwrap();
        let leading = if first.confidence >= 0.9 { 2 } else { 1 };
        let agrees = |incident: &Incident| {
            let mut causes = diagnosis.causes.iter().take(leading);
            causes.any(|cause| cause.id == incident.cause)
                && objects(incident).any(|other| other == subject)
        };
        assert!(
            diagnosis.fault && scan.incidents.iter().any(agrees),
            "{subject} leads with {first:?}"
        );
    }
}

#[test]
fn every_object_of_an_incident_is_diagnosed_with_its_cause() {
    let runbooks = runbooks::runbooks();
    let profile = profile("seed-lab").unwrap();
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    for name in [
        "dump",
        "controllers/three-blades",
        "controllers/one-blade-dead",
    ] {
        let read = dump::read(&fixtures.join(name)).unwrap();
        let events = read.inventory.events.iter();
        let newest: Option<Time> = events.filter_map(|event| event.last).max();
        assert_consistent(&DiagnosisInput {
            inventory: &read.inventory,
            logs: &read.logs,
            runbooks,
            profile: &profile,
            now: newest.filter(|_| name != "dump").unwrap_or_else(lab::now),
        });
    }
}

#[test]
fn the_command_does_not_call_the_root_of_an_incident_healthy() {
    let stopped = json!({"spec": {"replicas": 0}, "status": {"replicas": 0, "readyReplicas": 0}});
    let cluster = Cluster::healthy()
        .patch("Deployment", "api", stopped.clone())
        .patch("ReplicaSet", "api-1", stopped)
        .without("Pod", "api-1-a")
        .crashing("web")
        .log("web", "ERROR dial tcp api:80: connect: connection refused");
    cluster.with_case(assert_consistent);
    let folder = tempfile::tempdir().unwrap();
    cluster.write(folder.path());
    let home = tempfile::tempdir().unwrap();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args([
            "diagnose",
            "deploy/shop/api",
            "-o",
            "json",
            "--now",
            Cluster::NOW,
            "--dump",
        ])
        .arg(folder.path())
        .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, home.path())))
        .output()
        .unwrap();
    let diagnosis: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(diagnosis["fault"], true);
    assert_eq!(
        diagnosis["causes"][0]["id"],
        *cluster.scan().incidents[0].cause
    );
}
