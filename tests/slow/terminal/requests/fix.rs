//! A requested fix opens the fix screen, where the user commits and pushes it.

use serde_json::json;

use crate::{
    common::{
        pty::{ESC, Screen},
        skip::is_installed,
    },
    support::{
        mcp::NAME,
        requests::{connect, expect, request},
    },
};

#[test]
fn a_fix_is_done_when_the_user_has_pushed_it() {
    if !is_installed("git") {
        return;
    }
    let home = tempfile::tempdir().unwrap();
    let state = home.path();
    let folder = home.path().join("lab");
    let mut lab = Screen::open(
        &["lab", "serve", "--git", "--dir", folder.to_str().unwrap()],
        state,
    );
    lab.wait("checkout: ");
    let config = folder.join("config.toml");
    let kubeconfig = folder.join("kubeconfig");
    let options = ["--config", config.to_str().unwrap()];
    let mut screen = Screen::with_kubeconfig(&options, state, Some(&kubeconfig));
    screen.wait("blocks ");
    screen.break_glass("a test");
    let mut client = connect(&options, state, &kubeconfig);

    let subject = "deploy/nautobot-worker";
    request(
        &mut client,
        json!({"kind": "fix", "subject": subject, "cause": "none"}),
    );
    expect(&mut client, "refused", "expected one of");

    request(&mut client, json!({"kind": "fix", "subject": subject}));
    screen.open_request();
    screen.wait("c commits");
    screen.send(ESC);
    expect(&mut client, "refused", "without a commit");

    let values = [json!({"path": "spec.replicas", "value": 2})];
    request(
        &mut client,
        json!({"kind": "fix", "subject": "deploy/homer", "values": values}),
    );
    screen.open_request();
    screen.wait("replicas: 2");
    screen.wait("c commits");
    screen.send("c");
    screen.wait(&format!("from {NAME}"));
    screen.proceed();
    screen.wait("p pushes");
    screen.send("p");
    screen.proceed();
    expect(&mut client, "done", "pushed");
    let journal = std::fs::read_to_string(folder.join("journal/journal.jsonl")).unwrap();
    let who = format!("(requested by {NAME})");
    assert_eq!(journal.matches(&who).count(), 2, "{journal}");
}
