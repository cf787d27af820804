//! `init` and the console set up a model that the user has, and run none.

use std::{fs, os::unix::fs::PermissionsExt};

use serde_json::json;

use super::{Home, POD};
use crate::{
    common::pty::{Screen, program},
    support::{init::answer, mock_server::Response, model::ScriptedModel},
};

/// A home with the programs `pi` and `llm`, and an Ollama with one model that is local.
fn equipped() -> (Home, ScriptedModel) {
    let home = Home::with_config("# mine\n");
    for name in ["bin/pi", "bin/llm"] {
        home.write(name, "#!/bin/sh\n: > \"$HOME/ran\"\n");
        fs::set_permissions(home.0.path().join(name), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let models = json!({"models": [
        {"name": "far:1b", "remote_host": "https://models.example"}, {"name": "text-embed:1"}, {"name": "near:8b"},
    ]});
    (
        home,
        ScriptedModel::start(vec![Response::Status(200, models.to_string())]),
    )
}

fn start(home: &Home, ollama: &ScriptedModel, arguments: &[&str]) -> Screen {
    let arguments = [&["--config", "config.toml"], arguments].concat();
    let mut command = program(&arguments, home.0.path(), None);
    command.cwd(home.0.path());
    command.env("OLLAMA_HOST", &ollama.server.address);
    Screen::spawn(command)
}

#[track_caller]
fn assert_nothing_was_sent(home: &Home, ollama: &ScriptedModel) {
    assert!(!home.0.path().join("ran").exists());
    let requests = ollama.server.take_requests();
    assert!(
        requests
            .iter()
            .all(|request| request.starts_with("GET /api/tags ")),
        "{requests:?}"
    );
}

#[test]
fn init_offers_the_programs_and_the_local_models() {
    for (choice, saved) in [
        ("pi", "\"--no-tools\""),
        ("llm", "\"--no-log\""),
        ("near", "model = \"near:8b\""),
    ] {
        let (home, ollama) = equipped();
        let mut screen = start(&home, &ollama, &["init"]);
        let sources = ["Argo CD", "Prometheus", "Alertmanager", "Proxmox VE"]
            .map(|name| format!("Address of {name}"));
        let skipped = sources.iter().map(|question| (question.as_str(), "skip"));
        let answers: Vec<_> = skipped.chain([("(pi, llm, near:8b)", choice)]).collect();
        answer(&mut screen, &answers);
        screen.end();
        let config = home.read("config.toml");
        assert!(
            config.contains("# mine") && config.contains(saved),
            "{config}"
        );
        // The choice is no consent.
        assert!(
            home.diagnose(&["--ask"])
                .stderr
                .contains("needs your consent")
        );
        assert_nothing_was_sent(&home, &ollama);
    }
}

#[test]
fn the_key_sets_up_a_model_and_then_shows_the_question() {
    let (home, ollama) = equipped();
    // A lock that another program keeps on the folder does not block the save.
    let folder = fs::File::open(home.0.path()).unwrap();
    folder.lock().unwrap();
    let mut screen = start(&home, &ollama, &["--dump", "dump"]);
    screen.wait("fast-mode");
    screen.send("\r");
    screen.wait("Ask a model: press A");
    screen.send("A");
    screen.wait("▸ pi: its default model");
    screen.send("j");
    screen.wait("▸ llm: its default model");
    screen.send("\r");
    screen.wait("the command `llm prompt --no-log");
    screen.wait(POD);
    assert!(home.read("config.toml").contains("command = [\"llm\""));
    assert_nothing_was_sent(&home, &ollama);
}
