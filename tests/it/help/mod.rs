//! The help, the manual page, and the lists that the program prints in place of a manual.

mod lists;
mod pages;

use std::{fs, process::Command};

use crate::common::run::Run;

/// Runs the program with this configuration, and with no kubeconfig.
fn run_with(config: &str, line: &str) -> Run {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("config.toml");
    fs::write(&file, config).unwrap();
    Run::of(
        Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(line.split_whitespace())
            .env_clear()
            .env("HOME", home.path())
            .env("REDBUTTON_CONFIG", file),
    )
}

/// Returns the output of a command that must succeed.
fn output_with(config: &str, line: &str) -> String {
    let run = run_with(config, line);
    assert_eq!((run.code, run.stderr.as_str()), (0, ""), "{line}");
    run.stdout
}

fn output(line: &str) -> String {
    output_with("", line)
}

fn assert_fits(text: &str) {
    for line in text.lines() {
        assert!(line.chars().count() <= 80, "too wide: {line}");
    }
}

/// Returns a text with one space between any two words, however it was wrapped.
fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
