//! Ollama is asked through its own API, which can give a question the context that it needs.

use serde_json::{Value, json};

use super::{Home, good_answer};
use crate::support::{mock_server::Response, model::ScriptedModel};

fn answers() -> Response {
    let message = json!({"role": "assistant", "content": good_answer().to_string()});
    let body = json!({"message": message, "done_reason": "stop", "prompt_eval_count": 3000});
    Response::Status(200, body.to_string())
}

fn refuses() -> Response {
    let error = json!({"error": "the input length exceeds the context length"});
    Response::Status(400, error.to_string())
}

/// Returns the output, and the context of each request.
fn ask(limit: usize, responses: Vec<Response>) -> (Value, Vec<Value>) {
    let model = ScriptedModel::ollama(limit, responses);
    let output = Home::with_config(&model.config()).ask();
    let bodies = model.take_bodies();
    assert!(
        bodies
            .iter()
            .all(|body| body["truncate"] == false && body["shift"] == false)
    );
    let contexts = bodies.iter().map(|body| body["options"]["num_ctx"].clone());
    (output, contexts.collect())
}

#[test]
fn the_context_is_asked_for_and_grows_if_it_is_too_small() {
    let (output, contexts) = ask(131_072, vec![answers()]);
    assert_eq!(output["suggestion"]["cause"], good_answer()["cause"]);
    assert_eq!(contexts, [8192]);
    let (output, contexts) = ask(131_072, vec![refuses(), answers()]);
    assert_eq!(output["suggestion"]["cause"], good_answer()["cause"]);
    assert_eq!(contexts, [8192, 16_384]);
}

#[test]
fn a_question_beyond_the_limit_of_the_model_is_an_error() {
    let (output, contexts) = ask(2048, vec![refuses()]);
    let error = output["suggestion_error"].to_string();
    assert!(
        error.contains("does not fit the model's context"),
        "{error}"
    );
    assert_eq!(contexts, [2048]);
}
