//! The hook that a release installed, and the JSON that its `check` printed.

use std::{fs, os::unix::fs::symlink};

use serde_json::Value;

use super::{
    hook::break_it,
    shop::{check, shop},
};
use crate::common::{
    releases::file_of,
    run::Run,
    system::{search_path_from, write_script},
};

/// The first release that had `check`.
const RELEASE: &str = "9ddf86ed";

fn stored(name: &str) -> String {
    fs::read_to_string(file_of(RELEASE, name)).unwrap()
}

/// Whether `current` has all of `released`, apart from the wording of messages. It may have more fields.
fn includes(current: &Value, released: &Value) -> bool {
    match (current, released) {
        (Value::Object(current), Value::Object(released)) => released.iter().all(|(key, value)| {
            current.get(key).is_some_and(|field| match key.as_str() {
                "message" => field.is_string(),
                _ => includes(field, value),
            })
        }),
        (Value::Array(current), Value::Array(released)) => {
            let mut items = current.iter().zip(released);
            current.len() == released.len() && items.all(|(item, value)| includes(item, value))
        }
        _ => current == released,
    }
}

#[test]
fn the_json_of_check_keeps_its_released_fields_and_values() {
    let Some(repository) = shop("") else { return };
    break_it(&repository);
    let run = check(&repository, &["-o", "json"]);
    let current: Value = serde_json::from_str(&run.stdout).expect(&run.stderr);
    let released: Value = serde_json::from_str(&stored("check.json")).unwrap();
    assert!(includes(&current, &released), "{current:#}");
    assert_eq!(run.code, 2);
}

#[test]
fn a_released_hook_still_stops_a_push_and_is_replaced_in_place() {
    let Some(repository) = shop("") else { return };
    let hook = repository.checkout().join(".git/hooks/pre-push");
    let script = stored("pre-push");
    write_script(&hook, script.strip_prefix("#!/bin/sh\n").unwrap());
    // The release's own program is gone, so the hook finds this one in PATH.
    let tools = repository.path("tools");
    fs::create_dir(&tools).unwrap();
    symlink(env!("CARGO_BIN_EXE_redbutton"), tools.join("redbutton")).unwrap();
    let push = || {
        let mut git = repository.isolated("git");
        git.env("PATH", search_path_from(&tools));
        Run::of(git.current_dir(repository.checkout()).arg("push"))
    };

    repository.write("README.md", "The shop");
    repository.commit_all("Add a README");
    assert_eq!(push().code, 0);
    break_it(&repository);
    let stopped = push();
    assert!(
        stopped.code != 0 && stopped.stderr.contains("key speed"),
        "{stopped:?}"
    );

    assert_eq!(check(&repository, &["--install-hook"]).code, 0);
    assert!(
        fs::read_to_string(&hook)
            .unwrap()
            .contains(env!("CARGO_BIN_EXE_redbutton"))
    );
    assert!(!hook.with_extension("redbutton").exists());
}
