//! `diagnose --ask`, with a scripted model on loopback or in a shell script.

mod checks;
mod consent;
mod failures;
mod ollama;
mod question;
mod rounds;
mod setup;

use std::{fs, process::Command};

use serde_json::{Value, json};

use crate::{
    common::{run::Run, system::search_path},
    support::{mock_server::Response, model::ScriptedModel},
};

const POD: &str = "pod/shop/web";
const LOG_ID: &str = "log:shop/web/app";
const LOG_LINE: &str = "FATAL: the option fast-mode was removed in release 2";

/// A pod that crashes, its ConfigMap, and a ConfigMap of another namespace.
fn objects() -> [Value; 3] {
    let metadata = |name: &str| json!({"name": name, "namespace": "shop", "uid": name, "creationTimestamp": "2026-01-01T00:00:00Z"});
    let container = json!({"name": "app", "image": "web:2", "envFrom": [{"configMapRef": {"name": "settings"}}]});
    let status = json!({"name": "app", "ready": false, "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": "2026-01-02T00:00:00Z"}}});
    [
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata("web"), "spec": {"nodeName": "node2", "containers": [container]},
            "status": {"phase": "Running", "containerStatuses": [status]}}),
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata("settings"), "data": {"MODE": "fast-mode"}}),
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "unused", "namespace": "other"}, "data": {"HINT": "only read on request"}}),
    ]
}

/// An answer whose claims are all true.
fn good_answer() -> Value {
    json!({
        "cause": "Release 2 no longer has fast-mode", "explanation": "The program exits at once.",
        "object": "configmap/shop/settings", "quotes": [{"id": LOG_ID, "text": LOG_LINE}],
        "steps": [{"text": "Look at the pod", "command": "kubectl get pod web -n shop"}],
        "edits": [], "read": [],
    })
}

/// Returns [`good_answer`] with other values for some fields.
fn answer_with(fields: Value) -> Value {
    let mut answer = good_answer();
    let fields = fields.as_object().unwrap().clone();
    answer.as_object_mut().unwrap().extend(fields);
    answer
}

/// A home directory with a dump of [`objects`] and a configuration.
struct Home(tempfile::TempDir);

impl Home {
    fn with_config(config: &str) -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects()});
        home.write("dump/objects.json", &list.to_string());
        home.write(
            "dump/logs/shop/web/app.log",
            &format!("starting\n{LOG_LINE}\n"),
        );
        home.write("config.toml", config);
        home
    }

    fn write(&self, name: &str, text: &str) {
        let file = self.0.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
        command.current_dir(self.0.path()).env_clear();
        command.env("PATH", search_path());
        command.env("HOME", self.0.path()).env("KEY", "madeup-key");
        command.args(["--config", "config.toml", "--dump", "dump", "diagnose", POD]);
        command.args(arguments);
        command
    }

    fn diagnose(&self, arguments: &[&str]) -> Run {
        Run::of(&mut self.command(arguments))
    }

    /// Asks with consent, and returns the JSON output.
    fn ask(&self) -> Value {
        let run = self.diagnose(&["--ask", "--yes", "-o", "json"]);
        assert_eq!(run.code, 2, "{run:?}");
        serde_json::from_str(&run.stdout).unwrap()
    }
}

/// Returns a model that gives these responses in turn, and a home that is configured for it.
fn scripted(responses: Vec<Response>, options: &str) -> (ScriptedModel, Home) {
    let model = ScriptedModel::start(responses);
    let home = Home::with_config(&(model.config() + options));
    (model, home)
}

/// Returns one field of each item of a list.
fn each<'v>(list: &'v Value, field: &str) -> Vec<&'v str> {
    let items = list.as_array().unwrap().iter();
    items.map(|item| item[field].as_str().unwrap()).collect()
}
