//! Nothing is sent before the user has seen it and agreed to its destination.

use super::{Home, POD, good_answer, scripted};
use crate::{
    common::pty::Screen,
    support::model::{last_message, says},
};

#[test]
fn the_first_question_to_a_destination_is_shown_exactly_and_needs_consent() {
    let (model, home) = scripted(vec![says(good_answer())], "token = { env = 'KEY' }\n");
    home.diagnose(&[]);
    let refused = home.diagnose(&["--ask"]);
    assert!(model.server.take_requests().is_empty());
    let endpoint = format!("{}/v1/chat/completions", model.server.url());
    for expected in ["nothing was sent", &endpoint] {
        assert!(refused.stderr.contains(expected), "{refused:?}");
    }

    home.ask();
    let body = &model.take_bodies()[0];
    let shown = format!("-----\n{}----- End", last_message(body));
    assert!(refused.stderr.contains(&shown), "{refused:?}\n{shown}");
    assert_eq!(body["messages"].as_array().unwrap().len(), 1);
    assert_eq!(body["model"], "scripted");
    assert_eq!(body["response_format"]["type"], "json_schema");

    let again = home.diagnose(&["--ask"]);
    assert!(!again.stderr.contains("-----"), "{again:?}");
    let request = &model.take_questions()[0];
    assert!(
        request.starts_with("POST /v1/chat/completions ") && request.contains("Bearer madeup-key")
    );

    home.write(
        "config.toml",
        &model.config().replace("scripted", "another"),
    );
    assert!(
        home.diagnose(&["--ask"])
            .stderr
            .contains("nothing was sent")
    );
    assert!(model.server.take_requests().is_empty());
}

#[test]
fn in_a_terminal_only_yes_sends() {
    let (model, home) = scripted(vec![says(good_answer())], "");
    let path = |name: &str| home.0.path().join(name).display().to_string();
    let config = path("config.toml");
    let dump = path("dump");
    let arguments = [
        "--config", &config, "--dump", &dump, "diagnose", POD, "--ask",
    ];
    for (typed, expected, requests) in [
        ("\r", "nothing was sent", 0),
        ("yes\r", "model's suggestion", 1),
    ] {
        let mut screen = Screen::open(&arguments, home.0.path());
        screen.wait("Type yes");
        screen.send(typed);
        let (code, printed) = screen.end();
        assert!(code == 2 && printed.contains(expected), "{printed}");
        assert_eq!(model.take_questions().len(), requests);
    }
}

#[test]
fn a_bad_section_is_refused_at_its_line() {
    let url = "url = 'http://127.0.0.1/v1'";
    for (lines, line, expected) in [
        ("timeout = '1m'", 1, "expected `command`, or `url`"),
        (url, 2, "needs `model`"),
        ("command = []", 2, "expected a program"),
        (
            &format!("command = ['a']\n{url}"),
            3,
            "either `command` or `url`",
        ),
        ("command = ['a']\nmax-rounds = 9", 3, "from 1 to 5"),
        ("command = ['a']\nmax-evidence-kb = 0", 3, "from 8 to 60"),
        ("token = 'madeup'", 2, "do not put the secret"),
    ] {
        let run = Home::with_config(&format!("[assistant]\n{lines}\n")).diagnose(&[]);
        let is_placed = run.stderr.contains(&format!("config.toml:{line}:"));
        assert!(
            run.code == 78 && is_placed && run.stderr.contains(expected),
            "{run:?}"
        );
    }
}

#[test]
fn a_token_is_not_sent_unencrypted_to_another_host() {
    // Only the form of the address counts here. This one, too, would stay on this machine.
    let (model, home) = scripted(vec![says(good_answer())], "");
    let config = model.config().replace("127.0.0.1", "0.0.0.0");
    home.write(
        "config.toml",
        &format!("{config}token = {{ env = 'KEY' }}\n"),
    );
    let error = home.ask()["suggestion_error"].to_string();
    assert!(error.contains("would travel unencrypted"), "{error}");
    assert!(model.server.take_requests().is_empty());
}
