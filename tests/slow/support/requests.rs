//! Steps of the tests in which a client requests a change.

use std::path::Path;

use serde_json::{Value, json};

use super::mcp::Client;
use crate::common::pty::Screen;

/// Starts an MCP server that shares the state directory of a console.
pub fn connect(options: &[&str], state: &Path, kubeconfig: &Path) -> Client {
    let env = [
        ("HOME", state.as_os_str()),
        ("XDG_STATE_HOME", state.as_os_str()),
        ("KUBECONFIG", kubeconfig.as_os_str()),
    ];
    Client::with_env(options, &env)
}

/// Requests a change without waiting for its outcome.
pub fn request(client: &mut Client, change: Value) {
    let arguments = json!({"change": change, "reason": "it looks unused"});
    client.begin("request_change", arguments);
}

/// Waits for the outcome of the last request, and checks it.
#[track_caller]
pub fn expect(client: &mut Client, outcome: &str, message: &str) -> String {
    let answer = client.finish();
    let has_outcome = answer.text.contains(&format!("\"{outcome}\""));
    assert!(has_outcome && answer.text.contains(message), "{answer:?}");
    assert_eq!(answer.is_error, outcome != "done", "{answer:?}");
    answer.text
}

impl Screen {
    /// Waits for one request in the header, and opens the list.
    pub fn list_requests(&mut self) {
        self.wait("◆ 1 request (:requests)");
        self.send(":requests\r");
        self.wait("enter review");
    }

    /// Waits for one request, and opens it.
    pub fn open_request(&mut self) {
        self.list_requests();
        self.send("\r");
        self.wait_absent("◆ 1 request");
    }
}
