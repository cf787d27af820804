//! The user's own commands on keys.

use serde_json::json;

use super::session::Session;
use crate::common::{pty::ESC, world::World};

const COMMANDS: &str = r#"
[[command]]
name = "show fields"
key = "t"
kinds = ["svc", "deployments"]
run = ["stern", "-n", "{namespace}", "{name}", "--on={context}/{resource}"]

[[command]]
name = "by node"
key = "z"
run = ["stern", "--node={node}"]

[[command]]
name = "remove"
key = "ctrl-k"
kinds = ["deploy"]
run = ["oc", "delete", "{kind}", "{name}", "-n", "{namespace}"]
"#;
const ODD_NAME: &str = "odd;$(id)`id`'\"*>x&{uid}";
/// Prints each of its arguments in brackets.
const PRINTS: &str = r#"printf '[%s]' "$@"; echo"#;

#[test]
fn a_name_is_one_argument_and_never_shell_text_or_an_option() {
    // a real server accepts such names only for some kinds, such as Roles
    let setup = |world: &World| {
        let service = |name: &str| json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": "homer", "uid": name}, "spec": {"type": "ClusterIP"}});
        world.lab.bring_in(&[ODD_NAME, "--dashes"].map(service));
    };
    let mut session = Session::with_setup(setup, COMMANDS, &[]);
    session.script("stern", PRINTS);
    let screen = &mut session.screen;
    screen.row("services", "odd;");
    screen.wait("t show fields");
    assert!(!screen.text().contains("ctrl-k"), "{}", screen.text());
    screen.send("t");
    screen.wait(&format!("[-n][homer][{ODD_NAME}][--on=admin/services]"));
    screen.row("services", "dashes");
    screen.send("t");
    screen.wait("its {name} would be read as an option");
    screen.send("z");
    screen.wait("no {node} is known for it");
    screen.send("\u{b}");
    screen.wait("this key is for deploy");
    screen.send("?");
    screen.wait("Your commands");
    screen.wait("remove (deploy)");
}

#[test]
fn a_destructive_command_meets_the_red_button() {
    let mut session = Session::open(COMMANDS);
    session.script("oc", r#"echo "$@" >"$HOME/ran"; echo deleted it"#);
    let ran = session.state.path().join("ran");
    let screen = &mut session.screen;
    screen.row("deploy", "homer");
    screen.send("\u{b}");
    screen.wait("Reason?");
    screen.send("cleaning up\u{13}");
    screen.wait("Type \"");
    screen.send(ESC);
    screen.wait("cancelled: nothing was");
    assert!(!ran.exists());
    screen.send("\u{b}");
    screen.proceed();
    screen.wait("deleted it");
    let arguments = std::fs::read_to_string(ran).unwrap();
    assert_eq!(arguments, "delete Deployment homer -n homer\n");
    let journal = session.journal();
    assert!(
        journal.contains("oc delete Deployment homer -n homer"),
        "{journal}"
    );
}

#[test]
fn read_only_mode_runs_only_commands_that_change_nothing() {
    let mut session = Session::reading(COMMANDS, &["--read-only"]);
    session.script("stern", PRINTS);
    session.script("oc", r#": >"$HOME/ran""#);
    let screen = &mut session.screen;
    screen.row("deploy", "homer");
    screen.send("\u{b}");
    screen.wait("read-only: not run");
    screen.send("t");
    screen.wait("[-n][homer][homer][--on=admin/deployments.apps]");
    assert!(!session.state.path().join("ran").exists());
}

#[test]
fn a_typed_command_is_planned_and_run_in_the_selected_namespace() {
    let mut session = Session::open("");
    // the first kubeconfig of the list decides the namespace
    session.script(
        "kubectl",
        r#"grep -o '"namespace":"[a-z]*"' "${KUBECONFIG%%:*}""#,
    );
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.send(":ns homer\r:kubectl delete deploy homer\r");
    screen.wait("Delete Deployment homer/homer");
    screen.wait("without -n, it uses");
    screen.proceed();
    screen.wait(r#""namespace":"homer""#);
}
