//! A file that cannot be read is named in every output, and rules out an all-clear.

use redbutton::internal::sources::dump::read;
use serde_json::Value;

use super::{Files, crashing_pod, running_pod};
use crate::common::{
    render::drawn,
    screen::{app_on, theme},
};

const CUT_OFF: &str = r#"{"apiVersion": "v1", "kind": "List", "items": [{"kind": "Pod", "#;
const READ: &str = "Read 5 objects and 0 logs from the dump.";

/// Each command with its formats besides JSON.
const COMMANDS: [(&str, &[&str]); 10] = [
    ("diagnose", &["text", "markdown"]),
    ("diagnose pod/web", &["text", "markdown"]),
    ("report", &["text", "markdown", "html"]),
    ("policy", &["text", "markdown"]),
    ("capacity", &["text", "markdown"]),
    ("capacity --what-if 1/1Gi", &["text", "markdown"]),
    ("capacity --lose n2", &["text", "markdown"]),
    ("timeline", &["text"]),
    (
        "advise storage pvc/data --answer shared=yes",
        &["text", "yaml"],
    ),
    ("fix pvc/data", &["diff"]),
];

fn args<'a>(command: &'a str, format: &'a str) -> Vec<&'a str> {
    command.split(' ').chain(["-o", format]).collect()
}

fn with_cut_off_file(pod: &Value) -> Files {
    let files = Files::with_pod(pod);
    files.write("shop.json", CUT_OFF);
    files
}

#[test]
fn every_output_names_the_file_and_exits_with_3() {
    let files = with_cut_off_file(&running_pod("web"));
    for (command, formats) in COMMANDS {
        for format in formats {
            let run = files.run(&args(command, format));
            let text = match *format {
                "diff" | "yaml" => &run.stderr,
                _ => &run.stdout,
            };
            assert_eq!(run.code, 3, "{command} {format}: {run:?}");
            assert!(
                text.contains("shop.json: ") && text.contains(READ),
                "{command} {format}: {run:?}"
            );
            for all_clear in ["No incidents", "No fault found", "GO", "fit on the other"] {
                assert!(!text.contains(all_clear), "{command} {format}: {text}");
            }
        }
        let run = files.run(&args(command, "json"));
        assert_eq!(run.code, 3, "{command}: {run:?}");
        let output: Value = serde_json::from_str(&run.stdout).unwrap();
        assert_eq!(output["dump"]["objects"], 5, "{command}");
        assert_eq!(output["dump"]["skipped"][0]["file"], "shop.json");
        assert!(output["dump"]["skipped"][0]["why"].is_string());
    }
}

#[test]
fn a_complete_dump_says_what_was_read() {
    let files = Files::with_pod(&running_pod("web"));
    for (command, formats) in COMMANDS {
        let run = files.run(&args(command, formats[0]));
        let text = format!("{}{}", run.stdout, run.stderr);
        assert!(run.code < 2 && text.contains(READ), "{command}: {run:?}");
        assert!(!text.contains("Not read"), "{command}: {text}");
    }
}

#[test]
fn a_fault_outranks_a_skipped_file() {
    let run = with_cut_off_file(&crashing_pod("web")).run(&["diagnose", "pod/web"]);
    assert_eq!(run.code, 2, "{run:?}");
    assert!(run.stdout.contains("Not read: shop.json"), "{run:?}");
}

#[test]
fn a_missing_object_may_be_in_a_skipped_file() {
    let run = with_cut_off_file(&running_pod("web")).run(&["diagnose", "pod/db"]);
    assert_eq!(run.code, 3, "{run:?}");
    assert!(run.stderr.contains("skipped shop.json: "), "{run:?}");
    assert!(run.stderr.contains("may hold it"), "{run:?}");
}

#[test]
fn the_console_names_the_file_and_gives_no_all_clear() {
    let files = with_cut_off_file(&running_pod("web"));
    let mut app = app_on(read(files.path()).unwrap(), theme("dark"));
    let screen = drawn(&mut app, 120, 40);
    for expected in ["Incomplete: 1 file", READ, "shop.json: ", "dump ▲"] {
        assert!(screen.contains(expected), "{expected}: {screen}");
    }
    assert!(
        !screen.contains("No incidents") && !screen.contains("all clear"),
        "{screen}"
    );
}
