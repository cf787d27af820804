//! A stand-in for a server with an OpenAI-compatible API.

use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};
use tokio::runtime::Runtime;

use super::mock_server::{MockServer, Response};

/// The request that tells Ollama from other servers.
const SHOW: &str = "POST /api/show ";

/// A server on loopback that gives prepared responses in turn, and then repeats the last.
pub struct ScriptedModel {
    pub server: MockServer,
    _runtime: Runtime,
}

impl ScriptedModel {
    pub fn start(responses: Vec<Response>) -> Self {
        Self::showing(Response::Status(404, String::new()), responses)
    }

    /// An Ollama whose model has a context of at most `limit` tokens.
    pub fn ollama(limit: usize, responses: Vec<Response>) -> Self {
        let info =
            json!({"model_info": {"general.architecture": "llama", "llama.context_length": limit}});
        Self::showing(Response::Status(200, info.to_string()), responses)
    }

    fn showing(description: Response, responses: Vec<Response>) -> Self {
        let runtime = Runtime::new().unwrap();
        let count = AtomicUsize::new(0);
        let server = runtime.block_on(MockServer::start(move |request| {
            if request.starts_with(SHOW) {
                return description.clone();
            }
            let turn = count.fetch_add(1, Ordering::Relaxed);
            responses[turn.min(responses.len() - 1)].clone()
        }));
        Self {
            server,
            _runtime: runtime,
        }
    }

    /// Returns the `[assistant]` section for this server.
    pub fn config(&self) -> String {
        let url = self.server.url();
        format!("[assistant]\nurl = '{url}/v1'\nmodel = 'scripted'\n")
    }

    /// Returns and forgets the requests with a question so far.
    pub fn take_questions(&self) -> Vec<String> {
        let mut requests = self.server.take_requests();
        requests.retain(|request| !request.starts_with(SHOW));
        requests
    }

    /// Like [`Self::take_questions`], for their bodies.
    pub fn take_bodies(&self) -> Vec<Value> {
        let body = |request: &String| {
            serde_json::from_str(request.split_once("\r\n\r\n").unwrap().1).unwrap()
        };
        self.take_questions().iter().map(body).collect()
    }
}

/// Returns the response in which the model writes `reply`.
pub fn says(reply: impl ToString) -> Response {
    let message = json!({"role": "assistant", "content": reply.to_string()});
    let body = json!({"choices": [{"message": message, "finish_reason": "stop"}]});
    Response::Status(200, body.to_string())
}

/// Returns the last message in the body of a request.
pub fn last_message(body: &Value) -> &str {
    let last = body["messages"].as_array().unwrap().last().unwrap();
    last["content"].as_str().unwrap()
}
