//! The state that comes back with a context, and the first view.

use std::{fs, os::unix::fs::PermissionsExt, process::Command};

use serde_json::{Value, json};
use tokio::task::block_in_place;

use crate::common::{
    pty::{Screen, binary},
    world::World,
};

const UP: &str = "\u{1b}[A";
const TOKEN: &str = "Zx81kqPwT4mVr7Ls";

fn console(world: &World, arguments: &[&str]) -> Screen {
    let folder = world.folder.path();
    Screen::with_kubeconfig(arguments, folder, Some(&folder.join("kubeconfig")))
}

fn expect(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    screen.wait_tray(expected);
}

fn quit(mut screen: Screen) {
    screen.send("\u{3}");
    assert_eq!(screen.end().0, 0);
}

/// Uses two contexts, while another console is open on the first.
fn work(world: &World) {
    let mut screen = console(world, &[]);
    let mut other = console(world, &[]);
    screen.wait("lab-admin");
    other.wait("lab-admin");
    expect(&mut screen, ":pods -n media\roname\r", "by NAME ↑");
    expect(
        &mut screen,
        &format!(":pods --token={TOKEN}\r"),
        "unknown flag",
    );
    expect(&mut screen, ":secret\r", "sonarr-api");
    expect(&mut screen, "oname\rS", "by NAME ↓");
    expect(&mut screen, ":ctx viewer\r", "lab-viewer");
    expect(&mut screen, ":deploy -n homer\r", "deployments · 1");
    expect(&mut screen, ":ctx admin\r", "sonarr-api");
    expect(&mut screen, "", "only media · by NAME ↓");
    // a name that opens nothing is not the view
    expect(&mut screen, ":nosuch\r", "no such resource");
    quit(screen);
    other.send(":ns ../other\r");
    quit(other);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_context_comes_back_as_it_was_left() {
    let world = World::open().await;
    let file = world.folder.path().join("redbutton/views.jsonl");
    block_in_place(|| {
        work(&world);
        let stored = fs::read_to_string(&file).unwrap();
        assert!(
            !stored.contains(TOKEN) && !stored.contains("--token"),
            "{stored}"
        );
        let mode = fs::metadata(&file).unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0);

        let later = json!({"version": 2, "context": "admin", "view": ["nodes"]}).to_string();
        let stored = stored.replace(r#""namespace":"homer""#, r#""namespace":"deleted""#);
        let text = format!("{stored}{later}\n{{\"version\":1,\"conte");
        fs::write(&file, [b"\xff\0\n", text.as_bytes()].concat()).unwrap();
        let mut screen = console(&world, &[]);
        expect(&mut screen, "", "sonarr-api");
        expect(&mut screen, "", "only media · by NAME ↓");
        expect(&mut screen, &format!(":{UP}"), ":ns ../other");
        expect(&mut screen, UP, ":nosuch");
        expect(&mut screen, "\u{15}pods\r", "by NAME ↑");
        expect(&mut screen, ":ctx viewer\r", "╭ deployments ·");
        screen.wait_until("all namespaces", |text| text.contains("NAMESPACE"));
        expect(&mut screen, &format!(":{UP}{UP}"), ":deploy -n homer");
        quit(screen);
        let stored = fs::read_to_string(&file).unwrap();
        let is_whole = |line| serde_json::from_str::<Value>(line).is_ok();
        assert!(
            stored.contains(&later) && stored.lines().all(is_whole),
            "{stored}"
        );

        // the command line wins, also with a kind that only the server knows
        let mut screen = console(&world, &["serviceaccounts", "-n", "homer"]);
        expect(&mut screen, "", "╭ serviceaccounts ·");
        expect(&mut screen, "", "only homer");
        quit(screen);
        let (code, output) = console(&world, &["gizmos"]).end();
        assert!(
            code == 64 && output.contains("unrecognized subcommand"),
            "{output}"
        );
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn added_columns_come_back_until_they_are_removed() {
    let world = World::open().await;
    block_in_place(|| {
        let mut screen = console(&world, &[]);
        screen.wait("lab-admin");
        expect(&mut screen, ":serviceaccounts -L team\r", "TEAM");
        expect(&mut screen, ":pods -n homer -L app\r", "APP");
        expect(&mut screen, "+owner\r", "deploy/homer");
        expect(&mut screen, "oapp\r", "by APP ↑");
        quit(screen);

        let mut screen = console(&world, &[]);
        expect(&mut screen, "", "deploy/homer");
        expect(&mut screen, "", "APP↑");
        screen.send("+no added\r");
        screen.wait_until("the usual columns", |text| {
            !text.contains("APP") && !text.contains("OWNER")
        });
        expect(&mut screen, ":sa -A\r", "TEAM");
        quit(screen);
        let stored = fs::read_to_string(world.folder.path().join("redbutton/views.jsonl"));
        let stored: Value = stored.unwrap().trim().parse().unwrap();
        let expected = json!({"serviceaccounts": {"labels": ["team"], "owner": false}});
        assert_eq!(stored["columns"], expected);
    });
}

#[test]
fn a_mistyped_subcommand_is_a_usage_error_with_a_suggestion() {
    let home = tempfile::tempdir().unwrap();
    for (arguments, expected) in [
        ("reprot -o json", "'report'"),
        ("diagnos pod/web", "'diagnose'"),
        ("gizmos", "unrecognized subcommand 'gizmos'"),
        ("config pods", "unrecognized subcommand 'pods'"),
        ("pods report", "unrecognized subcommand 'pods'"),
        ("pods --wide", "'--wide'"),
    ] {
        let mut command = Command::new(binary());
        command.args(arguments.split(' ')).env("HOME", home.path());
        let output = command.output().unwrap();
        let printed = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(64), "{arguments}: {printed}");
        assert!(printed.contains(expected), "{arguments}: {printed}");
    }
    let (code, output) = Screen::open(&["reprot"], home.path()).end();
    assert!(
        code == 64 && output.contains("similar subcommand"),
        "{output}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_remembered_reversal_of_the_default_order_is_in_the_title() {
    let world = World::open().await;
    block_in_place(|| {
        let mut screen = console(&world, &["pods"]);
        screen.wait("RESTARTS");
        expect(&mut screen, "S", "· reversed order");
        quit(screen);
        let mut screen = console(&world, &[]);
        screen.wait("· reversed order");
        screen.send("S");
        screen.wait_absent("reversed order");
    });
}
