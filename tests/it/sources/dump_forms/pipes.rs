//! Dumps and configuration on standard input.

use std::process::{Command, Stdio};

use super::*;

/// Returns what a command prints for this input, and asserts that it leaves no temporary file.
fn piped(arguments: &[&str], input: &[u8]) -> String {
    let home = folder(&[]);
    let temporary = folder(&[]);
    let mut child = Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .env_clear()
        .env("HOME", home.path())
        .env("TMPDIR", temporary.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    let output = child.wait_with_output().unwrap();
    assert_eq!(std::fs::read_dir(temporary.path()).unwrap().count(), 0);
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn text_and_archives_are_read_from_a_pipe() {
    let text = pod_yaml("web-0");
    for path in ["-", "/dev/stdin"] {
        for input in [text.as_bytes(), &zip(&[("a", text.as_bytes())])[..]] {
            let printed = piped(
                &["diagnose", "pod/web-0", "-n", "shop", "--dump", path],
                input,
            );
            assert!(printed.contains("CrashLoopBackOff"), "{printed}");
        }
    }
    let printed = piped(&["diagnose", "--dump", "-"], b"");
    assert!(
        printed.contains("standard input") && printed.contains("empty"),
        "{printed}"
    );
}

#[test]
fn piped_manifests_can_be_read_twice() {
    let manifest = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: web-0\nspec:\n  containers:\n  - name: app\n    image: app:latest\n";
    let printed = piped(&["policy", "--dump", "-"], manifest.as_bytes());
    assert!(
        printed.contains("web-0") && printed.contains("standard input:"),
        "{printed}"
    );
}

#[test]
fn a_piped_configuration_loses_no_section() {
    let dump = folder(&[("pod.yaml", pod_yaml("web-0").as_bytes())]);
    let dump = dump.path().to_str().unwrap();
    let arguments = ["diagnose", "--config", "/dev/stdin", "--dump", dump];
    let printed = piped(&arguments, b"read-only = true\n");
    assert!(printed.contains("Read 1 object"), "{printed}");
    let printed = piped(&arguments, b"[prometheus]\nenabled = false\n");
    assert!(printed.contains("Read 1 object"), "{printed}");

    let keys = ["keys", "--config", "/dev/stdin"];
    let command = |key| format!("[[command]]\nname = 'Piped'\nkey = '{key}'\nrun = ['true']\n");
    let printed = piped(&keys, command("f9").as_bytes());
    assert!(printed.contains("Piped"), "{printed}");
    let printed = piped(&keys, command("no such key").as_bytes());
    assert!(printed.contains("/dev/stdin:3:7: field `key`"), "{printed}");
}
