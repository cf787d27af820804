//! The checks inside a container, with a stand-in for `oc`.

use std::io::Write;

use serde_json::json;

use super::Session;
use crate::common::{lines::flat, pty::BREAK, system::search_path};

/// Records its arguments and its input, and reports a server on 127.0.0.1:8080.
const ON_LOOPBACK: &str = r#"echo "$@" >"$HOME/arguments"
cat >"$HOME/input"
printf '%s\n' begin 'user 1000 0' 'listen 0100007F:1F90' sockets end"#;
/// Fails as kubectl does with containerd and runc.
const WITHOUT_SHELL: &str = r#"echo 'error: Internal error occurred: OCI runtime exec failed: exec failed: unable to start container process: exec: "sh": executable file not found in $PATH: unknown' >&2
exit 1"#;

/// Opens a console on a lab in which a Service forwards to port 8080 of the Deployment `homer`.
fn with_service() -> Session {
    let session = Session::open("");
    let homer = session
        .get("/apis/apps/v1/namespaces/homer/deployments/homer")
        .unwrap();
    let selector = &homer["spec"]["selector"]["matchLabels"];
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "homer"},
        "spec": {"selector": selector, "ports": [{"port": 80, "targetPort": 8080}]},
    });
    session.create("/api/v1/namespaces/homer/services", service);
    session
}

/// Runs `diagnose --inside`, and returns its exit code and output.
fn diagnose(session: &Session, options: &[&str]) -> (u32, String) {
    let arguments = [options, &["diagnose", "deploy/homer/homer", "--inside"]].concat();
    let (code, output) = session.command(&arguments).end();
    (code, flat(&output))
}

fn open_diagnosis(session: &mut Session) {
    session.screen.row("deploy", "homer");
    session.screen.send("d");
    session.screen.wait("No fault found");
    session.screen.send("I");
}

#[test]
fn the_flag_sends_the_fixed_script_and_is_journalled() {
    let session = with_service();
    session.script("oc", ON_LOOPBACK);
    let (code, output) = diagnose(&session, &[]);
    assert_eq!(code, 2, "{output}");
    assert!(
        output.contains("confirmed: listens-on-loopback"),
        "{output}"
    );
    let recorded = |name| std::fs::read_to_string(session.state.path().join(name)).unwrap();
    assert!(recorded("arguments").starts_with("exec -i -n homer pod/homer-"));
    assert_eq!(recorded("input"), SCRIPT);
    let journal = session.journal();
    assert!(journal.contains("redbutton diagnose --inside"), "{journal}");
    assert!(journal.contains("exit status: 0"), "{journal}");
}

#[test]
fn a_failure_of_the_tool_is_not_a_clean_result() {
    let session = Session::reading("", &[]);
    session.script(
        "oc",
        "echo 'Error from server (Forbidden): pods/exec' >&2; exit 1",
    );
    let (code, output) = diagnose(&session, &[]);
    assert_eq!(code, 3, "{output}");
    assert!(
        output.contains("did not start: Error from server (Forbidden)"),
        "{output}"
    );
}

#[test]
fn read_only_refuses_the_flag_and_the_key() {
    let mut session = Session::reading("", &["--read-only"]);
    session.script("oc", ON_LOOPBACK);
    let (code, output) = diagnose(&session, &["--read-only"]);
    assert_eq!(code, 2);
    assert!(output.contains("started with --read-only"), "{output}");
    open_diagnosis(&mut session);
    session.screen.wait("started with --read-only");
    assert!(!session.state.path().join("arguments").exists());
}

#[test]
fn the_key_needs_the_glass_and_a_new_result_replaces_the_last() {
    let mut session = with_service();
    session.script("oc", ON_LOOPBACK);
    open_diagnosis(&mut session);
    session.screen.wait("Reason?");
    assert!(!session.state.path().join("arguments").exists());
    session.screen.send(&format!("no answer{BREAK}"));
    session.screen.wait("listens on 127.0.0.1:8080 only");
    assert!(session.journal().contains("no answer"));

    session.script("oc", WITHOUT_SHELL);
    session.screen.send("I");
    session
        .screen
        .wait("the image has no shell: press D to debug it");
    session.screen.wait_absent("127.0.0.1:8080");
}

const SCRIPT: &str = include_str!("../../../src/insight/diagnosis/inside/checks.sh");

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "the script reads /proc")]
fn the_script_takes_its_arguments_as_text() {
    use std::process::{Command, Stdio};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let folder = tempfile::tempdir().unwrap();
    let odd = folder.path().join("a b;$(touch made)*");
    std::fs::create_dir(&odd).unwrap();
    let mut shell = Command::new("/bin/sh")
        .env("PATH", search_path())
        .args([
            "-s",
            "--",
            "address",
            "127.0.0.1",
            &port.to_string(),
            "path",
        ])
        .arg(odd.join("missing/file"))
        .current_dir(folder.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut input = shell.stdin.take().unwrap();
    input.write_all(SCRIPT.as_bytes()).unwrap();
    drop(input);
    let output = String::from_utf8(shell.wait_with_output().unwrap().stdout).unwrap();
    for expected in [
        &format!("listen 0100007F:{port:04X}\n"),
        "port 0 open\n",
        "path 0 directory rw rw ",
        &format!(" {}\nend\n", odd.display()),
    ] {
        assert!(output.contains(expected), "{expected} in {output}");
    }
    assert!(!folder.path().join("made").exists());
}
