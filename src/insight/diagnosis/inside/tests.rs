//! From a diagnosis and the script's output to the new diagnosis.

use serde_json::{Value, json};

use super::{Inspection, NoTarget, Report, assess};
use crate::{
    domain::{LogBook, LogKey, ObjectRef, Profile, Time},
    insight::diagnosis::{
        Cause, CheckResult, Diagnosis, DiagnosisInput, Evidence, Fix, Origin, Runbooks,
        bundled_runbooks, causes, confidence,
    },
    inventory::Inventory,
    sources::dump,
};

const ANY_8080: &str = "listen 00000000:1F90\nsockets";
const ANY_80: &str = "listen 00000000000000000000000000000000:0050\nsockets";
const LOOPBACK_8080: &str = "listen 00000000000000000000000001000000:1F90\nsockets";

/// A running pod that is not ready, with a probe on port 8080 and a volume at /data.
fn pod() -> Value {
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "web", "namespace": "shop", "uid": "web"},
        "spec": {
            "containers": [{
                "name": "app", "image": "app",
                "env": [{"name": "DB_URL", "value": "postgres://app:hunter2@db.example:5432/app"}],
                "readinessProbe": {"tcpSocket": {"port": 8080}},
                "volumeMounts": [{"name": "data", "mountPath": "/data"}],
            }],
            "volumes": [{"name": "data", "emptyDir": {}}],
        },
        "status": {
            "phase": "Running",
            "containerStatuses": [{"name": "app", "ready": false, "state": {"running": {}}}],
        },
    })
}

fn inventory(pod: &Value) -> Inventory {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("pod.json"), pod.to_string()).unwrap();
    dump::read(folder.path()).unwrap().inventory
}

/// Returns a diagnosis with one cause, which quotes a line of the log.
fn diagnosis(runbook: &str, line: &str) -> Diagnosis {
    let subject = ObjectRef::new("Pod", "shop", "web");
    let evidence = Evidence {
        from: Origin::Log,
        reference: "log shop/web app".into(),
        quote: line.into(),
        supports: true,
        context: None,
        telling: None,
        object: subject.clone(),
        log: Some(LogKey::of(&subject.key, &"app".into(), false)),
    };
    let cause = Cause {
        id: runbook.into(),
        title: runbook.into(),
        confidence: confidence::SUPPORTED,
        object: subject.clone(),
        evidence: vec![evidence],
        fix: Fix::default(),
        why: String::new(),
        runbook: runbook.into(),
        seen: Vec::new(),
    };
    Diagnosis {
        subject,
        state: "Running".into(),
        fault: true,
        on_its_way: false,
        causes: vec![cause],
        checks: Vec::new(),
        wanted: Vec::new(),
    }
}

fn inspected(pod: &Value, mut diagnosis: Diagnosis, results: &str) -> Diagnosis {
    let inventory = inventory(pod);
    let inspection = Inspection::plan(&inventory, &diagnosis).unwrap();
    let report = Report::parse(&format!("begin\nuser 1000 0\n{results}\nend\n")).unwrap();
    let input = DiagnosisInput {
        inventory: &inventory,
        logs: &LogBook::new(),
        runbooks: &Runbooks::new(bundled_runbooks().unwrap()),
        profile: &Profile::default(),
        now: Time::UNIX_EPOCH,
    };
    assess(&input, &inspection, &report).apply(&mut diagnosis);
    diagnosis
}

#[test]
fn results_confirm_refute_or_leave_a_cause() {
    const DENIED: &str = "open /data/db: permission denied";
    const LOOKUP: &str = "dial tcp: lookup db.example: no such host";
    const REFUSED: &str = "dial tcp db.example:5432: connection refused";
    const FOREIGN: &str = "path 0 directory r- rw 999:999:755 /data";
    const OWN: &str = "path 0 directory rw rw 1000:0:755 /data";
    let unknown = causes::READINESS_PROBE_FAILING;
    let port = causes::READINESS_PROBE_PORT;
    let volume = causes::PERMISSION_DENIED_VOLUME;
    let dns = causes::DNS_LOOKUP_FAILED;
    let refused = causes::DEPENDENCY_REFUSED;
    #[rustfmt::skip]
    let cases = [
        (unknown, "", LOOPBACK_8080, causes::INSIDE_LOOPBACK_ONLY, "confirmed"),
        (unknown, "", ANY_80, port, "likely"),
        (unknown, "", "sockets", unknown, "likely"),
        (port, "", ANY_8080, port, "possible"),
        (port, "", "", port, "likely"),
        (volume, DENIED, FOREIGN, causes::INSIDE_VOLUME_OWNER, "confirmed"),
        (volume, DENIED, OWN, volume, "possible"),
        (volume, DENIED, &format!("process 33\n{OWN}"), volume, "likely"),
        (volume, DENIED, "path 0 directory r- rw 999:999:755 /elsewhere", volume, "likely"),
        (unknown, "", FOREIGN, unknown, "likely"),
        (unknown, LOOKUP, "name 0 unknown", causes::INSIDE_NAME_UNRESOLVED, "confirmed"),
        (unknown, "", "name 0 unknown", unknown, "likely"),
        (dns, LOOKUP, "name 0 unknown", dns, "likely"),
        (dns, LOOKUP, "name 0 resolved", dns, "possible"),
        (refused, REFUSED, "port 0 open", refused, "possible"),
        (refused, REFUSED, "port 0 refused", refused, "likely"),
    ];
    for (before, line, results, runbook, certainty) in cases {
        let after = inspected(&pod(), diagnosis(before, line), results);
        let first = &after.causes[0];
        let found = (&*first.runbook, first.certainty());
        assert_eq!(found, (runbook, certainty), "{before}: {results}");
    }
}

#[test]
fn loopback_is_no_fault_if_the_probe_reaches_it() {
    let mut on_host = pod();
    let mut ready = pod();
    on_host["spec"]["hostNetwork"] = true.into();
    ready["status"]["containerStatuses"][0]["ready"] = true.into();
    for pod in [on_host, ready] {
        let after = inspected(&pod, diagnosis(causes::OOM_KILLED, ""), LOOPBACK_8080);
        assert_eq!(after.causes.len(), 1);
    }
}

#[test]
fn a_check_without_a_result_is_not_checked() {
    let after = inspected(
        &pod(),
        diagnosis(causes::OOM_KILLED, ""),
        "port x\nlisten 1:2",
    );
    let checks = after.checks.iter();
    let unknown = checks.filter(|check| check.result == CheckResult::Unknown);
    let titles: Vec<&str> = unknown.map(|check| check.title.as_str()).collect();
    let expected = [
        "inside: listening ports",
        "inside: /data is writable",
        "inside: db.example resolves",
        "inside: db.example:5432 answers",
    ];
    assert_eq!(titles, expected);
    assert!(Report::parse("error: no such pod\n").is_none());
}

#[test]
fn the_command_has_hosts_and_paths_as_arguments_and_no_password() {
    let before = diagnosis(causes::OOM_KILLED, "Permission denied: '/a b/$x'");
    let inspection = Inspection::plan(&inventory(&pod()), &before).unwrap();
    assert_eq!(
        inspection.command("oc").join("|"),
        "oc|exec|-i|-n|shop|pod/web|-c|app|--|sh|-s|--|\
         address|db.example|5432|path|/a b/$x|path|/data"
    );
}

#[test]
fn a_container_that_is_not_running_cannot_be_inspected() {
    let mut pod = pod();
    let waiting = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    pod["status"]["containerStatuses"][0]["state"] = waiting;
    let before = diagnosis(causes::OOM_KILLED, "");
    let err = Inspection::plan(&inventory(&pod), &before).unwrap_err();
    assert!(matches!(err, NoTarget::NotRunning { state, .. } if state == "CrashLoopBackOff"));
}

#[test]
fn results_expire_when_the_probe_or_the_pod_changes() {
    let before = diagnosis(causes::OOM_KILLED, "");
    let inspection = Inspection::plan(&inventory(&pod()), &before).unwrap();
    assert!(inspection.is_current(&inventory(&pod())));
    let mut replaced = pod();
    let mut changed = pod();
    replaced["metadata"]["uid"] = "another".into();
    changed["spec"]["containers"][0]["readinessProbe"]["tcpSocket"]["port"] = 80.into();
    assert!(!inspection.is_current(&inventory(&replaced)));
    assert!(!inspection.is_current(&inventory(&changed)));
}
