//! Dumps and other files that the program reads.

mod archives;
mod clock;
mod custom_resources;
mod describe;
mod dump_forms;
mod messages;
mod output;
mod same_user;

use std::{fs, process::Command};

use crate::common::run::Run;

/// Runs a command on a dump that is one file.
pub fn run_on(name: &str, text: &str, arguments: &[&str]) -> Run {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join(name);
    fs::write(&file, text).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command.env_clear().env("HOME", home.path());
    Run::of(command.arg("--dump").arg(file).args(arguments))
}

/// Runs a command on a list of objects.
pub fn run_on_list(objects: &[serde_json::Value], arguments: &[&str]) -> Run {
    let list = serde_json::json!({"apiVersion": "v1", "kind": "List", "items": objects});
    run_on("all.json", &list.to_string(), arguments)
}
