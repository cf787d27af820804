//! A stand-in for a server with an OpenAI-compatible API.

use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};
use tokio::runtime::Runtime;

use super::mock_server::{MockServer, Response};

/// A server on loopback that gives prepared responses in turn, and then repeats the last.
pub struct ScriptedModel {
    pub server: MockServer,
    _runtime: Runtime,
}

impl ScriptedModel {
    pub fn start(responses: Vec<Response>) -> Self {
        let (runtime, count) = (Runtime::new().unwrap(), AtomicUsize::new(0));
        let server = runtime.block_on(MockServer::start(move |_| {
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

    /// Returns and forgets the bodies of the requests so far.
    pub fn take_bodies(&self) -> Vec<Value> {
        let body = |request: &String| {
            serde_json::from_str(request.split_once("\r\n\r\n").unwrap().1).unwrap()
        };
        self.server.take_requests().iter().map(body).collect()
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
