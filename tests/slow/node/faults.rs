//! Diagnosis of faults of real programs, from what the kubelet reports about them.

use serde_json::Value;

use super::{eventually, with_node};
use crate::support::healthy_logs::assert_no_cause;

/// A manifest in `tests/fixtures/node`, and the first cause that its diagnosis must have.
pub(super) struct Fault {
    pub manifest: &'static str,
    pub subject: &'static str,
    pub cause: &'static str,
    /// The kind of the object to fix.
    pub fix_at: &'static str,
    /// A part of the title.
    pub says: &'static str,
}

const FAULTS: &[Fault] = &[
    Fault {
        manifest: "oom",
        subject: "deploy/indexer",
        cause: "oom-killed",
        fix_at: "Deployment",
        says: "48Mi",
    },
    Fault {
        manifest: "secret-key",
        subject: "deploy/cache",
        cause: "missing-config-key",
        fix_at: "Deployment",
        says: "passwd",
    },
    Fault {
        manifest: "target-port",
        subject: "svc/web",
        cause: "service-target-port-mismatch",
        fix_at: "Service",
        says: "8080",
    },
    Fault {
        manifest: "missing-command",
        subject: "deploy/worker",
        cause: "command-not-found",
        fix_at: "Deployment",
        says: "command",
    },
    Fault {
        manifest: "liveness-path",
        subject: "deploy/web",
        cause: "liveness-probe-kill",
        fix_at: "Deployment",
        says: "404",
    },
    Fault {
        manifest: "config-line",
        subject: "deploy/web",
        cause: "app-config-error",
        fix_at: "ConfigMap",
        says: "line 3 of site.conf",
    },
    Fault {
        manifest: "ready-errors",
        subject: "deploy/writer",
        cause: "readonly-filesystem",
        fix_at: "Deployment",
        says: "readOnly",
    },
];

impl Fault {
    /// Returns the first cause of a diagnosis, if it is this fault's.
    pub fn found_in(&self, diagnosis: &Value) -> Result<Value, String> {
        let cause = &diagnosis["causes"][0];
        let title = cause["title"].as_str().unwrap_or_default();
        let is_found = diagnosis["fault"] == true
            && cause["id"] == self.cause
            && cause["object"]["kind"] == self.fix_at
            && title.contains(self.says);
        let found = is_found.then(|| cause.clone());
        found.ok_or_else(|| format!("{} in {}: {diagnosis:#}", self.cause, self.manifest))
    }
}

#[test]
fn each_fault_gets_its_cause() {
    with_node(|node| {
        // All are deployed first, so that they fail side by side.
        let deploy = |fault: &Fault| node.deploy(fault.manifest);
        let namespaces: Vec<_> = FAULTS.iter().map(deploy).collect();
        for (fault, namespace) in FAULTS.iter().zip(namespaces) {
            eventually(|| fault.found_in(&namespace.diagnose(&[fault.subject])));
        }
    });
}

#[test]
fn a_healthy_look_alike_stays_silent() {
    with_node(|node| {
        let namespace = node.deploy("healthy").ready();
        for subject in ["deploy/web", "svc/web"] {
            for arguments in [&[subject][..], &[subject, "--inside"]] {
                let diagnosis = namespace.diagnose(arguments);
                assert_eq!(diagnosis["fault"], false, "{diagnosis:#}");
            }
        }
        let all = namespace.diagnose(&[]);
        assert_eq!(all["incidents"], serde_json::json!([]), "{all:#}");
    });
}

#[test]
fn healthy_programs_log_no_cause() {
    with_node(|node| {
        let namespace = node.deploy("programs").ready();
        for program in ["nginx", "redis", "postgres", "mosquitto", "python"] {
            let log = eventually(|| {
                let log = namespace.kubectl(&["logs", "deploy/programs", "-c", program]);
                (!log.is_empty())
                    .then_some(log)
                    .ok_or(format!("{program} has logged nothing"))
            });
            assert_no_cause(program, &log);
        }
    });
}
