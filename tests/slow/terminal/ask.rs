//! "Ask" and "learn" in the console, with a script as the model.

use std::{fs, path::PathBuf};

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::{
        lines::flat,
        pty::{BREAK, ESC, Screen},
        system::is_running,
    },
    support::wait::until,
};

const CONFIG: &str = "[assistant]\ncommand = ['model']";
/// Records the question, and answers once the file `answer` exists.
const MODEL: &str = r#"echo $$ >"$HOME/pid"
cat >"$HOME/question.part" && mv "$HOME/question.part" "$HOME/question"
until [ -e "$HOME/answer" ]; do sleep 0.1; done
cat "$HOME/answer""#;
const FAULT: &str = "fault/home-denied";
const SUBJECT: &str = "deploy/external-secrets/bitwarden-cli";
const LOGGED: &str = "mkdir: cannot create directory '//.config': Permission denied";
const INVENTED: &str = "the vault has rejected the master key";
const ANY_CRASH: &str = "restarting failed container";
const DRAFT: &str = "draft-the-cli-has-no-home-directory";

fn with_model() -> Session {
    let session = Session::open(CONFIG);
    session.script("model", MODEL);
    session
}

fn file(session: &Session, name: &str) -> PathBuf {
    session.state.path().join(name)
}

fn answer(session: &Session, text: &str) {
    fs::write(file(session, "answer.part"), text).unwrap();
    fs::rename(file(session, "answer.part"), file(session, "answer")).unwrap();
}

fn suggestion(object: &str, quotes: &[&str]) -> String {
    let quotes: Vec<Value> = quotes
        .iter()
        .map(|text| json!({"id": "log", "text": text}))
        .collect();
    let delete = "oc delete namespace external-secrets";
    json!({
        "cause": "The CLI has no home directory [HOME]",
        "explanation": "It writes its settings below \u{1b}[2J{home}.",
        "object": object,
        "quotes": quotes,
        "steps": [
            {"text": "Point {home} at a writable directory", "command": ""},
            {"text": "Start again", "command": delete},
        ],
        "edits": [{"object": SUBJECT, "path": "spec.replicas", "op": "set", "value": 2}],
    })
    .to_string()
}

fn diagnose(screen: &mut Screen) {
    screen.row("deploy", "bitwarden-cli");
    screen.send("d");
    screen.wait("Permission denied");
}

/// Asks for the first time, and agrees to send.
fn ask(screen: &mut Screen) {
    diagnose(screen);
    screen.send("A");
    screen.wait("nothing sent yet");
    screen.send("S");
}

/// Ends the fault and waits for the offer to learn.
fn resolve(session: &mut Session) {
    session
        .runtime
        .block_on(session.world.control("DELETE", FAULT));
    session.screen.wait("The incident has closed");
}

#[test]
fn without_an_assistant_the_key_shows_how_to_configure_one() {
    let mut session = Session::reading("", &[]);
    let screen = &mut session.screen;
    screen.send("A");
    screen.wait("No model is set up");
    screen.wait("config.toml");
    screen.send("K");
    screen.wait("there is no suggestion to save");
}

#[test]
fn nothing_is_sent_without_consent_and_a_question_can_be_cancelled() {
    let mut session = with_model();
    let question = file(&session, "question");
    let pid = file(&session, "pid");
    diagnose(&mut session.screen);
    session.screen.send("A");
    session.screen.wait("Send to    the command `model`");
    session.screen.send("c");
    session.screen.wait("cancelled: nothing was sent");
    assert!(!pid.exists());

    session.screen.send("A");
    session.screen.wait("The whole message");
    session.screen.send("G");
    session.screen.wait("The evidence ends here");
    let shown = session.screen.text();
    session.screen.send("S");
    session.screen.wait("Waiting for the model");
    until("the question", || question.exists());
    let sent = fs::read_to_string(&question).unwrap();
    assert!(
        shown.contains(&format!("message, {} bytes", sent.len())),
        "{shown}"
    );
    assert!(sent.contains(LOGGED), "{sent}");

    let pid = fs::read_to_string(pid).unwrap();
    session.screen.send("c");
    session.screen.wait("cancelled: the diagnosis is as it was");
    until("the end of the model", || !is_running(&pid));

    // The consent is kept.
    answer(&session, "I would rather not");
    session.screen.send("A");
    session.screen.wait("No answer");
    session.screen.wait("The diagnosis is as it was");
}

#[test]
fn false_claims_are_marked_and_nothing_passes_by_the_gate() {
    let mut session = with_model();
    session.script("oc", r#"echo "$@" >>"$HOME/ran""#);
    ask(&mut session.screen);
    session.screen.close("Waiting for the model");
    answer(
        &session,
        &suggestion("deploy/external-secrets/ghost", &[INVENTED, ANY_CRASH]),
    );
    let screen = &mut session.screen;
    screen.wait("the model has answered");
    screen.send("A");
    screen.wait("The model's suggestion");
    for text in [
        "not confirmed",
        "✖ not in the evidence",
        "ghost (does not exist)",
        "▸ $ oc delete namespace external-secrets",
    ] {
        screen.wait(text);
    }
    screen.send("K");
    screen.wait("a draft can be saved once the incident has closed");

    screen.send("f");
    screen.wait("Fix · the model's edit of");
    screen.close("Where is your clone");
    screen.wait("[[repository]]");
    screen.send(ESC);
    screen.wait("The model's suggestion");

    screen.send("r");
    screen.wait("!oc delete namespace external-secrets");
    screen.send("\r");
    screen.wait("Reason?");
    screen.send(&format!("the model says so{BREAK}"));
    screen.close("DESTRUCTIVE");
    let ran = fs::read_to_string(file(&session, "ran")).unwrap_or_default();
    assert!(ran.lines().all(|line| line.contains("--dry-run")), "{ran}");

    resolve(&mut session);
    session.screen.send("K");
    session
        .screen
        .wait("not saved: no verified quote identifies the fault");
    assert!(!file(&session, "redbutton/runbooks").exists());
}

#[test]
fn a_saved_draft_matches_the_next_time_and_is_not_confirmed() {
    let mut session = with_model();
    let folder = file(&session, "redbutton/runbooks");
    let own = folder.join(format!("{DRAFT}.toml"));
    fs::create_dir_all(&folder).unwrap();
    fs::write(&own, "# mine\n").unwrap();
    answer(
        &session,
        &suggestion(SUBJECT, &[INVENTED, ANY_CRASH, LOGGED]),
    );
    ask(&mut session.screen);
    session.screen.wait("Quotes not in the evidence: 1 of 3");
    resolve(&mut session);
    // The incident is no longer listed, so the key works from the overview.
    session.screen.send("0K");
    session.screen.wait("tested: it");

    let id = format!("{DRAFT}-2");
    let text = fs::read_to_string(folder.join(format!("{id}.toml"))).unwrap();
    assert_eq!(text.matches("[[runbook.match]]").count(), 1, "{text}");
    assert!(
        !text.contains("vault") && !text.contains("oc delete"),
        "{text}"
    );
    assert_eq!(fs::read_to_string(own).unwrap(), "# mine\n");
    session.screen.send("K");
    session.screen.wait("the draft is already saved");

    session.control(FAULT);
    diagnose(&mut session.screen);
    session.screen.wait("The CLI has no");
    let (_, output) = session.command(&["diagnose", SUBJECT]).end();
    let output = flat(&output);
    assert!(output.contains(&format!("likely: {id}")), "{output}");
}
