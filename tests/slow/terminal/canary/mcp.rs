//! Every tool of the MCP server.

use std::{ffi::OsStr, path::Path};

use serde_json::{Value, json};

use super::{
    Leaks, assert_shows,
    sources::{Live, write_dump},
};
use crate::support::mcp::Client;

const POD: &str = "pod/homer/leaky";
const APP: &str = "app/openshift-gitops/leaky";

/// Returns the arguments of each call of a tool. Every tool must be listed.
fn calls(tool: &str) -> Vec<Value> {
    let about = |subjects: &[&str]| -> Vec<Value> {
        subjects.iter().map(|it| json!({"subject": it})).collect()
    };
    let objects = [
        POD,
        APP,
        "cm/homer/leaky",
        "secret/homer/leaky",
        "pve-node/leaky",
    ];
    let command = json!({"kind": "command", "command": "redis-cli --pass CANARYr3 flushall"});
    match tool {
        "overview" | "capacity" | "policy" => vec![json!({})],
        "diagnose" | "timeline" => [vec![json!({})], about(&objects)].concat(),
        "evidence" => about(&objects),
        "get" => [
            about(&objects),
            about(&["events", "secrets", "apps", "pods"]),
        ]
        .concat(),
        "logs" => vec![
            json!({"subject": POD}),
            json!({"subject": POD, "previous": true}),
            json!({"subject": POD, "contains": "canary"}),
        ],
        "check_push" => vec![json!({"base": "no-such-commit"})],
        "search_journal" => vec![json!({"query": "leaky"})],
        "propose_fix" => vec![
            json!({"subject": POD}),
            json!({"subject": "cm/homer/leaky", "values": [{"path": "data.DB_PASSWORD", "value": null}]}),
            json!({"subject": "secret/homer/leaky", "values": [{"path": "data.blob", "value": ""}]}),
        ],
        "request_change" => {
            vec![json!({"change": command, "reason": "test", "timeout_seconds": 1})]
        }
        _ => panic!("list the arguments of `{tool}`"),
    }
}

/// Calls every tool, and returns all pages of all answers.
fn call_all(options: &[&Path]) -> String {
    let home = tempfile::tempdir().unwrap();
    let env = [
        ("HOME", home.path().as_os_str()),
        ("REDBUTTON_LOG", OsStr::new("trace")),
    ];
    let options = [options, &[Path::new("--read-secrets")]].concat();
    let mut client = Client::with_env(&options, &env);
    let mut leaks = Leaks::default();
    let mut all = String::new();
    leaks.search("initialize", &client.server.to_string());
    for tool in client.tools() {
        let name = tool["name"].as_str().unwrap();
        for mut arguments in calls(name) {
            for next in 2.. {
                let text = client.call(name, arguments.clone()).text;
                leaks.search(&format!("{name} {arguments}"), &text);
                all += &text;
                if !text.contains(&format!("\"page\": {next}")) {
                    break;
                }
                arguments["page"] = next.into();
            }
        }
    }
    drop(client);
    leaks.search_files(home.path());
    leaks.assert_none();
    let expected = [
        "postgres://u:***@db:5432/x: connection refused",
        "https://bob:***@git.example/r.git",
        "amqp://app:***@mq",
        "mode = fast",
        "the last 0 of 0 matching lines",
    ];
    assert_shows(&all, &expected);
    assert!(!all.contains("fit its input schema"), "{all}");
    all
}

#[test]
fn no_tool_returns_a_secret_of_a_dump() {
    let dump = tempfile::tempdir().unwrap();
    write_dump(dump.path());
    call_all(&[Path::new("--dump"), dump.path()]);
}

#[test]
fn no_tool_returns_a_secret_of_a_server() {
    let live = Live::open();
    let [config, kubeconfig] =
        ["config.toml", "kubeconfig"].map(|name| live.session.file_path(name));
    let all = call_all(&[
        Path::new("--config"),
        &config,
        Path::new("--kubeconfig"),
        &kubeconfig,
    ]);
    assert_shows(&all, &["mount -o password=***"]);
}
