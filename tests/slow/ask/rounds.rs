//! The size of the evidence, and the rounds in which a model asks for more.

use serde_json::{Value, json};

use super::{Home, LOG_LINE, answer_with, each, good_answer, scripted};
use crate::support::{
    mock_server::Response,
    model::{last_message, says},
};

const UNUSED: &str = "only read on request";
const AGREED: &str = "namespaces = ['oth*']\n";

fn request() -> Value {
    json!({"read": [{"object": "cm/other/unused", "what": "manifest"}, {"object": "pod/shop/ghost", "what": "log"}]})
}

#[test]
fn what_a_model_asks_for_is_sent_and_can_be_quoted() {
    let answer = answer_with(json!({"quotes": [{"id": "?", "text": UNUSED}]}));
    let (model, home) = scripted(vec![says(request()), says(answer)], AGREED);
    let suggestion = &home.ask()["suggestion"];
    let bodies = model.take_bodies();
    let messages: Vec<&str> = bodies.iter().map(last_message).collect();
    assert!(messages.len() == 2 && !messages[0].contains(UNUSED));
    assert!(
        messages[1].contains(UNUSED)
            && messages[1].contains("Not added: the log of pod/shop/ghost")
    );
    assert_eq!(
        each(&bodies[1]["messages"], "role"),
        ["user", "assistant", "user"]
    );
    assert_eq!(suggestion["quotes"][0]["status"], "found_elsewhere");
    assert!(
        suggestion["notes"][0]
            .as_str()
            .unwrap()
            .starts_with("Also sent")
    );
}

#[test]
fn another_namespace_is_not_read_unless_the_user_has_agreed() {
    let (model, home) = scripted(vec![says(request()), says(good_answer())], "");
    let notes = home.ask()["suggestion"]["notes"].to_string();
    assert!(notes.contains("nothing of the namespace other"), "{notes}");
    let sent = model.take_questions();
    assert!(sent.len() == 2 && !sent.concat().contains(UNUSED));
}

#[test]
fn the_rounds_are_bounded() {
    for rounds in [1, 3] {
        let (model, home) = scripted(vec![says(request())], &format!("max-rounds = {rounds}\n"));
        let error = home.ask()["suggestion_error"].to_string();
        assert!(error.contains("named no cause"), "{error}");
        assert_eq!(model.take_bodies().len(), rounds);
    }
}

#[test]
fn an_answer_is_kept_if_a_later_round_fails() {
    let responses = vec![
        says(answer_with(request())),
        Response::Status(429, String::new()),
    ];
    let (_model, home) = scripted(responses, AGREED);
    let suggestion = &home.ask()["suggestion"];
    assert_eq!(suggestion["cause"], good_answer()["cause"]);
    assert!(suggestion["notes"].to_string().contains("Round 2 failed"));
}

#[test]
fn the_evidence_is_cut_to_the_configured_size_and_keeps_the_fatal_line() {
    let sent = |options: &str| {
        let (model, home) = scripted(vec![says(good_answer())], options);
        let word = |n: usize| String::from_iter(n.to_string().bytes().map(|b| char::from(b + 55)));
        let noise = (0..600).map(|n| format!("{}\n", format!("{} ", word(n)).repeat(n % 40 + 20)));
        let log = String::from_iter(noise) + LOG_LINE;
        home.write("dump/logs/shop/web/app.log", &log);
        home.ask();
        last_message(&model.take_bodies()[0]).to_owned()
    };
    let whole = sent("max-rounds = 1\n");
    let small = sent("max-rounds = 1\nmax-evidence-kb = 8\n");
    let evidence = |message: &str| message.len() - message.find("# Evidence").unwrap();
    assert!(evidence(&whole) > 8000, "{whole}");
    assert!(
        evidence(&small) <= 8000 && small.contains(LOG_LINE),
        "{small}"
    );
}

#[test]
fn a_command_reads_the_whole_conversation_and_may_wrap_its_answer() {
    let script =
        "if [ -e first ]; then cat > second; cat answer; else cat > first; cat request; fi";
    let home = Home::with_config(&format!(
        "[assistant]\ncommand = ['sh', '-c', '{script}']\n{AGREED}"
    ));
    home.write("request", &request().to_string());
    let answer = answer_with(json!({"steps": ["Change the mode"], "edits": null}));
    let wrapped = format!("<think>{{hm}}</think>For {{it}}:\n```json\n{answer:#}\n```\nGood luck.");
    home.write("answer", &wrapped);
    let suggestion = &home.ask()["suggestion"];
    assert_eq!(suggestion["model"], "sh");
    assert_eq!(each(&suggestion["steps"], "text"), ["Change the mode"]);
    let first = home.read("first");
    let second = home.read("second");
    assert!(first.contains(LOG_LINE) && second.starts_with(&first) && second.contains(UNUSED));
}
