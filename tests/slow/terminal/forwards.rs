//! Port-forwards in the background, with stand-ins for the tools.

use std::net::TcpListener;

use rustix::process::Signal;

use super::session::Session;
use crate::{
    common::{
        lines::flat,
        pty::{Screen, program},
        system::{create_fifo, is_running, send_signal},
    },
    support::wait::until,
};

/// Records its process ID, arguments and context, announces its last argument's local port, and
/// keeps running. It ignores SIGTERM and SIGHUP.
const LISTENS: &str = r#"trap '' TERM HUP
echo "$@" >"$HOME/arguments"
cat "${KUBECONFIG%%:*}" >"$HOME/context"
echo $$ >"$HOME/pid"
for ports; do :; done
echo "Forwarding from 127.0.0.1:${ports%%:*} -> ${ports##*:}"
exec sleep 600"#;

fn file(session: &Session, name: &str) -> String {
    let text = std::fs::read_to_string(session.state.path().join(name));
    text.unwrap().trim().into()
}

fn wait_until_gone(pid: &str) {
    until("the end of the tool", || !is_running(pid));
}

#[test]
fn a_forward_is_listed_outlives_a_context_switch_and_is_stopped() {
    let mut session = Session::reading("", &["--read-only"]);
    session.script("oc", LISTENS);
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = taken.local_addr().unwrap().port();
    let screen = &mut session.screen;
    screen.row("deploy", "homer");
    screen.send("F");
    screen.wait("forward a port of deploy/homer/homer");
    screen.wait("▶ 8080");
    screen.send("80x:\r");
    screen.wait("invalid port `80x:`");
    screen.send(&format!("\u{15}{taken}:8080\r"));
    screen.wait("1 forward ");
    let arguments = file(&session, "arguments");
    let pid = file(&session, "pid");
    let start = "port-forward --address=127.0.0.1 --namespace=homer deploy/homer ";
    let local = arguments
        .strip_prefix(start)
        .and_then(|ports| ports.strip_suffix(":8080"));
    let local = local.expect(&arguments);
    assert_ne!(local, taken.to_string());
    assert!(file(&session, "context").contains(r#""current-context":"admin""#));

    let screen = &mut session.screen;
    screen.send(":ctx nsviewer\r");
    screen.wait("lab-nsviewer");
    screen.send(":forwards\r");
    screen.wait_tray(&format!(
        "▶ admin deploy/homer/homer:8080 127.0.0.1:{local} ● active"
    ));
    screen.send("Y");
    screen.wait(&format!("copied 127.0.0.1:{local}"));
    screen.send("x");
    screen.wait("port-forwards · 0");
    assert!(!is_running(&pid));
    assert!(!session.file_path("journal/journal.jsonl").exists());
}

#[test]
fn a_forward_is_active_only_while_its_tool_says_so() {
    let mut session = Session::reading("", &[]);
    let gate = session.state.path().join("gate");
    create_fifo(&gate);
    let fails =
        "read -r _ <\"$HOME/gate\"; echo 'error: pod is not running, token=hunter2' >&2; exit 1";
    session.script("kubectl", fails);
    let screen = &mut session.screen;
    screen.send(":kubectl port-forward --address 0.0.0.0 pod/a 80\r");
    screen.wait("--address 0.0.0.0 is refused");
    screen.send(":kubectl port-forward pod/a 80\r:pf\r");
    screen.wait("◌ starting");
    assert!(!screen.text().contains("1 forward"), "{}", screen.text());
    std::fs::write(gate, "\n").unwrap();
    screen.wait("✖ failed");
    screen.close("port-forwards · 1");
    screen.send(":pf\r");
    screen.wait("r restart");
    screen.wait_tray("error: pod is not running, token=***");
    screen.wait("1 failed forward");
    assert!(!String::from_utf8_lossy(&screen.raw).contains("hunter2"));
}

#[test]
fn a_missing_tool_is_named() {
    let state = tempfile::tempdir().unwrap();
    let mut command = program(&["--demo"], state.path(), None);
    command.env("PATH", state.path());
    let mut screen = Screen::spawn(command);
    screen.wait("blocks ");
    screen.send(":vms\r");
    screen.wait("x actions");
    screen.send("F");
    screen.wait("if it runs SSH");
    screen.send("\r");
    let reason = "virtctl is not installed (not found in PATH)";
    screen.wait_tray(reason);
    // The reason outlasts the next keys.
    screen.send(":nodes\r");
    screen.wait_until(reason, |text| {
        text.contains("CPU REQ") && flat(text).contains(reason)
    });
}

#[test]
fn forwards_end_with_the_program() {
    let session = Session::reading("", &[]);
    session.script("oc", LISTENS);
    for ending in ["q", "\u{3}", "TERM", "HUP", "KILL"] {
        let mut screen = session.another();
        screen.wait("blocks ");
        screen.send(":oc port-forward svc/a :80\r");
        screen.wait("1 forward ");
        let pid = file(&session, "pid");
        assert!(is_running(&pid));
        let console = screen.child.process_id().unwrap();
        match ending {
            "TERM" => send_signal(console, Signal::TERM),
            "HUP" => send_signal(console, Signal::HUP),
            "KILL" => send_signal(console, Signal::KILL),
            key => screen.send(key),
        }
        screen.end();
        wait_until_gone(&pid);
    }
}

#[test]
fn a_forward_survives_ctrl_c_in_a_program_that_has_the_terminal() {
    let config = "[[command]]\nname = 'a'\nkey = 'z'\nrun = ['stern', '{name}']\nterminal = true\n";
    let mut session = Session::reading(config, &[]);
    session.script("oc", LISTENS);
    session.script(
        "stern",
        "trap 'exit 0' INT; echo has the terminal; read -r _",
    );
    let screen = &mut session.screen;
    screen.send(":oc port-forward svc/a :80\r");
    screen.wait("1 forward ");
    screen.break_glass("test");
    screen.row("deploy", "homer");
    screen.send("z");
    screen.wait("has the terminal");
    screen.send("\u{3}");
    screen.wait("Press Enter");
    screen.send("\r");
    screen.wait("1 forward ");
    assert!(is_running(&file(&session, "pid")));
}
