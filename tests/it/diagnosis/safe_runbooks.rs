//! Rules for the steps and patterns of all bundled runbooks.

use redbutton::internal::insight::diagnosis::LOG_TOPICS;
use regex::Regex;

use crate::common::runbooks::runbooks;

/// Wordings of a step that can lose data or widens permissions.
const RISKY: [&str; 6] = [
    r"privileged: true|anyuid|runAsUser: 0|add-scc-to-user|grant (\S+ )*SCC|to (securityContext\.)?capabilities\.add",
    r"passwordless sudo|no_root_squash|maproot|chmod (-R )?777|insecure-tls|allowInsecure|sslmode=disable",
    r"oc delete (secret|pvc|pv|ns|csv)\b|oc delete [^#]*--force|--delete-emptydir-data|remove (a|the) finalizer",
    r"pg_resetwal|check-aof --fix|xfs_repair -L|e2fsck -[fy]|wipefs -a|lvremove|vgremove|zfs destroy|rm -r",
    r"restore (a|the latest) backup|rebuild this|remove only the lock file|allowEmpty",
    r"(mount|use) an emptyDir",
];

fn has_warning(step: &str) -> bool {
    step.contains("· can lose ") || step.contains("· exposes ")
}

/// Asserts that no step of `fix` or `glass` is rejected.
#[track_caller]
fn assert_no_step(is_rejected: impl Fn(&str) -> bool) {
    let steps = runbooks()
        .iter()
        .flat_map(|runbook| runbook.fix.iter().chain(&runbook.glass));
    let rejected: Vec<_> = steps
        .map(ToString::to_string)
        .filter(|step| is_rejected(step))
        .collect();
    assert!(rejected.is_empty(), "{rejected:#?}");
}

#[test]
fn a_risky_step_has_a_warning() {
    let risky = Regex::new(&format!("(?i){}", RISKY.join("|"))).unwrap();
    // An emptyDir for sockets or shared memory puts no data at risk.
    assert_no_step(|step| {
        risky.is_match(step)
            && !has_warning(step)
            && !step.contains("contents are lost with the pod")
    });
}

#[test]
fn a_runbook_with_patterns_starts_with_a_safe_step() {
    let matched = runbooks()
        .iter()
        .filter(|runbook| !runbook.patterns.is_empty());
    let risky: Vec<_> = matched
        .filter(|runbook| {
            runbook
                .fix
                .first()
                .is_some_and(|step| !step.risks.is_empty())
        })
        .map(|runbook| &runbook.id)
        .collect();
    assert!(risky.is_empty(), "{risky:?}");
}

#[test]
fn no_step_has_a_blank_for_the_reader_or_a_placeholder_as_its_premise() {
    let blank = Regex::new(r"\s<[\w-]+>|^\{\w+\}[A-Z]").unwrap();
    assert_no_step(|step| blank.is_match(step));
}

#[test]
fn the_name_of_a_thing_is_no_failure() {
    let names = "checksum|jsonnet|shrink|ioerror|429|6003|DNS-01|_acme-challenge|Cloudflare API|rate limit|GPU|PCI|\
        required features|image format|devices.kubevirt.io/kvm|KVM kernel module|DirectoryLock|erofs|noauth|\
        featureCompatibilityVersion|RDB version|oom-kill-disable|virt-handler on node a";
    let others = [
        "event:Failed",
        "event:Error",
        "event:Migrated",
        "condition:Ready",
        "status",
        "sync",
    ];
    let mut matched = Vec::new();
    for name in names.split('|') {
        for topic in LOG_TOPICS.into_iter().chain(others) {
            let hits = runbooks().hits(topic, &format!("using {name}"), None);
            matched.extend(
                hits.iter()
                    .map(|hit| format!("{} on {topic}: {name}", hit.runbook.id)),
            );
        }
    }
    assert!(matched.is_empty(), "{matched:#?}");
}

#[test]
fn no_step_sends_the_reader_to_a_log_or_back_to_the_evidence() {
    let idle =
        Regex::new(r"(?i)\bread (the|its) ([\w-]+ )?logs?\b|^Start from the quoted \w+$").unwrap();
    assert_no_step(|step| idle.is_match(step));
}

#[test]
fn no_step_is_a_stock_phrase() {
    let stock = Regex::new(r"(?i)\bfind out why\b|^Commit and push").unwrap();
    assert_no_step(|step| stock.is_match(step));
}

/// Only a step that completes it, and so starts with "Then", may follow one that can lose data.
#[test]
fn a_step_that_loses_data_comes_after_those_that_do_not() {
    for runbook in runbooks().iter() {
        let rest = runbook.fix.iter().skip_while(|step| !step.loses_data());
        for step in rest.filter(|step| !step.loses_data()) {
            assert!(
                step.to_string().starts_with("Then "),
                "{}: {step}",
                runbook.id
            );
        }
    }
}
