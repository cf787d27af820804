//! What `diagnose --ask` sends to a model, in the first round and at the model's request.

use std::{fs, path::Path, process::Command};

use serde_json::json;

use super::{
    Leaks, assert_shows,
    sources::{Live, write_dump},
};
use crate::{
    common::run::Run,
    support::model::{ScriptedModel, says},
};

/// Asks a model that requests everything that holds a secret. Returns all that it was sent.
fn ask(config: &str, source: (&str, &Path)) -> String {
    let read = |object: &str, what: &str| json!({"object": object, "what": what});
    let objects = [
        "secret/homer/leaky",
        "cm/homer/leaky",
        "app/openshift-gitops/leaky",
    ];
    let logs = ["log", "previous-log"].map(|what| read("pod/homer/leaky", what));
    let edit = json!({"object": "cm/homer/leaky", "path": "data.mode", "value": "safe"});
    let model = ScriptedModel::start(vec![
        says(json!({"read": objects.map(|object| read(object, "manifest"))})),
        says(json!({"read": logs})),
        says(json!({"cause": "unknown", "edits": [edit]})),
    ]);
    let [settings, home] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let file = settings.path().join("config.toml");
    fs::write(
        &file,
        format!(
            "{config}\n{}token = {{ env = 'KEY' }}\nnamespaces = ['*']\n",
            model.config()
        ),
    )
    .unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command.env_clear().env("HOME", home.path());
    command.env("REDBUTTON_LOG", "trace").env("KEY", "CANARYk1");
    command
        .arg("--config")
        .arg(file)
        .arg(source.0)
        .arg(source.1);
    let run = Run::of(command.args(["diagnose", "pod/homer/leaky", "--ask", "--yes"]));
    let bodies = model.take_bodies();
    assert_eq!(bodies.len(), 3, "{run:?}");
    let sent = format!("{:#}", json!(bodies));
    let mut leaks = Leaks::default();
    leaks.search("sent", &sent.replace("\\n", "\n"));
    leaks.search("printed", &(run.stdout + &run.stderr));
    leaks.search_files(home.path());
    leaks.assert_none();
    sent
}

const EXPECTED: [&str; 5] = [
    "postgres://u:***@db:5432/x: connection refused",
    "https://bob:***@git.example/r.git",
    "amqp://app:***@mq",
    "mode = fast",
    "secret/homer/leaky",
];

#[test]
fn a_model_is_sent_no_secret_of_a_dump() {
    let dump = tempfile::tempdir().unwrap();
    write_dump(dump.path());
    assert_shows(&ask("", ("--dump", dump.path())), &EXPECTED);
}

#[test]
fn a_model_is_sent_no_secret_of_a_server() {
    let live = Live::open();
    let config = fs::read_to_string(live.session.file_path("config.toml")).unwrap();
    let kubeconfig = live.session.file_path("kubeconfig");
    assert_shows(&ask(&config, ("--kubeconfig", &kubeconfig)), &EXPECTED);
}
