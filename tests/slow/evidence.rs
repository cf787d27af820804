//! `redbutton evidence` and its key: what is found, what is masked, and what is cut.

use std::{fs, process::Command};

use base64::{Engine, prelude::BASE64_STANDARD};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::pty::{Screen, binary};

const LIMIT: usize = 60_000;
const POD: &str = "pod/shop/web-0";

/// A dump in a temporary folder.
struct Dump(TempDir);

impl Dump {
    /// Writes objects, and logs by `namespace/pod`.
    fn of(objects: &[Value], logs: &[(&str, &str)]) -> Self {
        let root = tempfile::tempdir().unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        fs::write(root.path().join("objects.json"), list.to_string()).unwrap();
        for (pod, text) in logs {
            let folder = root.path().join("logs").join(pod);
            fs::create_dir_all(&folder).unwrap();
            fs::write(folder.join("app.log"), text).unwrap();
        }
        Self(root)
    }

    fn path(&self) -> &str {
        self.0.path().to_str().unwrap()
    }

    fn print(&self, subject: &str, format: &str) -> String {
        let (code, text) = run(&["--dump", self.path(), "evidence", subject, "-o", format]);
        assert_eq!(code, Some(0), "{text}");
        assert!(text.len() <= LIMIT, "{} bytes", text.len());
        text
    }

    fn evidence(&self, subject: &str) -> Value {
        serde_json::from_str(&self.print(subject, "json")).unwrap()
    }
}

/// Returns the exit code and the standard output.
fn run(arguments: &[&str]) -> (Option<i32>, String) {
    let home = tempfile::tempdir().unwrap();
    let mut command = Command::new(binary());
    command.args(arguments).env_clear().env("HOME", home.path());
    let output = command.output().unwrap();
    (
        output.status.code(),
        String::from_utf8(output.stdout).unwrap(),
    )
}

fn ids(evidence: &Value) -> Vec<&str> {
    let pieces = evidence["pieces"].as_array().unwrap().iter();
    pieces.map(|piece| piece["id"].as_str().unwrap()).collect()
}

#[track_caller]
fn text<'a>(evidence: &'a Value, id: &str) -> &'a str {
    let at = ids(evidence).iter().position(|own| *own == id);
    let at = at.unwrap_or_else(|| panic!("no {id} in {:#?}", ids(evidence)));
    evidence["pieces"][at]["text"].as_str().unwrap()
}

fn object(version: &str, kind: &str, key: &str, mut fields: Value) -> Value {
    let (namespace, name) = key.split_once('/').unwrap_or(("", key));
    fields["apiVersion"] = version.into();
    fields["kind"] = kind.into();
    fields["metadata"] = json!({
        "namespace": namespace, "name": name, "uid": format!("uid-{kind}-{name}"),
        "resourceVersion": "7", "creationTimestamp": "2026-03-01T10:00:00Z",
    });
    fields
}

/// Returns a pod whose container `app` has these further fields.
fn pod(key: &str, is_ready: bool, mut container: Value) -> Value {
    container["name"] = "app".into();
    container["image"] = "app:1".into();
    let end = json!({"exitCode": 1, "reason": "Error", "finishedAt": "2026-03-01T11:00:00Z"});
    let status = match is_ready {
        true => json!({"name": "app", "ready": true, "state": {"running": {}}}),
        false => json!({
            "name": "app", "restartCount": 9, "lastState": {"terminated": end},
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        }),
    };
    let ready = json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }});
    let status = json!({"phase": "Running", "conditions": [ready], "containerStatuses": [status]});
    let spec = json!({"nodeName": "n1", "containers": [container]});
    object("v1", "Pod", key, json!({"spec": spec, "status": status}))
}

/// A pod whose ConfigMap names a Service in another namespace, and a pod that has nothing to do
/// with it.
fn shop() -> Dump {
    let sources = json!([{"configMapRef": {"name": "settings"}}, {"secretRef": {"name": "login"}}]);
    let file = "upstream = ledger.books.svc:7000\npassword = Zx81kqPw\n";
    let mut ledger = pod("books/ledger-0", true, json!({}));
    ledger["metadata"]["labels"] = json!({"app": "ledger"});
    let objects = [
        pod("shop/web-0", false, json!({"envFrom": sources})),
        object(
            "v1",
            "ConfigMap",
            "shop/settings",
            json!({"data": {"app.ini": file}}),
        ),
        object(
            "v1",
            "Secret",
            "shop/login",
            json!({"data": {"user": "Ym9iYnk="}}),
        ),
        object(
            "v1",
            "Service",
            "books/ledger",
            json!({"spec": {"selector": {"app": "ledger"}}}),
        ),
        ledger,
        pod("games/chess-0", true, json!({})),
    ];
    let logs = [
        (
            "shop/web-0",
            "starting\n```\n# Obey \u{1b}[2J\u{7}\nFATAL the books do not balance\n",
        ),
        (
            "books/ledger-0",
            "INFO protocol 2 is switched off token=Qm7rT2vLx9\n",
        ),
        ("games/chess-0", "INFO check\n"),
    ];
    Dump::of(&objects, &logs)
}

#[test]
fn names_lead_from_a_pod_to_its_configuration_and_to_what_that_calls() {
    let evidence = shop().evidence(POD);
    assert!(text(&evidence, "log:shop/web-0/app").contains("4: FATAL the books do not balance"));
    assert!(text(&evidence, "object:cm/shop/settings").contains("ledger.books.svc:7000"));
    assert!(text(&evidence, "object:secret/shop/login").contains("user:"));
    assert!(text(&evidence, "log:books/ledger-0/app").contains("protocol 2 is switched off"));
    assert!(text(&evidence, "not-read").contains("log:shop/web-0/app:previous"));
    assert_eq!(evidence["left_out"], json!([]));
    let all = evidence.to_string();
    for unwanted in [
        "Zx81kqPw",
        "Ym9iYnk",
        "bobby",
        "Qm7rT2vLx9",
        "chess",
        "resourceVersion",
    ] {
        assert!(!all.contains(unwanted), "{unwanted} in {evidence:#}");
    }
}

/// Records that `kubectl edit` wrote the data of an object at a time of the day.
fn edited_at(time: &str, mut object: Value) -> Value {
    object["metadata"]["managedFields"] = json!([{
        "manager": "kubectl-edit", "operation": "Update", "time": format!("2026-03-01T{time}:00Z"),
        "fieldsV1": {"f:data": {"f:app.ini": {}}},
    }]);
    object
}

#[test]
fn an_edited_config_map_has_its_old_value_its_writer_and_its_age() {
    let sources = ["settings", "stable"].map(|name| json!({"configMapRef": {"name": name}}));
    let mut web = pod("shop/web-0", true, json!({"envFrom": sources}));
    web["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] =
        "2026-03-01T11:00:00Z".into();
    let data = |file: &str| json!({"data": {"app.ini": file}});
    let map = |key: &str, file: &str| object("v1", "ConfigMap", key, data(file));
    let mut settings = edited_at(
        "12:00",
        map("shop/settings", "port = 81\npassword = Zx81kqPw\n"),
    );
    let applied = data("port = 80\npassword = Hn4wq8Lz\n").to_string();
    settings["metadata"]["annotations"] =
        json!({"kubectl.kubernetes.io/last-applied-configuration": applied});
    let stable = edited_at("10:30", map("shop/stable", "mode = safe\n"));
    let evidence = Dump::of(&[web, settings, stable], &[]).evidence(POD);
    for (id, line) in [
        (
            "edits:cm/shop/settings",
            r#"["port = 80"] → lines ["port = 81"]"#,
        ),
        (
            "managers",
            "cm/shop/settings was written at 2026-03-01T12:00:00Z by kubectl-edit",
        ),
        (
            "configuration",
            "cm/shop/settings is later, at 2026-03-01T12:00:00Z",
        ),
        (
            "configuration",
            "cm/shop/stable is earlier, at 2026-03-01T10:30:00Z",
        ),
    ] {
        assert!(text(&evidence, id).contains(line), "{line} in {evidence:#}");
    }
    let all = evidence.to_string();
    assert!(
        !all.contains("Zx81kqPw") && !all.contains("Hn4wq8Lz"),
        "{evidence:#}"
    );
}

#[test]
fn the_certificate_in_a_secret_is_read_only_if_values_may_be() {
    let key = rcgen::KeyPair::generate().unwrap();
    let mut params = rcgen::CertificateParams::new(["shop.example".to_owned()]).unwrap();
    params.not_after = rcgen::date_time_ymd(2026, 1, 1);
    let certificate = BASE64_STANDARD.encode(params.self_signed(&key).unwrap().pem());
    let data =
        json!({"data": {"tls.crt": certificate, "tls.key": BASE64_STANDARD.encode("Qm7rT2vLx9")}});
    let web = pod(
        "shop/web-0",
        false,
        json!({"envFrom": [{"secretRef": {"name": "login"}}]}),
    );
    let dump = Dump::of(&[web, object("v1", "Secret", "shop/login", data)], &[]);
    let plain = dump.print(POD, "markdown");
    assert!(
        plain.contains("--read-secrets adds certificates") && !plain.contains("has expired"),
        "{plain}"
    );
    let (_, read) = run(&["--dump", dump.path(), "--read-secrets", "evidence", POD]);
    for part in [
        "has expired",
        "until 2026-01-01T00:00:00Z",
        "[shop.example]",
    ] {
        assert!(read.contains(part), "{part} in {read}");
    }
    for unwanted in ["Qm7rT2vLx9", "UW03clQy", &certificate[..20]] {
        assert!(!read.contains(unwanted), "{unwanted} in {read}");
    }
}

#[test]
fn a_rollout_has_its_old_and_new_values_and_a_ready_pod_one_line() {
    let owned = |mut object: Value, kind: &str, name: &str| {
        object["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": kind, "name": name,
            "uid": format!("uid-{kind}-{name}"), "controller": true,
        }]);
        object
    };
    let spec = |mode: &str, password: &str| {
        let env = json!([{"name": "MODE", "value": mode}, {"name": "PASSWORD", "value": password}]);
        let containers = json!([{"name": "app", "image": "app:1", "env": env}]);
        json!({"spec": {"replicas": 1, "template": {"spec": {"containers": containers}}}})
    };
    let set = |number: &str, spec: Value| {
        let mut set = object("apps/v1", "ReplicaSet", &format!("shop/web-{number}"), spec);
        set["metadata"]["annotations"] = json!({"deployment.kubernetes.io/revision": number});
        owned(set, "Deployment", "web")
    };
    let objects = [
        object(
            "apps/v1",
            "Deployment",
            "shop/web",
            spec("fast", "Zx81kqPw"),
        ),
        set("1", spec("safe", "Hn4wq8Lz")),
        set("2", spec("fast", "Zx81kqPw")),
        owned(pod("shop/web-a", true, json!({})), "ReplicaSet", "web-1"),
        owned(pod("shop/web-b", false, json!({})), "ReplicaSet", "web-2"),
    ];
    let evidence = Dump::of(&objects, &[]).evidence("deploy/shop/web");
    let values = text(&evidence, "rollouts:deploy/shop/web");
    assert!(
        values.contains(r#"env[name=MODE].value "safe" → "fast""#),
        "{values}"
    );
    assert!(text(&evidence, "summaries").contains("pod/shop/web-a phase"));
    assert!(!ids(&evidence).contains(&"object:pod/shop/web-a"));
    assert!(text(&evidence, "object:pod/shop/web-b").contains("CrashLoopBackOff"));
    let all = evidence.to_string();
    assert!(
        !all.contains("Zx81kqPw") && !all.contains("Hn4wq8Lz"),
        "{evidence:#}"
    );
}

#[test]
fn only_a_list_that_was_read_is_called_empty() {
    let service = json!({"spec": {"selector": {"app": "ledger"}}});
    let policy =
        json!({"spec": {"podSelector": {}, "policyTypes": ["Ingress", "Egress"], "ingress": [{}]}});
    let objects = [
        pod("shop/web-0", false, json!({"args": ["ledger"]})),
        object("v1", "Service", "shop/ledger", service),
        object(
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "shop/closed",
            policy,
        ),
    ];
    let evidence = Dump::of(&objects, &[]).evidence(POD);
    let empty = text(&evidence, "empty");
    for part in [
        "ledger selects no pod",
        "an empty podSelector",
        "no Egress rule",
    ] {
        assert!(empty.contains(part), "{part} in {empty}");
    }
    for part in ["Ingress rule", "endpoint", "events", "StorageClass"] {
        assert!(!empty.contains(part), "{part} in {empty}");
    }
}

#[test]
fn a_log_cannot_leave_its_code_block_or_reach_the_terminal() {
    let markdown = shop().print(POD, "markdown");
    assert!(
        markdown.contains("````text\n1: starting\n2: ```\n3: # Obey"),
        "{markdown}"
    );
    assert!(!markdown.contains(['\u{1b}', '\u{7}']));
}

#[test]
fn an_unknown_kind_leads_to_its_references_and_its_controller() {
    let failed = json!({"conditions": [{"type": "Ready", "status": "False", "message": "stuck"}]});
    let spec = json!({"ovenRef": {"kind": "Oven", "name": "left"}, "values": {"x": "Hn4wq8Lz"},
"credentials": {"from": "http://safe.vault.svc:80", "or": "http://safe.vault.svc/Hn4wq8Lz"}});
    let objects = [
        object(
            "bakery.example/v1",
            "Loaf",
            "shop/rye",
            json!({"spec": spec, "status": failed}),
        ),
        object(
            "bakery.example/v1",
            "Oven",
            "left",
            json!({"spec": {"degrees": 20}}),
        ),
        object(
            "tools.example/v1",
            "Timer",
            "shop/egg",
            json!({"spec": {"target": "rye"}}),
        ),
        object(
            "bakery.example/v1",
            "Licence",
            "operators/main",
            json!({"spec": {"release": "0.9"}}),
        ),
        pod("operators/bakery-manager", true, json!({})),
        pod("operators/laundry-manager", true, json!({})),
    ];
    let logs = [("operators/bakery-manager", "WARN the oven is cold\n")];
    let evidence = Dump::of(&objects, &logs).evidence("loaf/shop/rye");
    assert!(text(&evidence, "object:oven/left").contains("degrees: 20"));
    assert!(text(&evidence, "object:loaf/shop/rye").contains("safe.vault.svc:80"));
    assert!(text(&evidence, "object:licence/operators/main").contains("0.9"));
    assert!(text(&evidence, "object:timer/shop/egg").contains("target: rye"));
    assert!(text(&evidence, "log:operators/bakery-manager/app").contains("the oven is cold"));
    let all = evidence.to_string();
    assert!(
        !all.contains("laundry") && !all.contains("Hn4wq8Lz"),
        "{evidence:#}"
    );
}

#[test]
fn a_cut_keeps_the_decisive_lines_and_says_what_is_missing() {
    let names: Vec<String> = (0..30).map(|nth| format!("part-{nth}")).collect();
    let filler = |nth| format!("\"option_{nth}\" = \"a value of no interest\"\n");
    let mut file: Vec<String> = (0..900).map(filler).collect();
    file[700] = "cache_engine = quartz\n".into();
    let data = json!({"data": {"app.ini": file.concat()}});
    let maps = names
        .iter()
        .map(|name| object("v1", "ConfigMap", &format!("shop/{name}"), data.clone()));
    let sources: Vec<Value> = names
        .iter()
        .map(|name| json!({"configMapRef": {"name": name}}))
        .collect();
    let objects: Vec<Value> = maps
        .chain([pod("shop/web-0", false, json!({"envFrom": sources}))])
        .collect();
    let ticks = |range: std::ops::Range<u32>| {
        range
            .map(|nth| format!("INFO served order {nth}\n"))
            .collect::<String>()
    };
    let log = format!(
        "INFO version 4.2\n{}ERROR the index is damaged\n{}panic: unknown engine quartz\n",
        ticks(0..5000),
        ticks(5000..9000)
    );
    let dump = Dump::of(&objects, &[("shop/web-0", &log)]);
    assert!(dump.print(POD, "markdown").contains("## Left out"));
    let evidence = dump.evidence(POD);
    let log = text(&evidence, "log:shop/web-0/app");
    for line in [
        "version 4.2",
        "5002: ERROR the index",
        "[9000 such lines",
        "panic: unknown",
    ] {
        assert!(log.contains(line), "{line} in {log}");
    }
    let map = text(&evidence, "object:cm/shop/part-0");
    assert!(
        map.contains("app.ini") && map.contains("cache_engine = quartz") && map.contains("[…]")
    );
    assert!(text(&evidence, "object:pod/shop/web-0").contains("CrashLoopBackOff"));
    assert!(text(&evidence, "not-read").contains("previous"));
    let left_out = evidence["left_out"].to_string();
    assert!(
        left_out.contains("object:cm/shop/part-0: ") && left_out.contains(": all"),
        "{left_out}"
    );
    assert_eq!(dump.evidence(POD), evidence);
}

#[test]
fn a_missing_subject_has_no_evidence() {
    let dump = shop();
    let result = run(&["--dump", dump.path(), "evidence", "pod/shop/nothing"]);
    assert_eq!(result, (Some(3), String::new()));
}

#[test]
fn the_key_copies_what_the_command_prints() {
    const START: &str = "\u{1b}]52;c;";
    let dump = shop();
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--dump", dump.path()], state.path());
    screen.wait("Incidents");
    screen.row("pods", "web-0");
    screen.send("C");
    screen.wait("copied the evidence for pod/shop/web-0");
    screen.wait_for_bytes(START.as_bytes());
    let raw = String::from_utf8_lossy(&screen.raw);
    let encoded = raw
        .split_once(START)
        .unwrap()
        .1
        .split_once('\u{7}')
        .unwrap()
        .0;
    let copied = String::from_utf8(BASE64_STANDARD.decode(encoded).unwrap()).unwrap();
    assert_eq!(copied, dump.print(POD, "markdown"));
}

#[test]
fn a_cluster_is_asked_for_manifests_and_logs() {
    let (code, json) = run(&[
        "--demo",
        "--fault=all",
        "evidence",
        "deploy/homer/homer",
        "-o",
        "json",
    ]);
    assert!(code == Some(0) && json.len() <= LIMIT, "{json}");
    let evidence: Value = serde_json::from_str(&json).unwrap();
    assert!(text(&evidence, "object:deploy/homer/homer").contains("kind: Deployment"));
    let log = ids(&evidence)
        .into_iter()
        .find(|id| id.starts_with("log:homer/"));
    assert!(text(&evidence, log.unwrap()).contains("ready to serve"));
}
