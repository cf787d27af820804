use serde_json::{Value, json};

use super::{events::Row, parse};
use crate::domain::Time;

const CRASH: &str = include_str!("../../../../tests/fixtures/describe/crash.txt");
const OTHERS: &str = include_str!("../../../../tests/fixtures/describe/others.txt");

fn now() -> Time {
    "2026-03-03T09:00:00Z".parse().unwrap()
}

fn manifests(text: &str) -> Vec<Value> {
    let all = parse(text).descriptions.into_iter();
    all.flat_map(|description| description.manifests(now()))
        .collect()
}

#[test]
fn pod_is_read_with_its_events_and_its_time() {
    let [_, event, pod] = manifests(CRASH).try_into().unwrap();
    assert_eq!(event["count"], 12);
    assert_eq!(event["lastTimestamp"], "2026-03-03T08:57:00Z");
    assert_eq!(
        pod["metadata"]["annotations"],
        json!({"example.com/owner": "shop team"})
    );
    let end = &pod["status"]["containerStatuses"][0]["lastState"]["terminated"];
    assert_eq!(
        end["message"],
        "loading the catalogue\nStatus: 3 of 9 parts"
    );
    assert_eq!(end["exitCode"], 137);
    let container = &pod["spec"]["containers"][0];
    assert_eq!(container["ports"][1]["protocol"], "UDP");
    assert_eq!(container["livenessProbe"]["httpGet"]["port"], 8080);
    assert_eq!(
        container["env"][1]["valueFrom"]["secretKeyRef"]["name"],
        "db"
    );
    assert_eq!(container["volumeMounts"][0]["subPath"], "web");
    assert_eq!(parse(CRASH).descriptions[0].printed_after(), Some(now()));
}

#[test]
fn pasting_changes_nothing() {
    let plain = format!("{CRASH}\n\n{OTHERS}");
    let prefixed = |prefix: &str| {
        plain
            .lines()
            .map(|line| format!("{prefix}{line}\n"))
            .collect::<String>()
    };
    for pasted in [
        format!(
            "It fails:\n```console\n$ oc describe pod web\n{CRASH}```\nAnd:\n```{OTHERS}```\nAny idea?"
        ),
        format!("{CRASH}[me@host ~]$ kubectl describe -f .\n{OTHERS}\nThanks"),
        plain.replace('\n', "\r\n"),
        plain.replace('\n', "\n\n"),
        plain.replace("  ", "\u{a0} "),
        plain.replace("Name:  ", "\u{1b}[1mName:\u{1b}[0m\t"),
        prefixed("    ").trim_start().to_owned(),
        prefixed("\t"),
        prefixed("> "),
    ] {
        assert_eq!(parse(&pasted).skipped, [""; 0], "{pasted}");
        assert_eq!(manifests(&pasted), manifests(&plain), "{pasted}");
    }
}

#[test]
fn events_of_all_versions_are_read() {
    for row in [
        "Warning  Failed  3m (x4 over 1h2m)  kubelet  spec.containers{web}: No such image",
        "Warning Failed 3m (x4 over 62m) kubelet, worker-1 No such image",
        "62m  3m  4  {kubelet worker-1}  spec.containers{web}  Warning  Failed  No such image",
    ] {
        let event = Row::parse(row).unwrap().manifest(&Value::Null, 0, now());
        assert_eq!(event["message"], "No such image", "{row}");
        assert_eq!(event["source"]["component"], "kubelet", "{row}");
        assert_eq!(event["firstTimestamp"], "2026-03-03T07:58:00Z", "{row}");
    }
    let row = Row::parse("Warning  FailedScheduling  <unknown>    0/3 nodes are available");
    assert_eq!(row.unwrap().message, "0/3 nodes are available");
}

#[test]
fn what_is_not_read_is_reported_without_its_data() {
    let head = "Name:  x\nNamespace:  shop\n";
    for (text, reason) in [
        (
            format!("{head}Type:  Opaque\n\nData\n====\ntoken:  hunter2\n"),
            "Secret",
        ),
        (
            format!("{head}\nData\n====\nNode: hunter2\nEvents:  <none>\n"),
            "ConfigMap",
        ),
        (format!("{head}Requested Host:  shop.example\n"), "Route"),
        (
            CRASH.lines().map(str::trim).collect::<Vec<_>>().join("\n"),
            "indentation",
        ),
        (
            CRASH.split("Events:").next().unwrap().to_owned(),
            "only in part",
        ),
    ] {
        let parsed = parse(&text);
        assert!(!format!("{parsed:?}").contains("hunter2"));
        assert!(parsed.skipped[0].contains(reason), "{parsed:?}");
    }
}

#[test]
fn mutated_text_never_panics() {
    const PIECES: [&str; 12] = [
        "",
        "\n",
        " ",
        ":",
        "\t",
        "é",
        "(",
        ")",
        "Events:\n",
        "99999y",
        "\u{1b}",
        "Name: x\nLabels:\n",
    ];
    let mut random = fastrand::Rng::with_seed(23);
    let mut read = 0;
    for _ in 0..400 {
        let mut text: Vec<char> = [CRASH, OTHERS][random.usize(..2)].chars().collect();
        for _ in 0..random.usize(1..30) {
            let start = random.usize(..=text.len());
            let end = text.len().min(start + random.usize(..12));
            text.splice(start..end, PIECES[random.usize(..PIECES.len())].chars());
        }
        for description in parse(&String::from_iter(text)).descriptions {
            let now = description.printed_after().unwrap_or_else(now);
            read += description.manifests(now).len();
        }
    }
    assert!(read > 400, "{read}");
}
