//! Obstacles to a change: in each case the console reports exactly what was done.

use std::time::Instant;

use serde_json::json;

use crate::{
    common::{
        lines::flat,
        pty::{BREAK, ESC, REFUSED, TIMEOUT},
    },
    terminal::session::Session,
};

const HOMER: &str = "/apis/apps/v1/namespaces/homer/deployments/homer";

/// Opens the confirmation dialog for a restart.
fn open_restart_dialog(session: &mut Session) {
    session.screen.row("deploy", "homer");
    // The Deployment keeps changing during its previous rollout, so the displayed version may be
    // stale by the time of the dry run.
    let deadline = Instant::now() + TIMEOUT;
    loop {
        session.screen.choose("restart the rollout");
        session.screen.wait_until("the dialog", |text| {
            text.contains("press y to confirm") || text.contains(REFUSED)
        });
        let text = session.screen.text();
        if text.contains("press y to confirm") {
            return;
        }
        assert!(Instant::now() < deadline, "always refused:\n{text}");
        session.screen.close(REFUSED);
    }
}

fn restarted(session: &Session) -> bool {
    let deployment = session.get(HOMER).unwrap();
    let template = &deployment["spec"]["template"]["metadata"];
    template["annotations"]["kubectl.kubernetes.io/restartedAt"].is_string()
}

#[test]
fn conflict_lost_response_and_deleted_target_are_reported() {
    let mut session = Session::open("");
    session.screen.break_glass("something is in the way");
    open_restart_dialog(&mut session);
    session.patch(HOMER, &json!({"metadata": {"labels": {"touched": "yes"}}}));
    session
        .screen
        .proceed_until_stopped("deploy/homer/homer was edited");
    assert!(!restarted(&session));

    // The dialog still works after a resize.
    open_restart_dialog(&mut session);
    session.screen.resize(24, 80);
    session.outage("POST", "/lost?seconds=60");
    session.screen.proceed();
    session
        .screen
        .wait_tray("unknown: deploy/homer/homer: the response was lost");
    session.outage("DELETE", "");
    session.screen.resize(40, 120);
    assert!(restarted(&session));

    open_restart_dialog(&mut session);
    session.delete(HOMER);
    session
        .screen
        .proceed_until_stopped("does not exist any more");
    session.screen.send("q");
    assert_eq!(session.verify_journal().0, 0);
}

#[test]
fn hanging_backend_leaves_the_outcome_unknown() {
    let mut session = Session::impatient();
    session.screen.break_glass("it hangs");
    open_restart_dialog(&mut session);
    session.outage("POST", "/hang?seconds=600");
    session.screen.proceed();
    session.screen.wait_tray("no response within 10 s");
    session.screen.send("q");
    assert_eq!(session.verify_journal().0, 0);
}

#[test]
fn change_rejected_by_the_dry_run_is_not_sent() {
    let mut session = Session::open("");
    session.screen.break_glass("a refusal");
    session.outage("POST", "/deny?seconds=600");
    session.screen.row("deploy", "homer");
    session.screen.choose("restart the rollout");
    session.screen.wait("denied the request");
    session.screen.wait(REFUSED);
    assert_refused(&mut session);
    assert!(!restarted(&session));
}

#[test]
fn missing_permission_is_reported_before_the_change_is_sent() {
    let mut session = Session::with("", &["--context", "viewer"]);
    session.screen.break_glass("no permission");
    session.screen.row("deploy", "homer");
    session.screen.choose("restart the rollout");
    session.screen.wait_in_dialog("cannot patch resource");
    assert_refused(&mut session);
    assert!(!restarted(&session));
}

/// Asserts that the dialog offers no confirmation, and that confirming anyway changes nothing.
fn assert_refused(session: &mut Session) {
    session.screen.wait(REFUSED);
    session.screen.wait_absent("Proceed?");
    session.screen.send("\ty");
    session.screen.send(ESC);
    session.screen.wait("cancelled: nothing was changed");
    session.screen.send("q");
    let journal = session.journal();
    assert!(!journal.contains("\"intent\""), "{journal}");
}

#[test]
fn batch_restart_completes_the_others_when_one_fails() {
    let mut session = Session::open("");
    session.screen.break_glass("three at once");
    session.screen.send(":deploy\r");
    session.screen.wait("AVAILABLE");
    session.screen.send("/arr\r");
    session.screen.wait("deployments · 5 ");
    // Skip the first two Deployments, which are already broken.
    session.screen.send("jjmmm");
    session.screen.choose("restart the rollout");
    session.screen.wait("Restart 3 Deployments");
    for name in ["prowlarr", "radarr", "sonarr"] {
        session.screen.wait(&format!("deploy/media/{name}"));
    }
    session.screen.read_dialog();
    let second = "/apis/apps/v1/namespaces/media/deployments/radarr";
    session.delete(second);
    session.screen.proceed();
    session.screen.wait_tray("failed: deploy/media/radarr: ");
    session.screen.send("q");
    let journal = session.journal();
    for expected in [
        "· done: deploy/media/prowlarr was",
        "; deploy/media/sonarr was",
        "deploy/media/sonarr uid ",
    ] {
        assert!(journal.contains(expected), "{expected}: {journal}");
    }
}

#[test]
fn stuck_drain_is_stopped_by_a_key_or_by_uncordoning() {
    let mut session = Session::open("");
    session.screen.break_glass("a machine that cannot move");
    session.act("nodes", "node4", "drain", "blocked: virt-launcher");
    session.screen.send("X");
    session
        .screen
        .wait_tray("stopped: node/wow-ocp-node4: no more pods are evicted");
    session.act("nodes", "node4", "drain", "blocked: virt-launcher");
    session.screen.row("nodes", "node4");
    session.screen.choose("uncordon");
    session
        .screen
        .wait_in_dialog("a drain of node/wow-ocp-node4 has been in progress");
    session.screen.proceed();
    session
        .screen
        .wait_tray("stopped: node/wow-ocp-node4: the node was uncordoned");
    session.screen.send("q");
    assert_eq!(session.verify_journal().0, 0);
}

#[test]
fn closed_glass_asks_for_a_reason_and_open_glass_can_be_extended_or_closed() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.row("deploy", "homer");
    screen.choose("scale to 2");
    screen.wait("Reason?");
    screen.send(BREAK);
    screen.wait("enter a reason");
    screen.close("Reason?");
    screen.break_glass("to look at it");
    screen.send("B");
    screen.wait("keep it open");
    screen.send("e");
    screen.wait("stays open for 15 minutes");
    screen.send("B");
    screen.wait("close it now");
    screen.send("B");
    screen.wait("glass closed");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    let journal = session.journal();
    let glass = journal.matches("\"kind\":\"glass\"").count();
    assert!(glass == 3 && !journal.contains("\"intent\""), "{journal}");
}

#[test]
#[ignore = "the glass stays open for at least a minute; `.ci/run soak` runs it"]
fn glass_expiring_during_the_dialog_blocks_the_change() {
    let mut session = Session::open("minutes = 1\n[tiers]\n\"workload.restart\" = \"destroy\"");
    session.screen.break_glass("not for long");
    session.screen.row("deploy", "homer");
    session.screen.choose("restart the rollout");
    session.screen.make_ready();
    session.screen.wait("Reason?");
    session.screen.send("y");
    session.screen.wait("Reason? y");
    session.screen.send(ESC);
    session.screen.wait("cancelled: nothing was changed");
    session.screen.send("q");
    assert!(!restarted(&session));
    let journal = session.journal();
    assert!(!journal.contains("\"intent\""), "{journal}");
}

#[test]
fn typed_command_needs_confirmation_and_can_be_remembered() {
    let mut session = Session::open("");
    session.screen.break_glass("by hand");
    session.screen.send(":!frobnicate now\r");
    session
        .screen
        .wait("frobnicate is not installed (not found in PATH); nothing was run");
    session.tool("helm");
    let open_dialog = |session: &mut Session| {
        session.screen.send(":helm upgrade plex ./plex\r");
        session.screen.wait("Proceed?");
    };
    open_dialog(&mut session);
    // Like an unbracketed paste or a held key.
    session.screen.send(&"\ty".repeat(1000));
    session.screen.wait("wait a moment");
    session.screen.send(ESC);
    session.screen.wait("cancelled: nothing was run");
    open_dialog(&mut session);
    session.screen.wait("press y to confirm");
    session.screen.send("a");
    session
        .screen
        .wait("[x] allow `helm upgrade *` from now on");
    session.screen.wait("press y to confirm");
    session.screen.send("y");
    session.screen.wait("$ helm upgrade plex ./plex");
    session.screen.wait("[exit status");
    session.screen.close("$ helm upgrade");
    session.screen.send("q");
    assert_eq!(session.screen.end().0, 0);
    let approved = session.file_path("approved.txt");
    let approved = std::fs::read_to_string(approved).unwrap();
    assert!(
        approved.starts_with("helm upgrade *  # Added "),
        "{approved}"
    );
    let journal = session.journal();
    assert_eq!(
        journal.matches("\"kind\":\"intent\"").count(),
        1,
        "{journal}"
    );
}

#[test]
fn run_subcommand_shows_the_impact_and_asks_for_confirmation() {
    let session = Session::open("");
    session.tool("kubectl");
    let run_with_answer = |answer: &str, expected: &str| {
        let line = [
            "run",
            "--",
            "kubectl",
            "delete",
            "pvc",
            "plex-config",
            "-n",
            "media",
        ];
        let mut shell = session.command(&line);
        // Typed before the prompt appears.
        shell.send(&format!("{answer}\r"));
        shell.wait_until(expected, |text| flat(text).contains(expected));
        assert_eq!(shell.end().0, 1);
        flat(&shell.text())
    };
    let output = run_with_answer("delete", "not run");
    for expected in [
        "64 Gi of data is deleted.",
        "Undo: Restore the backup nightly-media.",
        "Type plex-config to run it",
    ] {
        assert!(output.contains(expected), "{expected}\n{output}");
    }
    assert!(!output.contains("reclaim policy"), "{output}");
    assert!(run_with_answer("?\rno", "not run").contains("(reclaim policy Delete)"));
    // Even a correct text is rejected if it arrives before the prompt could have been read.
    run_with_answer("plex-config", "not run: confirmed in less than 3 s");
    let path = "/api/v1/namespaces/media/persistentvolumeclaims/plex-config";
    assert!(session.get(path).is_some());
}
