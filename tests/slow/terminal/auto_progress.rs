//! Finished changes that are appended to PROGRESS.md without a question.

use std::fs;

use super::Session;

#[test]
fn each_change_is_appended_once_and_waits_while_the_file_cannot_be_written() {
    let mut session = Session::open("[progress]\nauto-append = true");
    let progress = session.file_path("PROGRESS.md");
    fs::create_dir(&progress).unwrap();
    session.screen.break_glass("it hung");
    session.act(
        "deploy",
        "homer",
        "scale to 2",
        "PROGRESS.md was not written",
    );
    session.screen.send("W");
    session.screen.wait("no changes need a note");

    session.script("oc", "[ \"$2\" != nowhere ]");
    let run = |session: &Session, line: &str| session.command(&["run", "--", line]).end();
    let (code, output) = run(&session, "oc annotate node node2 password=Zx81kqPw77");
    assert!(
        code == 0 && output.contains("PROGRESS.md was not written"),
        "{output}"
    );

    fs::remove_dir(&progress).unwrap();
    fs::write(&progress, "# Progress").unwrap();
    // Neither reading nor a failure gets an entry.
    assert_eq!(run(&session, "oc get pods").0, 0);
    assert_eq!(run(&session, "oc annotate nowhere a a=b").0, 1);
    for tier in ["fast", "slow"] {
        session
            .screen
            .send(&format!(":oc label node node2 tier={tier}\r"));
        session.screen.close("[exit status: 0]");
    }
    let text = fs::read_to_string(&progress).unwrap();
    let lines: Vec<&str> = text.lines().collect();
    let expected = [
        "Scale Deployment homer/homer to 2 - it hung; deploy/homer/homer was scaled",
        "Run: oc annotate node node2 password=*** - the command succeeded",
        "Run: oc label node node2 tier=fast - it hung; the command succeeded",
        "Run: oc label node node2 tier=slow - it hung; the command succeeded",
    ];
    assert_eq!((lines[0], lines.len()), ("# Progress", 5), "{text}");
    for (line, start) in lines[1..].iter().zip(expected) {
        let (date, entry) = line.split_once("]: ").unwrap();
        assert_eq!(date.len(), "- [2026-01-08".len(), "{text}");
        assert!(entry.starts_with(start), "{text}");
    }
}
