//! A slow, refusing or garbled model gives a clear message and leaves the diagnosis as it was.

use std::{
    io::{BufRead, BufReader, Read},
    process::Stdio,
};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::{Home, good_answer, scripted};
use crate::{
    common::system::create_fifo,
    support::{
        mock_server::Response,
        model::{ScriptedModel, says},
    },
};

#[track_caller]
fn assert_fails(home: &Home, plain: &str, expected: &str) {
    let run = home.diagnose(&["--ask", "--yes"]);
    assert_eq!((run.code, &*run.stdout), (2, plain));
    let message = run.stderr.lines().last().unwrap();
    assert!(
        message.contains(expected) && !message.contains("madeup-key"),
        "{message}"
    );
}

#[test]
fn each_failure_of_a_server_is_explained_and_not_retried() {
    let error =
        |status, error: Value| Response::Status(status, json!({"error": error}).to_string());
    let choice = |choice: Value| Response::Status(200, json!({"choices": [choice]}).to_string());
    let elsewhere = ScriptedModel::start(vec![says(good_answer())]);
    let context =
        json!({"type": "exceed_context_size_error", "n_prompt_tokens": 9000, "n_ctx": 4096});
    let cases = [
        (
            says("I cannot help."),
            "did not answer in JSON; it wrote \"I cannot help.\"",
        ),
        (
            says(r#"{"cause": "a", "quotes": ["#),
            "not the JSON that was asked for",
        ),
        (says("{}"), "names no cause"),
        (says("x".repeat(300_000)), "larger than 256 kB"),
        (
            error(429, json!({"message": "slow down"})),
            "(HTTP 429): slow down",
        ),
        (error(401, "no".into()), "check `token`"),
        (error(500, "bad madeup-key".into()), "HTTP 500: bad ***"),
        (
            error(400, context),
            "9000 tokens, and the context holds 4096): lower `max-evidence-kb`",
        ),
        (
            choice(json!({"message": {"content": "{"}, "finish_reason": "length"})),
            "cut off",
        ),
        (
            choice(json!({"message": {"refusal": "not this"}})),
            "refused to answer: not this",
        ),
        (
            Response::Status(200, "<html>".into()),
            "not a chat completion",
        ),
        (Response::Redirect(elsewhere.server.url()), "not followed"),
    ];
    let (responses, messages): (Vec<_>, Vec<_>) = cases.into_iter().unzip();
    let (model, home) = scripted(responses, "token = { env = 'KEY' }\n");
    let plain = home.diagnose(&[]).stdout;
    for expected in messages {
        assert_fails(&home, &plain, expected);
        assert_eq!(model.take_questions().len(), 1);
    }
    assert!(elsewhere.server.take_requests().is_empty());
}

#[test]
fn a_server_that_rejects_the_schema_is_asked_without_it() {
    let error = json!({"error": {"message": "response_format.json_schema.strict: Field required"}});
    let rejection = Response::Status(400, error.to_string());
    let request = json!({"read": [{"object": "cm/other/unused"}]});
    let responses = vec![rejection.clone(), says(request), says(good_answer())];
    let (model, home) = scripted(responses, "");
    assert_eq!(home.ask()["suggestion"]["cause"], good_answer()["cause"]);
    let has_schema = |body: &Value| body.get("response_format").is_some();
    let sent: Vec<bool> = model.take_bodies().iter().map(has_schema).collect();
    assert_eq!(sent, [true, false, false]);

    let (model, home) = scripted(vec![rejection], "");
    assert!(home.ask()["suggestion"].is_null());
    assert_eq!(model.take_bodies().len(), 2);
}

#[test]
fn an_answer_to_a_truncated_question_is_not_shown() {
    let cached = json!({"cached_tokens": 3000});
    for (usage, is_truncated) in [
        (json!({"prompt_tokens": 200}), true),
        (json!({"prompt_tokens": 3000}), false),
        (json!({"prompt_tokens": 4096}), true),
        (json!({"prompt_tokens": 0}), false),
        (
            json!({"prompt_tokens": 20, "prompt_tokens_details": cached}),
            false,
        ),
        (Value::Null, false),
    ] {
        let choice = json!({"message": {"content": good_answer().to_string()}});
        let body = json!({"choices": [choice], "usage": usage});
        let (_model, home) = scripted(vec![Response::Status(200, body.to_string())], "");
        let output = home.ask();
        let error = output["suggestion_error"].to_string();
        assert_eq!(
            output["suggestion"].is_null(),
            is_truncated,
            "{usage}: {error}"
        );
        assert_eq!(
            error.contains("truncated the question"),
            is_truncated,
            "{usage}"
        );
    }
}

#[test]
fn a_slow_server_times_out() {
    let (_model, home) = scripted(vec![Response::Hang], "timeout = '300ms'\n");
    let output = home.ask();
    let message = output["suggestion_error"].as_str().unwrap();
    assert!(message.contains("did not answer within 300ms"), "{message}");
    assert!(output["suggestion"].is_null() && output["causes"].is_array());
}

#[test]
fn each_failure_of_a_command_is_explained() {
    let home = Home::with_config("");
    let plain = home.diagnose(&[]).stdout;
    assert_fails(&home, &plain, "add an [assistant] section");
    for (options, expected) in [
        ("command = ['./missing']", "cannot run `./missing`"),
        (
            "command = ['sh', '-c', 'echo log in first >&2; exit 3']",
            "3): log in first",
        ),
        ("command = ['true']", "answer is empty"),
        ("command = ['yes']", "larger than"),
        ("command = ['sleep', '60']\ntimeout = '300ms'", "timed out"),
    ] {
        home.write("config.toml", &format!("[assistant]\n{options}\n"));
        assert_fails(&home, &plain, expected);
    }
}

#[test]
fn an_interrupt_ends_the_command_and_its_children() {
    let script = "(echo started; sleep 180 && echo survived) > pipe & wait";
    let home = Home::with_config(&format!(
        "[assistant]\ncommand = ['sh', '-c', '{script}']\n"
    ));
    let pipe = home.0.path().join("pipe");
    create_fifo(&pipe);
    let mut command = home.command(&["--ask", "--yes", "-o", "json"]);
    let child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut pipe = BufReader::new(std::fs::File::open(pipe).unwrap());
    pipe.read_line(&mut String::new()).unwrap();
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    let output = child.wait_with_output().unwrap();
    // The pipe ends when its last writer does.
    let mut rest = String::new();
    pipe.read_to_string(&mut rest).unwrap();
    assert_eq!(rest, "");
    assert_eq!(output.status.code(), Some(2));
    let output: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(output["suggestion_error"], "cancelled");
}
