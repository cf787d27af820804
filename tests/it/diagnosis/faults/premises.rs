//! Premises and risks in a user's runbook.

use redbutton::internal::{
    domain::ObjectRef,
    insight::diagnosis::{Cause, DiagnosisInput, Runbooks, diagnose, parse_runbooks},
};
use serde_json::json;

use super::resolve::crash;
use crate::common::cluster::Cluster;

const ERROR: &str = "FATAL index jammed\n";

fn runbook(id: &str, fields: &str) -> String {
    format!(
        "[[runbook]]\nid = '{id}'\ntitle = 't'\nwhy = 'w'\n{fields}\n[[runbook.match]]\non = 'log:app'\ntext = 'index jammed( by (?P<holder>.+))?'\n"
    )
}

/// Diagnoses `web` with one runbook, and returns its cause.
fn cause(cluster: &Cluster, id: &str, fields: &str) -> Option<Cause> {
    let runbooks = Runbooks::new(parse_runbooks("own.toml", &runbook(id, fields)).unwrap());
    let diagnosis = cluster.with_case(|case| {
        let case = DiagnosisInput {
            runbooks: &runbooks,
            ..*case
        };
        diagnose(&case, &ObjectRef::new("Pod", "shop", "web-1-a")).unwrap()
    });
    diagnosis.causes.into_iter().find(|cause| cause.id == id)
}

fn steps(fields: &str) -> Vec<String> {
    cause(&crash(ERROR), "own", fields).unwrap().fix.steps
}

#[test]
fn a_false_premise_drops_a_match_and_a_true_one_confirms_nothing() {
    let fields = "fix = ['f']\nwhen = { holder = '.+', replicas = '1' }";
    assert!(cause(&crash(ERROR), "own", fields).is_none());
    let held = cause(&crash("FATAL index jammed by api\n"), "own", fields).unwrap();
    assert!(held.confidence < 0.9);
    assert_eq!(held.why, "w");
}

#[test]
fn a_false_premise_drops_the_finding_of_a_rule() {
    let id = "app-error-unknown";
    let fields = "fix = ['f']\nunless = { privileged = 'true' }";
    let cluster = crash("FATAL no luck\n");
    assert!(cause(&cluster, id, fields).is_some());
    let privileged = cluster.container("web", json!({"securityContext": {"privileged": true}}));
    assert!(cause(&privileged, id, fields).is_none());
}

#[test]
fn an_unknown_fact_keeps_a_cause_but_not_a_step_that_requires_it() {
    let fields = "when = { non_root = 'true' }\nfix = [
        { text = 'a', when = { non_root = 'true' } },
        { text = 'b', unless = { non_root = 'true' } },
        { text = 'c', unless = { replicas = '1' } },
    ]";
    assert_eq!(steps(fields), ["b"]);
}

#[test]
fn a_risky_step_warns_and_says_if_its_cause_is_not_confirmed() {
    let fields = "fix = [{ text = 'Wipe it', loses = 'the index' }]\nglass = [{ text = 'open {ns}', exposes = 'all' }]";
    let expected = [
        "Wipe it. Warning: this can lose the index",
        "Break-glass: open shop   # warning: exposes all",
    ];
    let doubt = "Check the evidence first: the objects do not confirm this cause";
    assert_eq!(steps(fields)[0], format!("{}. {doubt}", expected[0]));
    assert_eq!(
        steps(&format!("{fields}\nconfirm = {{ ended = 'Error' }}")),
        expected
    );
}

#[test]
fn a_description_never_stands_in_a_command() {
    let fields =
        "fix = ['Run `kill {holder|the holder}`', 'Run oc get pods, and stop {holder|the holder}']
        glass = ['oc delete pod {holder|another pod}', 'oc get pods -n {other|default}']";
    let expected = [
        "Run oc get pods, and stop the holder",
        "Break-glass: oc get pods -n default",
    ];
    assert_eq!(steps(fields), expected);
}

#[test]
fn a_broken_step_is_reported_with_its_line() {
    for (step, word) in [
        ("{ text = 'a', looses = 'b' }", "looses"),
        (
            "{ text = 'a', when = { ready = '(' } }",
            "regular expression",
        ),
        ("{ text = 'a', unless = { Ready = 'b' } }", "name of a fact"),
        ("1", "a string, or a table"),
    ] {
        let error =
            parse_runbooks("own.toml", &runbook("own", &format!("fix = [{step}]"))).unwrap_err();
        assert!(error.line == 5 && error.why.contains(word), "{error}");
    }
}
