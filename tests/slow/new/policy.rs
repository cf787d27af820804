//! Tests that the generated manifests pass the policy checks.

use serde_json::Value;

use super::{
    Home,
    cases::{self, Case},
};
use crate::common::skip::is_installed;

fn assert_no_findings(case: &Case) {
    let home = Home::new();
    std::fs::write(home.checkout().join("all.yaml"), &case.manifests).unwrap();
    let (_, stdout, stderr) = home.output(&format!(
        "policy --dump . -o json --profile {}",
        case.profile
    ));
    let evaluation: Value = serde_json::from_str(&stdout)
        .unwrap_or_else(|err| panic!("{}: {err}: {stderr}", case.line));
    assert!(!case.manifests.contains("kind: Secret\n"), "{}", case.line);
    let is_fuse_sidecar = |finding: &&Value| {
        case.is_media() && finding["id"] == "privileged-container" && finding["severity"] == "low"
    };
    let findings = evaluation["findings"].as_array().unwrap().iter();
    let findings: Vec<_> = findings
        .filter(|finding| !is_fuse_sidecar(finding))
        .collect();
    assert!(findings.is_empty(), "{}: {findings:#?}", case.line);
}

#[test]
fn the_output_of_new_builds_and_has_no_finding() {
    if !is_installed("kustomize") {
        return;
    }
    cases::of_new().iter().for_each(assert_no_findings);
}

#[test]
fn the_output_of_advise_has_no_finding() {
    cases::of_advise().iter().for_each(assert_no_findings);
}
