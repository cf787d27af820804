//! The journal and the progress log: recovering interrupted changes, concurrent writers, and
//! progress notes.

use redbutton::internal::journal::{EntryKind, Journal, Record};
use serde_json::json;

use crate::{common::pty::BREAK, terminal::session::Session};

#[test]
fn interrupted_change_is_shown_and_can_be_rechecked() {
    let session = Session::open("");
    let journal = Journal::in_folder(&session.file_path("journal"));
    journal
        .append(&Record {
            context: "admin".into(),
            command: "oc rollout restart deploy/homer -n homer".into(),
            objects: vec!["deploy/homer/homer uid of-another-day".into()],
            ..Record::new(EntryKind::Intent, "cut-off", "2026-01-01T00:00:00Z")
        })
        .unwrap();
    let mut screen = session.another();
    screen.wait("never recorded");
    // The server's state is known once the lists have loaded.
    screen.wait("blocks ");
    screen.send("r");
    screen.wait("was recreated");
    screen.send("\u{1b}");
    screen.wait_absent("never recorded");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    let verified = journal.verify().unwrap();
    assert_eq!((verified.faults.len(), verified.open.len()), (0, 0));
}

#[test]
fn killed_console_leaves_a_valid_journal_and_the_next_one_offers_recovery() {
    let mut session = Session::open("");
    // Make the pods unschedulable, so that the rollout never finishes.
    let prowlarr = "/apis/apps/v1/namespaces/media/deployments/prowlarr";
    session.patch(
        prowlarr,
        &json!({"spec": {"template": {"spec": {"nodeSelector": {"no": "where"}}}}}),
    );
    session.until("the new pod", prowlarr, |now| {
        let status = &now.unwrap()["status"];
        status["updatedReplicas"] == 1 && status["readyReplicas"].as_i64().unwrap_or(0) == 0
    });
    session.screen.break_glass("a kill");
    session.screen.row("deploy", "prowlarr");
    session.screen.choose("restart the rollout");
    session.screen.proceed();
    session
        .screen
        .wait_tray("◌ oc rollout restart deploy/prowlarr -n media · deploy/media/prowlarr has");
    // A second console sees the change as in progress, not as interrupted.
    let mut second = session.another();
    second.wait("blocks ");
    assert!(
        !second.text().contains("never recorded"),
        "{}",
        second.text()
    );
    second.send("q");
    assert_eq!(second.end().0, 0);
    assert!(
        session
            .verify_journal()
            .1
            .contains("in progress: oc rollout restart")
    );
    session.screen.child.kill().unwrap();
    session.screen.child.wait().unwrap();
    let (code, output) = session.verify_journal();
    assert!(
        code == 1 && output.contains("unknown: oc rollout restart"),
        "{code} {output}"
    );
    assert!(!output.contains("line "), "{output}");
    let mut next = session.another();
    next.wait("never recorded");
    next.wait("blocks ");
    next.send("r");
    next.wait("Now deploy/media/prowlarr");
    next.close("never recorded");
    next.send("q");
    assert_eq!(next.end().0, 0);
    assert_eq!(session.verify_journal().0, 0);
}

#[test]
fn two_consoles_write_at_once_and_keep_one_chain() {
    let mut session = Session::open("");
    let mut second = session.another();
    second.wait("blocks ");
    session.screen.break_glass("the first");
    second.break_glass("the second");
    // Both dialogs are open before either is confirmed.
    session.screen.row("deploy", "prowlarr");
    second.row("deploy", "grafana");
    session.screen.choose("restart the rollout");
    second.choose("restart the rollout");
    session.screen.proceed();
    second.proceed();
    session.screen.wait_tray("done: deploy/media/prowlarr");
    second.wait_tray("done: deploy/monitoring/grafana");
    second.send("q");
    session.screen.send("q");
    assert_eq!(second.end().0, 0);
    let (code, output) = session.verify_journal();
    assert!(code == 0 && output.contains("6 valid entries"), "{output}");
}

#[test]
fn progress_note_is_written_once_and_refused_if_the_file_lost_content() {
    let mut session = Session::open("");
    let progress = session.file_path("PROGRESS.md");
    std::fs::write(&progress, "# Progress\n").unwrap();
    session.screen.send("W");
    session.screen.wait("no changes need a note");
    session.screen.break_glass("it hung");
    session.act(
        "deploy",
        "homer",
        "restart the rollout",
        "W adds it to PROGRESS.md",
    );
    session.screen.send("W");
    session.screen.wait("- [20");
    session.screen.send(BREAK);
    session.screen.wait("noted: - [20");
    let text = std::fs::read_to_string(&progress).unwrap();
    assert!(
        text.starts_with("# Progress\n- [20")
            && text.contains(
                "Restart the rollout: deploy/homer/homer - it hung; deploy/homer/homer was"
            ),
        "{text}"
    );
    std::fs::write(&progress, "# Another\n").unwrap();
    session.act("deploy", "homer", "scale to 2", "2 of 2 pods ready");
    session.screen.send("W");
    session.screen.wait("- [20");
    session.screen.send(BREAK);
    session.screen.wait("the file lost content");
    assert_eq!(std::fs::read_to_string(&progress).unwrap(), "# Another\n");
    // The entry was not written, so it is still offered.
    session.screen.send("W");
    session.screen.wait("Scale to 2: deploy/homer/homer");
}

#[test]
fn each_change_without_a_note_is_offered_with_its_own_reason() {
    let mut session = Session::open("");
    let progress = session.file_path("PROGRESS.md");
    session.screen.break_glass("it hung");
    session.act("deploy", "homer", "restart the rollout", "W adds it");
    session.screen.send("B");
    session.screen.wait("close it now");
    session.screen.send("B");
    session.screen.wait_absent("close it now");
    session.screen.break_glass("more load");
    session.act("deploy", "homer", "scale to 2", "2 of 2 pods ready");
    session.tool("oc");
    session.screen.send(":oc label node node2 tier=fast\r");
    session.screen.wait("[exit status: 0]");

    // Note the oldest change first by skipping the two newer ones.
    session.screen.send("W");
    session.screen.wait("2 more without a note");
    session.screen.send("\t\t");
    session.screen.wait("│ Restart the rollout");
    session.screen.send(BREAK);
    session.screen.wait("]: Restart the rollout");
    for task in ["Run: oc label", "Scale to 2"] {
        session.screen.send("W");
        session.screen.wait(&format!("│ {task}"));
        session.screen.send(BREAK);
        session.screen.wait(&format!("]: {task}"));
    }
    session.screen.send("W");
    session.screen.wait("no changes need a note");
    let text = std::fs::read_to_string(&progress).unwrap();
    for entry in [
        "Restart the rollout: deploy/homer/homer - it hung; deploy/homer/homer was",
        "Run: oc label node node2 tier=fast - more load; ",
        "Scale to 2: deploy/homer/homer - more load; deploy/homer/homer was scaled",
    ] {
        assert_eq!(text.matches(entry).count(), 1, "{entry}\n{text}");
    }
}

#[test]
fn an_expired_login_is_named_when_an_interrupted_change_is_checked() {
    let session = Session::open("");
    let intent = Record {
        context: "admin".into(),
        objects: vec!["pod/media/web uid 1".into()],
        ..Record::new(EntryKind::Intent, "1", "2026-01-01T00:00:00Z")
    };
    Journal::in_folder(&session.file_path("journal"))
        .append(&intent)
        .unwrap();
    let kubeconfig = session.world.folder.path().join("kubeconfig");
    let expired = std::fs::read_to_string(&kubeconfig)
        .unwrap()
        .replace("token: ", "token: expired-");
    std::fs::write(kubeconfig, expired).unwrap();
    let mut next = session.another();
    next.resize(40, 200);
    next.wait("never recorded");
    next.send("r");
    next.wait("pod/media/web could not be read: cred");
}

#[test]
fn the_journal_is_a_table_and_progress_is_offered_once() {
    let mut session = Session::open("");
    std::fs::write(session.file_path("PROGRESS.md"), "# Progress\n").unwrap();
    session.screen.break_glass("it hung");
    session.act("deploy", "homer", "restart the rollout", "W adds it");
    session.act(
        "deploy",
        "prowlarr",
        "restart the rollout",
        "done: deploy/media/prowlarr",
    );
    let screen = &mut session.screen;
    let text = screen.text();
    let (_, second) = text.split_once("done: deploy/media/prowlarr").unwrap();
    let second = second.split("done: ").next().unwrap();
    assert!(!second.contains("PROGRESS.md"), "{text}");

    screen.send(":journal\r");
    screen.wait("╭ journal · 3 ");
    screen.send("/homer\r");
    screen.wait("journal · 1 of 3");
    screen.send("\r");
    screen.wait("╭ journal · 20");
    screen.wait("reason    it hung");
    screen.close("╭ journal · 20");
    screen.send("y");
    screen.wait("journal · newest first");
    screen.wait("rollout restart");
}

#[test]
fn a_dialog_shows_the_reason_that_is_recorded_and_takes_another() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.break_glass("test the dump");
    screen.row("deploy", "prowlarr");
    screen.choose("restart the rollout");
    screen.wait_in_dialog("test the dump (ctrl-r changes it)");
    screen.read_dialog();
    screen.send("\u{12}");
    screen.wait("Reason? test the dump");
    screen.send(&format!("\u{15}new settings{BREAK}"));
    screen.wait_in_dialog("new settings (ctrl-r changes it)");
    screen.proceed();
    screen.wait_tray("oc rollout restart");
    screen.send("B");
    screen.wait("close it now");
    screen.send("c");
    screen.wait("the glass is closed");
    screen.send(":journal\r");
    screen.wait("glass closed");
    let entries = Journal::in_folder(&session.file_path("journal"))
        .entries()
        .unwrap();
    let intent = entries.iter().find(|entry| entry.kind == EntryKind::Intent);
    assert_eq!(intent.unwrap().reason, "new settings");
}
