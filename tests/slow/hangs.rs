//! `.ci/timed-tests` stops a test that hangs, and names it.

use std::process::Command;

use crate::common::run::Run;

/// Runs a script in place of a test program. Its output ends only when all its processes have.
fn command(script: &str, limit_seconds: &str) -> Command {
    let mut command = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.ci/timed-tests"));
    command
        .args(["sh", "-c", script])
        .env("REDBUTTON_TEST_LIMIT", limit_seconds);
    command
}

fn run(script: &str, limit_seconds: &str) -> Run {
    Run::of(&mut command(script, limit_seconds))
}

#[test]
fn only_the_test_that_has_not_ended_is_named() {
    let output = "test late has been running for over 60 seconds
test stuck has been running for over 60 seconds
test late ... ok <60.1s>";
    let run = run(
        &format!("echo '{output}'; tail -f /dev/null >&2 & wait"),
        "61",
    );
    assert_eq!(run.code, 1);
    assert_eq!(run.stderr.trim(), "HUNG, and stopped after 61 s: stuck");
}

#[test]
fn the_output_and_the_exit_code_are_those_of_the_program() {
    let run = run("echo 'test one ... FAILED'; exit 101", "540");
    assert_eq!(run.code, 101);
    assert_eq!(run.stdout, "test one ... FAILED\n");
}

#[test]
fn at_the_deadline_only_a_failed_test_fails_the_run() {
    for (result, code) in [("ok", 0), ("FAILED", 1)] {
        let script = format!("echo 'test one ... {result} <0.1s>'; tail -f /dev/null >&2 & wait");
        let mut command = command(&script, "540");
        let run = Run::of(command.env("REDBUTTON_DEADLINE", "0"));
        assert_eq!(run.code, code);
        assert!(run.stdout.contains("OUT OF TIME"), "{}", run.stdout);
    }
}
