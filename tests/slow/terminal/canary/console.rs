//! The screens of the console, and the output and the journal entries of typed commands.

use ratatui::buffer::Cell;
use redbutton::internal::{
    domain::{DiffLine, Key, Kind},
    sources::{
        argocd::{ArgoSettings, Credentials, Session, details},
        dump,
    },
};
use serde_json::{Value, json};

use super::{
    Leaks, assert_shows,
    sources::{Live, config_map, pod, write_dump},
};
use crate::{
    common::{
        pty::Screen,
        screen::{app_on, frame, press, theme},
    },
    support::mock_server::{MockServer, Response},
};

#[test]
fn no_table_details_or_timeline_shows_a_secret() {
    const WIDTH: u16 = 240;
    let folder = tempfile::tempdir().unwrap();
    write_dump(folder.path());
    let mut app = app_on(dump::read(folder.path()).unwrap(), theme("dark"));
    let kinds = Kind::ALL.iter().map(|kind| kind.resource().plural);
    let mut leaks = Leaks::default();
    let mut shown = String::new();
    for table in kinds.chain(["incidents", "symptoms", "timeline", "policy"]) {
        for keys in ["", "<enter>", "t", "0"] {
            press(&mut app, &format!("<esc>0:{table}<enter>{keys}"));
            for row in frame(&mut app, WIDTH, 80).content.chunks(WIDTH.into()) {
                let line: String = row.iter().map(Cell::symbol).collect();
                leaks.search(&format!(":{table} {keys}"), &line);
                shown.extend([line.trim_end(), "\n"]);
            }
        }
    }
    leaks.assert_none();
    assert_shows(&shown, &["bob:***@git", "app:***@mq", "token=***"]);
}

/// Waits for a text, and searches every frame until then.
fn wait(screen: &mut Screen, expected: &str) {
    screen.wait_until(expected, |text| {
        let mut leaks = Leaks::default();
        leaks.search(expected, text);
        leaks.assert_none();
        text.contains(expected)
    });
}

#[test]
fn no_screen_that_reads_from_a_server_shows_a_secret() {
    let mut live = Live::open();
    let screen = &mut live.session.screen;
    screen.resize(70, 220);
    for (table, row, key, expected) in [
        ("pods", "leaky", "L", "postgres://u:***@db"),
        ("pods", "leaky", "y", "MYSQL_PWD"),
        ("apps", "leaky", "d", "https://***@git.example"),
        ("alerts", "Leaky", "\r", "https://u:***@nas"),
        ("tasks", "mount", "\r", "smb://u:***@nas"),
    ] {
        screen.row(table, row);
        screen.send(key);
        wait(screen, expected);
    }
    let mut leaks = Leaks::default();
    leaks.search("the terminal", &String::from_utf8_lossy(&screen.raw));
    leaks.search_files(live.session.state.path());
    leaks.assert_none();
}

const SECRET_YAML: &str = r#"data:
  blob: Q0FOQVJZczE=
kind: Secret
metadata:
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: |
      {"kind":"Secret","stringData":{"blob":"CANARYs2"}}"#;
const POD_YAML: &str = "containers:
- args:
  - --token
  - CANARYa2
  env:
  - name: DB_PASSWORD
    value: CANARYe1 and
      CANARYe2
  - name: MODE
    value: fast";
const DESCRIBED: &str = "Data
====
DB_PASSWORD:
----
CANARYc1

app.conf:
----
password CANARYc2
mode slow";
const PARAMETERS: &str = "NAME               VALUE
auth.rootPassword  CANARYh1
image.tag          next";

#[test]
fn typed_commands_leave_no_secret_on_the_screen_or_in_the_journal() {
    let mut live = Live::open();
    let session = &mut live.session;
    let outputs = tempfile::tempdir().unwrap();
    let file = outputs.path().join("output");
    session.script("kubectl", &format!("cat {file:?}"));
    session.screen.resize(120, 220);
    let pretty = |object: Value| format!("{object:#}");
    let pod = pretty(pod());
    let config_map = pretty(config_map());
    session.screen.break_glass("rotating");
    for (command, output, expected) in [
        ("get secret a -o yaml", SECRET_YAML, "blob: ***"),
        ("get -f a.yaml -o yaml", SECRET_YAML, "blob: ***"),
        ("get pod a -o yaml", POD_YAML, "value: fast"),
        ("get pod a -o json", pod.as_str(), r#""value": "***""#),
        ("get cm a -o json", config_map.as_str(), "mode = fast"),
        ("logs a", PARAMETERS, "image.tag"),
        ("describe cm a", DESCRIBED, "mode slow"),
        ("get secret a -o jsonpath='{.data.blob}'", "CANARY", "(not"),
        ("get secret a -o jsonpath='{.type}'", "Opaque", "Opaque"),
        ("get cm a -o jsonpath='{.data.DB_PASS}'", "CANARY", "(not"),
    ] {
        std::fs::write(&file, output).unwrap();
        session.screen.send(&format!(":kubectl {command}\r"));
        wait(&mut session.screen, "[exit status: 0]");
        wait(&mut session.screen, expected);
        session.screen.close("[exit status: 0]");
    }
    let echo = r#"echo 'Invalid value: "map[data:map[blob:CANARYj0]]"' >&2; exit 1"#;
    session.script("kubectl", echo);

    for command in [
        r#"patch secret leaky -n homer -p '{"stringData":{"blob":"CANARYj1"}}'"#,
        r#"patch secret/leaky -n homer --patch="{\"data\":{\"blob\":\"Q0FOQVJZajI=\"}}""#,
        "patch secret leaky -n homer -p 'stringData: {blob: CANARYj3}'",
        r#"patch secret leaky -n homer -p '{"stringData":{"blob":"CANARYj4"'"#,
        r#"patch secret leaky -n homer --type=json -p '[{"op":"add","path":"/data/a","value":"CANARYj5"}]'"#,
    ] {
        // The command bar and the dialog show what the user has typed.
        session.screen.send(&format!(":kubectl {command}\r"));
        session.screen.proceed();
        session.screen.wait("[exit status: 1]");
        wait(&mut session.screen, "data:map[***");
        session.screen.close("[exit status: 1]");
    }
    let mut leaks = Leaks::default();
    leaks.search("the journal", &session.journal());
    leaks.search_files(&session.state.path().join("redbutton"));
    leaks.assert_none();
    assert_shows(&session.journal(), &["stringData", "blob", "/data/a"]);
    assert_eq!(session.verify_journal().0, 0);
}

#[tokio::test]
async fn a_diff_hides_both_sides_and_shows_which_secrets_changed() {
    let item = |object: Value, from: &str| {
        let live = object.to_string();
        let target = live.replace(from, &format!("{from}new"));
        json!({"modified": true, "liveState": live, "targetState": target})
    };
    let missing = json!({"liveState": "null", "targetState": pod().to_string()});
    let items = [
        item(pod(), "CANARYe1"),
        item(config_map(), "CANARYc3"),
        missing,
    ];
    let body = json!({"items": items}).to_string();
    let server = MockServer::start(move |_| Response::Status(200, body.clone())).await;
    let settings = ArgoSettings {
        name: "gitops".into(),
        url: server.url(),
        credentials: Credentials::Token("madeup".into()),
        session: Session::default(),
        timeout: Default::default(),
        ca_file: None,
        fingerprint: None,
        relist: ArgoSettings::RELIST,
    };
    let read = details(&settings, &Key::new("argocd", "a"), "default").await;
    let differences = read.unwrap().differences;
    let mut leaks = Leaks::default();
    leaks.search("the diff", &format!("{differences:#?}"));
    leaks.assert_none();
    let added = |at: usize| -> Vec<&str> {
        let lines = differences[at].lines.iter();
        let added = lines.filter_map(|line| match line {
            DiffLine::Wanted(text) => Some(text.trim()),
            _ => None,
        });
        added.collect()
    };
    assert_eq!(added(0), ["value: (not shown) (changed)"]);
    assert_eq!(added(1), ["url = postgres://u:***@db:5432/x (changed)"]);
    assert!(added(2).contains(&"value: (not shown)"));
}
